//! One share group's state for one partition (`SharePartition`): which records are in flight, which
//! member has acquired them, and until when.
//!
//! This module has no access to the broker, log or clock. Times and log contents are arguments, and
//! the changes to persist are returned. Records before `start_offset` are complete, and those after
//! `end_offset` have never been delivered.

use std::time::Duration;

use klamm_common::Timestamp;
use klamm_common::state::RecordState;
use klamm_sorted::SortedMap;
use klamm_wire::StrBytes;

use super::batch::InFlightBatch;
use super::record_state::InFlightState;
use klamm_coordinator::share_coordinator::request::ShareStateRequest;
use klamm_coordinator::share_coordinator::state::StateBatch;

/// The maximum number of offsets that a share-partition's stored state may span.
const MAX_STORED_SPAN: i64 = 1 << 24;

/// The limits from a group's configuration.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) struct Limits {
    /// `share.partition.max.record.locks`
    pub(crate) max_in_flight: i32,
    /// `share.delivery.count.limit`
    pub(crate) max_deliveries: i16,
    /// `share.record.lock.duration.ms`
    pub(crate) lock_ms: u64,
    /// `share.renew.acknowledge.enable`
    pub(crate) renews: bool,
    /// Whether the group has a dead-letter queue: `errors.deadletterqueue.topic.name` is set, and
    /// `share.version` is 2 or more.
    pub(crate) dead_letters: bool,
}

impl Limits {
    /// Returns the expiry time of a lock acquired at `now`.
    pub(super) fn lock_from(&self, now: Timestamp) -> Timestamp {
        now + Duration::from_millis(self.lock_ms)
    }
}

/// The initialization state of a share-partition.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum PartitionState {
    /// The stored state is being read.
    Initializing,
    /// Ready for fetches and acknowledgements.
    Active,
}

/// The window of gaps between stored state batches. Records in a gap were never delivered, or their
/// delivery was not persisted.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) struct GapWindow {
    /// The end offset when the state was read. There are no gaps beyond it.
    pub(super) end_offset: i64,
    /// The start offset of the first gap.
    pub(super) start: i64,
}

#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct SharePartition {
    /// The leader epoch in which this broker leads the partition.
    pub(crate) leader_epoch: i32,
    /// The epoch of the group's state for this partition.
    pub(crate) state_epoch: i32,
    pub(crate) state: PartitionState,
    /// The first offset that is not complete.
    pub(crate) start_offset: i64,
    /// The last offset that was delivered, or the start offset if none was.
    pub(crate) end_offset: i64,
    /// The in-flight batches, by first offset.
    pub(super) batches: SortedMap<i64, InFlightBatch>,
    /// Whether a record before the end offset may be available.
    pub(super) find_next_fetch_offset: bool,
    /// Gaps in the state that was loaded.
    pub(super) gaps: Option<GapWindow>,
    /// A lower bound on the next acquisition lock expiry.
    pub(super) first_lock_expiry: Option<Timestamp>,
}

impl SharePartition {
    /// Creates a share-partition whose state has not been loaded yet.
    pub(crate) const fn new(leader_epoch: i32) -> Self {
        Self {
            leader_epoch,
            state_epoch: 0,
            state: PartitionState::Initializing,
            start_offset: 0,
            end_offset: 0,
            batches: SortedMap::new(),
            find_next_fetch_offset: false,
            gaps: None,
            first_lock_expiry: None,
        }
    }

