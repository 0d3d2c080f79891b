//! The requests from one node to another, and the faults that have affected them in the past.

use klamm_common::{NodeId, TopicPartition};
use klamm_wire::ApiKey;

use klamm_world::World;
use klamm_world::fault::LinkExt as _;
use klamm_world::fault::PeerExt as _;
use klamm_world::fault::{
    ClusterFault, DiskFault, Fault, MatchedRequest, MessageFilter, NetworkFault, NodeFault, Peer,
};

/// The requests of one API from one node to another, and their responses.
#[derive(Debug, Clone, Copy)]
pub(super) struct Route<'a> {
    pub(super) api: ApiKey,
    pub(super) from: NodeId,
    pub(super) to: NodeId,
    /// The partition that the requests are about, if any.
    pub(super) partition: Option<&'a TopicPartition>,
}

impl Route<'_> {
    /// Returns `true` if a fault can delay or fail these requests while it is armed.
    pub(super) fn is_affected_by(self, world: &World, spec: &Fault) -> bool {
        let Self { api, from, to, partition } = self;
        if let Fault::Request(fault) = spec {
            let request =
                MatchedRequest { api: Some(api), client_id: None, connection: None, from: Some(from), to };
            let matches_partition = partition.is_some_and(|at| {
                fault.on.topic.as_ref().is_none_or(|topic| *topic == at.topic)
                    && fault.on.partition.is_none_or(|index| index == at.partition)
            });
            return request.fits(&fault.on) && (matches_partition || !fault.on.names_topics());
        }
        let is_endpoint = |node: NodeId| node == from || node == to;
        if let Fault::StaleMetadata { broker } = spec {
            return api != ApiKey::BrokerHeartbeat && is_endpoint(*broker);
        }
        match spec {
            Fault::Network(fault) => self.seen_by(world, fault).crosses(fault),
            Fault::Node { node, fault: NodeFault::Pause } => {
                is_endpoint(*node) || world.settings().combined.controller_of(*node).is_some_and(is_endpoint)
            }
            Fault::Node { node, fault: NodeFault::Fence } => api == ApiKey::BrokerHeartbeat && *node == from,
            Fault::Node { fault: NodeFault::Certificate { .. }, .. }
            | Fault::Disk { fault: DiskFault::AtPowerLoss { .. }, .. } => false,
            Fault::Node { node, .. } | Fault::Disk { node, .. } => is_endpoint(*node),
            Fault::Breakpoint(breakpoint) => breakpoint.node.is_some_and(is_endpoint),
            Fault::Cluster(ClusterFault::HoldIsr { partition: held }) => {
                api == ApiKey::AlterPartition && partition == Some(held)
            }
            _ => false,
        }
    }

    /// Returns the route with the ids under which a network fault sees its ends.
    pub(super) fn seen_by(self, world: &World, fault: &NetworkFault) -> Self {
        let combined = &world.settings().combined;
        Self { from: combined.seen_by(fault, self.from), to: combined.seen_by(fault, self.to), ..self }
    }

    pub(super) fn crosses(self, fault: &NetworkFault) -> bool {
        let Self { from, to, .. } = self;
        match fault {
            NetworkFault::Cut { link, messages, .. } => {
                let stops_requests = link.carries(from, to) && *messages != MessageFilter::Responses;
                let stops_responses = link.carries(to, from) && *messages != MessageFilter::Requests;
                stops_requests || stops_responses
            }
            NetworkFault::Partition { groups, .. } => {
                let contains = |group: &[Peer], node| group.iter().any(|peer| peer.matches(node));
                let side = |node| groups.iter().position(|group| contains(group, node));
                matches!((side(from), side(to)), (Some(one), Some(other)) if one != other)
            }
            NetworkFault::Latency { link, .. }
            | NetworkFault::Jitter { link, .. }
            | NetworkFault::Bandwidth { link, .. }
            | NetworkFault::Reset { link } => link.joins(from, to),
        }
    }
}
