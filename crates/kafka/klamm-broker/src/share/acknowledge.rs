//! Acknowledgement, renewal, release and lock expiry of acquired records
//! (`SharePartition.acknowledge`, `releaseAcquiredRecords`, `releaseAcquisitionLockOnTimeout`).

use klamm_common::state::RecordState;
use klamm_common::{Rejection, Timestamp};
use klamm_wire::ErrorCode;

use super::acquire::OffsetRange;
use super::partition::{Limits, SharePartition};
use super::record_state::InFlightState;
use klamm_coordinator::share_coordinator::state::StateBatch;

/// A member's acknowledgement of a range of records (`ShareAcknowledgementBatch`).
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct Acknowledgement {
    /// The first offset.
    pub(crate) first: i64,
    /// The last offset.
    pub(crate) last: i64,
    /// One type for the whole range, or one per record: 0 is gap, 1 accept, 2 release, 3 reject,
    /// and [`RENEW`] renew.
    pub(crate) types: Vec<i8>,
}

/// The acknowledgement type that rejects a record as unprocessable.
const REJECT: i8 = 3;

/// The acknowledgement type that restarts a record's acquisition lock (`AcknowledgeType.RENEW`,
/// KIP-1222).
pub(crate) const RENEW: i8 = 4;

/// The accumulated effects of a list of acknowledgements.
#[derive(Debug, Default)]
struct Effects {
    /// The state changes to persist.
    changes: Vec<StateBatch>,
    /// The offset ranges whose locks were renewed. Adjacent ranges are merged.
    renewed: Vec<OffsetRange>,
}

impl Effects {
    fn renew(&mut self, first: i64, last: i64) {
        match self.renewed.last_mut() {
            Some(before) if before.1 + 1 == first => before.1 = last,
            _ => self.renewed.push((first, last)),
        }
    }
}

// Kafka's error messages.
const NOT_FOUND: &str = "Batch record not found. The request batch offsets are not found in the cache.";
const PAST_FIRST: &str = "Batch record not found. The first offset in request is past acquired records.";
const PAST_LAST: &str = "Batch record not found. The last offset in request is past acquired records.";
const INVALID_TYPE: &str = "Invalid acknowledge type.";
const BATCH_NOT_ACQUIRED: &str = "The batch cannot be acknowledged. The batch is not in the acquired state.";
const OFFSET_NOT_ACQUIRED: &str = "The offset cannot be acknowledged. The offset is not acquired.";
const TRANSITION_ONGOING: &str =
    "The record state is invalid. The acknowledgement of delivery could not be completed.";
const NOT_BATCH_OWNER: &str = "Member is not the owner of batch record";
const RENEWAL_DISABLED: &str = "Renewing acquisition locks is not enabled for the group.";
const NOT_OFFSET_OWNER: &str = "Member is not the owner of offset";
const INVALID_TRANSITION: &str = "Unable to acknowledge records for the batch";

/// Returns the rejection for a record whose state does not allow the member's acknowledgement.
#[cold]
fn invalid_state(offset: i64, state: &InFlightState, message: &'static str) -> Rejection {
    let reason = if state.has_ongoing_transition() {
        format!("an earlier change of offset {offset} is still being written")
    } else if state.state == RecordState::Acquired {
        format!("member {} has acquired offset {offset}", state.member)
    } else {
        format!("offset {offset} is in the state {}, and no member has its lock", state.state.name())
    };
    Rejection::new(ErrorCode::InvalidRecordState, reason).with_message(message)
}

#[cold]
fn invalid_types(ack: &Acknowledgement) -> Rejection {
    let reason = format!("the acknowledgement types for offsets {} to {} are invalid", ack.first, ack.last);
    Rejection::new(ErrorCode::InvalidRequest, reason).with_message(INVALID_TYPE)
}

impl SharePartition {
    /// Applies a member's acknowledgements. Returns the renewed ranges, which take effect
    /// immediately, and the state changes, which take effect once persisted. On error the changes
    /// are rolled back but earlier renewals remain, as in Kafka. The caller must then call
    /// [`SharePartition::complete_transitions`].
    pub(crate) fn acknowledge(
        &mut self,
        member: &str,
        acknowledgements: &[Acknowledgement],
        limits: Limits,
        now: Timestamp,
    ) -> (Vec<OffsetRange>, Result<Vec<StateBatch>, Rejection>) {
        let mut effects = Effects::default();
        let lock = limits.lock_from(now);
        let all = acknowledgements
            .iter()
            .try_for_each(|ack| self.acknowledge_one(member, ack, limits, lock, &mut effects));
        let Effects { changes, renewed } = effects;
        if !renewed.is_empty() {
            self.track_lock_expiry(lock);
        }
        if let Err(error) = all {
            self.complete_transitions(&changes, false, now);
            return (renewed, Err(error));
        }
        (renewed, Ok(changes))
    }

