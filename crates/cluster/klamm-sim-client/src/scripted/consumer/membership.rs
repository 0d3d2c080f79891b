//! Applies a consumer's group assignment and initializes its positions from the committed offsets.

use klamm_common::{Timestamp, TopicPartition};
use klamm_sorted::SortedSet;

use super::subscription_state::{FetchState, Position, TopicPartitionState};
use super::{API_TIMEOUT, Blocked, Consumer};
use crate::ctx::ClientCtx;
use crate::scripted::base::ClientBase;
use crate::scripted::error::ClientError;
use crate::scripted::group::{JoinPrepare, Member, PendingOffsetFetch};
use crate::scripted::history::HistoryEvent;
use crate::scripted::op::CommittedOffset;

impl Consumer {
    /// Drives the group protocol before records are fetched (`ConsumerCoordinator.poll`).
    pub(super) fn poll_group(&mut self, ctx: &mut ClientCtx<'_>, base: &mut ClientBase) {
        let Some(member) = &mut self.member else { return };
        if !member.is_subscribed() {
            return;
        }
        if let Some(failure) = member.failure() {
            let failure = failure.clone();
            return self.fail_poll(failure);
        }
        match member {
            Member::Classic(_) => self.poll_classic(ctx, base),
            Member::Modern(member) => {
                if let Some(error) = member.take_poll_error() {
                    self.fail_poll(error);
                } else if let Some(assignment) = member.reconcile(base) {
                    self.apply_assignment(ctx, base, assignment, false);
                }
                // Join, or acknowledge the new assignment, immediately.
                if let Some(member) = &mut self.member {
                    member.poll(ctx, base);
                }
                self.drop_lost_partitions(ctx);
            }
        }
    }

    fn poll_classic(&mut self, ctx: &mut ClientCtx<'_>, base: &mut ClientBase) {
        let Some(Member::Classic(member)) = &mut self.member else { return };
        if let Some((partitions, cooperative)) = member.take_assignment() {
            self.apply_assignment(ctx, base, partitions, cooperative);
        }
        let Some(Member::Classic(member)) = &mut self.member else { return };
        member.find_coordinator(ctx, base);
        if let Some(prepare) = member.must_prepare() {
            member.prepared();
            self.on_join_prepare(ctx, prepare);
        }
        if let Some(Member::Classic(member)) = &mut self.member {
            member.ensure_active_group(ctx, base, self.assigned.keys());
        }
    }

    /// Drops the partitions that a member of the consumer protocol has lost, even between polls.
    pub(super) fn drop_lost_partitions(&mut self, ctx: &mut ClientCtx<'_>) {
        if let Some(Member::Modern(member)) = &mut self.member
            && member.take_lost()
        {
            let all = self.assigned.keys().cloned().collect();
            self.revoke(ctx, &all, true);
        }
    }

    /// Revokes partitions as required before a join (`onJoinPrepare`).
    fn on_join_prepare(&mut self, ctx: &mut ClientCtx<'_>, prepare: JoinPrepare) {
        let topics = self.member.as_ref().map_or(&[][..], |member| member.topics());
        let keeps =
            |name: &TopicPartition| prepare == JoinPrepare::KeepSubscribed && topics.contains(&name.topic);
        let revoked: SortedSet<_> = self.assigned.keys().filter(|name| !keeps(name)).cloned().collect();
        self.revoke(ctx, &revoked, prepare == JoinPrepare::LoseAll);
    }

    fn revoke(&mut self, ctx: &mut ClientCtx<'_>, partitions: &SortedSet<TopicPartition>, lost: bool) {
        if partitions.is_empty() {
            return;
        }
        self.assigned.retain(|name, _| !partitions.contains(name));
        let partitions = partitions.iter().cloned().collect();
        ctx.record_event(self.op(), HistoryEvent::Revoked { partitions, lost });
    }

