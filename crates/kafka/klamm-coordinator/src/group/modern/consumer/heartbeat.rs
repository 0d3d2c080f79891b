//! ConsumerGroupHeartbeat (Kafka's `GroupMetadataManager.consumerGroupHeartbeat` and
//! `GroupCoordinatorService.throwIfConsumerGroupHeartbeatRequestIsInvalid`).

use klamm_common::{Ctx, GroupEvent, Rejection, ReplyTo, RequestContext, uuid_text};
use klamm_sorted::SortedSet;
use klamm_wire::messages::consumer_group_heartbeat_response::{Assignment, TopicPartitions};
use klamm_wire::messages::{ConsumerGroupHeartbeatRequest, ConsumerGroupHeartbeatResponse, ResponseKind};
use klamm_wire::{ErrorCode, StrBytes};

use super::super::{LEAVE_GROUP_MEMBER_EPOCH, LEAVE_GROUP_STATIC_MEMBER_EPOCH, Partitions, partitions};
use super::group::{ConsumerGroup, UpdatedSubscriptions};
use super::member::{Assigned, ConsumerMember};
use super::records::ConsumerRecord;
use crate::group::config::GroupConfig;
use crate::group::deferred::DeferredEvent;
use crate::group::env::Env;
use crate::group::groups::Group;
use crate::group::records::Record;
use crate::group::rejections;
use crate::group::shard::Shard;
use crate::group::write::WriteOutcome;
use crate::owned::to_owned_str;

/// A ConsumerGroupHeartbeat request in the coordinator's internal form. Fields that may be stored
/// are copied.
#[derive(Debug, Clone)]
pub(crate) struct ConsumerHeartbeat {
    pub(super) to: ReplyTo,
    pub(super) group: StrBytes,
    pub(super) member: StrBytes,
    pub(super) epoch: i32,
    pub(super) instance_id: Option<StrBytes>,
    rack_id: Option<StrBytes>,
    /// `None` means unchanged.
    rebalance_timeout_ms: Option<i32>,
    topics: Option<SortedSet<StrBytes>>,
    regex: Option<StrBytes>,
    assignor: Option<StrBytes>,
    owned: Option<Partitions>,
    client_id: StrBytes,
    client_host: StrBytes,
}

impl ConsumerHeartbeat {
    pub(crate) fn new(rc: &RequestContext, request: ConsumerGroupHeartbeatRequest) -> Self {
        Self {
            to: rc.reply_to,
            group: to_owned_str(&request.group_id),
            member: to_owned_str(&request.member_id),
            epoch: request.member_epoch,
            instance_id: request.instance_id.as_ref().map(to_owned_str),
            rack_id: request.rack_id.as_ref().map(to_owned_str),
            rebalance_timeout_ms: (request.rebalance_timeout_ms != -1)
                .then_some(request.rebalance_timeout_ms),
            topics: request
                .subscribed_topic_names
                .map(|names| names.iter().map(|name| to_owned_str(name)).collect()),
            regex: request.subscribed_topic_regex.as_ref().map(to_owned_str),
            assignor: request.server_assignor.as_ref().map(to_owned_str),
            owned: request
                .topic_partitions
                .map(|topics| partitions(topics.into_iter().map(|t| (t.topic_id, t.partitions)))),
            client_id: to_owned_str(&rc.client_id()),
            client_host: rc.client_host(),
        }
    }

    /// Whether this is a full request, with all fields set. A full request gets a full response.
    const fn is_full(&self) -> bool {
        self.rebalance_timeout_ms.is_some()
            && (self.topics.is_some() || self.regex.is_some())
            && self.owned.is_some()
    }

    const fn is_leaving(&self) -> bool {
        matches!(self.epoch, LEAVE_GROUP_MEMBER_EPOCH | LEAVE_GROUP_STATIC_MEMBER_EPOCH)
    }
}

