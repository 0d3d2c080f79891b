//! Applies the commits of a history to the progress of their groups.

use klamm_common::TopicPartition;
use klamm_history::{Commit, Outcome};
use klamm_wire::StrBytes;
use klamm_world::{GroupLookup, World, coordinator_partition};

use super::progress::Progress;
use super::{Consumers, Owner};
use crate::cause::{Cause, Departure};
use crate::logs::LogId;
use crate::observer::Model;
use klamm_history::FaultRef;
use klamm_history::Moment;
use klamm_history::Sent;

const OFFSETS_TOPIC: &str = "__consumer_offsets";

/// Returns the cause for a commit that was not accepted.
pub(super) fn failure(commit: &Commit, after: Option<Departure>) -> Cause {
    let error = commit.outcome.error().map(|error| error.name().to_owned());
    Cause::CommitFailed { client: commit.client.to_string(), offset: commit.offset, error, after }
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
            at: commit.sent,
            from,
            to: commit.offset,
            by_application: commit.is_by_member() || commit.producer_id.is_some() || is_standalone,
            fault: commit.fault.or_else(|| attempt?.fault),
        }
    }

    pub(crate) fn cause(&self) -> Cause {
        Cause::CommitMovedBack { client: self.client.to_string(), offset: self.to }
    }
}

/// A TxnOffsetCommit of one partition, until its response and its transaction's marker are known.
#[derive(Debug)]
pub(super) struct PendingCommit {
    log: LogId,
    commit: Commit,
    is_accepted: bool,
    /// Whether the transaction has committed, if its marker has preceded the response.
    has_committed: Option<bool>,
}

/// Returns `true` if the coordinator has this committed offset.
fn is_stored(world: &World, group: &StrBytes, partition: &TopicPartition, offset: i64) -> bool {
    let GroupLookup::Found(group) = world.look_up_group(group) else { return false };
    group.view.offsets.get(partition) == Some(&offset)
}

impl Consumers {
    pub(super) fn on_commit_request(&mut self, model: &Model, sent: &Sent) {
        for (partition, commit) in &sent.commits {
            let Some(log) = model.logs.find(partition) else { continue };
            if commit.producer_id.is_some() {
                self.transactional.insert(commit.group.clone());
                let commit = commit.clone();
                self.pending_commits.push(PendingCommit {
                    log,
                    commit,
                    is_accepted: false,
                    has_committed: None,
                });
            }
            let progress = self.progress.entry((Owner::Group(commit.group.clone()), log)).or_default();
            progress.on_commit_sent(commit.clone());
        }
    }

    pub(super) fn on_commit_outcome(&mut self, model: &Model, world: &World, sent: &Sent) {
        for (partition, commit) in &sent.commits {
            let Some(log) = model.logs.find(partition) else { continue };
            let commit = commit.clone();
            let progress = self.progress.entry((Owner::Group(commit.group.clone()), log)).or_default();
            let is_accepted = commit.outcome == Outcome::Succeeded;
            #[cfg(feature = "activity")]
            progress.journal.on_commit(model, &commit, progress.is_by_consumer(&commit), is_accepted);
            let is_same = |pending: &PendingCommit| pending.log == log && pending.commit.sent == commit.sent;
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
            if commit.outcome == Outcome::NoResponse
                && progress.committed_offset() != Some(commit.offset)
                && is_stored(world, &commit.group, partition, commit.offset)
            {
                progress.on_commit_accepted(&commit);
                progress.on_committed(commit);
                continue;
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
                && coordinator_partition(&pending.commit.group, partitions) == partition.partition;
            if !is_decided {
                self.pending_commits.push(pending);
            } else if !pending.is_accepted {
                pending.has_committed.get_or_insert(committed);
                self.pending_commits.push(pending);
            } else if committed {
                let progress = self
                    .progress
                    .entry((Owner::Group(pending.commit.group.clone()), pending.log))
                    .or_default();
                progress.on_committed(pending.commit);
            }
        }
    }
}
