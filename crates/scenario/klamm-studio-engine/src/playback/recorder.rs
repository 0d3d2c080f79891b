//! Collects the moments of a step, and folds away those that change nothing.

use std::collections::BTreeMap;

use klamm_common::{ConnectionId, Timestamp, TopicPartition, TraceEvent, TraceKind};
use klamm_scenario::report::json;
use klamm_sorted::SortedMap;
use klamm_world::World;
use klamm_world::observer::{ObservedMessage, Observer, Payload, Requester};
use serde_json::{Value, json};

use super::message::{Channel, Message, Visibility};
use super::snapshot::{Snapshot, SnapshotReader};
use super::subject::Subject;

/// The maximum number of moments of one step.
const MAX_MOMENTS: usize = 1000;
/// The number of times that a message without an effect is shown in a row, such as a retry.
const MAX_REPEATS: usize = 2;

/// A message or a local event, and its result.
#[derive(Debug)]
struct Moment {
    at: Timestamp,
    message: Option<Message>,
    events: Vec<TraceEvent>,
    after: Snapshot,
}

#[derive(Debug)]
struct Repeated {
    message: Message,
    times: usize,
}

#[derive(Debug)]
pub(super) struct Recorder {
    partitions: Vec<TopicPartition>,
    subject: Option<Subject>,
    client_ids: SortedMap<ConnectionId, String>,
    reader: SnapshotReader,
    before: Snapshot,
    moments: Vec<Moment>,
    /// Whether the step has more than [`MAX_MOMENTS`].
    is_truncated: bool,
    /// The message that a node is handling in its current step.
    handling: Option<Message>,
    latest: BTreeMap<Channel, Repeated>,
    /// The number of trace events that have been read.
    traced: u64,
}

impl Recorder {
    pub(super) fn new(
        world: &World,
        partitions: Vec<TopicPartition>,
        subject: Option<Subject>,
        client_ids: SortedMap<ConnectionId, String>,
    ) -> Self {
        let mut reader = SnapshotReader::new(subject);
        Self {
            before: reader.read(world, &partitions, true),
            partitions,
            subject,
            client_ids,
            reader,
            moments: Vec::new(),
            is_truncated: false,
            handling: None,
            latest: BTreeMap::new(),
            traced: world.trace().recorded(),
        }
    }

    /// Renders the playback, with times relative to `started_at`. The step has ended in `world`.
    pub(super) fn render(self, world: &World, started_at: Timestamp) -> Value {
        let mut moments: Vec<Value> = Vec::new();
        for Moment { at, message, events, after } in self.moments {
            let mut moment = after.render();
            moment["at_ms"] = json!(at.since(started_at).as_secs_f64() * 1e3);
            moment["message"] = json!(message);
            moment["events"] = events.iter().map(|event| json::trace(event, started_at)).collect();
            moments.push(moment);
        }
        let mut playback = json!({ "truncated": self.is_truncated });
        playback["before"] = self.before.render();
        playback["subject"] = json!(self.subject.map(|subject| subject.read(world, &self.partitions)));
        playback["moments"] = moments.into();
        playback
    }

    /// Adds a moment for a message and the events since the last call, unless both are routine.
    fn record(&mut self, world: &World, message: Option<Message>) {
        let events = self.take_events(world);
        let message = message.filter(|message| self.is_shown(message, &events));
        if message.is_none() && events.is_empty() {
            return;
        }
        if self.moments.len() == MAX_MOMENTS {
            self.is_truncated = true;
            return;
        }
        let may_rewrite = |event: &TraceEvent| {
            matches!(event.kind, TraceKind::LogCompacted { .. } | TraceKind::NodeStarted)
        };
        let after = self.reader.read(world, &self.partitions, events.iter().any(may_rewrite));
        self.moments.push(Moment { at: world.now(), message, events, after });
    }

