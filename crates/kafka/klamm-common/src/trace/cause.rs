//! The causes of trace events, as types. A cause becomes text only for a person or a file.

use std::fmt;
use std::hash::{Hash, Hasher};

macro_rules! causes {
    ($($(#[$doc:meta])+ $family:ident {
        $($(#[$variant_doc:meta])* $variant:ident => $text:literal,)+
        $(.. $other:ident,)?
    })+) => {$(
        $(#[$doc])+
        #[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
        pub enum $family {
            $($(#[$variant_doc])* $variant,)+
            $(
                /// A cause that no code depends on, with its description.
                $other(&'static str),
            )?
        }

        impl $family {
            /// Returns the description. It has a fixed address, by which a digest omits it.
            pub fn as_str(self) -> &'static str {
                match self {
                    $(Self::$variant => {
                        static TEXT: &str = $text;
                        TEXT
                    })+
                    $(Self::$other(text) => text,)?
                }
            }
        }

        $(impl From<&'static str> for $family {
            fn from(text: &'static str) -> Self {
                Self::$other(text)
            }
        })?

        impl fmt::Display for $family {
            fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
                f.write_str(self.as_str())
            }
        }

        /// Hashes the description, as the digests of older recordings did.
        impl Hash for $family {
            fn hash<H: Hasher>(&self, state: &mut H) {
                self.as_str().hash(state);
            }
        }
    )+};
}

causes! {
    /// The way in which a node's process exits, in `NodeStopped`.
    StopCause {
        Shutdown => "shutdown",
        Crash => "crash",
        PowerLoss => "power loss",
    }

    /// The reason for a write to the metadata log, in `BrokerFenced`, `LeaderElected`, `IsrChanged`
    /// and `ReplicasChanged`.
    MetadataCause {
        TopicCreated => "topic created",
        PartitionsAdded => "partitions added",
        /// The partition's leader sent an `AlterPartition` request.
        ProposedByLeader => "proposed by the leader",
        SessionTimedOut => "session timed out",
        SessionExpiredByFault => "session expired by a fault",
        ControlledShutdown => "controlled shutdown",
        Shutdown => "shutdown",
        FencingRequested => "the broker requested fencing",
        Unfenced => "unfenced",
        NewIncarnation => "a new broker incarnation registered",
        BrokerUnregistered => "broker unregistered",
        /// The cluster started on a data directory in which the broker was still unfenced.
        ClusterRestarted => "stopped before the cluster restarted",
        LogDirectoryOffline => "log directory offline",
        LogDirectoryAssigned => "log directory assigned",
        ElectionRequested => "ElectLeaders request",
        PreferredElection => "preferred leader election",
        UncleanElection => "unclean leader election",
        Reassignment => "reassignment",
        LeaderMovedByFault => "moved by a fault",
        IsrSetByFault => "set by a fault",
        /// A fault that removes a partition's leader was injected or healed.
        LeaderRemoval => "a fault was injected or healed",
        /// A write that changes no leader, ISR, assignment or fencing, such as a new ACL.
        Other => "the metadata changed",
    }

    /// A leader's reason for an `IsrProposed`.
    ProposalCause {
        ReplicaLags => "replica lags",
        FollowerCaughtUp => "follower caught up",
    }

    /// The reason for a `LogTruncated`.
    TruncationCause {
        Diverged => "diverged from the leader",
        DivergedFromQuorum => "diverged from the quorum's leader",
        /// The rule from before KIP-101.
        ToHighWatermark => "became a follower and truncated to its high watermark",
        LeaderLogIsShorter => "the leader's log end offset is lower",
        LeaderLogStartsLater => "the leader's log start offset is higher",
    }

    /// The reason for a `SegmentsDeleted`.
    DeletionCause {
        BelowLogStart => "below the log start",
        RetentionBytes => "retention.bytes",
        RetentionMs => "retention.ms",
    }

    /// The reason for a `MemberRemoved`. A member that is replaced while another one joins has the
    /// cause of that join instead.
    RemovalCause {
        Left => "left",
        LeftBeforeJoining => "left before it joined",
        /// An administrator removed a static member.
        RemovedByInstanceId => "removed by its instance id",
        PendingIdExpired => "pending member id expired",
        SessionExpired => "session expired",
        ShareSessionExpired => "session timed out",
        SessionExpiredByFault => "session expired by a fault",
        DisconnectedInFastMode => "disconnected in fast mode",
        JoinTimeout => "did not join in time",
        SyncTimeout => "did not sync in time",
        PartitionRevocationTimeout => "did not revoke partitions in time",
        TaskRevocationTimeout => "did not revoke tasks in time",
        .. Other,
    }

    /// The reason for a `TransactionState`.
    TransactionCause {
        ProducerInitialized => "producer initialized",
        PartitionsAdded => "partitions added",
        TimedOut => "timed out",
        FencedByNewProducer => "a new producer fences the old one",
        CommitRequested => "commit requested",
        AbortRequested => "abort requested",
        MarkersWritten => "all markers written",
        Expired => "expired",
    }

    /// The reason for a `ShareRecordsChanged`.
    ShareRecordCause {
        Acknowledged => "acknowledged",
        LockTimedOut => "acquisition lock timed out",
        .. Other,
    }
}

impl MetadataCause {
    /// Returns `true` if this is the cause of a new partition's first leader and ISR.
    pub const fn is_creation(self) -> bool {
        matches!(self, Self::TopicCreated | Self::PartitionsAdded)
    }
}
