//! The rebalance of a classic group up to the JoinGroup responses, and member removal (Kafka's
//! `GroupMetadataManager.prepareRebalance`, `completeClassicGroupJoin` and their callers).

use klamm_common::trace::cause::RemovalCause;
use klamm_sorted::SortedMap;
use klamm_wire::StrBytes;
use klamm_wire::messages::JoinGroupResponse;

use super::group::InitialDelay;
use super::state::ClassicState;
use super::trace::{trace_removed, trace_state};
use crate::group::deferred::DeferredEvent;
use crate::group::env::Env;
use crate::group::records::{GroupValue, Record};
use crate::group::shard::Shard;
use crate::group::write::WriteOutcome;
use crate::group::{rejections, removal, reply};

/// The minimum delay before the join phase is checked again when no member has rejoined, in
/// milliseconds.
const MIN_RETRY_MS: i32 = 100;

impl Shard {
    /// Starts a rebalance if the state allows it. Otherwise completes the join phase if all members
    /// have joined.
    pub(crate) fn maybe_prepare_rebalance_or_complete_join(
        &mut self,
        env: &mut Env<'_, '_>,
        id: &StrBytes,
        cause: &'static str,
    ) -> WriteOutcome {
        let Some(group) = self.groups.classic(id) else { return WriteOutcome::Nothing };
        if group.state().can_transition_to(ClassicState::PreparingRebalance) {
            self.prepare_rebalance(env, id, cause)
        } else {
            self.maybe_complete_join(env, id)
        }
    }

    /// Completes the join phase if all members have joined. The initial rebalance is excluded: it
    /// always waits for its delay.
    pub(crate) fn maybe_complete_join(&mut self, env: &mut Env<'_, '_>, id: &StrBytes) -> WriteOutcome {
        let Some(group) = self.groups.classic(id) else { return WriteOutcome::Nothing };
        let complete = group.is(ClassicState::PreparingRebalance)
            && group.previous_state() != ClassicState::Empty
            && group.has_all_members_joined();
        if complete { self.complete_join(env, id) } else { WriteOutcome::Nothing }
    }

    /// Starts a rebalance, which requires all members to rejoin.
    pub(crate) fn prepare_rebalance(
        &mut self,
        env: &mut Env<'_, '_>,
        id: &StrBytes,
        cause: &'static str,
    ) -> WriteOutcome {
        let (join_timer, sync_timer) = (self.join_timer(id), self.sync_timer(id));
        let Some(group) = self.groups.classic_mut(id) else { return WriteOutcome::Nothing };
        let from = group.state();
        group.clear_pending_sync();
        env.cancel_timer(sync_timer);
        if from == ClassicState::CompletingRebalance {
            self.fail_sync(env, id, &rejections::rebalancing(id));
        }
        let Some(group) = self.groups.classic_mut(id) else { return WriteOutcome::Nothing };
        group.transition_to(ClassicState::PreparingRebalance, env.wall_ms());
        trace_state(env.ctx, group, from, cause);
        group.phase_timeout_ms = group.rebalance_timeout_ms();
        if from != ClassicState::Empty {
            if group.has_all_members_joined() {
                return self.complete_join(env, id);
            }
            env.set_timer(join_timer, group.phase_timeout_ms);
            return WriteOutcome::Nothing;
        }
        // The group is new: wait for more members to join.
        let delay_ms = env.config.initial_rebalance_delay_ms;
        let remaining_ms = (group.rebalance_timeout_ms() - delay_ms).max(0);
        group.initial_delay = Some(InitialDelay { delay_ms, remaining_ms });
        group.new_member_added = false;
        if delay_ms > 0 {
            env.set_timer(join_timer, delay_ms);
        }
        WriteOutcome::Nothing
    }

    /// Completes an initial rebalance with zero delay, right after the JoinGroup that started it
    /// has been handled.
    pub(crate) fn complete_undelayed_join(&mut self, env: &mut Env<'_, '_>, id: &StrBytes) {
        let Some(group) = self.groups.classic(id) else { return };
        let undelayed = group.initial_delay.is_some_and(|delay| delay.delay_ms == 0);
        if undelayed && group.is(ClassicState::PreparingRebalance) {
            let _ = self.complete_join(env, id);
        }
    }

