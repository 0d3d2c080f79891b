//! Removes members that leave, whose session expires, or that do not revoke partitions in time
//! (Kafka's `consumerGroupLeave`, `consumerGroupFenceMembers`).

use klamm_common::Rejection;
use klamm_common::trace::cause::RemovalCause;
use klamm_sorted::SortedSet;
use klamm_wire::StrBytes;
use klamm_wire::messages::ConsumerGroupHeartbeatResponse;

use super::super::LEAVE_GROUP_STATIC_MEMBER_EPOCH;
use super::super::base::ModernGroup;
use super::super::subscriptions::Change;
use super::group::ConsumerGroup;
use super::heartbeat::ConsumerHeartbeat;
use super::member::{Assigned, ConsumerMember, MemberState};
use super::records::ConsumerRecord;
use crate::group::deferred::DeferredEvent;
use crate::group::env::Env;
use crate::group::records::Record;
use crate::group::rejections::not_of_type;
use crate::group::removal;
use crate::group::shard::Shard;
use crate::group::write::WriteOutcome;

impl Shard {
    /// Handles a heartbeat with a leave epoch.
    pub(super) fn consumer_leave(
        &mut self,
        env: &mut Env<'_, '_>,
        heartbeat: &ConsumerHeartbeat,
    ) -> Result<(), Rejection> {
        let Some(group) = self.groups.consumer(&heartbeat.group) else {
            return Err(not_of_type(&heartbeat.group, "consumer", self.groups.contains(&heartbeat.group)));
        };
        let member = match &heartbeat.instance_id {
            None => group.require_member(&heartbeat.member)?,
            Some(instance) => group.require_static(&heartbeat.member, instance)?,
        };
        let id = member.id.clone();
        let response = ConsumerGroupHeartbeatResponse::default()
            .with_member_id(Some(heartbeat.member.clone()))
            .with_member_epoch(heartbeat.epoch);
        let deferred = DeferredEvent::ConsumerHeartbeat { to: heartbeat.to, response: Box::new(response) };
        if heartbeat.instance_id.is_some() && heartbeat.epoch == LEAVE_GROUP_STATIC_MEMBER_EPOCH {
            // The member will rejoin, so it keeps its partitions until its session expires. Their
            // assignment epochs are reset to 0 for the member that replaces it; commits from the
            // old member id are then rejected.
            let mut leaving = member.clone();
            leaving.epoch = LEAVE_GROUP_STATIC_MEMBER_EPOCH;
            leaving.revoking = Assigned::new();
            leaving.assigned.values_mut().flat_map(|p| p.values_mut()).for_each(|epoch| *epoch = 0);
            let records = vec![group.record(ConsumerRecord::current(&leaving))];
            let _ =
                self.write_modern(env, &heartbeat.group, records, deferred, "static member left temporarily");
        } else {
            let _ = self.fence_members(
                env,
                &heartbeat.group,
                &SortedSet::from([id]),
                deferred,
                RemovalCause::Left,
            );
        }
        Ok(())
    }

    /// Removes members and releases their partitions for reassignment.
    pub(crate) fn fence_members(
        &mut self,
        env: &mut Env<'_, '_>,
        id: &StrBytes,
        members: &SortedSet<StrBytes>,
        deferred: DeferredEvent,
        cause: RemovalCause,
    ) -> WriteOutcome {
        let Some(group) = self.groups.consumer(id) else {
            self.after_writes(env, deferred);
            return WriteOutcome::Nothing;
        };
        if members.is_empty() {
            self.after_writes(env, deferred);
            return WriteOutcome::Nothing;
        }
        let reasons: Vec<(&StrBytes, String)> = members
            .iter()
            .filter_map(|member| Some((member, self.removal_reason(env, id, member, cause)?)))
            .collect();
        let downgrades = self.can_downgrade(env, group, members);
        let write_outcome = if downgrades {
            self.downgrade_without(env, id, members, deferred, cause.as_str())
        } else {
            let records = member_removal_records(env, group, members);
            self.write_modern(env, id, records, deferred, cause)
        };
        if write_outcome != WriteOutcome::Appended {
            return write_outcome;
        }
        for (member, reason) in reasons {
            removal::report(env.ctx, id, member, reason);
        }
        if !downgrades {
            for member in members {
                self.cancel_member_timers(env, id, member);
            }
        }
        write_outcome
    }

