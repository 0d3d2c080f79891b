//! Builds the timeline of a run that has no scenario: a recording or a live cluster.
//!
//! An entry is created for a notable cluster event, and after client activity. It includes
//! everything else that happened since the previous entry.

mod clients;
mod events;

use std::sync::Arc;
use std::time::Duration;

use klamm_common::is_internal_topic;
use klamm_common::trace::importance::{self, importance};
use klamm_common::{NodeId, Timestamp, TopicPartition, TraceEvent, TraceKind};
use klamm_sorted::SortedMap;
use klamm_world::{ClientRequest, Output, World};

use self::clients::ClientActivity;
use self::events::PendingEvents;
use crate::report::{PartitionSelection, State, TimelineEntry};

/// Events within this interval are merged into one entry.
const MIN_INTERVAL: Duration = Duration::from_millis(20);
/// Added to the minimum interval with each entry, so that long runs get coarser entries.
const INTERVAL_GROWTH: Duration = Duration::from_micros(20);
/// Client activity gets an entry once the clients have been idle for this long.
const CLIENT_IDLE_TIME: Duration = Duration::from_millis(250);
/// Continuous client activity gets an entry after this long.
const MAX_CLIENT_INTERVAL: Duration = Duration::from_secs(5);
/// If the cluster takes longer than this to start, the timeline begins anyway.
const STARTUP_TIMEOUT: Duration = Duration::from_secs(30);
/// A high watermark that was stalled for this long gets an entry when it advances.
const HIGH_WATERMARK_STALL: Duration = Duration::from_secs(1);
/// Maximum number of records that an entry shows per log, and across all logs.
const MAX_RECORDS_PER_LOG: usize = 50;
const MAX_RECORDS_TOTAL: usize = 1_000;

/// Turns a cluster's activity into timeline entries.
#[derive(Debug, Default)]
pub struct Timeline {
    started_at: Timestamp,
    is_up: bool,
    /// The time of the last entry, and the number of entries so far.
    last_entry_at: Timestamp,
    entry_count: u32,
    events: PendingEvents,
    headline: Option<Headline>,
    /// The time since which each replica has had records above its high watermark.
    stalled_since: SortedMap<(NodeId, TopicPartition), Timestamp>,
    clients: ClientActivity,
    selection: PartitionSelection,
}

/// The headline of an entry.
#[derive(Debug)]
struct Headline {
    importance: u8,
    text: String,
    /// The kind of the trace event, or `None` for an error returned to a client.
    kind: Option<&'static str>,
    /// The number of further events of the same kind.
    more: usize,
}

impl Timeline {
    /// Creates a timeline for a cluster that is already running, and returns it with its first
    /// entry. Each entry's state has only the selected partitions.
    pub fn attach_to(world: &World, selection: PartitionSelection) -> (Self, TimelineEntry) {
        let mut timeline = Self { is_up: true, selection, ..Self::default() };
        let entry = timeline.create_entry(world, "Initial state".to_owned());
        (timeline, entry)
    }

    /// Records trace events.
    pub fn on_events(&mut self, events: impl IntoIterator<Item = Arc<TraceEvent>>) {
        for event in events {
            let is_internal = event.kind.topic().is_some_and(is_internal_topic);
            if !is_internal {
                self.rank_event(&event);
                self.clients.on_event(&event);
            }
            let is_notable = !is_internal && importance(&event.kind).is_some();
            self.events.push(event, is_notable);
        }
    }

    fn rank_event(&mut self, event: &TraceEvent) {
        let importance = match &event.kind {
            TraceKind::Appended { partition, .. } => {
                let replica = (event.node.unwrap_or(NodeId(-1)), partition.clone());
                self.stalled_since.entry(replica).or_insert(event.at);
                None
            }
            TraceKind::HighWatermarkMoved { partition, .. } => {
                let since = self.stalled_since.remove(&(event.node.unwrap_or(NodeId(-1)), partition.clone()));
                since.filter(|since| event.at.since(*since) >= HIGH_WATERMARK_STALL).map(|_| 1)
            }
            kind => importance(kind),
        };
        if let Some(importance) = importance {
            self.consider(importance, Some(event.kind.name()), || event.sentence());
        }
    }

