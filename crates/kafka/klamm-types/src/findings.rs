//! The kinds of findings, their severities, and the guarantees that they break.

use std::fmt;
use std::str::FromStr;

/// The error for a string that is not the name of a [`FindingKind`], [`Severity`] or [`Guarantee`].
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct UnknownName(String);

impl fmt::Display for UnknownName {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.0)
    }
}

impl std::error::Error for UnknownName {}

/// Defines an enum whose variants have stable names, which are also their text and JSON forms.
macro_rules! named_enum {
    ($(#[$meta:meta])* $type:ident, $noun:literal { $($(#[$doc:meta])* $variant:ident $name:literal,)* }) => {
        $(#[$meta])*
        #[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash)]
        #[cfg_attr(feature = "serde", derive(serde::Serialize, serde::Deserialize))]
        #[cfg_attr(feature = "schemars", derive(schemars::JsonSchema))]
        pub enum $type {
            $($(#[$doc])* #[cfg_attr(feature = "serde", serde(rename = $name))] $variant,)*
        }

        impl $type {
            /// All values.
            pub const ALL: &'static [Self] = &[$(Self::$variant,)*];

            /// Returns the stable name.
            pub const fn name(self) -> &'static str {
                match self {
                    $(Self::$variant => $name,)*
                }
            }
        }

        impl fmt::Display for $type {
            fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
                f.write_str(self.name())
            }
        }

        impl FromStr for $type {
            type Err = UnknownName;

            fn from_str(name: &str) -> Result<Self, UnknownName> {
                Self::ALL.iter().copied().find(|value| value.name() == name).ok_or_else(|| {
                    UnknownName(format!("unknown {} {name:?}; use one of: {}", $noun, [$($name),*].join(", ")))
                })
            }
        }
    };
}

named_enum! {
    /// The severity of a finding, in ascending order.
    Severity, "severity" {
        /// Behaviour that a healthy application may have.
        Note "note",
        /// Behaviour that is harmless only if the application handles it.
        Warning "warning",
        /// Data loss.
        Error "error",
    }
}

named_enum! {
    /// A delivery guarantee, from the weakest to the strongest.
    Guarantee, "guarantee" {
        /// No record is lost or skipped.
        AtLeastOnce "at-least-once",
        /// In addition, no record is duplicated, reordered, or read although it was aborted.
        ExactlyOnce "exactly-once",
    }
}

named_enum! {
    /// The kind of a finding. Later releases may add kinds.
    #[non_exhaustive]
    FindingKind, "finding kind" {
        /// A record that the producer considers written is not in the log.
        RecordLost "record-lost",
        /// A retry wrote a record again.
        RecordDuplicated "record-duplicated",
        /// A retry wrote a record after one that was sent later.
        RecordsReordered "records-reordered",
        /// Every attempt to write a record failed.
        RecordNotRetried "record-not-retried",
        /// A group fetched records that it had fetched before.
        RecordsRedelivered "records-redelivered",
        /// A group moved past records that it never fetched.
        RecordsSkipped "records-skipped",
        /// An offset commit was rejected.
        CommitRejected "commit-rejected",
        /// A member was removed from its group because of a timeout.
        MemberEvicted "member-evicted",
        /// A group stopped before it had committed the records that were available.
        LagLeft "lag-left",
        /// A consumer keeps fetching the same record.
        ConsumerStuck "consumer-stuck",
        /// A producer neither committed nor aborted its transaction.
        TransactionLeftOpen "transaction-left-open",
        /// A transactional producer was fenced and did not recover.
        ProducerFenced "producer-fenced",
        /// A consumer fetched records of an aborted transaction with `read_uncommitted`.
        AbortedRecordsRead "aborted-records-read",
        /// A producer uses `acks=0` or `acks=1`.
        WeakAcks "weak-acks",
        /// A producer is not idempotent.
        NoIdempotence "no-idempotence",
        /// A member does not fetch the records of a partition that is assigned to it.
        PartitionNotFetched "partition-not-fetched",
        /// No client sent a request. This and the following kinds are only diagnoses.
        NoClient "no-client",
        /// A TLS handshake failed, or only one side uses TLS.
        HandshakeFailed "handshake-failed",
        /// A client failed to authenticate.
        AuthenticationFailed "authentication-failed",
        /// A client did not get past its bootstrap server.
        AddressUnreachable "address-unreachable",
        /// A request was rejected, and did not succeed later.
        RequestRejected "request-rejected",
        /// A consumer stopped before it had joined its group.
        JoinPending "join-pending",
        /// A group waited for a member that had disconnected without leaving.
        MemberNotClosed "member-not-closed",
        /// A partition was created after its consumer had joined.
        TopicCreatedLate "topic-created-late",
        /// A group assigned a partition with records to no member.
        NoAssignment "no-assignment",
        /// A consumer left its group, but kept running.
        PollIntervalExceeded "poll-interval-exceeded",
        /// A `read_committed` consumer waited for an open transaction.
        BlockedByTransaction "blocked-by-transaction",
        /// A fetch waited for `fetch.min.bytes`.
        FetchHeld "fetch-held",
        /// A running member has not committed the records that it received.
        NotCommitted "not-committed",
        /// A consumer received the records of an earlier test.
        LeftoverRecords "leftover-records",
        /// A consumer resumed at an earlier commit, and received nothing.
        LeftoverOffsets "leftover-offsets",
        /// Retention deleted records that no consumer had fetched.
        RecordsExpired "records-expired",
        /// A value does not match the schemas in the Schema Registry.
        ValueNotDecodable "value-not-decodable",
        /// A topic had unread records, while a consumer waited for another.
        TopicNotRead "topic-not-read",
        /// A consumer waited for a topic that nothing was written to.
        TopicEmpty "topic-empty",
        /// A group committed records whose output was never acknowledged.
        CommittedBeforeAck "committed-before-ack",
        /// A group committed the offset of its last record instead of the next one.
        CommitTooLow "commit-too-low",
        /// A consumer stopped fetching after a fault.
        ConsumerStopped "consumer-stopped",
        /// A producer stopped sending after a fault, with an open transaction.
        ProducerStopped "producer-stopped",
        /// The members of a group subscribe to different topics, and one was assigned to none.
        SubscriptionsDiffer "subscriptions-differ",
        /// The records of one key are in several partitions.
        KeySplit "key-split",
        /// A client used a partition that its topic does not have.
        PartitionMissing "partition-missing",
        /// The locks of a share group expired.
        RecordsReleased "records-released",
        /// A share group archived records that it had not accepted.
        RecordsArchived "records-archived",
    }
}

impl FindingKind {
    /// Returns the weakest guarantee that a finding of this kind breaks, unless it is a note.
    pub const fn breaks(self) -> Option<Guarantee> {
        match self {
            Self::RecordLost | Self::RecordNotRetried | Self::RecordsSkipped => Some(Guarantee::AtLeastOnce),
            Self::RecordDuplicated
            | Self::RecordsReordered
            | Self::RecordsRedelivered
            | Self::AbortedRecordsRead => Some(Guarantee::ExactlyOnce),
            _ => None,
        }
    }

    /// Returns `true` if this kind describes a client's configuration instead of an event.
    pub const fn is_configuration(self) -> bool {
        matches!(self, Self::WeakAcks | Self::NoIdempotence)
    }
}
