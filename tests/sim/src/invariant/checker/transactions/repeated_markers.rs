//! Tracks the markers that a restarted transaction coordinator sends a second time.
//!
//! A broker that restarts before its session expires loads `__transaction_state` in its previous
//! leader epoch (`BrokerServer.startup`). If it lost the record that completed a transaction, it
//! sends the markers again (`TransactionStateManager.loadTransactionsForTxnTopicPartition`). Their
//! epochs are current, so partitions accept them (`ProducerAppendInfo.appendEndTxnMarker`).

use klamm_sorted::SortedSet;
use klamm_wire::StrBytes;
use klamm_wire::record::control::EndTxnMarker;

use crate::invariant::model::{Entry, Partition};
use crate::invariant::rules::t06_states::{COMPLETE_ABORT, COMPLETE_COMMIT, State};

/// The markers that may be repeated: producer id, producer epoch, coordinator epoch, and whether
/// they commit.
#[derive(Debug, Clone, Default)]
pub(super) struct RepeatedMarkers(SortedSet<(i64, i16, i32, bool)>);

impl RepeatedMarkers {
    /// Adds the transactions whose completion an unregistered leader of a `__transaction_state`
    /// partition had in its epoch, and no longer has. `states` returns a batch's content.
    pub(super) fn update<'a>(
        &mut self,
        partition: &Partition,
        states: impl Fn(&Entry) -> &'a [(StrBytes, Option<State>)],
    ) {
        let leaders =
            partition.replicas.values().filter(|replica| !replica.running && replica.view.leading.is_some());
        for view in leaders.map(|leader| &leader.view).filter(|view| view.log_end < partition.committed_end) {
            let lost = partition.committed.range(view.log_end, partition.committed_end);
            let mut seen = SortedSet::new();
            for (id, state) in lost.iter().filter(|entry| entry.epoch <= view.leader_epoch).flat_map(&states)
            {
                // Only the first lost state of an id follows the one that the coordinator loaded.
                if seen.insert(id)
                    && let Some(state) = state
                    && matches!(state.status, COMPLETE_COMMIT | COMPLETE_ABORT)
                {
                    let commit = state.status == COMPLETE_COMMIT;
                    self.0.insert((state.producer_id, state.producer_epoch, view.leader_epoch, commit));
                }
            }
        }
    }

    pub(super) fn contains(&self, entry: &Entry, marker: EndTxnMarker) -> bool {
        self.0.contains(&(
            entry.producer_id,
            entry.producer_epoch,
            marker.coordinator_epoch,
            marker.committed,
        ))
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::invariant::fixture::{LEADER, entry, healthy, replica_mut};
    use crate::invariant::rules::t06_states::ONGOING;
    use crate::invariant::rules::t06_states::tests::state;

    /// Returns whether a commit marker may be repeated if the leader's log ends at `log_end`, and
    /// the last committed batch has states with these statuses.
    fn may_repeat(log_end: i64, leader_epoch: i32, statuses: &[i8]) -> bool {
        let id = StrBytes::from_static_str("id");
        let states: Vec<_> = statuses.iter().map(|status| (id.clone(), Some(state(*status)))).collect();
        let (mut partition, mut repeated) = (healthy(), RepeatedMarkers::default());
        let leader = replica_mut(&mut partition, LEADER);
        (leader.running, leader.view.log_end, leader.view.leader_epoch) = (false, log_end, leader_epoch);
        repeated.update(&partition, |_| &states);
        let batch = Entry { producer_id: 7, producer_epoch: 3, ..entry(0, 0, 0) };
        repeated.contains(&batch, EndTxnMarker { committed: true, coordinator_epoch: leader_epoch })
    }

    #[test]
    fn marker_is_repeated_only_if_the_coordinator_lost_the_completion() {
        assert!(may_repeat(5, 0, &[COMPLETE_COMMIT, ONGOING]));
        assert!(!may_repeat(10, 0, &[COMPLETE_COMMIT]), "the log is complete");
        assert!(may_repeat(5, 1, &[COMPLETE_COMMIT]), "it had replicated the record");
        assert!(!may_repeat(5, -1, &[COMPLETE_COMMIT]), "a later leader wrote the record");
        assert!(!may_repeat(5, 0, &[COMPLETE_ABORT]));
        assert!(!may_repeat(5, 0, &[ONGOING, COMPLETE_COMMIT]), "the decision is lost too");
    }
}
