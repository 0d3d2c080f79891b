//! S4: a leader waits for every replica that the controller could elect.

use klamm_node::NodeId;

use crate::invariant::ghost::Partition;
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
    let Some((id, leader)) = partition.true_leader() else { return };
    let (Some(leading), Some(registration)) = (&leader.view.leading, &partition.registration) else { return };
    if !leading.in_flight && leading.maximal_isr != leader.view.isr {
        let what = format!(
            "leader {id} has maximal ISR {:?} but committed ISR {:?}, with no AlterPartition in flight",
            leading.maximal_isr, leader.view.isr
        );
        report.violation(S4, &partition.name, what);
    }
    // A leader commits nothing while its committed ISR is below `min.insync.replicas`, regardless
    // of its maximal ISR. The controller uses its own value of `min.insync.replicas` to decide
    // which replicas that leave the ISR stay eligible leaders
    // (`ReplicationControlManager.getTopicEffectiveMinIsr`, `PartitionChangeBuilder.maybePopulateTargetElr`).
    // If that value increases, the leader learns of it later.
    let elr_counts = leader.view.isr.len() >= leader.view.effective_min_isr.max(partition.min_isr);
    let elr = registration.elr.iter().filter(|_| elr_counts);
    let counts = |id: &NodeId| leading.maximal_isr.contains(id) || leader.forgotten_members.contains(id);
    let uncounted = registration.isr.iter().chain(elr).find(|candidate| !counts(candidate));
    if let Some(candidate) = uncounted {
        let what = format!(
            "broker {candidate} can be elected (ISR {:?}, ELR {:?}), but leader {id} does not wait \
             for it: its maximal ISR is {:?}",
            registration.isr, registration.elr, leading.maximal_isr
        );
        report.violation_unless(partition.excuse(), S4, &partition.name, what);
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use klamm_broker::ReplicaView;

    use crate::invariant::fixture::{FOLLOWER, LEADER, OTHER, found, healthy, of, registration};

    #[test]
    fn a_candidate_that_the_leader_does_not_wait_for_is_found() {
        let mut partition = healthy();
        assert!(found(|report| check(&partition, report)).is_empty());
        let leader = of(&mut partition, LEADER);
        leader.view.isr.retain(|id| *id != OTHER);
        leader.view.leading.as_mut().unwrap().maximal_isr.retain(|id| *id != OTHER);
        assert_eq!(found(|report| check(&partition, report)), ["S4"]);
        partition.min_isr = 3;
        assert_eq!(found(|report| check(&partition, report)), ["S4"]);
        let registered = registration(&mut partition);
        (registered.isr, registered.elr) = (vec![LEADER, FOLLOWER], vec![OTHER]);
        assert!(
            found(|report| check(&partition, report)).is_empty(),
            "the leader does not know the new min.insync.replicas yet"
        );
        partition.min_isr = 2;
        assert_eq!(found(|report| check(&partition, report)), ["S4"]);
    }

    #[test]
    fn a_leader_forgets_whom_it_proposed_until_it_hears_of_the_next_partition_epoch() {
        for (learned, expected) in [(true, vec![]), (false, vec!["S4"])] {
            let mut partition = healthy();
            let leader = of(&mut partition, LEADER);
            leader.view.isr.retain(|id| *id != OTHER);
            let mut now = leader.view.clone();
            now.leading.as_mut().unwrap().maximal_isr.retain(|id| *id != OTHER);
            leader.view.leading.as_mut().unwrap().in_flight = true;
            leader.see(now, learned);
            assert_eq!(found(|report| check(&partition, report)), expected);
            let leader = of(&mut partition, LEADER);
            let later = ReplicaView { partition_epoch: 1, ..leader.view.clone() };
            leader.see(later, true);
            assert_eq!(
                found(|report| check(&partition, report)),
                ["S4"],
                "the leader has received the next partition epoch"
            );
        }
    }

    #[test]
    fn a_leader_that_lags_behind_the_controller_counts_whom_that_may_elect() {
        let mut partition = healthy();
        registration(&mut partition).partition_epoch = 1;
        let leader = of(&mut partition, LEADER);
        leader.view.isr.retain(|id| *id != OTHER);
        leader.view.leading.as_mut().unwrap().maximal_isr.retain(|id| *id != OTHER);
        assert_eq!(found(|report| check(&partition, report)), ["S4"]);
    }

    #[test]
    fn counting_others_than_the_isr_without_a_proposal_is_found() {
        let mut partition = healthy();
        of(&mut partition, LEADER).view.isr.pop();
        assert_eq!(found(|report| check(&partition, report)), ["S4"]);
    }
}
