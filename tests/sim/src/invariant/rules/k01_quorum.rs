//! K1 to K8, and K12: the metadata quorum. Kafka's `RaftEventSimulationTest` checks the same
//! properties of its own quorum.

use klamm_common::NodeId;
use klamm_common::state::QuorumState;
use klamm_controller::QuorumView;
use klamm_sorted::SortedMap;

use crate::invariant::model::{Entry, LogModel};
use crate::invariant::report::{Invariant, Report, When};

const fn invariant(id: &'static str, name: &'static str, statement: &'static str) -> Invariant {
    Invariant { id, name, statement, when: When::Event }
}

pub(crate) const K1: Invariant =
    invariant("K1", "ElectionSafety", "at most one controller leads the metadata quorum in each epoch");
pub(crate) const K2: Invariant =
    invariant("K2", "MonotonicEpoch", "a controller's epoch never decreases, even across restarts");
pub(crate) const K3: Invariant = invariant(
    "K3",
    "MonotonicHighWatermark",
    "the quorum leader's high watermark never decreases within its epoch",
);
pub(crate) const K4: Invariant = invariant(
    "K4",
    "MajorityReachedHighWatermark",
    "a majority of the voters has the log up to the leader's high watermark",
);
pub(crate) const K5: Invariant = Invariant {
    when: When::Checkpoint,
    ..invariant("K5", "ConsistentCommittedData", "a committed metadata record is identical on every node")
};
pub(crate) const K6: Invariant = invariant(
    "K6",
    "SnapshotAtLogStart",
    "a metadata log that does not start at offset 0 starts where its oldest snapshot ends",
);
pub(crate) const K7: Invariant = invariant(
    "K7",
    "LeaderNeverLoadsSnapshot",
    "a leader's metadata log start offset never moves past its previous log end offset",
);
pub(crate) const K8: Invariant = invariant(
    "K8",
    "EpochStartCommitted",
    "a new leader commits nothing before a record of its own epoch is committed",
);
pub(crate) const K12: Invariant = invariant(
    "K12",
    "CommittedMetadataDurable",
    "a new leader has every committed metadata record, as long as fewer than a majority of the voters \
     lost their disks",
);

/// The checker's model of the metadata quorum.
#[derive(Debug, Clone, Default)]
pub(crate) struct Quorum {
    leaders: SortedMap<i32, NodeId>,
    epochs: SortedMap<NodeId, i32>,
    votes: SortedMap<(NodeId, i32), NodeId>,
    /// Each leader's log end offset in its epoch.
    ends: SortedMap<(NodeId, i32), i64>,
    /// Each leader's high watermark in its epoch.
    high_watermarks: SortedMap<(NodeId, i32), i64>,
    /// The committed metadata log.
    pub(crate) committed: LogModel,
    /// The voters that lost power and may have lost their log.
    pub(crate) lost_power: klamm_sorted::SortedSet<NodeId>,
}

impl Quorum {
    /// Checks controller `node` after its step. `log_ends` are the last observed log end offsets of
    /// the voters that it knows.
    pub(crate) fn check(&mut self, node: NodeId, view: QuorumView, log_ends: &[i64], report: &mut Report) {
        let subject = format_args!("controller {node}");
        let known = self.epochs.entry(node).or_insert(view.epoch);
        if view.epoch < *known && !self.lost_power.contains(&node) {
            report.violation(K2, &subject, format!("its epoch decreased from {known} to {}", view.epoch));
        }
        *known = view.epoch;
        if let Some(vote) = view.voted_for {
            let first = *self.votes.entry((node, view.epoch)).or_insert(vote);
            if first != vote && !self.lost_power.contains(&node) {
                report.violation(
                    K2,
                    &subject,
                    format!("voted for both {first} and {vote} in epoch {}", view.epoch),
                );
            }
        }
        if view.log_start > 0 && view.earliest_snapshot.map(|(end, _)| end) != Some(view.log_start) {
            let detail = format!(
                "its log starts at offset {}, but its oldest snapshot is {:?}",
                view.log_start, view.earliest_snapshot
            );
            report.violation(K6, &subject, detail);
        }
        if QuorumState::from_name(view.state) != Some(QuorumState::Leader) {
            return;
        }
        let end = self.ends.insert((node, view.epoch), view.log_end);
        if let Some(end) = end
            && view.log_start > end
        {
            report.violation(
                K7,
                &subject,
                format!("its log ended at offset {end} and now starts at offset {}", view.log_start),
            );
        }
        let first = *self.leaders.entry(view.epoch).or_insert(node);
        if first != node {
            report.violation(
                K1,
                &"the metadata quorum",
                format!("controllers {first} and {node} were both leader in epoch {}", view.epoch),
            );
        }
        let before = self.high_watermarks.insert((node, view.epoch), view.high_watermark);
        if let Some(high_watermark) = before
            && view.high_watermark < high_watermark
            && !self.lost_power.contains(&node)
        {
            report.violation(
                K3,
                &subject,
                format!("its high watermark decreased from {high_watermark} to {}", view.high_watermark),
            );
        }
        // A later change of the voters can leave the high watermark above the new majority.
        if before != Some(view.high_watermark) && self.lost_power.is_empty() {
            let reached = log_ends.iter().filter(|end| **end >= view.high_watermark).count();
            if reached * 2 <= log_ends.len() {
                let detail = format!(
                    "the high watermark is {}, but only {reached} of {} voters have reached it",
                    view.high_watermark,
                    log_ends.len()
                );
                report.violation(K4, &subject, detail);
            }
        }
    }