    /// Handles the join phase timeout. An initial rebalance is extended, up to the rebalance
    /// timeout, if more members joined during the delay.
    pub(crate) fn on_join_timeout(&mut self, env: &mut Env<'_, '_>, id: &StrBytes) {
        let timer = self.join_timer(id);
        let Some(group) = self.groups.classic_mut(id) else { return };
        if !group.is(ClassicState::PreparingRebalance) {
            return;
        }
        if let Some(InitialDelay { delay_ms, remaining_ms }) = group.initial_delay
            && group.new_member_added
            && remaining_ms != 0
        {
            group.new_member_added = false;
            let next_delay_ms = env.config.initial_rebalance_delay_ms.min(remaining_ms);
            let next_remaining_ms = (remaining_ms - delay_ms).max(0);
            group.initial_delay =
                Some(InitialDelay { delay_ms: next_delay_ms, remaining_ms: next_remaining_ms });
            return env.set_timer(timer, next_delay_ms);
        }
        let _ = self.complete_join(env, id);
    }

    /// Completes the join phase: removes dynamic members that did not rejoin and starts the next
    /// generation with the rest.
    fn complete_join(&mut self, env: &mut Env<'_, '_>, id: &StrBytes) -> WriteOutcome {
        let timer = self.join_timer(id);
        env.cancel_timer(timer.clone());
        let Some(group) = self.groups.classic_mut(id) else { return WriteOutcome::Nothing };
        group.initial_delay = None;
        let timeout_ms = group.phase_timeout_ms;
        let removed_members = group.remove_where(|member| member.joining.is_none() && !member.is_static());
        for member in &removed_members {
            trace_removed(env.ctx, id, &member.id, RemovalCause::JoinTimeout);
            removal::report(env.ctx, id, &member.id, removal::missed_rebalance("join again", timeout_ms));
            self.cancel_session(env, id, &member.id);
        }
        let Some(group) = self.groups.classic_mut(id) else { return WriteOutcome::Nothing };
        if !group.elect_joined_leader() && group.members().len() > 0 {
            // Only static members are left and none has rejoined, so wait for their sessions to
            // expire. Enforce a minimum delay: a client's rebalance timeout of 0 would make the
            // broker busy-loop.
            let timeout_ms = group.rebalance_timeout_ms().max(MIN_RETRY_MS);
            env.set_timer(timer, timeout_ms);
            return WriteOutcome::Nothing;
        }
        let from = group.state();
        group.init_next_generation(env.wall_ms());
        trace_state(env.ctx, group, from, "join phase complete");
        if group.is(ClassicState::Empty) {
            let value = Some(GroupValue::from_group(group, |_| bytes::Bytes::new()));
            let record = Record::Group { group: id.clone(), value };
            // If the write fails, a failover restores the old generation, whose members then time
            // out.
            return self.write(env, vec![record], false, DeferredEvent::Noop);
        }
        self.send_join_responses(env, id);
        WriteOutcome::Nothing
    }

    fn send_join_responses(&mut self, env: &mut Env<'_, '_>, id: &StrBytes) {
        let sync_timer = self.sync_timer(id);
        let Some(group) = self.groups.classic_mut(id) else { return };
        group.expect_sync_from_all();
        let rebalance_timeout_ms = group.rebalance_timeout_ms();
        group.phase_timeout_ms = rebalance_timeout_ms;
        let common = reply::join_response(group, &StrBytes::default(), false);
        // Built once, for the leader. The other members get an empty list.
        let mut members = reply::members(group);
        let leader = group.leader().cloned().unwrap_or_default();
        let sessions: Vec<(StrBytes, i32)> =
            group.members().map(|m| (m.id.clone(), m.session_timeout_ms)).collect();
        for (member, session_timeout_ms) in sessions {
            let Some(group) = self.groups.classic_mut(id) else { return };
            if let Some(state) = group.member_mut(&member) {
                state.is_new = false;
            }
            if let Some(parked) = group.take_joining(&member) {
                let mut response: JoinGroupResponse = common.clone().with_member_id(member.clone());
                if member == leader {
                    response.members = std::mem::take(&mut members);
                }
                reply::join(env.ctx, parked, response);
            }
            self.restart_session(env, id, &member, session_timeout_ms);
        }
        env.set_timer(sync_timer, rebalance_timeout_ms);
    }

