//! Tracks offset commits and their outcomes.

use klamm_common::{ConnectionId, Timestamp, TopicPartition};
use klamm_sorted::SortedMap;
use klamm_wire::messages::ResponseKind;
use klamm_wire::{ErrorCode, Request, StrBytes};
use klamm_world::clients::{MemberKey, is_membership_error};
use klamm_world::{GroupLookup, World, coordinator_partition};

use super::progress::Progress;
use super::{Consumers, Owner};
use crate::cause::{Cause, Departure};
use crate::connections::{KLAMM_CLIENT, Sent};
use crate::faults::FaultRef;
use crate::logs::LogId;
use crate::observer::{Model, Moment, error_of, partition_of};

const OFFSETS_TOPIC: &str = "__consumer_offsets";

/// The commit of one partition's offset.
#[derive(Debug, Clone)]
pub(super) struct Commit {
    pub(super) client: StrBytes,
    pub(super) offset: i64,
    /// Whether a member of the group sent it, instead of an admin client or a standalone consumer.
    pub(super) by_member: bool,
    pub(super) member: StrBytes,
    /// The time of that member's last assignment before it.
    pub(super) assigned: Timestamp,
    pub(super) connection: ConnectionId,
    pub(super) at: Moment,
    /// The time of the outcome, or `at` while there is none.
    pub(super) ended: Moment,
    pub(super) error: Option<ErrorCode>,
    pub(super) fault: Option<FaultRef>,
    /// Whether that fault has fired at this request, and not at an earlier rebalance.
    pub(super) is_faulted: bool,
    /// The producer whose transaction has the commit.
    pub(super) producer_id: Option<i64>,
}

impl Commit {
    /// Returns the cause for a commit that was not accepted.
    pub(super) fn failure(&self, after: Option<Departure>) -> Cause {
        let error = self.error.map(|error| error.name().to_owned());
        Cause::CommitFailed { client: self.client.to_string(), offset: self.offset, error, after }
    }
}

/// A commit that has lowered the committed offset.
#[derive(Debug, Clone)]
pub(crate) struct Rewind {
    client: StrBytes,
    pub(crate) at: Moment,
    /// The committed offsets before and after it.
    pub(crate) from: i64,
    pub(super) to: i64,
    /// Whether the application sent it, instead of an admin client.
    pub(super) by_application: bool,
    /// The fault that had made an earlier attempt of the commit fail.
    pub(crate) fault: Option<FaultRef>,
}

impl Rewind {
    pub(super) fn new(progress: &Progress, commit: &Commit, from: i64) -> Self {
        let is_standalone = progress.member.is_none() && progress.is_by_consumer(commit);
        let attempt = progress.rejected.iter().rfind(|rejected| rejected.offset == commit.offset);
        Self {
            client: commit.client.clone(),
            at: commit.at,
            from,
            to: commit.offset,
            by_application: commit.by_member || commit.producer_id.is_some() || is_standalone,
            fault: commit.fault.or_else(|| attempt?.fault),
        }
    }

    pub(super) fn is_by_klamm(&self) -> bool {
        &*self.client == KLAMM_CLIENT
    }

    pub(crate) fn cause(&self) -> Cause {
        Cause::CommitMovedBack { client: self.client.to_string(), offset: self.to }
    }
}

/// A TxnOffsetCommit of one partition, until its response and its transaction's marker are known.
#[derive(Debug)]
pub(super) struct PendingCommit {
    group: StrBytes,
    log: LogId,
    commit: Commit,
    is_accepted: bool,
    /// Whether the transaction has committed, if its marker has preceded the response.
    has_committed: Option<bool>,
}

/// Returns the group of a commit request, and the commits in it.
fn commits_of<'a>(
    model: &Model,
    world: &World,
    sent: &'a Sent,
) -> Option<(&'a StrBytes, Vec<(LogId, Commit)>)> {
    // The two requests have the same fields in different types.
    macro_rules! read {
        ($request:ident, $producer_id:expr) => {{
            let key = MemberKey { group: $request.group_id.0.clone(), id: $request.member_id.clone() };
            let assigned = world.client_table().member(&key).and_then(|member| member.assigned);
            let mut commits = Vec::new();
            for topic in &$request.topics {
                for data in &topic.partitions {
                    let partition = partition_of(world, &topic.name, topic.topic_id, data.partition_index);
                    let commit = Commit {
                        client: sent.client.clone(),
                        offset: data.committed_offset,
                        by_member: !$request.member_id.is_empty(),
                        member: key.id.clone(),
                        assigned: assigned.unwrap_or_default(),
                        connection: sent.connection,
                        at: sent.at,
                        ended: model.now,
                        error: None,
                        fault: sent.fault,
                        is_faulted: sent.fault.is_some(),
                        producer_id: $producer_id,
                    };
                    commits.extend(model.logs.find(&partition).map(|log| (log, commit)));
                }
            }
            Some((&$request.group_id.0, commits))
        }};
    }
    match &sent.request {
        Request::OffsetCommit(request) => read!(request, None),
        Request::TxnOffsetCommit(request) => read!(request, Some(request.producer_id.0)),
        _ => None,
    }
}

