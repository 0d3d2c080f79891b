//! The producer state of a log (`ProducerStateManager`): each producer's latest batches, epoch and
//! transaction.
//!
//! The state is derived only from the log's batches. This module knows nothing about segments or
//! files, except for the snapshot format.

mod entry;
mod snapshot;
mod verification;

use klamm_sorted::SortedMap;
use klamm_wire::ErrorCode;
use klamm_wire::record::control::EndTxnMarker;

pub(crate) use entry::{BatchMetadata, ProducerBatch, ProducerEntry};
pub use snapshot::is_valid_snapshot;
pub(crate) use snapshot::{read_snapshot, write_snapshot};
pub use verification::VerificationGuard;

use crate::error::AppendError;
use crate::index::AbortedTxn;
use crate::origin::{AppendOptions, AppendOrigin};
use verification::{VerificationEntry, Verifications};

/// A producer's state as reported by DescribeProducers.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct ActiveProducer {
    pub producer_id: i64,
    pub producer_epoch: i16,
    /// The sequence number of the last record, or -1 if there is none.
    pub last_sequence: i32,
    /// The timestamp of the last append in milliseconds.
    pub last_timestamp: i64,
    /// The coordinator epoch of the last marker, or -1 if there is none.
    pub coordinator_epoch: i32,
    /// The first offset of the open transaction, if any.
    pub current_txn_start_offset: Option<i64>,
}

/// A producer whose state has been removed because it was inactive.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct ExpiredProducer {
    pub producer_id: i64,
    /// The age of the timestamp of its last batch, in milliseconds.
    pub idle_ms: i64,
    /// `producer.id.expiration.ms`
    pub expiration_ms: i64,
}

/// A transaction whose marker has been appended.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct CompletedTxn {
    pub producer_id: i64,
    /// The offset of the transaction's first record.
    pub first_offset: i64,
    /// The offset of the marker.
    pub last_offset: i64,
    /// Whether the marker is an abort marker.
    pub is_aborted: bool,
}

/// A transaction that is open, or whose marker is not yet below the high watermark.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
struct Txn {
    producer_id: i64,
    last_offset: Option<i64>,
}

/// The state of every producer of a log.
#[derive(Debug, Clone, Default)]
pub(crate) struct ProducerState {
    producers: SortedMap<i64, ProducerEntry>,
    /// Open transactions by first offset.
    ongoing: SortedMap<i64, Txn>,
    /// Completed transactions whose marker is not below the high watermark, by first offset.
    unreplicated: SortedMap<i64, Txn>,
    /// The offset up to which the state reflects the log.
    map_end_offset: i64,
    verifications: Verifications,
}

impl ProducerState {
    pub(crate) const fn map_end_offset(&self) -> i64 {
        self.map_end_offset
    }

    pub(crate) const fn set_map_end_offset(&mut self, offset: i64) {
        self.map_end_offset = offset;
    }

    pub(crate) fn is_empty(&self) -> bool {
        self.producers.is_empty() && self.unreplicated.is_empty()
    }

    pub(crate) const fn producers(&self) -> &SortedMap<i64, ProducerEntry> {
        &self.producers
    }

    pub(crate) fn active(&self) -> Vec<ActiveProducer> {
        let describe = |(id, entry): (&i64, &ProducerEntry)| ActiveProducer {
            producer_id: *id,
            producer_epoch: entry.producer_epoch,
            last_sequence: entry.last_sequence(),
            last_timestamp: entry.last_timestamp,
            coordinator_epoch: entry.coordinator_epoch,
            current_txn_start_offset: entry.current_txn_first_offset,
        };
        self.producers.iter().map(describe).collect()
    }

    /// Returns the first offset of the earliest transaction that is open or whose marker is not
    /// below the high watermark.
    pub(crate) fn first_unstable_offset(&self) -> Option<i64> {
        let first = |txns: &SortedMap<i64, Txn>| txns.first_key_value().map(|(offset, _)| *offset);
        match (first(&self.ongoing), first(&self.unreplicated)) {
            (Some(a), Some(b)) => Some(a.min(b)),
            (a, b) => a.or(b),
        }
    }

