//! Decides which faults are supported on a real Kafka cluster, and which messages each fault
//! matches.

use klamm_common::NodeId;
use klamm_common::breakpoint::BreakpointKind;
use klamm_wire::ApiKey;
use klamm_world::Fault;
use klamm_world::fault::{
    ClusterFault, DiskFault, DiskLocation, DiskScope, Link, MessageFilter, NetworkFault, NodeFault, Peer,
    PowerLossPolicy, RequestAction, RequestMatch, RequestOrigin,
};

use crate::frames::Header;

/// The source and destination of a message. `None` stands for a client.
#[derive(Clone, Copy)]
pub(crate) struct Route {
    pub(crate) from: Option<NodeId>,
    pub(crate) to: Option<NodeId>,
    pub(crate) is_response: bool,
}

/// Checks that a fault can be injected into Kafka.
///
/// # Errors
///
/// Fails if the fault is unsupported.
pub(crate) fn check(fault: &Fault) -> Result<(), String> {
    let can = match fault {
        Fault::Request(fault) => {
            let on = &fault.on;
            on.topic.is_none()
                && on.partition.is_none()
                && on.chance.is_none()
                && !on.names_coordinator_key()
                && on.connection.is_none()
                && !matches!(
                    fault.action,
                    RequestAction::Error(_)
                        | RequestAction::Truncate { .. }
                        | RequestAction::Corrupt { .. }
                        | RequestAction::Throttle(_)
                )
        }
        Fault::Node { fault, .. } => matches!(
            fault,
            NodeFault::Stop
                | NodeFault::Start
                | NodeFault::Restart
                | NodeFault::Crash
                | NodeFault::PowerLoss
                | NodeFault::Pause
                | NodeFault::Resume
                | NodeFault::Fence
                | NodeFault::ExpireSession
        ),
        Fault::Network(fault) => match fault {
            NetworkFault::Cut { link, .. } | NetworkFault::Latency { link, .. } => is_known(link),
            NetworkFault::Partition { groups, .. } => {
                groups.iter().flatten().all(|peer| matches!(peer, Peer::Node(_)))
            }
            NetworkFault::Reset { link } => is_known(link),
            NetworkFault::Jitter { .. } | NetworkFault::Bandwidth { .. } => false,
        },
        Fault::Disk { fault, .. } => match fault {
            DiskFault::AtPowerLoss { scope, keep } => {
                !matches!(scope, DiskScope::Path(_)) && !matches!(keep, PowerLossPolicy::Bytes(_))
            }
            DiskFault::BitRot { place, .. } => matches!(place, DiskLocation::Batch { .. }),
            _ => false,
        },
        Fault::Cluster(fault) => matches!(
            fault,
            ClusterFault::MoveLeader { .. } | ClusterFault::HoldIsr { .. } | ClusterFault::SetIsr { .. }
        ),
        Fault::Breakpoint(_) => request_fault(fault).is_some(),
        _ => false,
    };
    if can { Ok(()) } else { Err("fault not supported on Kafka".to_owned()) }
}

fn is_known(link: &Link) -> bool {
    [link.from, link.to].iter().all(|peer| !matches!(peer, Peer::Client(_)))
}

/// Translates a fault into a request matcher and action, if possible. A breakpoint on an in-flight
/// message holds that message.
pub(crate) fn request_fault(fault: &Fault) -> Option<(RequestMatch, RequestAction)> {
    match fault {
        Fault::Request(fault) => Some((fault.on.clone(), fault.action)),
        Fault::Cluster(ClusterFault::HoldIsr { .. }) => {
            Some((RequestMatch::api(ApiKey::AlterPartition), RequestAction::Hold))
        }
        // Hold the broker's heartbeats, which would unfence it.
        Fault::Node { node, fault: NodeFault::Fence } => {
            Some((RequestMatch::api(ApiKey::BrokerHeartbeat).from_node(*node), RequestAction::Hold))
        }
        Fault::Breakpoint(breakpoint) => {
            let (api, action) = match breakpoint.at {
                BreakpointKind::AlterPartitionInFlight => (ApiKey::AlterPartition, RequestAction::Hold),
                BreakpointKind::AlterPartitionResponseInFlight => {
                    (ApiKey::AlterPartition, RequestAction::HoldResponse)
                }
                BreakpointKind::FollowerFetchResponseInFlight => (ApiKey::Fetch, RequestAction::HoldResponse),
                _ => return None,
            };
            let node = breakpoint.node?;
            let mut on = RequestMatch::api(api).from_node(node);
            on.skip = breakpoint.nth - 1;
            Some((on, action))
        }
        _ => None,
    }
}

/// Returns whether a request matches a fault's filter.
pub(crate) fn matches_request(on: &RequestMatch, from: Option<NodeId>, to: NodeId, header: &Header) -> bool {
    let of_api = on.api.is_none_or(|api| api as i16 == header.api_key);
    let of_client = on.client_id.as_ref().is_none_or(|id| **id == *header.client_id);
    let from_there = match on.from {
        None | Some(RequestOrigin::Any) => true,
        Some(RequestOrigin::Clients) => from.is_none(),
        Some(RequestOrigin::Nodes) => from.is_some(),
        Some(RequestOrigin::Node(node)) => from == Some(node),
    };
    of_api && of_client && from_there && on.to.is_none_or(|node| node == to)
}

/// Returns whether a network fault applies to a message.
pub(crate) fn affects(fault: &NetworkFault, route: Route) -> bool {
    match fault {
        NetworkFault::Cut { link, messages, .. } => {
            let meant = match *messages {
                MessageFilter::All => true,
                MessageFilter::Requests => !route.is_response,
                MessageFilter::Responses => route.is_response,
            };
            meant && is_on(link, route)
        }
        NetworkFault::Latency { link, .. } => is_on(link, route),
        NetworkFault::Partition { groups, .. } => {
            let group =
                |peer: Option<NodeId>| groups.iter().position(|group| group.iter().any(|one| is(*one, peer)));
            let (from, to) = (group(route.from), group(route.to));
            from.is_some() && to.is_some() && from != to
        }
        _ => false,
    }
}

pub(crate) fn is_on(link: &Link, route: Route) -> bool {
    let goes = |from, to| is(from, route.from) && is(to, route.to);
    goes(link.from, link.to) || (link.both_ways && goes(link.to, link.from))
}

fn is(peer: Peer, who: Option<NodeId>) -> bool {
    match peer {
        Peer::Node(node) => who == Some(node),
        Peer::Clients => who.is_none(),
        Peer::Client(_) => false,
        Peer::Anyone => true,
    }
}
