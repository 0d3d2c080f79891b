//! The timers of consumer group members.

use klamm_wire::StrBytes;

use super::member::{ConsumerMember, MemberState};
use crate::group::GroupTimer;
use crate::group::env::Env;
use crate::group::shard::Shard;

impl Shard {
    /// Starts or restarts the session timer of a consumer, share or streams group member.
    pub(crate) fn set_member_session(
        &self,
        env: &mut Env<'_, '_>,
        group: &StrBytes,
        member: &StrBytes,
        timeout_ms: i32,
    ) {
        let (group, member) = (group.clone(), member.clone());
        env.set_timer(GroupTimer::Session { partition: self.partition, group, member }, timeout_ms);
    }

    /// Sets the rebalance timer if the member has partitions to revoke, and cancels it otherwise.
    /// Classic members use the JoinGroup timer instead.
    pub(super) fn set_rebalance_timer(
        &self,
        env: &mut Env<'_, '_>,
        group: &StrBytes,
        member: &ConsumerMember,
    ) {
        if member.is_classic() {
            return;
        }
        let timer = self.rebalance_timer(group, &member.id);
        if member.state == MemberState::UnrevokedPartitions {
            env.set_timer(timer, member.rebalance_timeout_ms);
        } else {
            env.cancel_timer(timer);
        }
    }

    /// Returns the timer key for a member's deadline to revoke partitions.
    pub(crate) fn rebalance_timer(&self, group: &StrBytes, member: &StrBytes) -> GroupTimer {
        GroupTimer::Rebalance { partition: self.partition, group: group.clone(), member: member.clone() }
    }

    /// Returns the timer key for a classic member's deadline to send its next JoinGroup.
    pub(super) fn member_join_timer(&self, group: &StrBytes, member: &StrBytes) -> GroupTimer {
        GroupTimer::MemberJoin { partition: self.partition, group: group.clone(), member: member.clone() }
    }

    /// Returns the timer key for a classic member's deadline to send its SyncGroup.
    pub(super) fn member_sync_timer(&self, group: &StrBytes, member: &StrBytes) -> GroupTimer {
        GroupTimer::MemberSync { partition: self.partition, group: group.clone(), member: member.clone() }
    }

    /// Cancels all timers of a member.
    pub(crate) fn cancel_member_timers(&self, env: &mut Env<'_, '_>, group: &StrBytes, member: &StrBytes) {
        self.cancel_session(env, group, member);
        env.cancel_timer(self.rebalance_timer(group, member));
        env.cancel_timer(self.member_join_timer(group, member));
        env.cancel_timer(self.member_sync_timer(group, member));
    }

    /// Starts the timers of all members. After loading, every member gets the group's session
    /// timeout, as in Kafka. That includes classic members until their next request.
    pub(crate) fn schedule_consumer_sessions(&self, env: &mut Env<'_, '_>, id: &StrBytes, loaded: bool) {
        let Some(group) = self.groups.consumer(id) else { return };
        let default_ms = env.consumer_session_timeout_ms(id);
        for member in group.members() {
            let classic = member.classic.as_ref().filter(|_| !loaded);
            let timeout_ms = classic.map_or(default_ms, |classic| classic.session_timeout_ms);
            self.set_member_session(env, id, &member.id, timeout_ms);
            if member.state == MemberState::UnrevokedPartitions {
                self.set_rebalance_timer(env, id, member);
            }
        }
    }
}