    fn acknowledge_one(
        &mut self,
        member: &str,
        ack: &Acknowledgement,
        limits: Limits,
        lock: Timestamp,
        effects: &mut Effects,
    ) -> Result<(), Rejection> {
        let is_known = |ack_type: &i8| *ack_type == RENEW || state_for(*ack_type).is_some();
        if !ack.types.iter().all(is_known) || ack.types.is_empty() {
            return Err(invalid_types(ack));
        }
        if ack.last < self.start_offset {
            return Ok(());
        }
        let start = self.start_offset;
        for first in self.batches_of(ack)? {
            let Some(batch) = self.batches.get_mut(&first) else { continue };
            if batch.last < start {
                continue;
            }
            if let Some(state) = batch.batch_state() {
                let offset = batch.first.max(ack.first);
                if state.member.is_empty() {
                    return Err(invalid_state(offset, state, BATCH_NOT_ACQUIRED));
                }
                if state.member.as_str() != member {
                    return Err(invalid_state(offset, state, NOT_BATCH_OWNER));
                }
                if state.has_ongoing_transition() {
                    return Err(invalid_state(offset, state, TRANSITION_ONGOING));
                }
                if state.state != RecordState::Acquired {
                    return Err(invalid_state(offset, state, BATCH_NOT_ACQUIRED));
                }
            }
            let start_inside = batch.first < start && batch.last >= start;
            if !batch.is_within(ack.first, ack.last) || ack.types.len() > 1 || start_inside {
                batch.split();
            }
            for (at, last, state) in batch.runs_mut() {
                if last < ack.first || last < start {
                    continue;
                }
                if at > ack.last {
                    break;
                }
                if state.state != RecordState::Acquired {
                    return Err(invalid_state(at, state, OFFSET_NOT_ACQUIRED));
                }
                if state.has_ongoing_transition() {
                    return Err(invalid_state(at, state, TRANSITION_ONGOING));
                }
                if state.member.as_str() != member {
                    return Err(invalid_state(at, state, NOT_OFFSET_OWNER));
                }
                let ack_type = match ack.types.as_slice() {
                    [all] => *all,
                    each => usize::try_from(at - ack.first)
                        .ok()
                        .and_then(|i| each.get(i))
                        .copied()
                        .ok_or_else(|| invalid_types(ack))?,
                };
                if ack_type == RENEW {
                    if !limits.renews {
                        let reason = "share.renew.acknowledge.enable is false, so it cannot renew a lock";
                        return Err(Rejection::new(ErrorCode::InvalidRecordState, reason)
                            .with_message(RENEWAL_DISABLED));
                    }
                    state.lock = Some(lock);
                    effects.renew(at, last);
                    continue;
                }
                let next = match state_for(ack_type).ok_or_else(|| invalid_types(ack))? {
                    RecordState::Archived if ack_type == REJECT && limits.dead_letters => {
                        RecordState::Archiving
                    }
                    next => next,
                };
                if !state.start_transition(next, limits) {
                    return Err(invalid_state(at, state, INVALID_TRANSITION));
                }
                push_change(&mut effects.changes, at, last, state);
            }
        }
        Ok(())
    }

