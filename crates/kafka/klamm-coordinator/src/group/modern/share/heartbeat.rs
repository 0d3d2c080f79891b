//! ShareGroupHeartbeat (Kafka's `GroupMetadataManager.shareGroupHeartbeat` and
//! `GroupCoordinatorService.throwIfShareGroupHeartbeatRequestIsInvalid`).

use klamm_common::config::group_resource::{
    SHARE_ASSIGNMENT_INTERVAL_MS, SHARE_HEARTBEAT_INTERVAL_MS, SHARE_SESSION_TIMEOUT_MS,
};
use klamm_common::trace::cause::RemovalCause;
use klamm_common::{Ctx, GroupEvent, Rejection, ReplyTo, RequestContext};
use klamm_sorted::{SortedMap, SortedSet};
use klamm_wire::messages::share_group_heartbeat_response::{Assignment, TopicPartitions};
use klamm_wire::messages::{ResponseKind, ShareGroupHeartbeatRequest, ShareGroupHeartbeatResponse};
use klamm_wire::{ErrorCode, StrBytes};

use super::super::assignor::{GroupSpec, MemberSpec};
use super::super::base::ModernGroup;
use super::super::subscriptions::Subscriptions;
use super::super::{LEAVE_GROUP_MEMBER_EPOCH, Partitions};
use super::assignor;
use super::group::ShareGroup;
use super::member::ShareMember;
use super::records::ShareRecord;
use crate::group::deferred::DeferredEvent;
use crate::group::env::Env;
use crate::group::groups::Group;
use crate::group::records::Record;
use crate::group::shard::Shard;
use crate::group::write::WriteOutcome;
use crate::group::{rejections, removal};
use crate::owned::to_owned_str;

/// Validates the request's fields, independently of any group state.
pub(crate) fn validate(request: &ShareGroupHeartbeatRequest) -> Result<(), Rejection> {
    let invalid = |text: &'static str| Err(Rejection::from_message(ErrorCode::InvalidRequest, text));
    let blank = |text: &StrBytes| text.trim().is_empty();
    if blank(&request.member_id) {
        return invalid("MemberId can't be empty.");
    }
    if blank(&request.group_id) {
        return invalid("GroupId can't be empty.");
    }
    if request.rack_id.as_ref().is_some_and(blank) {
        return invalid("RackId can't be empty.");
    }
    if request.member_epoch == 0 {
        if request.subscribed_topic_names.as_ref().is_none_or(Vec::is_empty) {
            return invalid("SubscribedTopicNames must be set in first request.");
        }
    } else if request.member_epoch < LEAVE_GROUP_MEMBER_EPOCH {
        return invalid("MemberEpoch is invalid.");
    }
    Ok(())
}

/// A ShareGroupHeartbeat request in the coordinator's internal form. Fields that may be stored are
/// copied.
struct ShareHeartbeat {
    to: ReplyTo,
    group: StrBytes,
    member: StrBytes,
    epoch: i32,
    rack_id: Option<StrBytes>,
    topics: Option<SortedSet<StrBytes>>,
    client_id: StrBytes,
    client_host: StrBytes,
}

/// The planned effects of a heartbeat.
struct HeartbeatPlan {
    records: Vec<Record>,
    epoch: i32,
    member: ShareMember,
    subscriptions: Subscriptions,
    assignment_changed: bool,
    checked: Option<(i64, i32)>,
    cause: &'static str,
}

impl Shard {
    /// Handles a ShareGroupHeartbeat.
    pub(crate) fn share_heartbeat(
        &mut self,
        env: &mut Env<'_, '_>,
        rc: &RequestContext,
        request: ShareGroupHeartbeatRequest,
    ) {
        let heartbeat = ShareHeartbeat {
            to: rc.reply_to,
            group: to_owned_str(&request.group_id),
            member: to_owned_str(&request.member_id),
            epoch: request.member_epoch,
            rack_id: request.rack_id.as_ref().map(to_owned_str),
            topics: request
                .subscribed_topic_names
                .map(|names| names.iter().map(|name| to_owned_str(name)).collect()),
            client_id: to_owned_str(&rc.client_id()),
            client_host: rc.client_host(),
        };
        let result = if heartbeat.epoch == LEAVE_GROUP_MEMBER_EPOCH {
            self.share_leave(env, &heartbeat)
        } else {
            self.apply_share_heartbeat(env, &heartbeat)
        };
        if let Err(rejection) = result {
            reply_error(env.ctx, heartbeat.to, &rejection);
        }
    }