/// Validates the request's fields, independently of any group state.
pub(crate) fn validate(
    config: &GroupConfig,
    request: &ConsumerGroupHeartbeatRequest,
    version: i16,
) -> Result<(), Rejection> {
    let invalid = |text: &'static str| Err(Rejection::from_message(ErrorCode::InvalidRequest, text));
    let blank = |text: &StrBytes| text.trim().is_empty();
    let epoch = request.member_epoch;
    // Since version 1, members generate their own ids (KIP-1082).
    let needs_id = version >= 1 || epoch > 0 || epoch == LEAVE_GROUP_MEMBER_EPOCH;
    if needs_id && blank(&request.member_id) {
        return invalid("MemberId can't be empty.");
    }
    if blank(&request.group_id) {
        return invalid("GroupId can't be empty.");
    }
    if request.instance_id.as_ref().is_some_and(blank) {
        return invalid("InstanceId can't be empty.");
    }
    if request.rack_id.as_ref().is_some_and(blank) {
        return invalid("RackId can't be empty.");
    }
    if epoch == 0 {
        if request.rebalance_timeout_ms == -1 {
            return invalid("RebalanceTimeoutMs must be provided in first request.");
        }
        if request.topic_partitions.as_ref().is_none_or(|owned| !owned.is_empty()) {
            return invalid("TopicPartitions must be empty when (re-)joining.");
        }
        if request.subscribed_topic_names.is_none() && request.subscribed_topic_regex.is_none() {
            return invalid(
                "Either SubscribedTopicNames or SubscribedTopicRegex must be non-null when (re-)joining.",
            );
        }
    } else if epoch == LEAVE_GROUP_STATIC_MEMBER_EPOCH {
        if request.instance_id.is_none() {
            return invalid("InstanceId can't be null.");
        }
    } else if epoch < LEAVE_GROUP_STATIC_MEMBER_EPOCH {
        return invalid("MemberEpoch is invalid.");
    }
    let assignors = &config.consumer.assignors;
    if let Some(name) = &request.server_assignor
        && !assignors.iter().any(|assignor| assignor.name() == name.as_str())
    {
        let names: Vec<&str> = assignors.iter().map(|assignor| assignor.name()).collect();
        let text =
            format!("ServerAssignor {name} is not supported. Supported assignors: {}.", names.join(", "));
        return Err(Rejection::from_message(ErrorCode::UnsupportedAssignor, text));
    }
    Ok(())
}

/// The planned effects of a heartbeat.
pub(super) struct HeartbeatPlan {
    /// The records to write.
    pub(super) records: Vec<Record>,
    /// The updated member.
    pub(super) member: ConsumerMember,
    /// Whether the assigned partitions changed.
    pub(super) assignment_changed: bool,
    /// Whether reconciliation changed the member in any way.
    pub(super) reconciled: bool,
    /// The metadata offset and group epoch at which the metadata hash was checked.
    pub(super) checked: Option<(i64, i32)>,
    /// The reason for the epoch bump, if there was one.
    pub(super) cause: &'static str,
}

impl Shard {
    /// Handles a ConsumerGroupHeartbeat.
    pub(crate) fn consumer_heartbeat(
        &mut self,
        env: &mut Env<'_, '_>,
        rc: &RequestContext,
        request: ConsumerGroupHeartbeatRequest,
    ) {
        let mut heartbeat = ConsumerHeartbeat::new(rc, request);
        let result = if heartbeat.is_leaving() {
            self.consumer_leave(env, &heartbeat)
        } else {
            if heartbeat.member.is_empty() {
                // In version 0 the coordinator generates the member id, randomly as in Kafka.
                heartbeat.member = uuid_text(env.ctx.rng.uuid());
            }
            self.apply_consumer_heartbeat(env, &heartbeat)
        };
        if let Err(rejection) = result {
            reply_error(env.ctx, heartbeat.to, &rejection);
        }
    }

