//! Acquires records for a member (`SharePartition.acquire`).

use std::collections::VecDeque;

use klamm_common::Timestamp;
use klamm_common::state::RecordState;
use klamm_wire::StrBytes;

use super::batch::InFlightBatch;
use super::partition::{Limits, SharePartition};
use super::record_state::InFlightState;

/// The lowest delivery count at which delivery throttling can start.
const MIN_THROTTLE_DELIVERIES: i16 = 2;

/// An inclusive range of offsets.
pub(crate) type OffsetRange = (i64, i64);

/// A member's request to acquire records that were read from the log.
#[derive(Debug, Clone, Copy)]
pub(crate) struct Acquisition<'a> {
    pub(crate) member: &'a StrBytes,
    /// The approximate number of records per acquired batch.
    pub(crate) batch_size: i32,
    /// The approximate maximum number of records. Log batches are not split unless
    /// [`Acquisition::strict`] is set.
    pub(crate) max_records: i32,
    /// Whether `max_records` is a hard limit (`ShareAcquireMode.RECORD_LIMIT`, KIP-1206).
    pub(crate) strict: bool,
    /// The offset at which the log was read.
    pub(crate) fetch_offset: i64,
    /// The log batches that were read.
    pub(crate) log: &'a [OffsetRange],
    /// The batches that belong to aborted transactions and must be filtered out.
    pub(crate) aborted: &'a [OffsetRange],
}

/// A range of records acquired by a member.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) struct Acquired {
    /// The first offset.
    pub(crate) first: i64,
    /// The last offset.
    pub(crate) last: i64,
    /// The delivery count, including this delivery.
    pub(crate) deliveries: i16,
}

impl Acquired {
    const fn len(self) -> i64 {
        self.last - self.first + 1
    }
}

/// Returns the total number of records in the ranges.
pub(crate) fn count(acquired: &[Acquired]) -> i64 {
    acquired.iter().map(|a| a.len()).sum()
}

impl SharePartition {
    /// Acquires records for a member, for the duration of the acquisition lock.
    pub(crate) fn acquire(
        &mut self,
        request: &Acquisition<'_>,
        limits: Limits,
        now: Timestamp,
    ) -> Vec<Acquired> {
        let (Some(first_read), Some(last_read)) = (request.log.first(), request.log.last()) else {
            return Vec::new();
        };
        if !self.is_active() || last_read.1 < self.start_offset {
            return Vec::new();
        }
        let (last, max) = self.bounds(request, last_read.1, limits);
        if max <= 0 {
            return Vec::new();
        }
        let lock = limits.lock_from(now);
        let read_from = first_read.0;
        self.archive_stale(request.fetch_offset, read_from);
        let mut base_offset = read_from;
        match self.batches.range(..=base_offset).next_back() {
            None => base_offset = base_offset.max(self.start_offset),
            Some((first, batch)) if batch.last >= base_offset => base_offset = *first,
            Some(_) => {}
        }
        let from = read_from.min(base_offset);
        let known: Vec<i64> = if from <= last {
            self.batches.range(from..=last).map(|(at, _)| *at).collect()
        } else {
            Vec::new()
        };
        let mut acquired = Vec::new();
        if known.is_empty() {
            self.acquire_new(request, (base_offset, last), max, lock, &mut acquired);
        } else {
            self.acquire_cached(
                request,
                &known,
                (read_from, base_offset, last),
                max,
                limits,
                lock,
                &mut acquired,
            );
        }
        if acquired.is_empty() || request.aborted.is_empty() {
            return acquired;
        }
        self.filter_aborted(request.aborted, acquired)
    }

    /// Returns the last offset and the maximum number of records to acquire
    /// (`lastOffsetAndMaxRecordsToAcquire`).
    fn bounds(&self, request: &Acquisition<'_>, last_read: i64, limits: Limits) -> OffsetRange {
        let max = i64::from(request.max_records);
        let room = i64::from(limits.max_in_flight) - self.in_flight();
        if max.min(room) > 0 || request.fetch_offset > self.end_offset {
            return (last_read, max.min(room));
        }
        // The in-flight limit is reached, but these records are already within the in-flight range.
        (last_read.min(self.end_offset), max.min(self.end_offset - request.fetch_offset + 1))
    }

    /// Archives records at the fetch offset that are no longer in the log.
    fn archive_stale(&mut self, fetch_offset: i64, read_from: i64) {
        if fetch_offset < read_from && self.archive(fetch_offset, read_from, RecordState::Available) {
            self.find_next_fetch_offset = true;
        }
    }

