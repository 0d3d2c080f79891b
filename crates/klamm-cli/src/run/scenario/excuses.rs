//! Decides whether the scenario, and not the application, is why a commit has failed.
//!
//! Clients repeat a failed commit only with a later record. So an application cannot be required to
//! commit a record if none has followed it.

use klamm_common::Timestamp;
use klamm_scenario::{Disruption, Played};
use klamm_wire::{ErrorCode, StrBytes};
use klamm_world::World;
use klamm_world::clients::{Commit, Host, Outcome, PartitionId, is_coordinator_error, is_membership_error};
use klamm_world::wait::LeaderLog;

use super::player::Steps;

/// Returns the latest attempt of the application's consumers to commit a partition for a group.
pub(super) fn latest_commit<'a>(
    world: &'a World,
    steps: &Steps,
    group: &StrBytes,
    log: &LeaderLog,
) -> Option<&'a Commit> {
    let mut commits = Vec::new();
    let partition = PartitionId::new(log.topic_id, log.partition.partition);
    for (identity, activity) in world.client_table().activities(partition) {
        let is_of_scenario =
            identity.host == Host::Simulated || steps.own_requests.has_client(&identity.client_id);
        for commit in activity.commits.iter().filter(|commit| commit.group == *group) {
            let is_by_member = commit.assigned.is_some() && identity.host != Host::Simulated;
            if is_by_member || (!is_of_scenario && !activity.fetches.is_empty()) {
                commits.push(commit);
            }
        }
    }
    commits.into_iter().max_by_key(|commit| commit.sent)
}

/// Returns whether a fault or a step is why the coordinator does not have a commit's offset.
pub(super) fn is_excused(commit: &Commit, world: &World, played: &Played) -> bool {
    // The application must repeat a transaction that has not committed, or its output is lost.
    if commit.is_transactional {
        return false;
    }
    let failed_at = commit.ended.unwrap_or_else(|| world.now());
    let steps = || played.disruptions.iter().filter(|step| step.time.start <= failed_at);
    let last_fault =
        if commit.ended.is_some() { commit.last_fault } else { world.client_table().last_fault() };
    let is_disrupted_since = |since: Timestamp| {
        last_fault.is_some_and(|at| at >= since) || steps().any(|step| step.time.end >= since)
    };
    let follows_admin_step = || steps().any(|Disruption { is_admin, .. }| *is_admin);
    match commit.outcome {
        _ if commit.is_faulted => true,
        // The coordinator has lost the offset since, or a step has changed it.
        Outcome::Succeeded => true,
        Outcome::NoResponse => is_disrupted_since(Timestamp::ZERO),
        Outcome::Failed(error) if is_coordinator_error(error) => is_disrupted_since(Timestamp::ZERO),
        // The group has changed since the member's last assignment.
        Outcome::Failed(error) if is_membership_error(error) || error == ErrorCode::FencedInstanceId => {
            is_disrupted_since(commit.assigned.unwrap_or(Timestamp::ZERO))
        }
        Outcome::Failed(ErrorCode::UnknownTopicOrPartition | ErrorCode::UnknownTopicId) => {
            is_disrupted_since(commit.assigned.unwrap_or(Timestamp::ZERO))
        }
        Outcome::Failed(
            ErrorCode::GroupAuthorizationFailed
            | ErrorCode::TopicAuthorizationFailed
            | ErrorCode::GroupIdNotFound,
        ) => follows_admin_step(),
        Outcome::Failed(_) => false,
    }
}