    fn apply_consumer_heartbeat(
        &mut self,
        env: &mut Env<'_, '_>,
        heartbeat: &ConsumerHeartbeat,
    ) -> Result<(), Rejection> {
        let converted = self.groups.classic(&heartbeat.group).cloned();
        let plan = match self.plan_consumer_heartbeat(env, heartbeat) {
            Ok(plan) => plan,
            Err(rejection) => {
                if heartbeat.epoch == 0 {
                    self.on_upgrade_rejected(env, &heartbeat.group);
                }
                return Err(rejection);
            }
        };
        let HeartbeatPlan { records, member, assignment_changed, reconciled, checked, cause } = plan;
        let was_member =
            self.groups.consumer(&heartbeat.group).is_some_and(|g| g.member(&member.id).is_some());
        let mut response = ConsumerGroupHeartbeatResponse::default()
            .with_member_id(Some(member.id.clone()))
            .with_member_epoch(member.epoch)
            .with_heartbeat_interval_ms(env.consumer_heartbeat_interval_ms(&heartbeat.group));
        if heartbeat.epoch == 0 || heartbeat.is_full() || assignment_changed {
            response = response.with_assignment(Some(assignment(&member.assigned)));
        }
        if !was_member && env.ctx.tracing() {
            env.ctx.trace(GroupEvent::MemberJoined {
                group: heartbeat.group.clone(),
                member: member.id.clone(),
            });
        }
        let session_timeout_ms = env.consumer_session_timeout_ms(&heartbeat.group);
        self.set_member_session(env, &heartbeat.group, &member.id, session_timeout_ms);
        if reconciled {
            self.set_rebalance_timer(env, &heartbeat.group, &member);
        }
        let deferred = DeferredEvent::ConsumerHeartbeat { to: heartbeat.to, response: Box::new(response) };
        let replaced = self.static_member_id(&heartbeat.group, heartbeat.instance_id.as_ref());
        let write_outcome = self.write_modern(env, &heartbeat.group, records, deferred, cause);
        write_outcome.report_replaced(env.ctx, &heartbeat.group, replaced.as_ref(), &member.id);
        if matches!(write_outcome, WriteOutcome::Failed(_)) {
            return Ok(());
        }
        if let (Some((offset, epoch)), Some(group)) = (checked, self.groups.consumer_mut(&heartbeat.group)) {
            group.base.set_metadata_checked(offset, epoch);
        }
        if let Some(classic) = converted {
            self.complete_upgrade(env, classic);
        }
        self.maybe_refresh_regexes(env, &heartbeat.group);
        Ok(())
    }

    /// Computes the effects of a heartbeat without modifying any state.
    fn plan_consumer_heartbeat(
        &self,
        env: &Env<'_, '_>,
        heartbeat: &ConsumerHeartbeat,
    ) -> Result<HeartbeatPlan, Rejection> {
        let mut records = Vec::new();
        let is_joining = heartbeat.epoch == 0;
        let created;
        let group = match self.groups.group(&heartbeat.group) {
            Some(Group::Consumer(group)) => &**group,
            found => {
                created =
                    self.create_consumer_group(env, &heartbeat.group, found, is_joining, &mut records)?;
                &created
            }
        };
        check_capacity(env.config, group, heartbeat)?;
        let old = self.get_or_create_member(group, heartbeat, is_joining, &mut records)?;
        let mut updated = updated_member(&old, heartbeat);
        let mut change = MemberChange::new(group, &old, &updated);
        if updated != old {
            records.push(group.record(ConsumerRecord::member(&updated)));
        }
        change.update_regex(group, &old, &updated, &mut records)?;
        let names_changed = old.topics != updated.topics;
        let default = env.config.consumer.default_assignor().name();
        let assignor_changed = group.preferred_assignor().map_or(default, |name| name.as_str())
            != change.after.preferred_assignor().map_or(default, |name| name.as_str());
        let subscription_changed = names_changed || change.regex_changed;
        let bump = names_changed || change.regex_resolved || assignor_changed;
        let cause = change.cause(names_changed, assignor_changed);
        let mut epoch = group.base.epoch;
        let mut checked = None;
        let offset = env.host.metadata_offset();
        if bump || group.base.has_metadata_expired(offset) {
            epoch = group.update_subscriptions(env, &change.after, bump, &mut records);
            checked = Some((offset, epoch));
        }
        let (target_epoch, target) = self.maybe_update_target_assignment(
            env,
            group,
            epoch,
            &old,
            &updated,
            &change.after,
            &mut records,
        );
        let before = updated.clone();
        updated = self.reconcile(
            env,
            group,
            &updated,
            (target_epoch, &target),
            subscription_changed,
            heartbeat.owned.as_ref(),
            &mut records,
        )?;
        Ok(HeartbeatPlan {
            records,
            assignment_changed: old.assigned != updated.assigned,
            reconciled: before != updated,
            member: updated,
            checked,
            cause,
        })
    }