    /// Returns the first offsets of the batches that contain the acknowledged records
    /// (`fetchSubMapForAcknowledgementBatch`).
    fn batches_of(&self, ack: &Acknowledgement) -> Result<Vec<i64>, Rejection> {
        let floor = |offset: i64| self.batches.range(..=offset).next_back().map(|(first, _)| *first);
        let start_inside = ack.first < self.start_offset && ack.last >= self.start_offset;
        let from = floor(ack.first).or_else(|| start_inside.then(|| floor(self.start_offset)).flatten());
        let not_in_flight = |code, message: &'static str| {
            let reason = format!(
                "not all offsets from {} to {} have been delivered and are in flight",
                ack.first, ack.last
            );
            Rejection::new(code, reason).with_message(message)
        };
        let Some(from) = from.filter(|from| *from <= ack.last) else {
            return Err(not_in_flight(ErrorCode::InvalidRecordState, NOT_FOUND));
        };
        let found = self.batches.range(from..=ack.last);
        let last = found.clone().next_back().map_or(i64::MIN, |(_, batch)| batch.last);
        if last < ack.first {
            return Err(not_in_flight(ErrorCode::InvalidRequest, PAST_FIRST));
        }
        if ack.last > last {
            return Err(not_in_flight(ErrorCode::InvalidRequest, PAST_LAST));
        }
        Ok(found.map(|(first, _)| *first).collect())
    }

    /// Releases all of a member's records. They become available, or are archived if they reached
    /// the delivery limit. Returns the changes to persist; the caller must then call
    /// [`SharePartition::complete_transitions`].
    pub(crate) fn release(&mut self, member: &str, limits: Limits) -> Vec<StateBatch> {
        let mut changes = Vec::new();
        let start = self.start_offset;
        for batch in self.batches.values_mut() {
            let is_acquired = batch.batch_state().is_some_and(|state| state.is_acquired_by(member));
            if is_acquired && batch.first < start && batch.last >= start {
                batch.split();
            }
            for (first, last, state) in batch.runs_mut() {
                if !state.is_acquired_by(member) {
                    continue;
                }
                let next = if last < start { RecordState::Archived } else { RecordState::Available };
                if state.start_transition(next, limits) {
                    push_change(&mut changes, first, last, state);
                }
            }
        }
        changes
    }

    /// Releases the records whose acquisition lock has expired. Returns the changes to persist,
    /// which are already in effect.
    pub(crate) fn expire(&mut self, limits: Limits, now: Timestamp) -> Vec<StateBatch> {
        let mut changes = Vec::new();
        if self.first_lock_expiry.is_none_or(|lock| lock > now) {
            return changes;
        }
        let start = self.start_offset;
        for batch in self.batches.values_mut() {
            let is_expired = |lock: Option<Timestamp>| lock.is_some_and(|lock| lock <= now);
            if batch.batch_state().is_some_and(|state| is_expired(state.lock))
                && batch.first < start
                && batch.last >= start
            {
                batch.split();
            }
            for (first, last, state) in batch.runs_mut() {
                if !is_expired(state.lock) || state.state != RecordState::Acquired {
                    continue;
                }
                let next = if last < start { RecordState::Archived } else { RecordState::Available };
                if state.transition(next, limits) {
                    push_change(&mut changes, first, last, state);
                    self.find_next_fetch_offset |= state.state == RecordState::Available;
                }
            }
        }
        self.recompute_lock_expiry();
        // A record with a transition being persisted keeps its lock, and is resolved when the write
        // completes.
        self.first_lock_expiry =
            self.first_lock_expiry.filter(|lock| *lock > now).or_else(|| self.first_lock_after(now));
        changes
    }

    fn first_lock_after(&self, now: Timestamp) -> Option<Timestamp> {
        let runs = self.batches.values().flat_map(|batch| batch.runs());
        runs.filter_map(|(.., state)| state.lock).filter(|lock| *lock > now).min()
    }

    /// Commits or rolls back the transitions after their write. Returns `true` if the start offset
    /// advanced.
    pub(crate) fn complete_transitions(
        &mut self,
        changes: &[StateBatch],
        written: bool,
        now: Timestamp,
    ) -> bool {
        for change in changes {
            let from = self.batches.range(..=change.first).next_back().map_or(change.first, |(at, _)| *at);
            for batch in self.batches.range_mut(from..=change.last.max(from)).map(|(_, batch)| batch) {
                for (first, last, state) in batch.runs_mut() {
                    if last < change.first || first > change.last {
                        continue;
                    }
                    state.complete_transition(written, now);
                    self.find_next_fetch_offset |= state.state == RecordState::Available;
                    if let Some(lock) = state.lock {
                        self.first_lock_expiry =
                            Some(self.first_lock_expiry.map_or(lock, |known| known.min(lock)));
                    }
                }
            }
        }
        written && self.drop_terminal()
    }

    /// Called when the changes from lock expiry have been persisted. Returns `true` if the start
    /// offset advanced.
    pub(crate) fn on_expiry_persisted(&mut self) -> bool {
        self.drop_terminal()
    }
}

/// Returns the record state for an acknowledgement type. [`RENEW`] does not change the state.
const fn state_for(ack_type: i8) -> Option<RecordState> {
    Some(match ack_type {
        0 | REJECT => RecordState::Archived,
        1 => RecordState::Acknowledged,
        2 => RecordState::Available,
        _ => return None,
    })
}

/// Adds a state change, merging it with an adjacent equal one.
fn push_change(changes: &mut Vec<StateBatch>, first: i64, last: i64, state: &InFlightState) {
    let next = StateBatch { first, last, state: state.state.id(), count: state.deliveries };
    match changes.last_mut() {
        Some(before)
            if before.last + 1 == first && (before.state, before.count) == (next.state, next.count) =>
        {
            before.last = last;
        }
        _ => changes.push(next),
    }
}
