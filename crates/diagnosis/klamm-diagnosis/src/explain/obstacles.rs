//! Finds the armed faults that affect a route, and how severely.

use std::time::Duration;

use klamm_common::trace::phrases::seconds;
use klamm_common::{EventKind, NodeId, TopicPartition, TraceKind};
use klamm_wire::ApiKey;

use super::routes::Route;
use super::{Explainer, Fact};
use klamm_world::fault::LinkExt as _;
use klamm_world::fault::OUTSIDE;
use klamm_world::fault::{
    DiskFault, DiskOperation, DiskScope, Fault, FaultId, MatchedRequest, MessageFilter, NetworkFault,
    NodeFault, RequestAction,
};
use klamm_world::fault::{ExtraFilter, RequestRule};

/// The round-trip time from which a link is mentioned as slow.
const SLOW_ROUND_TRIP: Duration = Duration::from_millis(100);
/// The longest delay that is too short to change what a prediction says.
const SLIGHT_DELAY: Duration = Duration::from_millis(400);

/// The effect of a fault on requests, from the mildest to the most severe.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Impact {
    /// They are delayed briefly.
    Slight,
    /// They are delayed for long, or some of them fail.
    Disturbs,
    /// They are handled, but no response arrives.
    LosesResponses,
    /// None is handled.
    Stops,
}

impl Impact {
    fn of_delay(delay: Duration) -> Self {
        if delay <= SLIGHT_DELAY { Self::Slight } else { Self::Disturbs }
    }

    /// Returns the impact of a rule on the requests that its filters accept.
    pub(super) fn of_rule(rule: &RequestRule) -> Self {
        let is_selective = rule.on.skip > 0 || rule.on.count.is_some() || rule.on.chance.is_some();
        match rule.action {
            RequestAction::Delay(by) | RequestAction::DelayResponse(by) | RequestAction::Throttle(by) => {
                Self::of_delay(by)
            }
            RequestAction::Corrupt { .. } => Self::Disturbs,
            _ if is_selective => Self::Disturbs,
            action if action.applies_to_response() => Self::LosesResponses,
            _ => Self::Stops,
        }
    }

    /// Returns `true` if no request completes.
    pub(super) fn is_total(self) -> bool {
        self >= Self::LosesResponses
    }
}

/// An armed fault, and its effect on a route.
#[derive(Debug, Clone, Copy)]
pub(super) struct Obstacle {
    pub(super) fault: FaultId,
    pub(super) impact: Impact,
}

/// Returns the most severe impact of these obstacles.
pub(super) fn worst(obstacles: &[Obstacle]) -> Option<Impact> {
    obstacles.iter().map(|obstacle| obstacle.impact).max()
}