    /// Fences a member of a consumer, share or streams group after a timeout. Returns `true` if the
    /// group has one of those types, whether or not it has the member.
    pub(crate) fn fence_timed_out(
        &mut self,
        env: &mut Env<'_, '_>,
        id: &StrBytes,
        member: &StrBytes,
        cause: RemovalCause,
    ) -> bool {
        if self.fence_timed_out_share(env, id, member, cause)
            || self.fence_timed_out_streams(env, id, member, cause)
        {
            return true;
        }
        let Some(group) = self.groups.consumer(id) else { return false };
        if group.member(member).is_some() {
            let removed = SortedSet::from([member.clone()]);
            if matches!(
                self.fence_members(env, id, &removed, DeferredEvent::Noop, cause),
                WriteOutcome::Failed(_)
            ) {
                // The append failed, so the member still exists. Retry later, as Kafka's timers do.
                self.set_member_session(env, id, member, RETRY_MS);
            }
        }
        true
    }

    /// Bumps the group epoch without any other change. Returns `true` if the group is a consumer
    /// group.
    pub(crate) fn bump_epoch(&mut self, env: &mut Env<'_, '_>, id: &StrBytes, cause: &'static str) -> bool {
        let Some(group) = self.groups.consumer(id) else { return false };
        let next = (group.base.epoch.saturating_add(1), group.base.metadata_hash);
        let records = vec![group.record(ConsumerRecord::Epoch(Some(next)))];
        let _ = self.write_modern(env, id, records, DeferredEvent::Noop, cause);
        true
    }

    /// Fences a member that has not revoked its partitions or tasks within its rebalance timeout.
    pub(crate) fn on_rebalance_timeout(&mut self, env: &mut Env<'_, '_>, id: &StrBytes, member: &StrBytes) {
        let has_unrevoked = self
            .groups
            .consumer(id)
            .and_then(|group| group.member(member))
            .is_some_and(|member| member.state == MemberState::UnrevokedPartitions);
        if has_unrevoked {
            self.fence_timed_out(env, id, member, RemovalCause::PartitionRevocationTimeout);
        } else if self.has_unrevoked_tasks(id, member) {
            self.fence_timed_out_streams(env, id, member, RemovalCause::TaskRevocationTimeout);
        }
    }
}

/// The backoff before a timer whose write failed fires again, in milliseconds
/// (`CoordinatorRuntime`'s `EventBasedCoordinatorTimer`).
const RETRY_MS: i32 = 500;

/// Returns the records that remove `members`.
fn member_removal_records(
    env: &Env<'_, '_>,
    group: &ConsumerGroup,
    members: &SortedSet<StrBytes>,
) -> Vec<Record> {
    let removed: Vec<&ConsumerMember> = members.iter().filter_map(|id| group.member(id)).collect();
    let mut records: Vec<Record> = removed
        .iter()
        .flat_map(|member| ConsumerRecord::remove_member(&member.id))
        .map(|record| group.record(record))
        .collect();
    let mut subscriptions = group.base.subscriptions.clone();
    for member in &removed {
        subscriptions.update_by_name(&member.topics, Change::Remove);
    }
    let regexes: SortedSet<&StrBytes> = removed.iter().filter_map(|member| member.regex()).collect();
    for regex in regexes {
        let subscribers = removed.iter().filter(|member| member.regex() == Some(regex)).count();
        if group.subscribers_of(regex) == subscribers {
            records.push(group.record(ConsumerRecord::Regex(regex.clone(), None)));
            if let Some(resolved) = group.resolved.get(regex) {
                subscriptions.update_by_regex(&resolved.topics, Change::Remove);
            }
        }
    }
    let hash = ModernGroup::compute_metadata_hash(&subscriptions, &*env.host);
    let epoch = group.base.epoch.saturating_add(1);
    records.push(group.record(ConsumerRecord::Epoch(Some((epoch, hash)))));
    if removed.len() == group.members().len() {
        // The group is now empty. Advance the target epoch, so that the next member does not have
        // to wait for the assignment interval.
        records.push(group.record(ConsumerRecord::Target(Some((epoch, 0)))));
    }
    records
}

impl ConsumerGroup {
    /// Returns the tombstones that delete the group.
    pub(crate) fn tombstones(&self) -> Vec<Record> {
        let ids = || self.members().map(|member| member.id.clone());
        let mut records = Vec::new();
        records.extend(ids().map(|id| ConsumerRecord::Current(id, None)));
        records.extend(ids().map(|id| ConsumerRecord::TargetMember(id, None)));
        records.push(ConsumerRecord::Target(None));
        records.extend(ids().map(|id| ConsumerRecord::Member(id, None)));
        records.extend(self.resolved.keys().map(|regex| ConsumerRecord::Regex(regex.clone(), None)));
        records.push(ConsumerRecord::PartitionMetadata(None));
        records.push(ConsumerRecord::Epoch(None));
        records.into_iter().map(|record| self.record(record)).collect()
    }
}
