//! JoinGroup handling for classic groups (Kafka's `GroupMetadataManager.classicGroupJoin*`).

use klamm_common::{GroupEvent, LegacyBehavior, Rejection, RequestContext, WaitReason};
use klamm_sorted::SortedSet;
use klamm_wire::messages::JoinGroupRequest;
use klamm_wire::{ErrorCode, StrBytes};

use super::group::ClassicGroup;
use super::member::{Member, ParkedRequest, Protocol};
use super::state::ClassicState;
use super::trace::trace_state;
use crate::group::config::NEW_MEMBER_JOIN_TIMEOUT_MS;
use crate::group::deferred::{DeferredEvent, StaticJoin};
use crate::group::env::Env;
use crate::group::groups::Group;
use crate::group::records::{GroupValue, Record};
use crate::group::shard::Shard;
use crate::group::write::{WriteFailure, WriteOutcome};
use crate::group::{rejections, removal, reply};
use crate::owned::{to_owned_bytes, to_owned_str};

/// A JoinGroup request in the coordinator's internal form.
#[derive(Debug, Clone)]
pub(crate) struct JoinParams {
    pub(crate) requester: ParkedRequest,
    pub(crate) group: StrBytes,
    pub(crate) member: StrBytes,
    pub(crate) instance_id: Option<StrBytes>,
    pub(crate) client_id: StrBytes,
    pub(crate) client_host: StrBytes,
    pub(crate) protocol_type: StrBytes,
    pub(crate) protocols: Vec<Protocol>,
    pub(crate) rebalance_timeout_ms: i32,
    pub(crate) session_timeout_ms: i32,
}

impl JoinParams {
    /// Converts a request, copying the fields that may be stored. In version 0 the session timeout
    /// is also the rebalance timeout.
    pub(crate) fn new(rc: &RequestContext, request: JoinGroupRequest) -> Self {
        let mut names = SortedSet::new();
        let mut protocols: Vec<Protocol> = Vec::with_capacity(request.protocols.len());
        for protocol in request.protocols {
            // Skip duplicate names, which would be counted twice in protocol selection.
            if names.insert(protocol.name.clone()) {
                protocols.push(Protocol {
                    name: to_owned_str(&protocol.name),
                    metadata: to_owned_bytes(&protocol.metadata),
                });
            }
        }
        let rebalance_timeout_ms =
            if rc.api_version == 0 { request.session_timeout_ms } else { request.rebalance_timeout_ms };
        Self {
            requester: ParkedRequest { to: rc.reply_to, version: rc.api_version },
            group: to_owned_str(&request.group_id),
            member: to_owned_str(&request.member_id),
            instance_id: request.group_instance_id.as_ref().map(to_owned_str),
            client_id: to_owned_str(&rc.client_id()),
            client_host: rc.client_host(),
            protocol_type: to_owned_str(&request.protocol_type),
            protocols,
            rebalance_timeout_ms,
            session_timeout_ms: request.session_timeout_ms,
        }
    }
}

