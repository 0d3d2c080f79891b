//! Appends the records of a Produce request. Each partition succeeds or fails independently
//! (`ReplicaManager.appendRecords`).

use bytes::Bytes;
use klamm_common::{Ctx, Effect, Rejection, Removed, ReplyTo, RequestContext, TopicPartition};
use klamm_coordinator::host::is_internal;
use klamm_log::{AppendOptions, AppendOrigin, LogAppendInfo};
use klamm_metadata::{AclOperation, ResourceType};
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

use crate::components::BrokerComponents;
use crate::handlers::add_partitions_to_txn_manager::VerificationResults;
use crate::quota::{QuotaCharge, has_produce_quota};
use crate::replication::metrics::is_unexpected_append_error;
use crate::replication::partition::Slot;
use crate::replication::partition::append::AppendFailure;
use crate::replication::purgatory::produce::{DelayedProduce, PendingPartition, ProduceCompletion};
use crate::replication::rejections::{replica_removed, unknown_partition, unknown_topic_id};
use crate::services::BrokerServices;

/// The client ID that Kafka allows to write to internal topics.
const ADMIN_CLIENT: &str = "__admin_client";

/// Appends the request's records, then responds or waits for replication.
pub(super) fn append_all(
    broker: &mut BrokerComponents,
    ctx: &mut Ctx<'_>,
    rc: &RequestContext,
    request: ProduceRequest,
    inspected: InspectedProduce,
    verification: &VerificationResults,
) {
    let params = AppendParams {
        acks: request.acks,
        internal_allowed: rc.client_id.as_deref() == Some(ADMIN_CLIENT),
        verification,
    };
    let authorizer = broker.services.authorizer(rc);
    let charge = has_produce_quota(&broker.services.image().client_quotas).then(|| QuotaCharge {
        user: rc.principal().name,
        client_id: rc.client_id(),
        bytes: produce_request_size(&request, rc.api_version, rc.client_id.as_ref()),
    });
    let mut response = ProduceResponse::default();
    let mut pending = Vec::new();
    let mut first_rejection = None;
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
            broker
                .services
                .metadata()
                .topic_name(topic.topic_id)
                .ok_or_else(|| unknown_topic_id(topic.topic_id))
        };
        let name = name.and_then(|name| {
            authorizer.check(AclOperation::Write, ResourceType::Topic, &name).map(|()| name)
        });
        let mut entry = TopicProduceResponse::default().with_topic_id(topic.topic_id);
        if rc.api_version < 13 {
            entry.name = topic.name;
        }
        let duplicates = duplicate_indexes(&topic.partition_data);
        for (at, data) in topic.partition_data.into_iter().enumerate() {
            let batches = batches.next().unwrap_or_else(|| {
                Err(RecordError {
                    code: ErrorCode::InvalidRecord,
                    message: "the request has no records".to_owned(),
                })
            });
            if duplicates.contains(&at) {
                continue;
            }
            let partition_index = entry.partition_responses.len();
            let records = data.records.unwrap_or_default();
            let result = match &name {
                Ok(name) => {
                    let partition = TopicPartition { topic: name.clone(), partition: data.index };
                    let appended = append(broker, ctx, &partition, &records, batches, params);
                    appended.map_err(|error| (error, Some(partition)))
                }
                Err(rejection) => Err((rejection.clone().into(), None)),
            };
            let partition_response = match result {
                Ok((slot, info)) => {
                    if request.acks == -1 {
                        pending.push(PendingPartition {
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
                Err((error, partition)) => {
                    let rejection = &error.failure.rejection;
                    let code = ctx.reject(rc.reply_to, rejection);
                    first_rejection.get_or_insert_with(|| rejection.clone());
                    let hint =
                        partition.filter(|_| rc.api_version >= 10 && code == ErrorCode::NotLeaderOrFollower);
                    let mut entry = error.into_response();
                    if let Some(partition) = hint {
                        add_leader_hint(
                            &broker.services,
                            &mut response.node_endpoints,
                            &mut entry,
                            &partition,
                        );
                    }
                    entry
                }
            };
            entry.partition_responses.push(partition_response.with_index(data.index));
        }
        response.responses.push(entry);
    }

    if request.acks == 0 || pending.is_empty() {
        // With acks=0 the client never sees the throttle time, but it is still throttled.
        if let Some(charge) = &charge {
            response.throttle_time_ms = broker.services.quotas.clients.record_produce(
                &broker.services.controller_link.metadata.image().client_quotas,
                ctx,
                rc.reply_to,
                charge,
            );
        }
    }
    if request.acks == 0 {
        match first_rejection {
            Some(rejection) => close_for_error(ctx, rc.reply_to, &rejection),
            None => ctx.effects.push(Effect::NoReply { to: rc.reply_to }),
        }
    } else if pending.is_empty() {
        ctx.reply(rc.reply_to, ResponseKind::Produce(response));
    } else {
        let completion = ProduceCompletion::Produce { response, charge };
        let timeout_ms = request.timeout_ms.max(0).unsigned_abs();
        let op = DelayedProduce { reply_to: rc.reply_to, timeout_ms, completion, pending };
        broker.replica_manager.await_replication(&mut broker.services, ctx, op);
    }
}

/// Signals an error to a producer with acks=0, which expects no response, by closing its
/// connection.
#[cold]
pub(super) fn close_for_error(ctx: &mut Ctx<'_>, request: ReplyTo, rejection: &Rejection) {
    let reason =
        format!("its Produce request with acks=0 failed with {}: {}", rejection.code, rejection.reason());
    close_connection(ctx, request, reason);
}

/// Closes the connection of a request, and states why.
#[cold]
pub(super) fn close_connection(ctx: &mut Ctx<'_>, request: ReplyTo, reason: String) {
    if let ReplyTo::Client { connection, .. } = request {
        ctx.report_removal(Removed::Connection(connection), reason);
    }
    ctx.close(request);
}

/// Returns the indexes of duplicates to skip. If a request contains a partition twice, Kafka keeps
/// the later records.
fn duplicate_indexes(partitions: &[PartitionProduceData]) -> Vec<usize> {
    if partitions.is_sorted_by(|a, b| a.index < b.index) {
        return Vec::new();
    }
    let last: SortedMap<i32, usize> =
        partitions.iter().enumerate().map(|(at, data)| (data.index, at)).collect();
    (0..partitions.len()).filter(|at| last.get(&partitions[*at].index) != Some(at)).collect()
}

/// The request-level parameters that apply to every partition.
#[derive(Debug, Clone, Copy)]
struct AppendParams<'a> {
    acks: i16,
    internal_allowed: bool,
    verification: &'a VerificationResults,
}

/// The error of a failed append, with the additional fields of the partition response.
#[derive(Debug, Clone)]
struct ProduceError {
    failure: AppendFailure,
    log_start_offset: i64,
}

impl ProduceError {
    fn into_response(self) -> PartitionProduceResponse {
        let AppendFailure { rejection, record_errors, .. } = self.failure;
        let issues = record_errors.into_iter().map(|issue| {
            BatchIndexAndErrorMessage::default()
                .with_batch_index(issue.batch_index)
                .with_batch_index_error_message(Some(StrBytes::from_string(issue.message)))
        });
        PartitionProduceResponse::default()
            .with_error_code(rejection.code.code())
            .with_base_offset(-1)
            .with_log_append_time_ms(-1)
            .with_log_start_offset(self.log_start_offset)
            .with_record_errors(issues.collect())
            .with_error_message(rejection.message())
    }
}

impl From<Rejection> for ProduceError {
    fn from(rejection: Rejection) -> Self {
        Self { failure: rejection.into(), log_start_offset: -1 }
    }
}

fn append(
    broker: &mut BrokerComponents,
    ctx: &mut Ctx<'_>,
    name: &TopicPartition,
    records: &Bytes,
    batches: Result<Vec<InspectedBatch>, RecordError>,
    request: AppendParams<'_>,
) -> Result<(Slot, LogAppendInfo), ProduceError> {
    // First the checks that Kafka runs before it looks up the partition's log: the metadata and the
    // request format.
    if !broker.services.metadata().has_partition(name) {
        return Err(unknown_partition(broker.services.metadata(), name).into());
    }
    if let Err(error) = &batches {
        if let Some(message) = framing_error(records) {
            let rejection = invalid_records(name, error).with_code(ErrorCode::CorruptMessage);
            return Err(rejection.with_message(message).into());
        }
        if fails_request_validation(records, error.code) {
            return Err(invalid_records(name, error).into());
        }
    }
    if let Some(rejection) = request.verification.error_for(name) {
        return Err(rejection.into());
    }
    if !matches!(request.acks, -1..=1) {
        let reason = format!("acks is {}, and only -1, 0 and 1 are valid", request.acks);
        return Err(Rejection::new(ErrorCode::InvalidRequiredAcks, reason).into());
    }
    let found = broker.replica_manager.local_partition(&broker.services, name);
    if !request.internal_allowed && is_internal(&name.topic) {
        broker.replica_manager.record_rejected_produce(found.ok());
        let reason = format!("{} is an internal topic, to which only its coordinator writes", name.topic);
        return Err(Rejection::new(ErrorCode::InvalidTopicException, reason).into());
    }
    let slot = found.inspect_err(|_| broker.replica_manager.record_rejected_produce(None))?;
    let acks_all = request.acks == -1;
    let result = match batches {
        Ok(batches) => {
            let guard = request.verification.guards.get(name).copied();
            let append_as = AppendOptions { guard, ..AppendOrigin::Client.into() };
            broker.replica_manager.append(&mut broker.services, ctx, slot, &batches, append_as, acks_all)
        }
        Err(error) => {
            let partition = broker.replica_manager.replicas.get_mut(slot).ok_or_else(replica_removed)?;
            let rejection =
                partition.check_append(acks_all).err().unwrap_or_else(|| invalid_records(name, &error));
            partition.metrics.record_append(records.len(), Err(rejection.code));
            Err(rejection.into())
        }
    };
    result.map(|info| (slot, info)).map_err(|failure| {
        // As in Kafka, the error response includes the log start offset.
        let partition = broker.replica_manager.replicas.get(slot);
        let partition = partition.filter(|_| is_unexpected_append_error(failure.rejection.code));
        let log_start_offset = partition.map_or(-1, |partition| partition.log.log_start_offset());
        ProduceError { failure, log_start_offset }
    })
}

#[cold]
fn invalid_records(name: &TopicPartition, error: &RecordError) -> Rejection {
    Rejection::new(error.code, format!("the records for {name} are invalid: {}", error.message))
}

/// Returns an error message if even the first batch's size or magic byte is invalid
/// (`ByteBufferLogInputStream.nextBatchSize`).
fn framing_error(records: &Bytes) -> Option<String> {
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
fn fails_request_validation(records: &Bytes, code: ErrorCode) -> bool {
    code == ErrorCode::UnsupportedCompressionType
        || matches!(legacy::magic_of(records), Some(0 | 1))
        || BatchIter::new(records.clone()).take(2).filter(Result::is_ok).count() != 1
}

/// Adds the current leader and its endpoint to the response (KIP-951).
fn add_leader_hint(
    services: &BrokerServices,
    endpoints: &mut Vec<NodeEndpoint>,
    entry: &mut PartitionProduceResponse,
    partition: &TopicPartition,
) {
    let topics = &services.image().topics;
    let hint =
        services.metadata().current_leader(topics.partition_by_name(&partition.topic, partition.partition));
    let leader = BrokerId(hint.leader);
    entry.current_leader = LeaderIdAndEpoch::default().with_leader_id(leader).with_leader_epoch(hint.epoch);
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
