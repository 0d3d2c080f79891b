//! S1: replicas agree below their high watermarks, and up to any offset at which they have the same
//! leader epoch.

use klamm_common::NodeId;

use crate::invariant::model::Partition;
use crate::invariant::report::{Invariant, Report, When};

pub(crate) const S1: Invariant = Invariant {
    id: "S1",
    name: "LogMatching",
    statement: "two running replicas have the same records below both high watermarks; if both have a record \
         with the same offset and leader epoch, all earlier records are the same too",
    when: When::Event,
};

/// Compares the log of `node` with every other running replica, below their high watermarks.
pub(crate) fn check(partition: &Partition, node: NodeId, report: &mut Report) {
    let Some(replica) = partition.replicas.get(&node).filter(|replica| replica.running) else { return };
    for (other_id, other) in partition.replicas.iter().filter(|(id, other)| **id != node && other.running) {
        let to = replica.view.high_watermark.min(other.view.high_watermark);
        let from =
            replica.matches_to.min(other.matches_to).max(replica.start_offset()).max(other.start_offset());
        let sparse = replica.view.compacted || other.view.compacted;
        if let Some(offset) = replica.differs_from(other, from, to, sparse) {
            let detail = format!(
                "replicas {node} and {other_id} differ at offset {offset}, below their high watermarks {} and {}",
                replica.view.high_watermark, other.view.high_watermark
            );
            report.violation_unless(partition.loss_cause(), S1, &partition.name, detail);
        }
    }
}

/// Checks the leader epoch clause of the invariant over entire logs.
pub(crate) fn scan(partition: &Partition, report: &mut Report) {
    if partition.is_compacted() {
        return;
    }
    let running: Vec<_> = partition.replicas.iter().filter(|(_, replica)| replica.running).collect();
    for (i, (a_id, a)) in running.iter().enumerate() {
        for (b_id, b) in &running[i + 1..] {
            let start = a.start_offset().max(b.start_offset());
            let end = a.log.end().min(b.log.end());
            let Some(differs) = a.differs_from(b, start, end, false) else { continue };
            let same = a.log.range(differs, end).iter().find(|entry| {
                b.log.at(entry.base).is_some_and(|other| {
                    other.base == entry.base && other.epoch == entry.epoch && other.base > differs
                })
            });
            if let Some(entry) = same {
                let detail = format!(
                    "replicas {a_id} and {b_id} both have epoch {} at offset {}, but differ at the \
                     earlier offset {differs}",
                    entry.epoch, entry.base
                );
                report.violation_unless(partition.loss_cause(), S1, &partition.name, detail);
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::invariant::fixture::{
        FOLLOWER, LEADER, OTHER, entry, healthy, log, registration, replica_mut, violations,
    };

    #[test]
    fn detects_different_record_below_high_watermark() {
        let mut partition = healthy();
        assert!(violations(|report| check(&partition, FOLLOWER, report)).is_empty());
        replica_mut(&mut partition, FOLLOWER).log = log(&[(0, 4, 0), (5, 9, 3)]);
        replica_mut(&mut partition, FOLLOWER).matches_to = 5;
        assert_eq!(violations(|report| check(&partition, FOLLOWER, report)), ["S1"]);
        replica_mut(&mut partition, FOLLOWER).view.high_watermark = 5;
        assert!(
            violations(|report| check(&partition, LEADER, report)).is_empty(),
            "the record is above the high watermark"
        );
    }

    #[test]
    fn early_writes_are_tolerated() {
        let mut partition = healthy();
        let broken = log(&[(0, 4, 1), (5, 9, 0)]);
        let follower = replica_mut(&mut partition, FOLLOWER);
        (follower.log, follower.matches_to) = (broken, 0);
        follower.early_writes = vec![entry(0, 4, 1)];
        let run_check = |partition: &Partition| {
            let mut ids = violations(|report| check(partition, FOLLOWER, report));
            ids.extend(violations(|report| scan(partition, report)));
            ids
        };
        assert!(run_check(&partition).is_empty());
        partition.compare_replicas();
        assert_eq!(
            replica_mut(&mut partition, FOLLOWER).matches_to,
            10,
            "the log matches apart from the early writes"
        );
        replica_mut(&mut partition, FOLLOWER).early_writes.clear();
        replica_mut(&mut partition, FOLLOWER).matches_to = 0;
        assert_eq!(run_check(&partition), ["S1", "S1"]);
    }

    #[test]
    fn unclean_election_is_tolerated_until_last_old_replica_stops() {
        let mut partition = healthy();
        partition.loss_exemption = Some(crate::invariant::Exemption::UncleanElection);
        registration(&mut partition).replicas.retain(|id| *id != OTHER);
        replica_mut(&mut partition, OTHER).log = log(&[(0, 9, 7)]);
        replica_mut(&mut partition, OTHER).matches_to = 0;
        partition.clear_unclean_if_recovered();
        assert!(violations(|report| check(&partition, OTHER, report)).is_empty());
        replica_mut(&mut partition, OTHER).running = false;
        partition.clear_unclean_if_recovered();
        assert!(
            partition.loss_exemption.is_none()
                && violations(|report| check(&partition, LEADER, report)).is_empty()
        );
    }

    #[test]
    fn deleted_records_restored_by_crash_may_differ() {
        let mut partition = healthy();
        replica_mut(&mut partition, FOLLOWER).log = log(&[(0, 4, 7), (5, 9, 0)]);
        replica_mut(&mut partition, FOLLOWER).matches_to = 0;
        assert_eq!(violations(|report| check(&partition, FOLLOWER, report)), ["S1"]);
        assert_eq!(violations(|report| scan(&partition, report)), ["S1"]);
        replica_mut(&mut partition, FOLLOWER).epochs.log_start = 5;
        assert!(violations(|report| check(&partition, FOLLOWER, report)).is_empty());
        assert!(violations(|report| scan(&partition, report)).is_empty());
    }

    #[test]
    fn detects_equal_epochs_after_different_records() {
        let mut partition = healthy();
        replica_mut(&mut partition, LEADER).log = log(&[(0, 4, 0), (5, 9, 2)]);
        replica_mut(&mut partition, FOLLOWER).log = log(&[(0, 4, 1), (5, 9, 2)]);
        assert_eq!(violations(|report| scan(&partition, report)), ["S1"]);
    }
}
