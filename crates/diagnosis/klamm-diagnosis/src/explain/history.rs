//! What the trace has recorded about nodes and faults before a change of a partition.

use std::time::Duration;

use klamm_common::trace::cause::StopCause;
use klamm_common::trace::phrases::seconds;
use klamm_common::{EventId, NodeId, Timestamp, TraceEvent, TraceKind};
use klamm_sorted::{SortedMap, SortedSet};

use super::routes::Route;
use klamm_world::World;
use klamm_world::fault::{Fault, FaultId};

/// The outages and faults up to some event of the trace.
#[derive(Debug, Clone, Default)]
pub(super) struct History {
    outages: SortedMap<NodeId, Outage>,
    /// The latest replacement of each broker's disk.
    disk_replacements: SortedMap<NodeId, EventId>,
    /// The faults that have fired, each with the time at which it was healed.
    fired: SortedMap<FaultId, Option<Timestamp>>,
    /// The faults that the trace shows as healed at any time.
    healed: SortedSet<FaultId>,
}

/// The latest outage of a node.
#[derive(Debug, Clone, Copy)]
pub(super) struct Outage {
    pub(super) event: EventId,
    at: Timestamp,
    /// What happened to the node, such as `crashed`.
    predicate: &'static str,
    /// Whether the event is a `NodeHalted`.
    is_halt: bool,
    /// Whether the controller has unfenced the broker since.
    pub(super) is_over: bool,
}

impl Outage {
    const fn new(event: &TraceEvent, predicate: &'static str) -> Self {
        let is_halt: bool = matches!(event.kind, TraceKind::NodeHalted { .. });
        Self { event: event.id, at: event.at, predicate, is_halt, is_over: false }
    }

    /// Returns what happened and when, such as `crashed 9 s earlier`.
    fn describe(self, now: &TraceEvent) -> String {
        let elapsed = now.at.since(self.at);
        let when =
            if elapsed.as_millis() == 0 { String::new() } else { format!(" {} earlier", seconds(elapsed)) };
        format!("{}{when}", self.predicate)
    }
}

impl History {
    /// Notes the fault that an event heals, before [`History::on_event`] reaches that event.
    pub(super) fn look_ahead(&mut self, event: &TraceEvent) {
        if let TraceKind::FaultHealed { fault } = event.kind {
            self.healed.insert(FaultId(fault));
        }
    }

    pub(super) fn on_event(&mut self, world: &World, event: &TraceEvent) {
        match (&event.kind, event.node) {
            (TraceKind::NodeHalted { .. }, Some(node)) => {
                self.outages.insert(node, Outage::new(event, "halted"));
            }
            (TraceKind::NodeStopped { cause }, Some(node)) => {
                // The trace also records a halt as a shutdown.
                let predicate = match *cause {
                    _ if self.outage(node).is_some_and(|outage| outage.is_halt) => "halted",
                    StopCause::Shutdown => "shut down",
                    StopCause::PowerLoss => "lost power",
                    StopCause::Crash => "crashed",
                };
                self.outages.insert(node, Outage::new(event, predicate));
            }
            (TraceKind::BrokerUnfenced { broker }, _) => {
                if let Some(outage) = self.outages.get_mut(broker) {
                    outage.is_over = true;
                }
            }
            // An outage that has ended does not explain a later fencing, or the return from it.
            (TraceKind::BrokerFenced { broker, .. }, _)
                if self.outage(*broker).is_some_and(|outage| outage.is_over) =>
            {
                self.outages.remove(broker);
            }
            (TraceKind::FaultFired { fault, .. }, _) => {
                let id = FaultId(*fault);
                self.fired.entry(id).or_default();
                if let Some(Fault::ReplaceDisk { broker }) = world.fault_registry().get(id) {
                    self.disk_replacements.insert(*broker, event.id);
                }
            }
            (TraceKind::FaultHealed { fault }, _) => {
                if let Some(healing) = self.fired.get_mut(&FaultId(*fault)) {
                    *healing = Some(event.at);
                }
            }
            _ => {}
        }
    }

    pub(super) fn outage(&self, node: NodeId) -> Option<Outage> {
        self.outages.get(&node).copied()
    }

    pub(super) fn is_disk_replaced_since(&self, broker: NodeId, event: EventId) -> bool {
        self.disk_replacements.get(&broker).is_some_and(|replacement| *replacement > event)
    }

    /// Returns what happened to a broker and its disk in its latest outage, without a subject.
    pub(super) fn outage_predicate(&self, broker: NodeId, now: &TraceEvent) -> Option<String> {
        let outage = self.outage(broker)?;
        let has_new_disk = self.is_disk_replaced_since(broker, outage.event);
        Some(outage.describe(now) + if has_new_disk { " and got an empty disk" } else { "" })
    }

    /// Describes a broker's latest outage, such as `broker 1 crashed 9 s earlier`.
    pub(super) fn describe_outage(&self, broker: NodeId, now: &TraceEvent) -> Option<String> {
        Some(format!("broker {broker} {}", self.outage_predicate(broker, now)?))
    }

    /// Like [`History::describe_outage`], unless the broker has been unfenced since.
    pub(super) fn describe_current_outage(&self, broker: NodeId, now: &TraceEvent) -> Option<String> {
        self.outage(broker).filter(|outage| !outage.is_over)?;
        self.describe_outage(broker, now)
    }

    /// Describes what has affected a route in the `window` before an event: the sender's outage, or
    /// else the faults.
    pub(super) fn obstacles(
        &self,
        world: &World,
        route: Route<'_>,
        now: &TraceEvent,
        window: Duration,
    ) -> Vec<String> {
        if let Some(outage) = self.outage(route.from).filter(|outage| !outage.is_over) {
            return vec![format!("broker {} {}", route.from, outage.describe(now))];
        }
        let registry = world.fault_registry();
        let mut obstacles = Vec::new();
        for (id, healing) in &self.fired {
            let was_armed = match healing {
                Some(healing) => now.at.since(*healing) <= window,
                None => registry.is_armed(*id) || self.healed.contains(id),
            };
            let has_hit = route.hits(world).any(|(own, hit)| own == *id && hit.first <= now.at)
                || route.is_hindered_by(world, *id);
            if let Some(spec) = registry.get(*id).filter(|_| was_armed && has_hit) {
                obstacles.push(format!("fault {id}: {spec}"));
            }
        }
        obstacles
    }
}
