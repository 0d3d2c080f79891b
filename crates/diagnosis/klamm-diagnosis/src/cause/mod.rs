//! The causes of findings, as types. `sentences.rs` has their English.

mod sentences;

pub(crate) use self::sentences::codec_clause;

/// The reason for a [`Finding`](crate::Finding). It is displayed as the finding's `cause`.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
#[cfg_attr(feature = "serialize", derive(serde::Serialize), serde(tag = "type", rename_all = "kebab-case"))]
#[cfg_attr(feature = "json", derive(serde::Deserialize, schemars::JsonSchema))]
#[non_exhaustive]
pub enum Cause {
    /// A broker did not write a request with `acks=0`.
    NotWritten { broker: i32 },
    /// A record with `acks=0` or `acks=1` had not been replicated when its leader changed.
    NotReplicated { acks: i16, leader: i32 },
    /// A broker became the leader without a record that the whole ISR had.
    LeaderWithoutRecord { acks: i16, leader: i32, leader_was_in_isr: bool },
    /// An attempt failed although it was written, and the record was sent again.
    SentAgain { attempt: FailedAttempt, timed_out: bool, is_idempotent: bool, by_application: bool },
    /// An attempt failed, and a later record was written at `offset` before the next one.
    Overtaken { attempt: FailedAttempt, offset: i64, by_application: bool },
    /// An idempotent producer's first batch failed, and the broker accepted a later one.
    FirstBatchOvertaken { attempt: FailedAttempt },
    /// The last attempt to write a record failed.
    SendFailed { attempt: FailedAttempt },
    /// The same, and a group had committed the input that the record was made from.
    SendFailedAfterCommit { attempt: FailedAttempt, group: String, is_certain: bool },

    /// A commit was rejected with `error`, or got no response. `after` is set if it was rejected
    /// because the consumer had already lost the partition.
    CommitFailed { client: String, offset: i64, error: Option<String>, after: Option<Departure> },
    /// A consumer was evicted between its fetch and its commit.
    EvictedBeforeCommit { client: String, departure: Departure },
    /// A consumer gave up a partition without committing all that it had fetched.
    NotCommitted { departure: Departure },
    /// The transaction that had the offset was not committed.
    TransactionNotCommitted { offset: i64 },
    /// The coordinator no longer has a committed offset.
    CommitLost { offset: i64 },
    /// A client lowered the committed offset.
    CommitMovedBack { client: String, offset: i64 },
    /// A fault lowered the committed offset.
    RewoundByFault,
    /// A consumer moved its position below the committed offset.
    SeekBack { committed: i64 },

    /// A consumer started at `offset`, because its group had no committed offset.
    NoCommittedOffset { offset: i64, had_committed: bool },
    /// The committed offset was past records that had not been fetched.
    CommittedAhead { offset: i64 },
    /// A consumer's position was deleted from the log, and was reset to `offset`.
    PositionDeleted { offset: i64, by_retention: bool },
    /// A fault returned `OFFSET_OUT_OF_RANGE`, and the position was reset to `offset`.
    OutOfRangeByFault { offset: i64 },
    /// The log was truncated below a consumer's position.
    LogTruncated,
    /// A consumer moved its position forward.
    SeekForward { offset: i64 },

    /// A commit was rejected during a rebalance. `is_covered` is set if another one covers it.
    CommitDuringRebalance { is_covered: bool },
    /// A commit was rejected because the consumer's membership or assignment had changed.
    CommitAfterMembershipChange { is_covered: bool },
    /// A commit was rejected because the client is not a member of the group.
    CommitByNonMember { is_covered: bool },
    /// A commit was rejected for another reason.
    CommitRejected { is_covered: bool },

    /// A member was removed from its group because of a timeout.
    Evicted { departure: Departure },
    /// A group has committed other partitions, but not this one.
    PartitionNeverCommitted,
    /// A consumer has not fetched the partition since its eviction.
    StoppedAfterEviction { client: String },
    /// A group stopped after it had committed `offset`.
    StoppedAfterCommit { offset: i64 },
    /// A consumer keeps fetching a record. `codec` is set if the consumer may lack it.
    RecordRepeated { codec: Option<String> },
    /// A member does not fetch an assigned partition.
    NotFetched { may_be_unreachable: bool },
    /// A client's last request of an API failed with `error`, or got no response.
    RequestFailed { api: String, error: Option<String> },
    /// A consumer's last fetch was redirected to another replica (KIP-392).
    FetchRedirected { broker: i32 },
    /// A quota delays a consumer's requests.
    FetchThrottled,
    /// A consumer uses `isolation.level=read_uncommitted`.
    ReadUncommitted,

    /// A transaction exceeded `transaction.timeout.ms`.
    TransactionTimedOut,
    /// A producer disconnected during a transaction.
    TransactionAbandoned,
    /// A connected producer has not ended its transaction.
    TransactionOngoing,
    /// A fault returned an error that fences a producer.
    FencedByFault,
    /// A producer was fenced when its transaction timed out.
    FencedByTimeout,
    /// Another client initialized the same transactional id.
    FencedBySuccessor,
}

/// A Produce request that its producer considers failed.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
#[cfg_attr(feature = "serialize", derive(serde::Serialize))]
#[cfg_attr(feature = "json", derive(serde::Deserialize, schemars::JsonSchema))]
#[non_exhaustive]
pub struct FailedAttempt {
    /// The broker that received the request.
    pub broker: i32,
    /// The name of the error, or none if the producer received no response.
    pub error: Option<String>,
    /// Whether the error was for another partition of the request.
    pub is_for_other_partition: bool,
}

