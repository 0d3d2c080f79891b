//! DeleteRecords (key 21), versions 0–2. Corresponds to `ReplicaManager.deleteRecords`.
//!
//! Differences from Kafka: none known.

use std::time::Duration;

use klamm_common::{Ctx, Rejection, Removed, RequestContext, TopicPartition, WaitReason};
use klamm_log::ReadError;
use klamm_metadata::{AclOperation, ResourceType};
use klamm_wire::ErrorCode;
use klamm_wire::messages::delete_records_response::{DeleteRecordsPartitionResult, DeleteRecordsTopicResult};
use klamm_wire::messages::{DeleteRecordsRequest, DeleteRecordsResponse};

use crate::components::BrokerComponents;
use crate::replication::partition::{Changes, Slot};
use crate::replication::purgatory::delete_records::{DelayedDeleteRecords, PendingPartition};
use crate::replication::rejections::{log_failure, read_failure, replica_removed, unknown_partition};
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
        timeout_ms: request.timeout_ms.max(0).unsigned_abs(),
        response: DeleteRecordsResponse::default(),
        pending: Vec::new(),
    };
    for (topic_index, topic) in request.topics.into_iter().enumerate() {
        let mut topic_result = DeleteRecordsTopicResult::default().with_name(topic.name.clone());
        let authorized = authorizer.check(AclOperation::Delete, ResourceType::Topic, &topic.name);
        for (partition_index, requested) in topic.partitions.into_iter().enumerate() {
            let name = TopicPartition { topic: topic.name.0.clone(), partition: requested.partition_index };
            let mut result =
                DeleteRecordsPartitionResult::default().with_partition_index(requested.partition_index);
            let deleted = authorized.clone().and_then(|()| delete(broker, ctx, &name, requested.offset));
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
                Err(rejection) => {
                    result.low_watermark = -1;
                    result.error_code = ctx.reject(rc.reply_to, &rejection).code();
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
    let deadline = ctx.now + Duration::from_millis(op.timeout_ms.into());
    let keys = op.pending.iter().map(|pending| pending.slot).collect();
    broker.replica_manager.delete_records_purgatory.insert(op, keys, deadline, ctx.trace.effect());
}

fn delete(
    broker: &mut BrokerComponents,
    ctx: &mut Ctx<'_>,
    name: &TopicPartition,
    offset: i64,
) -> Result<(Slot, i64, i64), Rejection> {
    if !broker.services.metadata().has_partition(name) {
        return Err(unknown_partition(broker.services.metadata(), name));
    }
    if is_internal(&name.topic) {
        let reason = format!("{} is an internal topic, whose records clients cannot delete", name.topic);
        return Err(Rejection::new(ErrorCode::InvalidTopicException, reason));
    }
    let slot = broker.replica_manager.local_partition(&broker.services, name)?;
    let partition = broker.replica_manager.replicas.get_mut(slot).ok_or_else(replica_removed)?;
    partition.check_leader()?;
    let config = partition.log.config();
    if config.compact && !config.delete {
        let reason = format!("cleanup.policy of {} is compact, without delete", name.topic);
        return Err(Rejection::new(ErrorCode::PolicyViolation, reason));
    }
    let high_watermark = partition.log.high_watermark();
    let offset = if offset == HIGH_WATERMARK { high_watermark } else { offset };
    let out_of_range = || {
        let reason = format!(
            "offset {offset} is not between 0 and the high watermark of {name}, which is {high_watermark}"
        );
        Rejection::new(ErrorCode::OffsetOutOfRange, reason)
    };
    if offset < 0 {
        return Err(out_of_range());
    }
    let dir = partition.dir;
    let moved = partition.log.maybe_increment_log_start_offset(&mut *broker.services.storage.disk, offset);
    match moved {
        Ok(true) => {
            partition.changes.add(Changes::LOG_START);
            let reason = format!("a DeleteRecords request advanced the log start offset to {offset}");
            ctx.report_removal(Removed::Records(name.clone()), reason);
        }
        Ok(false) => {}
        Err(ReadError::OffsetOutOfRange { .. }) => return Err(out_of_range()),
        Err(ReadError::Log(error)) => {
            broker.replica_manager.on_log_failure(&mut broker.services, ctx, dir, &error);
            return Err(log_failure(name, &error));
        }
        Err(error) => return Err(read_failure(name, &error)),
    }
    let low =
        partition.low_watermark(&broker.services.image().cluster).ok_or_else(|| partition.not_leader())?;
    broker.replica_manager.replicas.enqueue_if_changed(slot);
    Ok((slot, offset, low))
}
