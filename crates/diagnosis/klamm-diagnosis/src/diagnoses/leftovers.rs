//! Diagnoses about the records and offsets that an earlier test has left in the cluster.

use super::reads::Statement;
use super::{Case, Diagnosis, Rank};
use crate::consumers::Read;
use crate::finding::FindingKind;
use crate::fix::Fix;
use crate::logs::EntryId;

impl<'a> Case<'a> {
    /// Finds the records that a consumer received although they were meant for an earlier test.
    pub(super) fn leftover_records(&self, read: &Read<'_>) -> Option<Diagnosis> {
        let logs = &self.model.logs;
        let received = read.last_delivery.filter(|at| self.is_in_test(*at))?;
        // Fan-out to several groups looks the same, apart from a write after the first has stopped.
        let is_predecessor = |other: &&Read<'a>| {
            let end = self.end_of(other);
            end < read.started && self.written(read.log).any(|record| record.appended > end)
        };
        let others = self.reads.iter().filter(|other| other.log == read.log && other.group != read.group);
        let previous = others.filter(|other| other.group.is_some()).rfind(is_predecessor);
        let is_old = |id: &EntryId| {
            !self.is_in_test(logs[*id].appended)
                || previous.is_some_and(|it| it.committed_offset() > logs[*id].offset)
        };
        let in_this_test = read.delivered.iter().filter(|(_, received)| self.is_in_test(received.last));
        let records = logs.sorted(in_this_test.map(|(id, _)| *id).filter(is_old));
        let is_from_this_run = self.is_in_test(records.first()?.appended);
        let described = self.describe(read.log, &records);
        // Without a known start of the test, the earlier group can also be a step of this test.
        let (rank, predicate) = match previous.and_then(|it| it.group) {
            Some(group) if is_from_this_run => (
                Rank::Weak,
                format!("received {described}, which group {group} had already read and committed"),
            ),
            _ => (Rank::Possible, format!("received {described} from before this test started")),
        };
        let statement = Statement {
            kind: FindingKind::LeftoverRecords,
            at: received,
            predicate,
            cause: "possibly an earlier test has left them in the topic".to_owned(),
            fix: Some(Fix::OwnTopics),
        };
        Some((rank, self.about(read, &records, statement)))
    }

    /// Finds a consumer that resumed after records, at an offset that an earlier one committed.
    pub(super) fn leftover_offset(&self, read: &Read<'_>) -> Option<Diagnosis> {
        let logs = &self.model.logs;
        let newcomer = self.members_of(read.group?).next_back()?;
        let commit = read.commits.iter().rfind(|commit| commit.at < newcomer.joined)?;
        let is_received =
            |other: &Read<'_>| other.group == read.group && other.last_delivery > Some(newcomer.joined);
        let has_received = self.reads.iter().any(is_received);
        let is_from_earlier_test = !self.is_in_test(commit.at) && self.is_in_test(newcomer.joined);
        let is_missed =
            |id: &EntryId| read.delivered.get(id).is_none_or(|received| received.last < newcomer.joined);
        let records = logs.sorted(logs.surviving(read.log, 0..commit.offset).filter(is_missed));
        // Within one test, a consumer that continues after its predecessor is the normal case.
        if read.resumed < newcomer.joined || records.is_empty() || (has_received && !is_from_earlier_test) {
            return None;
        }
        let outcome = if has_received { "" } else { ", and received nothing" };
        let committer = if is_from_earlier_test { "test" } else { "consumer" };
        let statement = Statement {
            kind: FindingKind::LeftoverOffsets,
            at: read.resumed,
            predicate: format!(
                "resumed after {}{outcome}, because an earlier {committer} had committed offset {}",
                self.describe(read.log, &records),
                commit.offset
            ),
            cause: "auto.offset.reset applies only to a group without a committed offset".to_owned(),
            fix: Some(Fix::GroupPerTest),
        };
        let rank = if is_from_earlier_test && !has_received { Rank::Likely } else { Rank::Possible };
        Some((rank, self.about(read, &records, statement)))
    }
}
