//! The timers of a classic group and its members.

use klamm_wire::StrBytes;

use crate::group::env::Env;
use crate::group::shard::Shard;
use crate::group::timer::GroupTimer;

impl Shard {
    /// Starts or restarts the session timer of a member or pending member.
    pub(crate) fn restart_session(
        &self,
        env: &mut Env<'_, '_>,
        group: &StrBytes,
        member: &StrBytes,
        timeout_ms: i32,
    ) {
        // The timer must hold the group's own copies of the ids, not slices of a request.
        let Some(group) = self.groups.classic(group) else { return };
        let Some(member) = group.stored_member_id(member) else { return };
        let timer = GroupTimer::Session {
            partition: self.partition,
            group: group.id().clone(),
            member: member.clone(),
        };
        env.set_timer(timer, timeout_ms);
    }

    /// Cancels a member's session timer.
    pub(crate) fn cancel_session(&self, env: &mut Env<'_, '_>, group: &StrBytes, member: &StrBytes) {
        env.cancel_timer(GroupTimer::Session {
            partition: self.partition,
            group: group.clone(),
            member: member.clone(),
        });
    }

    /// Returns the timer key for a group's join phase.
    pub(crate) fn join_timer(&self, group: &StrBytes) -> GroupTimer {
        GroupTimer::Join { partition: self.partition, group: group.clone() }
    }

    /// Returns the timer key for a group's sync phase.
    pub(crate) fn sync_timer(&self, group: &StrBytes) -> GroupTimer {
        GroupTimer::Sync { partition: self.partition, group: group.clone() }
    }
}