impl Shard {
    /// Handles a JoinGroup from a new or existing member.
    pub(crate) fn join(&mut self, env: &mut Env<'_, '_>, join: JoinParams) {
        if self.groups.consumer(&join.group).is_some_and(|group| !group.is_empty()) {
            return self.join_consumer_group(env, join);
        }
        if let Some(group) = self.groups.group(&join.group).filter(|group| !group.accepts_classic_members()) {
            let (id, kind) = (group.id(), group.kind().name());
            let reason = format!("group {id} is a {kind} group, which a classic member cannot join");
            let rejection = Rejection::new(ErrorCode::InconsistentGroupProtocol, reason)
                .blocked_by(rejections::group_blocker(id));
            return reply::join_error(env.ctx, join.requester, StrBytes::default(), &rejection);
        }
        if !self.delete_empty_group_for_classic_join(env, &join) {
            return;
        }
        let is_new_group = !self.groups.contains(&join.group);
        if is_new_group && !join.member.is_empty() {
            let rejection = rejections::unknown_member(&join.group, &join.member);
            return reply::join_error(env.ctx, join.requester, join.member, &rejection);
        }
        let wall_ms = env.wall_ms();
        let id = join.group.clone();
        if is_new_group {
            self.groups.insert(Group::Classic(Box::new(ClassicGroup::new(id.clone(), wall_ms))));
        }
        let Some(group) = self.groups.classic_mut(&id) else { return };
        // A write for a static member replaces this reason, and a response ends it.
        env.ctx.wait(WaitReason::Rebalance { group: id.clone() });
        let write_outcome = if !accepts_joining_member(group, &join.member, env.config.max_size) {
            let rejection = rejections::group_full(&id, "group.max.size", env.config.max_size);
            let removed = group.remove(&join.member);
            if removed.is_some() {
                removal::report(env.ctx, &id, &join.member, rejection.reason());
            }
            if let Some(parked) = removed.and_then(|m| m.joining) {
                reply::join_error(env.ctx, parked, StrBytes::default(), &rejection);
            }
            reply::join_error(env.ctx, join.requester, StrBytes::default(), &rejection);
            WriteOutcome::Nothing
        } else if join.member.is_empty() {
            self.join_new_member(env, join)
        } else {
            self.join_existing_member(env, join)
        };
        let stores_new_group = env.host.legacy().on(LegacyBehavior::NewGroupCoordinator);
        if is_new_group && stores_new_group && write_outcome == WriteOutcome::Nothing {
            // Persist the new group, so that it survives a coordinator failover.
            if let Some(group) = self.groups.classic(&id) {
                let value = Some(GroupValue::empty(group));
                let record = Record::Group { group: id.clone(), value };
                let deferred = DeferredEvent::NewGroup { group: id.clone() };
                let _ = self.write(env, vec![record], false, deferred);
            }
        }
        self.complete_undelayed_join(env, &id);
    }

    /// Deletes an empty consumer or streams group so that a classic member can reuse its id
    /// (KIP-848 offline migration). Returns `false` if that fails, in which case an error response
    /// has been sent.
    fn delete_empty_group_for_classic_join(&mut self, env: &mut Env<'_, '_>, join: &JoinParams) -> bool {
        let Some(group @ (Group::Consumer(_) | Group::Streams(_))) = self.groups.group(&join.group) else {
            return true;
        };
        if !join.member.is_empty() {
            let rejection = rejections::unknown_member(&join.group, &join.member);
            reply::join_error(env.ctx, join.requester, join.member.clone(), &rejection);
            return false;
        }
        let records = group.tombstones();
        if let WriteOutcome::Failed(rejection) = self.write(env, records, true, DeferredEvent::Noop) {
            reply::join_error(env.ctx, join.requester, StrBytes::default(), &rejection);
            return false;
        }
        true
    }

    /// Removes a group that a JoinGroup created, because its first record could not be written.
    pub(crate) fn revert_new_group(&mut self, env: &mut Env<'_, '_>, id: &StrBytes, error: &Rejection) {
        let Some(Group::Classic(mut group)) = self.groups.remove(id) else { return };
        env.cancel_timer(self.join_timer(id));
        env.cancel_timer(self.sync_timer(id));
        let sessions: Vec<StrBytes> =
            group.members().map(|m| m.id.clone()).chain(group.pending_members().cloned()).collect();
        for member in &sessions {
            self.cancel_session(env, id, member);
            removal::report(env.ctx, id, member, error.reason());
        }
        for member in group.members_mut() {
            if let Some(parked) = member.joining.take() {
                reply::join_error(env.ctx, parked, StrBytes::default(), error);
            }
            if let Some(parked) = member.syncing.take() {
                reply::sync_error(env.ctx, parked, error);
            }
        }
        let from = group.state();
        group.transition_to(ClassicState::Dead, env.wall_ms());
        trace_state(env.ctx, &group, from, "its first record could not be written");
    }

