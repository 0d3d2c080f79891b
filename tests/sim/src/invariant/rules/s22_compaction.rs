//! S22: compaction keeps the newest record of every key.

use bytes::Bytes;
use klamm_broker::StoredRecord;
use klamm_common::NodeId;
use klamm_sorted::{SortedMap, SortedSet};

use crate::invariant::exemption::Exemption;
use crate::invariant::model::{NewestRecord, Partition};
use crate::invariant::report::{Invariant, Report, When};

pub(crate) const S22: Invariant = Invariant {
    id: "S22",
    name: "NewestOfEachKey",
    statement: "in a compacted partition, every running replica that has the committed log has the newest \
         committed record of each key, unless that record is a tombstone or was aborted",
    when: When::Checkpoint,
};

/// Checks that a replica has the newest record of each key.
pub(crate) fn scan(partition: &Partition, node: NodeId, records: &[StoredRecord], report: &mut Report) {
    let Some(replica) = partition.replicas.get(&node).filter(|replica| replica.running) else { return };
    // Without a leader, the most recently committed records are unknown.
    if partition.newest.read < partition.committed_end {
        return;
    }
    // The record that replaced a missing one may have been committed only by a deposed leader,
    // which keeps compacting (`LogCleanerManager.cleanableOffsets` takes the stable offset from the
    // local log). A crash or a new leader can lower the high watermark after the compaction.
    let present: SortedSet<i64> = records.iter().map(|record| record.offset).collect();
    let committed = replica.view.high_watermark.max(replica.highest_watermark).max(replica.matches_to);
    let stable = records.iter().filter(|record| record.offset < committed);
    let stable: SortedMap<&Bytes, i64> =
        stable.filter_map(|record| Some((record.key.as_ref()?, record.offset))).collect();
    let range = replica.view.log_start..replica.matches_to;
    let may_be_aborted = |at: &NewestRecord| match partition.txns.is_lost {
        false => partition.txns.may_be_aborted(at.producer_id, at.offset),
        true => partition.committed.at(at.offset).is_some_and(|entry| entry.transactional),
    };
    let required = partition.newest.keys.iter().filter(|(_, at)| at.has_value && range.contains(&at.offset));
    for (key, at) in required.filter(|(_, at)| !present.contains(&at.offset) && !may_be_aborted(at)) {
        if stable.get(key).is_some_and(|newer| *newer > at.offset) {
            report.exempt(Exemption::RemovedByStaleLeader, &partition.name);
        } else if at.leader_epoch < partition.newest.first_epoch {
            report.exempt(Exemption::CompactedForLostRecord, &partition.name);
        } else {
            let detail =
                format!("broker {node} is missing offset {}, the newest record of its key", at.offset);
            report.violation(S22, &partition.name, detail);
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::invariant::fixture::{
        FOLLOWER, LEADER, entry, healthy, log, registration, replica_mut, violations,
    };
    use crate::invariant::model::CompletedTxn;
    use crate::invariant::model::{Entry, NewestByKey};

    fn record(offset: i64, key: &'static str, value: Option<&'static str>) -> StoredRecord {
        let bytes = |text: &'static str| Bytes::from_static(text.as_bytes());
        StoredRecord {
            offset,
            leader_epoch: 0,
            producer_id: -1,
            control: false,
            key: Some(bytes(key)),
            value: value.map(bytes),
        }
    }

    #[test]
    fn record_committed_only_by_stale_leader_may_replace_newest() {
        let mut partition = healthy();
        partition.newest.read(10, &[record(0, "a", Some("1"))]);
        let newer = [record(10, "a", Some("2"))];
        let run_check =
            |partition: &Partition| violations(|report| scan(partition, FOLLOWER, &newer, report));
        assert_eq!(run_check(&partition), ["S22"], "offset 10 is not committed");
        replica_mut(&mut partition, FOLLOWER).view.high_watermark = 11;
        assert!(run_check(&partition).is_empty());
        replica_mut(&mut partition, FOLLOWER).view.high_watermark = 10;
        replica_mut(&mut partition, FOLLOWER).matches_to = 11;
        partition.newest.read(11, &newer);
        assert!(
            run_check(&partition).is_empty(),
            "the replica has the newest record but does not know yet that it is committed"
        );
    }

    #[test]
    fn detects_missing_newest_record() {
        let mut partition = healthy();
        let all = [
            record(0, "a", Some("1")),
            record(1, "b", Some("2")),
            record(2, "a", Some("3")),
            record(3, "c", None),
        ];
        partition.newest.read(10, &all);
        let run_check = |partition: &Partition, records: &[StoredRecord]| {
            violations(|report| scan(partition, FOLLOWER, records, report))
        };
        assert!(run_check(&partition, &all).is_empty());
        assert!(
            run_check(&partition, &all[1..3]).is_empty(),
            "an older record and a tombstone may be removed"
        );
        assert_eq!(run_check(&partition, &all[..2]), ["S22"]);
        let mut aborted = all.to_vec();
        aborted[2].producer_id = 7;
        partition.newest = NewestByKey::EMPTY;
        partition.newest.read(10, &aborted);
        let done = |commit| CompletedTxn { producer_id: 7, first: 2, marker: 4, commit };
        partition.txns.completed = vec![done(false)];
        assert!(run_check(&partition, &all[..2]).is_empty(), "the record was aborted");
        partition.txns.completed = vec![done(true)];
        assert_eq!(run_check(&partition, &all[..2]), ["S22"]);
        replica_mut(&mut partition, FOLLOWER).view.log_start = 3;
        assert!(run_check(&partition, &[]).is_empty(), "retention deleted the record");
        replica_mut(&mut partition, FOLLOWER).view.log_start = 0;
        partition.committed_end = 11;
        assert!(run_check(&partition, &all[..2]).is_empty(), "a newer record may be committed");
        partition.committed_end = 10;
        partition.newest.reset_to(10);
        assert!(violations(|report| scan(&partition, LEADER, &[], report)).is_empty());
    }

    #[test]
    fn only_non_transactional_records_are_required_when_outcomes_are_unknown() {
        let mut partition = healthy();
        partition.newest.read(10, &[record(7, "a", Some("1"))]);
        let run_check = |partition: &Partition, is_known: bool| {
            let mut partition = partition.clone();
            partition.txns.is_lost = !is_known;
            violations(|report| scan(&partition, FOLLOWER, &[], report))
        };
        assert_eq!(run_check(&partition, false), ["S22"]);
        let last = Entry { producer_id: 7, transactional: true, ..entry(5, 9, 0) };
        partition.committed.truncate(5);
        partition.committed.push(last);
        assert_eq!(run_check(&partition, true), ["S22"]);
        assert!(run_check(&partition, false).is_empty());
    }

    #[test]
    fn only_records_committed_after_loss_are_required() {
        let mut partition = healthy();
        let all = [record(0, "a", Some("1")), record(6, "b", Some("2"))];
        partition.newest.read(10, &all);
        partition.newest.reset_to(5);
        partition.newest.read(10, &all);
        let run_check =
            |records: &[StoredRecord]| violations(|report| scan(&partition, FOLLOWER, records, report));
        assert!(run_check(&all[1..]).is_empty(), "the record that replaced it may be lost");
        assert_eq!(run_check(&all[..1]), ["S22"]);
    }

    #[test]
    fn lost_records_that_a_later_leader_brings_back_are_not_required() {
        // The leader of epoch 1 lacks offsets 5 to 9.
        let mut partition = healthy();
        registration(&mut partition).leader_epoch = 1;
        let leader = replica_mut(&mut partition, LEADER);
        (leader.log, leader.matches_to, leader.view.leader_epoch) = (log(&[(0, 4, 0)]), 5, 1);
        assert_eq!(partition.rebase(), Some(5..10));
        // The leader of epoch 2 has them, and appends offset 10.
        let all = [record(9, "a", Some("1")), StoredRecord { leader_epoch: 2, ..record(10, "b", Some("2")) }];
        partition.newest.read(11, &all);
        replica_mut(&mut partition, FOLLOWER).matches_to = 11;
        let run_check =
            |records: &[StoredRecord]| violations(|report| scan(&partition, FOLLOWER, records, report));
        assert!(run_check(&all[1..]).is_empty(), "offset 9 may have been compacted before the loss");
        assert_eq!(run_check(&all[..1]), ["S22"]);
    }
}