impl Explainer<'_> {
    /// Returns the faults that affect the requests of a node.
    pub(super) fn obstacles(&self, route: Route<'_>) -> Vec<Obstacle> {
        let mut obstacles = self.link_obstacles(route);
        for rule in self.world.request_rules().iter().filter(|rule| self.matches_node_requests(rule, route)) {
            obstacles.push(Obstacle { fault: rule.id, impact: Impact::of_rule(rule) });
        }
        obstacles.sort_by_key(|obstacle| obstacle.fault);
        obstacles
    }

    /// Returns the faults of a route's link and of the nodes at its ends.
    pub(super) fn link_obstacles(&self, route: Route<'_>) -> Vec<Obstacle> {
        let combined = &self.world.settings().combined;
        let hosts =
            Vec::from_iter([route.from, route.to].into_iter().filter_map(|node| combined.broker_of(node)));
        let mut obstacles = Vec::new();
        for (id, fault) in self.world.fault_registry().armed() {
            let is_endpoint = |node: &NodeId| *node == route.from || *node == route.to;
            let impact = match fault {
                Fault::Network(fault) => network_impact(route.seen_by(self.world, fault), fault),
                Fault::Node { fault: NodeFault::Pause, .. } => {
                    self.world.paused_by(id).iter().any(is_endpoint).then_some(Impact::Stops)
                }
                // Each request waits for all earlier steps of the node.
                Fault::Node { node, fault: NodeFault::Slow { by } } if is_endpoint(node) => {
                    Some(Impact::of_delay(*by * 10))
                }
                Fault::Node { node, fault: NodeFault::Certificate { .. } }
                    if route.from == OUTSIDE && *node == route.to =>
                {
                    Some(Impact::Disturbs)
                }
                Fault::Disk { node, fault } if is_endpoint(node) => self.disk_impact(route, *node, fault),
                // A controller exits when the broker in its process halts.
                Fault::Disk { node, fault: DiskFault::Full { scope: DiskScope::Everything, .. } }
                    if hosts.contains(node) =>
                {
                    Some(Impact::Disturbs)
                }
                Fault::Breakpoint(breakpoint) if breakpoint.node.as_ref().is_some_and(is_endpoint) => {
                    self.has_fired(id).then_some(Impact::Disturbs)
                }
                _ => None,
            };
            obstacles.extend(impact.map(|impact| Obstacle { fault: id, impact }));
        }
        for volume in
            [route.from, route.to].into_iter().chain(hosts).flat_map(|node| self.world.volumes(node))
        {
            if volume.is_full() {
                obstacles.push(Obstacle { fault: volume.capacity.fault, impact: Impact::Disturbs });
            }
        }
        obstacles
    }

    fn disk_impact(&self, route: Route<'_>, node: NodeId, fault: &DiskFault) -> Option<Impact> {
        let is_controller = self.world.settings().controllers.contains(&node);
        let serves_follower = route.api == ApiKey::Fetch && node == route.to && route.from != OUTSIDE;
        let needs_write = !serves_follower && route.api != ApiKey::AlterPartition;
        match fault {
            // A broker sends its heartbeats from a thread that does not use the disk.
            DiskFault::Slow { .. } if route.api == ApiKey::BrokerHeartbeat && !is_controller => None,
            DiskFault::Slow { scope, on: DiskOperation::Write, .. } if !is_controller && !needs_write => {
                covers(scope, route.partition).then_some(Impact::Slight)
            }
            DiskFault::Slow { scope, by, .. } => {
                covers(scope, route.partition).then(|| Impact::of_delay(*by))
            }
            DiskFault::Full { scope, .. }
            | DiskFault::Error { scope, .. }
            | DiskFault::LostDirectory { scope } => {
                covers(scope, route.partition).then_some(Impact::Disturbs)
            }
            DiskFault::AtPowerLoss { .. } | DiskFault::BitRot { .. } => None,
        }
    }

    fn matches_node_requests(&self, rule: &RequestRule, route: Route<'_>) -> bool {
        let Route { api, from, to, .. } = route;
        let is_controller = |node| self.world.settings().controllers.contains(&node);
        let is_selected = match rule.extra_filter {
            ExtraFilter::All => true,
            ExtraFilter::AcksAll => false,
            ExtraFilter::ReplicaFetches | ExtraFilter::ReplicaFetchResponses => {
                api == ApiKey::Fetch && !is_controller(to)
            }
            ExtraFilter::QuorumFetchResponses => api == ApiKey::Fetch && is_controller(from),
            ExtraFilter::MetadataFetchResponses => {
                api == ApiKey::Fetch && is_controller(to) && !is_controller(from)
            }
        };
        let request =
            MatchedRequest { api: Some(api), client_id: None, connection: None, from: Some(from), to };
        let names_client = rule.on.group.is_some() || rule.on.transactional_id.is_some();
        is_selected
            && !names_client
            && request.fits(&rule.on)
            && (names(rule, route.partition) || self.shares_request(rule, route))
    }

    /// Returns `true` if a rule names another partition, but acts on whole requests that also carry
    /// the route's partition.
    fn shares_request(&self, rule: &RequestRule, route: Route<'_>) -> bool {
        if matches!(rule.action, RequestAction::Error(_)) || route.partition.is_none() {
            return false;
        }
        for at in self.named_partitions(rule) {
            let Some(status) = self.world.last_known_partition(&at) else { continue };
            let may_lead =
                |id: NodeId| status.leader == Some(id) || self.next_leaders(&at, &status).contains(&id);
            let is_shared = if route.api == ApiKey::Fetch {
                // An incremental fetch does not name an idle partition.
                let keeps_session = status.leader == Some(route.to)
                    && status.isr.contains(&route.from)
                    && status.high_watermark() == status.log_end()
                    && [route.from, route.to].iter().all(|id| self.is_serving(*id));
                let is_unaffected = keeps_session && !self.has_fired(rule.id) && !self.is_about_recovery;
                status.replicas.contains(&route.from) && may_lead(route.to) && !is_unaffected
            } else {
                // A leader sends one AlterPartition request at a time.
                let will_rejoin = |id: &NodeId| {
                    let pause = self.world.pausing_fault(*id);
                    let is_coming_back = self.is_alive(*id)
                        || self.is_named(&Fact::NodeDown(*id))
                        || pause.is_some_and(|pause| self.is_named(&Fact::Fault(pause)));
                    is_coming_back && !(status.isr.contains(id) && self.is_serving(*id))
                };
                let will_change = status.replicas.iter().any(will_rejoin);
                (self.has_fired(rule.id) || will_change) && may_lead(route.from)
            };
            if is_shared {
                return true;
            }
        }
        false
    }

    /// Returns the existing partitions that a rule names.
    fn named_partitions(&self, rule: &RequestRule) -> Vec<TopicPartition> {
        let topic =
            rule.on.topic.as_ref().and_then(|topic| self.world.last_known_metadata()?.topics.by_name(topic));
        let Some(topic) = topic else { return Vec::new() };
        let mut partitions = Vec::new();
        for (index, _) in topic.iter() {
            if rule.on.partition.is_none_or(|named| named == index) {
                partitions.push(TopicPartition::new(topic.name.clone(), index));
            }
        }
        partitions
    }

    pub(super) fn has_fired(&self, id: FaultId) -> bool {
        self.world.fault_registry().has_fired(id)
    }

    /// Returns the most severe effect of a fault or of latency on the requests of a node.
    pub(super) fn impact(&self, route: Route<'_>) -> Option<Impact> {
        let latency =
            self.world.network().round_trip(route.from, route.to).filter(|time| *time > 2 * SLIGHT_DELAY);
        let is_slow = latency.is_some() || self.has_backlog(route);
        worst(&self.obstacles(route)).max(is_slow.then_some(Impact::Disturbs))
    }

    /// Returns `true` if delayed messages are on their way, even if their fault has been healed.
    pub(super) fn has_backlog(&self, Route { from, to, .. }: Route<'_>) -> bool {
        let (network, now) = (self.world.network(), self.world.now());
        network.backlog(now, from, to).max(network.backlog(now, to, from)) > 2 * SLIGHT_DELAY
    }

    /// Returns `true` if the requests of a node complete promptly.
    pub(super) fn is_clear(&self, route: Route<'_>) -> bool {
        self.impact(route) <= Some(Impact::Slight)
    }

    /// Names the armed faults and the latency that affect a route.
    pub(super) fn explain_route(&mut self, route: Route<'_>) {
        self.name_obstacles(self.obstacles(route));
        let Route { from, to, .. } = route;
        if let Some(time) = self.world.network().round_trip(from, to).filter(|time| *time >= SLOW_ROUND_TRIP)
        {
            self.add(format!(
                "The link between nodes {from} and {to} has a round-trip time of {}.",
                seconds(time)
            ));
        }
    }

    /// Names the obstacles of a route. A brief delay does not matter next to a worse one.
    pub(super) fn name_obstacles(&mut self, obstacles: Vec<Obstacle>) {
        let is_severe = worst(&obstacles) > Some(Impact::Slight);
        let threshold = if is_severe { Impact::Disturbs } else { self.threshold };
        for obstacle in obstacles {
            if obstacle.impact >= threshold {
                self.name_fault(obstacle.fault);
            }
        }
    }

    /// If the cluster is frozen, states what waits for that to end, and returns `true`.
    pub(super) fn explain_freeze(&mut self, subject: &str) -> bool {
        let Some(fault) = self.world.freeze() else { return false };
        self.add_fact(
            Fact::Fault(fault),
            format!("{subject} while the cluster is frozen. The step `heal` ends that."),
        );
        true
    }

    /// Names an armed fault as a cause.
    pub(super) fn name_fault(&mut self, id: FaultId) {
        let injection = self.last(
            EventKind::FaultArmed,
            |event| matches!(event.kind, TraceKind::FaultArmed { fault, .. } if fault == id.0),
        );
        match (injection, self.world.fault_registry().get(id)) {
            (Some(_), _) => self.add_event(injection),
            (None, Some(spec)) => self.add(format!("Fault {id} is armed: {spec}.")),
            (None, None) => return,
        }
        self.state_fact(Fact::Fault(id));
    }
}

