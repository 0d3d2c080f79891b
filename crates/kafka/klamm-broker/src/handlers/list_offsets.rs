//! ListOffsets (key 2), versions 1–11; version 0 is in [`super::list_offsets_v0`]. Corresponds to
//! `ReplicaManager.fetchOffset` and `Partition.fetchOffsetForTimestamp`.
//!
//! * v2 isolation level · v4 leader epochs (KIP-320) · v5 OFFSET_NOT_AVAILABLE (KIP-207) · v7
//!   max timestamp (KIP-734)
//! * v8 earliest local (KIP-405) · v9 latest tiered (KIP-1005) · v10 timeout, used only by tiered
//!   storage
//! * v11 earliest pending upload (KIP-1023)
//!
//! Differences from Kafka: none known.

use klamm_common::{Ctx, LegacyBehavior, Rejection, RequestContext, TopicPartition};
use klamm_log::{ReadError, TimestampOffset, special_timestamp};
use klamm_metadata::{AclOperation, ResourceType};
use klamm_sorted::SortedSet;
use klamm_wire::legacy_errors::error_for_version;
use klamm_wire::messages::list_offsets_request::{ListOffsetsPartition, ListOffsetsTopic};
use klamm_wire::messages::list_offsets_response::{ListOffsetsPartitionResponse, ListOffsetsTopicResponse};
use klamm_wire::messages::{ListOffsetsRequest, ListOffsetsResponse, ResponseKind};
use klamm_wire::{ApiKey, ErrorCode};

use crate::auth_helper::{can_describe_topic, take_unauthorized};
use crate::components::BrokerComponents;
use crate::handlers::list_offsets_v0;
use crate::replication::rejections::read_failure;

/// The replica id of a consumer.
const CONSUMER: i32 = -1;
/// The replica ID of a debugging tool, which may query a follower.
const DEBUGGING: i32 = -2;

/// Looks up offsets by timestamp.
pub(crate) fn handle(
    broker: &mut BrokerComponents,
    ctx: &mut Ctx<'_>,
    rc: RequestContext,
    mut request: ListOffsetsRequest,
) {
    let authorizer = broker.services.authorizer(&rc);
    let unauthorized = take_unauthorized(&authorizer, &mut request.topics, |authorizer, topic| {
        can_describe_topic(authorizer, &topic.name)
    });
    for topic in &unauthorized {
        ctx.reject(
            rc.reply_to,
            &authorizer.rejection(AclOperation::Describe, ResourceType::Topic, &topic.name),
        );
    }
    if rc.api_version == 0 {
        return list_offsets_v0::handle(broker, ctx, rc, request, unauthorized);
    }
    let (mut seen, mut duplicates) = (SortedSet::new(), SortedSet::new());
    for topic in &request.topics {
        for partition in &topic.partitions {
            if !seen.insert((&topic.name, partition.partition_index)) {
                duplicates.insert((&topic.name, partition.partition_index));
            }
        }
    }
    let mut responded = SortedSet::new();
    let mut response = ListOffsetsResponse::default();
    for topic in &request.topics {
        let mut entry = ListOffsetsTopicResponse::default().with_name(topic.name.clone());
        for partition in &topic.partitions {
            // Kafka collects the results in a map, so a duplicate partition appears once.
            if !responded.insert((&topic.name, partition.partition_index)) {
                continue;
            }
            let name = TopicPartition { topic: topic.name.0.clone(), partition: partition.partition_index };
            let (timestamp, version) = (partition.timestamp, rc.api_version);
            let result = if duplicates.contains(&(&topic.name, partition.partition_index)) {
                Err(Rejection::new(
                    ErrorCode::InvalidRequest,
                    format!("the request lists {name} more than once"),
                ))
            } else if !is_supported(timestamp, version) {
                let reason =
                    format!("version {version} does not support the timestamp {timestamp} for {name}");
                Err(Rejection::new(ErrorCode::UnsupportedVersion, reason))
            } else {
                lookup(broker, ctx, &request, &name, partition)
            };
            let result = result.map_err(|rejection| {
                let code = error_for_version(rejection.code, ApiKey::ListOffsets, version);
                ctx.reject(rc.reply_to, &rejection.with_code(code))
            });
            entry.partitions.push(describe(rc.api_version, partition.partition_index, result));
        }
        response.topics.push(entry);
    }
    response.topics.extend(unauthorized.into_iter().map(|topic| unauthorized_topic(rc.api_version, topic)));
    ctx.reply(rc.reply_to, ResponseKind::ListOffsets(response));
}

