//! DeleteRecords (key 21), versions 0–2. Corresponds to `ReplicaManager.deleteRecords`.
//!
//! Differences from Kafka: none known.

use std::time::Duration;

use klamm_log::ReadError;
use klamm_metadata::AclOperation;
use klamm_node::{Ctx, RequestContext, TopicPartition};
use klamm_wire::ErrorCode;
use klamm_wire::messages::delete_records_response::{DeleteRecordsPartitionResult, DeleteRecordsTopicResult};
use klamm_wire::messages::{DeleteRecordsRequest, DeleteRecordsResponse};

use crate::parts::Parts;
use crate::replication::partition::{Changes, Slot};
use crate::replication::purgatory::delete_records::{Awaited, DeleteRecordsOp};
use crate::rights::allows_topic;
use klamm_coordinator::host::is_internal;

/// The offset value that means "up to the high watermark".
const HIGH_WATERMARK: i64 = -1;

/// Advances the log start offsets, and responds once every live replica has advanced its own.
pub(crate) fn handle(
    broker: &mut Parts,
    ctx: &mut Ctx<'_>,
    rc: RequestContext,
    request: DeleteRecordsRequest,
) {
    let rights = broker.base.authorizer(&rc);
    let mut op = DeleteRecordsOp {
        reply_to: rc.reply_to,
        response: DeleteRecordsResponse::default(),
        awaited: Vec::new(),
    };
    for (topic_index, topic) in request.topics.into_iter().enumerate() {
        let mut answer = DeleteRecordsTopicResult::default().with_name(topic.name.clone());
        let may_delete = allows_topic(&rights, AclOperation::Delete, &topic.name);
        for (partition_index, asked) in topic.partitions.into_iter().enumerate() {
            let name = TopicPartition { topic: topic.name.0.clone(), partition: asked.partition_index };
            let mut result =
                DeleteRecordsPartitionResult::default().with_partition_index(asked.partition_index);
            let deleted = match may_delete {
                true => delete(broker, ctx, &name, asked.offset),
                false => Err(ErrorCode::TopicAuthorizationFailed),
            };
            match deleted {
                Ok((slot, required_offset, low_watermark)) => {
                    result.low_watermark = low_watermark;
                    if low_watermark < required_offset {
                        op.awaited.push(Awaited {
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
            answer.partitions.push(result);
        }
        op.response.topics.push(answer);
    }
    if op.awaited.is_empty() {
        return op.complete(ctx);
    }
    let deadline = ctx.now + Duration::from_millis(request.timeout_ms.max(0).unsigned_abs().into());
    let keys = op.awaited.iter().map(|awaited| awaited.slot).collect();
    broker.replication.delete_ops.insert(op, keys, deadline, ctx.trace.effect());
}

fn delete(
    broker: &mut Parts,
    ctx: &mut Ctx<'_>,
    name: &TopicPartition,
    offset: i64,
) -> Result<(Slot, i64, i64), ErrorCode> {
    if !broker.base.metadata().has_partition(name) {
        return Err(ErrorCode::UnknownTopicOrPartition);
    }
    if is_internal(&name.topic) {
        return Err(ErrorCode::InvalidTopicException);
    }
    let slot = broker.replication.local_partition(&broker.base, name)?;
    let partition = broker.replication.replicas.get_mut(slot).ok_or(ErrorCode::NotLeaderOrFollower)?;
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
    let moved = partition.log.maybe_increment_log_start_offset(&mut *broker.base.storage.disk, offset);
    match moved {
        Ok(true) => partition.changes.add(Changes::LOG_START),
        Ok(false) => {}
        Err(ReadError::Log(error)) => {
            let code = error.code();
            broker.replication.on_log_failure(&mut broker.base, ctx, dir, &error);
            return Err(code);
        }
        Err(error) => return Err(error.code()),
    }
    let low = partition.low_watermark(&broker.base.image().cluster).ok_or(ErrorCode::NotLeaderOrFollower)?;
    broker.replication.replicas.note(slot);
    Ok((slot, offset, low))
}
