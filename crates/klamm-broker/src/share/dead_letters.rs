//! Writes unprocessable records to share groups' dead-letter queues (`ShareGroupDLQStateManager`,
//! KIP-1191).
//!
//! A queue is a topic. It is created if it is missing and auto-creation is enabled, and written
//! through its partition leader. The source records are archived afterwards, whether or not the
//! write succeeded.

use std::collections::VecDeque;
use std::time::Duration;

use klamm_metadata::ConfigResource;
use klamm_node::config::share::{
    ERRORS_DEADLETTERQUEUE_AUTO_CREATE_TOPICS_ENABLE, ERRORS_DEADLETTERQUEUE_TOPIC_NAME_PREFIX,
};
use klamm_node::config::{broker, topic};
use klamm_node::{CallId, Ctx, NodeId, SendError, TimerTable};
use klamm_sorted::SortedMap;
use klamm_wire::api::api_of;
use klamm_wire::messages::create_topics_request::{CreatableTopic, CreatableTopicConfig};
use klamm_wire::messages::produce_request::{PartitionProduceData, TopicProduceData};
use klamm_wire::messages::{CreateTopicsRequest, ProduceRequest, ResponseKind, TopicName};
use klamm_wire::{ErrorCode, Request, Response, StrBytes};
use rustc_hash::FxHashMap;

use super::config::{copies_records, dead_letter_topic};
use super::counts::DeadLetterCounts;
use super::dead_letter::{Contents, DeadLetter, Origin};
use super::manager::{SharePartitionManager, trace_changes, trace_name};
use super::persister::Done;
use super::record_state::RecordState;
use crate::base::Base;
use crate::replication::Replication;
use klamm_coordinator::share_coordinator::key::SharePartitionKey;
use klamm_coordinator::share_coordinator::state::StateBatch;

/// The base of the exponential backoff. The first retry waits twice this long
/// (`REQUEST_BACKOFF_MS`).
const BACKOFF_MS: u64 = 1_000;
/// The maximum retry backoff (`REQUEST_BACKOFF_MAX_MS`).
const BACKOFF_MAX_MS: u64 = 30_000;
/// The maximum number of attempts to create the topic, and to write to it (`MAX_REQUEST_ATTEMPTS`).
const MAX_ATTEMPTS: u32 = 5;
/// The request timeout.
const TIMEOUT_MS: u32 = 30_000;
/// The maximum number of bytes per log read (`DLQ_MAX_FETCH_BYTES`).
const MAX_READ_BYTES: usize = 1 << 20;

/// A pending write to a dead-letter queue.
#[derive(Debug, Clone)]
struct Op {
    key: SharePartitionKey,
    instance: u64,
    letter: DeadLetter,
    /// The first offset that has not been written yet.
    next: i64,
    /// The contents of the next records, once they have been read.
    contents: Option<Contents>,
    /// The last offset covered by the in-flight request.
    asked_to: i64,
    /// The number of failed attempts to create the topic, and to write to it.
    failed: [u32; 2],
}

/// The operations that can be retried.
#[derive(Debug, Clone, Copy)]
enum Try {
    Create,
    Write,
}

/// A dead-letter write that has succeeded or failed.
#[derive(Debug, Clone)]
pub(crate) struct Told {
    key: SharePartitionKey,
    instance: u64,
    letter: DeadLetter,
    outcome: &'static str,
}

/// The pending writes to dead-letter queues.
#[derive(Debug, Clone, Default)]
pub(crate) struct DeadLetters {
    next: u64,
    ops: SortedMap<u64, Op>,
    /// Finished writes whose records must now be archived.
    pub(super) told: VecDeque<Told>,
    /// Retry timers.
    pub(crate) timers: TimerTable<u64>,
    /// The in-flight requests.
    pub(crate) calls: FxHashMap<CallId, u64>,
    /// Metrics by group.
    pub(crate) counts: SortedMap<StrBytes, DeadLetterCounts>,
}

