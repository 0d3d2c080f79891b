//! P6: a replica's producer state matches its log.

use klamm_common::NodeId;
use klamm_log::producer_state::ActiveProducer;
use klamm_sorted::SortedMap;

use crate::invariant::model::Partition;
use crate::invariant::report::{Invariant, Report, When};

pub(crate) const P6: Invariant = Invariant {
    id: "P6",
    name: "ProducerState",
    statement: "a replica's producer state matches the state rebuilt from its log, also after a failover",
    when: When::Checkpoint,
};

pub(crate) fn scan(partition: &Partition, node: NodeId, known: &[ActiveProducer], report: &mut Report) {
    let Some(replica) = partition.replicas.get(&node).filter(|replica| replica.running) else { return };
    if replica.view.log_start > 0 || replica.view.compacted {
        return;
    }
    let mut rebuilt: SortedMap<i64, (i16, i32)> = SortedMap::new();
    for entry in replica.log.entries().iter().filter(|entry| entry.producer_id >= 0 && !entry.control) {
        let last = (i64::from(entry.sequence) + entry.last - entry.base) % (i64::from(i32::MAX) + 1);
        rebuilt.insert(entry.producer_id, (entry.producer_epoch, last as i32));
    }
    for producer in known {
        let state = (producer.producer_epoch, producer.last_sequence);
        match rebuilt.get(&producer.producer_id) {
            Some(log) if *log == state || producer.last_sequence < 0 => {}
            // A marker has no sequence number, and may be the producer's only batch.
            None if producer.last_sequence < 0 => {}
            log => {
                let detail = format!(
                    "broker {node} has producer {} at (epoch, sequence) {state:?}, but its log has \
                     {log:?}",
                    producer.producer_id
                );
                report.violation(P6, &partition.name, detail);
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::invariant::fixture::{FOLLOWER, entry, healthy, replica_mut, violations};
    use crate::invariant::model::Entry;

    #[test]
    fn detects_producer_state_that_differs_from_log() {
        let mut partition = healthy();
        replica_mut(&mut partition, FOLLOWER).log.push(Entry {
            producer_id: 4,
            producer_epoch: 0,
            sequence: 5,
            ..entry(10, 14, 0)
        });
        let mut known = ActiveProducer {
            producer_id: 4,
            producer_epoch: 0,
            last_sequence: 9,
            last_timestamp: 0,
            coordinator_epoch: -1,
            current_txn_start_offset: None,
        };
        assert!(violations(|report| scan(&partition, FOLLOWER, &[known], report)).is_empty());
        known.last_sequence = 14;
        assert_eq!(violations(|report| scan(&partition, FOLLOWER, &[known], report)), ["P6"]);
    }
}
