//! The latest offset commit of each client for each group and partition.

use klamm_common::{ConnectionId, Timestamp};
use klamm_wire::messages::ResponseKind;
use klamm_wire::{ErrorCode, Request, StrBytes};

use super::partitions::{Partitions, Topics};
use super::{ClientTable, Identity, Moment, Outcome, PartitionId, Sequence, copy};
use crate::input::ClientRequest;
use crate::nodes::Nodes;

/// A client's attempt to commit an offset. Only the coordinator knows the committed offset.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Commit {
    pub group: StrBytes,
    pub offset: i64,
    pub connection: ConnectionId,
    pub sent: Moment,
    /// Whether it is part of a transaction, which can still abort after the commit has succeeded.
    pub is_transactional: bool,
    /// The time of the sender's last assignment, if it is a member that has had one.
    pub assigned: Option<Timestamp>,
    pub outcome: Outcome,
    /// The time of the response.
    pub ended: Option<Timestamp>,
    /// Whether a fault has fired at this request or at its response.
    pub is_faulted: bool,
    /// The last time before the response at which any fault fired or a node stopped.
    pub last_fault: Option<Timestamp>,
    /// The index of the request on its connection.
    ordinal: u64,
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

impl ClientTable {
    /// Records a request if it commits offsets.
    pub(super) fn on_commit(&mut self, nodes: Nodes<'_>, request: &ClientRequest) {
        // The two requests have the same fields in different types.
        macro_rules! record {
            ($commit:ident) => {{
                let Some(connection) = self.connections.get(&request.connection) else { return };
                let group = &$commit.group_id.0;
                // The latest request of a member on this connection is this one.
                let sender = connection.members.iter().find(|(_, request)| **request == self.now);
                let assigned = sender.and_then(|(key, _)| self.members.get(key)?.assigned);
                let topics = Topics::of(nodes);
                for requested in &$commit.topics {
                    let Some(topic) = topics.find(&requested.name, requested.topic_id) else { continue };
                    for data in &requested.partitions {
                        let Some(partition) = PartitionId::of(topic, data.partition_index) else { continue };
                        let commit = Commit {
                            group: StrBytes::default(),
                            offset: data.committed_offset,
                            connection: request.connection,
                            sent: self.now,
                            is_transactional: matches!(request.request, Request::TxnOffsetCommit(_)),
                            assigned,
                            outcome: Outcome::NoResponse,
                            ended: None,
                            is_faulted: false,
                            last_fault: None,
                            ordinal: connection.requests - 1,
                        };
                        self.partitions.update(
                            (partition, &connection.identity),
                            self.now.sequence,
                            |activity| replace(&mut activity.commits, group, commit),
                        );
                    }
                }
            }};
        }
        match &request.request {
            Request::OffsetCommit(commit) => record!(commit),
            Request::TxnOffsetCommit(commit) => record!(commit),
            _ => {}
        }
    }

    pub(super) fn on_commit_fault(&mut self, id: ConnectionId, ordinal: u64) {
        let Some(connection) = self.connections.get(&id) else { return };
        for clients in self.partitions.by_id.values_mut() {
            let Some(activity) = clients.get_mut(&connection.identity) else { continue };
            for commit in &mut activity.commits {
                commit.is_faulted |= commit.connection == id && commit.ordinal == ordinal;
            }
        }
    }
}

/// Records the results of a commit request. `last_fault` is the table's.
pub(super) fn on_response(
    partitions: &mut Partitions,
    topics: Topics<'_>,
    client: &Identity,
    (now, last_fault): (Timestamp, Option<Timestamp>),
    sent: Sequence,
    response: &ResponseKind,
) {
    macro_rules! record {
        ($response:ident) => {
            for responded in &$response.topics {
                let Some(topic) = topics.find(&responded.name, responded.topic_id) else { continue };
                for data in &responded.partitions {
                    let partition = PartitionId::new(topic.id, data.partition_index);
                    let Some(activity) = partitions.get_mut(partition, client) else {
                        continue;
                    };
                    if let Some(commit) =
                        activity.commits.iter_mut().find(|commit| commit.sent.sequence == sent)
                    {
                        commit.outcome = Outcome::of(data.error_code);
                        (commit.ended, commit.last_fault) = (Some(now), last_fault);
                        if commit.outcome == Outcome::Succeeded {
                            // A consumer does not start at an offset that is no longer
                            // committed.
                            for lookup in
                                activity.lookups.iter_mut().filter(|lookup| lookup.group == commit.group)
                            {
                                lookup.unused_result = None;
                            }
                        }
                    }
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

/// Replaces a group's commit. The group id is copied only for its first one.
fn replace(commits: &mut Vec<Commit>, group: &StrBytes, commit: Commit) {
    match commits.iter_mut().find(|previous| previous.group == *group) {
        Some(previous) => *previous = Commit { group: std::mem::take(&mut previous.group), ..commit },
        None => commits.push(Commit { group: copy(group), ..commit }),
    }
}
