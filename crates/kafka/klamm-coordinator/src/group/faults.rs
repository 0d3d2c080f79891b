//! Fault injection for groups: forces a rebalance or expires a member.

use klamm_common::Ctx;
use klamm_common::trace::cause::RemovalCause;
use klamm_wire::StrBytes;

use super::GroupCoordinator;
use crate::host::Host;

impl GroupCoordinator {
    /// Forces a rebalance of a non-empty group, as if a member had changed its subscription. For a
    /// consumer or streams group this bumps the group epoch, so that the next heartbeat recomputes
    /// the target assignment.
    pub fn force_rebalance(&mut self, host: &mut dyn Host, ctx: &mut Ctx<'_>, group: &StrBytes) {
        if let Ok((shard, mut env)) = self.shard_of(host, ctx, group)
            && !shard.bump_epoch(&mut env, group, "forced by a fault")
            && !shard.bump_streams_epoch(&mut env, group, "forced by a fault")
        {
            let _ = shard.maybe_prepare_rebalance_or_complete_join(&mut env, group, "forced by a fault");
        }
    }

    /// Expires a member's session immediately.
    pub fn expire_member(
        &mut self,
        host: &mut dyn Host,
        ctx: &mut Ctx<'_>,
        group: &StrBytes,
        member: &StrBytes,
        cause: RemovalCause,
    ) {
        if let Ok((shard, mut env)) = self.shard_of(host, ctx, group)
            && !shard.fence_timed_out(&mut env, group, member, cause)
        {
            shard.expire_member(&mut env, group, member, cause);
        }
    }
}
