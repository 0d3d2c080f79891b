//! The trace: a stream of events that records what the cluster decided, on which node, when and
//! why.
//!
//! Every event has an id and, if known, the id of the event that caused it. An event in a step that
//! handles a message has the same cause as that message. An event triggered by a timer is caused by
//! the last event of the step that set the timer. An event triggered by a client or an external
//! command has no cause in the trace.

pub mod cause;
mod client;
mod description;
mod detail;
mod digest;
mod event;
mod group;
mod hash;
pub mod importance;
mod names;
mod narrative;
mod pattern;
mod render;
pub mod resource;
mod rpc_errors;
mod share;
mod transaction;

pub use client::ClientTraceEvent;
pub use detail::{ComparedEpochs, ElectionBasis, EventDetail};
pub use event::{EventId, TraceEvent, TraceKind};
pub use group::GroupEvent;
pub use names::{EventKind, UnknownKind};
pub use narrative::{NarrativeEvent, narrate, phrases};
pub use pattern::TracePattern;
pub use share::ShareEvent;
pub use transaction::TransactionEvent;

use std::collections::VecDeque;
use std::hash::{Hash, Hasher};
use std::ops::RangeInclusive;
use std::sync::Arc;

use self::digest::Digest;
use self::hash::RollingHash;
use crate::ids::NodeId;
use crate::sasl_outcome::SaslOutcomes;
use crate::time::Timestamp;

/// The trace of a world: the most recent events, and a rolling hash over all events.
#[derive(Debug, Clone)]
pub struct Trace {
    events: VecDeque<Arc<TraceEvent>>,
    /// The details of retained events, oldest first.
    details: VecDeque<(EventId, EventDetail)>,
    capacity: usize,
    recorded: u64,
    hash: RollingHash,
    /// `None` unless this trace is being compared with that of another run.
    digest: Option<Digest>,
    /// The world's time, if it differs from the clock of the recording node.
    clock: Option<Timestamp>,
    /// The cause of the events being recorded now.
    cause: Option<EventId>,
    /// The last event since the cause was set.
    last: Option<EventId>,
    /// The points at which the current step switched causes: the number of effects so far, and
    /// their cause.
    cause_switches: Vec<(usize, Option<EventId>)>,
    /// The events buffered for subscribers since they were last taken, or `None` if there are no
    /// subscribers.
    subscriber_events: Option<Vec<Arc<TraceEvent>>>,
    /// The `NodeStopped` event of each node that has not registered as a broker since.
    outages: Vec<(NodeId, EventId)>,
    /// The outcomes of SASL tokens. Like the events, they outlive the broker that reports them.
    pub sasl_outcomes: SaslOutcomes,
}

impl Trace {
    /// Creates a trace that retains the most recent `capacity` events.
    pub fn new(capacity: usize) -> Self {
        Self {
            events: VecDeque::new(),
            details: VecDeque::new(),
            capacity,
            recorded: 0,
            hash: RollingHash::default(),
            digest: None,
            clock: None,
            cause: None,
            last: None,
            cause_switches: Vec::new(),
            subscriber_events: None,
            outages: Vec::new(),
            sasl_outcomes: SaslOutcomes::default(),
        }
    }

    /// Returns whether events are retained, buffered for subscribers, or digested.
    pub const fn is_enabled(&self) -> bool {
        self.is_observed() || self.digest.is_some()
    }

    const fn is_observed(&self) -> bool {
        self.capacity > 0 || self.subscriber_events.is_some()
    }

    /// Overrides the timestamp of the following events. With `None`, the time passed by the caller
    /// is used.
    pub const fn set_clock(&mut self, clock: Option<Timestamp>) {
        self.clock = clock;
    }

    /// Records an event.
    pub fn record(&mut self, at: Timestamp, node: Option<NodeId>, kind: TraceKind) {
        self.recorded += 1;
        if !self.is_enabled() {
            return;
        }
        let id = EventId(self.recorded);
        let at = self.clock.unwrap_or(at);
        self.last = Some(id);
        match (&kind, node) {
            (TraceKind::NodeStopped { .. }, Some(node)) if self.outage(node).is_none() => {
                self.outages.push((node, id));
            }
            (TraceKind::BrokerRegistered { broker, .. }, _) => {
                self.outages.retain(|(node, _)| node != broker)
            }
            _ => {}
        }
        if let Some(digest) = &mut self.digest {
            digest.add(at, node, &kind);
        }
        if !self.is_observed() {
            return;
        }
        if !kind.is_informational() {
            (at, node, &kind).hash(&mut self.hash);
        }
        let event = Arc::new(TraceEvent { id, cause: self.cause, at, node, kind });
        if let Some(subscriber_events) = &mut self.subscriber_events {
            subscriber_events.push(Arc::clone(&event));
        }
        if self.capacity == 0 {
            return;
        }
        if self.events.len() == self.capacity {
            self.events.pop_front();
        }
        self.events.push_back(event);
    }

