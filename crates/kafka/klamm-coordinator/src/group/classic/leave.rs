//! LeaveGroup handling for classic groups (Kafka's `GroupMetadataManager.classicGroupLeave*`).

use klamm_common::trace::cause::RemovalCause;
use klamm_common::{Rejection, RequestContext, printable};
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
use crate::group::shard::Shard;
use crate::group::write::WriteOutcome;
use crate::group::{rejections, removal, reply};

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
            let error = result.err().map_or(ErrorCode::None, |error| env.ctx.reject(rc.reply_to, &error));
            members.push(
                MemberResponse::default()
                    .with_member_id(identity.member_id)
                    .with_group_instance_id(identity.group_instance_id)
                    .with_error_code(error.code()),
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
            WriteOutcome::Failed(rejection) => reply::leave_error(env.ctx, requester, &rejection),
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
    ) -> Result<(), Rejection> {
        let unknown = || unknown_identity(id, identity);
        let group = self.groups.classic_mut(id).ok_or_else(unknown)?;
        let instance_id = identity.group_instance_id.as_ref();
        let (member, cause) = if identity.member_id.is_empty() {
            let member = instance_id.and_then(|instance| group.static_member(instance)).cloned();
            (member.ok_or_else(unknown)?, RemovalCause::RemovedByInstanceId)
        } else if group.is_pending_member(&identity.member_id) {
            group.remove(&identity.member_id);
            trace_removed(env.ctx, id, &identity.member_id, RemovalCause::LeftBeforeJoining);
            removal::report(env.ctx, id, &identity.member_id, leave_reason(identity));
            self.cancel_session(env, id, &identity.member_id);
            return Ok(());
        } else {
            group.validate_member(&identity.member_id, instance_id)?;
            (identity.member_id.clone(), RemovalCause::Left)
        };
        match leaving.entry(member) {
            // The member appeared earlier in this request and has already left.
            Entry::Occupied(_) => Err(unknown()),
            Entry::Vacant(entry) => {
                removal::report(env.ctx, id, entry.key(), leave_reason(identity));
                entry.insert(cause);
                Ok(())
            }
        }
    }
}

/// Returns the reason for removing the member that an entry of a LeaveGroup names. It includes the
/// client's own reason (KIP-800), such as that the consumer has exceeded `max.poll.interval.ms`.
fn leave_reason(identity: &MemberIdentity) -> String {
    let event = match identity.member_id.is_empty() {
        true => "a client removed it by its group.instance.id",
        false => "it left the group",
    };
    match identity.reason.as_deref().filter(|reason| !reason.is_empty()) {
        Some(reason) => format!("{event}, with the reason \"{}\"", printable(reason)),
        None => event.to_owned(),
    }
}

/// Returns the rejection for an entry of a LeaveGroup that names no member.
pub(crate) fn unknown_identity(group: &StrBytes, identity: &MemberIdentity) -> Rejection {
    match &identity.group_instance_id {
        Some(instance_id) => rejections::unknown_instance(group, &identity.member_id, instance_id),
        None => rejections::unknown_member(group, &identity.member_id),
    }
}
