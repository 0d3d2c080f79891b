//! S8: a replica's offsets are in order.

use klamm_common::NodeId;

use crate::invariant::model::Partition;
use crate::invariant::report::{Invariant, Report, When};

pub(crate) const S8: Invariant = Invariant {
    id: "S8",
    name: "OffsetOrder",
    statement: "0 <= log start offset <= high watermark <= log end offset; the leader's last stable offset \
         is between its log start offset and high watermark; no ISR member is known to be ahead of its \
         leader",
    when: When::Event,
};

pub(crate) fn check(partition: &Partition, node: NodeId, report: &mut Report) {
    let Some(replica) = partition.replicas.get(&node).filter(|replica| replica.running) else { return };
    let view = &replica.view;
    if !(0 <= view.log_start && view.log_start <= view.high_watermark && view.high_watermark <= view.log_end)
    {
        let detail = format!(
            "broker {node} has log start offset {}, high watermark {} and log end offset {}",
            view.log_start, view.high_watermark, view.log_end
        );
        report.violation(S8, &partition.name, detail);
    }
    let Some(leading) = &view.leading else { return };
    if view.last_stable < view.log_start || view.last_stable > view.high_watermark {
        let detail = format!(
            "broker {node} has last stable offset {} at high watermark {}",
            view.last_stable, view.high_watermark
        );
        report.violation(S8, &partition.name, detail);
    }
    let ahead = leading.followers.iter().find(|f| view.isr.contains(&f.id) && f.log_end > view.log_end);
    if let Some(follower) = ahead {
        let detail = format!(
            "ISR member {} has log end offset {}, but leader {node} has only {}",
            follower.id, follower.log_end, view.log_end
        );
        report.violation_unless(partition.loss_cause(), S8, &partition.name, detail);
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::invariant::fixture::{FOLLOWER, LEADER, healthy, replica_mut, violations};

    #[test]
    fn detects_offsets_out_of_order() {
        let mut partition = healthy();
        assert!(violations(|report| check(&partition, LEADER, report)).is_empty());
        replica_mut(&mut partition, FOLLOWER).view.high_watermark = 11;
        assert_eq!(violations(|report| check(&partition, FOLLOWER, report)), ["S8"]);
        replica_mut(&mut partition, LEADER).view.last_stable = 11;
        assert_eq!(violations(|report| check(&partition, LEADER, report)), ["S8"]);
        let mut partition = healthy();
        replica_mut(&mut partition, LEADER).view.leading.as_mut().unwrap().followers[0].log_end = 12;
        assert_eq!(violations(|report| check(&partition, LEADER, report)), ["S8"]);
    }
}