    fn apply_share_heartbeat(
        &mut self,
        env: &mut Env<'_, '_>,
        heartbeat: &ShareHeartbeat,
    ) -> Result<(), Rejection> {
        let mut plan = self.plan_share_heartbeat(env, heartbeat)?;
        let was_member =
            self.groups.share(&heartbeat.group).is_some_and(|g| g.member(&heartbeat.member).is_some());
        let interval_ms = env.group_config_or(
            &heartbeat.group,
            SHARE_HEARTBEAT_INTERVAL_MS,
            env.config.share.heartbeat_interval_ms,
        );
        let mut response = ShareGroupHeartbeatResponse::default()
            .with_member_id(Some(plan.member.id.clone()))
            .with_member_epoch(plan.member.epoch)
            .with_heartbeat_interval_ms(interval_ms);
        if heartbeat.epoch == 0 || heartbeat.topics.is_some() || plan.assignment_changed {
            response = response.with_assignment(Some(assignment(&plan.member.assigned)));
        }
        let initialize = self.plan_initialization(
            env,
            &heartbeat.group,
            plan.epoch,
            &plan.subscriptions,
            &mut plan.records,
        );
        if !was_member && env.ctx.tracing() {
            env.ctx.trace(GroupEvent::MemberJoined {
                group: heartbeat.group.clone(),
                member: heartbeat.member.clone(),
            });
        }
        self.set_share_session(env, &heartbeat.group, &heartbeat.member);
        let deferred = DeferredEvent::ShareHeartbeat {
            to: heartbeat.to,
            response: Box::new(response),
            group: heartbeat.group.clone(),
            initialize,
        };
        let write_outcome = self.write_modern(env, &heartbeat.group, plan.records, deferred, plan.cause);
        if let (Some((offset, epoch)), Some(group)) = (plan.checked, self.groups.share_mut(&heartbeat.group))
            && !matches!(write_outcome, WriteOutcome::Failed(_))
        {
            group.base.set_metadata_checked(offset, epoch);
        }
        Ok(())
    }

    /// Computes the effects of a heartbeat without modifying any state.
    fn plan_share_heartbeat(
        &self,
        env: &Env<'_, '_>,
        heartbeat: &ShareHeartbeat,
    ) -> Result<HeartbeatPlan, Rejection> {
        let created;
        let group = match self.groups.group(&heartbeat.group) {
            Some(Group::Share(group)) => &**group,
            None if heartbeat.epoch == 0 => {
                created = ShareGroup::new(heartbeat.group.clone(), self.groups.initial_epoch);
                &created
            }
            Some(_) => return Err(rejections::not_of_type(&heartbeat.group, "share", true)),
            None => {
                let text = format!("Share group {} not found.", heartbeat.group);
                return Err(rejections::group_not_found(&heartbeat.group).with_message(text));
            }
        };
        let max = env.config.share.max_size;
        if group.members().len() >= max && group.member(&heartbeat.member).is_none() {
            let text = format!("The share group has reached its maximum capacity of {max} members.");
            return Err(rejections::group_full(group.id(), "group.share.max.size", max).with_message(text));
        }
        let old = match group.member(&heartbeat.member) {
            Some(member) => member.clone(),
            None if heartbeat.epoch == 0 => ShareMember::new(heartbeat.member.clone()),
            None => group.require_member(&heartbeat.member)?.clone(),
        };
        check_epoch(group.id(), &old, heartbeat.epoch)?;
        let mut updated = old.clone();
        if heartbeat.rack_id.is_some() {
            updated.rack_id.clone_from(&heartbeat.rack_id);
        }
        if let Some(topics) = &heartbeat.topics {
            updated.topics.clone_from(topics);
        }
        updated.client_id.clone_from(&heartbeat.client_id);
        updated.client_host.clone_from(&heartbeat.client_host);
        let mut records = Vec::new();
        if updated != old {
            records.push(group.record(ShareRecord::member(&updated)));
        }
        let mut epoch = group.base.epoch;
        let topics_changed = updated.topics != old.topics;
        let mut bump = topics_changed || group.base.target.epoch >= epoch && group.has_pending_partitions();
        let mut cause =
            if topics_changed { "a member changed its subscription" } else { "partitions were initialised" };
        let mut subscriptions = group.base.subscriptions.clone();
        let mut checked = None;
        let offset = env.host.metadata_offset();
        if bump || group.base.has_metadata_expired(offset) {
            subscriptions = group.subscriptions_with(Some(&old), Some(&updated));
            let hash = ModernGroup::compute_metadata_hash(&subscriptions, &*env.host);
            if hash != group.base.metadata_hash && !bump {
                bump = true;
                cause = "topics changed";
            }
            if bump {
                epoch = epoch.saturating_add(1);
                records.push(group.record(ShareRecord::Epoch(Some((epoch, hash)))));
            }
            checked = Some((offset, epoch));
        }
        let (target_epoch, target) =
            maybe_update_target_assignment(env, group, epoch, &updated, &subscriptions, &mut records);
        let before = updated.clone();
        if bump || updated.epoch != target_epoch {
            let subscribed: SortedSet<_> =
                updated.topics.iter().filter_map(|name| env.host.topic(name)).map(|topic| topic.id).collect();
            updated.assigned = target;
            updated.assigned.retain(|topic, _| subscribed.contains(topic));
            if updated.epoch != target_epoch {
                updated.previous_epoch = updated.epoch;
                updated.epoch = target_epoch;
            }
        }
        if updated != before {
            records.push(group.record(ShareRecord::current(&updated)));
        }
        let assignment_changed = updated.assigned != old.assigned;
        Ok(HeartbeatPlan {
            records,
            epoch,
            member: updated,
            subscriptions,
            assignment_changed,
            checked,
            cause,
        })
    }

