//! S17: a replica that lost data is not a leader candidate until it has caught up, and elections
//! are clean unless unclean ones are allowed.

use klamm_metadata::{NO_LEADER, PartitionRegistration};

use crate::invariant::exemption::Exemption;
use crate::invariant::model::Partition;
use crate::invariant::report::{Invariant, Report, When};

pub(crate) const S17: Invariant = Invariant {
    id: "S17",
    name: "UncleanExclusion",
    statement: "a broker that lost written data is not in the ISR or the ELR until its new incarnation has \
         caught up with the leader's high watermark; a leader is elected from the ISR or the ELR, \
         unless unclean leader election is enabled or it is the last known leader",
    when: When::Event,
};

/// Checks for candidates that lost data and have not caught up.
pub(crate) fn check(partition: &Partition, report: &mut Report) {
    let Some((_, leader)) = partition.current_leader() else { return };
    let high_watermark = leader.view.high_watermark;
    for (id, replica) in partition.candidates() {
        if replica.after_loss && replica.end_offset() < high_watermark {
            let detail = format!(
                "leader candidate {id} lost data when it restarted: its log end offset is {}, but the \
                 leader's high watermark is {high_watermark}",
                replica.end_offset()
            );
            report.violation_unless(partition.loss_cause(), S17, &partition.name, detail);
        }
    }
}

/// Checks a leader change that the controller committed. Returns the reason why the new leader
/// may lack committed records, if any.
pub(crate) fn elected(
    partition: &Partition,
    before: &PartitionRegistration,
    after: &PartitionRegistration,
    report: &mut Report,
) -> Option<Exemption> {
    let leader = after.leader;
    if leader == NO_LEADER || before.isr.contains(&leader) || before.elr.contains(&leader) {
        return None;
    }
    // The record that completes a reassignment may both add a replica to the ISR and make it the
    // leader.
    let is_reassigning =
        |r: &PartitionRegistration| !r.adding_replicas.is_empty() || !r.removing_replicas.is_empty();
    let may_join = before.replicas.contains(&leader) && after.isr.contains(&leader);
    if may_join && is_reassigning(before) && !is_reassigning(after) && before.has_leader() {
        report.exempt(Exemption::ReassignmentCompletion, &partition.name);
        return None;
    }
    let last_known = before.last_known_elr.contains(&leader);
    if !partition.unclean_allowed && !last_known {
        let detail = format!(
            "broker {leader} was elected, but is in neither the ISR {:?} nor the ELR {:?}",
            before.isr, before.elr
        );
        report.violation(S17, &partition.name, detail);
    }
    if last_known && !partition.unclean_allowed {
        // It had every committed record when it last led.
        return partition.lost_power.contains(&leader).then_some(Exemption::LastKnownLeaderLostData);
    }
    Some(Exemption::UncleanElection)
}

#[cfg(test)]
mod tests {
    use super::*;
    use klamm_broker::ReplicaView;
    use klamm_sorted::SortedSet;

    use crate::invariant::fixture::{
        FOLLOWER, OTHER, entry, healthy, log, registration, replica_mut, violations,
    };
    use crate::invariant::model::Replica;

    #[test]
    fn detects_candidate_that_lost_data() {
        let mut partition = healthy();
        replica_mut(&mut partition, FOLLOWER).after_loss = true;
        assert!(violations(|report| check(&partition, report)).is_empty(), "the replica has caught up");
        partition.truncate_replica(FOLLOWER, 5);
        assert_eq!(violations(|report| check(&partition, report)), ["S17"]);
        partition.truncate_replica(FOLLOWER, 0);
        assert_eq!(violations(|report| check(&partition, report)), ["S17"]);
        replica_mut(&mut partition, FOLLOWER).view.log_start = 10;
        assert!(violations(|report| check(&partition, report)).is_empty(), "all records were deleted");
    }

    /// A broker is observed repeatedly before it registers, and may restart again before it has
    /// caught up.
    #[test]
    fn observing_replica_again_does_not_clear_data_loss() {
        let mut partition = healthy();
        let observe = |old: &Replica, running: bool, lost_power: bool| {
            let view = ReplicaView { log_end: 5, high_watermark: 5, ..old.view.clone() };
            Replica::rebuild(Some(old), running, lost_power, view, log(&[(0, 4, 0)]), SortedSet::new())
        };
        let first = observe(replica_mut(&mut partition, FOLLOWER), false, true);
        let mut last = observe(&observe(&first, false, true), true, true);
        *replica_mut(&mut partition, FOLLOWER) = last.clone();
        assert_eq!(violations(|report| check(&partition, report)), ["S17"]);
        last.reloaded = None;
        *replica_mut(&mut partition, FOLLOWER) = observe(&last, true, false);
        assert_eq!(
            violations(|report| check(&partition, report)),
            ["S17"],
            "a later clean shutdown does not clear the loss"
        );
        replica_mut(&mut partition, FOLLOWER).log.push(entry(5, 9, 0));
        partition.compare_replicas();
        assert!(!replica_mut(&mut partition, FOLLOWER).after_loss, "the replica has caught up");
        let mut complete = replica_mut(&mut partition, OTHER).clone();
        complete.reloaded = None;
        assert!(observe(&complete, true, true).after_loss && !observe(&complete, true, false).after_loss);
    }

    #[test]
    fn detects_election_from_outside_isr_and_elr() {
        let mut partition = healthy();
        let mut before = registration(&mut partition).clone();
        (before.isr, before.leader) = (vec![FOLLOWER], NO_LEADER);
        let after = PartitionRegistration { leader: OTHER, isr: vec![OTHER], ..before.clone() };
        assert_eq!(violations(|report| _ = elected(&partition, &before, &after, report)), ["S17"]);
        let moving =
            PartitionRegistration { leader: FOLLOWER, removing_replicas: vec![FOLLOWER], ..before.clone() };
        assert!(
            violations(|report| assert!(elected(&partition, &moving, &after, report).is_none())).is_empty()
        );
        let still = PartitionRegistration { removing_replicas: vec![FOLLOWER], ..after.clone() };
        assert_eq!(
            violations(|report| _ = elected(&partition, &moving, &still, report)),
            ["S17"],
            "the reassignment is still in progress"
        );
        let leaderless = PartitionRegistration { leader: NO_LEADER, ..moving };
        assert_eq!(
            violations(|report| _ = elected(&partition, &leaderless, &after, report)),
            ["S17"],
            "there was no leader to propose the ISR change"
        );
        partition.unclean_allowed = true;
        assert!(
            violations(|report| assert!(elected(&partition, &before, &after, report).is_some())).is_empty()
        );
    }
}