/// The topic of a group's dead-letter queue.
struct Queue {
    topic: StrBytes,
    exists: bool,
    /// The topic's maximum batch size in bytes.
    limit: usize,
}

impl Queue {
    /// Returns a group's queue, or the reason that it cannot be used (`validateDlqTopic`).
    fn of(base: &Base, group: &StrBytes) -> Result<Self, &'static str> {
        let configs = &base.image().configs;
        let topic = dead_letter_topic(configs, group).ok_or("the group has no dead-letter queue")?;
        let own = |key: &str| configs.value(&ConfigResource::topic(topic.clone()), key);
        let exists = base.metadata().topic_id(&topic).is_some();
        let enabled = own(topic::ERRORS_DEADLETTERQUEUE_GROUP_ENABLE.name());
        if exists && !enabled.is_some_and(|value| value.trim().eq_ignore_ascii_case("true")) {
            return Err("the dead-letter queue's topic is not enabled as one");
        }
        if !exists && !base.config.get(ERRORS_DEADLETTERQUEUE_AUTO_CREATE_TOPICS_ENABLE) {
            return Err("the dead-letter queue's topic does not exist");
        }
        if !topic.starts_with(&base.config.get(ERRORS_DEADLETTERQUEUE_TOPIC_NAME_PREFIX)) {
            return Err("the dead-letter queue's name lacks the prefix that it must have");
        }
        let limit = own(topic::MAX_MESSAGE_BYTES.name()).and_then(|value| value.trim().parse().ok());
        let limit = limit.unwrap_or_else(|| base.config.get(broker::MESSAGE_MAX_BYTES));
        Ok(Self { topic, exists, limit: usize::try_from(limit).unwrap_or(0) })
    }
}

impl DeadLetters {
    /// Starts writing records to a group's queue. The outcome is queued in
    /// [`DlqStateManager::completed`].
    fn send(
        &mut self,
        replication: &mut Replication,
        base: &mut Base,
        ctx: &mut Ctx<'_>,
        key: SharePartitionKey,
        instance: u64,
        letter: DeadLetter,
    ) {
        let id = self.next;
        self.next += 1;
        let (next, asked_to) = (letter.first, letter.first);
        let op = Op { key, instance, letter, next, contents: None, asked_to, failed: [0; 2] };
        self.ops.insert(id, op);
        self.go_on(replication, base, ctx, id);
    }

    /// Takes the next step of a pending write: creates the queue's topic, or produces to it.
    pub(crate) fn go_on(
        &mut self,
        replication: &mut Replication,
        base: &mut Base,
        ctx: &mut Ctx<'_>,
        id: u64,
    ) {
        let Some(op) = self.ops.get_mut(&id) else { return };
        let queue = match Queue::of(base, &op.key.group) {
            Ok(queue) => queue,
            Err(why) => return self.finish(id, why),
        };
        if !queue.exists {
            let own = base.config.settings.node;
            return self.ask(base, ctx, id, own, create(queue.topic).into());
        }
        let partitions = base.metadata().partition_count(&queue.topic).unwrap_or(1).max(1);
        let place = op.key.partition % partitions;
        let Some((leader, ..)) = base.metadata().leader_endpoint(&queue.topic, place) else {
            return self.try_again(ctx, id, Try::Create);
        };
        let source = trace_name(base, &op.key);
        if op.contents.is_none() {
            let left = (op.next, op.letter.last);
            let read = copies_records(&base.image().configs, &op.key.group)
                .then(|| replication.read_log(base, ctx, &source, op.next, MAX_READ_BYTES).ok())
                .flatten();
            let contents = read.map(|log| Contents::read(&log.batches, left, queue.limit));
            op.contents = Some(contents.unwrap_or_else(|| Contents::none(left.1)));
        }
        let Some(contents) = &op.contents else { return };
        let known = base.metadata().topic_name(op.key.topic_id);
        let topic = known.unwrap_or_else(|| StrBytes::from_string(op.key.topic_id.to_string()));
        let origin = Origin { topic, partition: op.key.partition, group: &op.key.group };
        let (records, last) = contents.batch(&origin, op.letter, op.next, queue.limit, ctx.wall.millis());
        op.asked_to = last;
        let data = PartitionProduceData::default().with_index(place).with_records(Some(records));
        let topic = TopicProduceData::default()
            .with_topic_id(base.metadata().topic_id(&queue.topic).unwrap_or_default())
            .with_name(TopicName(queue.topic))
            .with_partition_data(vec![data]);
        let request = ProduceRequest::default()
            .with_acks(-1)
            .with_timeout_ms(i32::try_from(TIMEOUT_MS).unwrap_or(i32::MAX))
            .with_topic_data(vec![topic]);
        self.counts.entry(op.key.group.clone()).or_default().requests += 1;
        self.ask(base, ctx, id, leader, request.into());
    }

