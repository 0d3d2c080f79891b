//! The types of groups, and the states of groups, their records, transactions and the quorum.
//!
//! Kafka's responses, trace events and views have Kafka's name for a state. Code that
//! depends on such a field converts it with `from_name`. Nothing else compares these strings.

use std::fmt;

macro_rules! named_enums {
    ($($(#[$doc:meta])+ $family:ident { $($(#[$variant_doc:meta])+ $variant:ident => $name:literal,)+ })+) => {$(
        $(#[$doc])+
        #[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash)]
        pub enum $family {
            $($(#[$variant_doc])+ $variant,)+
        }

        impl $family {
            /// All variants, in the order of their declaration.
            pub const ALL: &'static [Self] = &[$(Self::$variant,)+];

            /// Returns Kafka's name for the variant.
            pub const fn name(self) -> &'static str {
                match self {
                    $(Self::$variant => $name,)+
                }
            }

            /// Returns the variant that has exactly this name, or `None` if there is none.
            pub fn from_name(name: &str) -> Option<Self> {
                Self::ALL.iter().copied().find(|variant| variant.name() == name)
            }
        }

        impl fmt::Display for $family {
            fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
                f.pad(self.name())
            }
        }
    )+};
}

named_enums! {
    /// The type of a group, which determines its rebalance protocol (Kafka's `GroupType`).
    GroupType {
        /// Uses `JoinGroup` and `SyncGroup`, or only stores offsets.
        Classic => "classic",
        /// A consumer group of KIP-848.
        Consumer => "consumer",
        /// A share group (KIP-932).
        Share => "share",
        /// A streams group (KIP-1071).
        Streams => "streams",
    }

    /// The state of a group of any type (Kafka's `GroupState`).
    GroupState {
        /// The group has no members, but may have offsets.
        Empty => "Empty",
        /// A classic group waits for its members to join or rejoin.
        PreparingRebalance => "PreparingRebalance",
        /// A classic group waits for its leader's assignment.
        CompletingRebalance => "CompletingRebalance",
        /// Every member has its assignment.
        Stable => "Stable",
        /// The group has been unloaded or deleted.
        Dead => "Dead",
        /// The target assignment of a consumer or streams group is older than its group epoch.
        Assigning => "Assigning",
        /// Some members of a consumer or streams group have not reached their target assignment.
        Reconciling => "Reconciling",
        /// A streams group lacks its topology or some of its topics.
        NotReady => "NotReady",
    }

    /// The delivery state of a record in a share group (Kafka's `RecordState`).
    RecordState {
        /// Any member may acquire the record.
        Available => "AVAILABLE",
        /// A member holds the record's acquisition lock.
        Acquired => "ACQUIRED",
        /// A member has accepted the record.
        Acknowledged => "ACKNOWLEDGED",
        /// The record will not be delivered again, and is being written to the group's dead-letter
        /// queue (KIP-1191).
        Archiving => "ARCHIVING",
        /// The record will not be delivered again: it was rejected, reached the delivery limit, or
        /// is no longer in the log.
        Archived => "ARCHIVED",
    }

    /// The state of a transactional id (Kafka's `TransactionState`), in the order of Kafka's ids.
    TransactionState {
        /// The id has a producer but no transaction.
        Empty => "Empty",
        /// A transaction is open.
        Ongoing => "Ongoing",
        /// The commit is decided, but not every partition has its marker.
        PrepareCommit => "PrepareCommit",
        /// The abort is decided, but not every partition has its marker.
        PrepareAbort => "PrepareAbort",
        /// Every partition has its commit marker.
        CompleteCommit => "CompleteCommit",
        /// Every partition has its abort marker.
        CompleteAbort => "CompleteAbort",
        /// The id has expired and is about to be removed. Only used as a pending state.
        Dead => "Dead",
        /// The producer is being fenced, and the next state is [`Self::PrepareAbort`]. Only used as
        /// a pending state.
        PrepareEpochFence => "PrepareEpochFence",
    }

    /// A controller's role in the current epoch of the quorum (Kafka's `QuorumState`).
    QuorumState {
        /// Waits for a leader, and votes for the first candidate.
        Unattached => "Unattached",
        /// Requests pre-votes without bumping the epoch (KIP-996).
        Prospective => "Prospective",
        /// Has voted for itself and requests votes.
        Candidate => "Candidate",
        /// Leads the epoch.
        Leader => "Leader",
        /// Fetches from the epoch's leader.
        Follower => "Follower",
        /// Has resigned as the leader of the epoch.
        Resigned => "Resigned",
    }
}

impl GroupState {
    /// Returns `true` during a rebalance, in any group protocol.
    pub const fn is_rebalancing(self) -> bool {
        match self {
            Self::PreparingRebalance | Self::CompletingRebalance | Self::Assigning | Self::Reconciling => {
                true
            }
            Self::Empty | Self::Stable | Self::Dead | Self::NotReady => false,
        }
    }
}

impl RecordState {
    /// Returns Kafka's ID for the state.
    pub const fn id(self) -> i8 {
        match self {
            Self::Available => 0,
            Self::Acquired => 1,
            Self::Acknowledged => 2,
            Self::Archiving => 3,
            Self::Archived => 4,
        }
    }

    /// Returns the state with this Kafka ID.
    pub const fn from_id(id: i8) -> Option<Self> {
        Some(match id {
            0 => Self::Available,
            1 => Self::Acquired,
            2 => Self::Acknowledged,
            3 => Self::Archiving,
            4 => Self::Archived,
            _ => return None,
        })
    }

    /// Whether the state is final.
    pub const fn is_terminal(self) -> bool {
        matches!(self, Self::Acknowledged | Self::Archived)
    }

    /// Whether the transition to `next` is valid (`validateTransition`).
    pub const fn can_transition_to(self, next: Self) -> bool {
        match self {
            Self::Available => matches!(next, Self::Acquired),
            Self::Acquired => !matches!(next, Self::Acquired),
            // An archiving record is archived directly, not through a transition.
            Self::Acknowledged | Self::Archiving | Self::Archived => false,
        }
    }
}

impl TransactionState {
    /// Returns the id stored in `__transaction_state`.
    pub const fn id(self) -> i8 {
        self as i8
    }

    /// Looks up a state by id.
    pub fn from_id(id: i8) -> Option<Self> {
        Self::ALL.iter().copied().find(|state| state.id() == id)
    }

    /// Whether the transition from `previous` to this state is valid (`VALID_PREVIOUS_STATES`).
    pub const fn can_follow(self, previous: Self) -> bool {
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
    pub const fn is_expiration_allowed(self) -> bool {
        matches!(self, Self::Empty | Self::CompleteCommit | Self::CompleteAbort)
    }

    /// Whether the outcome is decided and the markers are being written.
    pub const fn is_prepared(self) -> bool {
        matches!(self, Self::PrepareCommit | Self::PrepareAbort)
    }
}
