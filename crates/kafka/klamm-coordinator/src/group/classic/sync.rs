//! SyncGroup and Heartbeat handling for classic groups (Kafka's
//! `GroupMetadataManager.classicGroupSync*`, `classicGroupHeartbeat*`).

use bytes::Bytes;
use klamm_common::{Rejection, RequestContext, WaitReason};
use klamm_sorted::SortedMap;
use klamm_wire::StrBytes;
use klamm_wire::messages::{HeartbeatRequest, SyncGroupRequest, SyncGroupResponse};

use super::group::ClassicGroup;
use super::member::ParkedRequest;
use super::state::ClassicState;
use super::trace::trace_state;
use crate::group::GroupTimer;
use crate::group::deferred::DeferredEvent;
use crate::group::env::Env;
use crate::group::records::{GroupValue, Record};
use crate::group::shard::Shard;
use crate::group::{rejections, reply};
use crate::owned::to_owned_bytes;

impl Shard {
    /// Handles a SyncGroup. The leader's request carries the assignments of all members.
    pub(crate) fn sync(&mut self, env: &mut Env<'_, '_>, rc: &RequestContext, request: SyncGroupRequest) {
        if self.groups.consumer(&request.group_id.0).is_some() {
            return self.sync_consumer_group(env, rc, &request);
        }
        let requester = ParkedRequest { to: rc.reply_to, version: rc.api_version };
        let Some(group) = self.groups.classic_mut(&request.group_id.0) else {
            let rejection = rejections::unknown_member(&request.group_id, &request.member_id);
            return reply::sync_error(env.ctx, requester, &rejection);
        };
        let id = group.id().clone();
        if let Err(rejection) = validate_sync(group, &request) {
            return reply::sync_error(env.ctx, requester, &rejection);
        }
        if matches!(group.state(), ClassicState::CompletingRebalance | ClassicState::Stable)
            && group.mark_synced(&request.member_id)
        {
            env.cancel_timer(GroupTimer::Sync { partition: self.partition, group: id.clone() });
        }
        match group.state() {
            ClassicState::CompletingRebalance => {
                let is_leader = group.is_leader(&request.member_id);
                let superseded =
                    group.member_mut(&request.member_id).and_then(|m| m.syncing.replace(requester));
                if let Some(parked) = superseded {
                    let cause = "superseded by a newer request";
                    reply::drop_request(env.ctx, parked, "SyncGroup", &id, &request.member_id, cause);
                }
                env.ctx.wait(WaitReason::Rebalance { group: id.clone() });
                if is_leader {
                    self.store_assignment(env, &id, request);
                }
            }
            ClassicState::Stable => {
                let assignment =
                    group.member(&request.member_id).map(|m| m.assignment.clone()).unwrap_or_default();
                reply::sync(env.ctx, requester, assignment_response(group, assignment));
            }
            ClassicState::PreparingRebalance | ClassicState::Empty | ClassicState::Dead => {
                reply::sync_error(env.ctx, requester, &rejections::rebalancing(&id));
            }
        }
    }

    /// Writes the leader's assignment to the log. The members receive it once it is committed.
    fn store_assignment(&mut self, env: &mut Env<'_, '_>, id: &StrBytes, request: SyncGroupRequest) {
        let Some(group) = self.groups.classic(id) else { return };
        let assignments: SortedMap<StrBytes, Bytes> =
            request.assignments.into_iter().map(|a| (a.member_id, to_owned_bytes(&a.assignment))).collect();
        let generation = group.generation();
        let value = GroupValue::from_group(group, |m| assignments.get(&m.id).cloned().unwrap_or_default());
        let record = Record::Group { group: id.clone(), value: Some(value) };
        let deferred = DeferredEvent::Sync { group: id.clone(), generation, assignments };
        let _ = self.write(env, vec![record], false, deferred);
    }

    /// Transitions the group to `Stable` once the assignment is committed. If the write failed,
    /// starts a new rebalance.
    pub(crate) fn complete_sync(
        &mut self,
        env: &mut Env<'_, '_>,
        id: &StrBytes,
        generation: i32,
        assignments: &SortedMap<StrBytes, Bytes>,
        error: Option<&Rejection>,
    ) {
        let Some(group) = self.groups.classic_mut(id) else { return };
        // The assignment is stale if another rebalance has started in the meantime.
        if !group.is(ClassicState::CompletingRebalance) || group.generation() != generation {
            return;
        }
        if let Some(error) = error {
            self.fail_sync(env, id, error);
            let _ = self.maybe_prepare_rebalance_or_complete_join(env, id, "assignment could not be stored");
            return;
        }
        for member in group.members_mut() {
            member.assignment = assignments.get(&member.id).cloned().unwrap_or_default();
        }
        let from = group.state();
        group.transition_to(ClassicState::Stable, env.wall_ms());
        trace_state(env.ctx, group, from, "assignment stored");
        self.send_sync_responses(env, id, None);
    }

