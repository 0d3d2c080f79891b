//! ListOffsets (key 2), version 0, which Kafka supported until 3.9. Corresponds to
//! `UnifiedLog.legacyFetchOffsetsBefore`: returns the base offsets of the segments last modified at
//! or before a timestamp, and the log end offset, newest first.
//!
//! Differences from Kafka: none known.

use klamm_common::{Ctx, Rejection, RequestContext, TopicPartition};
use klamm_log::special_timestamp;
use klamm_wire::ErrorCode;
use klamm_wire::messages::list_offsets_request::{ListOffsetsPartition, ListOffsetsTopic};
use klamm_wire::messages::list_offsets_response::{ListOffsetsPartitionResponse, ListOffsetsTopicResponse};
use klamm_wire::messages::{ListOffsetsRequest, ListOffsetsResponse, ResponseKind};

use super::list_offsets::unauthorized_topic;
use crate::components::BrokerComponents;

/// The replica id of a consumer.
const CONSUMER: i32 = -1;
/// The replica ID of a debugging tool, which may query a follower.
const DEBUGGING: i32 = -2;

/// Looks up offsets by segment modification time, and adds errors for the `unauthorized` topics.
pub(crate) fn handle(
    broker: &mut BrokerComponents,
    ctx: &mut Ctx<'_>,
    rc: RequestContext,
    request: ListOffsetsRequest,
    unauthorized: Vec<ListOffsetsTopic>,
) {
    let now_ms = ctx.wall.millis();
    let topics = request.topics.iter().map(|topic| {
        let partitions = topic.partitions.iter().map(|requested| {
            let name = TopicPartition { topic: topic.name.0.clone(), partition: requested.partition_index };
            let entry =
                ListOffsetsPartitionResponse::default().with_partition_index(requested.partition_index);
            match lookup(broker, request.replica_id.0, &name, requested, now_ms) {
                Ok(offsets) => entry.with_old_style_offsets(offsets),
                Err(rejection) => entry.with_error_code(ctx.reject(rc.reply_to, &rejection).code()),
            }
        });
        ListOffsetsTopicResponse::default()
            .with_partitions(partitions.collect())
            .with_name(topic.name.clone())
    });
    let topics = topics.chain(unauthorized.into_iter().map(|topic| unauthorized_topic(0, topic)));
    let response = ListOffsetsResponse::default().with_topics(topics.collect());
    ctx.reply(rc.reply_to, ResponseKind::ListOffsets(response));
}

fn lookup(
    broker: &BrokerComponents,
    replica_id: i32,
    name: &TopicPartition,
    requested: &ListOffsetsPartition,
    now_ms: i64,
) -> Result<Vec<i64>, Rejection> {
    let partition = broker.replica_manager.replica(&broker.services, name)?;
    if replica_id != DEBUGGING {
        partition.check_leader()?;
    }
    let log = partition.log.offsets();
    let segments = partition.log.segments();
    let last_segment_has_data = segments.last().is_some_and(|last| last.size > 0);
    let starts =
        segments.iter().map(|segment| (segment.base_offset.max(log.log_start_offset), segment.modified_ms));
    let mut offset_times: Vec<(i64, i64)> = starts.collect();
    offset_times.extend(last_segment_has_data.then_some((log.log_end_offset, now_ms)));
    match requested.timestamp {
        special_timestamp::LATEST => {}
        special_timestamp::EARLIEST => offset_times.truncate(1),
        time => offset_times
            .truncate(offset_times.iter().rposition(|(_, at)| *at <= time).map_or(0, |last| last + 1)),
    }
    let count = usize::try_from(requested.max_num_offsets).map_err(|_| {
        let reason =
            format!("the request's maximum number of offsets for {name} is {}", requested.max_num_offsets);
        Rejection::new(ErrorCode::UnknownServerError, reason)
    })?;
    let mut offsets: Vec<i64> = offset_times.iter().rev().take(count).map(|(offset, _)| *offset).collect();
    if replica_id == CONSUMER && offsets.first().is_some_and(|newest| *newest > log.high_watermark) {
        // For a consumer, offsets above the high watermark are replaced by the high watermark.
        offsets.retain(|offset| *offset <= log.high_watermark);
        offsets.insert(0, log.high_watermark);
    }
    Ok(offsets)
}
