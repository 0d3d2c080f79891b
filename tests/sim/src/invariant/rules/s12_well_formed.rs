//! S12: a log is well formed, and its leader epoch cache matches its batches.

use klamm_common::NodeId;
use klamm_log::EpochEntry;

use crate::invariant::exemption::Exemption;
use crate::invariant::model::Entry;
use crate::invariant::model::Partition;
use crate::invariant::report::{Invariant, Report, When};

pub(crate) const S12: Invariant = Invariant {
    id: "S12",
    name: "LogWellFormed",
    statement: "a log's offsets are contiguous except for compaction, its leader epochs never decrease, and \
         its leader epoch cache matches its batches, except for a leader's epoch that has no records \
         yet",
    when: When::Event,
};

/// Checks the batches from offset `from` on, and the order of the leader epoch cache.
pub(crate) fn check(partition: &Partition, node: NodeId, from: i64, report: &mut Report) {
    let Some(replica) = partition.replicas.get(&node).filter(|replica| replica.running) else { return };
    let mut problem = None;
    for pair in replica.log.range((from - 1).max(0), i64::MAX).windows(2) {
        let (a, b) = (pair[0], pair[1]);
        // Truncating into a batch removes the whole batch, but the log continues at the requested
        // offset (`LocalLog.truncateTo`). This happens when records were deleted up to that offset.
        let is_gap = b.base > a.last + 1 && !replica.view.compacted;
        if is_gap && b.base <= replica.start_offset() {
            report.exempt(Exemption::TruncationIntoBatch, &partition.name);
        } else if b.base <= a.last || is_gap {
            problem = Some(format!("offset {} follows offset {}", b.base, a.last));
        }
        // A follower that crashed is truncated only to the start of its epoch cache, and the
        // records below that may have been deleted. A broker that writes before it is registered
        // may use a newer epoch than the records that it fetches next.
        if b.epoch < a.epoch && a.last >= replica.start_offset() && !replica.early_writes.contains(&a) {
            problem = Some(format!("epoch {} at offset {} follows epoch {}", b.epoch, b.base, a.epoch));
        }
    }
    let epochs = &replica.view.epochs;
    if epochs
        .windows(2)
        .any(|pair| pair[0].epoch >= pair[1].epoch || pair[0].start_offset >= pair[1].start_offset)
        || epochs.last().is_some_and(|last| last.start_offset > replica.view.log_end)
    {
        problem =
            Some(format!("the leader epoch cache is {epochs:?} at log end offset {}", replica.view.log_end));
    }
    if let Some(problem) = problem {
        report.violation(S12, &partition.name, format!("in the log of broker {node}, {problem}"));
    }
}

/// Compares the leader epoch cache with the batches.
pub(crate) fn scan(partition: &Partition, report: &mut Report) {
    for (node, replica) in partition.replicas.iter().filter(|(_, r)| r.running && !r.view.compacted) {
        let view = &replica.view;
        // The cache is checkpointed immediately when records are deleted, but the log start offset
        // only once a minute. A crash may therefore bring back the records without their epochs
        // (`LeaderEpochFileCache.truncateFromStartAsyncFlush`).
        let from = replica.start_offset();
        let cached = view.epochs.iter().map(|entry| (entry.epoch, entry.start_offset));
        let mut cached = from_offset(from, cached);
        let batches = replica.log.range(from, i64::MAX);
        let is_early = |entry: &&Entry| replica.early_writes.contains(entry);
        let batches = batches.iter().filter(|entry| !is_early(entry));
        let rebuilt = from_offset(from, batches.map(|entry| (entry.epoch, entry.base)));
        // An epoch without records leaves an entry at the end.
        while cached.last().is_some_and(|(_, start)| *start >= view.log_end) {
            cached.pop();
        }
        // A broker that restarts before its session expires concludes from stale metadata that it
        // is the leader. It adds that epoch at its log end offset, which lies within earlier
        // epochs. The first batch that it fetches there replaces that entry, and also the entry of
        // the batch's own epoch (`maybeTruncateNonMonotonicEntries`).
        for (epoch, start) in &mut cached {
            let led_from = |led: &EpochEntry| led.epoch > *epoch && led.start_offset == *start;
            let follows_early_write = |early: &Entry| early.epoch > *epoch && early.last + 1 == *start;
            let batch = rebuilt.iter().find(|(of, first)| of == epoch && first < start);
            if let Some((_, first)) = batch
                && (replica.epochs.empty.iter().any(led_from)
                    || replica.early_writes.iter().any(follows_early_write))
            {
                report.exempt(Exemption::UnregisteredLeaderEpoch, &partition.name);
                *start = *first;
            }
        }
        // A truncation to the late start offset removes the entry, but not the epoch's batches.
        for (epoch, first) in &rebuilt {
            let started_late = |late: &EpochEntry| late.epoch == *epoch && late.start_offset > *first;
            if let Err(at) = cached.binary_search_by_key(epoch, |(cached, _)| *cached)
                && replica.epochs.replacements.iter().any(started_late)
            {
                report.exempt(Exemption::UnregisteredLeaderEpoch, &partition.name);
                cached.insert(at, (*epoch, *first));
            }
        }
        // The corrected start can be the log start offset, which leaves the previous epoch empty.
        let cached = from_offset(from, cached.into_iter());
        if cached != rebuilt {
            let detail = format!(
                "the leader epoch cache of broker {node} is {cached:?}, but its batches give {rebuilt:?}"
            );
            report.violation(S12, &partition.name, detail);
        }
    }
}

