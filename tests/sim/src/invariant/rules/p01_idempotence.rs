//! P1 to P3: each batch of an idempotent producer is committed once, in order and without gaps.

use std::cmp::Ordering;

use crate::invariant::exemption::Exemption;
use crate::invariant::model::Entry;
use crate::invariant::model::Partition;
use crate::invariant::report::{Invariant, Report, When};

pub(crate) const P1: Invariant = Invariant {
    id: "P1",
    name: "NoDuplicate",
    statement: "each (producer id, epoch, sequence) is committed at most once in a partition",
    when: When::Event,
};

pub(crate) const P2: Invariant = Invariant {
    id: "P2",
    name: "NoHole",
    statement: "the committed sequence numbers of a producer id and epoch are consecutive in a partition, \
         and start at 0 unless the log had no state for the producer",
    when: When::Event,
};

pub(crate) const P3: Invariant = Invariant {
    id: "P3",
    name: "ProducerEpochMonotone",
    statement: "a producer id's epoch never decreases along a log",
    when: When::Event,
};

/// Returns `sequence + steps`, wrapping from `i32::MAX` to 0.
const fn advance_sequence(sequence: i32, steps: i64) -> i32 {
    ((sequence as i64 + steps) % (i32::MAX as i64 + 1)) as i32
}

/// Returns `true` if the leader's log may have had state for a batch's producer, whose previous
/// batch ended at `previous`. A log without producer state accepts any sequence number and epoch
/// (`ProducerAppendInfo.checkSequence`, `ProducerAppendInfo.checkProducerEpoch`).
///
/// A leader that started after all of a producer's batches were deleted does not know the producer,
/// because a snapshot at the log start offset is not loaded
/// (`ProducerStateManager.truncateAndReload`).
///
/// Compaction keeps each producer's last batch in the log, whether or not it is committed
/// (`Cleaner.cleanInto`). If the log is then truncated below that batch and reloads its producer
/// state, the producer may be missing from it.
pub(crate) fn may_know(partition: &Partition, entry: &Entry, previous: i64) -> bool {
    partition.current_leader().is_none_or(|(_, leader)| {
        previous >= leader.view.log_start && (!partition.is_compacted() || leader.knew_producer(entry))
    })
}

/// Returns `true` if the broker that appended a batch has reloaded its producer state since it
/// appended or replicated `offset`. Until then, deleting a producer's batches leaves its state
/// intact (`ProducerStateManager.onLogStartOffsetIncremented`).
pub(super) fn reloaded_since(partition: &Partition, entry: &Entry, offset: i64) -> bool {
    let writer = partition.writers.get(&entry.epoch).and_then(|id| partition.replicas.get(id));
    let writer = writer.or_else(|| partition.current_leader().map(|(_, leader)| leader));
    writer.is_some_and(|writer| writer.reloaded.is_none_or(|reloaded| reloaded > offset))
}

