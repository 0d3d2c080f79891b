//! Lists the elections, ISR changes and truncations in the trace, each with its reason.

use std::collections::{BTreeMap, BTreeSet};

use klamm_common::is_internal_topic;
use klamm_common::trace::EventDetail;
use klamm_common::trace::cause::TruncationCause;
use klamm_common::trace::phrases::offsets;
use klamm_common::{EventId, EventKind, NodeId, Timestamp, TopicPartition, TraceEvent, TraceKind};

use super::clause;
use super::history::History;
use super::partition_change::{PartitionChange, with_facts};
use crate::world::World;

/// The kinds of events that change a partition or a replica's log.
const CHANGES: [EventKind; 6] = [
    EventKind::IsrChanged,
    EventKind::ReplicasChanged,
    EventKind::LeaderElected,
    EventKind::LogTruncated,
    EventKind::BecameLeader,
    EventKind::BecameFollower,
];

/// The kinds of events that are listed with their own sentence, once for all repetitions.
const SELF_EXPLANATORY: [EventKind; 7] = [
    EventKind::ControllerElected,
    EventKind::FetchNotAppended,
    EventKind::IsrRefused,
    EventKind::LogDirectoryOffline,
    EventKind::LogUncleanable,
    EventKind::NodeHalted,
    EventKind::SegmentsDeleted,
];

/// A change in the cluster and its reason.
#[derive(Debug, Clone, PartialEq, Eq)]
#[non_exhaustive]
pub struct ExplainedChange {
    /// The change's first trace event.
    pub event: EventId,
    pub at: Timestamp,
    /// The change and its reason, on one line.
    pub text: String,
}

impl World {
    /// Returns the changes in the retained trace after an event. For internal topics, it returns
    /// only the changes that can lose records.
    #[doc(hidden)]
    pub fn changes_after(&self, after: EventId) -> Vec<ExplainedChange> {
        let trace = self.trace();
        let mut new_kinds =
            trace.events().rev().take_while(|event| event.id > after).map(|event| event.kind.kind());
        if !new_kinds.any(|kind| CHANGES.contains(&kind) || SELF_EXPLANATORY.contains(&kind)) {
            return Vec::new();
        }
        let mut reader = Reader {
            history: History::new(self),
            described: after,
            shrinks: BTreeMap::new(),
            log_ends: BTreeMap::new(),
            sentences: BTreeSet::new(),
        };
        let mut changes = Vec::new();
        for event in trace.events() {
            if event.id > reader.described
                && let Some(text) = reader.describe(event)
            {
                changes.push(ExplainedChange { event: event.id, at: event.at, text });
            }
            reader.on_event(event);
        }
        changes
    }
}

/// The state of one pass over the trace.
struct Reader<'a> {
    history: History<'a>,
    /// The last event that needs no further description.
    described: EventId,
    /// Each partition's latest proposal to shrink its ISR.
    shrinks: BTreeMap<&'a TopicPartition, &'a TraceEvent>,
    log_ends: BTreeMap<(NodeId, &'a TopicPartition), LogEnd>,
    /// The sentences that have been listed.
    sentences: BTreeSet<String>,
}

/// A replica's log end offset, and the event that showed it.
struct LogEnd {
    offset: i64,
    event: EventId,
}

impl<'a> Reader<'a> {
    fn detail(&self, event: &TraceEvent) -> Option<EventDetail> {
        self.history.world.trace().detail(event.id)
    }

    fn on_event(&mut self, event: &'a TraceEvent) {
        self.history.on_event(event);
        let Some(node) = event.node else { return };
        match &event.kind {
            TraceKind::IsrProposed { partition, .. } if self.detail(event).is_some() => {
                self.shrinks.insert(partition, event);
            }
            TraceKind::Appended { partition, to, .. } | TraceKind::LogTruncated { partition, to, .. } => {
                self.log_ends.insert((node, partition), LogEnd { offset: *to, event: event.id });
            }
            TraceKind::BecameLeader { partition, .. } | TraceKind::BecameFollower { partition, .. } => {
                if let Some(EventDetail::LogEnd(offset)) = self.detail(event) {
                    self.log_ends.insert((node, partition), LogEnd { offset, event: event.id });
                }
            }
            TraceKind::TopicDeleted { topic } => self.log_ends.retain(|(_, at), _| at.topic != *topic),
            TraceKind::ReplicasChanged { partition, replicas, .. } => {
                self.log_ends.retain(|(broker, at), _| *at != partition || replicas.contains(broker));
            }
            _ => {}
        }
    }

