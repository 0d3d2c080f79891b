//! Validates a request for one share-partition, and computes its result and the record to write.
//! Does not modify any state.

use klamm_common::{Ctx, Rejection, uuid_text};
use klamm_wire::ErrorCode;

use super::config::ShareCoordinatorConfig;
use super::key::SharePartitionKey;
use super::records::Change;
use super::request::{ShareStateRequest, ShareStateResult};
use super::shard::{Entry, Shard};
use super::state::{ShareState, StateBatch, UNINITIALIZED_START_OFFSET, combine};
use crate::host::Host;
use crate::unknown_partition;

const NEGATIVE_PARTITION: &str = "The partition id cannot be a negative number.";
const NEGATIVE_LEADER_EPOCH: &str = "The leader epoch cannot be a negative number.";
const NEGATIVE_STATE_EPOCH: &str = "The state epoch cannot be a negative number.";
const READ_UNINITIALIZED: &str = "Read operation on uninitialized share partition not allowed.";
const WRITE_UNINITIALIZED: &str = "Write operation on uninitialized share partition not allowed.";
const INVALID_BATCH: &str = "A state batch has an invalid offset range.";
const FENCED_LEADER: &str = "The leader epoch in the request is older than the epoch on the broker.";

/// Checks that the leader epoch of a request is not older than the stored one.
fn check_leader_epoch(entry: &Entry, key: &SharePartitionKey, requested: i32) -> Result<(), Rejection> {
    if entry.leader_epoch <= requested {
        return Ok(());
    }
    let (key, known) = (key.coordinator_key(), entry.leader_epoch);
    let reason = format!("the request has leader epoch {requested}, and the state of {key} has {known}");
    Err(Rejection::new(ErrorCode::FencedLeaderEpoch, reason).with_message(FENCED_LEADER))
}

/// Checks that the state epoch of a request is not older than the stored one.
fn check_state_epoch(
    entry: Option<&Entry>,
    key: &SharePartitionKey,
    requested: i32,
) -> Result<(), Rejection> {
    let Some(known) = entry.and_then(|entry| entry.state_epoch).filter(|known| *known > requested) else {
        return Ok(());
    };
    let key = key.coordinator_key();
    let reason = format!("the request has state epoch {requested}, and the state of {key} has {known}");
    Err(Rejection::new(ErrorCode::FencedStateEpoch, reason).with_default_message())
}

impl Shard {
    /// Validates a request: its fields, its leader and state epochs, and that the partition exists.
    pub(super) fn validate(
        &self,
        host: &dyn Host,
        key: &SharePartitionKey,
        request: &ShareStateRequest,
    ) -> Result<(), Rejection> {
        let invalid =
            |message: &'static str| Err(Rejection::from_message(ErrorCode::InvalidRequest, message));
        if key.partition < 0 {
            return invalid(NEGATIVE_PARTITION);
        }
        let entry = self.entries.get(key);
        match request {
            ShareStateRequest::Initialize { state_epoch, .. } => {
                if *state_epoch < 0 {
                    return invalid(NEGATIVE_STATE_EPOCH);
                }
                check_state_epoch(entry, key, *state_epoch)?;
            }
            ShareStateRequest::Read { leader_epoch } => {
                if *leader_epoch < 0 {
                    return invalid(NEGATIVE_LEADER_EPOCH);
                }
                let Some(entry) = entry else { return invalid(READ_UNINITIALIZED) };
                check_leader_epoch(entry, key, *leader_epoch)?;
            }
            ShareStateRequest::Write { state_epoch, leader_epoch, batches, .. } => {
                if *leader_epoch < 0 {
                    return invalid(NEGATIVE_LEADER_EPOCH);
                }
                if *state_epoch < 0 {
                    return invalid(NEGATIVE_STATE_EPOCH);
                }
                let Some(entry) = entry else { return invalid(WRITE_UNINITIALIZED) };
                check_leader_epoch(entry, key, *leader_epoch)?;
                check_state_epoch(Some(entry), key, *state_epoch)?;
                if batches.iter().any(|batch| batch.first > batch.last || batch.last == i64::MAX) {
                    // Kafka fails here with an unexpected exception.
                    return Err(Rejection::from_message(ErrorCode::UnknownServerError, INVALID_BATCH));
                }
            }
            ShareStateRequest::Delete | ShareStateRequest::Summary => {}
        }
        let name = host.topic_name(key.topic_id);
        let topic = name.as_ref().and_then(|name| host.topic(name));
        if topic.is_none_or(|topic| topic.partitions <= key.partition) {
            let name = name.unwrap_or_else(|| uuid_text(key.topic_id));
            return Err(unknown_partition(&name, key.partition, topic).with_default_message());
        }
        Ok(())
    }

