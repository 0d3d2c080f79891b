//! S7: every ISR member has the records that any leader considers committed.

use crate::invariant::ghost::Partition;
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
                let what = format!(
                    "broker {id} leads in epoch {} with high watermark {high_watermark}, but ISR \
                     member {member_id} differs at offset {offset}",
                    leader.view.leader_epoch
                );
                report.violation_unless(partition.excuse(), S7, &partition.name, what);
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::invariant::fixture::{OTHER, found, healthy};

    #[test]
    fn a_member_without_what_the_leader_shows_is_found() {
        let mut partition = healthy();
        assert!(found(|report| check(&partition, report)).is_empty());
        partition.cut(OTHER, 5);
        assert_eq!(found(|report| check(&partition, report)), ["S7"]);
    }
}
