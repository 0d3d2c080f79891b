//! Appends the records of a Produce request. Each partition succeeds or fails independently
//! (`ReplicaManager.appendRecords`).

use std::time::Duration;

use bytes::Bytes;
use klamm_coordinator::host::is_internal;
use klamm_log::{AppendAs, AppendError, AppendOrigin, LogAppendInfo};
use klamm_metadata::AclOperation;
use klamm_node::{Ctx, Effect, RequestContext, TopicPartition};
use klamm_sorted::SortedMap;
use klamm_wire::messages::produce_request::PartitionProduceData;
use klamm_wire::messages::produce_response::{
    BatchIndexAndErrorMessage, LeaderIdAndEpoch, NodeEndpoint, PartitionProduceResponse, ProduceResponse,
    TopicProduceResponse,
};
use klamm_wire::messages::{BrokerId, ProduceRequest, ResponseKind};
use klamm_wire::record::batch::BatchIter;
use klamm_wire::record::inspect::{InspectedBatch, InspectedProduce, RecordError};
use klamm_wire::record::legacy;
use klamm_wire::size::produce_request_size;
use klamm_wire::{ErrorCode, StrBytes};

use crate::base::Base;
use crate::handlers::verification::Verdicts;
use crate::parts::Parts;
use crate::quota::{Charge, counts_produced};
use crate::replication::counts::is_unexpected_of_append;
use crate::replication::partition::Slot;
use crate::replication::purgatory::produce::{Appended, Awaited, ProduceOp};
use crate::rights::allows_topic;

/// The client ID that Kafka allows to write to internal topics.
const ADMIN_CLIENT: &str = "__admin_client";

/// Appends the request's records, then responds or waits for replication.
pub(super) fn append_all(
    broker: &mut Parts,
    ctx: &mut Ctx<'_>,
    rc: &RequestContext,
    request: ProduceRequest,
    inspected: InspectedProduce,
    verdicts: &Verdicts,
) {
    let as_request = AsRequest {
        acks: request.acks,
        internal_allowed: rc.client_id.as_deref() == Some(ADMIN_CLIENT),
        verdicts,
    };
    let rights = broker.base.authorizer(rc);
    let charge = counts_produced(&broker.base.image().client_quotas).then(|| Charge {
        user: rc.principal().name,
        client_id: rc.client_id(),
        bytes: produce_request_size(&request, rc.api_version, rc.client_id.as_ref()),
    });
    let mut response = ProduceResponse::default();
    let mut awaited = Vec::new();
    let mut failed = false;
    let mut inspected = inspected.into_iter();
    for topic in request.topic_data {
        let mut batches = inspected.next().unwrap_or_default().into_iter();
        if topic.partition_data.is_empty() {
            continue;
        }
        // Resolved once per topic: its name, or the error for all of its partitions.
        let name = if rc.api_version < 13 {
            Ok(topic.name.0.clone())
        } else {
            broker.base.metadata().topic_name(topic.topic_id).ok_or(ErrorCode::UnknownTopicId)
        };
        let name = name.and_then(|name| match allows_topic(&rights, AclOperation::Write, &name) {
            true => Ok(name),
            false => Err(ErrorCode::TopicAuthorizationFailed),
        });
        let mut answer = TopicProduceResponse::default().with_topic_id(topic.topic_id);
        if rc.api_version < 13 {
            answer.name = topic.name;
        }
        let twice = named_twice(&topic.partition_data);
        for (at, data) in topic.partition_data.into_iter().enumerate() {
            let batches = batches.next().unwrap_or_else(|| {
                Err(RecordError { code: ErrorCode::InvalidRecord, message: String::new() })
            });
            if twice.contains(&at) {
                continue;
            }
            let partition_index = answer.partition_responses.len();
            let records = data.records.unwrap_or_default();
            let result = match &name {
                Ok(name) => {
                    let partition = TopicPartition { topic: name.clone(), partition: data.index };
                    let appended = append(broker, ctx, &partition, &records, batches, as_request);
                    appended.map_err(|error| (error, Some(partition)))
                }
                Err(error) => Err((Refusal::of(*error), None)),
            };
            let answered = match result {
                Ok((slot, info)) => {
                    if request.acks == -1 {
                        awaited.push(Awaited {
                            slot,
                            required_offset: info.last_offset + 1,
                            topic: response.responses.len(),
                            partition: partition_index,
                        });
                    }
                    PartitionProduceResponse::default()
                        .with_base_offset(info.first_offset)
                        .with_log_append_time_ms(info.log_append_time)
                        .with_log_start_offset(info.log_start_offset)
                }
                Err((refusal, partition)) => {
                    failed = true;
                    let hint = partition.filter(|_| {
                        rc.api_version >= 10 && refusal.error.code == ErrorCode::NotLeaderOrFollower
                    });
                    let mut answer = refusal.answer();
                    if let Some(partition) = hint {
                        hint_leader(&broker.base, &mut response.node_endpoints, &mut answer, &partition);
                    }
                    answer
                }
            };
            answer.partition_responses.push(answered.with_index(data.index));
        }
        response.responses.push(answer);
    }

    if request.acks == 0 || awaited.is_empty() {
        // With acks=0 the client never sees the throttle time, but it is still throttled.
        if let Some(charge) = &charge {
            response.throttle_time_ms = broker.base.quotas.clients.charge_produce(
                &broker.base.control.metadata.image().client_quotas,
                ctx,
                rc.reply_to,
                charge,
            );
        }
    }
    if request.acks == 0 {
        // The client expects no response, so an error is signaled by closing the connection.
        if failed {
            ctx.close(rc.reply_to);
        } else {
            ctx.effects.push(Effect::NoReply { to: rc.reply_to });
        }
    } else if awaited.is_empty() {
        ctx.reply(rc.reply_to, ResponseKind::Produce(response));
    } else {
        let then = Appended::Produce { reply_to: rc.reply_to, response, charge };
        let timeout = Duration::from_millis(request.timeout_ms.max(0).unsigned_abs().into());
        broker.replication.await_replication(&mut broker.base, ctx, ProduceOp { then, awaited }, timeout);
    }
}

