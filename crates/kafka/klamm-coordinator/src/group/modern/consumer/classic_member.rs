//! Classic members of a consumer group during online migration (Kafka's
//! `classicGroupJoinToConsumerGroup`, `classicGroupSyncTo…`, `classicGroupHeartbeatTo…` and
//! `classicGroupLeaveToConsumerGroup`).
//!
//! A classic member sees its member epoch as the generation. JoinGroup performs one reconciliation
//! step, SyncGroup returns the member's current assignment, and Heartbeat returns
//! `REBALANCE_IN_PROGRESS` when the next step is due.

use klamm_common::trace::cause::RemovalCause;
use klamm_common::{GroupEvent, Rejection, RequestContext, uuid_text};
use klamm_sorted::SortedSet;
use klamm_wire::messages::leave_group_request::MemberIdentity;
use klamm_wire::messages::leave_group_response::MemberResponse;
use klamm_wire::messages::{
    HeartbeatRequest, JoinGroupResponse, LeaveGroupResponse, SyncGroupRequest, SyncGroupResponse,
};
use klamm_wire::{ErrorCode, StrBytes};

use super::super::Partitions;
use super::group::ConsumerGroup;
use super::heartbeat::{ensure_not_full, replace_static};
use super::member::{ClassicMember, ConsumerMember, MemberState, without_epochs};
use super::migrate::{cannot_downgrade, classic_record, partition_ids, partition_names, to_classic_group};
use super::protocol;
use super::records::ConsumerRecord;
use crate::group::classic::group::CONSUMER_PROTOCOL;
use crate::group::classic::join::JoinParams;
use crate::group::classic::leave::unknown_identity;
use crate::group::classic::member::ParkedRequest;
use crate::group::classic::sync::validate_sync_protocol;
use crate::group::config::MigrationPolicy;
use crate::group::deferred::{DeferredEvent, MemberJoin};
use crate::group::env::Env;
use crate::group::records::Record;
use crate::group::shard::Shard;
use crate::group::write::WriteOutcome;
use crate::group::{rejections, reply};

/// The planned effects of a JoinGroup.
struct JoinPlan {
    records: Vec<Record>,
    member: ConsumerMember,
    checked: Option<(i64, i32)>,
    /// The classic group that replaces the consumer group, and whether it must rebalance.
    downgrade: Option<(crate::group::classic::group::ClassicGroup, bool)>,
}

impl Shard {
    /// Handles a JoinGroup for a non-empty consumer group.
    pub(crate) fn join_consumer_group(&mut self, env: &mut Env<'_, '_>, mut join: JoinParams) {
        let requester = join.requester;
        let is_new = join.member.is_empty();
        if is_new {
            join.member = uuid_text(env.ctx.rng.uuid());
        }
        let plan = match self.plan_join(env, &join, is_new) {
            Ok(Some(plan)) => plan,
            // KIP-394: return the member id first.
            Ok(None) => {
                let rejection = rejections::member_id_required(&join.group, &join.member);
                return reply::join_error(env.ctx, requester, join.member, &rejection);
            }
            // Unlike in a classic group, the error response has no member id
            // (`GroupCoordinatorService.joinGroup`).
            Err(rejection) => {
                return reply::join_error(env.ctx, requester, StrBytes::default(), &rejection);
            }
        };
        let JoinPlan { records, member, checked, downgrade } = plan;
        let replaced = self.static_member_id(&join.group, join.instance_id.as_ref());
        let protocol = join.protocols.first().map(|protocol| protocol.name.clone());
        let response = JoinGroupResponse::default()
            .with_member_id(member.id.clone())
            .with_generation_id(member.epoch)
            .with_protocol_type(Some(StrBytes::from_static_str(CONSUMER_PROTOCOL)))
            .with_protocol_name(protocol);
        let deferred = DeferredEvent::MemberJoin(Box::new(MemberJoin {
            group: join.group.clone(),
            requester,
            response,
            session_timeout_ms: join.session_timeout_ms,
            rebalance_timeout_ms: join.rebalance_timeout_ms,
            downgraded: downgrade.is_some(),
        }));
        if let Some((classic, rebalance)) = downgrade {
            let old = self.groups.consumer(&join.group).map(|g| g.members().map(|m| m.id.clone()).collect());
            let cause = rebalance.then_some("a classic static member changed its subscription");
            let write_outcome =
                self.install_classic(env, classic, old.unwrap_or_default(), records, deferred, cause);
            return write_outcome.report_replaced(env.ctx, &join.group, replaced.as_ref(), &member.id);
        }
        let known = self.groups.consumer(&join.group).is_some_and(|group| group.member(&member.id).is_some());
        if !known && env.ctx.tracing() {
            env.ctx.trace(GroupEvent::MemberJoined { group: join.group.clone(), member: member.id.clone() });
        }
        let write_outcome = self.write_modern(env, &join.group, records, deferred, "a classic member joined");
        write_outcome.report_replaced(env.ctx, &join.group, replaced.as_ref(), &member.id);
        if env.config.repairs_member_session && !matches!(write_outcome, WriteOutcome::Failed(_)) {
            self.set_member_session(env, &join.group, &member.id, join.session_timeout_ms);
        }
        if !matches!(write_outcome, WriteOutcome::Failed(_))
            && let (Some((offset, epoch)), Some(group)) = (checked, self.groups.consumer_mut(&join.group))
        {
            group.base.set_metadata_checked(offset, epoch);
        }
    }

