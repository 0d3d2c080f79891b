//! The faults that fired, and the trace events that they caused.

use std::fmt;
use std::time::Duration;

use klamm_common::trace::cause::StopCause;
use klamm_common::trace::phrases::seconds;
use klamm_common::{EventId, NodeId, Timestamp, TraceEvent, TraceKind};
use klamm_sorted::{DynSort as _, SortedMap};
use klamm_world::fault::LinkExt as _;
use klamm_world::fault::{NetworkFault, NodeFault, Peer};
use klamm_world::{Fault, FaultId, World};

use crate::text::printable;
use klamm_history::{FaultRef, Moment};

/// An injected fault that fired, or a crash, power loss or shutdown of a node.
#[derive(Debug, Clone, PartialEq, Eq)]
#[cfg_attr(feature = "serialize", derive(serde::Serialize))]
#[cfg_attr(feature = "json", derive(serde::Deserialize, schemars::JsonSchema))]
#[non_exhaustive]
pub struct FiredFault {
    /// The id of an injected fault. A crash, power loss or shutdown has none.
    pub id: Option<u32>,
    /// A description of the fault.
    pub description: String,
    /// The number of times that it fired.
    pub fired: u64,
    /// The cluster time at which it first fired, in milliseconds.
    pub at_ms: i64,
    /// The id of the trace event of its first firing.
    pub event: u64,
    #[cfg_attr(feature = "serialize", serde(skip))]
    stop: Option<NodeStop>,
    /// Whether it only ends the session of a node that has stopped, as a failover does.
    #[cfg_attr(feature = "serialize", serde(skip))]
    pub(crate) completes_stop: bool,
}

/// A crash, power loss or shutdown of a node.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
struct NodeStop {
    is_controller: bool,
    cause: StopCause,
}

impl FiredFault {
    fn new(id: Option<u32>, stop: Option<NodeStop>, description: &str) -> Self {
        Self {
            id,
            description: printable(description),
            fired: 0,
            at_ms: 0,
            event: 0,
            stop,
            completes_stop: false,
        }
    }

    /// Returns `true` if both faults stopped a node of the same role in the same way. This is for
    /// comparing the findings of two runs, and is not serialized.
    pub fn is_same_stop(&self, other: &Self) -> bool {
        self.stop.is_some() && self.stop == other.stop
    }

    /// Returns a short reference to the fault.
    pub(crate) fn label(&self) -> String {
        self.id.map_or_else(|| self.description.clone(), |id| format!("fault {}", FaultId(id)))
    }
}

impl fmt::Display for FiredFault {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let id = self.id.map(|id| format!(" {}", FaultId(id))).unwrap_or_default();
        let at = seconds(Duration::from_millis(self.at_ms.unsigned_abs()));
        write!(f, "fault{id} at {at}: {}", self.description)?;
        if self.fired > 1 { write!(f, " (fired {} times)", self.fired) } else { Ok(()) }
    }
}

/// All faults of a run.
#[derive(Debug, Default)]
pub(crate) struct Faults {
    all: SortedMap<FaultRef, FiredFault>,
    /// The time at which each fault last fired.
    last_fired: SortedMap<FaultRef, Timestamp>,
    /// The nearest fault in the causal chain of each event that has one.
    roots: SortedMap<EventId, FaultRef>,
    /// The controller's latest step that fenced a running broker, and the fault that stopped the
    /// broker's heartbeats. No message links them, so the trace does not either.
    fencing: Option<(NodeStep, FaultRef)>,
}

/// The node, the time and the cause, which all events of one step of a node share.
type NodeStep = (Option<NodeId>, Timestamp, Option<EventId>);

impl Faults {
    /// Observes an event. Returns the nearest fault in its causal chain, which includes the event.
    pub(crate) fn on_event(&mut self, world: &World, event: &TraceEvent) -> Option<FaultRef> {
        let step = (event.node, event.at, event.cause);
        if let (TraceKind::BrokerFenced { broker, .. }, Some(controller)) = (&event.kind, event.node) {
            let fault = heartbeat_blocker(world, *broker, controller);
            self.fencing = fault.map(|id| (step, self.injected(world, id.0)));
        }
        let root = match &event.kind {
            // These faults are listed through their `NodeStopped` event, if they have one.
            TraceKind::FaultArmed { fault, .. } | TraceKind::FaultFired { fault, .. }
                if starts_or_stops(world, *fault) =>
            {
                return None;
            }
            TraceKind::FaultArmed { fault, .. } => self.injected(world, *fault),
            TraceKind::FaultFired { fault, .. } => {
                let fault = self.injected(world, *fault);
                self.fire(fault, event)
            }
            TraceKind::NodeStopped { cause } => {
                let node = event.node?;
                let is_controller = world.settings().controllers.contains(&node);
                let stop = NodeStop { is_controller, cause: *cause };
                let role = if is_controller { "controller" } else { "broker" };
                let verb = match stop.cause {
                    StopCause::Crash => "crashed",
                    StopCause::PowerLoss => "lost power",
                    StopCause::Shutdown => "shut down",
                };
                let fault = FaultRef::Stop(event.id);
                self.all.insert(fault, FiredFault::new(None, Some(stop), &format!("{role} {node} {verb}")));
                self.fire(fault, event)
            }
            _ => match self.fencing {
                Some((fencing, fault)) if fencing == step => fault,
                _ => *self.roots.get(&event.cause?)?,
            },
        };
        self.roots.insert(event.id, root);
        Some(root)
    }

