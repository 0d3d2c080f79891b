//! Lists what a group did with a partition.

use klamm_common::TopicPartition;
use klamm_wire::StrBytes;

use super::handover::Handover;
use super::progress::{GapCause, Move};
use super::{Consumers, Owner};
use crate::activity::{Action, Ending, Operation};
use crate::cause::Departure;
use crate::finding::Finding;
use crate::logs::LogId;
use crate::observer::Model;
use klamm_history::Commit;
use klamm_history::Moment;
use klamm_history::Sent;

/// The operations of one group in one partition.
#[derive(Debug, Default)]
pub(super) struct Journal {
    operations: Vec<Operation>,
    /// Each consumer that has lost the partition.
    handovers: Vec<(StrBytes, Handover)>,
    /// The client that last started on the partition.
    client: StrBytes,
    position: i64,
}

impl Journal {
    fn push(&mut self, at: Moment, action: Action) {
        self.operations.push(Operation { at, client: self.client.clone(), action, faults: Vec::new() });
    }

    pub(super) fn on_fetch(&mut self, sent: &Sent, offset: i64, kind: Move, handover: Option<Handover>) {
        match kind {
            Move::Resume { .. } => {
                let previous = std::mem::replace(&mut self.client, sent.client.clone());
                self.handovers.extend(handover.map(|handover| (previous, handover)));
                self.push(sent.at, Action::Resume);
            }
            Move::Seek | Move::Retry => self.push(sent.at, Action::Seek(offset)),
            Move::Reset { .. } => self.push(sent.at, Action::Reset),
            Move::Continue => {}
        }
        self.position = offset;
    }

    /// Returns the operations. An ending precedes the other operations of its moment.
    fn operations(&self, model: &Model) -> Vec<Operation> {
        let mut operations = Vec::new();
        for (client, handover) in &self.handovers {
            let ending = ending_of(model, handover);
            let at = match ending {
                Ending::Disconnect | Ending::Replace => handover.disconnected.unwrap_or(handover.at),
                _ => handover.at,
            };
            operations.push(Operation {
                at,
                client: client.clone(),
                action: Action::End(ending),
                faults: Vec::new(),
            });
        }
        operations.extend_from_slice(&self.operations);
        operations
    }

    pub(super) fn on_delivery(&mut self, at: Moment, next: i64) {
        self.position = next;
        self.push(at, Action::Receive);
    }

    pub(super) fn on_commit(&mut self, model: &Model, commit: &Commit, by_consumer: bool, is_accepted: bool) {
        self.operations.push(Operation {
            at: commit.sent,
            client: commit.client.clone(),
            action: Action::Commit {
                offset: commit.offset,
                is_position: commit.offset == self.position,
                by_consumer,
                is_accepted,
            },
            faults: model.faults.get(commit.fault).and_then(|fault| fault.id).into_iter().collect(),
        });
    }
}

fn ending_of(model: &Model, handover: &Handover) -> Ending {
    match handover.departure(model) {
        Departure::Left | Departure::LeftWithoutReason | Departure::Unknown => Ending::Leave,
        Departure::LeftAtPollInterval | Departure::PollTimeout => Ending::Stall,
        Departure::SessionTimeout | Departure::ExpiredByFault => Ending::Evicted,
        Departure::Frozen => Ending::Freeze,
        Departure::RebalanceTimeout => Ending::MissRebalance,
        Departure::Disconnected => Ending::Disconnect,
        Departure::Replaced => Ending::Replace,
        Departure::OtherMemberJoined => Ending::OtherMemberJoins,
        Departure::Rebalance => Ending::Rebalance { may_be_injected: handover.may_be_injected },
        Departure::Restarted => Ending::Restart,
    }
}

impl Consumers {
    pub(crate) fn operations(
        &self,
        model: &Model,
        finding: &Finding,
        partition: &TopicPartition,
    ) -> Vec<Operation> {
        let progress = self.key_of(model, finding, partition).and_then(|key| self.progress.get(key));
        progress.map(|progress| progress.journal.operations(model)).unwrap_or_default()
    }

    pub(crate) fn resets_to_latest(
        &self,
        model: &Model,
        finding: &Finding,
        partition: &TopicPartition,
    ) -> bool {
        let Some(key @ (_, log)) = self.key_of(model, finding, partition) else { return false };
        self.progress[key].gaps.iter().any(|gap| {
            !matches!(gap.cause, GapCause::Commit { .. } | GapCause::Seek)
                && self.is_latest_offset(&gap.client, *log, gap.offsets.end)
        })
    }

    /// Returns the finding's group, and the log that the partition had at the time.
    fn key_of(
        &self,
        model: &Model,
        finding: &Finding,
        partition: &TopicPartition,
    ) -> Option<&(Owner, LogId)> {
        let group = Owner::Group(finding.group.clone()?.into());
        self.progress.keys().rfind(|(owner, log)| {
            *owner == group
                && model.logs[*log].partition == *partition
                && model.logs[*log].created.event <= finding.event
        })
    }
}
