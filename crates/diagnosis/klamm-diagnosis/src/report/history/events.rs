//! The notable trace events of a run, and the outages of its nodes.

use std::collections::VecDeque;

use klamm_common::TraceKind;
use klamm_common::trace::cause::StopCause;
use klamm_common::trace::importance::importance;
use klamm_sorted::{DynSort as _, SortedMap};
use serde::Serialize;

use super::{Instant, millis, set_value};

/// The maximum number of events to keep. Faults are counted separately.
const MAX_EVENTS: usize = 5_000;

/// A notable event.
#[derive(Debug, Serialize)]
pub(super) struct Event {
    id: u64,
    moment: u32,
    at_ms: f64,
    kind: &'static str,
    /// Whether the event is a fault that fired, or a node that stopped.
    fault: bool,
    fired: Option<Fired>,
    topic: Option<String>,
    partition: Option<i32>,
    sentence: String,
}

/// The fault of a `FaultFired` event, and what it did.
#[derive(Debug, Serialize)]
struct Fired {
    id: u32,
    effect: String,
}

/// The way in which a node stopped.
#[derive(Debug, PartialEq, Serialize)]
#[serde(rename_all = "kebab-case")]
pub(super) enum Outage {
    Shutdown,
    Crash,
    PowerLoss,
}

impl Outage {
    fn of(cause: StopCause) -> Self {
        match cause {
            StopCause::Shutdown => Self::Shutdown,
            StopCause::Crash => Self::Crash,
            StopCause::PowerLoss => Self::PowerLoss,
        }
    }
}

/// For each node id, the changes of the reason that the node is down.
type Outages = SortedMap<i32, Vec<(u32, Option<Outage>)>>;

/// The latest notable events.
#[derive(Debug, Default)]
pub(super) struct Events {
    faults: VecDeque<Event>,
    others: VecDeque<Event>,
    omitted: usize,
    /// Whether the cluster has started. The events of its startup are not notable.
    is_up: bool,
    outages: Outages,
}

fn topic(event: &TraceKind) -> Option<&str> {
    match event {
        TraceKind::ConfigChanged { resource, .. } => klamm_common::trace::resource::topic(resource),
        _ => event.topic(),
    }
}

impl Events {
    pub(super) fn observe(&mut self, instant: &Instant<'_>) {
        for event in &instant.events.trace {
            let outage = match event.kind {
                TraceKind::NodeStarted => Some(None),
                TraceKind::NodeStopped { cause } => Some(Some(Outage::of(cause))),
                _ => None,
            };
            if let (Some(node), Some(outage)) = (event.node, outage) {
                set_value(self.outages.entry(node.0).or_default(), instant.moment, outage);
            }
            let fault = matches!(
                event.kind,
                TraceKind::FaultFired { .. } | TraceKind::NodeStopped { .. } | TraceKind::NodeHalted { .. }
            );
            if !(fault || (self.is_up && importance(&event.kind).is_some())) {
                continue;
            }
            let list = if fault { &mut self.faults } else { &mut self.others };
            if list.len() == MAX_EVENTS {
                list.pop_front();
                self.omitted += 1;
            }
            list.push_back(Event {
                id: event.id.0,
                moment: instant.moment,
                at_ms: millis(event.at),
                kind: event.kind.name(),
                fault,
                fired: match &event.kind {
                    TraceKind::FaultFired { fault, text } => Some(Fired { id: *fault, effect: text.clone() }),
                    _ => None,
                },
                topic: topic(&event.kind).map(str::to_owned),
                partition: event.kind.partition().map(|partition| partition.partition),
                sentence: event.sentence(),
            });
        }
        self.is_up = self.is_up || instant.world.is_ready();
    }

    /// Returns the events, in order.
    pub(super) fn kept(&self) -> Vec<&Event> {
        let mut all: Vec<_> = self.faults.iter().chain(&self.others).collect();
        all.dyn_sort_by_key(|event| event.id);
        all
    }

    /// Returns the number of events that were dropped.
    pub(super) const fn omitted(&self) -> usize {
        self.omitted
    }

    pub(super) const fn outages(&self) -> &Outages {
        &self.outages
    }
}