    /// Attaches a detail to the event that was just recorded.
    pub fn add_detail(&mut self, detail: EventDetail) {
        let Some(oldest) = self.events.front() else { return };
        let expired = self.details.partition_point(|(id, _)| *id < oldest.id);
        self.details.drain(..expired);
        self.details.push_back((EventId(self.recorded), detail));
    }

    /// Returns the detail of a retained event, if it has one.
    pub fn detail(&self, event: EventId) -> Option<EventDetail> {
        let index = self.details.binary_search_by_key(&event, |(id, _)| *id).ok()?;
        Some(self.details[index].1)
    }

    /// Returns the ids of the events that are retained, or buffered for a subscriber.
    pub fn available_ids(&self) -> Option<RangeInclusive<EventId>> {
        let buffered = self.subscriber_events.as_ref().and_then(|events| events.first());
        let oldest = self.events.front().into_iter().chain(buffered).map(|event| event.id).min()?;
        Some(oldest..=EventId(self.recorded))
    }

    /// Returns the event in which a broker stopped, unless it has registered again since. This is
    /// the cause of its session's expiry, although no message connects the two.
    pub fn outage(&self, broker: NodeId) -> Option<EventId> {
        self.outages.iter().find(|(node, _)| *node == broker).map(|(_, event)| *event)
    }

    /// Sets the cause of the following events.
    pub const fn begin(&mut self, cause: Option<EventId>) {
        self.cause = cause;
        self.last = None;
    }

    /// Switches to another `cause` in the middle of a step that has produced `effects` effects so
    /// far.
    pub fn turn(&mut self, cause: Option<EventId>, effects: usize) {
        if effects > self.cause_switches.last().map_or(0, |(before, _)| *before) {
            self.cause_switches.push((effects, self.effect()));
        }
        self.begin(cause);
    }

    /// Takes the cause switches of the finished step. Each has the number of effects up to that
    /// point and their cause. The effects after the last switch are caused by [`Trace::effect`].
    pub fn take_turns(&mut self) -> Vec<(usize, Option<EventId>)> {
        std::mem::take(&mut self.cause_switches)
    }

    /// Returns the cause of a message sent now: the last event of this step, or else the step's own
    /// cause.
    pub const fn effect(&self) -> Option<EventId> {
        match self.last {
            Some(last) => Some(last),
            None => self.cause,
        }
    }

    /// Starts or stops buffering events for [`Trace::take_buffered_events`].
    pub fn listen(&mut self, on: bool) {
        if on != self.subscriber_events.is_some() {
            self.subscriber_events = on.then(Vec::new);
        }
    }

    /// Takes the events buffered since the last call. See [`Trace::listen`].
    pub fn take_buffered_events(&mut self) -> Vec<Arc<TraceEvent>> {
        self.subscriber_events.as_mut().map(std::mem::take).unwrap_or_default()
    }

    /// Starts computing a digest of the following events, whether or not they are retained. Only
    /// kinds whose name satisfies `counts` are included.
    pub fn begin_digest(&mut self, counts: impl Fn(&str) -> bool) {
        self.digest = Some(Digest::new(counts));
    }

    /// Returns the digest of the events since [`Trace::begin_digest`], or 0 if that was never
    /// called. Runs on different klamm releases have the same digest if they made the same
    /// decisions.
    pub fn digest(&self) -> u64 {
        self.digest.as_ref().map_or(0, Digest::value)
    }

    /// Makes the digest cover the events' free text, as in recordings of format 5.
    pub const fn include_text_in_digest(&mut self) {
        if let Some(digest) = &mut self.digest {
            digest.hashes_text = true;
        }
    }

    /// Returns whether the events since the last call match a recorded digest, or `None` if they
    /// cannot be compared.
    pub fn compare_digest(&mut self, recorded: u64) -> Option<bool> {
        self.digest.as_mut()?.compare(recorded)
    }

    /// Iterates over the retained events, oldest first.
    pub fn events(&self) -> impl DoubleEndedIterator<Item = &TraceEvent> + ExactSizeIterator {
        self.events.iter().map(|event| &**event)
    }

