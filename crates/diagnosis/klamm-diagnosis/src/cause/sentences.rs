//! The English of the causes. No code reads it.

use std::fmt;

use super::{Cause, Departure, FailedAttempt};

/// Returns the end of a sentence about a record whose codec the consumer may lack.
pub(crate) fn codec_clause(codec: Option<&str>) -> String {
    match codec {
        Some(codec) => {
            format!("; its batch is compressed with {codec}, which the consumer possibly cannot decompress")
        }
        None => String::new(),
    }
}

fn election(leader: i32) -> String {
    format!("broker {leader} became the leader without the data")
}

fn request_outcome(error: Option<&str>) -> String {
    error.map_or_else(|| "got no response".to_owned(), |error| format!("failed with {error}"))
}

fn rejected_commit(reason: &str, is_covered: bool) -> String {
    let effect = if is_covered { "another commit covers it" } else { "no later commit covers it" };
    format!("{reason}, and {effect}")
}

impl Cause {
    /// Returns a sentence that names no client, and is complete without the finding's message.
    pub fn title(&self) -> String {
        if let Some(departure) = self.departure() {
            return format!("a consumer had not committed its records when {departure}");
        }
        match self {
            Self::SentAgain { attempt, timed_out, is_idempotent, .. } => {
                let failure = match &attempt.error {
                    Some(error) => format!("the broker responded with {error}"),
                    None if *timed_out => "the producer received no response in time".to_owned(),
                    None => "the connection was lost".to_owned(),
                };
                let how = if *is_idempotent { "as a new record" } else { "without idempotence" };
                format!("a record was written, but {failure}, and it was sent again {how}")
            }
            Self::CommitFailed { offset, error, .. } => {
                format!("the commit of offset {offset} by the consumer {}", request_outcome(error.as_deref()))
            }
            Self::CommitMovedBack { .. } => "a client moved the committed offset back".to_owned(),
            Self::LeaderWithoutRecord { leader_was_in_isr: false, .. } => {
                format!("{self}; the new leader was not in the ISR")
            }
            Self::PositionDeleted { by_retention: true, offset } => {
                format!(
                    "retention deleted the consumer's position, and the consumer reset it to offset {offset}"
                )
            }
            Self::NoCommittedOffset { had_committed: true, offset } => {
                format!("the group's committed offset was gone, and the consumer started at offset {offset}")
            }
            _ => self.to_string(),
        }
    }

