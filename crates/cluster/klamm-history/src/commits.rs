//! The latest offset commit of each connection for each group and partition.

use klamm_common::{ConnectionId, Timestamp, TopicPartition};
use klamm_metadata::TopicImage;
use klamm_sorted::SortedMap;
use klamm_wire::messages::ResponseKind;
use klamm_wire::{ErrorCode, Request, Response, StrBytes};

use crate::partitions::Topics;
use crate::prune::{GROUPS_KEPT, cutoff};
use crate::{
    FaultRef, History, Identity, MemberKey, Moment, Nodes, Outcome, PartitionId, Retention, Sent, Sequence,
    copy,
};

/// A client's attempt to commit an offset. Only the coordinator knows the committed offset.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Commit {
    pub group: StrBytes,
    pub offset: i64,
    /// See [`Identity::name`].
    pub client: StrBytes,
    /// The member id. An admin client and a standalone consumer send none.
    pub member: StrBytes,
    /// The time of that member's last assignment before it.
    pub assigned: Option<Timestamp>,
    /// The producer whose transaction has the commit. It can still abort after the commit has
    /// succeeded.
    pub producer_id: Option<i64>,
    pub connection: ConnectionId,
    pub sent: Moment,
    /// The moment of the outcome, or `sent` while there is none.
    pub ended: Moment,
    pub outcome: Outcome,
    /// The fault that has fired at the request, in a complete history.
    pub own_fault: Option<FaultRef>,
    /// That fault, or the one behind the rebalance for which the commit was rejected.
    pub fault: Option<FaultRef>,
    /// The latest response that has accepted this commit or one that it replaces.
    last_success: Sequence,
}

impl Commit {
    pub fn is_by_member(&self) -> bool {
        !self.member.is_empty()
    }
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
pub(crate) struct Commits(SortedMap<PartitionId, Vec<Commit>>);

impl Commits {
    /// Replaces a group's commit, and returns whether it is the first. Only new ids are copied.
    fn replace(&mut self, partition: PartitionId, commit: Commit) -> bool {
        let commits = self.0.entry(partition).or_default();
        let Some(previous) = commits.iter_mut().find(|previous| previous.group == commit.group) else {
            commits.push(Commit { group: copy(&commit.group), member: copy(&commit.member), ..commit });
            return true;
        };
        let is_same_member = previous.member == commit.member;
        let member = if is_same_member { std::mem::take(&mut previous.member) } else { copy(&commit.member) };
        let group = std::mem::take(&mut previous.group);
        *previous = Commit { group, member, last_success: previous.last_success, ..commit };
        false
    }

    /// Returns the number of commits.
    pub(crate) fn len(&self) -> usize {
        self.0.values().map(Vec::len).sum()
    }

    /// Removes the partitions that have been deleted, and the oldest of very many groups.
    pub(crate) fn prune(&mut self, topics: Topics<'_>) {
        self.0.retain(|partition, _| !topics.is_deleted(*partition));
        for commits in self.0.values_mut() {
            let oldest = cutoff(commits.iter().map(|commit| commit.sent.sequence), GROUPS_KEPT);
            commits.retain(|commit| commit.sent.sequence >= oldest);
        }
    }
}

impl History {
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
    pub(crate) fn on_commit(&mut self, topics: Topics<'_>, id: ConnectionId, request: &Request) {
        // The two requests have the same fields in different types.
        macro_rules! record {
            ($commit:ident, $producer_id:expr) => {{
                let Some(connection) = self.connections.get_mut(&id) else { return };
                let key = MemberKey { group: $commit.group_id.0.clone(), id: $commit.member_id.clone() };
                let assigned = self.members.get(&key).and_then(|member| member.assigned);
                for requested in &$commit.topics {
                    let Some(topic) = topics.find(&requested.name, requested.topic_id) else { continue };
                    for data in &requested.partitions {
                        let Some(partition) = PartitionId::of(topic, data.partition_index) else { continue };
                        let commit = Commit {
                            group: key.group.clone(),
                            offset: data.committed_offset,
                            client: connection.identity.name().clone(),
                            member: key.id.clone(),
                            assigned,
                            producer_id: $producer_id,
                            connection: id,
                            sent: self.now,
                            ended: self.now,
                            outcome: Outcome::NoResponse,
                            own_fault: None,
                            fault: None,
                            last_success: 0,
                        };
                        if self.retention == Retention::Complete {
                            let name = TopicPartition::new(topic.name.clone(), data.partition_index);
                            self.derived.commits.insert(name, commit.clone());
                        }
                        self.growth.add(usize::from(connection.commits.replace(partition, commit)));
                    }
                }
            }};
        }
        match request {
            Request::OffsetCommit(commit) => record!(commit, None),
            Request::TxnOffsetCommit(commit) => record!(commit, Some(commit.producer_id.0)),
            _ => {}
        }
    }

    /// Records the results of the commit request that was `sent`.
    pub(crate) fn on_committed(
        &mut self,
        topics: Topics<'_>,
        id: ConnectionId,
        sent: Sequence,
        response: &ResponseKind,
    ) {
        for_each_result(topics, response, |topic, index, outcome| {
            self.set_commit_outcome(id, PartitionId::new(topic.id, index), sent, outcome);
        });
    }

    /// Sets the outcomes of the commits of a request that has ended.
    pub(crate) fn end_commits(&self, nodes: &dyn Nodes, sent: &mut Sent, response: Option<&Response>) {
        if let Some(Response::Other(response)) = response {
            for_each_result(Topics::of(nodes), response, |topic, index, outcome| {
                if let Some(commit) = sent.commits.get_mut(&TopicPartition::new(topic.name.clone(), index)) {
                    commit.outcome = outcome;
                }
            });
        }
        for commit in sent.commits.values_mut() {
            let is_stale = commit.outcome.error().is_some_and(is_membership_error);
            let rebalance = self.groups.get(&commit.group).filter(|_| is_stale);
            (commit.ended, commit.own_fault) = (self.now, sent.fault);
            commit.fault = sent.fault.or_else(|| rebalance?.rebalance_fault);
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
        (commit.ended, commit.outcome) = (self.now, outcome);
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

/// Passes the topic, the partition and the outcome of each commit in a response to `visit`.
fn for_each_result(
    topics: Topics<'_>,
    response: &ResponseKind,
    mut visit: impl FnMut(&TopicImage, i32, Outcome),
) {
    macro_rules! visit {
        ($response:ident) => {
            for responded in &$response.topics {
                let Some(topic) = topics.find(&responded.name, responded.topic_id) else { continue };
                for data in &responded.partitions {
                    visit(topic, data.partition_index, Outcome::of(data.error_code));
                }
            }
        };
    }
    match response {
        ResponseKind::OffsetCommit(response) => visit!(response),
        ResponseKind::TxnOffsetCommit(response) => visit!(response),
        _ => {}
    }
}