    /// Handles the sync phase timeout by removing the members that sent no SyncGroup.
    pub(crate) fn on_sync_timeout(&mut self, env: &mut Env<'_, '_>, id: &StrBytes) {
        let Some(group) = self.groups.classic_mut(id) else { return };
        let expects_sync = matches!(group.state(), ClassicState::CompletingRebalance | ClassicState::Stable);
        if !expects_sync || group.all_synced() {
            return;
        }
        let unsynced = group.take_pending_sync();
        let reason = removal::missed_rebalance("send SyncGroup", group.phase_timeout_ms);
        let removed_members = group.remove_where(|member| unsynced.contains(&member.id));
        for member in removed_members {
            trace_removed(env.ctx, id, &member.id, RemovalCause::SyncTimeout);
            removal::report(env.ctx, id, &member.id, &reason);
            if let Some(parked) = member.joining {
                reply::join_error(
                    env.ctx,
                    parked,
                    StrBytes::default(),
                    &rejections::unknown_member(id, &member.id),
                );
            }
            self.cancel_session(env, id, &member.id);
        }
        let _ = self.prepare_rebalance(env, id, "members did not sync in time");
    }

    /// Handles the session timeout of a member, or of a pending member that never joined with its
    /// assigned id.
    pub(crate) fn on_session_timeout(&mut self, env: &mut Env<'_, '_>, id: &StrBytes, member: &StrBytes) {
        let Some(group) = self.groups.classic_mut(id) else { return };
        if group.is_pending_member(member) {
            group.remove(member);
            trace_removed(env.ctx, id, member, RemovalCause::PendingIdExpired);
            let reason = "it did not join with its assigned member id within its session.timeout.ms";
            removal::report(env.ctx, id, member, reason);
            if group.is(ClassicState::PreparingRebalance) && group.has_all_members_joined() {
                let _ = self.complete_join(env, id);
            }
            return;
        }
        if group.member(member).is_none_or(super::member::Member::has_satisfied_heartbeat) {
            return;
        }
        self.expire_member(env, id, member, RemovalCause::SessionExpired);
    }

    /// Removes a member whose session has expired.
    pub(crate) fn expire_member(
        &mut self,
        env: &mut Env<'_, '_>,
        id: &StrBytes,
        member: &StrBytes,
        cause: RemovalCause,
    ) {
        if let Some(reason) = self.removal_reason(env, id, member, cause) {
            removal::report(env.ctx, id, member, reason);
        }
        self.remove_members(env, id, &SortedMap::from([(member.clone(), cause)]));
        let Some(group) = self.groups.classic(id) else { return };
        let _ = match group.state() {
            ClassicState::Stable | ClassicState::CompletingRebalance => {
                self.maybe_prepare_rebalance_or_complete_join(env, id, "a member's session expired")
            }
            ClassicState::PreparingRebalance if group.has_all_members_joined() => self.complete_join(env, id),
            _ => WriteOutcome::Nothing,
        };
    }

    /// Removes members, each with its cause, and fails their parked JoinGroup requests. A client
    /// that is still alive then rejoins.
    pub(crate) fn remove_members(
        &mut self,
        env: &mut Env<'_, '_>,
        id: &StrBytes,
        leaving: &SortedMap<StrBytes, RemovalCause>,
    ) {
        let Some(group) = self.groups.classic_mut(id) else { return };
        if leaving.is_empty() {
            return;
        }
        for removed in group.remove_where(|member| leaving.contains_key(&member.id)) {
            if let Some(cause) = leaving.get(&removed.id) {
                trace_removed(env.ctx, id, &removed.id, *cause);
            }
            if let Some(parked) = removed.joining {
                reply::join_error(
                    env.ctx,
                    parked,
                    StrBytes::default(),
                    &rejections::unknown_member(id, &removed.id),
                );
            }
            if let Some(parked) = removed.syncing {
                reply::drop_request(env.ctx, parked, "SyncGroup", id, &removed.id, "the member was removed");
            }
            self.cancel_session(env, id, &removed.id);
        }
    }
}
