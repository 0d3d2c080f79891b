//! S2 and S3: the leader and every leader candidate have all committed records.

use crate::invariant::exemption::Exemption;
use crate::invariant::model::{Partition, Replica};
use crate::invariant::report::{Invariant, Report, When};
use klamm_common::NodeId;

pub(crate) const S2: Invariant = Invariant {
    id: "S2",
    name: "LeaderCompleteness",
    statement: "the leader has every committed record and every record acknowledged with acks=all, until \
         retention or DeleteRecords removes it",
    when: When::Event,
};

pub(crate) const S3: Invariant = Invariant {
    id: "S3",
    name: "LeaderCandidateCompleteness",
    statement: "every running member of the ISR and the ELR has every committed record",
    when: When::Event,
};

/// Describes the committed records that a replica lacks, if any.
fn missing(partition: &Partition, replica: &Replica) -> Option<String> {
    // Ignore records below an earlier log start offset that a crash brought back.
    let from = replica.matches_to.max(replica.start_offset());
    let end = replica.log.end();
    (from < partition.committed_end).then(|| {
        if end < partition.committed_end {
            format!(
                "ends at offset {end}, but records are committed up to offset {}",
                partition.committed_end
            )
        } else {
            format!(
                "differs at offset {from} from the records committed up to offset {}",
                partition.committed_end
            )
        }
    })
}

/// Checks the leader and every candidate.
pub(crate) fn check(partition: &Partition, report: &mut Report) {
    if let Some((id, leader)) = partition.current_leader()
        && let Some(detail) = missing(partition, leader)
    {
        let detail = format!("the log of leader {id} {detail}");
        report.violation_unless(partition.loss_cause(), S2, &partition.name, detail);
    }
    for (id, replica) in partition.candidates() {
        if let Some(detail) = missing(partition, replica) {
            let detail = format!("the log of leader candidate {id} {detail}");
            report.violation_unless(partition.loss_cause(), S3, &partition.name, detail);
        }
    }
}

/// Checks that every acknowledged batch is in the leader's log.
pub(crate) fn scan(partition: &Partition, report: &mut Report) {
    let Some((id, leader)) = partition.current_leader() else { return };
    for ack in partition.acked.iter().filter(|ack| ack.level == -1) {
        if let Some(detail) = lost(id, leader, ack.entry) {
            if leader.is_restored(ack.entry.base) {
                report.exempt(Exemption::RestoredRecords, &partition.name);
                continue;
            }
            let detail = format!("{detail} (acknowledged by broker {})", ack.by);
            report.violation_unless(partition.loss_cause(), S2, &partition.name, detail);
        }
    }
}