/// Checks newly committed batches.
pub(crate) fn committed(partition: &mut Partition, entries: &[Entry], report: &mut Report) {
    // Coordinators write transactional offset commits without a sequence number.
    let sent = |entry: &&Entry| entry.producer_id >= 0 && entry.sequence >= 0 && !entry.control;
    for entry in entries.iter().filter(sent) {
        let last = advance_sequence(entry.sequence, entry.last - entry.base);
        let before = partition.producers.insert(entry.producer_id, (entry.producer_epoch, last, entry.last));
        let Some((epoch, sequence, offset)) = before else {
            // A log without state for a producer accepts any sequence number
            // (`ProducerAppendInfo.checkSequence`).
            if entry.sequence != 0 {
                report.exempt(Exemption::NoProducerState, &partition.name);
            }
            continue;
        };
        let may_know = may_know(partition, entry, offset);
        let next = advance_sequence(sequence, 1);
        let is_duplicate = entry.sequence <= sequence && sequence - entry.sequence < i32::MAX / 2;
        let (expected, invariant, has_state) = match entry.producer_epoch.cmp(&epoch) {
            Ordering::Less => (0, P3, may_know),
            Ordering::Equal if entry.sequence == next => continue,
            Ordering::Equal => (next, if is_duplicate { P1 } else { P2 }, may_know),
            Ordering::Greater if entry.sequence == 0 => continue,
            Ordering::Greater => (0, P2, may_know || !reloaded_since(partition, entry, offset)),
        };
        if !has_state {
            report.exempt(Exemption::NoProducerState, &partition.name);
        } else if invariant == P2 && partition.has_compaction_gaps(offset + 1, entry.base) {
            // Compaction may remove a batch before any leader has reported it as committed.
            report.exempt(Exemption::RemovedByStaleLeader, &partition.name);
        } else {
            let detail = format!(
                "producer {} (epoch {}) has sequence {} at offset {}; expected {expected} after \
                 sequence {sequence} of epoch {epoch}",
                entry.producer_id, entry.producer_epoch, entry.sequence, entry.base,
            );
            report.violation_unless(partition.loss_cause(), invariant, &partition.name, detail);
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::invariant::fixture::{LEADER, entry, healthy, replica_mut, violations};
    use crate::invariant::model::LogModel;

    fn batch(epoch: i16, sequence: i32) -> Entry {
        Entry { producer_id: 7, producer_epoch: epoch, sequence, ..entry(10, 14, 0) }
    }

    #[test]
    fn detects_duplicates_gaps_and_stale_epochs() {
        let good = [batch(0, 0), batch(0, 5), batch(1, 0)];
        assert!(violations(|report| committed(&mut healthy(), &good, report)).is_empty());
        for (next, expected) in
            [(batch(1, 0), "P1"), (batch(1, 6), "P2"), (batch(0, 10), "P3"), (batch(2, 5), "P2")]
        {
            let mut partition = healthy();
            let ids =
                violations(|report| committed(&mut partition, &[good[0], good[1], good[2], next], report));
            assert_eq!(ids, [expected]);
        }
        let wrapped = [batch(0, 0), Entry { last: 10 + i64::from(i32::MAX) - 5, ..batch(0, 5) }, batch(0, 0)];
        assert!(
            violations(|report| committed(&mut healthy(), &wrapped, report)).is_empty(),
            "sequences wrap to 0"
        );
    }

    #[test]
    fn marker_is_not_treated_as_last_batch_after_loss() {
        let mut partition = healthy();
        let marker = Entry { base: 15, last: 15, control: true, transactional: true, ..batch(0, -1) };
        partition.committed.push(batch(0, 0));
        partition.committed.push(marker);
        partition.committed_end = 20;
        replica_mut(&mut partition, LEADER).view.log_end = 16;
        replica_mut(&mut partition, LEADER).matches_to = 16;
        assert_eq!(partition.rebase(), Some(16..20));
        let next = Entry { base: 16, last: 20, ..batch(0, 5) };
        assert!(violations(|report| committed(&mut partition, &[next], report)).is_empty());
        let gap = Entry { base: 21, last: 25, ..batch(0, 11) };
        assert_eq!(violations(|report| committed(&mut partition, &[gap], report)), ["P2"]);
    }

    #[test]
    fn batch_compacted_before_being_observed_is_not_a_gap() {
        let between = |base, last| Entry { producer_id: 8, ..entry(base, last, 0) };
        for (compacted, other, expected) in [
            (true, between(15, 19), vec!["P2"]),
            (true, between(16, 19), vec![]),
            (true, between(15, 18), vec![]),
            (false, between(16, 19), vec!["P2"]),
        ] {
            for next in [batch(0, 10), batch(1, 1)].map(|next| Entry { base: 20, last: 24, ..next }) {
                let mut partition = healthy();
                replica_mut(&mut partition, LEADER).view.compacted = compacted;
                for entry in [batch(0, 0), other, next] {
                    partition.committed.push(entry);
                    replica_mut(&mut partition, LEADER).log.push(entry);
                }
                let ids = violations(|report| committed(&mut partition, &[batch(0, 0), next], report));
                assert_eq!(ids, expected, "{other:?} {next:?}");
            }
        }
    }

    #[test]
    fn compacted_log_truncated_below_last_batch_accepts_any_sequence() {
        let gap = Entry { base: 15, last: 19, ..batch(0, 12) };
        // The flags: the log is compacted; it has a batch of the producer from before the state was
        // reloaded; it has had one since; its producer state includes the producer.
        for (state, expected) in [
            ([false, false, false, false], vec!["P2"]),
            ([true, false, false, false], vec![]),
            ([true, true, false, false], vec![]),
            ([true, false, true, false], vec!["P2"]),
            ([true, false, false, true], vec!["P2"]),
        ] {
            let [compacted, before, since, named] = state;
            let mut partition = healthy();
            let leader = replica_mut(&mut partition, LEADER);
            (leader.view.compacted, leader.reloaded) = (compacted, Some(10));
            let at = |base: i64| Entry { base, last: base + 4, ..batch(0, 0) };
            // The checker's copy still contains the batches removed by in-place compaction.
            leader.log = LogModel::default();
            before.then(|| leader.log.push(at(5)));
            since.then(|| leader.log.push(at(10)));
            leader.known.extend(named.then_some(7));
            let ids = violations(|report| committed(&mut partition, &[batch(0, 0), gap], report));
            assert_eq!(ids, expected, "{state:?}");
        }
    }

    #[test]
    fn leader_accepts_any_sequence_after_producer_batches_are_deleted() {
        for (log_start, next, expected) in [
            (14, batch(0, 12), vec!["P2"]),
            (15, batch(0, 12), vec![]),
            (14, batch(0, 0), vec!["P1"]),
            (15, batch(0, 0), vec![]),
            (14, batch(-1, 0), vec!["P3"]),
            (15, batch(-1, 0), vec![]),
        ] {
            let mut partition = healthy();
            assert!(violations(|report| committed(&mut partition, &[batch(0, 0)], report)).is_empty());
            replica_mut(&mut partition, LEADER).view.log_start = log_start;
            assert_eq!(
                violations(|report| committed(&mut partition, &[next], report)),
                expected,
                "{log_start}"
            );
        }
    }

    #[test]
    fn new_epoch_starts_at_any_sequence_only_if_state_was_reloaded_without_producer() {
        for (log_start, reloaded, expected) in [(15, 15, vec![]), (15, 14, vec!["P2"]), (14, 15, vec!["P2"])]
        {
            let mut partition = healthy();
            let leader = replica_mut(&mut partition, LEADER);
            (leader.view.log_start, leader.reloaded) = (log_start, Some(reloaded));
            let next = Entry { base: 15, last: 19, ..batch(1, 3) };
            let ids = violations(|report| committed(&mut partition, &[batch(0, 0), next], report));
            assert_eq!(ids, expected, "log start offset {log_start}, reloaded at {reloaded}");
        }
    }
}