    fn ask(&mut self, base: &Base, ctx: &mut Ctx<'_>, id: u64, node: NodeId, request: Request) {
        let served = api_of(&request).versions_in(base.config.settings.kafka_version);
        let version = served.map_or(0, |(_, max)| max);
        let call = ctx.send(node, version, request, TIMEOUT_MS);
        self.calls.insert(call, id);
    }

    /// Handles a broker's response, or the failure of the request.
    pub(crate) fn on_answer(
        &mut self,
        replication: &mut Replication,
        base: &mut Base,
        ctx: &mut Ctx<'_>,
        id: u64,
        result: Result<Response, SendError>,
    ) {
        let kind = match result {
            Ok(Response::Other(kind)) => *kind,
            Ok(Response::Fetch(_)) => {
                return self.finish(id, "the dead-letter queue's broker gave another answer");
            }
            Err(_) => {
                let exists = self.ops.get(&id).is_some_and(|op| op.contents.is_some());
                return self.try_again(ctx, id, if exists { Try::Write } else { Try::Create });
            }
        };
        match kind {
            ResponseKind::CreateTopics(response) => {
                match response.topics.first().and_then(|topic| ErrorCode::from_code(topic.error_code)) {
                    // The topic is not in this broker's metadata yet.
                    Some(
                        ErrorCode::None | ErrorCode::TopicAlreadyExists | ErrorCode::ThrottlingQuotaExceeded,
                    ) => self.try_again(ctx, id, Try::Create),
                    _ => self.finish(id, "the dead-letter queue's topic could not be made"),
                }
            }
            ResponseKind::Produce(response) => {
                let answer = response.responses.first().and_then(|topic| topic.partition_responses.first());
                match answer.and_then(|answer| ErrorCode::from_code(answer.error_code)) {
                    Some(ErrorCode::None) => self.written(replication, base, ctx, id),
                    Some(ErrorCode::NotLeaderOrFollower) => self.try_again(ctx, id, Try::Write),
                    error => {
                        self.count_failure(id);
                        self.finish(id, refused(error));
                    }
                }
            }
            _ => self.finish(id, "the dead-letter queue's broker gave another answer"),
        }
    }

    fn written(&mut self, replication: &mut Replication, base: &mut Base, ctx: &mut Ctx<'_>, id: u64) {
        let Some(op) = self.ops.get_mut(&id) else { return };
        let records = u64::try_from(op.asked_to + 1 - op.next).unwrap_or(0);
        self.counts.entry(op.key.group.clone()).or_default().records += records;
        if op.asked_to >= op.letter.last {
            return self.finish(id, "the dead-letter queue has it");
        }
        op.next = op.asked_to + 1;
        op.contents = None;
        op.failed = [0; 2];
        self.go_on(replication, base, ctx, id);
    }