    /// Initializes from the stored state. Returns `false` if that is inconsistent. An archiving
    /// record is treated as rejected if it was delivered fewer than `max_deliveries` times.
    pub(crate) fn load(
        &mut self,
        state_epoch: i32,
        start_offset: i64,
        stored: &[StateBatch],
        max_deliveries: i16,
    ) -> bool {
        let mut gap_start = None;
        let mut expected = start_offset;
        let mut batches = SortedMap::new();
        for batch in stored {
            let sane = batch.first >= expected
                && batch.last >= batch.first
                && batch.last - start_offset < MAX_STORED_SPAN
                && start_offset >= 0;
            let Some(state) = RecordState::from_id(batch.state).filter(|_| sane) else { return false };
            // Acquisitions do not survive a reload.
            let state = if state == RecordState::Acquired { RecordState::Available } else { state };
            if batch.first > expected {
                gap_start = gap_start.or(Some(expected));
            }
            expected = batch.last + 1;
            let mut in_flight = InFlightState::new(state, batch.count, StrBytes::default(), None);
            in_flight.rejected = state == RecordState::Archiving && batch.count < max_deliveries;
            batches.insert(batch.first, InFlightBatch::new(batch.first, batch.last, in_flight));
        }
        self.state_epoch = state_epoch;
        self.start_offset = start_offset;
        self.end_offset = batches.last_key_value().map_or(start_offset, |(_, batch)| batch.last);
        self.find_next_fetch_offset = !batches.is_empty();
        self.gaps = gap_start.map(|start| GapWindow { end_offset: self.end_offset, start });
        self.batches = batches;
        self.state = PartitionState::Active;
        self.drop_terminal();
        true
    }

    pub(crate) fn is_active(&self) -> bool {
        self.state == PartitionState::Active
    }

    /// Returns the offset at which the next fetch reads (`nextFetchOffset`).
    pub(crate) fn next_fetch_offset(&mut self) -> i64 {
        let is_empty = self.batches.last_key_value().is_none_or(|(_, batch)| self.start_offset > batch.last);
        if is_empty {
            self.find_next_fetch_offset = false;
            return self.end_offset;
        }
        if !self.find_next_fetch_offset {
            return self.end_offset + 1;
        }
        let mut gap = self.active_gap();
        for batch in self.batches.values() {
            if let Some(start) = gap {
                if batch.first > start {
                    return start;
                }
                gap = Some(start.max(batch.last + 1));
            }
            let free = batch.runs().into_iter().find(|(_, _, state)| state.is_acquirable());
            if let Some((first, ..)) = free {
                return first;
            }
        }
        self.find_next_fetch_offset = false;
        self.end_offset + 1
    }

    /// Whether a fetch may acquire any records (`canAcquireRecords`).
    pub(crate) fn can_acquire(&mut self, limits: Limits) -> bool {
        self.next_fetch_offset() != self.end_offset + 1 || self.in_flight() < i64::from(limits.max_in_flight)
    }

    /// Returns the number of offsets from the start offset to the end offset.
    pub(crate) fn in_flight(&self) -> i64 {
        if self.batches.is_empty() { 0 } else { self.end_offset - self.start_offset + 1 }
    }

    /// Returns the number of complete records from the start offset onwards
    /// (`deliveryCompleteCount`, KIP-1226). This includes transitions that are still being
    /// persisted, since the state written with the count includes them too.
    pub(crate) fn delivery_complete_count(&self) -> i32 {
        let done =
            self.batches.values().map(|batch| batch.terminal_count_from(self.start_offset)).sum::<usize>();
        i32::try_from(done).unwrap_or(i32::MAX)
    }

    /// Builds the share coordinator write for `changes`.
    pub(super) fn write_operation(&self, changes: &[StateBatch]) -> ShareStateRequest {
        ShareStateRequest::Write {
            state_epoch: self.state_epoch,
            leader_epoch: self.leader_epoch,
            start_offset: self.start_offset,
            delivery_complete_count: self.delivery_complete_count(),
            batches: changes.to_vec(),
        }
    }

    /// Returns the time at which to call [`SharePartition::expire`].
    pub(crate) const fn first_lock_expiry(&self) -> Option<Timestamp> {
        self.first_lock_expiry
    }

    /// Returns the start of the first gap, if the gap window is still active.
    pub(super) fn active_gap(&self) -> Option<i64> {
        self.gaps.filter(|gaps| gaps.end_offset == self.end_offset).map(|gaps| gaps.start)
    }

    /// Advances the gap window to `offset`, after the records before it were acquired.
    pub(super) fn advance_gap(&mut self, offset: i64) {
        if let Some(gaps) = &mut self.gaps {
            if gaps.end_offset == self.end_offset && offset <= gaps.end_offset {
                gaps.start = offset;
            } else {
                self.gaps = None;
            }
        }
    }

