//! Removes streams group members that leave, whose session expires, or that do not revoke tasks in
//! time (Kafka's `streamsGroupLeave`, `streamsGroupFenceMember`).

use klamm_node::config::group_resource::STREAMS_SESSION_TIMEOUT_MS;
use klamm_wire::StrBytes;
use klamm_wire::messages::StreamsGroupHeartbeatResponse;

use super::super::LEAVE_GROUP_STATIC_MEMBER_EPOCH;
use super::super::refusal::Refusal;
use super::beat::Beat;
use super::group::not_a_streams_group;
use super::member::TaskState;
use super::plan::require_static;
use super::records::{GroupEpoch, StreamsRecord};
use super::tasks::Held;
use crate::group::done::Done;
use crate::group::env::Env;
use crate::group::records::Record;
use crate::group::shard::Shard;
use crate::group::write::Wrote;

/// The backoff before retrying a member removal whose write failed, in milliseconds.
const RETRY_MS: i32 = 500;

impl Shard {
    /// Handles a heartbeat with a leave epoch.
    pub(super) fn streams_leave(&mut self, env: &mut Env<'_, '_>, beat: &Beat) -> Result<(), Refusal> {
        let exists = self.groups.contains(&beat.group);
        let Some(group) = self.groups.streams_mut(&beat.group) else {
            return Err(not_a_streams_group(&beat.group, exists));
        };
        if beat.shutdown {
            group.memory.shutdown.get_or_insert_with(|| beat.member.clone());
        }
        let member = match &beat.instance_id {
            None => group.require(&beat.member)?,
            Some(instance) => require_static(group, &beat.member, instance)?,
        };
        let response = StreamsGroupHeartbeatResponse::default()
            .with_member_id(beat.member.clone())
            .with_member_epoch(beat.epoch)
            .with_status(Some(Vec::new()));
        let done = Done::StreamsHeartbeat {
            to: beat.to,
            response: Box::new(response),
            group: beat.group.clone(),
            missing: Vec::new(),
        };
        if beat.instance_id.is_some() && beat.epoch == LEAVE_GROUP_STATIC_MEMBER_EPOCH {
            // The member will rejoin, so it keeps its tasks until its session expires.
            let mut leaving = member.clone();
            leaving.epoch = LEAVE_GROUP_STATIC_MEMBER_EPOCH;
            leaving.revoking = Held::default();
            leaving.assigned.active.values_mut().for_each(|epoch| *epoch = 0);
            let records = vec![group.record(StreamsRecord::current(&leaving))];
            let _ = self.write_consumer(env, &beat.group, records, done, "static member left for a while");
        } else {
            let _ = self.fence_streams_member(env, &beat.group, &beat.member, done, "left");
        }
        Ok(())
    }

    /// Removes a member and releases its tasks for reassignment.
    fn fence_streams_member(
        &mut self,
        env: &mut Env<'_, '_>,
        id: &StrBytes,
        member: &StrBytes,
        done: Done,
        cause: &'static str,
    ) -> Wrote {
        let Some(group) = self.groups.streams(id).filter(|group| group.member(member).is_some()) else {
            self.after_writes(env, done);
            return Wrote::Nothing;
        };
        let gone = StreamsRecord::remove_member(member).into_iter();
        let mut records: Vec<Record> = gone.map(|record| group.record(record)).collect();
        let epoch = group.at.epoch.saturating_add(1);
        records.push(group.record(StreamsRecord::Epoch(Some(GroupEpoch { epoch, ..group.at.clone() }))));
        if group.members().len() == 1 {
            // The group is now empty. Advance the target epoch, so that the next member does not
            // have to wait.
            records.push(group.record(StreamsRecord::Target(Some((epoch, 0)))));
        }
        let wrote = self.write_consumer(env, id, records, done, cause);
        if wrote == Wrote::Appended {
            self.cancel_member_timers(env, id, member);
        }
        wrote
    }

    /// Fences a member after a timeout. Returns `true` if the group is a streams group, whether or
    /// not it has the member.
    pub(crate) fn fence_silent_streams(
        &mut self,
        env: &mut Env<'_, '_>,
        id: &StrBytes,
        member: &StrBytes,
        cause: &'static str,
    ) -> bool {
        if self.groups.streams(id).is_none() {
            return false;
        }
        if let Wrote::Failed(_) = self.fence_streams_member(env, id, member, Done::Nothing, cause) {
            self.set_member_session(env, id, member, RETRY_MS);
        }
        true
    }

    /// Bumps the group epoch without any other change. Returns `true` if the group is a streams
    /// group.
    pub(crate) fn raise_streams_epoch(
        &mut self,
        env: &mut Env<'_, '_>,
        id: &StrBytes,
        cause: &'static str,
    ) -> bool {
        let Some(group) = self.groups.streams(id) else { return false };
        let at = GroupEpoch { epoch: group.at.epoch.saturating_add(1), ..group.at.clone() };
        let records = vec![group.record(StreamsRecord::Epoch(Some(at)))];
        let _ = self.write_consumer(env, id, records, Done::Nothing, cause);
        true
    }

    /// Whether a member still has tasks to revoke.
    pub(crate) fn is_slow_streams_member(&self, id: &StrBytes, member: &StrBytes) -> bool {
        let member = self.groups.streams(id).and_then(|group| group.member(member));
        member.is_some_and(|member| member.state == TaskState::UnrevokedTasks)
    }

    /// Starts or restarts a member's session timer.
    pub(super) fn set_streams_session(&self, env: &mut Env<'_, '_>, group: &StrBytes, member: &StrBytes) {
        let timeout_ms =
            env.of_group(group, STREAMS_SESSION_TIMEOUT_MS, env.config.streams.session_timeout_ms);
        self.set_member_session(env, group, member, timeout_ms);
    }
}
