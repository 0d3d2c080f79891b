//! The states of a transaction and their valid transitions (Kafka's `TransactionState`).

/// The state of a transactional id.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub(crate) enum TransactionState {
    /// The id has a producer but no transaction.
    Empty,
    /// A transaction is open.
    Ongoing,
    /// The commit is decided, but not every partition has its marker.
    PrepareCommit,
    /// The abort is decided, but not every partition has its marker.
    PrepareAbort,
    /// Every partition has its commit marker.
    CompleteCommit,
    /// Every partition has its abort marker.
    CompleteAbort,
    /// The id has expired and is about to be removed. Only used as a pending state.
    Dead,
    /// The producer is being fenced, and the next state is [`Self::PrepareAbort`]. Only used as a
    /// pending state.
    PrepareEpochFence,
}

impl TransactionState {
    /// All states, ordered by id.
    pub(crate) const ALL: &'static [Self] = &[
        Self::Empty,
        Self::Ongoing,
        Self::PrepareCommit,
        Self::PrepareAbort,
        Self::CompleteCommit,
        Self::CompleteAbort,
        Self::Dead,
        Self::PrepareEpochFence,
    ];

    /// Returns the id stored in `__transaction_state`.
    pub(crate) const fn id(self) -> i8 {
        self as i8
    }

    /// Looks up a state by id.
    pub(crate) fn from_id(id: i8) -> Option<Self> {
        Self::ALL.iter().copied().find(|state| state.id() == id)
    }

    /// Returns the name that Kafka's tools show.
    pub(crate) const fn name(self) -> &'static str {
        match self {
            Self::Empty => "Empty",
            Self::Ongoing => "Ongoing",
            Self::PrepareCommit => "PrepareCommit",
            Self::PrepareAbort => "PrepareAbort",
            Self::CompleteCommit => "CompleteCommit",
            Self::CompleteAbort => "CompleteAbort",
            Self::Dead => "Dead",
            Self::PrepareEpochFence => "PrepareEpochFence",
        }
    }

    /// Looks up a state by name.
    pub(crate) fn from_name(name: &str) -> Option<Self> {
        Self::ALL.iter().copied().find(|state| state.name() == name)
    }

    /// Whether the transition from `previous` to this state is valid (`VALID_PREVIOUS_STATES`).
    pub(crate) const fn can_follow(self, previous: Self) -> bool {
        match self {
            Self::Empty | Self::Dead => {
                matches!(previous, Self::Empty | Self::CompleteCommit | Self::CompleteAbort)
            }
            Self::Ongoing => {
                matches!(previous, Self::Ongoing | Self::Empty | Self::CompleteCommit | Self::CompleteAbort)
            }
            Self::PrepareCommit | Self::PrepareEpochFence => matches!(previous, Self::Ongoing),
            Self::PrepareAbort => matches!(
                previous,
                Self::Ongoing
                    | Self::PrepareEpochFence
                    | Self::Empty
                    | Self::CompleteCommit
                    | Self::CompleteAbort
            ),
            Self::CompleteCommit => matches!(previous, Self::PrepareCommit),
            Self::CompleteAbort => matches!(previous, Self::PrepareAbort),
        }
    }

    /// Whether an id in this state expires after `transactional.id.expiration.ms`.
    pub(crate) const fn is_expiration_allowed(self) -> bool {
        matches!(self, Self::Empty | Self::CompleteCommit | Self::CompleteAbort)
    }

    /// Whether the outcome is decided and the markers are being written.
    pub(crate) const fn is_prepared(self) -> bool {
        matches!(self, Self::PrepareCommit | Self::PrepareAbort)
    }
}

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
