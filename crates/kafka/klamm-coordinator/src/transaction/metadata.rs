//! The metadata of one transactional id and its state transitions (Kafka's `TransactionMetadata`
//! and `TxnTransitMetadata`).
//!
//! A transition is prepared, appended to the log, and completed once it is committed. Until then
//! its target state is *pending*, and no other transition may start.

use klamm_common::state::TransactionState;
use klamm_common::{Rejection, TopicPartition};
use klamm_sorted::SortedSet;
use klamm_wire::{ErrorCode, StrBytes};

use super::rejections;
use super::version::TransactionVersion;

/// The sentinel for a missing producer id.
pub const NO_PRODUCER_ID: i64 = -1;
/// The sentinel for a missing producer epoch.
pub const NO_PRODUCER_EPOCH: i16 = -1;

/// Whether an epoch is too high to start a transaction. The highest epoch is reserved, so that the
/// coordinator can always fence a producer.
pub(crate) const fn is_epoch_exhausted(epoch: i16) -> bool {
    epoch >= i16::MAX - 1
}

/// A snapshot of a transactional id's metadata, either current or the target of a transition.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct TxnTransitMetadata {
    pub(crate) state: TransactionState,
    pub(crate) producer_id: i64,
    /// The producer id before this transition.
    pub(crate) prev_producer_id: i64,
    /// The next producer id, if the epochs of the current one are exhausted. It takes effect when
    /// the current transaction completes.
    pub(crate) next_producer_id: i64,
    pub(crate) producer_epoch: i16,
    /// The previous epoch, which a client that missed a response still has. Not persisted.
    pub(crate) last_producer_epoch: i16,
    /// The transaction timeout, in milliseconds.
    pub(crate) timeout_ms: i32,
    /// The partitions of the transaction that have no marker yet.
    pub(crate) partitions: SortedSet<TopicPartition>,
    /// The wall-clock start time of the transaction; -1 for none.
    pub(crate) start_ms: i64,
    /// The wall-clock time of the last transition.
    pub(crate) last_update_ms: i64,
    /// The transaction version of the client that caused the last transition.
    pub(crate) client_version: TransactionVersion,
}

/// The state of a transactional id.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct TransactionMetadata {
    /// The committed metadata.
    pub(crate) current: TxnTransitMetadata,
    /// The target state of the transition in progress, if any.
    pub(crate) pending: Option<TransactionState>,
    /// Whether an attempt to fence the producer failed. That attempt bumped the epoch in memory but
    /// perhaps not in the log, so the next attempt must not bump it again.
    pub(crate) has_failed_epoch_fence: bool,
}

impl TransactionMetadata {
    /// Creates the metadata for a new transactional id.
    pub(crate) const fn new(producer_id: i64, timeout_ms: i32, now_ms: i64) -> Self {
        Self::from_log(TxnTransitMetadata {
            state: TransactionState::Empty,
            producer_id,
            prev_producer_id: NO_PRODUCER_ID,
            next_producer_id: NO_PRODUCER_ID,
            producer_epoch: NO_PRODUCER_EPOCH,
            last_producer_epoch: NO_PRODUCER_EPOCH,
            timeout_ms,
            partitions: SortedSet::new(),
            start_ms: -1,
            last_update_ms: now_ms,
            client_version: TransactionVersion::V0,
        })
    }

    /// Creates the metadata from a record in the log.
    pub(crate) const fn from_log(current: TxnTransitMetadata) -> Self {
        Self { current, pending: None, has_failed_epoch_fence: false }
    }

    /// Whether the producer id's epochs are exhausted.
    pub(crate) const fn is_epoch_exhausted(&self) -> bool {
        is_epoch_exhausted(self.current.producer_epoch)
    }

    /// Prepares to fence the producer of an open transaction, by bumping its epoch and aborting the
    /// transaction.
    pub(crate) fn prepare_fence(&mut self) -> Result<TxnTransitMetadata, Rejection> {
        let mut next = self.transit_to(TransactionState::PrepareEpochFence);
        if !self.has_failed_epoch_fence {
            next.producer_epoch = next.producer_epoch.saturating_add(1);
        }
        self.prepare(next)
    }

    /// Prepares an epoch bump for InitProducerId. `expected_epoch` is the epoch that the producer
    /// sent.
    ///
    /// # Errors
    ///
    /// Returns `PRODUCER_FENCED` if that is neither the current nor the previous epoch.
    pub(crate) fn prepare_increment_epoch(
        &mut self,
        transactional_id: &StrBytes,
        timeout_ms: i32,
        expected_epoch: Option<i16>,
        now_ms: i64,
    ) -> Result<TxnTransitMetadata, Rejection> {
        if self.is_epoch_exhausted() {
            return Err(self.epochs_exhausted());
        }
        let current = &self.current;
        let bumped = current.producer_epoch + 1;
        let (producer_epoch, last_producer_epoch) = match expected_epoch {
            None => (bumped, NO_PRODUCER_EPOCH),
            Some(expected)
                if current.producer_epoch == NO_PRODUCER_EPOCH || expected == current.producer_epoch =>
            {
                (bumped, current.producer_epoch)
            }
            // This is a retry after a lost response, so return the same epoch. Another producer
            // would have set the last epoch to -1.
            Some(expected) if expected == current.last_producer_epoch => {
                (current.producer_epoch, current.last_producer_epoch)
            }
            Some(expected) => {
                return Err(rejections::fenced(transactional_id, current, (current.producer_id, expected)));
            }
        };
        let next = TxnTransitMetadata {
            producer_epoch,
            last_producer_epoch,
            ..self.transit_to_empty(timeout_ms, now_ms)
        };
        self.prepare(next)
    }