    fn plan_join(
        &self,
        env: &Env<'_, '_>,
        join: &JoinParams,
        is_new: bool,
    ) -> Result<Option<JoinPlan>, Rejection> {
        let Some(group) = self.groups.consumer(&join.group) else {
            return Err(rejections::unknown_member(&join.group, &join.member));
        };
        let id = group.id();
        if env.config.consumer.migration == MigrationPolicy::Disabled {
            let reason = format!(
                "a classic member cannot join the consumer group {id}, because \
                 group.consumer.migration.policy is disabled"
            );
            return Err(Rejection::new(ErrorCode::InconsistentGroupProtocol, reason));
        }
        ensure_not_full(env.config, group, &join.member, join.instance_id.as_ref())?;
        let names: Vec<&StrBytes> = join.protocols.iter().map(|protocol| &protocol.name).collect();
        group.validate_classic_protocols(&join.protocol_type, &names)?;
        if is_new && join.instance_id.is_none() && join.requester.version >= 4 {
            return Ok(None);
        }
        let mut records = Vec::new();
        let existing = join.instance_id.as_ref().and_then(|instance| group.static_member(instance));
        let old = match (&join.instance_id, existing) {
            (None, _) | (Some(_), None) if is_new || join.instance_id.is_none() => group
                .member(&join.member)
                .cloned()
                .unwrap_or_else(|| ConsumerMember::new(join.member.clone())),
            (Some(_), Some(existing)) if is_new => {
                replace_static(group, existing, &join.member, &mut records)
            }
            (Some(instance), _) => group.require_static(&join.member, instance)?.clone(),
            (None, _) => return Err(rejections::unknown_member(&join.group, &join.member)),
        };
        let replaced = existing.filter(|existing| self.can_downgrade_replacing(env, group, existing));
        let metadata = join.protocols.first().map(|protocol| protocol.metadata.clone()).unwrap_or_default();
        let subscription = protocol::subscription(metadata).ok_or_else(|| malformed_subscription(id))?;
        let owned = partition_ids(&*env.host, subscription.owned);
        let mut updated = ConsumerMember {
            instance_id: join.instance_id.clone().or_else(|| old.instance_id.clone()),
            rack_id: subscription.rack_id.or_else(|| old.rack_id.clone()),
            rebalance_timeout_ms: join.rebalance_timeout_ms,
            topics: subscription.topics.into_iter().collect(),
            regex: Some(StrBytes::default()),
            client_id: join.client_id.clone(),
            client_host: join.client_host.clone(),
            classic: Some(ClassicMember {
                session_timeout_ms: join.session_timeout_ms,
                protocols: join.protocols.clone(),
            }),
            ..old.clone()
        };
        let after = group.subscriptions_with(Some(&old), Some(&updated));
        if updated != old {
            records.push(group.record(ConsumerRecord::member(&updated)));
        }
        if let Some(regex) = old.regex()
            && group.subscribers_of(regex) == 1
        {
            records.push(group.record(ConsumerRecord::Regex(regex.clone(), None)));
        }
        let bump = old.topics != updated.topics || old.regex != updated.regex;
        let mut epoch = group.base.epoch;
        let mut checked = None;
        let offset = env.host.metadata_offset();
        if bump || group.base.has_metadata_expired(offset) {
            epoch = group.update_subscriptions(env, &after, bump, &mut records);
            checked = Some((offset, epoch));
        }
        if let Some(replaced) = replaced {
            return self.plan_downgrade(env, group, replaced, updated, epoch, &owned, records).map(Some);
        }
        let (target_epoch, target) =
            self.maybe_update_target_assignment(env, group, epoch, &old, &updated, &after, &mut records);
        let step = (target_epoch, &target);
        updated = self.reconcile(env, group, &updated, step, bump, Some(&owned), &mut records)?;
        Ok(Some(JoinPlan { records, member: updated, checked, downgrade: None }))
    }

