//! Collects the summary at the end of a run.

use klamm_world::{Explanation, Fact, Question};

use super::Runner;
use crate::backend::Backend;
use crate::report::Summary;

/// The number of blocked partitions that a summary explains, and the number of groups.
const MAX_BLOCKED: usize = 3;

impl<T: Backend> Runner<T> {
    pub(super) fn summary(&self) -> Summary {
        let mut summary = Summary {
            records: self.acknowledged.affected(),
            log_differences: self.tracked.log_differences(),
            leaders: self.leader_balance(),
            lacks_controller: self.backend.with_world(|world| world.active_controller().is_none())
                == Some(true),
            ..Summary::default()
        };
        if let Some(balance) = summary.leaders.as_mut().filter(|balance| balance.is_unbalanced()) {
            balance.explanation = self.explain_balance();
        }
        for producer in self.producers.values() {
            summary.loads.extend(producer.load_summary(self.started_at, self.backend.now()));
        }
        for partition in self.partitions() {
            let Some(explanation) = self.blockers(&partition) else { continue };
            if summary.blocked.len() == MAX_BLOCKED {
                summary.has_more_blocked = true;
                break;
            }
            summary.blocked.insert(partition, explanation);
        }
        for group in self.members.of_group.keys() {
            let explanation =
                self.backend.with_world(|world| world.why(&Question::Group(group.clone().into()))).flatten();
            let is_blocked =
                |explanation: &Explanation| explanation.facts().any(|fact| *fact == Fact::Blocked);
            if let Some(explanation) = explanation.filter(is_blocked)
                && summary.blocked_groups.len() < MAX_BLOCKED
            {
                summary.blocked_groups.insert(group.clone(), explanation.to_string());
            }
        }
        summary
    }
}
