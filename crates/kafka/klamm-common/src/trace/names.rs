//! The names of the event kinds, used to filter and search the trace.

use std::fmt;
use std::str::FromStr;

use super::client::ClientTraceEvent;
use super::event::TraceKind;
use super::group::GroupEvent;
use super::share::ShareEvent;
use super::transaction::TransactionEvent;

/// Lists every variant once. A new variant does not compile until it is added here.
macro_rules! names {
    ($($own:ident,)*; $($outer:ident($inner:ident) { $($name:ident,)* })*) => {
        /// The kind of an event without its details: the name of its variant.
        #[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash)]
        #[non_exhaustive]
        pub enum EventKind {
            $(#[doc = concat!("[`TraceKind::", stringify!($own), "`].")] $own,)*
            $($(#[doc = concat!("[`", stringify!($inner), "::", stringify!($name), "`].")] $name,)*)*
        }

        impl EventKind {
            /// All event kinds.
            pub const ALL: &[Self] = &[$(Self::$own,)* $($(Self::$name,)*)*];

            /// Returns the kind's name, such as `HighWatermarkMoved`.
            pub const fn name(self) -> &'static str {
                match self {
                    $(Self::$own => stringify!($own),)*
                    $($(Self::$name => stringify!($name),)*)*
                }
            }
        }

        impl TraceKind {
            /// The names of all event kinds.
            pub const NAMES: &[&'static str] = &[$(stringify!($own),)* $($(stringify!($name),)*)*];

            /// Returns the event's kind without its details.
            pub const fn kind(&self) -> EventKind {
                match self {
                    $(Self::$own { .. } => EventKind::$own,)*
                    $($(Self::$outer($inner::$name { .. }) => EventKind::$name,)*)*
                }
            }
        }
    };
}

names! {
    NodeStarted,
    NodeStopped,
    BrokerRegistered,
    BrokerFenced,
    HeartbeatExpired,
    RequestExpired,
    BrokerUnfenced,
    BrokerShuttingDown,
    BrokerUnregistered,
    ControllerElected,
    QuorumState,
    VoteAnswered,
    ControllerDeposed,
    SnapshotTaken,
    SnapshotLoaded,
    IsrRefused,
    PartitionsAdded,
    ConfigChanged,
    ClientThrottled,
    ClientLoggedIn,
    LoginRefused,
    TopicCreated,
    TopicDeleted,
    LeaderElected,
    IsrChanged,
    ReplicasChanged,
    IsrProposed,
    BecameLeader,
    BecameFollower,
    Appended,
    HighWatermarkMoved,
    LastStableOffsetMoved,
    LogDirectoryOffline,
    LogSetAside,
    LogTruncated,
    ReplicaMoveBegan,
    ReplicaMoveEnded,
    LogCompacted,
    LogUncleanable,
    SegmentsDeleted,
    FaultArmed,
    FaultFired,
    FaultHealed,
    BrokerRunning,
    RegistrationRefused,
    NodeHalted,
    MetadataNotTaken,
    MetadataLogNotClosed,
    FetchRefused,
    FetchNotAppended,
    TopicNotCreated,
    Stalled,
    IdleTimeSkipped,
    RequestRefused,
    ClientMetricsPushed,
    ControllerRegistered,
    ControllerUnregistered,
    TestEnded,
    ;
    Client(ClientTraceEvent) {
        ClientSent,
        ClientAcked,
        ClientFailed,
        ClientConsumed,
    }
    Group(GroupEvent) {
        GroupState,
        MemberJoined,
        MemberReplaced,
        MemberRemoved,
        GroupEpochBumped,
        TargetAssignmentComputed,
        MemberReconciled,
        TasksReconciled,
        GroupConverted,
        GroupsLoaded,
        RequestForgotten,
    }
    Share(ShareEvent) {
        SharePartitionLoaded,
        SharePartitionDropped,
        ShareRecordsAcquired,
        ShareRecordsRenewed,
        ShareRecordsChanged,
        ShareStateLoaded,
    }
    Transaction(TransactionEvent) {
        MarkerAppended,
        TransactionVerified,
        TransactionState,
        TransactionMarkersSent,
        TransactionRefused,
        MarkerGivenUp,
        TransactionsLoaded,
    }
}

impl TraceKind {
    /// Returns the name of the event's kind, such as `HighWatermarkMoved`.
    pub const fn name(&self) -> &'static str {
        self.kind().name()
    }
}

impl fmt::Display for EventKind {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(self.name())
    }
}

/// An unknown event kind name.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct UnknownKind(pub String);

impl fmt::Display for UnknownKind {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "unknown event kind `{}`; expected one of: {}", self.0, TraceKind::NAMES.join(", "))
    }
}

impl std::error::Error for UnknownKind {}

impl FromStr for EventKind {
    type Err = UnknownKind;

    fn from_str(name: &str) -> Result<Self, UnknownKind> {
        let kind = Self::ALL.iter().find(|kind| kind.name() == name);
        kind.copied().ok_or_else(|| UnknownKind(name.to_owned()))
    }
}

#[cfg(test)]
mod tests {
    use klamm_wire::StrBytes;

    use super::*;

    #[test]
    fn kind_name_matches_variant_name() {
        assert_eq!(TraceKind::NodeStarted.name(), "NodeStarted");
        assert_eq!(
            TraceKind::NodeStopped { cause: crate::trace::cause::StopCause::Crash }.name(),
            "NodeStopped"
        );
        let empty = StrBytes::from_static_str("");
        let joined = GroupEvent::MemberJoined { group: empty.clone(), member: empty };
        assert_eq!(TraceKind::from(joined).kind(), EventKind::MemberJoined);
        assert_eq!(EventKind::ALL.iter().map(|kind| kind.name()).collect::<Vec<_>>(), TraceKind::NAMES);
    }

    #[test]
    fn kind_is_parsed_from_its_name() {
        assert!(EventKind::ALL.iter().all(|kind| kind.name().parse() == Ok(*kind)));
        let unknown = "LeaderElect".parse::<EventKind>().unwrap_err();
        assert!(
            unknown
                .to_string()
                .starts_with("unknown event kind `LeaderElect`; expected one of: NodeStarted, ")
        );
    }
}