    /// Returns the batch that `batch` duplicates, if it is among the producer's last five.
    pub(crate) fn duplicate_of(&self, batch: &ProducerBatch) -> Option<BatchMetadata> {
        let entry = self.producers.get(&batch.producer_id)?;
        if entry.producer_epoch != batch.producer_epoch || batch.marker.is_some() {
            return None;
        }
        entry.find(batch.first_sequence, batch.last_sequence)
    }

    /// Returns whether the producer has an open transaction with this epoch.
    pub(crate) fn has_ongoing_transaction(&self, producer_id: i64, producer_epoch: i16) -> bool {
        let entry = self.producers.get(&producer_id);
        entry.is_some_and(|e| e.current_txn_first_offset.is_some() && e.producer_epoch == producer_epoch)
    }

    /// Starts verifying a producer's transaction with the coordinator. Returns `None` if the
    /// transaction is already open on this partition.
    pub(crate) fn start_verification(
        &mut self,
        producer_id: i64,
        sequence: i32,
        epoch: i16,
        bumps_epoch: bool,
        now_ms: i64,
    ) -> Result<Option<VerificationGuard>, AppendError> {
        self.check_stale_epoch(producer_id, epoch)?;
        if self.has_ongoing_transaction(producer_id, epoch) {
            return Ok(None);
        }
        Ok(Some(self.verifications.get_or_start(producer_id, sequence, epoch, bumps_epoch, now_ms)))
    }

    /// Checks that transactional records are allowed to start a transaction on this partition
    /// (`UnifiedLog.analyzeAndValidateProducerState`).
    pub(crate) fn check_verified(
        &self,
        batch: &ProducerBatch,
        guard: Option<VerificationGuard>,
        is_enabled: bool,
    ) -> Result<(), AppendError> {
        if !batch.is_transactional || self.has_ongoing_transaction(batch.producer_id, batch.producer_epoch) {
            return Ok(());
        }
        self.check_stale_epoch(batch.producer_id, batch.producer_epoch)?;
        if is_enabled
            && batch.marker.is_none()
            && !self.verifications.is_current_guard(batch.producer_id, guard)
        {
            let message = format!(
                "producer {} has no open transaction with epoch {}, and the coordinator has not verified a new one",
                batch.producer_id, batch.producer_epoch
            );
            return Err(AppendError::new(ErrorCode::InvalidTxnState, message));
        }
        Ok(())
    }

    fn check_stale_epoch(&self, producer_id: i64, epoch: i16) -> Result<(), AppendError> {
        match self.producers.get(&producer_id) {
            Some(entry) if epoch < entry.producer_epoch => Err(stale_epoch(producer_id, epoch, entry)),
            _ => Ok(()),
        }
    }