    /// Returns the member that sent a heartbeat: an existing member with a valid epoch, or a new
    /// one.
    fn get_or_create_member(
        &self,
        group: &ConsumerGroup,
        heartbeat: &ConsumerHeartbeat,
        is_joining: bool,
        records: &mut Vec<Record>,
    ) -> Result<ConsumerMember, Rejection> {
        let Some(instance_id) = &heartbeat.instance_id else {
            let member = match group.member(&heartbeat.member) {
                Some(member) => member.clone(),
                None if is_joining => ConsumerMember::new(heartbeat.member.clone()),
                None => group.require_member(&heartbeat.member)?.clone(),
            };
            check_epoch(&member, heartbeat)?;
            return Ok(member);
        };
        let existing = group.static_member(instance_id);
        if !is_joining {
            let member = group.require_static(&heartbeat.member, instance_id)?;
            check_epoch(member, heartbeat)?;
            return Ok(member.clone());
        }
        match existing {
            None => Ok(group
                .member(&heartbeat.member)
                .cloned()
                .unwrap_or_else(|| ConsumerMember::new(heartbeat.member.clone()))),
            Some(existing) => {
                if !existing.is_classic() && existing.epoch != LEAVE_GROUP_STATIC_MEMBER_EPOCH {
                    return Err(rejections::unreleased_instance(
                        group.id(),
                        &heartbeat.member,
                        instance_id,
                        &existing.id,
                    ));
                }
                Ok(replace_static(group, existing, &heartbeat.member, records))
            }
        }
    }
}

/// Adds the records that give a static member a new id, and returns the member with that id.
pub(super) fn replace_static(
    group: &ConsumerGroup,
    existing: &ConsumerMember,
    id: &StrBytes,
    records: &mut Vec<Record>,
) -> ConsumerMember {
    let member = ConsumerMember { id: id.clone(), epoch: 0, previous_epoch: 0, ..existing.clone() };
    records.extend(ConsumerRecord::remove_member(&existing.id).map(|record| group.record(record)));
    records.push(group.record(ConsumerRecord::member(&member)));
    let target = group.base.target.for_member(&existing.id);
    records.push(group.record(ConsumerRecord::TargetMember(id.clone(), Some(target))));
    records.push(group.record(ConsumerRecord::current(&member)));
    member
}

/// The effects on a group of a change to one member.
struct MemberChange {
    after: UpdatedSubscriptions,
    regex_changed: bool,
    /// Whether the new regular expression is already resolved.
    regex_resolved: bool,
}

impl MemberChange {
    fn new(group: &ConsumerGroup, old: &ConsumerMember, updated: &ConsumerMember) -> Self {
        Self {
            after: group.subscriptions_with(Some(old), Some(updated)),
            regex_changed: false,
            regex_resolved: false,
        }
    }

    /// Validates a new regular expression, and deletes the old one if it has no other subscriber
    /// (`maybeUpdateRegularExpressions`).
    fn update_regex(
        &mut self,
        group: &ConsumerGroup,
        old: &ConsumerMember,
        updated: &ConsumerMember,
        records: &mut Vec<Record>,
    ) -> Result<(), Rejection> {
        if old.regex == updated.regex {
            return Ok(());
        }
        self.regex_changed = true;
        if let Some(regex) = old.regex()
            && group.subscribers_of(regex) == 1
        {
            records.push(group.record(ConsumerRecord::Regex(regex.clone(), None)));
        }
        match updated.regex() {
            Some(regex) if group.subscribers_of(regex) == 0 => super::regex::validate(regex)?,
            Some(regex) => self.regex_resolved = group.resolved.contains_key(regex),
            None => self.regex_resolved = old.regex().is_some(),
        }
        Ok(())
    }

    const fn cause(&self, names_changed: bool, assignor_changed: bool) -> &'static str {
        match (names_changed, self.regex_resolved, assignor_changed) {
            (true, ..) => "a member changed its subscription",
            (_, true, _) => "a member changed its regular expression",
            (.., true) => "the preferred assignor changed",
            _ => "topics changed",
        }
    }
}

impl ConsumerGroup {
    /// Wraps a record with this group's id.
    pub(crate) fn record(&self, record: ConsumerRecord) -> Record {
        Record::Consumer { group: self.id().clone(), record }
    }

    /// Bumps the group epoch if `bump` is set or the metadata hash has changed
    /// (`updateSubscriptionMetadata`). Returns the group epoch.
    pub(super) fn update_subscriptions(
        &self,
        env: &Env<'_, '_>,
        after: &UpdatedSubscriptions,
        bump: bool,
        records: &mut Vec<Record>,
    ) -> i32 {
        let hash = super::super::base::ModernGroup::compute_metadata_hash(&after.subscriptions, &*env.host);
        let mut epoch = self.base.epoch;
        if bump || hash != self.base.metadata_hash {
            epoch = epoch.saturating_add(1);
            records.push(self.record(ConsumerRecord::Epoch(Some((epoch, hash)))));
        }
        if self.has_partition_metadata {
            records.push(self.record(ConsumerRecord::PartitionMetadata(None)));
        }
        epoch
    }
}

