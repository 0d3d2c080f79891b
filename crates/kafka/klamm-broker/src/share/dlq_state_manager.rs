//! Writes unprocessable records to share groups' dead-letter queues (`ShareGroupDLQStateManager`,
//! KIP-1191).
//!
//! A queue is a topic. It is created if it is missing and auto-creation is enabled, and written
//! through its partition leader. The source records are archived afterwards, whether or not the
//! write succeeded.

use std::collections::VecDeque;
use std::time::Duration;

use klamm_common::config::share::{
    ERRORS_DEADLETTERQUEUE_AUTO_CREATE_TOPICS_ENABLE, ERRORS_DEADLETTERQUEUE_TOPIC_NAME_PREFIX,
};
use klamm_common::config::{broker, topic};
use klamm_common::state::RecordState;
use klamm_common::{CallId, Ctx, NodeId, SendError, TimerTable};
use klamm_metadata::ConfigResource;
use klamm_sorted::SortedMap;
use klamm_wire::api::api_of;
use klamm_wire::messages::create_topics_request::{CreatableTopic, CreatableTopicConfig};
use klamm_wire::messages::produce_request::{PartitionProduceData, TopicProduceData};
use klamm_wire::messages::{CreateTopicsRequest, ProduceRequest, ResponseKind, TopicName};
use klamm_wire::{ErrorCode, Request, Response, StrBytes};
use rustc_hash::FxHashMap;

use super::config::{copies_records, dead_letter_topic};
use super::dlq_record::{Contents, DeadLetter, Origin};
use super::manager::{SharePartitionManager, trace_changes, trace_name};
use super::metrics::DlqMetrics;
use super::persister::Callback;
use crate::replication::ReplicaManager;
use crate::services::BrokerServices;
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
struct PendingWrite {
    key: SharePartitionKey,
    instance: u64,
    letter: DeadLetter,
    /// The first offset that has not been written yet.
    next: i64,
    /// The contents of the next records, once they have been read.
    contents: Option<Contents>,
    /// The last offset covered by the in-flight request.
    in_flight_to: i64,
    /// The number of failed attempts to create the topic, and to write to it.
    failed: [u32; 2],
}

/// The operations that can be retried.
#[derive(Debug, Clone, Copy)]
enum Operation {
    Create,
    Write,
}

/// A dead-letter write that has succeeded or failed.
#[derive(Debug, Clone)]
pub(crate) struct CompletedWrite {
    key: SharePartitionKey,
    instance: u64,
    letter: DeadLetter,
    outcome: &'static str,
}

/// The pending writes to dead-letter queues.
#[derive(Debug, Clone, Default)]
pub(crate) struct DlqStateManager {
    next: u64,
    ops: SortedMap<u64, PendingWrite>,
    /// Finished writes whose records must now be archived.
    pub(super) completed: VecDeque<CompletedWrite>,
    /// Retry timers.
    pub(crate) timers: TimerTable<u64>,
    /// The in-flight requests.
    pub(crate) calls: FxHashMap<CallId, u64>,
    /// Metrics by group.
    pub(crate) counts: SortedMap<StrBytes, DlqMetrics>,
}

/// The topic of a group's dead-letter queue.
struct DlqTopic {
    topic: StrBytes,
    exists: bool,
    /// The topic's maximum batch size in bytes.
    limit: usize,
}

impl DlqTopic {
    /// Returns a group's queue, or the reason that it cannot be used (`validateDlqTopic`).
    fn of(services: &BrokerServices, group: &StrBytes) -> Result<Self, &'static str> {
        let configs = &services.image().configs;
        let topic = dead_letter_topic(configs, group).ok_or("the group has no dead-letter queue")?;
        let own = |key: &str| configs.value(&ConfigResource::topic(topic.clone()), key);
        let exists = services.metadata().topic_id(&topic).is_some();
        let enabled = own(topic::ERRORS_DEADLETTERQUEUE_GROUP_ENABLE.name());
        if exists && !enabled.is_some_and(|value| value.trim().eq_ignore_ascii_case("true")) {
            return Err("the topic is not enabled as a dead-letter queue");
        }
        if !exists && !services.config.get(ERRORS_DEADLETTERQUEUE_AUTO_CREATE_TOPICS_ENABLE) {
            return Err("the dead-letter queue's topic does not exist");
        }
        if !topic.starts_with(&services.config.get(ERRORS_DEADLETTERQUEUE_TOPIC_NAME_PREFIX)) {
            return Err("the dead-letter queue topic name lacks the required prefix");
        }
        let limit = own(topic::MAX_MESSAGE_BYTES.name()).and_then(|value| value.trim().parse().ok());
        let limit = limit.unwrap_or_else(|| services.config.get(broker::MESSAGE_MAX_BYTES));
        Ok(Self { topic, exists, limit: usize::try_from(limit).unwrap_or(0) })
    }
}