fn network_impact(route: Route<'_>, fault: &NetworkFault) -> Option<Impact> {
    if !route.crosses(fault) {
        return None;
    }
    Some(match fault {
        NetworkFault::Cut { link, messages, .. } => {
            let stops_requests = link.carries(route.from, route.to) && *messages != MessageFilter::Responses;
            if stops_requests { Impact::Stops } else { Impact::LosesResponses }
        }
        NetworkFault::Partition { .. } => Impact::Stops,
        NetworkFault::Latency { by, .. } | NetworkFault::Jitter { up_to: by, .. } => Impact::of_delay(*by),
        NetworkFault::Bandwidth { .. } | NetworkFault::Reset { .. } => Impact::Disturbs,
    })
}

/// Returns `true` if a disk fault can affect the files of a partition, or the metadata log.
fn covers(scope: &DiskScope, partition: Option<&TopicPartition>) -> bool {
    match scope {
        DiskScope::Partition(own) => partition == Some(own),
        DiskScope::Everything | DiskScope::Path(_) => true,
    }
}

/// Returns `true` if a rule names no partition, or this one.
pub(super) fn names(rule: &RequestRule, partition: Option<&TopicPartition>) -> bool {
    let is_named = |at: &TopicPartition| {
        rule.on.topic.as_ref().is_none_or(|topic| *topic == at.topic)
            && rule.on.partition.is_none_or(|index| index == at.partition)
    };
    !rule.on.names_topics() || partition.is_some_and(is_named)
}