    #[expect(clippy::too_many_arguments, reason = "the bounds of one acquisition are passed separately")]
    fn acquire_cached(
        &mut self,
        request: &Acquisition<'_>,
        known: &[i64],
        (read_from, base_offset, last): (i64, i64, i64),
        mut max: i64,
        limits: Limits,
        lock: Timestamp,
        acquired: &mut Vec<Acquired>,
    ) {
        let mut gap_start = base_offset;
        let mut known_end = base_offset;
        for first in known {
            let taken = count(acquired);
            if taken >= max {
                break;
            }
            let Some(batch_last) = self.batches.get(first).map(|batch| batch.last) else { continue };
            known_end = known_end.max(batch_last);
            if self.active_gap().is_some() {
                if gap_start < *first {
                    self.acquire_new(request, (gap_start, first - 1), max - taken, lock, acquired);
                }
                gap_start = batch_last + 1;
                if count(acquired) >= max {
                    break;
                }
            }
            let Some(batch) = self.batches.get_mut(first) else { continue };
            let throttled = is_throttled(batch, (read_from, last), limits.max_deliveries);
            if throttled && !acquired.is_empty() {
                max = 0;
                break;
            }
            if batch.batch_state().is_some_and(|state| !state.is_acquirable()) {
                continue;
            }
            let remaining = max - count(acquired);
            let too_many = request.strict && batch.len() > remaining;
            if !batch.is_within(read_from, last) || throttled || too_many || batch.batch_state().is_none() {
                let before = acquired.len();
                let at_most = request.strict.then_some(remaining);
                acquire_per_offset(batch, request.member, (read_from, last), at_most, limits, lock, acquired);
                self.track_lock_expiry(lock);
                if throttled && acquired.len() > before {
                    max = 0;
                    break;
                }
                continue;
            }
            let (first, last) = (batch.first, batch.last);
            for (.., state) in batch.runs_mut() {
                if state.acquire(request.member, lock) {
                    acquired.push(Acquired { first, last, deliveries: state.deliveries });
                }
            }
            self.track_lock_expiry(lock);
        }
        let taken = count(acquired);
        if taken < max && known_end < last {
            self.acquire_new(request, (known_end + 1, last), max - taken, lock, acquired);
        }
        if let Some(latest) = acquired.last() {
            self.advance_gap(latest.last + 1);
        }
    }

    /// Acquires records that have never been delivered (`acquireNewBatchRecords`).
    fn acquire_new(
        &mut self,
        request: &Acquisition<'_>,
        (mut first, limit): OffsetRange,
        max: i64,
        lock: Timestamp,
        acquired: &mut Vec<Acquired>,
    ) {
        if self.batches.is_empty() {
            first = first.max(self.end_offset);
        }
        let mut last = limit;
        if max < last - first + 1 {
            last = end_of_log_batch(request.log, first + max - 1);
            if self.active_gap().is_some() {
                last = last.min(limit);
            }
        }
        if first > last {
            return;
        }
        if request.strict {
            // The whole log batch becomes in flight. The records beyond the limit stay available.
            let last_acquired = last.min(first + max - 1);
            let state = InFlightState::new(RecordState::Acquired, 1, request.member.clone(), Some(lock));
            let mut batch = InFlightBatch::new(first, last, state);
            if last_acquired < last {
                let beyond =
                    batch.split().iter_mut().skip(usize::try_from(last_acquired - first + 1).unwrap_or(0));
                beyond.for_each(|state| {
                    *state = InFlightState::new(RecordState::Available, 0, StrBytes::default(), None);
                });
                self.find_next_fetch_offset = true;
            }
            self.batches.insert(first, batch);
            acquired.push(Acquired { first, last: last_acquired, deliveries: 1 });
            return self.on_new_acquired((first, last_acquired), last, lock);
        }
        for (first, last) in split_into_batches(request.log, (first, last), request.batch_size.into()) {
            let state = InFlightState::new(RecordState::Acquired, 1, request.member.clone(), Some(lock));
            self.batches.insert(first, InFlightBatch::new(first, last, state));
            acquired.push(Acquired { first, last, deliveries: 1 });
        }
        self.on_new_acquired((first, last), last, lock);
    }

    /// Updates the offsets after new records were acquired from batches that end at `end`.
    fn on_new_acquired(&mut self, (first, last): OffsetRange, end: i64, lock: Timestamp) {
        self.track_lock_expiry(lock);
        if self.batches.first_key_value().is_some_and(|(at, _)| *at == first) {
            self.start_offset = first;
        }
        self.end_offset = self.end_offset.max(end);
        self.advance_gap(last + 1);
    }