    /// Returns `true` if any controller has led in a later epoch.
    pub(crate) fn has_later_leader(&self, epoch: i32) -> bool {
        self.leaders.last_key_value().is_some_and(|(last, _)| *last > epoch)
    }

    /// Appends the batches below a leader's high watermark to the committed log. `entries` start at
    /// its current end.
    pub(crate) fn commit(&mut self, node: NodeId, epoch: i32, entries: &[Entry], report: &mut Report) {
        let before = self.committed.end();
        for entry in entries {
            if entry.base >= self.committed.end() {
                self.committed.push(*entry);
            }
        }
        let first_of_epoch = self.committed.entries().iter().any(|entry| entry.epoch == epoch);
        if self.committed.end() > before && !first_of_epoch {
            report.violation(
                K8,
                &format!("controller {node}"),
                format!("committed offset {before} without a record of epoch {epoch}"),
            );
        }
    }

    /// Compares a node's copy of the log with the committed log. The node considers offsets below
    /// `below` committed.
    pub(crate) fn check_copy(
        &self,
        node: NodeId,
        log: &LogModel,
        log_start: i64,
        below: i64,
        report: &mut Report,
    ) {
        let to = below.min(self.committed.end());
        if let Some(offset) = log.first_difference(&self.committed, log_start, to, false) {
            report.violation(
                K5,
                &format!("node {node}"),
                format!(
                    "its metadata log differs from the committed log at offset {offset}, below its \
                     high watermark {below}"
                ),
            );
        }
    }

    /// Checks the log end offset of a new leader.
    pub(crate) fn check_new_leader(&self, node: NodeId, log_end: i64, voters: usize, report: &mut Report) {
        if log_end < self.committed.end() && self.lost_power.len() * 2 < voters {
            let detail = format!(
                "became leader with log end offset {log_end}, but the log is committed up to {}",
                self.committed.end()
            );
            report.violation(K12, &format!("controller {node}"), detail);
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::invariant::fixture::{entry, log, violations};

    fn view(leader: i32, epoch: i32, high_watermark: i64, log_end: i64) -> QuorumView {
        QuorumView {
            state: QuorumState::Leader.name(),
            epoch,
            leader: NodeId(leader),
            voted_for: Some(NodeId(leader)),
            log_start: 0,
            log_end,
            flushed: log_end,
            high_watermark,
            epoch_start: Some(0),
            earliest_snapshot: None,
            latest_snapshot: None,
        }
    }

    #[test]
    fn detects_double_vote_and_log_without_snapshot() {
        let mut quorum = Quorum::default();
        let mut run_check = |view| violations(|report| quorum.check(NodeId(100), view, &[10], report));
        let good = view(100, 3, 5, 10);
        assert!(run_check(good).is_empty());
        assert_eq!(run_check(QuorumView { voted_for: Some(NodeId(101)), ..good }), ["K2"]);
        assert_eq!(run_check(QuorumView { log_start: 4, ..good }), ["K6"]);
        let snapshot = Some((12, 3));
        assert_eq!(
            run_check(QuorumView { log_start: 12, log_end: 14, earliest_snapshot: snapshot, ..good }),
            ["K7"]
        );
    }

    #[test]
    fn detects_two_leaders_and_decreasing_epoch_or_high_watermark() {
        let mut quorum = Quorum::default();
        let mut run_check = |node, epoch, high_watermark, ends: [i64; 3]| {
            let view = view(node, epoch, high_watermark, ends[(node - 100) as usize]);
            violations(|report| quorum.check(NodeId(node), view, &ends, report))
        };
        assert!(run_check(100, 3, 5, [5, 5, 0]).is_empty());
        assert_eq!(run_check(101, 3, 5, [5, 5, 0]), ["K1"]);
        assert!(run_check(100, 4, 6, [6, 6, 0]).is_empty());
        assert_eq!(run_check(100, 4, 5, [6, 6, 0]), ["K3"]);
        assert_eq!(run_check(100, 4, 7, [7, 6, 0]), ["K4"]);
        assert_eq!(run_check(100, 3, 5, [7, 6, 0]), ["K2"]);
    }

    #[test]
    fn high_watermarks_of_stale_and_current_leader_are_tracked_separately() {
        let mut quorum = Quorum::default();
        let mut run_check = |node, epoch, high_watermark, ends: &[i64]| {
            violations(|report| {
                quorum.check(NodeId(node), view(node, epoch, high_watermark, 9), ends, report)
            })
        };
        assert!(run_check(101, 4, 9, &[5, 9, 9]).is_empty());
        assert!(run_check(100, 3, 5, &[5, 9, 9]).is_empty());
        assert!(run_check(101, 4, 9, &[5, 9]).is_empty(), "a voter was removed");
        assert_eq!(run_check(100, 3, 4, &[5, 9, 9]), ["K3"]);
    }

    #[test]
    fn detects_diverging_lost_or_prematurely_committed_records() {
        let mut quorum = Quorum::default();
        let batches = [entry(0, 4, 1), entry(5, 9, 1)];
        assert!(violations(|report| quorum.commit(NodeId(100), 1, &batches, report)).is_empty());
        let other = log(&[(0, 4, 1), (5, 9, 2)]);
        assert_eq!(violations(|report| quorum.check_copy(NodeId(1), &other, 0, 10, report)), ["K5"]);
        assert!(
            violations(|report| quorum.check_copy(NodeId(1), &other, 0, 5, report)).is_empty(),
            "the node does not consider the batch committed"
        );
        assert_eq!(violations(|report| quorum.check_new_leader(NodeId(101), 9, 3, report)), ["K12"]);
        assert_eq!(violations(|report| quorum.commit(NodeId(101), 3, &[entry(10, 10, 2)], report)), ["K8"]);
    }
}
