//! Tracks offset commits and their outcomes.

use klamm_common::TopicPartition;
use klamm_sorted::SortedMap;
use klamm_wire::messages::ResponseKind;
use klamm_wire::{ErrorCode, Request, StrBytes};
use klamm_world::World;
use klamm_world::clients::is_membership_error;

use super::{Consumers, Owner};
use crate::connections::Sent;
use crate::faults::FaultRef;
use crate::logs::LogId;
use crate::observer::{Model, Moment, error_of, partition_of};

/// The commit of one partition's offset.
#[derive(Debug, Clone)]
pub(super) struct Commit {
    pub(super) client: StrBytes,
    pub(super) offset: i64,
    /// Whether a member of the group sent it, instead of an admin client or a standalone consumer.
    pub(super) by_member: bool,
    pub(super) at: Moment,
    /// The time of the outcome, or `at` while there is none.
    pub(super) ended: Moment,
    pub(super) error: Option<ErrorCode>,
    pub(super) fault: Option<FaultRef>,
}

/// Returns the group of a commit request, and the commits in it.
fn commits_of<'a>(
    model: &Model,
    world: &World,
    sent: &'a Sent,
) -> Option<(&'a StrBytes, Vec<(LogId, Commit)>)> {
    // The two requests have the same fields in different types.
    macro_rules! read {
        ($request:ident) => {{
            let mut commits = Vec::new();
            for topic in &$request.topics {
                for data in &topic.partitions {
                    let partition = partition_of(world, &topic.name, topic.topic_id, data.partition_index);
                    let commit = Commit {
                        client: sent.client.clone(),
                        offset: data.committed_offset,
                        by_member: !$request.member_id.is_empty(),
                        at: sent.at,
                        ended: model.now,
                        error: None,
                        fault: sent.fault,
                    };
                    commits.extend(model.logs.find(&partition).map(|log| (log, commit)));
                }
            }
            Some((&$request.group_id.0, commits))
        }};
    }
    match &sent.request {
        Request::OffsetCommit(request) => read!(request),
        Request::TxnOffsetCommit(request) => read!(request),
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

impl Consumers {
    pub(super) fn on_commit_request(&mut self, model: &Model, world: &World, sent: &Sent) {
        let Some((group, commits)) = commits_of(model, world, sent) else { return };
        if matches!(sent.request, Request::TxnOffsetCommit(_)) {
            self.transactional.insert(group.clone());
        }
        for (log, commit) in commits {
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
            if is_accepted {
                progress.on_commit_accepted(commit);
                continue;
            }
            commit.error = result.copied().flatten();
            if commit.error.is_some_and(is_membership_error) {
                commit.fault = commit.fault.or(rebalance_fault);
            }
            progress.on_commit_failed(commit);
        }
    }
}