    /// Advances the start offset to a new log start offset. Earlier records can no longer be
    /// delivered (`updateCacheAndOffsets`).
    pub(crate) fn advance_start_offset(&mut self, log_start: i64) {
        if log_start <= self.start_offset {
            return;
        }
        if self.batches.is_empty() {
            self.start_offset = log_start;
            self.end_offset = log_start;
            return;
        }
        if self.archive(self.start_offset, log_start, RecordState::Available) {
            self.find_next_fetch_offset = true;
        }
        self.start_offset = log_start;
        self.end_offset = self.end_offset.max(log_start);
    }

    /// Archives the records in `first..end` that are in state `from`. Returns `true` if there were
    /// any.
    pub(super) fn archive(&mut self, first: i64, end: i64, from: RecordState) -> bool {
        let mut any = false;
        for batch in self.batches.range_mut(..end).map(|(_, batch)| batch) {
            if batch.last < first {
                continue;
            }
            if !batch.is_within(first, end - 1) {
                if batch.batch_state().is_some_and(|state| state.state != from) {
                    continue;
                }
                batch.split();
            }
            for (at, _, state) in batch.runs_mut() {
                if at >= first && at < end && state.state == from {
                    state.archive();
                    any = true;
                }
            }
        }
        any
    }

    /// Advances the start offset past complete records and drops them from the cache
    /// (`maybeUpdateCachedStateAndOffsets`). Returns `true` if it advanced.
    pub(super) fn drop_terminal(&mut self) -> bool {
        if !self.can_move_start() {
            return false;
        }
        let Some(last_complete_offset) = self.last_complete_offset() else { return false };
        let Some(last) = self.batches.last_key_value().map(|(_, batch)| batch.last) else { return false };
        if last_complete_offset == last {
            self.start_offset = last + 1;
            self.end_offset = last + 1;
            self.batches.clear();
            self.gaps = None;
            return true;
        }
        let Some((first, batch)) = self.batches.range(..=last_complete_offset).next_back() else {
            return false;
        };
        let (first, is_batch_end) = (*first, batch.last == last_complete_offset);
        let keep_from = if is_batch_end {
            let next = self
                .batches
                .range(last_complete_offset + 1..)
                .next()
                .map_or(last_complete_offset + 1, |(next, _)| *next);
            self.start_offset = self.start_offset.max(next);
            if let Some(gap) = self.active_gap() {
                self.start_offset = self.start_offset.min(gap);
            }
            next
        } else {
            self.start_offset = self.start_offset.max(last_complete_offset + 1);
            first
        };
        self.batches = self.batches.split_off(&keep_from);
        true
    }

    fn can_move_start(&self) -> bool {
        let Some((_, batch)) = self.batches.range(..=self.start_offset).next_back() else { return false };
        batch
            .at(self.start_offset.min(batch.last))
            .is_some_and(|state| !state.has_ongoing_transition() && state.state.is_terminal())
    }

    /// Returns the last offset of the initial run of complete records
    /// (`findLastOffsetAcknowledged`).
    fn last_complete_offset(&self) -> Option<i64> {
        let mut done = None;
        for batch in self.batches.values() {
            if self.active_gap().is_some_and(|gap| batch.last >= gap) {
                return done;
            }
            for (_, last, state) in batch.runs() {
                if state.has_ongoing_transition() || !state.state.is_terminal() {
                    return done;
                }
                done = Some(last);
            }
        }
        done
    }

    /// Returns the state of every in-flight record, for tests.
    #[cfg(test)]
    pub(crate) fn states(&self) -> SortedMap<i64, InFlightState> {
        let runs = self.batches.values().flat_map(InFlightBatch::runs);
        runs.flat_map(|(first, last, state)| (first..=last).map(move |at| (at, state.clone()))).collect()
    }

    /// Recomputes the earliest lock expiry.
    pub(super) fn recompute_lock_expiry(&mut self) {
        self.first_lock_expiry = self.batches.values().filter_map(InFlightBatch::first_lock_expiry).min();
    }

    /// Records that a lock expires at `lock`.
    pub(super) fn track_lock_expiry(&mut self, lock: Timestamp) {
        self.first_lock_expiry = Some(self.first_lock_expiry.map_or(lock, |first| first.min(lock)));
    }
}