    /// Applies a new assignment (`onJoinComplete`).
    fn apply_assignment(
        &mut self,
        ctx: &mut ClientCtx<'_>,
        base: &mut ClientBase,
        assignment: SortedSet<TopicPartition>,
        cooperative: bool,
    ) {
        let revoked: SortedSet<_> =
            self.assigned.keys().filter(|name| !assignment.contains(*name)).cloned().collect();
        if let Some(Member::Classic(member)) = &mut self.member
            && cooperative
            && !revoked.is_empty()
        {
            // The new owners get the revoked partitions in the next rebalance.
            member.request_rejoin();
        }
        self.revoke(ctx, &revoked, false);
        self.blocked = Blocked::No;
        for name in &assignment {
            base.metadata.add_topic(&name.topic);
            self.assigned.entry(name.clone()).or_insert_with(TopicPartitionState::new);
        }
        let generation = self.member.as_ref().map_or(-1, |member| member.generation());
        let partitions = assignment.into_iter().collect();
        ctx.record_event(self.op(), HistoryEvent::Assigned { generation, partitions });
    }

    /// Fetches the committed offsets of partitions without a position
    /// (`refreshCommittedOffsetsIfNeeded`).
    pub(super) fn refresh_committed_offsets(&mut self, ctx: &mut ClientCtx<'_>, base: &mut ClientBase) {
        let Some(member) = &mut self.member else { return };
        let unset = self.assigned.iter().filter(|(_, assigned)| assigned.state == FetchState::Initializing);
        let unset: Vec<_> = unset.map(|(name, _)| name.clone()).collect();
        if unset.is_empty() {
            self.refresh = None;
            return;
        }
        if self.refresh.as_ref().is_none_or(|refresh| refresh.partitions != unset) {
            self.refresh = Some(PendingOffsetFetch::new(unset, Timestamp::MAX));
        }
        if let Some(refresh) = &mut self.refresh {
            refresh.poll(ctx, base, member);
        }
    }

    /// Initializes the positions from the committed offsets.
    pub(super) fn on_committed_offsets(
        &mut self,
        ctx: &mut ClientCtx<'_>,
        base: &ClientBase,
        result: Result<super::Offsets, ClientError>,
    ) {
        self.refresh = None;
        let offsets = match result {
            Ok(offsets) => offsets,
            Err(error) => return self.fail_poll(error),
        };
        for (name, committed) in offsets {
            let Some(assigned) =
                self.assigned.get_mut(&name).filter(|it| it.state == FetchState::Initializing)
            else {
                continue;
            };
            match (committed, self.spec.auto_offset_reset.timestamp()) {
                (Some(CommittedOffset { offset, leader_epoch }), _) => {
                    let epoch = Some(leader_epoch).filter(|epoch| *epoch >= 0);
                    assigned.seek(Position { offset, epoch, leader: None }, FetchState::Fetching);
                    if let Some(leader) = base.metadata.leader(&name) {
                        assigned.maybe_validate_position(leader);
                    }
                    let (partition, cause) = (name, "committed");
                    let event = HistoryEvent::Positioned { partition, from: None, to: offset, cause };
                    ctx.record_event(self.op(), event);
                }
                (None, Some(timestamp)) => assigned.reset(timestamp),
                (None, None) => self.fail_poll(ClientError::NoOffset { partition: name }),
            }
        }
    }

    /// Returns the current positions, for a commit without explicit offsets.
    pub(super) fn offsets_to_commit(&self) -> klamm_sorted::SortedMap<TopicPartition, CommittedOffset> {
        let valid = |assigned: &&TopicPartitionState| {
            matches!(assigned.state, FetchState::Fetching | FetchState::AwaitValidation)
        };
        let position = |assigned: &TopicPartitionState| {
            let position = Some(assigned).filter(valid)?.position?;
            Some(CommittedOffset { offset: position.offset, leader_epoch: position.epoch.unwrap_or(-1) })
        };
        self.assigned.iter().filter_map(|(name, it)| Some((name.clone(), position(it)?))).collect()
    }

    pub(super) fn api_deadline(ctx: &ClientCtx<'_>) -> Timestamp {
        ctx.now + API_TIMEOUT
    }
}
