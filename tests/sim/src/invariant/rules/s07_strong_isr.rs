//! S7: every ISR member has the records that any leader considers committed.

use crate::invariant::model::Partition;
use crate::invariant::report::{Invariant, Report, When};

pub(crate) const S7: Invariant = Invariant {
    id: "S7",
    name: "StrongIsr",
    statement: "every running member of the controller's ISR has all records below the high watermark of any \
         replica that acts as leader, even a stale one",
    when: When::Event,
};

pub(crate) fn check(partition: &Partition, report: &mut Report) {
    let Some(registration) = &partition.registration else { return };
    for (id, leader) in partition.replicas.iter().filter(|(_, r)| r.running && r.view.leading.is_some()) {
        let high_watermark = leader.view.high_watermark;
        for member_id in registration.isr.iter().filter(|member| *member != id) {
            let Some(member) = partition.replicas.get(member_id).filter(|member| member.running) else {
                continue;
            };
            let from = leader
                .matches_to
                .min(member.matches_to)
                .max(leader.view.log_start)
                .max(member.view.log_start);
            if from >= high_watermark {
                continue;
            }
            let sparse = leader.view.compacted;
            if let Some(offset) = leader.differs_from(member, from, high_watermark, sparse) {
                let detail = format!(
                    "broker {id} leads in epoch {} with high watermark {high_watermark}, but ISR \
                     member {member_id} differs at offset {offset}",
                    leader.view.leader_epoch
                );
                report.violation_unless(partition.loss_cause(), S7, &partition.name, detail);
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::invariant::fixture::{
        FOLLOWER, LEADER, OTHER, healthy, registration, replica_mut, violations,
    };

    #[test]
    fn stale_leader_may_commit_only_records_that_enough_power_losses_destroyed() {
        let is_accepted = |min_isr, epoch, end_at_power_loss| {
            let mut partition = healthy();
            partition.min_isr = min_isr;
            let elected = registration(&mut partition);
            (elected.leader, elected.leader_epoch, elected.isr) = (FOLLOWER, 2, vec![FOLLOWER]);
            let leading = replica_mut(&mut partition, LEADER).view.leading.clone();
            let next = &mut replica_mut(&mut partition, FOLLOWER).view;
            (next.leading, next.leader_epoch, next.high_watermark) = (leading, 2, 5);
            partition.truncate_replica(FOLLOWER, 5);
            partition.ends_at_power_loss.insert((FOLLOWER, epoch), end_at_power_loss);
            partition.detect_fetch_before_power_loss();
            violations(|report| check(&partition, report)).is_empty()
        };
        assert!(is_accepted(1, 0, 10));
        assert!(!is_accepted(2, 0, 10), "one power loss must be survived");
        assert!(!is_accepted(1, 0, 5), "the follower never had the records");
        assert!(!is_accepted(1, 1, 10), "the follower had another leader");
    }

    #[test]
    fn detects_isr_member_missing_committed_record() {
        let mut partition = healthy();
        assert!(violations(|report| check(&partition, report)).is_empty());
        partition.truncate_replica(OTHER, 5);
        assert_eq!(violations(|report| check(&partition, report)), ["S7"]);
    }
}
