//! The origin of an append, which determines how it is validated.

use crate::producer_state::VerificationGuard;

/// The origin of an append, which determines how it is validated (`AppendOrigin`).
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum AppendOrigin {
    /// A client. All validation applies.
    Client,
    /// The group or transaction coordinator. Transaction markers are allowed.
    Coordinator,
    /// The leader of a Raft quorum. It can write control batches, and is responsible for sizes and
    /// timestamps itself.
    Raft,
    /// Replication from the partition leader. Batches are appended unchanged.
    Replication,
}

/// The origin of an append and its transaction context. Can be converted from an [`AppendOrigin`].
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct AppendOptions {
    pub origin: AppendOrigin,
    /// Proof that the partition was added to the transaction.
    pub guard: Option<VerificationGuard>,
    /// The `transaction.version` of a marker. From version 2 on, the marker's producer epoch is
    /// above that of the transaction's records.
    pub transaction_version: i16,
}

impl From<AppendOrigin> for AppendOptions {
    fn from(origin: AppendOrigin) -> Self {
        Self { origin, guard: None, transaction_version: 0 }
    }
}
