//! Diagnoses about the offsets that a group committed, or did not.

use std::time::Duration;

use klamm_common::trace::phrases::seconds;

use super::reads::Statement;
use super::{Case, Diagnosis, Rank, Reader, between};
use crate::consumers::{AcceptedCommit, Read};
use crate::finding::FindingKind;
use crate::fix::Fix;
use crate::logs::Entry;
use crate::text::count;

/// The time within which a running consumer commits. `auto.commit.interval.ms` is 5 s by default.
const COMMIT_TIME: Duration = Duration::from_secs(6);

impl<'a> Case<'a> {
    /// Returns the records that a consumer has received, and its group has not committed. A
    /// commit counts even if the consumer has moved the offset back afterwards.
    pub(super) fn uncommitted(&self, read: &Read<'a>) -> Vec<&'a Entry> {
        let committed = self.index.of(Reader::of(read), read.log).committed;
        let committed = read.rewind.map_or(committed, |rewind| rewind.from);
        let logs = &self.model.logs;
        logs.sorted(
            read.delivered.keys().copied().filter(|id| logs[*id].offset >= committed && logs[*id].survives()),
        )
    }

    /// Returns the offset of the last record that had been received before a commit.
    fn last_received_before(&self, read: &Read<'a>, commit: &AcceptedCommit) -> Option<i64> {
        let mut received = read.delivered.iter().rev().filter(|(_, received)| received.first < commit.at);
        received.next().map(|(id, _)| self.model.logs[*id].offset)
    }

    /// Finds a consumer that has moved its committed offset back, as a retried commit can.
    pub(super) fn commit_moved_back(&self, read: &Read<'a>) -> Option<Diagnosis> {
        let (logs, rewind) = (&self.model.logs, read.rewind.filter(|rewind| self.is_in_test(rewind.at))?);
        let left = Vec::from_iter(logs.surviving(read.log, read.committed_offset()..rewind.from));
        // A consumer that has sought back receives the records again, and may intend this.
        let is_repeated =
            read.delivered.get(left.first()?).is_some_and(|received| received.first < received.last);
        let is_one_too_low =
            |commit| self.last_received_before(read, commit) == Some(read.committed_offset());
        let kind = if read.commits.last().is_some_and(is_one_too_low) {
            FindingKind::CommitTooLow
        } else if self.end_of(read) == self.model.now() {
            FindingKind::NotCommitted
        } else {
            FindingKind::LagLeft
        };
        let records = logs.sorted(left);
        let statement = Statement {
            kind,
            at: rewind.at,
            predicate: format!(
                "has {} left, although it had committed offset {}",
                self.describe(read.log, &records),
                rewind.from
            ),
            cause: String::new(),
            fix: None,
        };
        let finding = self
            .about(read, &records, statement)
            .with_cause(rewind.cause(), self.model.faults.get(rewind.fault));
        Some((if is_repeated { Rank::Possible } else { Rank::Likely }, finding))
    }

    /// Finds a group whose last commit is the offset of the last record that it had received.
    pub(super) fn commit_too_low(&self, read: &Read<'a>) -> Option<Diagnosis> {
        let logs = &self.model.logs;
        let (first, last) =
            (read.commits.first()?, read.commits.last().filter(|commit| self.is_in_test(commit.at))?);
        let is_received_offset = |commit: &AcceptedCommit| {
            let mut records = logs.surviving(read.log, commit.offset..commit.offset.saturating_add(1));
            records.any(|id| read.delivered.get(&id).is_some_and(|received| received.first < commit.at))
        };
        if self.last_received_before(read, last) != Some(last.offset)
            || !read.commits.iter().all(is_received_offset)
        {
            return None;
        }
        let record = *self.uncommitted(read).first().filter(|record| record.offset == last.offset)?;
        // A commit of the first record's offset passes nothing, so a correct consumer has no reason
        // for it. Nor does it always stop one record short of each batch.
        let first_offset = read.delivered.keys().next().map(|id| logs[*id].offset);
        let is_always_last =
            read.commits.iter().all(|it| self.last_received_before(read, it) == Some(it.offset));
        if first.offset >= last.offset || (first_offset != Some(first.offset) && !is_always_last) {
            return None;
        }
        let statement = Statement {
            kind: FindingKind::CommitTooLow,
            at: last.at,
            predicate: format!(
                "committed the offset of a record that it had received in all {}, so each was one too low",
                count(read.commits.len(), "commit")
            ),
            cause: "a commit is the offset of the next record to read, so the group receives its last record again".to_owned(),
            fix: Some(Fix::CommitNextOffset),
        };
        Some((Rank::Likely, self.about(read, &[record], statement)))
    }

    pub(super) fn not_committed(&self, read: &Read<'a>) -> Option<Diagnosis> {
        let (received, end) = (read.last_delivery.filter(|_| read.group.is_some())?, self.end_of(read));
        let (wait, records) = (between(received, end), self.uncommitted(read));
        // A consumer that has stopped has the finding `lag-left` instead.
        if wait < COMMIT_TIME || end != self.model.now() || records.is_empty() {
            return None;
        }
        let statement = Statement {
            kind: FindingKind::NotCommitted,
            at: received,
            predicate: format!(
                "received {} {} ago, and has not committed",
                self.describe(read.log, &records),
                seconds(wait)
            ),
            cause: "possibly its handler is blocked or keeps retrying, or it does not commit".to_owned(),
            fix: None,
        };
        let finding = self.about_one_of(read, &records, statement);
        if let Some((cause, fault)) = &read.ineffective_commit {
            return Some((Rank::Possible, finding.with_cause(cause.clone(), self.model.faults.get(*fault))));
        }
        // Many consumers in tests never commit.
        let commits = self.reads.iter().any(|other| other.group == read.group && other.committed.is_some());
        commits.then_some((Rank::Possible, finding))
    }
}