    fn share_leave(&mut self, env: &mut Env<'_, '_>, heartbeat: &ShareHeartbeat) -> Result<(), Rejection> {
        let Some(group) = self.groups.share(&heartbeat.group) else {
            return Err(rejections::not_of_type(
                &heartbeat.group,
                "share",
                self.groups.contains(&heartbeat.group),
            ));
        };
        group.require_member(&heartbeat.member)?;
        let response = ShareGroupHeartbeatResponse::default()
            .with_member_id(Some(heartbeat.member.clone()))
            .with_member_epoch(heartbeat.epoch);
        let deferred = DeferredEvent::ShareHeartbeat {
            to: heartbeat.to,
            response: Box::new(response),
            group: heartbeat.group.clone(),
            initialize: None,
        };
        self.fence_share_member(env, &heartbeat.group, &heartbeat.member, deferred, RemovalCause::Left);
        Ok(())
    }

    /// Removes a member and bumps the group epoch.
    fn fence_share_member(
        &mut self,
        env: &mut Env<'_, '_>,
        id: &StrBytes,
        member: &StrBytes,
        deferred: DeferredEvent,
        cause: RemovalCause,
    ) {
        let reason = self.removal_reason(env, id, member, cause);
        let Some(((group, removed), reason)) =
            self.groups.share(id).and_then(|group| Some((group, group.member(member)?))).zip(reason)
        else {
            return self.after_writes(env, deferred);
        };
        let mut records: Vec<Record> =
            ShareRecord::remove_member(member).into_iter().map(|record| group.record(record)).collect();
        let hash =
            ModernGroup::compute_metadata_hash(&group.subscriptions_with(Some(removed), None), &*env.host);
        let epoch = group.base.epoch.saturating_add(1);
        records.push(group.record(ShareRecord::Epoch(Some((epoch, hash)))));
        if group.members().len() == 1 {
            records.push(group.record(ShareRecord::Target(Some((epoch, 0)))));
        }
        // The trace has one cause for every expiry in a share group.
        let traced = if cause == RemovalCause::Left { cause } else { RemovalCause::ShareSessionExpired };
        if self.write_modern(env, id, records, deferred, traced) == WriteOutcome::Appended {
            removal::report(env.ctx, id, member, reason);
            self.cancel_session(env, id, member);
        }
    }

    /// Fences a member whose session has expired. Returns `true` if the group is a share group,
    /// whether or not it has the member.
    pub(crate) fn fence_timed_out_share(
        &mut self,
        env: &mut Env<'_, '_>,
        id: &StrBytes,
        member: &StrBytes,
        cause: RemovalCause,
    ) -> bool {
        if self.groups.share(id).is_none() {
            return false;
        }
        self.fence_share_member(env, id, member, DeferredEvent::Noop, cause);
        true
    }

    fn set_share_session(&self, env: &mut Env<'_, '_>, group: &StrBytes, member: &StrBytes) {
        let timeout_ms =
            env.group_config_or(group, SHARE_SESSION_TIMEOUT_MS, env.config.share.session_timeout_ms);
        self.set_member_session(env, group, member, timeout_ms);
    }

    /// Starts the session timer of every member of a share group.
    pub(crate) fn schedule_share_sessions(&self, env: &mut Env<'_, '_>, id: &StrBytes) {
        let Some(group) = self.groups.share(id) else { return };
        for member in group.members() {
            self.set_share_session(env, id, &member.id);
        }
    }
}

