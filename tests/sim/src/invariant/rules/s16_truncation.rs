//! S16: a leader candidate never truncates committed records.

use klamm_common::NodeId;

use crate::invariant::model::Partition;
use crate::invariant::report::{Invariant, Report, When};

pub(crate) const S16: Invariant = Invariant {
    id: "S16",
    name: "TruncationBound",
    statement: "a running member of the ISR or the ELR never truncates committed records",
    when: When::Event,
};

/// Checks a truncation of the log of `node` from offset `from` to `to`.
pub(crate) fn truncated(partition: &Partition, node: NodeId, from: i64, to: i64, report: &mut Report) {
    let Some(replica) = partition.replicas.get(&node) else { return };
    let matched = replica.matches_to.min(partition.committed_end);
    if to < matched && partition.candidates().any(|(id, _)| id == node) {
        let detail = format!(
            "committed records were truncated: leader candidate {node} truncated its log from offset \
             {from} to {to}, but records are committed up to offset {}",
            partition.committed_end
        );
        report.violation_unless(partition.loss_cause(), S16, &partition.name, detail);
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::invariant::fixture::{FOLLOWER, healthy, registration, violations};

    #[test]
    fn detects_candidate_truncating_committed_records() {
        let mut partition = healthy();
        assert!(violations(|report| truncated(&partition, FOLLOWER, 12, 10, report)).is_empty());
        assert_eq!(violations(|report| truncated(&partition, FOLLOWER, 12, 9, report)), ["S16"]);
        registration(&mut partition).isr.retain(|id| *id != FOLLOWER);
        assert!(
            violations(|report| truncated(&partition, FOLLOWER, 12, 9, report)).is_empty(),
            "the broker is not a leader candidate"
        );
    }
}