    /// Plans the downgrade when the last consumer protocol member is static and rejoins with the
    /// classic protocol.
    #[expect(clippy::too_many_arguments, reason = "the arguments are the state of one JoinGroup")]
    fn plan_downgrade(
        &self,
        env: &Env<'_, '_>,
        group: &ConsumerGroup,
        replaced: &ConsumerMember,
        mut updated: ConsumerMember,
        epoch: i32,
        owned: &Partitions,
        mut records: Vec<Record>,
    ) -> Result<JoinPlan, Rejection> {
        let rebalance = group.base.target.epoch < epoch;
        let target = group.base.target.for_member(&replaced.id);
        if !rebalance {
            let step = (group.base.target.epoch, &target);
            updated = self.reconcile(env, group, &updated, step, false, Some(owned), &mut records)?;
        }
        let others = group.members().filter(|member| member.id != replaced.id);
        let mut members: Vec<(&ConsumerMember, Partitions)> =
            others.map(|member| (member, group.base.target.for_member(&member.id))).collect();
        members.push((&updated, target));
        let classic = to_classic_group(env, group, members).ok_or_else(|| cannot_downgrade(group.id()))?;
        // The preceding records replaced the old member with a new one, which also needs
        // tombstones.
        records.extend(ConsumerRecord::remove_member(&updated.id).map(|record| group.record(record)));
        records.extend(group.tombstones());
        records.push(classic_record(&classic));
        Ok(JoinPlan { records, member: updated, checked: None, downgrade: Some((classic, rebalance)) })
    }

    /// Completes a JoinGroup once its records are committed or the write has failed.
    pub(crate) fn complete_member_join(
        &mut self,
        env: &mut Env<'_, '_>,
        join: MemberJoin,
        error: Option<&Rejection>,
    ) {
        let MemberJoin { group, requester, response, session_timeout_ms, rebalance_timeout_ms, downgraded } =
            join;
        if let Some(error) = error {
            return reply::join_error(env.ctx, requester, StrBytes::default(), error);
        }
        let member = response.member_id.clone();
        env.cancel_timer(self.member_join_timer(&group, &member));
        if !downgraded {
            self.set_member_session(env, &group, &member, session_timeout_ms);
            env.set_timer(self.member_sync_timer(&group, &member), rebalance_timeout_ms);
        }
        reply::join(env.ctx, requester, response);
    }

