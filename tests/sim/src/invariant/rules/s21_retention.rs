//! S21: retention deletes only records that exceed the time or size limit.

use klamm_common::NodeId;

use crate::invariant::exemption::Exemption;
use crate::invariant::model::{Partition, Retention};
use crate::invariant::report::{Invariant, Report, When};

pub(crate) const S21: Invariant = Invariant {
    id: "S21",
    name: "RetentionJustified",
    statement: "a log's start offset advances only because of DeleteRecords, because the deleted records are \
         all older than retention.ms, because at least retention.bytes remain, or because another \
         replica's log start offset advanced first",
    when: When::Event,
};

/// Checks that a replica's log start offset was allowed to advance from `from` to `to`. `wall_ms`
/// is its node's wall clock time.
pub(crate) fn advanced(
    partition: &Partition,
    node: NodeId,
    (from, to): (i64, i64),
    wall_ms: i64,
    report: &mut Report,
) {
    let Some(replica) = partition.replicas.get(&node) else { return };
    let others = partition.replicas.iter().filter(|(id, _)| **id != node);
    let elsewhere = others.map(|(_, other)| other.epochs.log_start).max().unwrap_or(0);
    if to <= from || to <= partition.delete_requested || to <= elsewhere.max(replica.epochs.log_start) {
        return;
    }
    let Retention { deletes, ms, bytes } = partition.retention;
    let size_from = |offset| -> i64 {
        replica.log.range(offset, i64::MAX).iter().map(|entry| i64::from(entry.size)).sum()
    };
    let leaves_enough = |left: i64| bytes >= 0 && left >= bytes;
    // One run of retention can delete some segments for their size, and further ones for their age.
    let mut remaining = size_from(from);
    let mut is_rest_old = ms >= 0;
    for entry in replica.log.range(from, to).iter().filter(|entry| entry.last < to) {
        remaining -= i64::from(entry.size);
        is_rest_old &= leaves_enough(remaining) || wall_ms.saturating_sub(entry.time) > ms;
    }
    let left = size_from(to);
    if !deletes || !(is_rest_old || leaves_enough(left)) {
        if deletes && ms >= 0 && replica.view.compacted {
            return report.exempt(Exemption::CompactedSegmentAge, &partition.name);
        }
        let detail = format!(
            "the log start offset of broker {node} advanced from {from} to {to}, leaving {left} \
             bytes, with retention.ms={ms} and retention.bytes={bytes}"
        );
        report.violation(S21, &partition.name, detail);
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::invariant::fixture::{FOLLOWER, LEADER, healthy, replica_mut, violations};

    #[test]
    fn detects_deletion_not_allowed_by_retention() {
        let keeps = Retention { deletes: true, ms: 1_000, bytes: -1 };
        // The fixture's batches have timestamp 0 and 100 bytes each.
        let run_check = |retention, wall_ms, change: fn(&mut Partition)| {
            let mut partition = healthy();
            partition.retention = retention;
            change(&mut partition);
            violations(|report| advanced(&partition, LEADER, (0, 5), wall_ms, report))
        };
        assert!(run_check(keeps, 1_001, |_| {}).is_empty());
        assert_eq!(run_check(keeps, 1_000, |_| {}), ["S21"], "the records have not expired yet");
        assert_eq!(run_check(Retention { deletes: false, ..keeps }, 1_001, |_| {}), ["S21"]);
        assert!(run_check(keeps, 0, |partition| partition.delete_requested = 5).is_empty());
        assert!(
            run_check(keeps, 0, |partition| replica_mut(partition, FOLLOWER).epochs.log_start = 5).is_empty()
        );
        assert!(
            run_check(keeps, 1_000, |partition| replica_mut(partition, LEADER).view.compacted = true)
                .is_empty()
        );
        let compacts = Retention { deletes: false, ..keeps };
        assert_eq!(
            run_check(compacts, 1_001, |partition| replica_mut(partition, LEADER).view.compacted = true),
            ["S21"]
        );
        let sized = |bytes| Retention { deletes: true, ms: -1, bytes };
        assert!(run_check(sized(100), 0, |_| {}).is_empty());
        assert_eq!(run_check(sized(101), 0, |_| {}), ["S21"]);
    }
}