    fn injected(&mut self, world: &World, id: u32) -> FaultRef {
        let fault = FaultRef::Injected(id);
        self.all.entry(fault).or_insert_with(|| {
            let definition = world.fault(FaultId(id)).map(|status| status.fault);
            let completes_stop =
                matches!(definition, Some(Fault::Node { node, fault: NodeFault::ExpireSession }) if !world.is_up(node));
            let description = definition.map(|fault| fault.to_string()).unwrap_or_default();
            FiredFault { completes_stop, ..FiredFault::new(Some(id), None, &description) }
        });
        fault
    }

    fn fire(&mut self, fault: FaultRef, event: &TraceEvent) -> FaultRef {
        let Some(entry) = self.all.get_mut(&fault) else { return fault };
        if entry.fired == 0 {
            (entry.at_ms, entry.event) = (event.at.as_millis(), event.id.0);
        }
        entry.fired += 1;
        self.last_fired.insert(fault, event.at);
        fault
    }

    /// Returns a fault if it has fired.
    pub(crate) fn get(&self, fault: Option<FaultRef>) -> Option<FiredFault> {
        self.all.get(&fault?).filter(|fault| fault.fired > 0).cloned()
    }

    /// Returns the latest fault that first fired between two moments, and when it last fired.
    pub(crate) fn latest_between(&self, from: Moment, to: Moment) -> Option<(FiredFault, Timestamp)> {
        let fired = self.last_fired.iter().map(|(fault, last)| (&self.all[fault], *last));
        let between = fired.filter(|(fault, _)| from.event < fault.event && fault.event <= to.event);
        // An injected fault describes the crashes that it causes.
        between
            .max_by_key(|(fault, _)| (fault.at_ms, fault.id.is_some()))
            .map(|(fault, last)| (fault.clone(), last))
    }

    /// Returns `true` if a fault has fired since a moment, and so may explain what a client did.
    pub(crate) fn has_fired_since(&self, since: Moment) -> bool {
        self.last_fired.values().any(|last| *last >= since.time)
    }

    /// Returns `true` if a fault has last fired at this time.
    pub(crate) fn has_fired_at(&self, fault: FaultRef, time: Timestamp) -> bool {
        self.last_fired.get(&fault) == Some(&time)
    }

    /// Returns the faults that have fired, in order.
    pub(crate) fn fired(&self) -> Vec<FiredFault> {
        let mut fired: Vec<_> = self.all.values().filter(|fault| fault.fired > 0).cloned().collect();
        fired.dyn_sort_by_key(|fault| fault.event);
        fired
    }
}

/// Returns `true` if an injected fault starts, resumes or stops a node.
fn starts_or_stops(world: &World, id: u32) -> bool {
    use NodeFault::{Crash, PowerLoss, Restart, Resume, Start, Stop};
    let fault = world.fault(FaultId(id)).map(|status| status.fault);
    matches!(fault, Some(Fault::Node { fault: Start | Resume | Stop | Restart | Crash | PowerLoss, .. }))
}

/// Returns the armed fault that keeps a running broker's heartbeats from a controller.
fn heartbeat_blocker(world: &World, broker: NodeId, controller: NodeId) -> Option<FaultId> {
    let blocks = |fault: &Fault| match fault {
        Fault::Node { node, fault: NodeFault::Pause } => *node == broker,
        Fault::Network(NetworkFault::Cut { link, .. }) => link.joins(broker, controller),
        Fault::Network(NetworkFault::Partition { groups, .. }) => {
            let side = |node| groups.iter().position(|group| group.contains(&Peer::Node(node)));
            side(broker).zip(side(controller)).is_some_and(|(a, b)| a != b)
        }
        _ => false,
    };
    let armed = world.faults().into_iter().find(|status| status.armed && blocks(&status.fault));
    armed.filter(|_| world.is_up(broker)).map(|status| status.id)
}