/// Returns the indexes of duplicates to skip. If a request contains a partition twice, Kafka keeps
/// the later records.
fn named_twice(partitions: &[PartitionProduceData]) -> Vec<usize> {
    if partitions.is_sorted_by(|a, b| a.index < b.index) {
        return Vec::new();
    }
    let last: SortedMap<i32, usize> =
        partitions.iter().enumerate().map(|(at, data)| (data.index, at)).collect();
    (0..partitions.len()).filter(|at| last.get(&partitions[*at].index) != Some(at)).collect()
}

/// The request-level parameters that apply to every partition.
#[derive(Debug, Clone, Copy)]
struct AsRequest<'a> {
    acks: i16,
    internal_allowed: bool,
    verdicts: &'a Verdicts,
}

/// The error of a failed append, with the additional fields of the partition response.
#[derive(Debug, Clone)]
pub(super) struct Refusal {
    pub(super) error: AppendError,
    pub(super) log_start_offset: i64,
    /// Whether to include the error message. Kafka does so only for invalid records.
    pub(super) explained: bool,
}

impl Refusal {
    /// Creates an error without a message.
    pub(super) fn of(code: ErrorCode) -> Self {
        AppendError::new(code, "").into()
    }

    fn answer(self) -> PartitionProduceResponse {
        let issues = self.error.record_issues.into_iter().map(|issue| {
            BatchIndexAndErrorMessage::default()
                .with_batch_index(issue.batch_index)
                .with_batch_index_error_message(Some(StrBytes::from_string(issue.message)))
        });
        PartitionProduceResponse::default()
            .with_error_code(self.error.code.code())
            .with_base_offset(-1)
            .with_log_append_time_ms(-1)
            .with_log_start_offset(self.log_start_offset)
            .with_record_errors(issues.collect())
            .with_error_message(self.explained.then(|| StrBytes::from_string(self.error.message)))
    }
}

impl From<AppendError> for Refusal {
    fn from(error: AppendError) -> Self {
        let explained = !error.record_issues.is_empty();
        Self { error, log_start_offset: -1, explained }
    }
}