    fn is_shown(&mut self, message: &Message, events: &[TraceEvent]) -> bool {
        if self.subject == Some(Subject::Heartbeats) && message.is_broker_heartbeat() {
            return true;
        }
        let has_effect = !events.is_empty();
        if message.visibility == Visibility::WithEffect {
            return has_effect;
        }
        let repeated = self
            .latest
            .entry(message.channel())
            .or_insert_with(|| Repeated { message: message.clone(), times: 0 });
        if has_effect || repeated.message != *message {
            *repeated = Repeated { message: message.clone(), times: 0 };
        }
        repeated.times += 1;
        repeated.times <= MAX_REPEATS
    }

    /// Returns the new trace events that concern the nodes, the faults or the partitions.
    fn take_events(&mut self, world: &World) -> Vec<TraceEvent> {
        let trace = world.trace();
        let count = usize::try_from(trace.recorded() - self.traced).unwrap_or(usize::MAX);
        self.traced = trace.recorded();
        let mut events: Vec<TraceEvent> = Vec::new();
        for event in trace.events().rev().take(count) {
            if self.is_relevant(&event.kind) {
                events.push(event.clone());
            }
        }
        events.reverse();
        events
    }

    fn is_relevant(&self, kind: &TraceKind) -> bool {
        match kind {
            TraceKind::NodeStarted
            | TraceKind::NodeStopped { .. }
            | TraceKind::BrokerFenced { .. }
            | TraceKind::BrokerUnfenced { .. }
            | TraceKind::ControllerElected { .. }
            | TraceKind::LogDirectoryOffline { .. }
            | TraceKind::FaultArmed { .. }
            | TraceKind::FaultHealed { .. } => true,
            TraceKind::TopicCreated { .. } | TraceKind::TopicDeleted { .. } => {
                self.partitions.iter().any(|partition| kind.topic() == Some(&partition.topic))
            }
            TraceKind::LeaderElected { .. }
            | TraceKind::IsrChanged { .. }
            | TraceKind::IsrProposed { .. }
            | TraceKind::ReplicasChanged { .. }
            | TraceKind::BecameLeader { .. }
            | TraceKind::BecameFollower { .. }
            | TraceKind::Appended { .. }
            | TraceKind::HighWatermarkMoved { .. }
            | TraceKind::LogTruncated { .. }
            | TraceKind::LogCompacted { .. }
            | TraceKind::SegmentsDeleted { .. } => {
                kind.partition().is_some_and(|partition| self.partitions.contains(partition))
            }
            _ => self.subject.is_some_and(|subject| subject.is_changed_by(kind)),
        }
    }

    /// Returns the `client.id` of a message's client, which only a request contains.
    fn client_id(&mut self, world: &World, message: &ObservedMessage<'_>) -> Option<String> {
        let Requester::Client(connection) = message.requester else { return None };
        if let Payload::Request { client_id: Some(id), .. } = message.payload {
            self.client_ids.insert(connection, id.to_string());
        }
        let simulated = || Some(world.history().connection(connection)?.identity.client_id.to_string());
        Some(self.client_ids.get(&connection).cloned().or_else(simulated).unwrap_or_default())
    }
}

impl Observer for Recorder {
    fn on_message(&mut self, world: &World, observed: ObservedMessage<'_>) {
        if self.is_truncated {
            return;
        }
        // Earlier events are not the effect of this message.
        self.record(world, None);
        let client = self.client_id(world, &observed);
        let Some(message) = Message::of(world, &observed, client, &self.partitions) else { return };
        let is_for_node = message.to.is_some();
        if is_for_node && observed.stopped.is_none() {
            self.handling = Some(message);
        } else {
            self.record(world, Some(message));
        }
    }

    fn on_step(&mut self, world: &World) {
        if !self.is_truncated {
            let mut message = self.handling.take();
            if let Some(message) = &mut message {
                message.add_metadata_changes(world, &self.partitions);
            }
            self.record(world, message);
        }
    }
}