/// Builds the result for a topic that the principal may not describe.
pub(super) fn unauthorized_topic(version: i16, topic: ListOffsetsTopic) -> ListOffsetsTopicResponse {
    let error = ErrorCode::TopicAuthorizationFailed;
    let partitions = topic.partitions.iter().map(|p| describe(version, p.partition_index, Err(error)));
    ListOffsetsTopicResponse::default().with_partitions(partitions.collect()).with_name(topic.name)
}

/// Whether this request version supports the (special) timestamp.
const fn is_supported(timestamp: i64, version: i16) -> bool {
    match timestamp {
        special_timestamp::LATEST | special_timestamp::EARLIEST => true,
        special_timestamp::MAX_TIMESTAMP => version >= 7,
        special_timestamp::EARLIEST_LOCAL => version >= 8,
        special_timestamp::LATEST_TIERED => version >= 9,
        special_timestamp::EARLIEST_PENDING_UPLOAD => version >= 11,
        timestamp => timestamp >= 0,
    }
}

fn lookup(
    broker: &mut BrokerComponents,
    ctx: &mut Ctx<'_>,
    request: &ListOffsetsRequest,
    name: &TopicPartition,
    requested: &ListOffsetsPartition,
) -> Result<Option<TimestampOffset>, Rejection> {
    let partition = broker.replica_manager.replica(&broker.services, name)?;
    partition.check_current_epoch(requested.current_leader_epoch)?;
    if request.replica_id.0 != DEBUGGING {
        partition.check_leader()?;
    }
    let offsets = partition.log.offsets();
    let from_client = request.replica_id.0 == CONSUMER;
    let last_fetchable = match (from_client, request.isolation_level) {
        (false, _) => offsets.log_end_offset,
        (true, 1) => offsets.last_stable_offset,
        (true, _) => offsets.high_watermark,
    };
    // A new leader's high watermark may be lower than the one that the previous leader exposed
    // (KIP-207).
    let epoch_start = partition.leader_state.as_ref().map_or(-1, |state| state.epoch_start_offset);
    let lagging = from_client
        && !partition.legacy.on(LegacyBehavior::NoOffsetGuard)
        && epoch_start > offsets.high_watermark;
    let not_available = || {
        let reason = format!(
            "the high watermark of {name} is {}, and has not reached offset {epoch_start}, where leader epoch {} starts",
            offsets.high_watermark, partition.leader_epoch
        );
        partition.rejection(ErrorCode::OffsetNotAvailable, reason)
    };
    if requested.timestamp == special_timestamp::LATEST {
        let leader_epoch = Some(partition.leader_epoch);
        let latest = TimestampOffset { timestamp: -1, offset: last_fetchable, leader_epoch };
        return if lagging { Err(not_available()) } else { Ok(Some(latest)) };
    }
    let is_earliest =
        matches!(requested.timestamp, special_timestamp::EARLIEST | special_timestamp::EARLIEST_LOCAL);
    match partition.log.fetch_offset_by_timestamp(&*broker.services.storage.disk, requested.timestamp) {
        Ok(found) if is_earliest => Ok(found),
        Ok(Some(found)) if found.offset < last_fetchable => Ok(Some(found)),
        Ok(_) if lagging => Err(not_available()),
        Ok(_) => Ok(None),
        Err(error) => {
            if let ReadError::Log(error) = &error {
                let dir = partition.dir;
                broker.replica_manager.on_log_failure(&mut broker.services, ctx, dir, error);
            }
            Err(read_failure(name, &error))
        }
    }
}

fn describe(
    version: i16,
    index: i32,
    result: Result<Option<TimestampOffset>, ErrorCode>,
) -> ListOffsetsPartitionResponse {
    let entry = ListOffsetsPartitionResponse::default().with_partition_index(index);
    match result {
        Ok(Some(found)) => {
            let epoch = found.leader_epoch.filter(|_| version >= 4).unwrap_or(-1);
            entry.with_timestamp(found.timestamp).with_offset(found.offset).with_leader_epoch(epoch)
        }
        Ok(None) => entry.with_timestamp(-1).with_offset(-1),
        Err(error) => entry.with_error_code(error.code()).with_timestamp(-1).with_offset(-1),
    }
}
