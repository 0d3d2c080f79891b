//! Acknowledgement, renewal, release and lock expiry of acquired records
//! (`SharePartition.acknowledge`, `releaseAcquiredRecords`, `releaseAcquisitionLockOnTimeout`).

use klamm_common::Timestamp;
use klamm_common::state::RecordState;
use klamm_wire::ErrorCode;

use super::acquire::OffsetRange;
use super::partition::{AcknowledgeError, Limits, SharePartition};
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

const NOT_FOUND: AcknowledgeError =
    invalid_state("Batch record not found. The request batch offsets are not found in the cache.");
const PAST_FIRST: AcknowledgeError =
    invalid_request("Batch record not found. The first offset in request is past acquired records.");
const PAST_LAST: AcknowledgeError =
    invalid_request("Batch record not found. The last offset in request is past acquired records.");
const INVALID_TYPE: AcknowledgeError = invalid_request("Invalid acknowledge type.");
const BATCH_NOT_ACQUIRED: AcknowledgeError =
    invalid_state("The batch cannot be acknowledged. The batch is not in the acquired state.");
const OFFSET_NOT_ACQUIRED: AcknowledgeError =
    invalid_state("The offset cannot be acknowledged. The offset is not acquired.");
const TRANSITION_ONGOING: AcknowledgeError =
    invalid_state("The record state is invalid. The acknowledgement of delivery could not be completed.");
const NOT_BATCH_OWNER: AcknowledgeError = invalid_state("Member is not the owner of batch record");
const RENEWAL_DISABLED: AcknowledgeError =
    invalid_state("Renewing acquisition locks is not enabled for the group.");
const NOT_OFFSET_OWNER: AcknowledgeError = invalid_state("Member is not the owner of offset");

const fn invalid_state(message: &'static str) -> AcknowledgeError {
    AcknowledgeError { error: ErrorCode::InvalidRecordState, message }
}

const fn invalid_request(message: &'static str) -> AcknowledgeError {
    AcknowledgeError { error: ErrorCode::InvalidRequest, message }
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
    ) -> (Vec<OffsetRange>, Result<Vec<StateBatch>, AcknowledgeError>) {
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
    ) -> Result<(), AcknowledgeError> {
        let is_known = |ack_type: &i8| *ack_type == RENEW || state_for(*ack_type).is_some();
        if !ack.types.iter().all(is_known) || ack.types.is_empty() {
            return Err(INVALID_TYPE);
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
                if state.member.is_empty() {
                    return Err(BATCH_NOT_ACQUIRED);
                }
                if state.member.as_str() != member {
                    return Err(NOT_BATCH_OWNER);
                }
                if state.has_ongoing_transition() {
                    return Err(TRANSITION_ONGOING);
                }
                if state.state != RecordState::Acquired {
                    return Err(BATCH_NOT_ACQUIRED);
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
                    return Err(OFFSET_NOT_ACQUIRED);
                }
                if state.has_ongoing_transition() {
                    return Err(TRANSITION_ONGOING);
                }
                if state.member.as_str() != member {
                    return Err(NOT_OFFSET_OWNER);
                }
                let ack_type = match ack.types.as_slice() {
                    [all] => *all,
                    each => usize::try_from(at - ack.first)
                        .ok()
                        .and_then(|i| each.get(i))
                        .copied()
                        .ok_or(INVALID_TYPE)?,
                };
                if ack_type == RENEW {
                    if !limits.renews {
                        return Err(RENEWAL_DISABLED);
                    }
                    state.lock = Some(lock);
                    effects.renew(at, last);
                    continue;
                }
                let next = match state_for(ack_type).ok_or(INVALID_TYPE)? {
                    RecordState::Archived if ack_type == REJECT && limits.dead_letters => {
                        RecordState::Archiving
                    }
                    next => next,
                };
                if !state.start_transition(next, limits) {
                    return Err(invalid_state("Unable to acknowledge records for the batch"));
                }
                push_change(&mut effects.changes, at, last, state);
            }
        }
        Ok(())
    }

    /// Returns the first offsets of the batches that contain the acknowledged records
    /// (`fetchSubMapForAcknowledgementBatch`).
    fn batches_of(&self, ack: &Acknowledgement) -> Result<Vec<i64>, AcknowledgeError> {
        let floor = |offset: i64| self.batches.range(..=offset).next_back().map(|(first, _)| *first);
        let start_inside = ack.first < self.start_offset && ack.last >= self.start_offset;
        let from = floor(ack.first).or_else(|| start_inside.then(|| floor(self.start_offset)).flatten());
        let from = from.ok_or(NOT_FOUND)?;
        if from > ack.last {
            return Err(NOT_FOUND);
        }
        let found = self.batches.range(from..=ack.last);
        let last = found.clone().next_back().map_or(i64::MIN, |(_, batch)| batch.last);
        if last < ack.first {
            return Err(PAST_FIRST);
        }
        if ack.last > last {
            return Err(PAST_LAST);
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
