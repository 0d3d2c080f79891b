//! LeaveGroup handling for classic groups (Kafka's `GroupMetadataManager.classicGroupLeave*`).

use klamm_common::RequestContext;
use klamm_common::trace::cause::RemovalCause;
use klamm_sorted::Entry;

use klamm_sorted::SortedMap;
use klamm_wire::messages::leave_group_request::MemberIdentity;
use klamm_wire::messages::leave_group_response::MemberResponse;
use klamm_wire::messages::{LeaveGroupRequest, LeaveGroupResponse};
use klamm_wire::{ErrorCode, StrBytes};

use super::member::ParkedRequest;
use super::state::ClassicState;
use super::trace::trace_removed;
use crate::group::deferred::DeferredEvent;
use crate::group::env::Env;
use crate::group::reply;
use crate::group::shard::Shard;
use crate::group::write::WriteOutcome;

impl Shard {
    /// Handles a LeaveGroup. Members are identified by member id or, by an admin client, by group
    /// instance id.
    pub(crate) fn leave(&mut self, env: &mut Env<'_, '_>, rc: &RequestContext, request: LeaveGroupRequest) {
        let requester = ParkedRequest { to: rc.reply_to, version: rc.api_version };
        let identities = if rc.api_version >= 3 {
            request.members
        } else {
            vec![MemberIdentity::default().with_member_id(request.member_id)]
        };
        let id = request.group_id.0;
        if self.groups.consumer(&id).is_some() {
            return self.leave_consumer_group(env, &id, requester, identities);
        }
        let mut members = Vec::with_capacity(identities.len());
        let mut leaving: SortedMap<StrBytes, RemovalCause> = SortedMap::new();
        let mut any_left = false;
        for identity in identities {
            let result = self.resolve_leaving_member(env, &id, &identity, &mut leaving);
            any_left |= result.is_ok();
            members.push(
                MemberResponse::default()
                    .with_member_id(identity.member_id)
                    .with_group_instance_id(identity.group_instance_id)
                    .with_error_code(result.err().unwrap_or(ErrorCode::None).code()),
            );
        }
        self.remove_members(env, &id, &leaving);
        let write_outcome = match self.groups.classic(&id).map(|group| group.state()) {
            Some(ClassicState::Stable | ClassicState::CompletingRebalance) if any_left => {
                self.maybe_prepare_rebalance_or_complete_join(env, &id, "members left")
            }
            Some(ClassicState::PreparingRebalance) if any_left => self.maybe_complete_join(env, &id),
            _ => WriteOutcome::Nothing,
        };
        let response = LeaveGroupResponse::default().with_members(members);
        match write_outcome {
            WriteOutcome::Failed(error) => {
                reply::leave(env.ctx, requester, LeaveGroupResponse::default().with_error_code(error.code()));
            }
            WriteOutcome::Nothing | WriteOutcome::Appended => {
                self.after_writes(env, DeferredEvent::Leave { requester, response })
            }
        }
    }

    /// Resolves one member identity and adds it to `leaving` with its cause, so that all members
    /// can be removed in one pass.
    fn resolve_leaving_member(
        &mut self,
        env: &mut Env<'_, '_>,
        id: &StrBytes,
        identity: &MemberIdentity,
        leaving: &mut SortedMap<StrBytes, RemovalCause>,
    ) -> Result<(), ErrorCode> {
        let group = self.groups.classic_mut(id).ok_or(ErrorCode::UnknownMemberId)?;
        let instance_id = identity.group_instance_id.as_ref();
        let (member, cause) = if identity.member_id.is_empty() {
            let member = instance_id.and_then(|instance| group.static_member(instance)).cloned();
            (member.ok_or(ErrorCode::UnknownMemberId)?, RemovalCause::RemovedByInstanceId)
        } else if group.is_pending_member(&identity.member_id) {
            group.remove(&identity.member_id);
            trace_removed(env.ctx, id, &identity.member_id, RemovalCause::LeftBeforeJoining);
            self.cancel_session(env, id, &identity.member_id);
            return Ok(());
        } else {
            group.validate_member(&identity.member_id, instance_id)?;
            (identity.member_id.clone(), RemovalCause::Left)
        };
        match leaving.entry(member) {
            // The member appeared earlier in this request and has already left.
            Entry::Occupied(_) => Err(ErrorCode::UnknownMemberId),
            Entry::Vacant(entry) => {
                entry.insert(cause);
                Ok(())
            }
        }
    }
}