    /// Archives the records of aborted transactions and removes them from `acquired`.
    fn filter_aborted(&mut self, aborted: &[OffsetRange], acquired: Vec<Acquired>) -> Vec<Acquired> {
        for (first, last) in aborted {
            self.archive(*first, last + 1, RecordState::Acquired);
        }
        let mut kept = Vec::new();
        let mut open: VecDeque<Acquired> = acquired.into();
        while let Some(next) = open.pop_front() {
            let Some((first, last)) = aborted.iter().find(|(f, l)| *f <= next.last && *l >= next.first)
            else {
                kept.push(next);
                continue;
            };
            if next.first < *first {
                kept.push(Acquired { last: first - 1, ..next });
            }
            if next.last > *last {
                open.push_front(Acquired { first: last + 1, ..next });
            }
        }
        kept
    }
}

/// Returns the delivery count at which delivery throttling starts.
fn throttle_threshold(max_deliveries: i16) -> i16 {
    MIN_THROTTLE_DELIVERIES.max((max_deliveries + 1) / 2)
}

/// Whether a batch has a record that was redelivered so often that it may be causing its consumers
/// to fail (`shouldThrottleRecordsDelivery`).
fn is_throttled(batch: &InFlightBatch, (first, last): OffsetRange, max_deliveries: i16) -> bool {
    let from = throttle_threshold(max_deliveries);
    batch.runs().into_iter().any(|(at, _, state)| {
        let requested = batch.batch_state().is_some() || (first <= at && at <= last);
        requested && state.is_acquirable() && state.deliveries >= from
    })
}

/// Acquires up to `limit` individual records of a batch. Frequently redelivered records are
/// acquired in smaller groups, and a record's final delivery is made alone.
fn acquire_per_offset(
    batch: &mut InFlightBatch,
    member: &StrBytes,
    (first, last): OffsetRange,
    limit: Option<i64>,
    limits: Limits,
    lock: Timestamp,
    acquired: &mut Vec<Acquired>,
) {
    let limit = limit.and_then(|limit| usize::try_from(limit).ok());
    let throttle_threshold = throttle_threshold(limits.max_deliveries);
    let isolate_last_delivery = limits.max_deliveries > 2;
    let batch_first = batch.first;
    let each = batch.split();
    let len = each.len();
    let (mut taken, mut at_most): (Vec<Acquired>, Option<usize>) = (Vec::new(), None);
    for (offset, state) in (batch_first..).zip(each.iter_mut()) {
        if offset < first || !state.is_acquirable() {
            continue;
        }
        if offset > last
            || isolate_last_delivery && state.deliveries == limits.max_deliveries - 1 && !taken.is_empty()
        {
            break;
        }
        if state.deliveries >= throttle_threshold && at_most.is_none() {
            let shift = u32::from((state.deliveries - throttle_threshold).unsigned_abs()) + 1;
            at_most = Some(len.checked_shr(shift).unwrap_or(0).max(1));
        }
        if !state.acquire(member, lock) {
            continue;
        }
        taken.push(Acquired { first: offset, last: offset, deliveries: state.deliveries });
        let enough = [at_most, limit].contains(&Some(taken.len()));
        if isolate_last_delivery && state.deliveries == limits.max_deliveries || enough {
            break;
        }
    }
    // Merge adjacent records with the same delivery count.
    let start = acquired.len();
    for next in taken {
        match acquired[start..].last_mut() {
            Some(before) if before.last + 1 == next.first && before.deliveries == next.deliveries => {
                before.last = next.last;
            }
            _ => acquired.push(next),
        }
    }
}

/// Returns the last offset of the log batch that contains `offset`, or `offset` itself if none does
/// (`lastOffsetFromBatchWithRequestOffset`).
fn end_of_log_batch(log: &[OffsetRange], offset: i64) -> i64 {
    let containing = log.iter().rev().find(|(base_offset, _)| offset >= *base_offset);
    containing.map_or(offset, |(_, last)| offset.max(*last))
}

/// Splits a range into batches of about `size` records, at log batch boundaries (`createBatches`).
fn split_into_batches(log: &[OffsetRange], (first, last): OffsetRange, size: i64) -> Vec<OffsetRange> {
    let mut spans = Vec::new();
    let mut from = first;
    if last - first + 1 > size {
        for (base_offset, _) in log.iter().take_while(|(base_offset, _)| *base_offset <= last) {
            if base_offset - from >= size && base_offset - from > 0 {
                spans.push((from, base_offset - 1));
                from = *base_offset;
            }
        }
    }
    spans.push((from, last));
    spans
}