fn append(
    broker: &mut Parts,
    ctx: &mut Ctx<'_>,
    name: &TopicPartition,
    records: &Bytes,
    batches: Result<Vec<InspectedBatch>, RecordError>,
    request: AsRequest<'_>,
) -> Result<(Slot, LogAppendInfo), Refusal> {
    // First the checks that Kafka runs before it looks up the partition's log: the metadata and the
    // request format.
    if !broker.base.metadata().has_partition(name) {
        return Err(Refusal::of(ErrorCode::UnknownTopicOrPartition));
    }
    if let Err(error) = &batches {
        if let Some(message) = cannot_be_walked(records) {
            let error = AppendError::new(ErrorCode::CorruptMessage, message);
            return Err(Refusal { error, log_start_offset: -1, explained: true });
        }
        if is_wrong_for_a_produce(records, error.code) {
            return Err(Refusal::of(error.code));
        }
    }
    if let Some(refusal) = request.verdicts.refusal(name) {
        return Err(refusal);
    }
    if !matches!(request.acks, -1..=1) {
        return Err(Refusal::of(ErrorCode::InvalidRequiredAcks));
    }
    let found = broker.replication.local_partition(&broker.base, name);
    if !request.internal_allowed && is_internal(&name.topic) {
        broker.replication.count_refused(found.ok());
        return Err(Refusal::of(ErrorCode::InvalidTopicException));
    }
    let slot = found.map_err(|error| {
        broker.replication.count_refused(None);
        Refusal::of(error)
    })?;
    let needs_all = request.acks == -1;
    let result = match batches {
        Ok(batches) => {
            let guard = request.verdicts.guards.get(name).copied();
            let how = AppendAs { guard, ..AppendOrigin::Client.into() };
            broker.replication.append(&mut broker.base, ctx, slot, &batches, how, needs_all)
        }
        Err(error) => {
            let partition = broker
                .replication
                .replicas
                .get_mut(slot)
                .ok_or_else(|| Refusal::of(ErrorCode::NotLeaderOrFollower))?;
            let error = match partition.check_append(broker.base.config.settings.node, needs_all) {
                Ok(()) => AppendError::new(error.code, error.message),
                Err(error) => error,
            };
            partition.counts.note_append(records.len(), Err(error.code));
            Err(error)
        }
    };
    result.map(|info| (slot, info)).map_err(|error| {
        let mut refusal = Refusal::from(error);
        // As in Kafka, the error response includes the log start offset.
        if is_unexpected_of_append(refusal.error.code) {
            let partition = broker.replication.replicas.get(slot);
            refusal.log_start_offset = partition.map_or(-1, |partition| partition.log.log_start_offset());
        }
        refusal
    })
}

/// Returns an error message if even the first batch's size or magic byte is invalid
/// (`ByteBufferLogInputStream.nextBatchSize`).
fn cannot_be_walked(records: &Bytes) -> Option<String> {
    let length = i32::from_be_bytes(records.get(8..12)?.try_into().ok()?);
    if length < legacy::MIN_LENGTH {
        return Some(format!(
            "Record size {length} is less than the minimum record overhead ({})",
            legacy::MIN_LENGTH
        ));
    }
    let magic = legacy::magic_of(records)?;
    (!(0..=2).contains(&magic)).then(|| format!("Invalid magic found in record: {magic}"))
}

/// Whether the records violate the format rules of a produce request, regardless of their contents
/// (`ProduceRequest.validateRecords`).
fn is_wrong_for_a_produce(records: &Bytes, code: ErrorCode) -> bool {
    code == ErrorCode::UnsupportedCompressionType
        || matches!(legacy::magic_of(records), Some(0 | 1))
        || BatchIter::new(records.clone()).take(2).filter(Result::is_ok).count() != 1
}

/// Adds the current leader and its endpoint to the response (KIP-951).
fn hint_leader(
    base: &Base,
    endpoints: &mut Vec<NodeEndpoint>,
    answer: &mut PartitionProduceResponse,
    partition: &TopicPartition,
) {
    let topics = &base.image().topics;
    let hint =
        base.metadata().current_leader(topics.partition_by_name(&partition.topic, partition.partition));
    let leader = BrokerId(hint.leader);
    answer.current_leader = LeaderIdAndEpoch::default().with_leader_id(leader).with_leader_epoch(hint.epoch);
    if let Some(node) = hint.endpoint
        && !endpoints.iter().any(|known| known.node_id == leader)
    {
        endpoints.push(
            NodeEndpoint::default()
                .with_node_id(leader)
                .with_host(node.host)
                .with_port(node.port)
                .with_rack(node.rack),
        );
    }
}