    /// Returns the change to write, if any, and the result for a valid request.
    pub(super) fn plan(
        &self,
        ctx: &Ctx<'_>,
        config: &ShareCoordinatorConfig,
        key: &SharePartitionKey,
        request: ShareStateRequest,
    ) -> (Option<Change>, ShareStateResult) {
        let entry = self.entries.get(key);
        let ok = ShareStateResult::ok(key.partition);
        match (request, entry) {
            (ShareStateRequest::Initialize { state_epoch, start_offset }, _) => {
                let now = ctx.wall.millis();
                let state = ShareState {
                    snapshot_epoch: entry.map_or(0, |entry| entry.state.snapshot_epoch.wrapping_add(1)),
                    state_epoch,
                    leader_epoch: 0,
                    start_offset,
                    delivery_complete_count: if start_offset == UNINITIALIZED_START_OFFSET { -1 } else { 0 },
                    create_timestamp: now,
                    write_timestamp: now,
                    batches: Vec::new(),
                };
                (Some(Change::Snapshot(state)), ok)
            }
            (ShareStateRequest::Read { leader_epoch }, Some(entry)) => {
                let state = &entry.state;
                let result = ShareStateResult {
                    state_epoch: state.state_epoch,
                    start_offset: state.start_offset,
                    batches: state.batches.clone(),
                    ..ok
                };
                let change = (entry.leader_epoch != leader_epoch).then(|| {
                    let complete = state.delivery_complete_count;
                    entry.next_change(ctx, config, leader_epoch, state.start_offset, complete, &[])
                });
                (change, result)
            }
            (
                ShareStateRequest::Write { start_offset, delivery_complete_count, batches, .. },
                Some(entry),
            ) => {
                let leader_epoch = entry.state.leader_epoch;
                (
                    Some(entry.next_change(
                        ctx,
                        config,
                        leader_epoch,
                        start_offset,
                        delivery_complete_count,
                        &batches,
                    )),
                    ok,
                )
            }
            (ShareStateRequest::Delete, Some(_)) => (Some(Change::Tombstone), ok),
            (ShareStateRequest::Summary, Some(entry)) => {
                let state = &entry.state;
                let result = ShareStateResult {
                    state_epoch: state.state_epoch,
                    leader_epoch: state.leader_epoch,
                    start_offset: state.start_offset,
                    delivery_complete_count: state.delivery_complete_count,
                    ..ok
                };
                (None, result)
            }
            (ShareStateRequest::Summary, None) => {
                (None, ShareStateResult { start_offset: UNINITIALIZED_START_OFFSET, ..ok })
            }
            (
                ShareStateRequest::Read { .. } | ShareStateRequest::Write { .. } | ShareStateRequest::Delete,
                None,
            ) => (None, ok),
        }
    }
}

impl Entry {
    /// Builds the next change: an update, or a snapshot after `updates_per_snapshot` updates.
    fn next_change(
        &self,
        ctx: &Ctx<'_>,
        config: &ShareCoordinatorConfig,
        leader_epoch: i32,
        start_offset: i64,
        complete: i32,
        batches: &[StateBatch],
    ) -> Change {
        let current = &self.state;
        let start = start_offset.max(current.start_offset);
        let delivery_complete_count = match start_offset.cmp(&current.start_offset) {
            std::cmp::Ordering::Less => current.delivery_complete_count,
            std::cmp::Ordering::Equal => complete.max(current.delivery_complete_count),
            std::cmp::Ordering::Greater => complete,
        };
        if self.updates < config.updates_per_snapshot {
            return Change::Update(ShareState {
                snapshot_epoch: current.snapshot_epoch,
                leader_epoch,
                start_offset: start,
                delivery_complete_count,
                batches: combine(&[], batches, start),
                ..ShareState::default()
            });
        }
        let now = ctx.wall.millis();
        Change::Snapshot(ShareState {
            snapshot_epoch: current.snapshot_epoch.wrapping_add(1),
            state_epoch: current.state_epoch,
            leader_epoch,
            start_offset: start,
            delivery_complete_count,
            create_timestamp: now,
            write_timestamp: now,
            batches: combine(&current.batches, batches, start),
        })
    }
}