/// Returns the epochs of a log that starts at `from`, with their start offsets. Batches that end
/// before `from` are skipped, and a batch that contains `from` starts there.
fn from_offset(from: i64, entries: impl Iterator<Item = (i32, i64)>) -> Vec<(i32, i64)> {
    let mut epochs: Vec<(i32, i64)> = Vec::new();
    for (epoch, start) in entries {
        let start = start.max(from);
        match epochs.last() {
            Some((last, _)) if *last == epoch => continue,
            Some((_, before)) if *before == start => _ = epochs.pop(),
            _ => {}
        }
        epochs.push((epoch, start));
    }
    epochs
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::invariant::fixture::{FOLLOWER, LEADER, entry, healthy, log, replica_mut, violations};

    #[test]
    fn follower_may_copy_gap_only_below_earlier_log_start_of_leader() {
        for (earlier_log_start, expected) in [(7, vec![]), (0, vec!["S12"])] {
            let mut partition = healthy();
            for node in [LEADER, FOLLOWER] {
                replica_mut(&mut partition, node).log = log(&[(0, 4, 0), (7, 9, 0)]);
            }
            replica_mut(&mut partition, LEADER).epochs.log_start = earlier_log_start;
            replica_mut(&mut partition, FOLLOWER).matches_to = 5;
            partition.track_restored_offsets(FOLLOWER);
            assert_eq!(violations(|report| check(&partition, FOLLOWER, 5, report)), expected);
        }
    }

    /// A broker that lost power and restarts before its session expires leads according to stale
    /// metadata. Its coordinator writes at its new log end offset.
    #[test]
    fn early_writes_may_have_newer_epoch() {
        let mut partition = healthy();
        let follower = replica_mut(&mut partition, FOLLOWER);
        follower.log = log(&[(0, 4, 0), (5, 5, 1), (6, 9, 0)]);
        follower.view.epochs = vec![EpochEntry { epoch: 0, start_offset: 6 }];
        let run_check = |partition: &Partition| {
            let mut ids = violations(|report| check(partition, FOLLOWER, 0, report));
            ids.extend(violations(|report| scan(partition, report)));
            ids
        };
        assert_eq!(run_check(&partition), ["S12", "S12"]);
        replica_mut(&mut partition, FOLLOWER).early_writes = vec![entry(5, 5, 1)];
        assert!(run_check(&partition).is_empty());
        replica_mut(&mut partition, FOLLOWER).early_writes = vec![entry(5, 5, 2)];
        assert_eq!(run_check(&partition), ["S12", "S12"], "a different batch");
    }

    #[test]
    fn detects_offset_gaps_and_decreasing_epochs() {
        let mut partition = healthy();
        assert!(violations(|report| check(&partition, FOLLOWER, 0, report)).is_empty());
        for broken in
            [log(&[(0, 4, 0), (6, 9, 0)]), log(&[(0, 4, 1), (5, 9, 0)]), log(&[(0, 4, 0), (4, 9, 0)])]
        {
            replica_mut(&mut partition, FOLLOWER).log = broken;
            assert_eq!(violations(|report| check(&partition, FOLLOWER, 0, report)), ["S12"]);
        }
    }

    #[test]
    fn detects_epoch_cache_that_differs_from_batches() {
        let mut partition = healthy();
        let trailing = EpochEntry { epoch: 1, start_offset: 10 };
        replica_mut(&mut partition, FOLLOWER).view.epochs.push(trailing);
        assert!(violations(|report| scan(&partition, report)).is_empty());
        replica_mut(&mut partition, FOLLOWER).view.epochs[1].start_offset = 5;
        assert_eq!(violations(|report| scan(&partition, report)), ["S12"]);
        replica_mut(&mut partition, FOLLOWER).view.epochs[1].start_offset = 11;
        assert_eq!(violations(|report| check(&partition, FOLLOWER, 0, report)), ["S12"]);
    }
    fn entries(partition: &mut Partition, of_node: NodeId, entries: &[(i32, i64)]) {
        let entry =
            |(epoch, start_offset): &(i32, i64)| EpochEntry { epoch: *epoch, start_offset: *start_offset };
        replica_mut(partition, of_node).view.epochs = entries.iter().map(entry).collect();
    }

    #[test]
    fn records_restored_by_crash_need_no_epoch_entries() {
        let mut partition = healthy();
        replica_mut(&mut partition, FOLLOWER).log = log(&[(0, 4, 0), (5, 9, 1)]);
        entries(&mut partition, FOLLOWER, &[]);
        assert_eq!(violations(|report| scan(&partition, report)), ["S12"], "nothing was deleted");
        replica_mut(&mut partition, FOLLOWER).epochs.log_start = 10;
        assert!(violations(|report| scan(&partition, report)).is_empty());
        replica_mut(&mut partition, FOLLOWER).epochs.log_start = 7;
        assert_eq!(violations(|report| scan(&partition, report)), ["S12"], "offset 7 was never deleted");
        entries(&mut partition, FOLLOWER, &[(1, 7)]);
        assert!(violations(|report| scan(&partition, report)).is_empty());
    }

    #[test]
    fn gap_is_allowed_only_below_log_start() {
        let mut partition = healthy();
        replica_mut(&mut partition, FOLLOWER).log = log(&[(0, 4, 0), (7, 9, 0)]);
        for (log_start, counted) in [(0, 1), (6, 1), (7, 0)] {
            replica_mut(&mut partition, FOLLOWER).epochs.log_start = log_start;
            assert_eq!(
                violations(|report| check(&partition, FOLLOWER, 0, report)).len(),
                counted,
                "{log_start}"
            );
        }
    }

    #[test]
    fn epochs_may_decrease_only_after_deleted_records() {
        let mut partition = healthy();
        replica_mut(&mut partition, FOLLOWER).log = log(&[(0, 4, 6), (5, 9, 4)]);
        for (log_start, counted) in [(0, 1), (4, 1), (5, 0)] {
            replica_mut(&mut partition, FOLLOWER).epochs.log_start = log_start;
            assert_eq!(
                violations(|report| check(&partition, FOLLOWER, 0, report)).len(),
                counted,
                "{log_start}"
            );
        }
    }

    #[test]
    fn stale_leader_epoch_may_hide_start_of_earlier_epoch() {
        let mut partition = healthy();
        replica_mut(&mut partition, FOLLOWER).log = log(&[(0, 4, 0), (5, 6, 1), (7, 9, 1)]);
        entries(&mut partition, FOLLOWER, &[(0, 0), (1, 7)]);
        assert_eq!(violations(|report| scan(&partition, report)), ["S12"]);
        let led = |epoch, start_offset| vec![EpochEntry { epoch, start_offset }];
        for (past, counted) in [(led(4, 7), 0), (led(4, 6), 1), (led(1, 7), 1)] {
            replica_mut(&mut partition, FOLLOWER).epochs.empty = past;
            assert_eq!(violations(|report| scan(&partition, report)).len(), counted);
        }
    }
}
