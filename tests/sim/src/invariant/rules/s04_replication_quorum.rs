//! S4: a leader waits for every replica that the controller could elect.

use crate::invariant::exemption::Exemption;
use crate::invariant::model::Partition;
use crate::invariant::report::{Invariant, Report, When};

pub(crate) const S4: Invariant = Invariant {
    id: "S4",
    name: "ReplicationQuorumSuperset",
    statement: "the leader's maximal ISR equals its committed ISR while no AlterPartition is in flight; it \
         contains the controller's ISR, and also the ELR while the committed ISR is not below \
         min.insync.replicas",
    when: When::Event,
};

pub(crate) fn check(partition: &Partition, report: &mut Report) {
    let Some((id, leader)) = partition.current_leader() else { return };
    let (Some(leading), Some(registration)) = (&leader.view.leading, &partition.registration) else { return };
    if !leading.in_flight && leading.maximal_isr != leader.view.isr {
        let detail = format!(
            "leader {id} has maximal ISR {:?} but committed ISR {:?}, with no AlterPartition in flight",
            leading.maximal_isr, leader.view.isr
        );
        report.violation(S4, &partition.name, detail);
    }
    // A leader commits nothing while its committed ISR is below `min.insync.replicas`, regardless
    // of its maximal ISR. The controller uses its own value of `min.insync.replicas` to decide
    // which replicas that leave the ISR stay eligible leaders
    // (`ReplicationControlManager.getTopicEffectiveMinIsr`,
    // `PartitionChangeBuilder.maybePopulateTargetElr`). If that value increases, the leader learns
    // of it later.
    let commits = leader.view.isr.len() >= leader.view.effective_min_isr;
    let elr = registration.elr.iter().filter(|_| commits);
    for candidate in registration.isr.iter().chain(elr).filter(|id| !leading.maximal_isr.contains(id)) {
        if leader.forgotten_members.contains(candidate) {
            report.exempt(Exemption::DiscardedIsrProposal, &partition.name);
            continue;
        }
        if !registration.isr.contains(candidate) && leader.view.isr.len() < partition.min_isr {
            report.exempt(Exemption::LateMinIsrChange, &partition.name);
            continue;
        }
        let detail = format!(
            "broker {candidate} can be elected (ISR {:?}, ELR {:?}), but leader {id} does not wait \
             for it: its maximal ISR is {:?}",
            registration.isr, registration.elr, leading.maximal_isr
        );
        report.violation_unless(partition.loss_cause(), S4, &partition.name, detail);
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use klamm_broker::ReplicaView;

    use crate::invariant::fixture::{
        FOLLOWER, LEADER, OTHER, healthy, registration, replica_mut, violations,
    };

    #[test]
    fn detects_candidate_missing_from_maximal_isr() {
        let mut partition = healthy();
        assert!(violations(|report| check(&partition, report)).is_empty());
        let leader = replica_mut(&mut partition, LEADER);
        leader.view.isr.retain(|id| *id != OTHER);
        leader.view.leading.as_mut().unwrap().maximal_isr.retain(|id| *id != OTHER);
        assert_eq!(violations(|report| check(&partition, report)), ["S4"]);
        partition.min_isr = 3;
        assert_eq!(violations(|report| check(&partition, report)), ["S4"]);
        let registered = registration(&mut partition);
        (registered.isr, registered.elr) = (vec![LEADER, FOLLOWER], vec![OTHER]);
        assert!(
            violations(|report| check(&partition, report)).is_empty(),
            "the leader does not know the new min.insync.replicas yet"
        );
        partition.min_isr = 2;
        assert_eq!(violations(|report| check(&partition, report)), ["S4"]);
    }

    #[test]
    fn discarded_proposal_is_tolerated_until_next_partition_epoch() {
        for (applied_metadata, expected) in [(true, vec![]), (false, vec!["S4"])] {
            let mut partition = healthy();
            let leader = replica_mut(&mut partition, LEADER);
            leader.view.isr.retain(|id| *id != OTHER);
            let mut now = leader.view.clone();
            now.leading.as_mut().unwrap().maximal_isr.retain(|id| *id != OTHER);
            leader.view.leading.as_mut().unwrap().in_flight = true;
            leader.update(now, applied_metadata);
            assert_eq!(violations(|report| check(&partition, report)), expected);
            let leader = replica_mut(&mut partition, LEADER);
            let later = ReplicaView { partition_epoch: 1, ..leader.view.clone() };
            leader.update(later, true);
            assert_eq!(
                violations(|report| check(&partition, report)),
                ["S4"],
                "the leader has received the next partition epoch"
            );
        }
    }

    #[test]
    fn lagging_leader_must_wait_for_every_electable_replica() {
        let mut partition = healthy();
        registration(&mut partition).partition_epoch = 1;
        let leader = replica_mut(&mut partition, LEADER);
        leader.view.isr.retain(|id| *id != OTHER);
        leader.view.leading.as_mut().unwrap().maximal_isr.retain(|id| *id != OTHER);
        assert_eq!(violations(|report| check(&partition, report)), ["S4"]);
    }

    #[test]
    fn detects_maximal_isr_that_differs_without_proposal() {
        let mut partition = healthy();
        replica_mut(&mut partition, LEADER).view.isr.pop();
        assert_eq!(violations(|report| check(&partition, report)), ["S4"]);
    }
}
