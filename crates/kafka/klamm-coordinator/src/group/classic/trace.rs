//! Trace events for classic groups.

use klamm_common::trace::cause::RemovalCause;
use klamm_common::{Ctx, GroupEvent};
use klamm_wire::StrBytes;

use super::group::ClassicGroup;
use super::state::ClassicState;
use crate::group::env::Env;
use crate::group::shard::Shard;

impl Shard {
    /// Transitions a group to `next` and traces the transition.
    pub(crate) fn set_state(
        &self,
        env: &mut Env<'_, '_>,
        group: &mut ClassicGroup,
        next: ClassicState,
        cause: &'static str,
    ) {
        let from = group.state();
        group.transition_to(next, env.wall_ms());
        trace_state(env.ctx, group, from, cause);
    }
}

/// Traces a state transition.
pub(crate) fn trace_state(ctx: &mut Ctx<'_>, group: &ClassicGroup, from: ClassicState, cause: &'static str) {
    if ctx.tracing() {
        ctx.trace(GroupEvent::GroupState {
            group: group.id().clone(),
            from: from.name(),
            to: group.state().name(),
            generation: group.generation(),
            cause,
        });
    }
}

/// Traces the removal of a member.
pub(crate) fn trace_removed(ctx: &mut Ctx<'_>, group: &StrBytes, member: &StrBytes, cause: RemovalCause) {
    if ctx.tracing() {
        ctx.trace(GroupEvent::MemberRemoved { group: group.clone(), member: member.clone(), cause });
    }
}
