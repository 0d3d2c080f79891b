//! S14: epochs only increase, and no broker is ahead of the controller.

use klamm_common::NodeId;
use klamm_metadata::PartitionRegistration;

use crate::invariant::model::Partition;
use crate::invariant::report::{Invariant, Report, When};

pub(crate) const S14: Invariant = Invariant {
    id: "S14",
    name: "EpochMonotonicity",
    statement: "a partition's leader epoch and partition epoch never decrease, each change increments the \
         partition epoch by exactly one, and no replica has a later epoch than the controller",
    when: When::Event,
};

/// Checks one change that the controller committed.
pub(crate) fn changed(
    partition: &Partition,
    before: &PartitionRegistration,
    after: &PartitionRegistration,
    report: &mut Report,
) {
    let grows = after.leader_epoch == before.leader_epoch || after.leader_epoch == before.leader_epoch + 1;
    if !grows || after.partition_epoch != before.partition_epoch + 1 {
        let detail = format!(
            "leader epoch {} -> {}, partition epoch {} -> {}",
            before.leader_epoch, after.leader_epoch, before.partition_epoch, after.partition_epoch
        );
        report.violation(S14, &partition.name, detail);
    }
}

/// Compares a replica's epochs with the controller's.
pub(crate) fn check(partition: &Partition, node: NodeId, report: &mut Report) {
    let (Some(replica), Some(registration)) = (partition.replicas.get(&node), &partition.registration) else {
        return;
    };
    let view = &replica.view;
    if replica.running
        && (view.leader_epoch > registration.leader_epoch
            || view.partition_epoch > registration.partition_epoch)
    {
        let detail = format!(
            "broker {node} has leader epoch {} and partition epoch {}, but the controller has {} and {}",
            view.leader_epoch, view.partition_epoch, registration.leader_epoch, registration.partition_epoch
        );
        report.violation(S14, &partition.name, detail);
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::invariant::fixture::{FOLLOWER, healthy, registration, replica_mut, violations};

    #[test]
    fn detects_decreasing_or_skipped_epochs() {
        let mut partition = healthy();
        let before = registration(&mut partition).clone();
        for (leader, epoch, expected) in [(0, 1, 0), (1, 1, 0), (1, 2, 1), (-1, 1, 1), (2, 1, 1), (0, 0, 1)] {
            let after =
                PartitionRegistration { leader_epoch: leader, partition_epoch: epoch, ..before.clone() };
            assert_eq!(
                violations(|report| changed(&partition, &before, &after, report)).len(),
                expected,
                "{leader} {epoch}"
            );
        }
    }

    #[test]
    fn detects_broker_ahead_of_controller() {
        let mut partition = healthy();
        assert!(violations(|report| check(&partition, FOLLOWER, report)).is_empty());
        replica_mut(&mut partition, FOLLOWER).view.leader_epoch = 1;
        assert_eq!(violations(|report| check(&partition, FOLLOWER, report)), ["S14"]);
    }
}