/// The way in which a consumer lost a partition.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
#[cfg_attr(feature = "serialize", derive(serde::Serialize), serde(rename_all = "kebab-case"))]
#[cfg_attr(feature = "json", derive(serde::Deserialize, schemars::JsonSchema))]
#[non_exhaustive]
pub enum Departure {
    /// It was closed, or it unsubscribed.
    Left,
    /// It left without a reason just as `max.poll.interval.ms` expired, and kept running.
    LeftAtPollInterval,
    /// It left without a reason, and may or may not have exceeded `max.poll.interval.ms`.
    LeftWithoutReason,
    /// It left, and reported that it had exceeded `max.poll.interval.ms`.
    PollTimeout,
    /// Its session expired, because its heartbeats did not succeed.
    SessionTimeout,
    /// Its session expired, because it sent no heartbeat although it was connected.
    Frozen,
    /// A fault ended its session early.
    ExpiredByFault,
    /// It did not complete a rebalance in time.
    RebalanceTimeout,
    /// Its session expired after it had disconnected.
    Disconnected,
    /// A static member with the same `group.instance.id` replaced it.
    Replaced,
    /// The group rebalanced because another member joined.
    OtherMemberJoined,
    /// The group rebalanced for another reason.
    Rebalance,
    /// It has a manual assignment, and started again.
    Restarted,
    /// It started again without a change in its group.
    Unknown,
}

impl Cause {
    /// Returns `true` if two causes are the same, apart from what differs between two runs of one
    /// failure: names, offsets, node ids, and what only some client libraries reveal.
    pub fn is_same_type(&self, other: &Self) -> bool {
        self.generalized() == other.generalized()
    }

    /// Returns how the consumer lost its partition, if that is why records were redelivered.
    pub const fn departure(&self) -> Option<Departure> {
        match *self {
            Self::CommitFailed { after, .. } => after,
            Self::EvictedBeforeCommit { departure, .. } | Self::NotCommitted { departure } => Some(departure),
            _ => None,
        }
    }

    fn generalized(&self) -> Self {
        let mut cause = self.clone();
        match &mut cause {
            // Whether a consumer tries to commit for a partition that it has lost depends on its
            // library.
            Self::CommitFailed { after: Some(departure), .. }
            | Self::EvictedBeforeCommit { departure, .. }
            | Self::NotCommitted { departure } => {
                return Self::NotCommitted { departure: departure.generalized() };
            }
            Self::Evicted { departure } => *departure = departure.generalized(),
            Self::NotWritten { broker }
            | Self::FetchRedirected { broker }
            | Self::NotReplicated { leader: broker, .. }
            | Self::LeaderWithoutRecord { leader: broker, .. } => *broker = 0,
            Self::SentAgain { attempt, by_application, .. } => (attempt.broker, *by_application) = (0, false),
            Self::Overtaken { attempt, offset, .. } => (attempt.broker, *offset) = (0, 0),
            Self::FirstBatchOvertaken { attempt } | Self::SendFailed { attempt } => attempt.broker = 0,
            Self::SendFailedAfterCommit { attempt, group, .. } => {
                (attempt.broker, *group) = (0, String::new())
            }
            Self::CommitFailed { client, offset, after: None, .. }
            | Self::CommitMovedBack { client, offset } => {
                (*client, *offset) = (String::new(), 0);
            }
            Self::StoppedAfterEviction { client } => client.clear(),
            Self::TransactionNotCommitted { offset }
            | Self::CommitLost { offset }
            | Self::SeekBack { committed: offset }
            | Self::NoCommittedOffset { offset, .. }
            | Self::CommittedAhead { offset }
            | Self::PositionDeleted { offset, .. }
            | Self::OutOfRangeByFault { offset }
            | Self::SeekForward { offset }
            | Self::StoppedAfterCommit { offset } => *offset = 0,
            Self::RewoundByFault
            | Self::LogTruncated
            | Self::CommitDuringRebalance { .. }
            | Self::CommitAfterMembershipChange { .. }
            | Self::CommitByNonMember { .. }
            | Self::CommitRejected { .. }
            | Self::PartitionNeverCommitted
            | Self::RecordRepeated { .. }
            | Self::NotFetched { .. }
            | Self::RequestFailed { .. }
            | Self::FetchThrottled
            | Self::ReadUncommitted
            | Self::TransactionTimedOut
            | Self::TransactionAbandoned
            | Self::TransactionOngoing
            | Self::FencedByFault
            | Self::FencedByTimeout
            | Self::FencedBySuccessor => {}
        }
        cause
    }
}

impl Departure {
    /// Returns `true` if the consumer is known to have been removed because of a timeout.
    pub(crate) const fn is_eviction(self) -> bool {
        match self {
            Self::PollTimeout
            | Self::SessionTimeout
            | Self::Frozen
            | Self::ExpiredByFault
            | Self::RebalanceTimeout
            | Self::Disconnected => true,
            Self::Left
            | Self::LeftAtPollInterval
            | Self::LeftWithoutReason
            | Self::Replaced
            | Self::OtherMemberJoined
            | Self::Rebalance
            | Self::Restarted
            | Self::Unknown => false,
        }
    }

    /// Merges the departures that are due to the same timeout.
    const fn generalized(self) -> Self {
        match self {
            Self::LeftAtPollInterval => Self::PollTimeout,
            Self::Frozen => Self::SessionTimeout,
            other => other,
        }
    }
}
