//! The transaction coordinator's timers.

/// A timer key of the transaction coordinator.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub enum TransactionTimer {
    /// Loads the next chunk of a partition's log.
    Load {
        /// The partition of `__transaction_state`.
        partition: i32,
    },
    /// An append was not committed within the write timeout.
    WriteTimeout {
        /// The partition of `__transaction_state`.
        partition: i32,
    },
    /// Aborts timed-out transactions.
    AbortTimedOut,
    /// Removes expired transactional ids.
    RemoveExpired,
    /// Retries failed markers and completion records.
    Retry,
}