impl DlqStateManager {
    /// Starts writing records to a group's queue. The outcome is queued in
    /// [`DlqStateManager::completed`].
    fn send(
        &mut self,
        replica_manager: &mut ReplicaManager,
        services: &mut BrokerServices,
        ctx: &mut Ctx<'_>,
        key: SharePartitionKey,
        instance: u64,
        letter: DeadLetter,
    ) {
        let id = self.next;
        self.next += 1;
        let (next, in_flight_to) = (letter.first, letter.first);
        let op = PendingWrite { key, instance, letter, next, contents: None, in_flight_to, failed: [0; 2] };
        self.ops.insert(id, op);
        self.advance(replica_manager, services, ctx, id);
    }

    /// Takes the next step of a pending write: creates the queue's topic, or produces to it.
    pub(crate) fn advance(
        &mut self,
        replica_manager: &mut ReplicaManager,
        services: &mut BrokerServices,
        ctx: &mut Ctx<'_>,
        id: u64,
    ) {
        let Some(op) = self.ops.get_mut(&id) else { return };
        let queue = match DlqTopic::of(services, &op.key.group) {
            Ok(queue) => queue,
            Err(reason) => return self.finish(id, reason),
        };
        if !queue.exists {
            let own = services.config.settings.node;
            return self.send_request(services, ctx, id, own, create_topic_request(queue.topic).into());
        }
        let partitions = services.metadata().partition_count(&queue.topic).unwrap_or(1).max(1);
        let dlq_partition = op.key.partition % partitions;
        let Some((leader, ..)) = services.metadata().leader_endpoint(&queue.topic, dlq_partition) else {
            return self.retry(ctx, id, Operation::Create);
        };
        let source = trace_name(services, &op.key);
        if op.contents.is_none() {
            let remaining = (op.next, op.letter.last);
            let read = copies_records(&services.image().configs, &op.key.group)
                .then(|| replica_manager.read_log(services, ctx, &source, op.next, MAX_READ_BYTES).ok())
                .flatten();
            let contents = read.map(|log| Contents::read(&log.batches, remaining, queue.limit));
            op.contents = Some(contents.unwrap_or_else(|| Contents::none(remaining.1)));
        }
        let Some(contents) = &op.contents else { return };
        let known = services.metadata().topic_name(op.key.topic_id);
        let topic = known.unwrap_or_else(|| StrBytes::from_string(op.key.topic_id.to_string()));
        let origin = Origin { topic, partition: op.key.partition, group: &op.key.group };
        let (records, last) =
            contents.build_batch(&origin, op.letter, op.next, queue.limit, ctx.wall.millis());
        op.in_flight_to = last;
        let data = PartitionProduceData::default().with_index(dlq_partition).with_records(Some(records));
        let topic = TopicProduceData::default()
            .with_topic_id(services.metadata().topic_id(&queue.topic).unwrap_or_default())
            .with_name(TopicName(queue.topic))
            .with_partition_data(vec![data]);
        let request = ProduceRequest::default()
            .with_acks(-1)
            .with_timeout_ms(i32::try_from(TIMEOUT_MS).unwrap_or(i32::MAX))
            .with_topic_data(vec![topic]);
        self.counts.entry(op.key.group.clone()).or_default().requests += 1;
        self.send_request(services, ctx, id, leader, request.into());
    }

    fn send_request(
        &mut self,
        services: &BrokerServices,
        ctx: &mut Ctx<'_>,
        id: u64,
        node: NodeId,
        request: Request,
    ) {
        let versions = api_of(&request).versions_in(services.config.settings.kafka_version);
        let version = versions.map_or(0, |(_, max)| max);
        let call = ctx.send(node, version, request, TIMEOUT_MS);
        self.calls.insert(call, id);
    }