impl ShareGroup {
    /// Whether an initialized partition is still unassigned (`initializedAssignmentPending`).
    fn has_pending_partitions(&self) -> bool {
        if self.is_empty() {
            return false;
        }
        let mut assigned = Partitions::new();
        for member in self.members() {
            for (topic, partitions) in self.base.target.for_member(&member.id) {
                assigned.entry(topic).or_default().extend(partitions);
            }
        }
        let subscribed =
            self.state.initialized.iter().filter(|(_, topic)| self.is_subscribed_to(&topic.name));
        subscribed.into_iter().any(|(id, topic)| assigned.get(id) != Some(&topic.partitions))
    }
}

/// Computes a new target assignment if the group epoch is newer and the assignment interval has
/// elapsed. Returns the target epoch and the member's target assignment.
fn maybe_update_target_assignment(
    env: &Env<'_, '_>,
    group: &ShareGroup,
    epoch: i32,
    updated: &ShareMember,
    subscriptions: &Subscriptions,
    records: &mut Vec<Record>,
) -> (i32, Partitions) {
    let target = &group.base.target;
    let interval_ms = env.group_config_or(
        group.id(),
        SHARE_ASSIGNMENT_INTERVAL_MS,
        env.config.share.assignment_interval_ms,
    );
    if target.epoch >= epoch || !target.can_recompute(interval_ms, env.wall_ms()) {
        return (target.epoch, target.for_member(&updated.id));
    }
    let mut members: SortedMap<&StrBytes, &ShareMember> = group.members().map(|m| (&m.id, m)).collect();
    members.insert(&updated.id, updated);
    let homogeneous = subscriptions.all_subscribed_by_name(members.len());
    let mut partitions = SortedMap::new();
    let members = members.into_values().map(|member| {
        let mut topics = SortedSet::new();
        for topic in member.topics.iter().filter_map(|name| env.host.topic(name)) {
            topics.insert(topic.id);
            partitions.insert(topic.id, topic.partitions);
        }
        MemberSpec {
            id: member.id.clone(),
            instance_id: None,
            topics,
            previous: target.for_member(&member.id),
        }
    });
    let spec = GroupSpec { members: members.collect(), homogeneous, partitions };
    let mut assignment = assignor::assign(&spec, &group.state.assignable());
    let mut member_target = Partitions::new();
    for member in spec.members {
        let new = assignment.remove(&member.id).unwrap_or_default();
        if target.get(&member.id).is_none() || member.previous != new {
            records.push(group.record(ShareRecord::TargetMember(member.id.clone(), Some(new.clone()))));
        }
        if member.id == updated.id {
            member_target = new;
        }
    }
    records.push(group.record(ShareRecord::Target(Some((epoch, env.wall_ms())))));
    (epoch, member_target)
}

/// Validates the member epoch of a heartbeat. The previous epoch is accepted, because the response
/// with the new one may have been lost.
fn check_epoch(group: &StrBytes, member: &ShareMember, epoch: i32) -> Result<(), Rejection> {
    if epoch == 0 || epoch == member.epoch || epoch < member.epoch && epoch == member.previous_epoch {
        return Ok(());
    }
    let detail = if epoch > member.epoch {
        format!(
            "a greater member epoch ({epoch}) than the one known by the group coordinator ({}).",
            member.epoch
        )
    } else {
        format!(
            "a smaller member epoch ({epoch}) than the one known by the group coordinator ({}), and it does not match the \
             previous member epoch ({}).",
            member.epoch, member.previous_epoch
        )
    };
    let text =
        format!("The share group member has {detail} The member must abandon all its partitions and rejoin.");
    Err(rejections::fenced_epoch(group, &member.id, epoch, member.epoch).with_message(text))
}

fn assignment(assigned: &Partitions) -> Assignment {
    let topics = assigned.iter().map(|(topic, partitions)| {
        TopicPartitions::default().with_topic_id(*topic).with_partitions(partitions.iter().copied().collect())
    });
    Assignment::default().with_topic_partitions(topics.collect())
}

/// Sends an error response to a heartbeat.
pub(crate) fn reply_error(ctx: &mut Ctx<'_>, to: ReplyTo, rejection: &Rejection) {
    let response = ShareGroupHeartbeatResponse::default()
        .with_error_code(ctx.reject(to, rejection).code())
        .with_error_message(rejection.message());
    ctx.reply(to, ResponseKind::ShareGroupHeartbeat(response));
}
