//! The versions of the transaction protocol.

/// The `transaction.version` level of a client or of the cluster (Kafka's `TransactionVersion`,
/// KIP-890).
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub enum TransactionVersion {
    /// The behavior before KIP-890.
    V0,
    /// Records in `__transaction_state` use the flexible format.
    V1,
    /// Each transaction has its own epoch, and producing to a partition adds it to the transaction.
    V2,
}

impl TransactionVersion {
    /// Converts a feature level. An unknown level maps to the nearest known one.
    pub const fn from_level(level: i16) -> Self {
        match level {
            ..=0 => Self::V0,
            1 => Self::V1,
            2.. => Self::V2,
        }
    }

    /// Returns the feature level.
    pub const fn level(self) -> i16 {
        self as i16
    }

    /// Returns the record version for `__transaction_state`.
    pub const fn log_value_version(self) -> i16 {
        match self {
            Self::V0 => 0,
            Self::V1 | Self::V2 => 1,
        }
    }

    /// Whether ending a transaction bumps the producer epoch.
    pub const fn bumps_epoch(self) -> bool {
        matches!(self, Self::V2)
    }
}