    /// Handles a broker's response, or the failure of the request.
    pub(crate) fn on_response(
        &mut self,
        replica_manager: &mut ReplicaManager,
        services: &mut BrokerServices,
        ctx: &mut Ctx<'_>,
        id: u64,
        result: Result<Response, SendError>,
    ) {
        let kind = match result {
            Ok(Response::Other(kind)) => *kind,
            Ok(Response::Fetch(_)) => {
                return self.finish(id, "unexpected response from the dead-letter queue's broker");
            }
            Err(_) => {
                let exists = self.ops.get(&id).is_some_and(|op| op.contents.is_some());
                return self.retry(ctx, id, if exists { Operation::Write } else { Operation::Create });
            }
        };
        match kind {
            ResponseKind::CreateTopics(response) => {
                match response.topics.first().and_then(|topic| ErrorCode::from_code(topic.error_code)) {
                    // The topic is not in this broker's metadata yet.
                    Some(
                        ErrorCode::None | ErrorCode::TopicAlreadyExists | ErrorCode::ThrottlingQuotaExceeded,
                    ) => self.retry(ctx, id, Operation::Create),
                    _ => self.finish(id, "the dead-letter queue topic could not be created"),
                }
            }
            ResponseKind::Produce(response) => {
                let result_entry =
                    response.responses.first().and_then(|topic| topic.partition_responses.first());
                match result_entry.and_then(|result_entry| ErrorCode::from_code(result_entry.error_code)) {
                    Some(ErrorCode::None) => self.on_written(replica_manager, services, ctx, id),
                    Some(ErrorCode::NotLeaderOrFollower) => self.retry(ctx, id, Operation::Write),
                    error => {
                        self.count_failure(id);
                        self.finish(id, failure_cause(error));
                    }
                }
            }
            _ => self.finish(id, "unexpected response from the dead-letter queue's broker"),
        }
    }

    fn on_written(
        &mut self,
        replica_manager: &mut ReplicaManager,
        services: &mut BrokerServices,
        ctx: &mut Ctx<'_>,
        id: u64,
    ) {
        let Some(op) = self.ops.get_mut(&id) else { return };
        let records = u64::try_from(op.in_flight_to + 1 - op.next).unwrap_or(0);
        self.counts.entry(op.key.group.clone()).or_default().records += records;
        if op.in_flight_to >= op.letter.last {
            return self.finish(id, "written to the dead-letter queue");
        }
        op.next = op.in_flight_to + 1;
        op.contents = None;
        op.failed = [0; 2];
        self.advance(replica_manager, services, ctx, id);
    }

    /// Schedules a retry, or fails the write after the last attempt.
    fn retry(&mut self, ctx: &Ctx<'_>, id: u64, operation: Operation) {
        let Some(op) = self.ops.get_mut(&id) else { return };
        let failed = &mut op.failed[operation as usize];
        *failed += 1;
        if *failed >= MAX_ATTEMPTS {
            if matches!(operation, Operation::Write) {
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
        let Some(PendingWrite { key, instance, letter, .. }) = self.ops.remove(&id) else { return };
        self.completed.push_back(CompletedWrite { key, instance, letter, outcome });
    }
}

/// Returns the trace cause for an error from the queue's leader.
const fn failure_cause(error: Option<ErrorCode>) -> &'static str {
    match error {
        Some(ErrorCode::MessageTooLarge) => "the record is too large for the dead-letter queue",
        // Without record copying, dead-letter records have no key.
        Some(ErrorCode::InvalidRecord) => "the dead-letter queue rejects records without a key",
        Some(ErrorCode::NotEnoughReplicas | ErrorCode::NotEnoughReplicasAfterAppend) => {
            "the dead-letter queue does not have enough in-sync replicas"
        }
        Some(ErrorCode::RequestTimedOut) => "the write to the dead-letter queue timed out",
        _ => "the dead-letter queue rejected the write",
    }
}

/// Builds the request that creates a queue's topic.
fn create_topic_request(topic: StrBytes) -> CreateTopicsRequest {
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
        replica_manager: &mut ReplicaManager,
        services: &mut BrokerServices,
        ctx: &mut Ctx<'_>,
        key: &SharePartitionKey,
        instance: u64,
        changes: &[StateBatch],
    ) {
        let letters = self.get_instance(key, instance).map(|cached| cached.partition.dead_letters(changes));
        for letter in letters.unwrap_or_default() {
            self.dlq.send(replica_manager, services, ctx, key.clone(), instance, letter);
        }
    }

    /// Archives records after their dead-letter write has succeeded or failed.
    pub(super) fn archive_dead_lettered(
        &mut self,
        services: &mut BrokerServices,
        ctx: &mut Ctx<'_>,
        completed: &CompletedWrite,
    ) {
        let CompletedWrite { key, instance, letter, outcome } = completed;
        let Some(cached) = self.get_instance(key, *instance) else { return };
        cached.partition.archive(letter.first, letter.last + 1, RecordState::Archiving);
        let state = RecordState::Archived.id();
        let changes =
            vec![StateBatch { first: letter.first, last: letter.last, state, count: letter.deliveries }];
        let write = cached.partition.write_operation(&changes);
        trace_changes(services, ctx, key, &changes, (*outcome).into());
        self.persister.enqueue(
            services,
            ctx,
            key.clone(),
            write,
            Callback::Applied(key.clone(), *instance, changes),
        );
    }
}
