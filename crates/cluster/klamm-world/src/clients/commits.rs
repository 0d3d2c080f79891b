//! The latest offset commit of each connection for each group and partition.

use klamm_common::ConnectionId;
use klamm_sorted::SortedMap;
use klamm_wire::messages::ResponseKind;
use klamm_wire::{ErrorCode, Request, StrBytes};

use super::partitions::Topics;
use super::prune::{GROUPS_KEPT, cutoff};
use super::{ClientTable, Identity, Moment, Outcome, PartitionId, Sequence, copy};

/// A client's attempt to commit an offset. Only the coordinator knows the committed offset.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Commit {
    pub group: StrBytes,
    pub offset: i64,
    pub connection: ConnectionId,
    pub sent: Moment,
    /// Whether it is part of a transaction, which can still abort after the commit has succeeded.
    pub is_transactional: bool,
    /// Whether it has a member id, unlike that of an admin client or a standalone consumer.
    pub is_by_member: bool,
    pub outcome: Outcome,
    /// The latest response that has accepted this commit or one that it replaces.
    last_success: Sequence,
}

/// Returns whether clients look for the coordinator again after an error
/// (`markCoordinatorUnknown`).
pub const fn is_coordinator_error(error: ErrorCode) -> bool {
    matches!(
        error,
        ErrorCode::CoordinatorLoadInProgress
            | ErrorCode::CoordinatorNotAvailable
            | ErrorCode::NotCoordinator
            | ErrorCode::RequestTimedOut
    )
}

/// Returns whether an error means that the group's membership or assignment has changed.
pub const fn is_membership_error(error: ErrorCode) -> bool {
    matches!(
        error,
        ErrorCode::RebalanceInProgress
            | ErrorCode::IllegalGeneration
            | ErrorCode::UnknownMemberId
            | ErrorCode::StaleMemberEpoch
            | ErrorCode::FencedMemberEpoch
    )
}

/// The commits of one connection.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub(super) struct Commits(SortedMap<PartitionId, Vec<Commit>>);

impl Commits {
    /// Replaces a group's commit, and returns whether it is the first. Only then is the group id
    /// copied.
    fn replace(&mut self, partition: PartitionId, group: &StrBytes, commit: Commit) -> bool {
        let commits = self.0.entry(partition).or_default();
        let Some(previous) = commits.iter_mut().find(|previous| previous.group == *group) else {
            commits.push(Commit { group: copy(group), ..commit });
            return true;
        };
        let group = std::mem::take(&mut previous.group);
        *previous = Commit { group, last_success: previous.last_success, ..commit };
        false
    }

    /// Returns the number of commits.
    pub(super) fn len(&self) -> usize {
        self.0.values().map(Vec::len).sum()
    }

    /// Removes the partitions that have been deleted, and the oldest of very many groups.
    pub(super) fn prune(&mut self, topics: Topics<'_>) {
        self.0.retain(|partition, _| !topics.is_deleted(*partition));
        for commits in self.0.values_mut() {
            let oldest = cutoff(commits.iter().map(|commit| commit.sent.sequence), GROUPS_KEPT);
            commits.retain(|commit| commit.sent.sequence >= oldest);
        }
    }
}

impl ClientTable {
    /// Returns the latest commit of a partition for each connection and group, with its client.
    pub fn commits(&self, partition: PartitionId) -> Vec<(&Identity, &Commit)> {
        let mut all = Vec::new();
        for connection in self.connections.values() {
            for commit in connection.commits.0.get(&partition).into_iter().flatten() {
                all.push((&connection.identity, commit));
            }
        }
        all
    }

    /// Records a request if it commits offsets.
    pub(super) fn on_commit(&mut self, topics: Topics<'_>, id: ConnectionId, request: &Request) {
        // The two requests have the same fields in different types.
        macro_rules! record {
            ($commit:ident) => {{
                let Some(connection) = self.connections.get_mut(&id) else { return };
                for requested in &$commit.topics {
                    let Some(topic) = topics.find(&requested.name, requested.topic_id) else { continue };
                    for data in &requested.partitions {
                        let Some(partition) = PartitionId::of(topic, data.partition_index) else { continue };
                        let commit = Commit {
                            group: StrBytes::default(),
                            offset: data.committed_offset,
                            connection: id,
                            sent: self.now,
                            is_transactional: matches!(request, Request::TxnOffsetCommit(_)),
                            is_by_member: !$commit.member_id.is_empty(),
                            outcome: Outcome::NoResponse,
                            last_success: 0,
                        };
                        let is_new = connection.commits.replace(partition, &$commit.group_id, commit);
                        self.growth.add(usize::from(is_new));
                    }
                }
            }};
        }
        match request {
            Request::OffsetCommit(commit) => record!(commit),
            Request::TxnOffsetCommit(commit) => record!(commit),
            _ => {}
        }
    }

    /// Records the results of the commit request that was `sent`.
    pub(super) fn on_committed(
        &mut self,
        topics: Topics<'_>,
        id: ConnectionId,
        sent: Sequence,
        response: &ResponseKind,
    ) {
        macro_rules! record {
            ($response:ident) => {
                for responded in &$response.topics {
                    let Some(topic) = topics.find(&responded.name, responded.topic_id) else { continue };
                    for data in &responded.partitions {
                        let partition = PartitionId::new(topic.id, data.partition_index);
                        self.set_commit_outcome(id, partition, sent, Outcome::of(data.error_code));
                    }
                }
            };
        }
        match response {
            ResponseKind::OffsetCommit(response) => record!(response),
            ResponseKind::TxnOffsetCommit(response) => record!(response),
            _ => {}
        }
    }

    fn set_commit_outcome(
        &mut self,
        id: ConnectionId,
        partition: PartitionId,
        sent: Sequence,
        outcome: Outcome,
    ) {
        let Some(connection) = self.connections.get_mut(&id) else { return };
        let Some(commits) = connection.commits.0.get_mut(&partition) else { return };
        let Some(commit) = commits.iter_mut().find(|commit| commit.sent.sequence == sent) else { return };
        commit.outcome = outcome;
        if outcome != Outcome::Succeeded {
            return;
        }
        // A consumer does not start at an offset that is no longer committed. The previous success
        // has discarded all results from before it.
        let previous_success = std::mem::replace(&mut commit.last_success, self.now.sequence);
        if previous_success < self.last_lookup_result
            && let Some(activity) = self.partitions.get_mut(partition, &connection.identity)
        {
            activity.discard_lookup_results(&commit.group);
        }
    }
}