    /// Schedules a retry, or fails the write after the last attempt.
    fn try_again(&mut self, ctx: &Ctx<'_>, id: u64, what: Try) {
        let Some(op) = self.ops.get_mut(&id) else { return };
        let failed = &mut op.failed[what as usize];
        *failed += 1;
        if *failed >= MAX_ATTEMPTS {
            if matches!(what, Try::Write) {
                self.count_failure(id);
            }
            return self.finish(id, "the dead-letter queue could not be reached");
        }
        let wait = (BACKOFF_MS << *failed).min(BACKOFF_MAX_MS);
        self.timers.set(id, ctx.now + Duration::from_millis(wait));
    }

    fn count_failure(&mut self, id: u64) {
        let Some(op) = self.ops.get(&id) else { return };
        self.counts.entry(op.key.group.clone()).or_default().failed += 1;
    }

    fn finish(&mut self, id: u64, outcome: &'static str) {
        let Some(Op { key, instance, letter, .. }) = self.ops.remove(&id) else { return };
        self.told.push_back(Told { key, instance, letter, outcome });
    }
}

/// Returns the trace cause for an error from the queue's leader.
const fn refused(error: Option<ErrorCode>) -> &'static str {
    match error {
        Some(ErrorCode::MessageTooLarge) => "the dead-letter queue takes no records so large",
        // Without record copying, dead-letter records have no key.
        Some(ErrorCode::InvalidRecord) => "the dead-letter queue takes no records without a key",
        Some(ErrorCode::NotEnoughReplicas | ErrorCode::NotEnoughReplicasAfterAppend) => {
            "the dead-letter queue has not enough replicas in sync"
        }
        Some(ErrorCode::RequestTimedOut) => "the dead-letter queue's replicas did not take it in time",
        _ => "the dead-letter queue did not take it",
    }
}

/// Builds the request that creates a queue's topic.
fn create(topic: StrBytes) -> CreateTopicsRequest {
    let set = |name, value| {
        CreatableTopicConfig::default()
            .with_name(StrBytes::from_static_str(name))
            .with_value(Some(StrBytes::from_static_str(value)))
    };
    let configs = vec![
        set(topic::ERRORS_DEADLETTERQUEUE_GROUP_ENABLE.name(), "true"),
        set(topic::MESSAGE_TIMESTAMP_TYPE.name(), "CreateTime"),
    ];
    let topic = CreatableTopic::default()
        .with_name(TopicName(topic))
        .with_num_partitions(-1)
        .with_replication_factor(-1)
        .with_configs(configs);
    CreateTopicsRequest::default().with_topics(vec![topic])
}

impl SharePartitionManager {
    /// Writes the dead-lettered records among `changes` to the group's queue.
    pub(super) fn send_dead_letters(
        &mut self,
        replication: &mut Replication,
        base: &mut Base,
        ctx: &mut Ctx<'_>,
        key: &SharePartitionKey,
        instance: u64,
        changes: &[StateBatch],
    ) {
        let letters = self.held(key, instance).map(|held| held.partition.dead_letters(changes));
        for letter in letters.unwrap_or_default() {
            self.dead_letters.send(replication, base, ctx, key.clone(), instance, letter);
        }
    }

    /// Archives records after their dead-letter write has succeeded or failed.
    pub(super) fn archive_told(&mut self, base: &mut Base, ctx: &mut Ctx<'_>, told: &Told) {
        let Told { key, instance, letter, outcome } = told;
        let Some(held) = self.held(key, *instance) else { return };
        held.partition.archive(letter.first, letter.last + 1, RecordState::Archiving);
        let state = RecordState::Archived.id();
        let changes =
            vec![StateBatch { first: letter.first, last: letter.last, state, count: letter.deliveries }];
        let ask = held.partition.to_keep(&changes);
        trace_changes(base, ctx, key, &changes, outcome);
        self.persister.ask(base, ctx, key.clone(), ask, Done::Settled(key.clone(), *instance, changes));
    }
}