    fn describe(&mut self, event: &'a TraceEvent) -> Option<String> {
        let world = self.history.world;
        let is_internal = event.kind.topic().is_some_and(is_internal_topic);
        if let Some(mut change) = PartitionChange::start(event, self.detail(event)) {
            self.described = event.id;
            while let Some(next) = world.trace().event(EventId(self.described.0 + 1))
                && change.add(next, self.detail(next))
            {
                self.described = next.id;
            }
            let shrink = self.shrinks.get(change.partition).copied();
            return (!is_internal || change.is_unclean()).then(|| change.describe(&self.history, shrink));
        }
        match &event.kind {
            TraceKind::LogTruncated { .. } => self.truncation(event),
            TraceKind::BecameLeader { partition, .. } | TraceKind::BecameFollower { partition, .. } => {
                self.loss_at_restart(event, partition)
            }
            // The controller has applied this change, which gets its own line.
            TraceKind::IsrRefused { error: "NEW_LEADER_ELECTED", .. } => None,
            kind if SELF_EXPLANATORY.contains(&kind.kind()) && !is_internal => {
                let sentence = clause(world, event).trim_end_matches('.').to_owned();
                self.sentences.insert(sentence.clone()).then_some(sentence)
            }
            _ => None,
        }
    }

    fn truncation(&self, event: &TraceEvent) -> Option<String> {
        let TraceKind::LogTruncated { ref partition, from, to, cause } = event.kind else { return None };
        let node = event.node.filter(|_| from != to)?;
        let Some(EventDetail::Truncation { leader, high_watermark }) = self.detail(event) else {
            return Some(format!(
                "{partition}: node {node} truncated its log from offset {from} to {to}: {cause}"
            ));
        };
        if to > from {
            return Some(format!(
                "{partition}: broker {node} discarded its log, which ended at offset {from}, because the log of \
                 leader {leader} starts at offset {to}"
            ));
        }
        let reason = match TruncationCause::from_text(cause)? {
            TruncationCause::Diverged | TruncationCause::DivergedFromQuorum => {
                format!("its log diverged from the log of leader {leader}")
            }
            TruncationCause::LeaderLogIsShorter => format!("the log of leader {leader} is shorter"),
            TruncationCause::LeaderLogStartsLater => format!("the log of leader {leader} starts later"),
            TruncationCause::ToHighWatermark => {
                "a new follower truncates to its own high watermark (truncate_to_hw)".to_owned()
            }
        };
        let committed =
            (to < high_watermark).then(|| format!("{} had been committed", offsets(to, high_watermark)));
        Some(with_facts(
            format!("{partition}: broker {node} truncated {}, because {reason}", offsets(to, from)),
            committed,
        ))
    }

    /// Describes the records that a replica had before its broker's restart, and has not recovered.
    fn loss_at_restart(&self, event: &TraceEvent, partition: &'a TopicPartition) -> Option<String> {
        let Some(EventDetail::LogEnd(end)) = self.detail(event) else { return None };
        let broker = event.node?;
        let before = self.log_ends.get(&(broker, partition)).filter(|before| before.offset > end)?;
        self.history.outage(broker).filter(|outage| outage.event.id > before.event)?;
        let loss = format!("{partition}: broker {broker} restarted without {}", offsets(end, before.offset));
        if self.history.is_disk_replaced_since(broker, before.event) {
            return Some(format!("{loss}, because its disk was replaced with an empty one"));
        }
        let loss = format!("{loss}, because its disk had no valid batch at offset {end}");
        Some(with_facts(loss, self.history.describe_outage(broker, event)))
    }
}
