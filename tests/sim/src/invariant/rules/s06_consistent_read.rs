//! S6: a record that was returned to a consumer never changes.

use klamm_common::NodeId;

use crate::invariant::exemption::Exemption;
use crate::invariant::model::Entry;
use crate::invariant::model::Partition;
use crate::invariant::report::{Invariant, Report, When};

pub(crate) const S6: Invariant = Invariant {
    id: "S6",
    name: "ConsistentRead",
    statement: "a record returned to a consumer was below the high watermark, is the same for all consumers, \
         and stays in the leader's log until compaction, retention or DeleteRecords removes it",
    when: When::Event,
};

/// Checks a batch that a broker returned to a consumer along with `high_watermark`.
pub(crate) fn fetched(
    partition: &mut Partition,
    by: NodeId,
    entry: Entry,
    high_watermark: i64,
    report: &mut Report,
) {
    if entry.base >= high_watermark {
        let detail = format!(
            "broker {by} returned offset {} to a consumer at high watermark {high_watermark}",
            entry.base
        );
        report.violation(S6, &partition.name, detail);
    }
    if partition.is_compacted() {
        return;
    }
    let before = partition.consumed.entry(entry.base).or_insert(entry);
    if *before != entry {
        let detail = format!(
            "broker {by} returned a different record at offset {} than an earlier fetch did",
            entry.base
        );
        report.violation_unless(partition.loss_cause(), S6, &partition.name, detail);
    }
}

/// Checks that every consumed batch is in the leader's log.
pub(crate) fn scan(partition: &Partition, report: &mut Report) {
    let Some((id, leader)) = partition.current_leader() else { return };
    if partition.is_compacted() {
        return;
    }
    for (base, fetched) in partition.consumed.range(leader.view.log_start..) {
        if leader.log.at(*base) == Some(fetched) {
            continue;
        }
        if leader.is_restored(*base) {
            report.exempt(Exemption::RestoredRecords, &partition.name);
            continue;
        }
        let detail = format!("leader {id} does not have the record that was consumed at offset {base}");
        report.violation_unless(partition.loss_cause(), S6, &partition.name, detail);
        return;
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::invariant::fixture::{FOLLOWER, LEADER, entry, healthy, log, replica_mut, violations};

    #[test]
    fn detects_uncommitted_changed_or_lost_read() {
        let mut partition = healthy();
        let mut fetch = |entry, high_watermark| {
            violations(|report| fetched(&mut partition, FOLLOWER, entry, high_watermark, report))
        };
        assert!(fetch(entry(5, 9, 0), 10).is_empty());
        assert_eq!(fetch(entry(10, 10, 0), 10), ["S6"]);
        assert_eq!(fetch(entry(5, 9, 1), 10), ["S6"]);
        partition.consumed.remove(&10);
        assert!(violations(|report| scan(&partition, report)).is_empty());
        partition.truncate_replica(LEADER, 5);
        assert_eq!(violations(|report| scan(&partition, report)), ["S6"]);
    }

    #[test]
    fn consumed_record_may_differ_only_at_restored_offsets() {
        for (earlier_log_start, expected) in [(10, vec![]), (5, vec!["S6"]), (0, vec!["S6"])] {
            let mut partition = healthy();
            partition.consumed.insert(0, entry(0, 4, 0));
            partition.consumed.insert(5, entry(5, 9, 0));
            let leader = replica_mut(&mut partition, LEADER);
            leader.log = log(&[(0, 4, 1), (5, 9, 1)]);
            leader.epochs.log_start = earlier_log_start;
            assert_eq!(violations(|report| scan(&partition, report)), expected);
        }
    }
}
