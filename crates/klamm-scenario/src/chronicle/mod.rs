//! Builds the timeline of a run that has no scenario: a recording or a live cluster.
//!
//! An entry is created for a notable cluster event, and after client activity. It includes
//! everything else that happened since the previous entry.

mod clients;
mod weight;

use std::collections::VecDeque;
use std::sync::Arc;
use std::time::Duration;

use klamm_node::{NodeId, Timestamp, TopicPartition, TraceEvent, TraceKind};
use klamm_sorted::SortedMap;
use klamm_world::{ClientRequest, Output, World};

use self::clients::Clients;
use self::weight::weight;
pub use self::weight::weight_of;
use crate::report::{Row, State};

/// Maximum number of trace events per entry. The latest are kept.
const EVENTS: usize = 200;
/// Events within this interval are merged into one entry.
const GRAIN: Duration = Duration::from_millis(20);
/// Added to the minimum interval with each entry, so that long runs get coarser entries.
const COARSER: Duration = Duration::from_micros(20);
/// Client activity gets an entry once the clients have been idle for this long.
const QUIET: Duration = Duration::from_millis(250);
/// Continuous client activity gets an entry after this long.
const BUSY: Duration = Duration::from_secs(5);
/// If the cluster takes longer than this to start, the timeline begins anyway.
const PATIENCE: Duration = Duration::from_secs(30);
/// A high watermark that was stalled for this long gets an entry when it advances.
const HELD: Duration = Duration::from_secs(1);
/// Maximum number of records that an entry shows per log, and across all logs.
const RECORDS: usize = 50;
const ALL_RECORDS: usize = 1_000;

/// Turns a cluster's activity into timeline entries.
#[derive(Debug)]
pub struct Chronicle {
    began: Timestamp,
    is_up: bool,
    /// The time of the last entry, and the number of entries so far.
    last: Timestamp,
    rows: u32,
    /// The latest events since the last entry, and the number of older ones that were dropped.
    events: VecDeque<Arc<TraceEvent>>,
    older: usize,
    subject: Option<Subject>,
    /// The time since which each replica has had records above its high watermark.
    held: SortedMap<(NodeId, TopicPartition), Timestamp>,
    clients: Clients,
}

/// The headline of an entry.
#[derive(Debug)]
struct Subject {
    weight: u8,
    text: String,
    /// The kind of the trace event, or `None` for an error returned to a client.
    kind: Option<&'static str>,
    /// The number of further events of the same kind.
    more: usize,
}

impl Chronicle {
    /// Creates a timeline for a cluster that is about to start.
    pub fn new() -> Self {
        Self {
            began: Timestamp::ZERO,
            is_up: false,
            last: Timestamp::ZERO,
            rows: 0,
            events: VecDeque::new(),
            older: 0,
            subject: None,
            held: SortedMap::new(),
            clients: Clients::default(),
        }
    }

    /// Creates a timeline for a cluster that is already running, and returns it with its first
    /// entry.
    pub fn join(world: &World) -> (Self, Row) {
        let mut chronicle = Self { is_up: true, ..Self::new() };
        let row = chronicle.make(world, "Initial state".to_owned());
        (chronicle, row)
    }

    /// Records trace events.
    pub fn hear(&mut self, events: impl IntoIterator<Item = Arc<TraceEvent>>) {
        for event in events {
            let is_own = event.kind.topic().is_some_and(|topic| topic.starts_with("__"));
            if !is_own {
                self.weigh(&event);
                self.clients.hear(&event);
            }
            if self.events.len() == EVENTS {
                self.events.pop_front();
                self.older += 1;
            }
            self.events.push_back(event);
        }
    }

