//! Patterns without `..`. A new field of a variant breaks them. The test of 89630e4e checks the
//! exhaustive enums, and this release added none.

use klamm::findings::{Cause, Departure, FailedAttempt};

/// Requires a value to have a type.
fn is<T>(_: T) {}

fn match_cause(cause: Cause) {
    match cause {
        Cause::NotWritten { broker } => is::<i32>(broker),
        Cause::NotReplicated { acks, leader } => is::<(i16, i32)>((acks, leader)),
        Cause::LeaderWithoutRecord { acks, leader, leader_was_in_isr } => {
            is::<(i16, i32, bool)>((acks, leader, leader_was_in_isr))
        }
        Cause::SentAgain { attempt, timed_out, is_idempotent, by_application } => {
            is::<(FailedAttempt, bool, bool, bool)>((attempt, timed_out, is_idempotent, by_application))
        }
        Cause::Overtaken { attempt, offset, by_application } => {
            is::<(FailedAttempt, i64, bool)>((attempt, offset, by_application))
        }
        Cause::FirstBatchOvertaken { attempt } => is::<FailedAttempt>(attempt),
        Cause::SendFailed { attempt } => is::<FailedAttempt>(attempt),
        Cause::SendFailedAfterCommit { attempt, group, is_certain } => {
            is::<(FailedAttempt, String, bool)>((attempt, group, is_certain))
        }
        Cause::CommitFailed { client, offset, error, after } => {
            is::<(String, i64, Option<String>, Option<Departure>)>((client, offset, error, after))
        }
        Cause::EvictedBeforeCommit { client, departure } => is::<(String, Departure)>((client, departure)),
        Cause::NotCommitted { departure } => is::<Departure>(departure),
        Cause::TransactionNotCommitted { offset } => is::<i64>(offset),
        Cause::CommitLost { offset } => is::<i64>(offset),
        Cause::CommitMovedBack { client, offset } => is::<(String, i64)>((client, offset)),
        Cause::SeekBack { committed } => is::<i64>(committed),
        Cause::NoCommittedOffset { offset, had_committed } => is::<(i64, bool)>((offset, had_committed)),
        Cause::CommittedAhead { offset } => is::<i64>(offset),
        Cause::PositionDeleted { offset, by_retention } => is::<(i64, bool)>((offset, by_retention)),
        Cause::OutOfRangeByFault { offset } => is::<i64>(offset),
        Cause::SeekForward { offset } => is::<i64>(offset),
        Cause::CommitDuringRebalance { is_covered } => is::<bool>(is_covered),
        Cause::CommitAfterMembershipChange { is_covered } => is::<bool>(is_covered),
        Cause::CommitByNonMember { is_covered } => is::<bool>(is_covered),
        Cause::CommitRejected { is_covered } => is::<bool>(is_covered),
        Cause::Evicted { departure } => is::<Departure>(departure),
        Cause::StoppedAfterEviction { client } => is::<String>(client),
        Cause::StoppedAfterCommit { offset } => is::<i64>(offset),
        Cause::RecordRepeated { codec } => is::<Option<String>>(codec),
        Cause::NotFetched { may_be_unreachable } => is::<bool>(may_be_unreachable),
        _ => {}
    }
    let _ = [
        Cause::RewoundByFault,
        Cause::LogTruncated,
        Cause::PartitionNeverCommitted,
        Cause::ReadUncommitted,
        Cause::TransactionTimedOut,
        Cause::TransactionAbandoned,
        Cause::TransactionOngoing,
        Cause::FencedByFault,
        Cause::FencedByTimeout,
        Cause::FencedBySuccessor,
    ];
}

fn pin_departure() {
    let _ = [
        Departure::Left,
        Departure::LeftAtPollInterval,
        Departure::LeftWithoutReason,
        Departure::PollTimeout,
        Departure::SessionTimeout,
        Departure::Frozen,
        Departure::ExpiredByFault,
        Departure::RebalanceTimeout,
        Departure::Disconnected,
        Departure::Replaced,
        Departure::OtherMemberJoined,
        Departure::Rebalance,
        Departure::Restarted,
        Departure::Unknown,
    ];
}