    fn join_new_member(&mut self, env: &mut Env<'_, '_>, join: JoinParams) -> WriteOutcome {
        let Some(group) = self.groups.classic_mut(&join.group) else { return WriteOutcome::Nothing };
        if let Err(rejection) = group.validate_protocols(&join.protocol_type, &join.protocols) {
            reply::join_error(env.ctx, join.requester, StrBytes::default(), &rejection);
            return WriteOutcome::Nothing;
        }
        let prefix = join.instance_id.as_ref().unwrap_or(&join.client_id);
        let member = StrBytes::from(format!("{prefix}-{}", env.ctx.rng.uuid().hyphenated()));
        if let Some(instance_id) = join.instance_id.clone() {
            if let Some(existing) = group.static_member(&instance_id).cloned() {
                return self.join_replacing_static_member(env, join, &instance_id, &existing, &member);
            }
            return self.add_member(env, join, member);
        }
        if join.requester.version < 4 {
            return self.add_member(env, join, member);
        }
        // KIP-394: return the member id first, so that a lost JoinGroup response does not leave an
        // orphaned member in the group.
        group.add_pending_member(member.clone());
        self.restart_session(env, &join.group, &member, join.session_timeout_ms);
        let rejection = rejections::member_id_required(&join.group, &member);
        reply::join_error(env.ctx, join.requester, member, &rejection);
        WriteOutcome::Nothing
    }

    fn join_existing_member(&mut self, env: &mut Env<'_, '_>, join: JoinParams) -> WriteOutcome {
        let Some(group) = self.groups.classic(&join.group) else { return WriteOutcome::Nothing };
        let member_id = join.member.clone();
        if let Err(rejection) = group.validate_protocols(&join.protocol_type, &join.protocols) {
            reply::join_error(env.ctx, join.requester, member_id, &rejection);
            return WriteOutcome::Nothing;
        }
        if group.is_pending_member(&member_id) {
            if let Some(instance_id) = &join.instance_id {
                // Only dynamic members are assigned an id to rejoin with.
                let reason = format!(
                    "{member_id} is the id of a dynamic member of group {}, and the request has the \
                     group.instance.id {instance_id}",
                    join.group
                );
                let rejection = Rejection::new(ErrorCode::UnknownMemberId, reason);
                reply::join_error(env.ctx, join.requester, member_id, &rejection);
                return WriteOutcome::Nothing;
            }
            return self.add_member(env, join, member_id);
        }
        if let Err(rejection) = group.validate_member(&member_id, join.instance_id.as_ref()) {
            reply::join_error(env.ctx, join.requester, member_id, &rejection);
            return WriteOutcome::Nothing;
        }
        let unchanged = group.member(&member_id).is_some_and(|m| m.protocols == join.protocols);
        let is_leader = group.is_leader(&member_id);
        match group.state() {
            ClassicState::PreparingRebalance => self.update_member(env, join, "member rejoined"),
            ClassicState::CompletingRebalance if unchanged => {
                // The response to its first JoinGroup may have been lost.
                reply::join(env.ctx, join.requester, reply::join_response(group, &member_id, is_leader));
                WriteOutcome::Nothing
            }
            ClassicState::Stable if unchanged && !is_leader => {
                reply::join(env.ctx, join.requester, reply::join_response(group, &member_id, false));
                WriteOutcome::Nothing
            }
            ClassicState::Stable if is_leader => {
                // The leader's assignment may depend on external changes, such as new partitions.
                self.update_member(env, join, "leader rejoined")
            }
            ClassicState::CompletingRebalance | ClassicState::Stable => {
                self.update_member(env, join, "member changed its protocols")
            }
            ClassicState::Empty => {
                let rejection = rejections::unknown_member(&join.group, &member_id);
                reply::join_error(env.ctx, join.requester, member_id, &rejection);
                WriteOutcome::Nothing
            }
            ClassicState::Dead => {
                reply::join_error(env.ctx, join.requester, member_id, &rejections::dead_group(&join.group));
                WriteOutcome::Nothing
            }
        }
    }