    /// Validates a batch against its producer's state and returns the resulting update. `earlier`
    /// has the updates of the preceding batches in the same append.
    pub(crate) fn prepare(
        &self,
        batch: &ProducerBatch,
        options: AppendOptions,
        earlier: &[ProducerUpdate],
    ) -> Result<ProducerUpdate, AppendError> {
        let origin = options.origin;
        let current = self.producers.get(&batch.producer_id);
        let pending = earlier.iter().rev().find(|p| p.producer_id == batch.producer_id).map(|p| &p.entry);
        let mut entry = pending.or(current).cloned().unwrap_or_default();
        let is_known = current.is_some_and(|c| c.producer_epoch >= 0);
        let mut prepared = ProducerUpdate {
            producer_id: batch.producer_id,
            entry: ProducerEntry::default(),
            started: None,
            completed: None,
            clears_verification: batch
                .is_transactional
                .then_some((batch.producer_epoch, batch.marker.is_some())),
        };
        match batch.marker {
            Some(None) => {}
            Some(Some(marker)) => {
                check_marker_epoch(&entry, batch, options)?;
                check_coordinator(&entry, batch, marker, origin)?;
                prepared.completed = entry.current_txn_first_offset.map(|first_offset| CompletedTxn {
                    producer_id: batch.producer_id,
                    first_offset,
                    last_offset: batch.first_offset,
                    is_aborted: !marker.committed,
                });
                entry.end_txn(batch.producer_epoch, marker.coordinator_epoch, batch.max_timestamp);
            }
            None => {
                check_epoch(&entry, batch, origin)?;
                if origin == AppendOrigin::Client {
                    let has_batches = current.is_some_and(|c| c.last_batch().is_some());
                    check_verified_sequence(self.verifications.get(batch.producer_id), has_batches, batch)?;
                    check_sequence(&entry, is_known, batch)?;
                }
                entry.add(batch);
                match entry.current_txn_first_offset {
                    Some(first_offset) if !batch.is_transactional && origin != AppendOrigin::Replication => {
                        let message = format!(
                            "the batch is not transactional, but producer {} has an open transaction from offset \
                             {first_offset}",
                            batch.producer_id
                        );
                        return Err(AppendError::new(ErrorCode::InvalidTxnState, message));
                    }
                    None if batch.is_transactional => {
                        entry.current_txn_first_offset = Some(batch.first_offset);
                        prepared.started = Some(batch.first_offset);
                    }
                    _ => {}
                }
            }
        }
        prepared.entry = entry;
        Ok(prepared)
    }

    /// Applies an update returned by [`prepare`](Self::prepare). A transaction ended by the update
    /// stays open until [`complete`](Self::complete) is called.
    pub(crate) fn commit(&mut self, prepared: ProducerUpdate) -> Option<CompletedTxn> {
        let ProducerUpdate { producer_id, entry, started, completed, clears_verification } = prepared;
        if let Some((epoch, is_marker)) = clears_verification {
            self.verifications.clear_after_append(producer_id, epoch, is_marker);
        }
        if let Some(first_offset) = started {
            self.ongoing.insert(first_offset, Txn { producer_id, last_offset: None });
        }
        if entry.producer_epoch >= 0 {
            self.producers.insert(producer_id, entry);
        }
        completed
    }

    /// Returns the transaction index entry of a completed transaction, or `None` if it committed.
    /// The entry's last stable offset is the first offset of the earliest other open transaction,
    /// or else the offset after the marker.
    pub(crate) fn aborted(&self, completed: &CompletedTxn) -> Option<AbortedTxn> {
        if !completed.is_aborted {
            return None;
        }
        let other = self.ongoing.iter().find(|(_, txn)| txn.producer_id != completed.producer_id);
        Some(AbortedTxn {
            producer_id: completed.producer_id,
            first_offset: completed.first_offset,
            last_offset: completed.last_offset,
            last_stable_offset: other.map_or(completed.last_offset + 1, |(first_offset, _)| *first_offset),
        })
    }

    /// Marks a transaction as completed. The last stable offset advances past it once the high
    /// watermark has passed its marker.
    pub(crate) fn complete(&mut self, completed: &CompletedTxn) {
        debug_assert!(
            completed.first_offset < completed.last_offset,
            "a transaction's marker must follow its first record: {completed:?}"
        );
        if let Some(mut txn) = self.ongoing.remove(&completed.first_offset) {
            txn.last_offset = Some(completed.last_offset);
            self.unreplicated.insert(completed.first_offset, txn);
        }
    }

    /// Removes completed transactions whose marker is below `offset`, which is the high watermark
    /// or the log start offset.
    pub(crate) fn remove_unreplicated_transactions(&mut self, offset: i64) {
        if !self.unreplicated.is_empty() {
            self.unreplicated.retain(|_, txn| txn.last_offset.is_none_or(|last| last >= offset));
        }
    }

