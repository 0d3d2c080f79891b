//! Finds the commit that an application may be excused from, and the reason why it has failed.

use klamm_common::TopicPartition;
use klamm_diagnosis::activity::{Activity, Interference};
use klamm_history::wait::LeaderLog;
use klamm_history::{Commit, Host, PartitionId};
use klamm_wire::StrBytes;
use klamm_world::World;

use crate::supervisor::application::Steps;

/// Returns the latest attempt of the application's consumers to commit a partition for a group.
pub(super) fn latest_commit<'a>(
    world: &'a World,
    steps: &Steps,
    group: &StrBytes,
    log: &LeaderLog,
) -> Option<&'a Commit> {
    let (table, partition) = (world.history(), PartitionId::new(log.topic_id, log.partition.partition));
    let mut commits = Vec::new();
    for (identity, commit) in table.commits(partition) {
        if commit.group != *group || identity.host == Host::Simulated {
            continue;
        }
        let mut activities = table.activities(partition);
        let has_fetched =
            activities.any(|(reader, activity)| reader == identity && !activity.fetches.is_empty());
        if commit.is_by_member() || (has_fetched && !steps.own_requests.has_client(&identity.client_id)) {
            commits.push(commit);
        }
    }
    commits.into_iter().max_by_key(|commit| commit.sent)
}

/// Returns whether a fault or a step is why the coordinator does not have a commit's offset.
pub(super) fn is_by_fault(
    commit: &Commit,
    partition: &TopicPartition,
    activity: &Activity,
    steps: &Steps,
) -> bool {
    match activity.interference(&commit.group, partition) {
        Some(Interference::Cluster | Interference::SimulatedMember) => true,
        Some(Interference::Client(client_id)) => steps.own_requests.has_client(&client_id),
        None => false,
    }
}