fn check_capacity(
    config: &GroupConfig,
    group: &ConsumerGroup,
    heartbeat: &ConsumerHeartbeat,
) -> Result<(), Rejection> {
    ensure_not_full(config, group, &heartbeat.member, heartbeat.instance_id.as_ref())
}

/// Checks that the group has capacity for a member (`throwIfConsumerGroupIsFull`).
pub(super) fn ensure_not_full(
    config: &GroupConfig,
    group: &ConsumerGroup,
    member: &StrBytes,
    instance_id: Option<&StrBytes>,
) -> Result<(), Rejection> {
    let max = config.consumer.max_size;
    let known = instance_id.is_some_and(|instance| group.static_member(instance).is_some())
        || group.member(member).is_some();
    if known || group.members().len() < max {
        return Ok(());
    }
    let text = format!("The consumer group has reached its maximum capacity of {max} members.");
    Err(rejections::group_full(group.id(), "group.consumer.max.size", max).with_message(text))
}

/// Validates the member epoch of a heartbeat. The previous epoch is accepted if every partition
/// that the member reports is assigned to it, because the response with the new epoch may have been
/// lost.
fn check_epoch(member: &ConsumerMember, heartbeat: &ConsumerHeartbeat) -> Result<(), Rejection> {
    let fenced = |comparison: &str| {
        let text = format!(
            "The consumer group member has a {comparison} member epoch ({}) than the one known by the group coordinator ({}). \
             The member must abandon all its partitions and rejoin.",
            heartbeat.epoch, member.epoch
        );
        Err(rejections::fenced_epoch(&heartbeat.group, &member.id, heartbeat.epoch, member.epoch)
            .with_message(text))
    };
    if heartbeat.epoch == 0 || heartbeat.epoch == member.epoch {
        return Ok(());
    }
    if heartbeat.epoch > member.epoch {
        return fenced("greater");
    }
    let owned_is_subset_of_assigned = heartbeat.owned.as_ref().is_some_and(|owned| {
        owned.iter().all(|(topic, owned)| {
            member.assigned.get(topic).is_some_and(|assigned| owned.iter().all(|p| assigned.contains_key(p)))
        })
    });
    if heartbeat.epoch == member.previous_epoch && owned_is_subset_of_assigned {
        Ok(())
    } else {
        fenced("smaller")
    }
}

fn updated_member(member: &ConsumerMember, heartbeat: &ConsumerHeartbeat) -> ConsumerMember {
    let mut updated = member.clone();
    let update_if_set = |new: &Option<StrBytes>, old: &mut Option<StrBytes>| {
        if new.is_some() {
            old.clone_from(new);
        }
    };
    update_if_set(&heartbeat.instance_id, &mut updated.instance_id);
    update_if_set(&heartbeat.rack_id, &mut updated.rack_id);
    update_if_set(&heartbeat.assignor, &mut updated.assignor);
    update_if_set(&heartbeat.regex, &mut updated.regex);
    if let Some(timeout_ms) = heartbeat.rebalance_timeout_ms {
        updated.rebalance_timeout_ms = timeout_ms;
    }
    if let Some(topics) = &heartbeat.topics {
        updated.topics.clone_from(topics);
    }
    updated.client_id.clone_from(&heartbeat.client_id);
    updated.client_host.clone_from(&heartbeat.client_host);
    updated.classic = None;
    updated
}

fn assignment(assigned: &Assigned) -> Assignment {
    let topics = assigned.iter().map(|(topic, partitions)| {
        TopicPartitions::default().with_topic_id(*topic).with_partitions(partitions.keys().copied().collect())
    });
    Assignment::default().with_topic_partitions(topics.collect())
}

/// Sends an error response to a heartbeat.
pub(crate) fn reply_error(ctx: &mut Ctx<'_>, to: ReplyTo, rejection: &Rejection) {
    let response = ConsumerGroupHeartbeatResponse::default()
        .with_error_code(ctx.reject(to, rejection).code())
        .with_error_message(rejection.message());
    ctx.reply(to, ResponseKind::ConsumerGroupHeartbeat(response));
}