    fn add_member(&mut self, env: &mut Env<'_, '_>, join: JoinParams, id: StrBytes) -> WriteOutcome {
        let Some(group) = self.groups.classic_mut(&join.group) else { return WriteOutcome::Nothing };
        if group.is(ClassicState::PreparingRebalance) && group.previous_state() == ClassicState::Empty {
            group.new_member_added = true;
        }
        let member = Member {
            id: id.clone(),
            instance_id: join.instance_id,
            client_id: join.client_id,
            client_host: join.client_host,
            rebalance_timeout_ms: join.rebalance_timeout_ms,
            session_timeout_ms: join.session_timeout_ms,
            protocols: join.protocols,
            assignment: bytes::Bytes::new(),
            joining: Some(join.requester),
            syncing: None,
            is_new: true,
        };
        group.join(member, join.protocol_type);
        if env.ctx.tracing() {
            env.ctx.trace(GroupEvent::MemberJoined { group: join.group.clone(), member: id.clone() });
        }
        self.restart_session(env, &join.group, &id, NEW_MEMBER_JOIN_TIMEOUT_MS);
        self.maybe_prepare_rebalance_or_complete_join(env, &join.group, "new member")
    }

    fn update_member(
        &mut self,
        env: &mut Env<'_, '_>,
        join: JoinParams,
        cause: &'static str,
    ) -> WriteOutcome {
        let Some(group) = self.groups.classic_mut(&join.group) else { return WriteOutcome::Nothing };
        let superseded = group.update_member(
            &join.member,
            join.protocols,
            join.rebalance_timeout_ms,
            join.session_timeout_ms,
            Some(join.requester),
        );
        if let Some(parked) = superseded {
            let cause = "superseded by a newer request";
            reply::drop_request(env.ctx, parked, "JoinGroup", &join.group, &join.member, cause);
        }
        self.maybe_prepare_rebalance_or_complete_join(env, &join.group, cause)
    }

    /// Handles a static member that rejoins without a member id, replacing the member that has its
    /// instance id.
    fn join_replacing_static_member(
        &mut self,
        env: &mut Env<'_, '_>,
        join: JoinParams,
        instance_id: &StrBytes,
        old_id: &StrBytes,
        new_id: &StrBytes,
    ) -> WriteOutcome {
        let Some(group) = self.groups.classic_mut(&join.group) else { return WriteOutcome::Nothing };
        let old_leader = group.leader().cloned();
        let (joining, syncing) = group.replace_static_member(instance_id, old_id, new_id);
        let (old_protocols, old_rebalance_timeout_ms, old_session_timeout_ms) = group
            .member(new_id)
            .map(|m| (m.protocols.clone(), m.rebalance_timeout_ms, m.session_timeout_ms))
            .unwrap_or_default();
        group.update_member(
            new_id,
            join.protocols,
            join.rebalance_timeout_ms,
            join.session_timeout_ms,
            Some(join.requester),
        );
        let state = group.state();
        let same_protocol = group.select_protocol().as_ref() == group.protocol_name();
        let record = (state == ClassicState::Stable && same_protocol)
            .then(|| GroupValue::from_group(group, |member| member.assignment.clone()));
        removal::report_replaced(env.ctx, &join.group, old_id, new_id);
        let fenced = || rejections::fenced_instance(&join.group, old_id, instance_id, new_id);
        if let Some(parked) = joining {
            reply::join_error(env.ctx, parked, old_id.clone(), &fenced());
        }
        if let Some(parked) = syncing {
            reply::sync_error(env.ctx, parked, &fenced());
        }
        if env.ctx.tracing() {
            env.ctx.trace(GroupEvent::MemberReplaced {
                group: join.group.clone(),
                instance: instance_id.clone(),
                from: old_id.clone(),
                to: new_id.clone(),
            });
        }
        self.cancel_session(env, &join.group, old_id);
        self.restart_session(env, &join.group, new_id, old_session_timeout_ms);
        match state {
            ClassicState::Stable => {
                let Some(value) = record else {
                    return self.maybe_prepare_rebalance_or_complete_join(
                        env,
                        &join.group,
                        "static member changed its protocols",
                    );
                };
                // No rebalance is needed: only persist the new member id.
                let deferred = StaticJoin {
                    group: join.group.clone(),
                    instance_id: instance_id.clone(),
                    old_id: old_id.clone(),
                    new_id: new_id.clone(),
                    old_protocols,
                    old_rebalance_timeout_ms,
                    old_session_timeout_ms,
                    old_leader,
                };
                let record = Record::Group { group: join.group, value: Some(value) };
                self.write(env, vec![record], false, DeferredEvent::StaticJoin(Box::new(deferred)))
            }
            // The leader may have received the old id, and would assign partitions to it.
            ClassicState::CompletingRebalance => {
                self.prepare_rebalance(env, &join.group, "static member rejoined")
            }
            ClassicState::PreparingRebalance | ClassicState::Empty | ClassicState::Dead => {
                self.maybe_complete_join(env, &join.group)
            }
        }
    }

