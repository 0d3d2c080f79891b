//! S15: the partition registrations that the controller commits are valid.

use klamm_common::NodeId;
use klamm_metadata::{ClusterImage, LeaderRecoveryState, NO_LEADER};
use klamm_sorted::SortedSet;

use crate::invariant::exemption::Exemption;
use crate::invariant::model::Partition;
use crate::invariant::report::{Invariant, Report, When};

pub(crate) const S15: Invariant = Invariant {
    id: "S15",
    name: "RegistrationLegality",
    statement: "the ISR is a subset of the replicas, the ELR is disjoint from the ISR, and neither has \
         duplicates; the leader, if any, is in the ISR; the ELR is empty while the ISR has at least \
         min.insync.replicas members; no fenced or shutting-down broker is in the ISR, except the last \
         member of a leaderless partition while ELR is disabled; the ISR is empty only if ELR is \
         enabled; adding and removing replicas are in the replica set; a recovering leader is the only \
         ISR member",
    when: When::Event,
};

/// Checks a registration. `unfenced_in_shutdown` has the brokers that were unfenced after their
/// controlled shutdown had begun.
pub(crate) fn check(
    partition: &Partition,
    cluster: &ClusterImage,
    unfenced_in_shutdown: &SortedSet<NodeId>,
    report: &mut Report,
) {
    let Some(registration) = &partition.registration else { return };
    let r = &**registration;
    let subset = |ids: &[NodeId]| {
        ids.iter().enumerate().all(|(i, id)| r.replicas.contains(id) && !ids[..i].contains(id))
    };
    let last_without_leader = !partition.elr_enabled && r.isr.len() == 1 && r.leader == NO_LEADER;
    let mut problems = Vec::new();
    let mut require = |condition: bool, problem: &str| {
        if !condition {
            problems.push(problem.to_owned());
        }
    };
    require(subset(&r.replicas), "the replica set has a duplicate");
    require(subset(&r.isr), "the ISR has a duplicate or a broker that is not a replica");
    if r.elr.iter().any(|id| !r.replicas.contains(id)) {
        report.exempt(Exemption::ReassignmentCompletion, &partition.name);
    }
    let has_duplicate = r.elr.iter().enumerate().any(|(i, id)| r.elr[..i].contains(id));
    require(!has_duplicate, "the ELR has a duplicate");
    require(r.leader == NO_LEADER || r.isr.contains(&r.leader), "the leader is not in the ISR");
    require(!r.elr.iter().any(|id| r.isr.contains(id)), "the ISR and the ELR overlap");
    require(
        r.isr.len() < partition.min_isr || r.elr.is_empty(),
        "the ELR is not empty although the ISR has min.insync.replicas members",
    );
    require(!r.isr.is_empty() || partition.elr_enabled, "the ISR is empty although ELR is disabled");
    require(
        subset(&r.adding_replicas) && subset(&r.removing_replicas),
        "the adding or removing replicas have a duplicate or a broker that is not a replica",
    );
    require(
        r.leader_recovery_state == LeaderRecoveryState::Recovered || r.isr.len() <= 1,
        "a recovering leader is not the only ISR member",
    );
    let is_elected_in_shutdown = r.isr == [r.leader] && unfenced_in_shutdown.contains(&r.leader);
    if is_elected_in_shutdown {
        report.exempt(Exemption::UnfencedDuringShutdown, &partition.name);
    }
    let inactive = r.isr.iter().find(|id| !cluster.is_active(**id) && !is_elected_in_shutdown);
    require(inactive.is_none() || last_without_leader, "an ISR member is fenced or shutting down");
    for problem in problems {
        let detail = format!(
            "{problem}: leader {}, ISR {:?}, ELR {:?}, replicas {:?}, min.insync.replicas={}",
            r.leader, r.isr, r.elr, r.replicas, partition.min_isr
        );
        report.violation(S15, &partition.name, detail);
    }
}

#[cfg(test)]
mod tests {
    use klamm_metadata::{MetadataPublisher, PartitionRegistration, record::RegisterBrokerRecord};

    use super::*;
    use crate::invariant::fixture::{FOLLOWER, LEADER, OTHER, healthy, registration, violations};

    fn cluster(fenced: Option<NodeId>) -> MetadataPublisher {
        let mut publisher = MetadataPublisher::new();
        for (offset, id) in [LEADER, FOLLOWER, OTHER].into_iter().enumerate() {
            let record = RegisterBrokerRecord {
                broker_id: id.0,
                broker_epoch: offset as i64,
                fenced: fenced == Some(id),
                ..RegisterBrokerRecord::default()
            };
            publisher.load(offset as i64, 1, record.into()).unwrap();
        }
        publisher
    }

    #[test]
    fn detects_each_kind_of_invalid_registration() {
        let breaks: [fn(&mut PartitionRegistration); 7] = [
            |r| r.isr = vec![LEADER, NodeId(9)],
            |r| r.leader = NodeId(9),
            |r| r.elr = vec![OTHER],
            |r| r.isr = vec![LEADER, LEADER],
            |r| r.adding_replicas = vec![NodeId(9)],
            |r| r.leader_recovery_state = LeaderRecoveryState::Recovering,
            |r| (r.isr, r.elr) = (vec![LEADER, FOLLOWER], vec![OTHER]),
        ];
        let image = cluster(None);
        assert!(
            violations(|report| check(&healthy(), &image.image().cluster, &SortedSet::new(), report))
                .is_empty()
        );
        for (i, break_it) in breaks.into_iter().enumerate() {
            let mut partition = healthy();
            break_it(registration(&mut partition));
            assert_eq!(
                violations(|report| check(&partition, &image.image().cluster, &SortedSet::new(), report)),
                ["S15"],
                "case {i}"
            );
        }
        let mut partition = healthy();
        assert_eq!(
            violations(|report| check(
                &partition,
                &cluster(Some(OTHER)).image().cluster,
                &SortedSet::new(),
                report
            )),
            ["S15"]
        );
        partition.elr_enabled = false;
        let r = registration(&mut partition);
        (r.isr, r.leader) = (Vec::new(), NO_LEADER);
        assert_eq!(
            violations(|report| check(&partition, &image.image().cluster, &SortedSet::new(), report)),
            ["S15"]
        );
        registration(&mut partition).isr = vec![OTHER];
        assert!(
            violations(|report| check(
                &partition,
                &cluster(Some(OTHER)).image().cluster,
                &SortedSet::new(),
                report
            ))
            .is_empty()
        );
    }
}
