//! Decides whether the scenario, and not the application, is why a commit has failed.
//!
//! Clients repeat a failed commit only with a later record. So an application cannot be required to
//! commit a record if none has followed it.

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
pub(super) fn is_excused(
    commit: &Commit,
    partition: &TopicPartition,
    activity: &Activity,
    steps: &Steps,
) -> bool {
    // The application must repeat a transaction that has not committed, or its output is lost.
    if commit.producer_id.is_some() {
        return false;
    }
    match activity.interference(&commit.group, partition) {
        Some(Interference::Cluster | Interference::SimulatedMember) => true,
        Some(Interference::Client(client_id)) => steps.own_requests.has_client(&client_id),
        None => false,
    }
}
