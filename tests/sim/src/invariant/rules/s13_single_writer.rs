//! S13: each leader epoch has a single writer.

use klamm_common::NodeId;

use crate::invariant::model::Entry;
use crate::invariant::model::Partition;
use crate::invariant::report::{Invariant, Report, When};

pub(crate) const S13: Invariant = Invariant {
    id: "S13",
    name: "SingleWriterPerEpoch",
    statement: "at most one broker appends client records to a partition in each leader epoch",
    when: When::Event,
};

/// Checks the batches that a leader appended.
pub(crate) fn wrote(partition: &mut Partition, node: NodeId, entries: &[Entry], report: &mut Report) {
    for entry in entries {
        let first = *partition.writers.entry(entry.epoch).or_insert(node);
        if first != node {
            let detail = format!(
                "broker {node} appended offset {} in epoch {}, in which broker {first} had already \
                 written",
                entry.base, entry.epoch
            );
            report.violation(S13, &partition.name, detail);
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::invariant::fixture::{FOLLOWER, LEADER, entry, healthy, violations};

    #[test]
    fn detects_second_writer_in_epoch() {
        let mut partition = healthy();
        assert!(violations(|report| wrote(&mut partition, LEADER, &[entry(10, 10, 0)], report)).is_empty());
        assert!(violations(|report| wrote(&mut partition, FOLLOWER, &[entry(10, 10, 1)], report)).is_empty());
        assert_eq!(violations(|report| wrote(&mut partition, LEADER, &[entry(11, 11, 1)], report)), ["S13"]);
    }
}
