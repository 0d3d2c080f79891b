//! The reasons for expired acquisition locks, archived records and errors of the share coordinator.

use klamm_common::config::{group_resource as own, share};
use klamm_common::state::RecordState;
use klamm_common::{Blocker, Ctx, Rejection, Removed, TopicPartition};
use klamm_coordinator::host::SHARE_GROUP_STATE_TOPIC;
use klamm_coordinator::share_coordinator::key::SharePartitionKey;
use klamm_coordinator::share_coordinator::request::ShareStateResult;
use klamm_coordinator::share_coordinator::state::StateBatch;
use klamm_wire::{ErrorCode, StrBytes};

use super::config::{ShareConfig, applied_key};
use super::manager::trace_name;
use crate::services::BrokerServices;

/// States why the acquisition locks of these records have ended.
#[cold]
pub(super) fn report_expired_locks(
    services: &BrokerServices,
    ctx: &mut Ctx<'_>,
    key: &SharePartitionKey,
    changes: &[StateBatch],
    lock_ms: u64,
) {
    let setting = applied_key(
        &services.image().configs,
        &key.group,
        own::SHARE_RECORD_LOCK_DURATION_MS,
        share::GROUP_SHARE_RECORD_LOCK_DURATION_MS,
    );
    let reason =
        format!("no member acknowledged {} in time, and {setting} is {lock_ms}", describe_offsets(changes));
    ctx.report_removal(
        Removed::ShareLocks { group: key.group.clone(), partition: trace_name(services, key) },
        reason,
    );
}

/// States why the records among `changes` that have reached the delivery limit are archived.
pub(super) fn report_delivery_limit(
    services: &BrokerServices,
    ctx: &mut Ctx<'_>,
    config: &ShareConfig,
    key: &SharePartitionKey,
    changes: &[StateBatch],
) {
    let is_archived = |change: &&StateBatch| {
        matches!(RecordState::from_id(change.state), Some(RecordState::Archived | RecordState::Archiving))
    };
    let mut archived: Vec<StateBatch> = changes.iter().filter(is_archived).cloned().collect();
    if archived.is_empty() {
        return;
    }
    let limit = config.limits(services.image(), &key.group).max_deliveries;
    archived.retain(|change| change.count >= limit);
    let Some(deliveries) = archived.first().map(|change| change.count) else { return };
    let setting = applied_key(
        &services.image().configs,
        &key.group,
        own::SHARE_DELIVERY_COUNT_LIMIT,
        share::GROUP_SHARE_DELIVERY_COUNT_LIMIT,
    );
    let reason = format!(
        "no member accepted {} in {deliveries} deliveries, and {setting} is {limit}",
        describe_offsets(&archived)
    );
    ctx.report_removal(
        Removed::ShareRecords { group: key.group.clone(), partition: trace_name(services, key) },
        reason,
    );
}

/// Describes the offsets of some state changes, which are in ascending order.
fn describe_offsets(changes: &[StateBatch]) -> String {
    let first = changes.first().map_or(-1, |change| change.first);
    let last = changes.last().map_or(-1, |change| change.last);
    match changes.iter().map(|change| change.last - change.first + 1).sum::<i64>() {
        1 => format!("offset {first}"),
        count => format!("{count} records from offset {first} to {last}"),
    }
}

/// Adds the member and the partition to the rejection of an acknowledgement.
#[cold]
pub(super) fn failed_acknowledgement(
    services: &BrokerServices,
    key: &SharePartitionKey,
    member: &StrBytes,
    rejection: Rejection,
) -> Rejection {
    let (group, partition) = (key.group.clone(), trace_name(services, key));
    let rejection = rejection.in_context(format_args!(
        "member {member} of group {group} cannot acknowledge records of {partition}"
    ));
    if rejection.code != ErrorCode::InvalidRecordState {
        return rejection;
    }
    rejection.blocked_by(Blocker::Removal(Removed::ShareLocks { group, partition }))
}

/// Returns the rejection for a member whose share-partition's state could not be `accessed`, which
/// is `read` or `written`. Returns `None` if the share coordinator has succeeded.
pub(super) fn state_failure(
    services: &BrokerServices,
    key: &SharePartitionKey,
    accessed: &str,
    result: &ShareStateResult,
) -> Option<Rejection> {
    // `SharePartition.fetchPersisterError`
    let code = match result.error {
        ErrorCode::None => return None,
        ErrorCode::NotCoordinator
        | ErrorCode::CoordinatorNotAvailable
        | ErrorCode::CoordinatorLoadInProgress => ErrorCode::CoordinatorNotAvailable,
        ErrorCode::FencedLeaderEpoch | ErrorCode::FencedStateEpoch => ErrorCode::NotLeaderOrFollower,
        ErrorCode::GroupIdNotFound | ErrorCode::UnknownTopicOrPartition => result.error,
        _ => ErrorCode::UnknownServerError,
    };
    let reason = format!(
        "the state of group {} for {} could not be {accessed}, because of {}: {}",
        key.group,
        trace_name(services, key),
        result.error,
        result.message.as_deref().unwrap_or_default().trim_end_matches('.')
    );
    let partitions = services.metadata().partition_count(SHARE_GROUP_STATE_TOPIC).unwrap_or(1);
    let topic = StrBytes::from_static_str(SHARE_GROUP_STATE_TOPIC);
    let coordinator = TopicPartition::new(topic, key.coordinator_partition(partitions));
    Some(Rejection::new(code, reason).blocked_by(Blocker::Partition(coordinator)))
}