    /// Clears the assignments and fails all parked SyncGroup requests.
    pub(crate) fn fail_sync(&mut self, env: &mut Env<'_, '_>, id: &StrBytes, error: &Rejection) {
        let Some(group) = self.groups.classic_mut(id) else { return };
        for member in group.members_mut() {
            member.assignment = Bytes::new();
        }
        self.send_sync_responses(env, id, Some(error));
    }

    fn send_sync_responses(&mut self, env: &mut Env<'_, '_>, id: &StrBytes, error: Option<&Rejection>) {
        let Some(group) = self.groups.classic_mut(id) else { return };
        let waiting: Vec<(StrBytes, i32, Bytes, ParkedRequest)> = group
            .members_mut()
            .filter_map(|m| {
                let parked = m.syncing.take()?;
                Some((m.id.clone(), m.session_timeout_ms, m.assignment.clone(), parked))
            })
            .collect();
        for (member, session_timeout_ms, assignment, parked) in waiting {
            match (error, self.groups.classic(id)) {
                (None, Some(group)) => reply::sync(env.ctx, parked, assignment_response(group, assignment)),
                (Some(error), _) => reply::sync_error(env.ctx, parked, error),
                (None, None) => reply::sync_error(env.ctx, parked, &rejections::unknown_member(id, &member)),
            }
            // Restart the session: a timeout that fired while the request was parked was ignored.
            self.restart_session(env, id, &member, session_timeout_ms);
        }
    }

    /// Handles a Heartbeat.
    pub(crate) fn heartbeat(
        &mut self,
        env: &mut Env<'_, '_>,
        rc: &RequestContext,
        request: &HeartbeatRequest,
    ) {
        let id = &request.group_id.0;
        if self.groups.consumer(id).is_some() {
            return self.heartbeat_consumer_group(env, rc, request);
        }
        match self.validate_heartbeat(request) {
            Ok((session_timeout_ms, rebalancing)) => {
                self.restart_session(env, id, &request.member_id, session_timeout_ms);
                self.after_writes(env, DeferredEvent::Heartbeat { to: rc.reply_to, rebalancing });
            }
            Err(rejection) => reply::heartbeat(env.ctx, rc.reply_to, Some(&rejection)),
        }
    }

    /// Returns the member's session timeout, and `REBALANCE_IN_PROGRESS` if it must rejoin.
    fn validate_heartbeat(&self, request: &HeartbeatRequest) -> Result<(i32, Option<Rejection>), Rejection> {
        let id = &request.group_id.0;
        let unknown = || rejections::unknown_member(id, &request.member_id);
        let group = self.groups.classic(id).ok_or_else(unknown)?;
        if group.is(ClassicState::Dead) {
            return Err(rejections::dead_group(id));
        }
        group.validate_member(&request.member_id, request.group_instance_id.as_ref())?;
        group.validate_generation(request.generation_id)?;
        let member = group.member(&request.member_id).ok_or_else(unknown)?;
        let rebalancing = match group.state() {
            ClassicState::PreparingRebalance => Some(rejections::rebalancing(id)),
            // A consumer starts sending heartbeats as soon as it receives its JoinGroup response.
            ClassicState::CompletingRebalance | ClassicState::Stable => None,
            ClassicState::Empty | ClassicState::Dead => return Err(unknown()),
        };
        Ok((member.session_timeout_ms, rebalancing))
    }
}

fn validate_sync(group: &ClassicGroup, request: &SyncGroupRequest) -> Result<(), Rejection> {
    match group.state() {
        ClassicState::Dead => return Err(rejections::dead_group(group.id())),
        ClassicState::Empty => return Err(rejections::unknown_member(group.id(), &request.member_id)),
        _ => {}
    }
    group.validate_member(&request.member_id, request.group_instance_id.as_ref())?;
    group.validate_generation(request.generation_id)?;
    let protocol_type = group.protocol_type().map(StrBytes::as_str);
    validate_sync_protocol(request, protocol_type, group.protocol_name().map(StrBytes::as_str))
}

/// Validates the protocol type and name of a SyncGroup, if it includes them (KIP-559).
pub(crate) fn validate_sync_protocol(
    request: &SyncGroupRequest,
    protocol_type: Option<&str>,
    protocol_name: Option<&str>,
) -> Result<(), Rejection> {
    let fields = [
        ("protocol type", request.protocol_type.as_deref(), protocol_type),
        ("protocol", request.protocol_name.as_deref(), protocol_name),
    ];
    for (field, requested, expected) in fields {
        if let (Some(requested), Some(expected)) = (requested, expected)
            && requested != expected
        {
            return Err(rejections::other_protocol(&request.group_id, field, requested, expected));
        }
    }
    Ok(())
}

fn assignment_response(group: &ClassicGroup, assignment: Bytes) -> SyncGroupResponse {
    SyncGroupResponse::default()
        .with_protocol_type(group.protocol_type().cloned())
        .with_protocol_name(group.protocol_name().cloned())
        .with_assignment(assignment)
}
