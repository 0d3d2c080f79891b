//! T8 and T11: fenced producers and coordinators cannot write.

use super::p01_idempotence::{may_know, reloaded_since};
use crate::invariant::exemption::Exemption;
use crate::invariant::model::{Entry, Marker, Partition};
use crate::invariant::report::{Invariant, Report, When};

pub(crate) const T8: Invariant = Invariant {
    id: "T8",
    name: "ZombieFencing",
    statement: "once InitProducerId has returned an epoch, or a partition has a marker with that epoch, no \
         transactional record with an earlier epoch is written",
    when: When::Event,
};

pub(crate) const T11: Invariant = Invariant {
    id: "T11",
    name: "CoordinatorEpochMonotone",
    statement: "the coordinator epoch of a producer's markers never decreases along a log",
    when: When::Event,
};

/// Checks committed records of a transaction. `fence` is the latest epoch that had been issued to
/// the producer when they were written. Records committed by a stale leader may be observed later.
pub(crate) fn written(partition: &Partition, entry: &Entry, fence: Option<i16>, report: &mut Report) {
    let mut marker_epoch = None;
    if let Some(marker) = partition.txns.markers.get(&entry.producer_id)
        && marker.producer_epoch > entry.producer_epoch
    {
        let is_forgotten =
            !may_know(partition, entry, marker.offset) && reloaded_since(partition, entry, marker.offset);
        if is_forgotten {
            report.exempt(Exemption::NoProducerState, &partition.name);
        } else {
            marker_epoch = Some(marker.producer_epoch);
        }
    }
    if let Some(newest) = fence.max(marker_epoch).filter(|newest| *newest > entry.producer_epoch) {
        let detail = format!(
            "offset {} was written by producer {}:{}, which is fenced by epoch {newest}",
            entry.base, entry.producer_id, entry.producer_epoch
        );
        report.violation(T8, &partition.name, detail);
    }
}

/// Checks a committed marker.
pub(crate) fn marker(partition: &mut Partition, entry: &Entry, coordinator_epoch: i32, report: &mut Report) {
    let marker = Marker { offset: entry.base, producer_epoch: entry.producer_epoch, coordinator_epoch };
    if let Some(Marker { coordinator_epoch: before, .. }) =
        partition.txns.markers.insert(entry.producer_id, marker)
        && before > coordinator_epoch
    {
        let detail = format!(
            "the marker of producer {} at offset {} has coordinator epoch {coordinator_epoch}, but \
             the previous one has {before}",
            entry.producer_id, entry.base
        );
        report.violation(T11, &partition.name, detail);
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::invariant::fixture::{LEADER, entry, healthy, replica_mut, violations};

    #[test]
    fn detects_write_from_fenced_producer() {
        let mut partition = healthy();
        let batch =
            |epoch| Entry { producer_id: 7, producer_epoch: epoch, transactional: true, ..entry(10, 14, 0) };
        let write = |partition: &Partition, epoch, fence| {
            violations(|report| written(partition, &batch(epoch), fence, report))
        };
        assert!(write(&partition, 3, None).is_empty() && write(&partition, 3, Some(3)).is_empty());
        assert_eq!(write(&partition, 3, Some(4)), ["T8"]);
        violations(|report| marker(&mut partition, &batch(4), 0, report));
        assert_eq!(write(&partition, 3, None), ["T8"]);
        assert!(write(&partition, 4, None).is_empty());
    }

    #[test]
    fn marker_fences_until_it_is_deleted_and_the_log_is_reloaded() {
        let batch =
            |offset, epoch| Entry { producer_id: 7, producer_epoch: epoch, ..entry(offset, offset, 0) };
        for (log_start, reloaded, expected) in [(5, 10, vec![]), (4, 10, vec!["T8"]), (5, 0, vec!["T8"])] {
            let mut partition = healthy();
            marker(&mut partition, &batch(4, 4), 0, &mut Report::default());
            let leader = replica_mut(&mut partition, LEADER);
            (leader.view.log_start, leader.reloaded) = (log_start, Some(reloaded));
            assert_eq!(violations(|report| written(&partition, &batch(10, 3), None, report)), expected);
            assert_eq!(violations(|report| written(&partition, &batch(10, 3), Some(4), report)), ["T8"]);
        }
    }

    #[test]
    fn detects_marker_from_fenced_coordinator() {
        let mut partition = healthy();
        let batch = Entry { producer_id: 7, producer_epoch: 0, control: true, ..entry(10, 10, 0) };
        let mut mark = |epoch| violations(|report| marker(&mut partition, &batch, epoch, report));
        assert!(mark(2).is_empty() && mark(2).is_empty() && mark(3).is_empty());
        assert_eq!(mark(2), ["T11"]);
    }
}
