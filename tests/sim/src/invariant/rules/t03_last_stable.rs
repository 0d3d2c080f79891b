//! T3: the position of the last stable offset.

use klamm_broker::ReplicaView;

use crate::invariant::exemption::Exemption;
use crate::invariant::model::Entry;
use crate::invariant::model::{Partition, Replica};
use crate::invariant::report::{Invariant, Report, When};

pub(crate) const T3: Invariant = Invariant {
    id: "T3",
    name: "LastStableOffset",
    statement: "a leader's last stable offset is the first offset of its earliest open transaction, or else \
         its high watermark; it never decreases within a leader epoch",
    when: When::Event,
};

/// Checks the current leader. `before` is its state before this step.
pub(crate) fn check(partition: &Partition, before: Option<&ReplicaView>, report: &mut Report) {
    let Some((id, leader)) = partition.current_leader() else { return };
    let view = &leader.view;
    if partition.txns.is_lost || partition.txns.applied != view.high_watermark {
        return;
    }
    let stable_up_to = |first: Option<i64>| {
        let first = first.map_or(view.high_watermark, |first| first.max(view.log_start));
        first.min(view.high_watermark)
    };
    let expected = stable_up_to(partition.txns.first_open());
    let open = partition.txns.open.iter().filter(|(id, open)| !leader.treats_as_stable(**id, open.first));
    let expected_after_reload =
        stable_up_to(open.filter_map(|(id, open)| first_remaining_offset(leader, *id, open.first)).min());
    // A transaction stays open when its records are deleted
    // (`UnifiedLog.maybeIncrementFirstUnstableOffset`).
    let deleted = partition.txns.deleted_open.values();
    let mut deleted = deleted.map(|first| stable_up_to(Some(*first)).min(expected_after_reload));
    if view.last_stable != expected
        && view.last_stable != expected_after_reload
        && !deleted.any(|offset| offset == view.last_stable)
    {
        let detail = format!(
            "leader {id} has last stable offset {}, but its log gives {expected} (high watermark {})",
            view.last_stable, view.high_watermark
        );
        report.violation(T3, &partition.name, detail);
    } else if view.last_stable != expected {
        let is_completed =
            partition.txns.open.iter().any(|(id, open)| leader.treats_as_stable(*id, open.first));
        let exemption = if is_completed {
            Exemption::CompletedBeforeSnapshot
        } else {
            Exemption::DeletedTransactionStart
        };
        report.exempt(exemption, &partition.name);
    }
    let same = before.filter(|before| before.leading.is_some() && before.leader_epoch == view.leader_epoch);
    if let Some(before) = same.filter(|before| before.last_stable > view.last_stable) {
        let detail = format!(
            "leader {id} moved the last stable offset back from {} to {}",
            before.last_stable, view.last_stable
        );
        report.violation(T3, &partition.name, detail);
    }
}

/// Returns the offset at which a transaction that started at `first` starts for a leader that
/// booted after its first records were deleted, or `None` if none of its records remain. Snapshots
/// at or below the log start offset are not loaded (`ProducerStateManager.truncateAndReload`).
fn first_remaining_offset(leader: &Replica, producer_id: i64, first: i64) -> Option<i64> {
    let (start, end) = (leader.view.log_start, leader.view.high_watermark);
    if first >= start || leader.reloaded.is_none() {
        return Some(first);
    }
    let writes = |entry: &&Entry| entry.transactional && !entry.control && entry.producer_id == producer_id;
    leader.log.range(start, end).iter().find(writes).map(|entry| entry.base)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::invariant::fixture::{LEADER, entry, healthy, log, replica_mut, violations};
    use crate::invariant::model::OpenTxn;

    #[test]
    fn detects_incorrect_last_stable_offset() {
        let mut partition = healthy();
        partition.txns.applied = 10;
        assert!(violations(|report| check(&partition, None, report)).is_empty());
        let open = OpenTxn { first: 5, epoch: 0, tag: None, records: 0, read: Vec::new() };
        partition.txns.open.insert(7, open);
        assert_eq!(
            violations(|report| check(&partition, None, report)),
            ["T3"],
            "the last stable offset is past an open transaction"
        );
        let marker = Entry { producer_id: 7, control: true, transactional: true, ..entry(10, 10, 0) };
        replica_mut(&mut partition, LEADER).log.push(marker);
        assert_eq!(
            violations(|report| check(&partition, None, report)),
            ["T3"],
            "the marker is not committed"
        );
        replica_mut(&mut partition, LEADER).reloaded = Some(11);
        assert!(
            violations(|report| check(&partition, None, report)).is_empty(),
            "the marker was written before a restart"
        );
        replica_mut(&mut partition, LEADER).view.last_stable = 5;
        assert!(violations(|report| check(&partition, None, report)).is_empty());
        let mut before = replica_mut(&mut partition, LEADER).view.clone();
        before.last_stable = 7;
        assert_eq!(
            violations(|report| check(&partition, Some(&before), report)),
            ["T3"],
            "the last stable offset decreased"
        );
    }

    #[test]
    fn transaction_deleted_before_it_was_observed_may_be_open_at_log_start() {
        for (last_stable, is_open, expected) in
            [(5, true, vec![]), (5, false, vec!["T3"]), (7, true, vec!["T3"])]
        {
            let mut partition = healthy();
            partition.txns.applied = 10;
            if is_open {
                partition.txns.deleted_open.insert(7, 3);
            }
            let leader = &mut replica_mut(&mut partition, LEADER).view;
            (leader.log_start, leader.last_stable) = (5, last_stable);
            assert_eq!(violations(|report| check(&partition, None, report)), expected);
        }
    }

    #[test]
    fn transaction_deleted_before_leader_started_is_not_open() {
        let mut partition = healthy();
        partition.txns.applied = 10;
        let open = OpenTxn { first: 3, epoch: 0, tag: None, records: 0, read: Vec::new() };
        partition.txns.open.insert(7, open);
        let leader = replica_mut(&mut partition, LEADER);
        leader.view.log_start = 5;
        assert_eq!(
            violations(|report| check(&partition, None, report)),
            ["T3"],
            "the leader was running when the records were deleted"
        );
        replica_mut(&mut partition, LEADER).reloaded = Some(10);
        assert!(violations(|report| check(&partition, None, report)).is_empty());
        replica_mut(&mut partition, LEADER).view.last_stable = 5;
        assert!(
            violations(|report| check(&partition, None, report)).is_empty(),
            "a snapshot above the log start offset has the transaction"
        );
        let more = Entry { producer_id: 7, transactional: true, ..entry(8, 9, 0) };
        let leader = replica_mut(&mut partition, LEADER);
        leader.log = log(&[(5, 7, 0)]);
        leader.log.push(more);
        leader.view.last_stable = 8;
        assert!(
            violations(|report| check(&partition, None, report)).is_empty(),
            "the transaction starts at its first remaining record"
        );
        replica_mut(&mut partition, LEADER).view.last_stable = 10;
        assert_eq!(violations(|report| check(&partition, None, report)), ["T3"]);
    }
}