    /// Prepares a rotation to a new producer id, because the old one's epochs are exhausted.
    pub(crate) fn prepare_producer_id_rotation(
        &mut self,
        producer_id: i64,
        timeout_ms: i32,
        now_ms: i64,
        record_last_epoch: bool,
    ) -> Result<TxnTransitMetadata, Rejection> {
        let last_producer_epoch =
            if record_last_epoch { self.current.producer_epoch } else { NO_PRODUCER_EPOCH };
        let next = TxnTransitMetadata {
            producer_id,
            producer_epoch: 0,
            last_producer_epoch,
            ..self.transit_to_empty(timeout_ms, now_ms)
        };
        self.prepare(next)
    }

    /// Prepares to add partitions to the transaction. The first partition starts it.
    pub(crate) fn prepare_add_partitions(
        &mut self,
        added: SortedSet<TopicPartition>,
        now_ms: i64,
        client_version: TransactionVersion,
    ) -> Result<TxnTransitMetadata, Rejection> {
        let mut next = self.transit_to(TransactionState::Ongoing);
        if self.current.state != TransactionState::Ongoing {
            next.start_ms = now_ms;
        }
        next.partitions.extend(added);
        next.last_update_ms = now_ms;
        next.client_version = client_version;
        self.prepare(next)
    }

    /// Prepares to commit or abort the transaction. `next_producer_id` takes over if the epochs are
    /// exhausted. `no_partition_added` means that the client is aborting a transaction that may
    /// never have started.
    pub(crate) fn prepare_abort_or_commit(
        &mut self,
        state: TransactionState,
        client_version: TransactionVersion,
        next_producer_id: i64,
        now_ms: i64,
        no_partition_added: bool,
    ) -> Result<TxnTransitMetadata, Rejection> {
        let mut next = self.transit_to(state);
        if client_version.bumps_epoch() {
            // At the maximum epoch only an abort is allowed, which lets the transactional id
            // recover.
            if next.producer_epoch < i16::MAX {
                next.producer_epoch += 1;
            } else if state != TransactionState::PrepareAbort {
                return Err(self.epochs_exhausted());
            }
            next.last_producer_epoch = self.current.producer_epoch;
        }
        if no_partition_added {
            next.start_ms = now_ms;
        }
        next.next_producer_id = next_producer_id;
        next.last_update_ms = now_ms;
        next.client_version = client_version;
        self.prepare(next)
    }

    /// Prepares the final transition, which applies once every partition has its marker.
    pub(crate) fn prepare_complete(&mut self, now_ms: i64) -> Result<TxnTransitMetadata, Rejection> {
        self.has_failed_epoch_fence = false;
        let state = match self.current.state {
            TransactionState::PrepareCommit => TransactionState::CompleteCommit,
            _ => TransactionState::CompleteAbort,
        };
        let mut next = self.transit_to(state);
        if next.client_version.bumps_epoch() && next.next_producer_id != NO_PRODUCER_ID {
            next.producer_id = next.next_producer_id;
            next.producer_epoch = 0;
        }
        next.next_producer_id = NO_PRODUCER_ID;
        next.partitions = SortedSet::new();
        next.last_update_ms = now_ms;
        self.prepare(next)
    }

    /// Prepares the removal of an expired transactional id.
    pub(crate) fn prepare_dead(&mut self) -> Result<TxnTransitMetadata, Rejection> {
        let mut next = self.transit_to(TransactionState::Dead);
        next.partitions = SortedSet::new();
        self.prepare(next)
    }