/// Returns the result for each partition in a commit response.
fn results_of(
    world: &World,
    response: Option<&ResponseKind>,
) -> SortedMap<TopicPartition, Option<ErrorCode>> {
    let mut results = SortedMap::new();
    macro_rules! read {
        ($response:ident) => {
            for topic in &$response.topics {
                for data in &topic.partitions {
                    let partition = partition_of(world, &topic.name, topic.topic_id, data.partition_index);
                    results.insert(partition, error_of(data.error_code));
                }
            }
        };
    }
    match response {
        Some(ResponseKind::OffsetCommit(response)) => read!(response),
        Some(ResponseKind::TxnOffsetCommit(response)) => read!(response),
        _ => {}
    }
    results
}

/// Returns `true` if the coordinator has this committed offset.
fn is_stored(world: &World, group: &StrBytes, partition: &TopicPartition, offset: i64) -> bool {
    let GroupLookup::Found(group) = world.look_up_group(group) else { return false };
    group.view.offsets.get(partition) == Some(&offset)
}

impl Consumers {
    pub(super) fn on_commit_request(&mut self, model: &Model, world: &World, sent: &Sent) {
        let Some((group, commits)) = commits_of(model, world, sent) else { return };
        if matches!(sent.request, Request::TxnOffsetCommit(_)) {
            self.transactional.insert(group.clone());
        }
        for (log, commit) in commits {
            if commit.producer_id.is_some() {
                self.pending_commits.push(PendingCommit {
                    group: group.clone(),
                    log,
                    commit: commit.clone(),
                    is_accepted: false,
                    has_committed: None,
                });
            }
            self.progress.entry((Owner::Group(group.clone()), log)).or_default().on_commit_sent(commit);
        }
    }

    pub(super) fn on_commit_outcome(
        &mut self,
        model: &Model,
        world: &World,
        sent: &Sent,
        response: Option<&ResponseKind>,
    ) {
        let Some((group, commits)) = commits_of(model, world, sent) else { return };
        let results = results_of(world, response);
        let rebalance_fault = self.members.group(group).and_then(|group| group.rebalance_fault);
        for (log, mut commit) in commits {
            let progress = self.progress.entry((Owner::Group(group.clone()), log)).or_default();
            let result = results.get(&model.logs[log].partition);
            let is_accepted = result == Some(&None);
            #[cfg(feature = "activity")]
            progress.journal.on_commit(model, &commit, progress.is_by_consumer(&commit), is_accepted);
            let is_same = |pending: &PendingCommit| pending.log == log && pending.commit.at == commit.at;
            let pending = self.pending_commits.iter().rposition(is_same);
            let pending = pending.map(|index| self.pending_commits.remove(index));
            if is_accepted {
                progress.on_commit_accepted(&commit);
                match pending {
                    None | Some(PendingCommit { has_committed: Some(true), .. }) => {
                        progress.on_committed(commit)
                    }
                    Some(PendingCommit { has_committed: Some(false), .. }) => {}
                    Some(open) => self.pending_commits.push(PendingCommit { commit, is_accepted, ..open }),
                }
                continue;
            }
            // The coordinator may have stored the offset before the response was lost.
            if result.is_none()
                && progress.committed_offset() != Some(commit.offset)
                && is_stored(world, group, &model.logs[log].partition, commit.offset)
            {
                progress.on_commit_accepted(&commit);
                progress.on_committed(commit);
                continue;
            }
            commit.error = result.copied().flatten();
            if commit.error.is_some_and(is_membership_error) {
                commit.fault = commit.fault.or(rebalance_fault);
            }
            progress.on_commit_failed(commit);
        }
    }

    /// Observes a transaction marker. It decides the offsets of the groups in its partition.
    pub(crate) fn on_marker(
        &mut self,
        world: &World,
        partition: &TopicPartition,
        producer_id: i64,
        committed: bool,
    ) {
        if &*partition.topic != OFFSETS_TOPIC {
            return;
        }
        let Some(&partitions) = world.topics().get(&partition.topic) else { return };
        for mut pending in std::mem::take(&mut self.pending_commits) {
            let is_decided = pending.commit.producer_id == Some(producer_id)
                && coordinator_partition(&pending.group, partitions) == partition.partition;
            if !is_decided {
                self.pending_commits.push(pending);
            } else if !pending.is_accepted {
                pending.has_committed.get_or_insert(committed);
                self.pending_commits.push(pending);
            } else if committed {
                let progress = self.progress.entry((Owner::Group(pending.group), pending.log)).or_default();
                progress.on_committed(pending.commit);
            }
        }
    }
}