    /// Returns the event with this id, if it is still retained.
    pub fn event(&self, id: EventId) -> Option<&TraceEvent> {
        let first = self.events.front()?.id;
        let at = usize::try_from(id.0.checked_sub(first.0)?).ok()?;
        self.events.get(at).map(|event| &**event)
    }

    /// Returns the causal chain of an event: the event itself, its cause, that event's cause and so
    /// on, as far as the events are retained.
    pub fn why(&self, id: EventId) -> Vec<&TraceEvent> {
        let mut chain = Vec::new();
        let mut next = Some(id);
        while let Some(event) = next.and_then(|id| self.event(id)) {
            chain.push(event);
            next = event.cause;
        }
        chain
    }

    /// Returns the number of events ever recorded.
    pub const fn recorded(&self) -> u64 {
        self.recorded
    }

    /// Returns the rolling hash over all events recorded while events were retained or buffered.
    /// Informational events ([`TraceKind::is_informational`]) are excluded.
    pub fn hash(&self) -> u64 {
        self.hash.finish()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn started(trace: &mut Trace, node: i32) -> EventId {
        trace.record(Timestamp(u64::from(node.unsigned_abs())), Some(NodeId(node)), TraceKind::NodeStarted);
        EventId(trace.recorded())
    }

    #[test]
    fn event_records_its_cause() {
        let mut trace = Trace::new(10);
        let first = started(&mut trace, 1);
        let effect = trace.effect();
        trace.begin(effect);
        let second = started(&mut trace, 2);
        trace.begin(None);
        let alone = started(&mut trace, 3);
        trace.begin(Some(second));
        assert_eq!(trace.effect(), Some(second), "a step without events passes on its own cause");
        let third = started(&mut trace, 4);
        let why = |id| trace.why(id).iter().map(|event| event.id).collect::<Vec<_>>();
        assert_eq!(why(third), [third, second, first]);
        assert_eq!(why(alone), [alone]);
    }

    #[test]
    fn step_can_switch_between_causes() {
        let mut trace = Trace::new(10);
        let first = started(&mut trace, 1);
        trace.begin(None);
        let second = started(&mut trace, 2);
        trace.turn(Some(first), 2);
        trace.turn(None, 2);
        trace.turn(Some(first), 3);
        assert_eq!(trace.take_turns(), [(2, Some(second)), (3, None)]);
        assert_eq!(trace.effect(), Some(first), "the cause of the effects after the last switch");
        assert!(trace.take_turns().is_empty());
    }

    #[test]
    fn old_events_are_evicted_and_ids_are_stable() {
        let mut trace = Trace::new(2);
        let ids: Vec<_> = (1..=5).map(|node| started(&mut trace, node)).collect();
        assert_eq!(trace.events().map(|event| event.id).collect::<Vec<_>>(), ids[3..]);
        assert!(trace.event(ids[2]).is_none());
        assert_eq!(trace.event(ids[4]).unwrap().node, Some(NodeId(5)));
    }

    #[test]
    fn subscribers_get_each_event_once_without_retention() {
        let mut trace = Trace::new(0);
        started(&mut trace, 1);
        trace.listen(true);
        started(&mut trace, 2);
        started(&mut trace, 3);
        let subscriber_events = trace.take_buffered_events();
        assert_eq!(subscriber_events.iter().map(|event| event.id.0).collect::<Vec<_>>(), [2, 3]);
        assert!(trace.take_buffered_events().is_empty() && trace.events().len() == 0);
    }

    #[test]
    fn hash_depends_on_fields_and_order() {
        let hash = |order: &[i32]| {
            let mut trace = Trace::new(1);
            for node in order {
                started(&mut trace, *node);
            }
            trace.hash()
        };
        assert_eq!(hash(&[1, 2]), hash(&[1, 2]));
        assert_ne!(hash(&[1, 2]), hash(&[2, 1]));
        assert_ne!(hash(&[1]), hash(&[1, 1]));
        // The hash is the same on every platform.
        assert_eq!(hash(&[1, 2]), 7_168_539_140_388_199_726);
    }

    #[test]
    fn informational_event_gets_id_but_is_not_hashed() {
        let mut trace = Trace::new(10);
        started(&mut trace, 1);
        let hash = trace.hash();
        let error = "STALE_BROKER_EPOCH";
        let rejected = TraceKind::RequestRefused { api: "BrokerHeartbeat", by: NodeId(100), error };
        trace.record(Timestamp(2), Some(NodeId(1)), rejected);
        assert_eq!((trace.recorded(), trace.hash()), (2, hash));
    }
}
