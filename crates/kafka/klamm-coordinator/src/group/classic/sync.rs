//! SyncGroup and Heartbeat handling for classic groups (Kafka's
//! `GroupMetadataManager.classicGroupSync*`, `classicGroupHeartbeat*`).

use bytes::Bytes;
use klamm_common::{RequestContext, WaitReason};
use klamm_sorted::SortedMap;
use klamm_wire::messages::{HeartbeatRequest, SyncGroupRequest, SyncGroupResponse};
use klamm_wire::{ErrorCode, StrBytes};

use super::group::ClassicGroup;
use super::member::ParkedRequest;
use super::state::ClassicState;
use super::trace::trace_state;
use crate::group::GroupTimer;
use crate::group::deferred::DeferredEvent;
use crate::group::env::Env;
use crate::group::records::{GroupValue, Record};
use crate::group::reply;
use crate::group::shard::Shard;
use crate::owned::to_owned_bytes;

impl Shard {
    /// Handles a SyncGroup. The leader's request carries the assignments of all members.
    pub(crate) fn sync(&mut self, env: &mut Env<'_, '_>, rc: &RequestContext, request: SyncGroupRequest) {
        if self.groups.consumer(&request.group_id.0).is_some() {
            return self.sync_consumer_group(env, rc, &request);
        }
        let requester = ParkedRequest { to: rc.reply_to, version: rc.api_version };
        let Some(group) = self.groups.classic_mut(&request.group_id.0) else {
            return reply::sync_error(env.ctx, requester, ErrorCode::UnknownMemberId);
        };
        let id = group.id().clone();
        if let Err(error) = validate_sync(group, &request) {
            return reply::sync_error(env.ctx, requester, error);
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
                reply::sync_error(env.ctx, requester, ErrorCode::RebalanceInProgress);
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
        error: Option<ErrorCode>,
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
    pub(crate) fn fail_sync(&mut self, env: &mut Env<'_, '_>, id: &StrBytes, error: ErrorCode) {
        let Some(group) = self.groups.classic_mut(id) else { return };
        for member in group.members_mut() {
            member.assignment = Bytes::new();
        }
        self.send_sync_responses(env, id, Some(error));
    }

    fn send_sync_responses(&mut self, env: &mut Env<'_, '_>, id: &StrBytes, error: Option<ErrorCode>) {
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
                (None, None) => reply::sync_error(env.ctx, parked, ErrorCode::UnknownMemberId),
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
            Ok((session_timeout_ms, response_error)) => {
                self.restart_session(env, id, &request.member_id, session_timeout_ms);
                self.after_writes(env, DeferredEvent::Heartbeat { to: rc.reply_to, error: response_error });
            }
            Err(error) => reply::heartbeat(env.ctx, rc.reply_to, error),
        }
    }

    fn validate_heartbeat(&self, request: &HeartbeatRequest) -> Result<(i32, ErrorCode), ErrorCode> {
        let group = self.groups.classic(&request.group_id.0).ok_or(ErrorCode::UnknownMemberId)?;
        if group.is(ClassicState::Dead) {
            return Err(ErrorCode::CoordinatorNotAvailable);
        }
        group.validate_member(&request.member_id, request.group_instance_id.as_ref())?;
        if request.generation_id != group.generation() {
            return Err(ErrorCode::IllegalGeneration);
        }
        let member = group.member(&request.member_id).ok_or(ErrorCode::UnknownMemberId)?;
        let response_error = match group.state() {
            ClassicState::PreparingRebalance => ErrorCode::RebalanceInProgress,
            // A consumer starts sending heartbeats as soon as it receives its JoinGroup response.
            ClassicState::CompletingRebalance | ClassicState::Stable => ErrorCode::None,
            ClassicState::Empty | ClassicState::Dead => return Err(ErrorCode::UnknownMemberId),
        };
        Ok((member.session_timeout_ms, response_error))
    }
}

fn validate_sync(group: &ClassicGroup, request: &SyncGroupRequest) -> Result<(), ErrorCode> {
    match group.state() {
        ClassicState::Dead => return Err(ErrorCode::CoordinatorNotAvailable),
        ClassicState::Empty => return Err(ErrorCode::UnknownMemberId),
        _ => {}
    }
    group.validate_member(&request.member_id, request.group_instance_id.as_ref())?;
    if request.generation_id != group.generation() {
        return Err(ErrorCode::IllegalGeneration);
    }
    // KIP-559: validate the protocol type and name if the request includes them.
    let differs = |requested: &Option<StrBytes>, expected: Option<&StrBytes>| {
        requested.is_some() && expected.is_some() && requested.as_ref() != expected
    };
    if differs(&request.protocol_type, group.protocol_type())
        || differs(&request.protocol_name, group.protocol_name())
    {
        return Err(ErrorCode::InconsistentGroupProtocol);
    }
    Ok(())
}

fn assignment_response(group: &ClassicGroup, assignment: Bytes) -> SyncGroupResponse {
    SyncGroupResponse::default()
        .with_protocol_type(group.protocol_type().cloned())
        .with_protocol_name(group.protocol_name().cloned())
        .with_assignment(assignment)
}