    fn weigh(&mut self, event: &TraceEvent) {
        let weight = match &event.kind {
            TraceKind::Appended { partition, .. } => {
                let replica = (event.node.unwrap_or(NodeId(-1)), partition.clone());
                self.held.entry(replica).or_insert(event.at);
                None
            }
            TraceKind::HighWatermarkMoved { partition, .. } => {
                let since = self.held.remove(&(event.node.unwrap_or(NodeId(-1)), partition.clone()));
                since.filter(|since| event.at.since(*since) >= HELD).map(|_| 1)
            }
            kind => weight(kind),
        };
        if let Some(weight) = weight {
            self.consider(weight, Some(event.kind.name()), || event.sentence());
        }
    }

    /// Makes this the headline unless an earlier one is at least as important.
    fn consider(&mut self, weight: u8, kind: Option<&'static str>, text: impl FnOnce() -> String) {
        match &mut self.subject {
            Some(subject) if subject.kind == kind => subject.more += 1,
            Some(subject) if subject.weight >= weight => {}
            subject => *subject = Some(Subject { weight, text: text(), kind, more: 0 }),
        }
    }

    /// Records a client request.
    pub fn ask(&mut self, request: &ClientRequest) {
        self.clients.ask(request);
    }

    /// Records the responses to clients.
    pub fn answer(&mut self, outputs: &[Output], world: &World) {
        for news in self.clients.answer(outputs, world) {
            self.consider(weight::ERROR, None, || news);
        }
    }

    /// Returns an entry if one is due. Call it after each instant, or at least periodically.
    pub fn row(&mut self, world: &World) -> Option<Row> {
        let now = world.now();
        if !self.is_up {
            self.is_up = world.is_ready() || now.since(self.began) >= PATIENCE;
            return self.is_up.then(|| {
                let text = if world.is_ready() { "The cluster is up" } else { "The cluster did not start" };
                self.make(world, text.to_owned())
            });
        }
        let passed = now.since(self.last);
        let is_due = match self.subject {
            Some(_) => passed >= GRAIN + COARSER * self.rows,
            None => {
                let quiet = now.since(self.clients.last());
                self.clients.did_something() && (quiet >= QUIET || passed >= BUSY)
            }
        };
        if is_due { self.rest(world) } else { None }
    }

    /// Returns the final entry, with any pending activity before `text`.
    pub fn end(&mut self, world: &World, text: &str) -> Row {
        let text = match self.untold() {
            Some(untold) => format!("{}. {text}", untold.trim_end_matches('.')),
            None => text.to_owned(),
        };
        self.make(world, text)
    }

    /// Returns the pending activity as an entry, if there is any.
    pub fn rest(&mut self, world: &World) -> Option<Row> {
        let text = self.untold()?;
        Some(self.make(world, text))
    }

    fn untold(&mut self) -> Option<String> {
        match self.subject.take() {
            Some(Subject { text, more: 0, .. }) => Some(text),
            Some(Subject { text, more, .. }) => Some(format!("{text} {more} more like this.")),
            None => self.clients.summary(),
        }
    }

    fn make(&mut self, world: &World, text: String) -> Row {
        self.subject = None;
        self.last = world.now();
        self.rows += 1;
        let mut told = self.clients.take();
        if self.older > 0 {
            told.push(format!("{} earlier events omitted", self.older));
            self.older = 0;
        }
        Row {
            at: self.last.since(self.began),
            began: self.began,
            line: 0,
            text,
            block: Vec::new(),
            event: true,
            prose: false,
            expects: false,
            told,
            failures: Vec::new(),
            trace: self.events.drain(..).map(|event| TraceEvent::clone(&event)).collect(),
            state: State::of(world, newest(world)),
        }
    }
}

impl Default for Chronicle {
    fn default() -> Self {
        Self::new()
    }
}

/// Returns the number of records that an entry shows per log.
pub fn newest(world: &World) -> usize {
    let own = world.topics().into_iter().filter(|(topic, _)| !topic.starts_with("__"));
    let partitions: usize = own.map(|(_, count)| usize::try_from(count).unwrap_or_default()).sum();
    // Most partitions have at most three replicas.
    let logs = partitions * world.settings().brokers.len().min(3);
    (ALL_RECORDS / logs.max(1)).clamp(1, RECORDS)
}
