//! Lists the elections, ISR changes and truncations in the trace, each with its reason.

use std::collections::{BTreeMap, BTreeSet};

use klamm_common::is_internal_topic;
use klamm_common::trace::EventDetail;
use klamm_common::trace::cause::TruncationCause;
use klamm_common::trace::phrases::{count, offsets};
use klamm_common::{EventId, EventKind, NodeId, Timestamp, TopicPartition, TraceEvent, TraceKind};

use super::clause;
use super::history::History;
use super::partition_change::{IsrOrder, PartitionChange, with_facts};
use klamm_world::World;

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
    /// The change apart from its partition, if several partitions can change in this way.
    pub of_partition: Option<ChangeOfPartition>,
}

/// A change of one partition, or of one of its replicas.
#[derive(Debug, Clone, PartialEq, Eq)]
#[non_exhaustive]
pub struct ChangeOfPartition {
    pub partition: TopicPartition,
    /// The change and its reason, which are equal for partitions that change alike.
    pub description: String,
}

impl ExplainedChange {
    fn of_partition(event: &TraceEvent, partition: &TopicPartition, description: String) -> Self {
        let text: String = format!("{partition}: {description}");
        let of_partition = Some(ChangeOfPartition { partition: partition.clone(), description });
        Self { event: event.id, at: event.at, text, of_partition }
    }
}

/// A reader of one world's changes that continues where it stopped, instead of reading the whole
/// trace again.
#[derive(Debug, Clone, Default)]
pub struct ChangeReader {
    history: History,
    /// The id of the last event that was read.
    position: u64,
    /// Each partition's latest proposal to change its ISR.
    proposals: BTreeMap<TopicPartition, EventId>,
    log_ends: BTreeMap<TopicPartition, BTreeMap<NodeId, LogEnd>>,
}

/// A replica's log end offset, and the event that showed it.
#[derive(Debug, Clone, Copy)]
struct LogEnd {
    offset: i64,
    event: EventId,
}

/// The state of one call of [`ChangeReader::read`].
struct Pass<'a> {
    world: &'a World,
    /// The last event that needs no further description.
    described: EventId,
    /// The sentences that have been listed.
    sentences: BTreeSet<String>,
}

impl ChangeReader {
    /// Returns the changes after an event, without those that it has returned before.
    pub fn read(&mut self, world: &World, after: EventId) -> Vec<ExplainedChange> {
        let latest_events =
            |after: u64| world.trace().events().rev().take_while(move |event| event.id.0 > after);
        let mut new_kinds = latest_events(after.0).map(|event| event.kind.kind());
        if !new_kinds.any(|kind| CHANGES.contains(&kind) || SELF_EXPLANATORY.contains(&kind)) {
            return Vec::new();
        }
        let unread: Vec<&TraceEvent> = latest_events(self.position).collect();
        unread.iter().for_each(|event| self.history.look_ahead(event));
        let mut pass = Pass { world, described: after, sentences: BTreeSet::new() };
        let mut changes: Vec<ExplainedChange> = Vec::new();
        for event in unread.into_iter().rev() {
            if event.id > pass.described {
                changes.extend(self.describe(&mut pass, event));
            }
            self.on_event(world, event);
        }
        changes
    }

    fn on_event(&mut self, world: &World, event: &TraceEvent) {
        self.position = event.id.0;
        self.history.on_event(world, event);
        let Some(node) = event.node else { return };
        let mut set_log_end = |partition: &TopicPartition, offset: i64| {
            self.log_ends
                .entry(partition.clone())
                .or_default()
                .insert(node, LogEnd { offset, event: event.id });
        };
        match &event.kind {
            TraceKind::IsrProposed { partition, .. } => {
                self.proposals.insert(partition.clone(), event.id);
            }
            TraceKind::Appended { partition, to, .. } | TraceKind::LogTruncated { partition, to, .. } => {
                set_log_end(partition, *to);
            }
            TraceKind::BecameLeader { partition, .. } | TraceKind::BecameFollower { partition, .. } => {
                if let Some(EventDetail::LogEnd(offset)) = world.trace().detail(event.id) {
                    set_log_end(partition, offset);
                }
            }
            TraceKind::TopicDeleted { topic } => self.log_ends.retain(|at, _| at.topic != *topic),
            TraceKind::ReplicasChanged { partition, replicas, .. } => {
                if let Some(log_ends) = self.log_ends.get_mut(partition) {
                    log_ends.retain(|broker, _| replicas.contains(broker));
                }
            }
            _ => {}
        }
    }