    /// Removes producers that have been inactive for `expiration_ms` and have no open transaction.
    pub(crate) fn expire(&mut self, now_ms: i64, expiration_ms: i64) -> Vec<ExpiredProducer> {
        let mut expired = Vec::new();
        self.producers.retain(|producer_id, entry| {
            let is_expired = entry.is_expired(now_ms, expiration_ms);
            if is_expired {
                let idle_ms = now_ms.saturating_sub(entry.last_timestamp);
                expired.push(ExpiredProducer { producer_id: *producer_id, idle_ms, expiration_ms });
            }
            !is_expired
        });
        self.verifications.expire(now_ms, expiration_ms);
        expired
    }

    /// Returns the next time at which [`expire`](Self::expire) removes an entry, in milliseconds.
    pub(crate) fn next_expiry_ms(&self, expiration_ms: i64) -> Option<i64> {
        let idle = self.producers.values().filter(|entry| entry.current_txn_first_offset.is_none());
        let idle = idle.map(|entry| entry.last_timestamp).min();
        let oldest = [idle, self.verifications.oldest_ms()].into_iter().flatten().min();
        oldest.map(|at| at.saturating_add(expiration_ms))
    }

    /// Clears the state, except for pending verifications, and sets its end offset to `offset`.
    pub(crate) fn reset(&mut self, offset: i64) {
        let verifications = std::mem::take(&mut self.verifications);
        *self = Self { map_end_offset: offset, verifications, ..Self::default() };
    }

    /// Replaces the state with the entries of a snapshot at `offset`.
    pub(crate) fn load(
        &mut self,
        offset: i64,
        entries: Vec<(i64, ProducerEntry)>,
        now_ms: i64,
        expiration_ms: i64,
    ) {
        self.reset(offset);
        for (producer_id, entry) in entries {
            if entry.is_expired(now_ms, expiration_ms) {
                continue;
            }
            if let Some(first_offset) = entry.current_txn_first_offset {
                self.ongoing.insert(first_offset, Txn { producer_id, last_offset: None });
            }
            self.producers.insert(producer_id, entry);
        }
    }

    /// Returns the last append timestamp of the producer with the oldest open transaction.
    pub(crate) fn oldest_txn_timestamp(&self) -> Option<i64> {
        let (_, txn) = self.ongoing.first_key_value()?;
        self.producers.get(&txn.producer_id).map(|entry| entry.last_timestamp)
    }
}

/// The pending update to a producer's state for a validated batch.
#[derive(Debug, Clone)]
pub(crate) struct ProducerUpdate {
    producer_id: i64,
    entry: ProducerEntry,
    /// The first offset of the transaction that the batch starts.
    started: Option<i64>,
    /// The transaction that the batch's marker ends.
    completed: Option<CompletedTxn>,
    /// For a transactional batch, its producer epoch and whether it is a marker.
    clears_verification: Option<(i16, bool)>,
}

fn check_epoch(
    entry: &ProducerEntry,
    batch: &ProducerBatch,
    origin: AppendOrigin,
) -> Result<(), AppendError> {
    if batch.producer_epoch >= entry.producer_epoch || origin == AppendOrigin::Replication {
        return Ok(());
    }
    Err(stale_epoch(batch.producer_id, batch.producer_epoch, entry))
}

#[cold]
fn stale_epoch(producer_id: i64, epoch: i16, entry: &ProducerEntry) -> AppendError {
    let latest = entry.producer_epoch;
    let message =
        format!("the batch of producer {producer_id} has epoch {epoch}, and its latest epoch is {latest}");
    AppendError::new(ErrorCode::InvalidProducerEpoch, message)
}

/// An unknown `transaction.version`, which is invalid for a marker
/// (`TransactionVersion.TV_UNKNOWN`).
const VERSION_UNKNOWN: i16 = -1;

