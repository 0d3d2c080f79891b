//! S5: every record acknowledged with `acks=all` is on at least one replica.

use crate::invariant::model::Partition;
use crate::invariant::report::{Invariant, Report, When};

pub(crate) const S5: Invariant = Invariant {
    id: "S5",
    name: "NoCommittedRecordLostGlobally",
    statement: "every record acknowledged with acks=all is in some replica's log, as long as fewer than \
         min.insync.replicas brokers lost power and there was no unclean leader election",
    when: When::Checkpoint,
};

pub(crate) fn scan(partition: &Partition, report: &mut Report) {
    if partition.registration.is_none() || partition.is_compacted() {
        return;
    }
    for ack in partition.acked.iter().filter(|ack| ack.level == -1) {
        let is_present = partition.replicas.values().any(|replica| {
            ack.entry.base < replica.view.log_start
                || replica.log.at(ack.entry.base).is_some_and(|entry| entry.is_same_send(&ack.entry))
        });
        if !is_present {
            let detail =
                format!("no replica has offset {}, which broker {} acknowledged", ack.entry.base, ack.by);
            report.violation_unless(partition.loss_cause(), S5, &partition.name, detail);
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::invariant::fixture::{FOLLOWER, LEADER, OTHER, entry, healthy, violations};
    use crate::invariant::model::Ack;

    #[test]
    fn detects_record_missing_from_all_replicas() {
        let mut partition = healthy();
        partition.acked.push(Ack { entry: entry(5, 9, 0), level: -1, by: LEADER });
        for node in [LEADER, FOLLOWER] {
            partition.truncate_replica(node, 5);
            assert!(
                violations(|report| scan(&partition, report)).is_empty(),
                "broker {OTHER} still has the record"
            );
        }
        partition.truncate_replica(OTHER, 5);
        assert_eq!(violations(|report| scan(&partition, report)), ["S5"]);
    }
}
