//! Removes streams group members that leave, whose session expires, or that do not revoke tasks in
//! time (Kafka's `streamsGroupLeave`, `streamsGroupFenceMember`).

use klamm_common::Rejection;
use klamm_common::config::group_resource::STREAMS_SESSION_TIMEOUT_MS;
use klamm_common::trace::cause::RemovalCause;
use klamm_wire::StrBytes;
use klamm_wire::messages::StreamsGroupHeartbeatResponse;

use super::super::LEAVE_GROUP_STATIC_MEMBER_EPOCH;
use super::heartbeat_request::StreamsHeartbeat;
use super::member::StreamsMemberState;
use super::records::{StreamsGroupMetadata, StreamsRecord};
use super::tasks::AssignedTasks;
use crate::group::deferred::DeferredEvent;
use crate::group::env::Env;
use crate::group::records::Record;
use crate::group::rejections::not_of_type;
use crate::group::removal;
use crate::group::shard::Shard;
use crate::group::write::WriteOutcome;

/// The backoff before retrying a member removal whose write failed, in milliseconds.
const RETRY_MS: i32 = 500;

impl Shard {
    /// Handles a heartbeat with a leave epoch.
    pub(super) fn streams_leave(
        &mut self,
        env: &mut Env<'_, '_>,
        heartbeat: &StreamsHeartbeat,
    ) -> Result<(), Rejection> {
        let exists = self.groups.contains(&heartbeat.group);
        let Some(group) = self.groups.streams_mut(&heartbeat.group) else {
            return Err(not_of_type(&heartbeat.group, "streams", exists));
        };
        if heartbeat.shutdown {
            group.transient.shutdown.get_or_insert_with(|| heartbeat.member.clone());
        }
        let member = match &heartbeat.instance_id {
            None => group.require_member(&heartbeat.member)?,
            Some(instance) => group.require_static(&heartbeat.member, instance)?,
        };
        let response = StreamsGroupHeartbeatResponse::default()
            .with_member_id(heartbeat.member.clone())
            .with_member_epoch(heartbeat.epoch)
            .with_status(Some(Vec::new()));
        let deferred = DeferredEvent::StreamsHeartbeat {
            to: heartbeat.to,
            response: Box::new(response),
            group: heartbeat.group.clone(),
            missing_topics: Vec::new(),
        };
        if heartbeat.instance_id.is_some() && heartbeat.epoch == LEAVE_GROUP_STATIC_MEMBER_EPOCH {
            // The member will rejoin, so it keeps its tasks until its session expires.
            let mut leaving = member.clone();
            leaving.epoch = LEAVE_GROUP_STATIC_MEMBER_EPOCH;
            leaving.revoking = AssignedTasks::default();
            leaving.assigned.active.values_mut().for_each(|epoch| *epoch = 0);
            let records = vec![group.record(StreamsRecord::current(&leaving))];
            let _ =
                self.write_modern(env, &heartbeat.group, records, deferred, "static member left temporarily");
        } else {
            let _ = self.fence_streams_member(
                env,
                &heartbeat.group,
                &heartbeat.member,
                deferred,
                RemovalCause::Left,
            );
        }
        Ok(())
    }

    /// Removes a member and releases its tasks for reassignment.
    fn fence_streams_member(
        &mut self,
        env: &mut Env<'_, '_>,
        id: &StrBytes,
        member: &StrBytes,
        deferred: DeferredEvent,
        cause: RemovalCause,
    ) -> WriteOutcome {
        let Some((group, reason)) = self.groups.streams(id).zip(self.removal_reason(env, id, member, cause))
        else {
            self.after_writes(env, deferred);
            return WriteOutcome::Nothing;
        };
        let tombstones = StreamsRecord::remove_member(member).into_iter();
        let mut records: Vec<Record> = tombstones.map(|record| group.record(record)).collect();
        let epoch = group.metadata.epoch.saturating_add(1);
        records.push(
            group
                .record(StreamsRecord::Epoch(Some(StreamsGroupMetadata { epoch, ..group.metadata.clone() }))),
        );
        if group.members().len() == 1 {
            // The group is now empty. Advance the target epoch, so that the next member does not
            // have to wait.
            records.push(group.record(StreamsRecord::Target(Some((epoch, 0)))));
        }
        let write_outcome = self.write_modern(env, id, records, deferred, cause);
        if write_outcome == WriteOutcome::Appended {
            removal::report(env.ctx, id, member, reason);
            self.cancel_member_timers(env, id, member);
        }
        write_outcome
    }

    /// Fences a member after a timeout. Returns `true` if the group is a streams group, whether or
    /// not it has the member.
    pub(crate) fn fence_timed_out_streams(
        &mut self,
        env: &mut Env<'_, '_>,
        id: &StrBytes,
        member: &StrBytes,
        cause: RemovalCause,
    ) -> bool {
        if self.groups.streams(id).is_none() {
            return false;
        }
        if let WriteOutcome::Failed(_) =
            self.fence_streams_member(env, id, member, DeferredEvent::Noop, cause)
        {
            self.set_member_session(env, id, member, RETRY_MS);
        }
        true
    }

    /// Bumps the group epoch without any other change. Returns `true` if the group is a streams
    /// group.
    pub(crate) fn bump_streams_epoch(
        &mut self,
        env: &mut Env<'_, '_>,
        id: &StrBytes,
        cause: &'static str,
    ) -> bool {
        let Some(group) = self.groups.streams(id) else { return false };
        let metadata =
            StreamsGroupMetadata { epoch: group.metadata.epoch.saturating_add(1), ..group.metadata.clone() };
        let records = vec![group.record(StreamsRecord::Epoch(Some(metadata)))];
        let _ = self.write_modern(env, id, records, DeferredEvent::Noop, cause);
        true
    }

    /// Whether a member still has tasks to revoke.
    pub(crate) fn has_unrevoked_tasks(&self, id: &StrBytes, member: &StrBytes) -> bool {
        let member = self.groups.streams(id).and_then(|group| group.member(member));
        member.is_some_and(|member| member.state == StreamsMemberState::UnrevokedTasks)
    }

    /// Starts or restarts a member's session timer.
    pub(super) fn set_streams_session(&self, env: &mut Env<'_, '_>, group: &StrBytes, member: &StrBytes) {
        let timeout_ms =
            env.group_config_or(group, STREAMS_SESSION_TIMEOUT_MS, env.config.streams.session_timeout_ms);
        self.set_member_session(env, group, member, timeout_ms);
    }
}
