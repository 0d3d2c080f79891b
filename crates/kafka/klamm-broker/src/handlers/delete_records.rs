//! DeleteRecords (key 21), versions 0–2. Corresponds to `ReplicaManager.deleteRecords`.
//!
//! Differences from Kafka: none known.

use std::time::Duration;

use klamm_common::{Ctx, RequestContext, TopicPartition, WaitReason};
use klamm_log::ReadError;
use klamm_metadata::AclOperation;
use klamm_wire::ErrorCode;
use klamm_wire::messages::delete_records_response::{DeleteRecordsPartitionResult, DeleteRecordsTopicResult};
use klamm_wire::messages::{DeleteRecordsRequest, DeleteRecordsResponse};

use crate::auth_helper::allows_topic;
use crate::components::BrokerComponents;
use crate::replication::partition::{Changes, Slot};
use crate::replication::purgatory::delete_records::{DelayedDeleteRecords, PendingPartition};
use klamm_coordinator::host::is_internal;

/// The offset value that means "up to the high watermark".
const HIGH_WATERMARK: i64 = -1;

/// Advances the log start offsets, and responds once every live replica has advanced its own.
pub(crate) fn handle(
    broker: &mut BrokerComponents,
    ctx: &mut Ctx<'_>,
    rc: RequestContext,
    request: DeleteRecordsRequest,
) {
    let authorizer = broker.services.authorizer(&rc);
    let mut op = DelayedDeleteRecords {
        reply_to: rc.reply_to,
        response: DeleteRecordsResponse::default(),
        pending: Vec::new(),
    };
    for (topic_index, topic) in request.topics.into_iter().enumerate() {
        let mut topic_result = DeleteRecordsTopicResult::default().with_name(topic.name.clone());
        let may_delete = allows_topic(&authorizer, AclOperation::Delete, &topic.name);
        for (partition_index, requested) in topic.partitions.into_iter().enumerate() {
            let name = TopicPartition { topic: topic.name.0.clone(), partition: requested.partition_index };
            let mut result =
                DeleteRecordsPartitionResult::default().with_partition_index(requested.partition_index);
            let deleted = match may_delete {
                true => delete(broker, ctx, &name, requested.offset),
                false => Err(ErrorCode::TopicAuthorizationFailed),
            };
            match deleted {
                Ok((slot, required_offset, low_watermark)) => {
                    result.low_watermark = low_watermark;
                    if low_watermark < required_offset {
                        op.pending.push(PendingPartition {
                            slot,
                            required_offset,
                            topic: topic_index,
                            partition: partition_index,
                        });
                    }
                }
                Err(error) => {
                    result.low_watermark = -1;
                    result.error_code = error.code();
                }
            }
            topic_result.partitions.push(result);
        }
        op.response.topics.push(topic_result);
    }
    if op.pending.is_empty() {
        return op.complete(ctx);
    }
    if let Some(partition) = broker.replica_manager.replicas.get(op.pending[0].slot) {
        ctx.wait(WaitReason::LogStart(partition.name.clone()));
    }
    let deadline = ctx.now + Duration::from_millis(request.timeout_ms.max(0).unsigned_abs().into());
    let keys = op.pending.iter().map(|pending| pending.slot).collect();
    broker.replica_manager.delete_records_purgatory.insert(op, keys, deadline, ctx.trace.effect());
}

fn delete(
    broker: &mut BrokerComponents,
    ctx: &mut Ctx<'_>,
    name: &TopicPartition,
    offset: i64,
) -> Result<(Slot, i64, i64), ErrorCode> {
    if !broker.services.metadata().has_partition(name) {
        return Err(ErrorCode::UnknownTopicOrPartition);
    }
    if is_internal(&name.topic) {
        return Err(ErrorCode::InvalidTopicException);
    }
    let slot = broker.replica_manager.local_partition(&broker.services, name)?;
    let partition = broker.replica_manager.replicas.get_mut(slot).ok_or(ErrorCode::NotLeaderOrFollower)?;
    if !partition.is_leader() {
        return Err(ErrorCode::NotLeaderOrFollower);
    }
    let config = partition.log.config();
    if config.compact && !config.delete {
        return Err(ErrorCode::PolicyViolation);
    }
    let offset = if offset == HIGH_WATERMARK { partition.log.high_watermark() } else { offset };
    if offset < 0 {
        return Err(ErrorCode::OffsetOutOfRange);
    }
    let dir = partition.dir;
    let moved = partition.log.maybe_increment_log_start_offset(&mut *broker.services.storage.disk, offset);
    match moved {
        Ok(true) => partition.changes.add(Changes::LOG_START),
        Ok(false) => {}
        Err(ReadError::Log(error)) => {
            let code = error.code();
            broker.replica_manager.on_log_failure(&mut broker.services, ctx, dir, &error);
            return Err(code);
        }
        Err(error) => return Err(error.code()),
    }
    let low =
        partition.low_watermark(&broker.services.image().cluster).ok_or(ErrorCode::NotLeaderOrFollower)?;
    broker.replica_manager.replicas.enqueue_if_changed(slot);
    Ok((slot, offset, low))
}