    /// Makes this the headline unless an earlier one is at least as important.
    fn consider(&mut self, importance: u8, kind: Option<&'static str>, text: impl FnOnce() -> String) {
        match &mut self.headline {
            Some(headline) if headline.kind == kind => headline.more += 1,
            Some(headline) if headline.importance >= importance => {}
            headline => *headline = Some(Headline { importance, text: text(), kind, more: 0 }),
        }
    }

    /// Records a client request.
    pub fn on_request(&mut self, request: &ClientRequest) {
        self.clients.on_request(request);
    }

    /// Records the responses to clients.
    pub fn on_outputs(&mut self, outputs: &[Output], world: &World) {
        for error in self.clients.on_outputs(outputs, world) {
            self.consider(importance::ERROR, None, || error);
        }
    }

    /// Returns an entry if one is due. Call it after each instant, or at least periodically.
    pub fn poll_entry(&mut self, world: &World) -> Option<TimelineEntry> {
        let now = world.now();
        if !self.is_up {
            self.is_up = world.is_ready() || now.since(self.started_at) >= STARTUP_TIMEOUT;
            return self.is_up.then(|| {
                let text = if world.is_ready() { "The cluster is up" } else { "The cluster did not start" };
                self.create_entry(world, text.to_owned())
            });
        }
        let elapsed = now.since(self.last_entry_at);
        let is_due = match self.headline {
            Some(_) => elapsed >= MIN_INTERVAL + INTERVAL_GROWTH * self.entry_count,
            None => {
                let quiet = now.since(self.clients.last_activity_at());
                self.clients.has_activity() && (quiet >= CLIENT_IDLE_TIME || elapsed >= MAX_CLIENT_INTERVAL)
            }
        };
        if is_due { self.flush(world) } else { None }
    }

    /// Returns the pending events as an entry, even if none is due. Call it while the time
    /// stands still, because no entry becomes due then.
    pub fn flush_events(&mut self, world: &World) -> Option<TimelineEntry> {
        if self.headline.is_some() { self.flush(world) } else { None }
    }

    /// Returns the final entry, with any pending activity before `text`.
    pub fn finish(&mut self, world: &World, text: &str) -> TimelineEntry {
        let text = match self.pending_summary() {
            Some(pending_summary) => format!("{}. {text}", pending_summary.trim_end_matches('.')),
            None => text.to_owned(),
        };
        self.create_entry(world, text)
    }

    /// Returns the pending activity as an entry, if there is any.
    pub fn flush(&mut self, world: &World) -> Option<TimelineEntry> {
        let text = self.pending_summary()?;
        Some(self.create_entry(world, text))
    }

    fn pending_summary(&mut self) -> Option<String> {
        match self.headline.take() {
            Some(Headline { text, more: 0, .. }) => Some(text),
            Some(Headline { text, more, .. }) => Some(format!("{text} {more} more like this.")),
            None => self.clients.summary(),
        }
    }

    fn create_entry(&mut self, world: &World, text: String) -> TimelineEntry {
        self.headline = None;
        self.last_entry_at = world.now();
        self.entry_count += 1;
        let mut client_lines = self.clients.take();
        let (trace, dropped) = self.events.take();
        if dropped > 0 {
            client_lines.push(format!("{dropped} earlier events omitted").into());
        }
        let partitions = self.selection.partitions(world);
        let max_records = records_for(world, partitions.len());
        TimelineEntry {
            at: self.last_entry_at.since(self.started_at),
            started_at: self.started_at,
            text,
            is_event: true,
            client_results: client_lines,
            trace,
            state: State::of_partitions(world, partitions, max_records),
            ..TimelineEntry::default()
        }
    }
}

/// Returns the number of records that an entry shows per log.
pub fn records_per_log(world: &World) -> usize {
    records_for(world, PartitionSelection::default().partitions(world).len())
}

/// Returns the number of records per log in an entry with this many partitions.
fn records_for(world: &World, partitions: usize) -> usize {
    // Most partitions have at most three replicas.
    let logs = partitions * world.settings().brokers.len().min(3);
    (MAX_RECORDS_TOTAL / logs.max(1)).clamp(1, MAX_RECORDS_PER_LOG)
}
