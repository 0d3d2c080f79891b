//! Describes the trace in English: one sentence per event, and a narrative for a causal chain.
//!
//! The sentences use Kafka's terms, but should be understandable to a reader who is new to Kafka.
//! Tests and programs should match on the one-line form of [`TraceKind`](super::TraceKind) instead.

mod clients;
mod groups;
mod kinds;
pub mod phrases;
mod share;
mod transactions;

use std::time::Duration;

use self::phrases::seconds;
use super::{EventKind, TraceEvent};
use crate::ids::NodeId;
use crate::time::Timestamp;

/// The minimum delay between a cause and its effect that the narrative mentions.
const MIN_MENTIONED_DELAY: Duration = Duration::from_millis(100);

impl TraceEvent {
    /// Describes the event in one sentence, such as `Broker 1 advanced the high watermark of
    /// orders-0 from 10 to 12.`
    pub fn sentence(&self) -> String {
        self.sentence_by("node")
    }

    /// Like `sentence`, but refers to the recording node by its `role`, which is `broker` or
    /// `controller`.
    pub fn sentence_by(&self, role: &str) -> String {
        let mut sentence = kinds::clause((role, self.node), &self.kind);
        if let Some(first) = sentence.get_mut(..1) {
            first.make_ascii_uppercase();
        }
        if !sentence.ends_with('.') {
            sentence.push('.');
        }
        sentence
    }
}

/// The parts of an event that a narrative needs.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct NarrativeEvent {
    pub at: Timestamp,
    /// The node that recorded the event.
    pub node: Option<NodeId>,
    /// `None` for a kind from another klamm release that this release does not know.
    pub kind: Option<EventKind>,
    /// The result of [`TraceEvent::sentence`].
    pub sentence: String,
}

impl From<&TraceEvent> for NarrativeEvent {
    fn from(event: &TraceEvent) -> Self {
        Self { at: event.at, node: event.node, kind: Some(event.kind.kind()), sentence: event.sentence() }
    }
}

/// Describes a causal chain with one sentence per event, starting at the root cause. Each sentence
/// starts with a connective that links it to the previous one.
pub fn narrate(chain: &[NarrativeEvent]) -> Vec<String> {
    let causes = std::iter::once(None).chain(chain.iter().map(Some));
    let describe = |(cause, event): (Option<&NarrativeEvent>, &NarrativeEvent)| match cause {
        Some(cause) => link_to_cause(cause, event),
        None => event.sentence.clone(),
    };
    causes.zip(chain).map(describe).collect()
}

/// Returns the sentence of `effect`, prefixed with a connective that links it to `cause`.
fn link_to_cause(cause: &NarrativeEvent, effect: &NarrativeEvent) -> String {
    let later = effect.at.since(cause.at);
    let link = match effect.kind {
        Some(kind) if is_reaction(kind) && effect.node == cause.node => "So ".to_owned(),
        Some(kind) if is_reaction(kind) => "As a result, ".to_owned(),
        _ if later >= MIN_MENTIONED_DELAY => format!("{} later, ", seconds(later)),
        _ => "Then ".to_owned(),
    };
    let mut sentence = effect.sentence.clone();
    if let Some(first) = sentence.get_mut(..1) {
        first.make_ascii_lowercase();
    }
    link + &sentence
}

/// Returns whether this kind of event is always a direct reaction to its cause. Other kinds can
/// also be triggered by a timer, and their sentences give their own reason.
const fn is_reaction(kind: EventKind) -> bool {
    matches!(
        kind,
        EventKind::Appended
            | EventKind::HighWatermarkMoved
            | EventKind::LastStableOffsetMoved
            | EventKind::BecameLeader
            | EventKind::BecameFollower
            | EventKind::BrokerRunning
            | EventKind::MarkerAppended
            | EventKind::TargetAssignmentComputed
    )
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::ids::TopicPartition;
    use crate::trace::{EventId, TraceKind};

    fn event(at: u64, node: i32, kind: TraceKind) -> NarrativeEvent {
        let at = Timestamp::from_millis(at);
        NarrativeEvent::from(&TraceEvent { id: EventId(1), cause: None, at, node: Some(NodeId(node)), kind })
    }

    #[test]
    fn causal_chain_is_narrated_with_connectives() {
        let partition = TopicPartition::new("orders", 0);
        let appended = || TraceKind::Appended { partition: partition.clone(), from: 10, to: 12 };
        let moved = TraceKind::HighWatermarkMoved { partition: partition.clone(), from: 10, to: 12 };
        let chain = [event(5, 1, appended()), event(5, 3, appended()), event(6, 1, moved)];
        assert_eq!(
            narrate(&chain),
            [
                "Broker 1 appended offsets 10 to 11 to orders-0.",
                "As a result, broker 3 appended offsets 10 to 11 to orders-0.",
                "As a result, broker 1 advanced the high watermark of orders-0 from 10 to 12.",
            ]
        );
    }

    #[test]
    fn timer_triggered_event_mentions_delay() {
        let fenced = TraceKind::BrokerFenced {
            broker: NodeId(2),
            cause: crate::trace::cause::MetadataCause::SessionTimedOut,
        };
        let leads = TraceKind::BecameLeader {
            partition: TopicPartition::new("orders", 0),
            epoch: 1,
            start_offset: 12,
        };
        let chain = [event(0, 2, TraceKind::NodeStarted), event(9_250, 100, fenced), event(9_250, 3, leads)];
        assert_eq!(
            narrate(&chain),
            [
                "Node 2 started.",
                "9.25 s later, the controller fenced broker 2, because no heartbeat arrived within \
                 broker.session.timeout.ms.",
                "As a result, broker 3 became the leader of orders-0 in leader epoch 1, starting at \
                 offset 12.",
            ]
        );
        assert_eq!(narrate(&[]), Vec::<String>::new());
    }
}