    fn describe(&self, pass: &mut Pass<'_>, event: &TraceEvent) -> Option<ExplainedChange> {
        let world: &World = pass.world;
        let trace = world.trace();
        let is_internal = event.kind.topic().is_some_and(is_internal_topic);
        if let Some(mut change) = PartitionChange::start(event, trace.detail(event.id)) {
            pass.described = event.id;
            while let Some(next) = trace.event(EventId(pass.described.0 + 1))
                && change.add(next, trace.detail(next.id))
            {
                pass.described = next.id;
            }
            if is_internal && !change.is_unclean() {
                return None;
            }
            let proposal = self.proposals.get(change.partition).and_then(|proposal| trace.event(*proposal));
            let describe = |order: IsrOrder| change.describe(world, &self.history, proposal, order);
            return Some(ExplainedChange {
                text: format!("{}: {}", change.partition, describe(IsrOrder::Stored)),
                ..ExplainedChange::of_partition(event, change.partition, describe(IsrOrder::ById))
            });
        }
        match &event.kind {
            TraceKind::LogTruncated { partition, .. } => {
                Some(ExplainedChange::of_partition(event, partition, Self::truncation(world, event)?))
            }
            TraceKind::BecameLeader { partition, .. } | TraceKind::BecameFollower { partition, .. } => {
                Some(ExplainedChange::of_partition(
                    event,
                    partition,
                    self.loss_at_restart(world, event, partition)?,
                ))
            }
            // The controller has applied this change, which gets its own line.
            TraceKind::IsrRefused { error: "NEW_LEADER_ELECTED", .. } => None,
            kind if SELF_EXPLANATORY.contains(&kind.kind()) && !is_internal => {
                let text = clause(world, event).trim_end_matches('.').to_owned();
                let is_new: bool = pass.sentences.insert(text.clone());
                is_new.then(|| ExplainedChange {
                    event: event.id,
                    at: event.at,
                    text,
                    of_partition: apart_from_partition(event),
                })
            }
            _ => None,
        }
    }

    fn truncation(world: &World, event: &TraceEvent) -> Option<String> {
        let TraceKind::LogTruncated { from, to, cause, .. } = event.kind else { return None };
        let node = event.node.filter(|_| from != to)?;
        let Some(EventDetail::Truncation { leader, high_watermark, epochs }) = world.trace().detail(event.id)
        else {
            return Some(format!("node {node} truncated its log from offset {from} to {to}: {cause}"));
        };
        if to > from {
            return Some(format!(
                "broker {node} discarded its log, which ended at offset {from}, because the log of \
                 leader {leader} starts at offset {to}"
            ));
        }
        let reason = match cause {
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
        let compared = epochs.map(|epochs| {
            format!(
                "its last record was in epoch {}, and the leader's epoch {} ends at offset {}",
                epochs.last_fetched, epochs.common, epochs.end_offset
            )
        });
        Some(with_facts(
            format!("broker {node} truncated {}, because {reason}", offsets(to, from)),
            compared.into_iter().chain(committed),
        ))
    }

    /// Describes the records that a replica had before its broker's restart, and has not recovered.
    fn loss_at_restart(
        &self,
        world: &World,
        event: &TraceEvent,
        partition: &TopicPartition,
    ) -> Option<String> {
        let Some(EventDetail::LogEnd(end)) = world.trace().detail(event.id) else { return None };
        let broker = event.node?;
        let before = self.log_ends.get(partition)?.get(&broker).filter(|before| before.offset > end)?;
        self.history.outage(broker).filter(|outage| outage.event > before.event)?;
        let loss = format!("broker {broker} restarted without {}", offsets(end, before.offset));
        if self.history.is_disk_replaced_since(broker, before.event) {
            return Some(format!("{loss}, because its disk was replaced with an empty one"));
        }
        let loss = format!("{loss}, because its disk had no valid batch at offset {end}");
        Some(with_facts(loss, self.history.describe_outage(broker, event)))
    }
}

/// Describes a self-explanatory event that often happens to many partitions at the same time.
fn apart_from_partition(event: &TraceEvent) -> Option<ChangeOfPartition> {
    let (partition, description) = match &event.kind {
        TraceKind::SegmentsDeleted { partition, segments, log_start, cause } => {
            let (broker, segments) = (event.node?, count(*segments, "segment"));
            (
                partition,
                format!(
                    "broker {broker} deleted {segments}, and the log start offset is now {log_start}: {cause}"
                ),
            )
        }
        TraceKind::IsrRefused { partition, broker, error } => {
            (partition, format!("the controller rejected broker {broker}'s ISR change: {error}"))
        }
        _ => return None,
    };
    Some(ChangeOfPartition { partition: partition.clone(), description })
}
