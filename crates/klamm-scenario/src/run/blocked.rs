//! Decides after which steps a report explains the partitions that are blocked.

use std::time::Duration;

use klamm_common::TopicPartition;
use klamm_sorted::SortedMap;
use klamm_wire::ErrorCode;

use super::Runner;
use crate::backend::Backend;
use crate::report::Failure;
use crate::step::Step;

/// The duration from which a step has given the cluster time to recover.
const MIN_WAIT: Duration = Duration::from_secs(5);
/// The number of partitions that are explained. Each explanation searches the trace.
const MAX_EXPLAINED: usize = 3;

/// The explanations of blocked partitions.
#[derive(Debug, Clone, Default)]
pub(super) struct BlockedPartitions {
    /// The partition epoch at which each partition was last explained.
    explained: SortedMap<TopicPartition, i32>,
    /// Whether the cluster had no active controller at the last check.
    lacked_controller: bool,
    pending: Vec<String>,
}

impl BlockedPartitions {
    /// Takes the explanations since the last call.
    pub(super) fn take(&mut self) -> Vec<String> {
        std::mem::take(&mut self.pending)
    }
}

impl<T: Backend> Runner<T> {
    /// Explains the blocked partitions after a wait, an expectation or an error. An explanation is
    /// repeated only after a change of its partition, a fault or an admin request.
    pub(super) fn find_blocked(&mut self, step: &Step, took: Duration, failures: &[Failure]) {
        let has_failed = !failures.is_empty();
        if has_failed || matches!(step, Step::Inject(_) | Step::Heal(_) | Step::Admin { .. }) {
            self.blocked.explained.clear();
        }
        let is_check = match step {
            Step::Expect { .. } => true,
            Step::Send { wait: Some(wait), .. } | Step::Await { wait, .. } => {
                wait.error != ErrorCode::None.name()
            }
            Step::Consume(consume) => consume.error != ErrorCode::None.name(),
            _ => false,
        };
        let is_due = has_failed || is_check || took >= MIN_WAIT;
        if !is_due || failures.iter().any(|failure| failure.explanation.is_some()) {
            return;
        }
        let lacks_controller =
            self.backend.with_world(|world| world.active_controller().is_none()) == Some(true);
        if lacks_controller && (has_failed || !self.blocked.lacked_controller) {
            self.blocked
                .pending
                .push("There is no active controller, so no leader or ISR can change.".to_owned());
        }
        self.blocked.lacked_controller = lacks_controller;
        let mut explained = SortedMap::new();
        for at in self.partitions() {
            let Some(explanation) = self.blockers(&at) else { continue };
            let Some(status) = self.backend.partition(&at.topic, at.partition) else { continue };
            if self.blocked.explained.get(&at) != Some(&status.partition_epoch) {
                self.blocked.pending.push(explanation);
            }
            explained.insert(at, status.partition_epoch);
            if explained.len() == MAX_EXPLAINED {
                break;
            }
        }
        self.blocked.explained = explained;
    }

    /// Explains what blocks a partition, if anything does.
    pub(super) fn blockers(&self, partition: &TopicPartition) -> Option<String> {
        Some(self.backend.with_world(|world| world.blockers(partition))??.to_string())
    }
}