/// Validates a marker's producer epoch. With `transaction.version` 2 it must be above the epoch of
/// the records. An equal epoch is allowed if the marker is a retry and no transaction is open
/// (KAFKA-19999), or if the epoch has reached its maximum.
fn check_marker_epoch(
    entry: &ProducerEntry,
    batch: &ProducerBatch,
    options: AppendOptions,
) -> Result<(), AppendError> {
    if options.transaction_version == VERSION_UNKNOWN && options.origin != AppendOrigin::Replication {
        let message = format!(
            "the transaction marker of producer {} has an unknown transaction.version",
            batch.producer_id
        );
        return Err(AppendError::new(ErrorCode::UnknownServerError, message));
    }
    let (marker, current) = (batch.producer_epoch, entry.producer_epoch);
    let is_retry = entry.current_txn_first_offset.is_none() || marker == i16::MAX;
    if options.transaction_version < 2
        || options.origin == AppendOrigin::Replication
        || marker != current
        || is_retry
    {
        return check_epoch(entry, batch, options.origin);
    }
    Err(AppendError::new(
        ErrorCode::InvalidProducerEpoch,
        format!(
            "the marker of producer {} has epoch {marker}, like the transaction's records, and transaction.version {} \
             requires a higher one",
            batch.producer_id, options.transaction_version
        ),
    ))
}

/// Validates the sequence of a transaction's first records. They must not overtake records of the
/// same producer whose verification started earlier. A producer that bumps its epoch for each
/// transaction must start at sequence 0 if the log has no state for it.
fn check_verified_sequence(
    verification: Option<&VerificationEntry>,
    has_batches: bool,
    batch: &ProducerBatch,
) -> Result<(), AppendError> {
    let Some(entry) = verification else { return Ok(()) };
    let (id, first) = (batch.producer_id, batch.first_sequence);
    if entry.bumps_epoch && first != 0 && !has_batches {
        let message = format!(
            "the batch of producer {id} starts at sequence number {first}, and transaction.version 2 requires 0 while \
             the log has no batch of that producer"
        );
        return Err(AppendError::new(ErrorCode::OutOfOrderSequenceNumber, message));
    }
    if first > entry.lowest_sequence {
        let message = format!(
            "the batch of producer {id} starts at sequence number {first}, but an earlier batch at sequence number {} \
             has not been appended",
            entry.lowest_sequence
        );
        return Err(AppendError::new(ErrorCode::OutOfOrderSequenceNumber, message));
    }
    Ok(())
}

fn check_coordinator(
    entry: &ProducerEntry,
    batch: &ProducerBatch,
    marker: EndTxnMarker,
    origin: AppendOrigin,
) -> Result<(), AppendError> {
    if marker.coordinator_epoch >= entry.coordinator_epoch || origin == AppendOrigin::Replication {
        return Ok(());
    }
    Err(AppendError::new(
        ErrorCode::TransactionCoordinatorFenced,
        format!(
            "the marker of producer {} has coordinator epoch {}, and the latest coordinator epoch is {}",
            batch.producer_id, marker.coordinator_epoch, entry.coordinator_epoch
        ),
    ))
}

fn check_sequence(entry: &ProducerEntry, is_known: bool, batch: &ProducerBatch) -> Result<(), AppendError> {
    let (id, first) = (batch.producer_id, batch.first_sequence);
    let error = |message: String| Err(AppendError::new(ErrorCode::OutOfOrderSequenceNumber, message));
    if batch.producer_epoch != entry.producer_epoch {
        if first != 0 && entry.producer_epoch >= 0 {
            return error(format!(
                "the first batch of producer {id} with epoch {} starts at sequence number {first} instead of 0, and the \
                 previous epoch is {}",
                batch.producer_epoch, entry.producer_epoch
            ));
        }
        return Ok(());
    }
    let last = entry.last_sequence();
    let follows = i64::from(first) == i64::from(last) + 1 || (first == 0 && last == i32::MAX);
    // A producer whose records were all deleted (retention, DeleteRecords) may continue its
    // sequence.
    if is_known && !follows {
        return error(format!(
            "the batch of producer {id} starts at sequence number {first}, and the expected one is {}",
            last.checked_add(1).unwrap_or(0)
        ));
    }
    Ok(())
}
