//! Tracks the uncommitted `Ongoing` states that transaction coordinators have loaded.
//!
//! A new coordinator loads its log up to the log end offset
//! (`TransactionStateManager.loadTransactionMetadata`). It confirms a partition that is already in
//! the loaded state without writing anything
//! (`TransactionCoordinator.handleAddPartitionsToTransaction`). If that state is never committed,
//! the partition has records of a transaction that no later coordinator knows.

use crate::invariant::model::{Entry, Partition};

/// The batches that were loaded and are not known to be committed, each with its partition's index.
#[derive(Debug, Clone, Default)]
pub(super) struct LoadedStates {
    batches: Vec<(usize, Entry)>,
}

impl LoadedStates {
    /// Updates the batches of a `__transaction_state` partition. Removes and returns those that are
    /// lost.
    pub(super) fn take_lost(
        &mut self,
        index: usize,
        partition: &Partition,
        is_ongoing: impl Fn(&Entry) -> bool,
    ) -> Vec<Entry> {
        for replica in partition.replicas.values().filter(|replica| replica.running) {
            let Some(leading) = &replica.view.leading else { continue };
            for entry in replica.log.range(replica.view.high_watermark, leading.epoch_start) {
                if is_ongoing(entry) && !self.batches.contains(&(index, *entry)) {
                    self.batches.push((index, *entry));
                }
            }
        }
        let is_decided = |entry: &Entry| entry.last < partition.committed_end;
        let is_lost = |entry: &Entry| {
            let leader = partition.current_leader().map(|(_, leader)| &leader.log);
            let log = if is_decided(entry) { Some(&partition.committed) } else { leader };
            log.is_some_and(|log| log.at(entry.base) != Some(entry))
        };
        let lost = self.batches.extract_if(.., |(of, entry)| *of == index && is_lost(entry));
        let lost = lost.map(|(_, entry)| entry).collect();
        self.batches.retain(|(of, entry)| *of != index || !is_decided(entry));
        lost
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::invariant::fixture::{LEADER, entry, healthy, replica_mut};

    /// Lets the leader have an uncommitted batch at offset 10, and returns what is lost once the
    /// batch is gone.
    fn lost(epoch_start: i64, is_ongoing: bool) -> Option<i64> {
        let (mut partition, mut loaded) = (healthy(), LoadedStates::default());
        let leader = replica_mut(&mut partition, LEADER);
        leader.log.push(entry(10, 10, 0));
        leader.view.leading.as_mut().unwrap().epoch_start = epoch_start;
        assert_eq!(loaded.take_lost(0, &partition, |_| is_ongoing), []);
        replica_mut(&mut partition, LEADER).log.truncate(10);
        loaded.take_lost(0, &partition, |_| is_ongoing).first().map(|entry| entry.base)
    }

    #[test]
    fn only_loaded_ongoing_state_counts_as_lost() {
        assert_eq!(lost(11, true), Some(10));
        assert_eq!(lost(10, true), None, "a coordinator waits for its own writes to be committed");
        assert_eq!(lost(11, false), None);
    }
}