    /// Completes a static member's rejoin once its new id is committed, or reverts it if the append
    /// failed.
    pub(crate) fn complete_static_join(
        &mut self,
        env: &mut Env<'_, '_>,
        join: StaticJoin,
        failure: Option<&WriteFailure>,
    ) {
        let StaticJoin { group: id, instance_id, old_id, new_id, .. } = join;
        let Some(group) = self.groups.classic_mut(&id) else { return };
        let Some(parked) = group.take_joining(&new_id) else { return };
        let is_leader = group.is_leader(&new_id);
        let Some(WriteFailure { rejection, in_log }) = failure else {
            let response = if parked.version >= 9 {
                // KIP-814: a returning leader receives the member list but must skip the
                // assignment.
                reply::join_response(group, &new_id, is_leader).with_skip_assignment(is_leader)
            } else {
                // An older client would compute an assignment if it were the leader, so send it the
                // old leader id.
                reply::join_response(group, &new_id, false).with_leader(join.old_leader.unwrap_or_default())
            };
            return reply::join(env.ctx, parked, response);
        };
        if *in_log {
            // The record is in the log, so keep the new id. The client retries and gets another
            // one.
            return reply::join_error(env.ctx, parked, StrBytes::default(), rejection);
        }
        group.update_member(
            &new_id,
            join.old_protocols,
            join.old_rebalance_timeout_ms,
            join.old_session_timeout_ms,
            None,
        );
        let (_, syncing) = group.replace_static_member(&instance_id, &new_id, &old_id);
        let response = reply::join_response(group, &StrBytes::default(), false)
            .with_leader(join.old_leader.unwrap_or_default())
            .with_error_code(env.ctx.reject(parked.to, rejection).code());
        removal::report(env.ctx, &id, &new_id, rejection.reason());
        self.cancel_session(env, &id, &new_id);
        self.restart_session(env, &id, &old_id, join.old_session_timeout_ms);
        if let Some(parked) = syncing {
            let fenced = rejections::fenced_instance(&id, &new_id, &instance_id, &old_id);
            reply::sync_error(env.ctx, parked, &fenced);
        }
        reply::join(env.ctx, parked, response);
    }
}

/// Whether the group has capacity for a member. During `PreparingRebalance` only members that have
/// rejoined count, so after `group.max.size` is lowered, the last members to rejoin are rejected.
fn accepts_joining_member(group: &ClassicGroup, member: &StrBytes, max_size: usize) -> bool {
    match group.state() {
        ClassicState::Empty | ClassicState::Dead => true,
        ClassicState::PreparingRebalance => {
            group.member(member).is_some_and(|m| m.joining.is_some()) || group.awaiting_join() < max_size
        }
        ClassicState::CompletingRebalance | ClassicState::Stable => {
            group.has_member(member) || group.members().len() < max_size
        }
    }
}
