//! Transaction verification (`VerificationStateEntry`, `VerificationGuard`, KIP-890). A
//! transaction's first records on a partition need proof that the coordinator has added the
//! partition to the transaction.

use klamm_sorted::SortedMap;

/// Identifies one verification request to a transaction coordinator. Records are accepted only with
/// the guard of the current verification. A marker clears the verification, so a late response
/// cannot start a new transaction.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct VerificationGuard(u64);

/// A pending verification.
#[derive(Debug, Clone, Copy)]
pub(crate) struct VerificationEntry {
    /// The time at which the verification started, in milliseconds.
    timestamp: i64,
    guard: VerificationGuard,
    /// Whether the producer bumps its epoch for every transaction (`transaction.version` 2).
    pub(crate) bumps_epoch: bool,
    /// The lowest sequence number seen in this epoch. No higher sequence can be appended before it.
    pub(crate) lowest_sequence: i32,
    pub(crate) epoch: i16,
}

/// The pending verifications, by producer id.
#[derive(Debug, Clone, Default)]
pub(crate) struct Verifications {
    entries: SortedMap<i64, VerificationEntry>,
    /// A counter that keeps guards unique.
    next: u64,
}

impl Verifications {
    pub(crate) fn get(&self, producer_id: i64) -> Option<&VerificationEntry> {
        self.entries.get(&producer_id)
    }

    /// Returns the guard of the producer's pending verification, starting a new verification if
    /// there is none.
    pub(crate) fn get_or_start(
        &mut self,
        producer_id: i64,
        sequence: i32,
        epoch: i16,
        bumps_epoch: bool,
        now_ms: i64,
    ) -> VerificationGuard {
        let next = &mut self.next;
        let entry = self.entries.entry(producer_id).or_insert_with(|| {
            *next += 1;
            let guard = VerificationGuard(*next);
            VerificationEntry { timestamp: now_ms, guard, bumps_epoch, lowest_sequence: sequence, epoch }
        });
        if epoch == entry.epoch {
            entry.lowest_sequence = entry.lowest_sequence.min(sequence);
        } else if epoch > entry.epoch {
            entry.epoch = epoch;
            entry.lowest_sequence = sequence;
        }
        entry.guard
    }

    /// Returns whether `guard` belongs to the producer's pending verification.
    pub(crate) fn is_current_guard(&self, producer_id: i64, guard: Option<VerificationGuard>) -> bool {
        guard.is_some() && self.entries.get(&producer_id).map(|entry| entry.guard) == guard
    }

    /// Clears the verification after a transactional batch was appended, because the transaction
    /// has now started or ended. A marker does not clear the verification of the next transaction,
    /// which has its own epoch.
    pub(crate) fn clear_after_append(&mut self, producer_id: i64, epoch: i16, is_marker: bool) {
        let is_for_next_transaction =
            |entry: &VerificationEntry| entry.bumps_epoch && is_marker && entry.epoch == epoch;
        if self.entries.get(&producer_id).is_some_and(|entry| !is_for_next_transaction(entry)) {
            self.entries.remove(&producer_id);
        }
    }

    /// Returns the start time of the oldest pending verification, in milliseconds.
    pub(crate) fn oldest_ms(&self) -> Option<i64> {
        self.entries.values().map(|entry| entry.timestamp).min()
    }

    pub(crate) fn expire(&mut self, now_ms: i64, expiration_ms: i64) {
        self.entries.retain(|_, entry| now_ms.saturating_sub(entry.timestamp) < expiration_ms);
    }
}