fn lost(id: NodeId, leader: &Replica, sent: crate::invariant::model::Entry) -> Option<String> {
    if sent.base < leader.view.log_start || leader.view.compacted {
        return None;
    }
    match leader.log.at(sent.base) {
        Some(entry) if entry.is_same_send(&sent) => None,
        Some(_) => {
            Some(format!("leader {id} has a different record at the acknowledged offset {}", sent.base))
        }
        None => Some(format!("leader {id} has no record at the acknowledged offset {}", sent.base)),
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use klamm_log::EpochEntry;
    use klamm_sorted::SortedSet;

    use crate::invariant::fixture::{
        FOLLOWER, LEADER, OTHER, entry, healthy, log, registration, replica_mut, violations,
    };
    use crate::invariant::model::Ack;

    #[test]
    fn detects_leader_or_candidate_missing_committed_record() {
        for (node, expected) in [(LEADER, vec!["S2", "S3"]), (FOLLOWER, vec!["S3"])] {
            let mut partition = healthy();
            assert!(violations(|report| check(&partition, report)).is_empty());
            partition.truncate_replica(node, 7);
            assert_eq!(violations(|report| check(&partition, report)), expected);
        }
    }

    #[test]
    fn log_truncated_below_its_start_is_compared_from_there() {
        let mut partition = healthy();
        replica_mut(&mut partition, FOLLOWER).epochs.log_start = 12;
        partition.truncate_replica(FOLLOWER, 5);
        assert_eq!(violations(|report| check(&partition, report)), ["S3"]);
        replica_mut(&mut partition, FOLLOWER).log.push(entry(5, 9, 0));
        partition.compare_replicas();
        assert!(violations(|report| check(&partition, report)).is_empty());
    }

    #[test]
    fn deleted_records_restored_by_crash_are_not_required() {
        let mut partition = healthy();
        let follower = replica_mut(&mut partition, FOLLOWER);
        (follower.matches_to, follower.epochs.log_start) = (0, 12);
        partition.truncate_replica(FOLLOWER, 10);
        assert!(violations(|report| check(&partition, report)).is_empty());
        partition.truncate_replica(FOLLOWER, 9);
        assert_eq!(violations(|report| check(&partition, report)), ["S3"]);
    }

    #[test]
    fn records_deleted_before_they_were_observed_are_not_compared() {
        for (last_epoch, expected) in [(0, vec![]), (1, vec!["S3"])] {
            let mut partition = healthy();
            for node in [FOLLOWER, OTHER] {
                replica_mut(&mut partition, node).log =
                    log(&[(0, 4, 0), (5, 9, 0), (10, 14, 0), (15, 19, last_epoch)]);
            }
            let leader = replica_mut(&mut partition, LEADER);
            (leader.log, leader.view.log_start, leader.view.high_watermark) = (log(&[(15, 19, 0)]), 15, 20);
            partition.advance_high_watermark();
            partition.compare_replicas();
            let mut found = violations(|report| check(&partition, report));
            found.dedup();
            assert_eq!(found, expected);
        }
    }

    #[test]
    fn only_a_forgotten_member_may_lack_committed_records() {
        for (forgotten, expected) in [(OTHER, vec![]), (FOLLOWER, vec!["S3"])] {
            let mut partition = healthy();
            partition.truncate_replica(OTHER, 5);
            replica_mut(&mut partition, LEADER).forgotten_members = vec![forgotten];
            partition.detect_forgotten_candidate();
            assert_eq!(violations(|report| check(&partition, report)), expected);
        }
    }

    #[test]
    fn follower_batch_in_gap_of_leader_log_is_tolerated() {
        let mut partition = healthy();
        partition.committed = log(&[(0, 4, 0), (5, 6, 1), (7, 9, 1)]);
        for node in [LEADER, FOLLOWER, OTHER] {
            let replica = replica_mut(&mut partition, node);
            (replica.view.compacted, replica.matches_to) = (true, 10);
        }
        replica_mut(&mut partition, LEADER).log = log(&[(0, 4, 0), (7, 9, 1)]);
        let epochs =
            |ends: i64| [(0, 0), (1, ends)].map(|(epoch, start_offset)| EpochEntry { epoch, start_offset });
        replica_mut(&mut partition, LEADER).view.epochs = epochs(7).into();
        let follower = replica_mut(&mut partition, FOLLOWER);
        (follower.log, follower.matches_to) = (log(&[(0, 4, 0), (5, 6, 0)]), 5);
        partition.track_kept_in_gap(FOLLOWER, 5);
        replica_mut(&mut partition, FOLLOWER).log.push(entry(7, 9, 1));
        partition.compare_replicas();
        assert_eq!(violations(|report| check(&partition, report)), ["S3"]);
        let mut diverges = partition.clone();
        replica_mut(&mut diverges, LEADER).view.epochs = epochs(5).into();
        diverges.track_kept_in_gap(FOLLOWER, 7);
        diverges.compare_replicas();
        assert_eq!(
            violations(|report| check(&diverges, report)),
            ["S3"],
            "a leader with an accurate epoch cache makes the follower truncate"
        );
        for _ in 0..2 {
            partition.track_kept_in_gap(FOLLOWER, 7);
            assert_eq!(replica_mut(&mut partition, FOLLOWER).kept_in_gap, [entry(5, 6, 0)], "once");
        }
        partition.compare_replicas();
        assert!(violations(|report| check(&partition, report)).is_empty());
        replica_mut(&mut partition, LEADER).running = false;
        registration(&mut partition).leader = FOLLOWER;
        let leading = replica_mut(&mut partition, LEADER).view.leading.clone();
        replica_mut(&mut partition, FOLLOWER).view.leading = leading;
        partition.detect_divergent_leader();
        assert_eq!(partition.loss_exemption, Some(Exemption::DivergenceInCompactedGap));
    }

    /// Two brokers wrote the same batch at the same offset, one of them before it was registered.
    /// Once that batch is truncated, the offset is checked again.
    #[test]
    fn truncated_batch_is_no_longer_tolerated() {
        let mut partition = healthy();
        let follower = replica_mut(&mut partition, FOLLOWER);
        (follower.view.compacted, follower.matches_to) = (true, 0);
        follower.log = log(&[(0, 4, 2), (5, 9, 3)]);
        (follower.early_writes, follower.kept_in_gap) = (vec![entry(0, 4, 2)], vec![entry(5, 9, 3)]);
        partition.compare_replicas();
        assert!(violations(|report| check(&partition, report)).is_empty());
        partition.truncate_replica(FOLLOWER, 5);
        let follower = replica_mut(&mut partition, FOLLOWER);
        assert_eq!((&follower.early_writes[..], &follower.kept_in_gap[..]), (&[entry(0, 4, 2)][..], &[][..]));
        follower.log.push(entry(5, 9, 3));
        partition.compare_replicas();
        assert_eq!(violations(|report| check(&partition, report)), ["S3"]);
        partition.truncate_replica(FOLLOWER, 0);
        assert!(replica_mut(&mut partition, FOLLOWER).early_writes.is_empty());
    }

    #[test]
    fn divergent_batch_is_tolerated_only_if_the_leader_deleted_its_epoch_and_offsets() {
        for (log_start, oldest_epoch, expected) in [(10, 2, vec![]), (10, 0, vec!["S3"]), (5, 2, vec!["S3"])]
        {
            let mut partition = healthy();
            let leader = &mut replica_mut(&mut partition, LEADER).view;
            (leader.log_start, leader.epochs[0].epoch) = (log_start, oldest_epoch);
            let follower = replica_mut(&mut partition, FOLLOWER);
            (follower.log, follower.matches_to) = (log(&[(0, 4, 0), (5, 9, 1)]), 5);
            partition.track_kept_below_start();
            partition.compare_replicas();
            assert_eq!(violations(|report| check(&partition, report)), expected);
        }
    }

    #[test]
    fn batch_kept_in_gap_is_not_tolerated_without_compaction() {
        let mut partition = healthy();
        let follower = replica_mut(&mut partition, FOLLOWER);
        (follower.log, follower.matches_to) = (log(&[(0, 4, 0), (5, 9, 3)]), 5);
        follower.kept_in_gap = vec![entry(5, 9, 3)];
        partition.compare_replicas();
        assert_eq!(violations(|report| check(&partition, report)), ["S3"]);
        replica_mut(&mut partition, FOLLOWER).view.compacted = true;
        partition.compare_replicas();
        assert!(violations(|report| check(&partition, report)).is_empty());
    }

    #[test]
    fn electing_broker_with_early_writes_is_an_expected_loss() {
        let mut partition = healthy();
        let leader = replica_mut(&mut partition, LEADER);
        (leader.log, leader.matches_to) = (log(&[(0, 4, 0), (5, 9, 1)]), 5);
        assert_eq!(violations(|report| check(&partition, report)), ["S2", "S3"]);
        replica_mut(&mut partition, LEADER).early_writes = vec![entry(5, 9, 1)];
        partition.detect_divergent_leader();
        let mut report = Report::default();
        check(&partition, &mut report);
        assert!(report.violations.is_empty() && report.losses.len() == 2, "{:?}", report.losses);
        assert_eq!(partition.rebase(), Some(5..10));
        partition.loss_exemption = None;
        partition.detect_divergent_leader();
        assert_eq!(partition.loss_exemption, None, "once");
    }

    #[test]
    fn early_writes_are_tracked_while_they_are_in_the_log() {
        let mut partition = healthy();
        let rebuild = |old: &Replica, running: bool, batches: &[(i64, i64, i32)]| {
            Replica::rebuild(Some(old), running, false, old.view.clone(), log(batches), SortedSet::new())
        };
        let first = rebuild(replica_mut(&mut partition, LEADER), false, &[(0, 4, 0), (5, 9, 0)]);
        assert!(first.early_writes.is_empty(), "these batches were already in the log");
        let wrote = rebuild(&first, false, &[(0, 4, 0), (5, 9, 0), (10, 10, 0)]);
        assert_eq!(wrote.early_writes, [entry(10, 10, 0)]);
        let mut registered = rebuild(&wrote, true, &[(0, 4, 0), (5, 9, 0), (10, 10, 0), (11, 11, 0)]);
        assert_eq!(
            registered.early_writes,
            [entry(10, 10, 0)],
            "writes after registration are regular leader writes"
        );
        registered.reloaded = None;
        assert_eq!(
            rebuild(&registered, false, &[(0, 4, 0), (5, 9, 0), (10, 10, 0)]).early_writes,
            [entry(10, 10, 0)]
        );
        assert!(rebuild(&registered, false, &[(0, 4, 0), (5, 9, 0)]).early_writes.is_empty());
    }

    #[test]
    fn loss_is_expected_when_min_isr_brokers_lost_power() {
        let mut partition = healthy();
        partition.truncate_replica(LEADER, 7);
        partition.lost_power = [LEADER].into();
        assert_eq!(
            violations(|report| check(&partition, report)),
            ["S2", "S3"],
            "losing one of two copies is still covered by the guarantee"
        );
        partition.lost_power = [LEADER, OTHER].into();
        let mut report = Report::default();
        check(&partition, &mut report);
        assert!(report.violations.is_empty() && report.losses.len() == 2, "{:?}", report.losses);
    }

    #[test]
    fn acknowledged_record_may_differ_only_at_restored_offsets() {
        for (earlier_log_start, expected) in [(10, vec![]), (5, vec!["S2"])] {
            let mut partition = healthy();
            partition.acked.push(Ack { entry: entry(5, 9, 0), level: -1, by: LEADER });
            let leader = replica_mut(&mut partition, LEADER);
            leader.log = log(&[(0, 4, 0), (5, 9, 1)]);
            leader.epochs.log_start = earlier_log_start;
            assert_eq!(violations(|report| scan(&partition, report)), expected);
        }
    }

    #[test]
    fn detects_lost_acknowledged_record() {
        let mut partition = healthy();
        partition.acked.push(Ack { entry: entry(5, 9, 0), level: -1, by: LEADER });
        assert!(violations(|report| scan(&partition, report)).is_empty());
        partition.acked.push(Ack { entry: entry(10, 10, 0), level: -1, by: LEADER });
        assert_eq!(violations(|report| scan(&partition, report)), ["S2"]);
    }
}