    /// Applies a prepared transition once it is committed.
    ///
    /// # Errors
    ///
    /// Returns `UNKNOWN_SERVER_ERROR` and changes nothing if the transition is not valid from the
    /// current state. Kafka throws `IllegalStateException` here.
    pub(crate) fn complete_transition(&mut self, transit: TxnTransitMetadata) -> Result<(), Rejection> {
        use TransactionState as S;
        let current = &self.current;
        if self.pending != Some(transit.state) {
            return Err(self.invalid_transition(&transit));
        }
        let valid = match transit.state {
            S::Empty => {
                (current.producer_epoch == transit.producer_epoch || is_epoch_bump(current, &transit))
                    && transit.partitions.is_empty()
                    && transit.start_ms == -1
            }
            S::Ongoing => {
                is_valid_epoch(current, &transit)
                    && transit.partitions.is_superset(&current.partitions)
                    && transit.timeout_ms == current.timeout_ms
            }
            S::PrepareCommit | S::PrepareAbort => {
                let aborts_empty_transaction = transit.state == S::PrepareAbort
                    && transit.client_version.bumps_epoch()
                    && current.state.is_expiration_allowed();
                is_valid_epoch(current, &transit)
                    && transit.partitions == current.partitions
                    && transit.timeout_ms == current.timeout_ms
                    && (transit.start_ms == current.start_ms || aborts_empty_transaction)
            }
            S::CompleteCommit | S::CompleteAbort => {
                is_valid_epoch(current, &transit)
                    && transit.timeout_ms == current.timeout_ms
                    && transit.start_ms != -1
            }
            S::Dead | S::PrepareEpochFence => false,
        };
        if !valid {
            return Err(self.invalid_transition(&transit));
        }
        self.current = transit;
        self.pending = None;
        Ok(())
    }

    #[cold]
    fn epochs_exhausted(&self) -> Rejection {
        let TxnTransitMetadata { producer_id, producer_epoch, .. } = self.current;
        let reason = format!("the epoch {producer_epoch} of producer id {producer_id} cannot be increased");
        Rejection::new(ErrorCode::UnknownServerError, reason)
    }

    #[cold]
    fn invalid_transition(&self, next: &TxnTransitMetadata) -> Rejection {
        let describe = |metadata: &TxnTransitMetadata| {
            let TxnTransitMetadata { state, producer_id, producer_epoch, .. } = metadata;
            format!("{} (producer id {producer_id}, epoch {producer_epoch})", state.name())
        };
        let (from, to) = (describe(&self.current), describe(next));
        Rejection::new(
            ErrorCode::UnknownServerError,
            format!("the transaction cannot change from {from} to {to}"),
        )
    }

    fn transit_to(&self, state: TransactionState) -> TxnTransitMetadata {
        TxnTransitMetadata { state, ..self.current.clone() }
    }

    fn transit_to_empty(&self, timeout_ms: i32, now_ms: i64) -> TxnTransitMetadata {
        TxnTransitMetadata {
            timeout_ms,
            partitions: SortedSet::new(),
            start_ms: -1,
            last_update_ms: now_ms,
            ..self.transit_to(TransactionState::Empty)
        }
    }

    fn prepare(&mut self, mut next: TxnTransitMetadata) -> Result<TxnTransitMetadata, Rejection> {
        let epoch_is_set = next.producer_epoch >= 0 || next.state == TransactionState::Dead;
        let valid = self.pending.is_none()
            && next.producer_id >= 0
            && epoch_is_set
            && next.state.can_follow(self.current.state);
        if !valid {
            return Err(self.invalid_transition(&next));
        }
        next.prev_producer_id = self.current.producer_id;
        self.pending = Some(next.state);
        Ok(next)
    }
}

/// Whether a transition keeps the producer id and epoch, or changes them as ending a transaction
/// does since KIP-890.
fn is_valid_epoch(current: &TxnTransitMetadata, next: &TxnTransitMetadata) -> bool {
    use TransactionState as S;
    if next.client_version.bumps_epoch() {
        match next.state {
            S::CompleteCommit | S::CompleteAbort if next.producer_epoch == 0 => {
                return next.last_producer_epoch == current.last_producer_epoch
                    && next.prev_producer_id == current.producer_id;
            }
            S::PrepareCommit | S::PrepareAbort => {
                return next.last_producer_epoch == current.producer_epoch
                    && next.producer_id == current.producer_id;
            }
            _ => {}
        }
    }
    next.producer_epoch == current.producer_epoch && next.producer_id == current.producer_id
}

/// Whether a transition bumps the epoch, or starts a new producer id at epoch 0.
const fn is_epoch_bump(current: &TxnTransitMetadata, next: &TxnTransitMetadata) -> bool {
    next.producer_epoch == current.producer_epoch.wrapping_add(1)
        || (next.producer_epoch == 0 && next.producer_id != current.producer_id)
}

/// A read-only view of a transactional id.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct TransactionView {
    pub state: TransactionState,
    /// The target state of the transition in progress, if any.
    pub pending: Option<TransactionState>,
    pub producer_id: i64,
    pub producer_epoch: i16,
    /// The partitions of the transaction that have no marker yet.
    pub partitions: SortedSet<TopicPartition>,
    /// The coordinator epoch, which is the leader epoch of the partition of `__transaction_state`.
    pub coordinator_epoch: i32,
    /// The start time of the transaction on the coordinator's wall clock, in milliseconds; -1 for
    /// none.
    pub start_ms: i64,
    /// The transaction timeout, in milliseconds.
    pub timeout_ms: i32,
}

/// The transactional ids of a coordinator, with their views.
pub type TransactionViews = klamm_sorted::SortedMap<StrBytes, TransactionView>;
