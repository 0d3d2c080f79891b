//! Finds the faults that have fired at the requests from one node to another.

use std::time::Duration;

use klamm_common::trace::phrases::seconds;
use klamm_common::{BreakpointKind, EventKind, NodeId, TopicPartition, TraceKind};
use klamm_wire::ApiKey;
use klamm_world::World;
use klamm_world::fault::{
    Breakpoint, DiskFault, Fault, FaultId, Hit, NodeFault, Path, RequestAction, RequestMatch, Sender,
};

use super::{Explainer, Fact};

/// The round-trip time from which a link is mentioned as slow.
const SLOW_ROUND_TRIP: Duration = Duration::from_millis(100);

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
    /// Iterates over the faults that have ever fired on this route.
    pub(super) fn hits(self, world: &World) -> impl Iterator<Item = (FaultId, &Hit)> {
        let hits = world.fault_registry().hits().filter(move |(_, path, hit)| self.includes(path, hit));
        hits.map(|(id, _, hit)| (id, hit))
    }

    /// Like [`Route::hits`], for the faults that are armed.
    fn armed_hits(self, world: &World) -> impl Iterator<Item = (FaultId, &Hit)> {
        let hits = world.fault_registry().armed_hits().filter(move |(_, path, hit)| self.includes(path, hit));
        hits.map(|(id, _, hit)| (id, hit))
    }

    /// Returns `true` if a fault has fired, and hinders the work for this route at one of its ends.
    pub(super) fn is_hindered_by(self, world: &World, id: FaultId) -> bool {
        if let Some(Fault::Breakpoint(Breakpoint { at, partition, .. })) = world.fault_registry().get(id) {
            let is_elsewhere =
                partition.as_ref().zip(self.partition).is_some_and(|(own, needed)| own != needed);
            let only_holds_coordinator =
                *at == BreakpointKind::CoordinatorLoading && self.api != ApiKey::WriteTxnMarkers;
            if is_elsewhere || only_holds_coordinator {
                return false;
            }
        }
        hinders(world, id, self.from) || hinders(world, id, self.to)
    }

    fn includes(self, path: &Path, hit: &Hit) -> bool {
        // Any action but an error applies to the whole request, which other partitions share.
        let is_about_partition = match &hit.rule {
            Some((on, RequestAction::Error(_))) => names(on, self.partition),
            _ => true,
        };
        path.sender == Sender::Node(self.from)
            && path.receiver == self.to
            && path.api.is_none_or(|api| api == self.api)
            && is_about_partition
    }
}

/// Returns `true` if a filter names no partition, or this one.
pub(super) fn names(on: &RequestMatch, partition: Option<&TopicPartition>) -> bool {
    let is_named = |at: &TopicPartition| {
        on.topic.as_ref().is_none_or(|topic| *topic == at.topic)
            && on.partition.is_none_or(|index| index == at.partition)
    };
    !on.names_topics() || partition.is_some_and(is_named)
}

/// Returns `true` if a fault has stopped the messages of a path, and does not choose them at
/// random.
pub(super) fn stops_all(hit: &Hit) -> bool {
    hit.is_stopped && hit.rule.as_ref().is_none_or(|(on, _)| on.chance.is_none())
}

/// Returns `true` if a fault has fired, and slows down or suspends the work of a node.
pub(super) fn hinders(world: &World, id: FaultId, node: NodeId) -> bool {
    let target = match world.fault_registry().get(id) {
        Some(
            Fault::Node { node, fault: NodeFault::Pause | NodeFault::Slow { .. } }
            | Fault::Disk { node, fault: DiskFault::Slow { .. } },
        ) => Some(*node),
        Some(Fault::Breakpoint(breakpoint)) => breakpoint.node,
        _ => None,
    };
    target == Some(node) && world.fault_registry().has_fired(id)
}

impl Explainer<'_> {
    pub(super) fn is_armed(&self, id: FaultId) -> bool {
        self.world.fault_registry().is_armed(id)
    }

    /// Returns `true` if an armed fault has stopped the requests of a route, or their responses.
    pub(super) fn is_stopped(&self, route: Route<'_>) -> bool {
        route.armed_hits(self.world).any(|(_, hit)| stops_all(hit))
    }

    /// Names the armed faults that have fired on a route or at its ends, and its latency.
    pub(super) fn explain_route(&mut self, route: Route<'_>) {
        for (id, _) in route.armed_hits(self.world) {
            self.name_fault(id);
        }
        let Route { from, to, .. } = route;
        for (id, _) in self.world.fault_registry().armed() {
            if route.is_hindered_by(self.world, id) {
                self.name_fault(id);
            }
        }
        if let Some(time) = self.world.network().round_trip(from, to).filter(|time| *time >= SLOW_ROUND_TRIP)
        {
            self.add(format!(
                "The link between nodes {from} and {to} has a round-trip time of {}.",
                seconds(time)
            ));
        }
    }

    pub(super) fn name_node_faults(&mut self, node: NodeId) {
        for (id, _) in self.world.fault_registry().armed() {
            if hinders(self.world, id, node) {
                self.name_fault(id);
            }
        }
    }

    /// Names the healed faults that have slowed down a node, if it is still working off their
    /// delays.
    pub(super) fn explain_backlog(&mut self, node: NodeId) {
        if !self.world.is_busy(node) || self.world.pausing_fault(node).is_some() {
            return;
        }
        for fault in self.world.fault_registry().infos() {
            if !fault.armed && hinders(self.world, fault.id, node) {
                self.add(format!("Broker {node} is still busy with earlier work."));
                self.name_last_firing(fault.id);
            }
        }
    }

    /// If the cluster is frozen, states what waits for that to end, and returns `true`.
    pub(super) fn explain_freeze(&mut self, subject: &str) -> bool {
        let Some(fault) = self.world.freeze() else { return false };
        self.add_fact(
            Fact::Fault { fault: fault.0 },
            format!("{subject} while the cluster is frozen. The step `heal` ends that."),
        );
        true
    }

    /// Names a fault as a cause.
    pub(super) fn name_fault(&mut self, id: FaultId) {
        let injection = self.last(
            EventKind::FaultArmed,
            |event| matches!(event.kind, TraceKind::FaultArmed { fault, .. } if fault == id.0),
        );
        match (injection, self.world.fault_registry().get(id)) {
            (Some(_), _) => self.add_event(injection),
            (None, Some(spec)) => self.add(format!("Fault {id} was injected: {spec}.")),
            (None, None) => return,
        }
        self.state_fact(Fact::Fault { fault: id.0 });
    }
}
