//! Diagnoses about the records and offsets that an earlier test has left in the cluster.

use super::reads::Statement;
use super::{Case, Diagnosis, Rank};
use crate::consumers::Read;
use crate::finding::FindingKind;
use crate::fix::Fix;
use crate::logs::EntryId;

impl<'a> Case<'a> {
    /// Finds the records that a consumer received although they were meant for an earlier test.
    pub(super) fn leftover_records(&self, read: &Read<'a>) -> Option<Diagnosis> {
        let logs = &self.model.logs;
        let received = read.last_delivery.filter(|at| self.is_in_test(*at))?;
        let in_this_test = read.delivered.iter().filter(|(_, received)| self.is_in_test(received.last));
        let is_old = |id: &EntryId| !self.is_in_test(logs[*id].appended);
        let records = logs.sorted(in_this_test.map(|(id, _)| *id).filter(is_old));
        records.first()?;
        let statement = Statement {
            kind: FindingKind::LeftoverRecords,
            at: received,
            predicate: format!(
                "received {} from before this test started",
                self.describe(read.log, &records)
            ),
            cause: "they were still in the topic, and its position was before them".to_owned(),
            fix: None,
        };
        Some((Rank::Possible, self.about(read, &records, statement)))
    }

    /// Finds a consumer that resumed after records, at an offset that an earlier one committed.
    pub(super) fn leftover_offset(&self, read: &Read<'a>) -> Option<Diagnosis> {
        let logs = &self.model.logs;
        let newcomer =
            self.members_of(read.group?).next_back().filter(|member| member.joined <= read.resumed)?;
        let commit = read.commits.iter().rfind(|commit| commit.at < newcomer.joined)?;
        let is_received =
            |other: &Read<'_>| other.group == read.group && other.last_delivery > Some(newcomer.joined);
        let has_received = self.reads.iter().any(is_received);
        let is_from_earlier_test = !self.is_in_test(commit.at) && self.is_in_test(newcomer.joined);
        let is_missed =
            |id: &EntryId| read.delivered.get(id).is_none_or(|received| received.last < newcomer.joined);
        let records = logs.sorted(logs.surviving(read.log, 0..commit.offset).filter(is_missed));
        // Within one test, a consumer that continues after its predecessor is the normal case.
        if records.is_empty() || (has_received && !is_from_earlier_test) {
            return None;
        }
        let committer = if is_from_earlier_test { "test" } else { "consumer" };
        let statement = Statement {
            kind: FindingKind::LeftoverOffsets,
            at: read.resumed,
            predicate: format!(
                "resumed after {}, because an earlier {committer} had committed offset {}",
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