    fn sentence(&self) -> String {
        match self {
            Self::NotWritten { broker } => {
                format!("broker {broker} did not write the request, and acks=0 reports no errors")
            }
            Self::NotReplicated { acks, leader } => {
                format!("acks={acks} does not wait for replication, and {}", election(*leader))
            }
            Self::LeaderWithoutRecord { acks: 0 | 1, leader, .. } => {
                format!("{}, although all in-sync replicas had it", election(*leader))
            }
            Self::LeaderWithoutRecord { leader, .. } => {
                format!("{}, although the producer used acks=all", election(*leader))
            }
            Self::SentAgain { attempt, is_idempotent, by_application, .. } => {
                let how = if *by_application {
                    "the application sent the record again, which an idempotent producer does not prevent"
                } else if *is_idempotent {
                    "the record was sent again with a new producer id, epoch or sequence number"
                } else {
                    "the retry was not idempotent"
                };
                format!("the first attempt was written, but {attempt}, and {how}")
            }
            Self::Overtaken { attempt, offset, by_application: true } => format!(
                "{attempt}, and the application sent the record again after it had written a later one at \
                 offset {offset}"
            ),
            Self::Overtaken { attempt, offset, by_application: false } => {
                format!("{attempt}, and a later record was written at offset {offset} before the retry")
            }
            Self::FirstBatchOvertaken { attempt } => format!(
                "{attempt} to the producer's first batch, and then accepted a later one, because Kafka does \
                 not check the first sequence number; librdkafka reports such a record as delivered"
            ),
            Self::SendFailed { attempt } => attempt.to_string(),
            Self::SendFailedAfterCommit { attempt, group, is_certain } => {
                let doubt = if *is_certain { "" } else { "possibly " };
                format!("{attempt}, and {doubt}group {group} had committed the record's input")
            }

            Self::CommitFailed { client, offset, error, .. } => {
                format!("the commit of offset {offset} by {client} {}", request_outcome(error.as_deref()))
            }
            Self::EvictedBeforeCommit { client, .. } => {
                format!("{client} was evicted between its fetch and its commit")
            }
            Self::NotCommitted { .. } => {
                "no commit covered the previous fetch, so the records were either processed twice or only \
                 prefetched"
                    .to_owned()
            }
            Self::TransactionNotCommitted { offset } => {
                format!("the transaction with offset {offset} was not committed")
            }
            Self::CommitLost { offset } => {
                format!("the committed offset {offset} was deleted, expired or lost")
            }
            Self::CommitMovedBack { client, offset } => {
                format!("{client} moved the committed offset back to {offset}")
            }
            Self::RewoundByFault => "the group was rewound to an earlier offset".to_owned(),
            Self::SeekBack { committed } => {
                format!("the consumer moved its position below the committed offset {committed}")
            }

            Self::NoCommittedOffset { offset, .. } => {
                format!("the group had no committed offset, and the consumer started at offset {offset}")
            }
            Self::CommittedAhead { offset } => {
                format!("offset {offset} was committed before the records were fetched")
            }
            Self::PositionDeleted { offset, .. } => {
                format!("the position was deleted from the log, and the consumer reset it to offset {offset}")
            }
            Self::OutOfRangeByFault { offset } => format!(
                "a fetch failed with OFFSET_OUT_OF_RANGE, and the consumer reset its position to offset {offset}"
            ),
            Self::LogTruncated => {
                "the log was truncated below the consumer's position, and new records reused the offsets"
                    .to_owned()
            }
            Self::SeekForward { offset } => format!("the consumer moved its position to offset {offset}"),

            Self::CommitDuringRebalance { is_covered } => {
                rejected_commit("the group was rebalancing", *is_covered)
            }
            Self::CommitAfterMembershipChange { is_covered } => {
                rejected_commit("the consumer's membership or assignment had changed", *is_covered)
            }
            Self::CommitByNonMember { is_covered } => {
                rejected_commit("the client is not a member of the group", *is_covered)
            }
            Self::CommitRejected { is_covered } => {
                rejected_commit("the coordinator rejected it", *is_covered)
            }

            Self::Evicted { departure } => departure.to_string(),
            Self::PartitionNeverCommitted => "it committed other partitions, but never this one".to_owned(),
            Self::StoppedAfterEviction { client } => {
                format!("{client} was evicted, and has not fetched the partition since")
            }
            Self::StoppedAfterCommit { offset } => format!("its last commit was offset {offset}"),
            Self::RecordRepeated { codec } => format!(
                "the consumer keeps returning to this record, and no commit moves past it{}",
                codec_clause(codec.as_deref())
            ),
            Self::NotFetched { may_be_unreachable } => {
                let alternatives = if *may_be_unreachable {
                    "the consumer has stopped polling, or it cannot reach the leader"
                } else {
                    "or the consumer has stopped polling"
                };
                format!("the partition is assigned to it, but possibly it is paused, {alternatives}")
            }
            Self::RequestFailed { api, error } => {
                format!("its last {api} request {}", request_outcome(error.as_deref()))
            }
            Self::FetchRedirected { broker } => {
                format!("its last Fetch request was redirected to broker {broker}")
            }
            Self::FetchThrottled => "its last Fetch request was throttled".to_owned(),
            Self::ReadUncommitted => "the consumer uses isolation.level=read_uncommitted".to_owned(),

            Self::TransactionTimedOut => "the transaction timed out".to_owned(),
            Self::TransactionAbandoned => {
                "the producer disconnected without committing or aborting".to_owned()
            }
            Self::TransactionOngoing => "the producer has not committed or aborted yet".to_owned(),
            Self::FencedByFault => "the error was injected".to_owned(),
            Self::FencedByTimeout => "its transaction timed out".to_owned(),
            Self::FencedBySuccessor => "another client initialized the same transactional id".to_owned(),
        }
    }
}

impl fmt::Display for Cause {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.sentence())
    }
}

impl fmt::Display for FailedAttempt {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match &self.error {
            Some(error) if self.is_for_other_partition => write!(
                f,
                "broker {} responded with {error} for another partition of the request",
                self.broker
            ),
            Some(error) => write!(f, "broker {} responded with {error}", self.broker),
            None => write!(f, "the producer received no response from broker {}", self.broker),
        }
    }
}

/// Formats a clause in which "it" is the consumer.
impl fmt::Display for Departure {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            Self::Left => "it left its group",
            Self::LeftAtPollInterval => "it left its group when max.poll.interval.ms had expired",
            Self::LeftWithoutReason => "it left its group without sending a reason",
            Self::PollTimeout => "it exceeded max.poll.interval.ms",
            Self::SessionTimeout | Self::Frozen => {
                "the coordinator received no heartbeat from it for session.timeout.ms"
            }
            Self::ExpiredByFault => "a fault ended its session, as a long pause or a network problem does",
            Self::RebalanceTimeout => "it did not complete a rebalance in time",
            Self::Disconnected => "it disconnected without leaving the group",
            Self::Replaced => "a consumer with the same group.instance.id replaced it",
            Self::OtherMemberJoined => "another member joined the group",
            Self::Rebalance => "the group rebalanced",
            Self::Restarted => "it was restarted",
            Self::Unknown => "it returned to the committed offset without a change in its group",
        })
    }
}
