//! K11: a controller that can reach a majority of the voters remains the leader.

use std::time::Duration;

use klamm_node::{NodeId, Timestamp};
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
const AFTERMATH: Duration = Duration::from_secs(15);
/// The time for which a leader may remain without a majority: several times the check-quorum
/// timeout, which is 1.5 fetch timeouts.
const WITHOUT_MAJORITY: Duration = Duration::from_secs(12);

/// The disturbances that affect each controller.
#[derive(Debug, Clone, Default)]
pub(crate) struct Stability {
    troubles: SortedMap<NodeId, Trouble>,
    leader: Option<(NodeId, i32)>,
    /// The isolated controllers, each with the time at which its isolation started.
    alone: SortedMap<NodeId, Timestamp>,
}

#[derive(Debug, Clone, Copy, Default)]
struct Trouble {
    open: u32,
    last: Timestamp,
}

impl Stability {
    /// Records the start (`true`) or end of a fault that delays a controller's communication.
    pub(crate) fn disturbed(&mut self, controller: NodeId, begins: bool, at: Timestamp) {
        let trouble = self.troubles.entry(controller).or_default();
        trouble.open = if begins { trouble.open + 1 } else { trouble.open.saturating_sub(1) };
        trouble.last = at;
    }

    /// Records the start or end of a controller's isolation from all other nodes.
    pub(crate) fn cut_off(&mut self, controller: NodeId, begins: bool, at: Timestamp) {
        self.disturbed(controller, begins, at);
        if begins {
            self.alone.insert(controller, at);
        } else {
            self.alone.remove(&controller);
        }
    }

    /// Records that all faults are healed.
    pub(crate) fn healed(&mut self, at: Timestamp) {
        self.alone.clear();
        for trouble in self.troubles.values_mut() {
            *trouble = Trouble { open: 0, last: at };
        }
    }

    fn is_calm(&self, controller: NodeId, at: Timestamp) -> bool {
        self.troubles
            .get(&controller)
            .is_none_or(|trouble| trouble.open == 0 && trouble.last + AFTERMATH <= at)
    }

    /// Checks a controller that is observed as leader in an epoch.
    pub(crate) fn leads(
        &mut self,
        node: NodeId,
        epoch: i32,
        voters: &[NodeId],
        at: Timestamp,
        report: &mut Report,
    ) {
        if let Some(since) = self.alone.get(&node)
            && *since + WITHOUT_MAJORITY < at
            && self.troubles.get(&node).is_none_or(|trouble| trouble.open == 1 && trouble.last == *since)
            && voters.len() > 1
        {
            report.violation(
                K11,
                &"the metadata quorum",
                format!("controller {node} is still leader, but has been isolated since {since}"),
            );
        }
        let Some((before, last)) = self.leader.filter(|(_, last)| *last != epoch) else {
            self.leader = Some((node, epoch));
            return;
        };
        if epoch < last {
            return;
        }
        self.leader = Some((node, epoch));
        let calm = voters.iter().filter(|voter| self.is_calm(**voter, at)).count();
        // A leader that was removed from the voters resigns.
        if voters.contains(&before) && self.is_calm(before, at) && calm * 2 > voters.len() {
            let what = format!(
                "controller {node} (epoch {epoch}) replaced controller {before} (epoch {last}), \
                 although {calm} of {} voters were healthy and could reach it",
                voters.len()
            );
            report.violation(K11, &"the metadata quorum", what);
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::invariant::fixture::found;

    const VOTERS: [NodeId; 3] = [NodeId(100), NodeId(101), NodeId(102)];

    fn at(seconds: u64) -> Timestamp {
        Timestamp::from_millis(seconds * 1_000)
    }

    #[test]
    fn a_change_without_need_is_found() {
        let mut stability = Stability::default();
        let look = |stability: &mut Stability, node, epoch, seconds| {
            found(|report| stability.leads(NodeId(node), epoch, &VOTERS, at(seconds), report))
        };
        assert!(look(&mut stability, 100, 1, 20).is_empty());
        stability.disturbed(NodeId(102), true, at(21));
        stability.disturbed(NodeId(102), false, at(30));
        assert_eq!(look(&mut stability, 102, 2, 31), ["K11"], "100 and 101 could reach each other");
        stability.disturbed(NodeId(102), true, at(40));
        assert!(look(&mut stability, 101, 3, 43).is_empty(), "the leader was disturbed");
    }

    #[test]
    fn a_leader_that_stays_alone_is_found() {
        let mut stability = Stability::default();
        stability.cut_off(NodeId(100), true, at(20));
        assert!(found(|report| stability.leads(NodeId(100), 1, &VOTERS, at(25), report)).is_empty());
        assert_eq!(found(|report| stability.leads(NodeId(100), 1, &VOTERS, at(40), report)), ["K11"]);
    }
}
