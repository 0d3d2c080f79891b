//! K11: a controller that can reach a majority of the voters remains the leader.

use std::time::Duration;

use klamm_common::{NodeId, Timestamp};
use klamm_sorted::SortedMap;

use crate::invariant::report::{Invariant, Report, When};

pub(crate) const K11: Invariant = Invariant {
    id: "K11",
    name: "StableLeadership",
    statement: "the metadata quorum's leader keeps its epoch while it and a majority of the voters are \
         running and connected; a leader that cannot reach a majority steps down",
    when: When::Event,
};

/// The time for which a controller may still react to a disturbance: several times the longest
/// fetch timeout plus an election.
const GRACE_PERIOD: Duration = Duration::from_secs(15);
/// The time for which a leader may remain without a majority: several times the check-quorum
/// timeout, which is 1.5 fetch timeouts.
const MAX_TIME_WITHOUT_MAJORITY: Duration = Duration::from_secs(12);

/// The time for which a new leader may still lose to an election that was already in progress.
const CONCURRENT_ELECTION: Duration = Duration::from_secs(1);

/// The disturbances that affect each controller.
#[derive(Debug, Clone, Default)]
pub(crate) struct Stability {
    disturbances: SortedMap<NodeId, Disturbance>,
    /// The latest leader, its epoch, and the time at which it was last observed as leader.
    leader: Option<(NodeId, i32, Timestamp)>,
    /// The time at which that leader was first observed.
    elected: Timestamp,
    /// The isolated controllers, each with the time at which its isolation started.
    isolated: SortedMap<NodeId, Timestamp>,
}

#[derive(Debug, Clone, Copy, Default)]
struct Disturbance {
    open: u32,
    last: Timestamp,
}

impl Stability {
    /// Records the start (`true`) or end of a fault that delays a controller's communication.
    pub(crate) fn set_disturbed(&mut self, controller: NodeId, active: bool, at: Timestamp) {
        let disturbance = self.disturbances.entry(controller).or_default();
        disturbance.open = if active { disturbance.open + 1 } else { disturbance.open.saturating_sub(1) };
        disturbance.last = at;
    }

    /// Records the start or end of a controller's isolation from all other nodes.
    pub(crate) fn set_isolated(&mut self, controller: NodeId, active: bool, at: Timestamp) {
        self.set_disturbed(controller, active, at);
        if active {
            self.isolated.insert(controller, at);
        } else {
            self.isolated.remove(&controller);
        }
    }

    /// Records that all faults are healed.
    pub(crate) fn healed(&mut self, at: Timestamp) {
        self.isolated.clear();
        for disturbance in self.disturbances.values_mut() {
            *disturbance = Disturbance { open: 0, last: at };
        }
    }

    fn is_undisturbed(&self, controller: NodeId, at: Timestamp) -> bool {
        self.disturbances
            .get(&controller)
            .is_none_or(|disturbance| disturbance.open == 0 && disturbance.last + GRACE_PERIOD <= at)
    }

    /// Checks a controller that is observed as leader in an epoch.
    pub(crate) fn check_leader(
        &mut self,
        node: NodeId,
        epoch: i32,
        voters: &[NodeId],
        at: Timestamp,
        report: &mut Report,
    ) {
        if let Some(since) = self.isolated.get(&node)
            && *since + MAX_TIME_WITHOUT_MAJORITY < at
            && self
                .disturbances
                .get(&node)
                .is_none_or(|disturbance| disturbance.open == 1 && disturbance.last == *since)
            && voters.len() > 1
        {
            report.violation(
                K11,
                &"the metadata quorum",
                format!("controller {node} is still leader, but has been isolated since {since}"),
            );
        }
        let Some((before, last, led_until)) = self.leader.filter(|(_, last, _)| *last != epoch) else {
            if self.leader.is_none() {
                self.elected = at;
            }
            self.leader = Some((node, epoch, at));
            return;
        };
        if epoch < last {
            return;
        }
        self.leader = Some((node, epoch, at));
        if at < std::mem::replace(&mut self.elected, at) + CONCURRENT_ELECTION {
            return;
        }
        // The election can succeed long after the disturbance that ended the previous epoch.
        let undisturbed = voters.iter().filter(|voter| self.is_undisturbed(**voter, led_until)).count();
        // A leader that was removed from the voters resigns.
        if voters.contains(&before)
            && self.is_undisturbed(before, led_until)
            && undisturbed * 2 > voters.len()
        {
            let detail = format!(
                "controller {node} (epoch {epoch}) replaced controller {before} (epoch {last}), \
                 although {undisturbed} of {} voters were healthy and could reach it",
                voters.len()
            );
            report.violation(K11, &"the metadata quorum", detail);
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::invariant::fixture::violations;

    const VOTERS: [NodeId; 3] = [NodeId(100), NodeId(101), NodeId(102)];

    fn at(seconds: u64) -> Timestamp {
        Timestamp::from_millis(seconds * 1_000)
    }

    #[test]
    fn detects_unnecessary_leader_change() {
        let mut stability = Stability::default();
        let run_check = |stability: &mut Stability, node, epoch, seconds| {
            violations(|report| stability.check_leader(NodeId(node), epoch, &VOTERS, at(seconds), report))
        };
        assert!(run_check(&mut stability, 100, 1, 20).is_empty());
        stability.set_disturbed(NodeId(102), true, at(21));
        stability.set_disturbed(NodeId(102), false, at(30));
        assert_eq!(run_check(&mut stability, 102, 2, 31), ["K11"], "100 and 101 could reach each other");
        stability.set_disturbed(NodeId(102), true, at(40));
        assert!(run_check(&mut stability, 101, 3, 43).is_empty(), "the leader was disturbed");
    }

    #[test]
    fn detects_isolated_leader_that_does_not_step_down() {
        let mut stability = Stability::default();
        stability.set_isolated(NodeId(100), true, at(20));
        assert!(
            violations(|report| stability.check_leader(NodeId(100), 1, &VOTERS, at(25), report)).is_empty()
        );
        assert_eq!(
            violations(|report| stability.check_leader(NodeId(100), 1, &VOTERS, at(40), report)),
            ["K11"]
        );
    }
}