    /// Handles a SyncGroup for a consumer group.
    pub(crate) fn sync_consumer_group(
        &mut self,
        env: &mut Env<'_, '_>,
        rc: &RequestContext,
        request: &SyncGroupRequest,
    ) {
        let requester = ParkedRequest { to: rc.reply_to, version: rc.api_version };
        let id = request.group_id.0.clone();
        let Some(group) = self.groups.consumer(&id).filter(|group| !group.is_empty()) else {
            return reply::sync_error(
                env.ctx,
                requester,
                &rejections::unknown_member(&id, &request.member_id),
            );
        };
        let id = group.id().clone();
        match validate_sync(group, request) {
            Err((rejection, must_rejoin)) => {
                if let Some(member) = must_rejoin {
                    let (member, timeout_ms) = (member.id.clone(), member.rebalance_timeout_ms);
                    self.schedule_join_timeout(env, &id, &member, timeout_ms);
                }
                reply::sync_error(env.ctx, requester, &rejection);
            }
            Ok((member, version)) => {
                let names = partition_names(&*env.host, &without_epochs(&member.assigned));
                let member = member.id.clone();
                let response = SyncGroupResponse::default()
                    .with_protocol_type(request.protocol_type.clone())
                    .with_protocol_name(request.protocol_name.clone())
                    .with_assignment(protocol::write_assignment(version, &names));
                let response = Box::new(response);
                self.after_writes(env, DeferredEvent::MemberSync { group: id, member, requester, response });
            }
        }
    }

    /// Sends the SyncGroup response once the assignment in it is committed.
    pub(crate) fn complete_member_sync(
        &mut self,
        env: &mut Env<'_, '_>,
        group: &StrBytes,
        member: &StrBytes,
        requester: ParkedRequest,
        response: SyncGroupResponse,
    ) {
        env.cancel_timer(self.member_sync_timer(group, member));
        let known = self.groups.consumer(group).and_then(|group| group.member(member));
        if let Some(classic) = known.and_then(|member| member.classic.as_ref()) {
            let timeout_ms = classic.session_timeout_ms;
            self.set_member_session(env, group, member, timeout_ms);
        }
        reply::sync(env.ctx, requester, response);
    }

    /// Gives a member its rebalance timeout to rejoin, counted from the first
    /// `REBALANCE_IN_PROGRESS`.
    fn schedule_join_timeout(
        &self,
        env: &mut Env<'_, '_>,
        group: &StrBytes,
        member: &StrBytes,
        timeout_ms: i32,
    ) {
        env.set_timer_if_absent(self.member_join_timer(group, member), timeout_ms);
    }

    /// Handles a Heartbeat for a consumer group.
    pub(crate) fn heartbeat_consumer_group(
        &mut self,
        env: &mut Env<'_, '_>,
        rc: &RequestContext,
        request: &HeartbeatRequest,
    ) {
        let Some(group) = self.groups.consumer(&request.group_id.0) else {
            let rejection = rejections::unknown_member(&request.group_id, &request.member_id);
            return reply::heartbeat(env.ctx, rc.reply_to, Some(&rejection));
        };
        let instance_id = request.group_instance_id.as_ref();
        let (member, classic) =
            match validate_member(group, &request.member_id, instance_id, request.generation_id) {
                Ok(found) => found,
                Err(rejection) => return reply::heartbeat(env.ctx, rc.reply_to, Some(&rejection)),
            };
        // The member must rejoin if there is a newer target assignment, if it has partitions to
        // revoke, or if the partitions that it was waiting for have been released.
        let rejoin = member.epoch < group.base.target.epoch
            || member.state == MemberState::UnrevokedPartitions
            || member.state == MemberState::UnreleasedPartitions
                && !group.waiting_on_unreleased_partition(member);
        let (id, member_id) = (group.id().clone(), member.id.clone());
        let (session_ms, rebalance_ms) = (classic.session_timeout_ms, member.rebalance_timeout_ms);
        self.set_member_session(env, &id, &member_id, session_ms);
        if rejoin {
            self.schedule_join_timeout(env, &id, &member_id, rebalance_ms);
        }
        let rebalancing = rejoin.then(|| rejections::rebalancing(&id));
        self.after_writes(env, DeferredEvent::Heartbeat { to: rc.reply_to, rebalancing });
    }

    /// Handles a LeaveGroup for a consumer group.
    pub(crate) fn leave_consumer_group(
        &mut self,
        env: &mut Env<'_, '_>,
        id: &StrBytes,
        requester: ParkedRequest,
        identities: Vec<MemberIdentity>,
    ) {
        let Some(group) = self.groups.consumer(id) else { return };
        let mut leaving = SortedSet::new();
        let members = identities.into_iter().map(|identity| {
            let found = resolve_leaving_member(group, &identity);
            let error =
                found.as_ref().err().map_or(ErrorCode::None, |error| env.ctx.reject(requester.to, error));
            leaving.extend(found.ok());
            MemberResponse::default()
                .with_member_id(identity.member_id)
                .with_group_instance_id(identity.group_instance_id)
                .with_error_code(error.code())
        });
        let response = LeaveGroupResponse::default().with_members(members.collect());
        let _ = self.fence_members(
            env,
            id,
            &leaving,
            DeferredEvent::Leave { requester, response },
            RemovalCause::Left,
        );
    }
}

/// Resolves a member identity in a LeaveGroup. An admin client identifies a static member by its
/// instance id alone.
fn resolve_leaving_member(group: &ConsumerGroup, identity: &MemberIdentity) -> Result<StrBytes, Rejection> {
    let member = match &identity.group_instance_id {
        None => group.member(&identity.member_id),
        Some(instance) if identity.member_id.is_empty() => group.static_member(instance),
        Some(instance) => Some(group.require_static(&identity.member_id, instance)?),
    };
    member.map(|member| member.id.clone()).ok_or_else(|| unknown_identity(group.id(), identity))
}

/// Returns the member that sent a classic request, if it is a classic member of that generation
/// (`validateConsumerGroupMember`).
fn validate_member<'g>(
    group: &'g ConsumerGroup,
    id: &StrBytes,
    instance_id: Option<&StrBytes>,
    generation: i32,
) -> Result<(&'g ConsumerMember, &'g ClassicMember), Rejection> {
    let member = match instance_id {
        None => group.require_member(id)?,
        Some(instance) => group.require_static(id, instance)?,
    };
    let Some(classic) = &member.classic else {
        let reason = format!("member {id} of group {} does not use the classic protocol", group.id());
        return Err(Rejection::new(ErrorCode::UnknownMemberId, reason));
    };
    if member.epoch != generation {
        return Err(rejections::illegal_generation(group.id(), generation, member.epoch));
    }
    Ok((member, classic))
}

#[cold]
fn malformed_subscription(group: &StrBytes) -> Rejection {
    let reason = format!("the subscription of the classic member of group {group} cannot be parsed");
    Rejection::new(ErrorCode::InconsistentGroupProtocol, reason)
}

/// The result of validating a SyncGroup: the member and its subscription version, or an error and
/// the member that must rejoin, if any.
type SyncCheck<'g> = Result<(&'g ConsumerMember, i16), (Rejection, Option<&'g ConsumerMember>)>;

fn validate_sync<'g>(group: &'g ConsumerGroup, request: &SyncGroupRequest) -> SyncCheck<'g> {
    let reject = |rejection| (rejection, None);
    let instance_id = request.group_instance_id.as_ref();
    let (member, classic) =
        validate_member(group, &request.member_id, instance_id, request.generation_id).map_err(reject)?;
    let Some(protocol) = classic.protocols.first() else {
        return Err(reject(malformed_subscription(group.id()).with_code(ErrorCode::UnknownMemberId)));
    };
    validate_sync_protocol(request, Some(CONSUMER_PROTOCOL), Some(&protocol.name)).map_err(reject)?;
    if group.base.target.epoch > member.epoch && member.state != MemberState::UnrevokedPartitions {
        return Err((rejections::rebalancing(group.id()), Some(member)));
    }
    match protocol::subscription(protocol.metadata.clone()) {
        Some(subscription) => Ok((member, subscription.version)),
        None => Err(reject(malformed_subscription(group.id()).with_code(ErrorCode::UnknownServerError))),
    }
}
