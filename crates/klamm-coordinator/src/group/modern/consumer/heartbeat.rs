//! ConsumerGroupHeartbeat (Kafka's `GroupMetadataManager.consumerGroupHeartbeat` and
//! `GroupCoordinatorService.throwIfConsumerGroupHeartbeatRequestIsInvalid`).

use klamm_node::{GroupEvent, ReplyTo, RequestContext, uuid_text};
use klamm_sorted::SortedSet;
use klamm_wire::messages::consumer_group_heartbeat_response::{Assignment, TopicPartitions};
use klamm_wire::messages::{ConsumerGroupHeartbeatRequest, ConsumerGroupHeartbeatResponse, ResponseKind};
use klamm_wire::{ErrorCode, StrBytes};

use super::super::refusal::Refusal;
use super::super::{LEAVE_GROUP_MEMBER_EPOCH, LEAVE_GROUP_STATIC_MEMBER_EPOCH, Partitions, partitions};
use super::group::{Changed, ConsumerGroup};
use super::member::{Assigned, ConsumerMember};
use super::records::ConsumerRecord;
use crate::copies::own;
use crate::group::config::GroupConfig;
use crate::group::done::Done;
use crate::group::env::Env;
use crate::group::groups::Group;
use crate::group::records::Record;
use crate::group::shard::Shard;
use crate::group::write::Wrote;

/// A ConsumerGroupHeartbeat request in the coordinator's internal form. Fields that may be stored
/// are copied.
#[derive(Debug, Clone)]
pub(crate) struct Beat {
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

impl Beat {
    pub(crate) fn new(rc: &RequestContext, request: ConsumerGroupHeartbeatRequest) -> Self {
        Self {
            to: rc.reply_to,
            group: own(&request.group_id),
            member: own(&request.member_id),
            epoch: request.member_epoch,
            instance_id: request.instance_id.as_ref().map(own),
            rack_id: request.rack_id.as_ref().map(own),
            rebalance_timeout_ms: (request.rebalance_timeout_ms != -1)
                .then_some(request.rebalance_timeout_ms),
            topics: request.subscribed_topic_names.map(|names| names.iter().map(|name| own(name)).collect()),
            regex: request.subscribed_topic_regex.as_ref().map(own),
            assignor: request.server_assignor.as_ref().map(own),
            owned: request
                .topic_partitions
                .map(|topics| partitions(topics.into_iter().map(|t| (t.topic_id, t.partitions)))),
            client_id: own(&rc.client_id()),
            client_host: rc.client_host(),
        }
    }

    /// Whether this is a full request, with all fields set. A full request gets a full response.
    const fn is_full(&self) -> bool {
        self.rebalance_timeout_ms.is_some()
            && (self.topics.is_some() || self.regex.is_some())
            && self.owned.is_some()
    }

    const fn leaves(&self) -> bool {
        matches!(self.epoch, LEAVE_GROUP_MEMBER_EPOCH | LEAVE_GROUP_STATIC_MEMBER_EPOCH)
    }
}

/// Validates the request's fields, independently of any group state.
pub(crate) fn validate(
    config: &GroupConfig,
    request: &ConsumerGroupHeartbeatRequest,
    version: i16,
) -> Result<(), Refusal> {
    let invalid = |text: &str| Err(Refusal::new(ErrorCode::InvalidRequest, text));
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
        return Err(Refusal::new(ErrorCode::UnsupportedAssignor, text));
    }
    Ok(())
}

/// The planned effects of a heartbeat.
pub(super) struct Outcome {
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
        let mut beat = Beat::new(rc, request);
        let result = if beat.leaves() {
            self.consumer_leave(env, &beat)
        } else {
            if beat.member.is_empty() {
                // In version 0 the coordinator generates the member id, randomly as in Kafka.
                beat.member = uuid_text(env.ctx.rng.uuid());
            }
            self.consumer_beat(env, &beat)
        };
        if let Err(refusal) = result {
            reply_error(env, beat.to, refusal);
        }
    }

    fn consumer_beat(&mut self, env: &mut Env<'_, '_>, beat: &Beat) -> Result<(), Refusal> {
        let converted = self.groups.classic(&beat.group).cloned();
        let outcome = match self.plan_beat(env, beat) {
            Ok(outcome) => outcome,
            Err(refusal) => {
                if beat.epoch == 0 {
                    self.after_refused_upgrade(env, &beat.group);
                }
                return Err(refusal);
            }
        };
        let Outcome { records, member, assignment_changed, reconciled, checked, cause } = outcome;
        let was_member = self.groups.consumer(&beat.group).is_some_and(|g| g.member(&member.id).is_some());
        let mut response = ConsumerGroupHeartbeatResponse::default()
            .with_member_id(Some(member.id.clone()))
            .with_member_epoch(member.epoch)
            .with_heartbeat_interval_ms(env.consumer_heartbeat_interval_ms(&beat.group));
        if beat.epoch == 0 || beat.is_full() || assignment_changed {
            response = response.with_assignment(Some(assignment(&member.assigned)));
        }
        if !was_member && env.ctx.tracing() {
            env.ctx.trace(GroupEvent::MemberJoined { group: beat.group.clone(), member: member.id.clone() });
        }
        let session_timeout_ms = env.consumer_session_timeout_ms(&beat.group);
        self.set_member_session(env, &beat.group, &member.id, session_timeout_ms);
        if reconciled {
            self.set_rebalance_timer(env, &beat.group, &member);
        }
        let done = Done::ConsumerHeartbeat { to: beat.to, response: Box::new(response) };
        let wrote = self.write_consumer(env, &beat.group, records, done, cause);
        if matches!(wrote, Wrote::Failed(_)) {
            return Ok(());
        }
        if let (Some((offset, epoch)), Some(group)) = (checked, self.groups.consumer_mut(&beat.group)) {
            group.base.set_metadata_checked(offset, epoch);
        }
        if let Some(classic) = converted {
            self.end_classic(env, classic);
        }
        self.maybe_refresh_regexes(env, &beat.group);
        Ok(())
    }

    /// Computes the effects of a heartbeat without modifying any state.
    fn plan_beat(&self, env: &Env<'_, '_>, beat: &Beat) -> Result<Outcome, Refusal> {
        let mut records = Vec::new();
        let joins = beat.epoch == 0;
        let made;
        let group = match self.groups.group(&beat.group) {
            Some(Group::Consumer(group)) => &**group,
            found => {
                made = self.make_consumer_group(env, &beat.group, found, joins, &mut records)?;
                &made
            }
        };
        check_capacity(env.config, group, beat)?;
        let old = self.member_of_beat(group, beat, joins, &mut records)?;
        let mut updated = updated_member(&old, beat);
        let mut change = MemberChange::new(group, &old, &updated);
        if updated != old {
            records.push(group.record(ConsumerRecord::member(&updated)));
        }
        change.regex(group, &old, &updated, &mut records)?;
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
        let (target_epoch, target) =
            self.update_target(env, group, epoch, &old, &updated, &change.after, &mut records);
        let before = updated.clone();
        updated = self.reconcile(
            env,
            group,
            &updated,
            (target_epoch, &target),
            subscription_changed,
            beat.owned.as_ref(),
            &mut records,
        )?;
        Ok(Outcome {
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
    fn member_of_beat(
        &self,
        group: &ConsumerGroup,
        beat: &Beat,
        joins: bool,
        records: &mut Vec<Record>,
    ) -> Result<ConsumerMember, Refusal> {
        let Some(instance_id) = &beat.instance_id else {
            let member = match group.member(&beat.member) {
                Some(member) => member.clone(),
                None if joins => ConsumerMember::new(beat.member.clone()),
                None => group.require(&beat.member)?.clone(),
            };
            check_epoch(&member, beat)?;
            return Ok(member);
        };
        let existing = group.static_member(instance_id);
        if !joins {
            let member = require_static(existing, &beat.member, instance_id)?;
            check_epoch(member, beat)?;
            return Ok(member.clone());
        }
        match existing {
            None => Ok(group
                .member(&beat.member)
                .cloned()
                .unwrap_or_else(|| ConsumerMember::new(beat.member.clone()))),
            Some(existing) => {
                if !existing.is_classic() && existing.epoch != LEAVE_GROUP_STATIC_MEMBER_EPOCH {
                    let text = format!(
                        "Static member {} with instance id {instance_id} cannot join the group because the instance id \
                         is owned by {} member.",
                        beat.member, existing.id
                    );
                    return Err(Refusal::new(ErrorCode::UnreleasedInstanceId, text));
                }
                Ok(replace_static(group, existing, &beat.member, records))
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
    let target = group.base.target.of(&existing.id);
    records.push(group.record(ConsumerRecord::TargetMember(id.clone(), Some(target))));
    records.push(group.record(ConsumerRecord::current(&member)));
    member
}

/// Returns the static member with the request's instance id, if it has the request's member id.
pub(super) fn require_static<'g>(
    existing: Option<&'g ConsumerMember>,
    member: &StrBytes,
    instance_id: &StrBytes,
) -> Result<&'g ConsumerMember, Refusal> {
    let Some(existing) = existing else {
        let text = format!("Instance id {instance_id} is unknown.");
        return Err(Refusal::new(ErrorCode::UnknownMemberId, text));
    };
    if existing.id != *member {
        let text = format!(
            "Static member {member} with instance id {instance_id} was fenced by member {}.",
            existing.id
        );
        return Err(Refusal::new(ErrorCode::FencedInstanceId, text));
    }
    Ok(existing)
}

/// The effects on a group of a change to one member.
struct MemberChange {
    after: Changed,
    regex_changed: bool,
    /// Whether the new regular expression is already resolved.
    regex_resolved: bool,
}

impl MemberChange {
    fn new(group: &ConsumerGroup, old: &ConsumerMember, updated: &ConsumerMember) -> Self {
        Self {
            after: group.with_change(Some(old), Some(updated)),
            regex_changed: false,
            regex_resolved: false,
        }
    }

    /// Validates a new regular expression, and deletes the old one if it has no other subscriber
    /// (`maybeUpdateRegularExpressions`).
    fn regex(
        &mut self,
        group: &ConsumerGroup,
        old: &ConsumerMember,
        updated: &ConsumerMember,
        records: &mut Vec<Record>,
    ) -> Result<(), Refusal> {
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
            Some(regex) if group.subscribers_of(regex) == 0 => super::regex::check(regex)?,
            Some(regex) => self.regex_resolved = group.resolved.contains_key(regex),
            None => self.regex_resolved = old.regex().is_some(),
        }
        Ok(())
    }

    const fn cause(&self, names_changed: bool, assignor_changed: bool) -> &'static str {
        match (names_changed, self.regex_resolved, assignor_changed) {
            (true, ..) => "a member changed its topics",
            (_, true, _) => "a member changed its regular expression",
            (.., true) => "another assignor is preferred",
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
        after: &Changed,
        bump: bool,
        records: &mut Vec<Record>,
    ) -> i32 {
        let hash = super::super::base::ModernGroup::hash_of(&after.subscriptions, &*env.host);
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

fn check_capacity(config: &GroupConfig, group: &ConsumerGroup, beat: &Beat) -> Result<(), Refusal> {
    check_room(config, group, &beat.member, beat.instance_id.as_ref())
}

/// Checks that the group has capacity for a member (`throwIfConsumerGroupIsFull`).
pub(super) fn check_room(
    config: &GroupConfig,
    group: &ConsumerGroup,
    member: &StrBytes,
    instance_id: Option<&StrBytes>,
) -> Result<(), Refusal> {
    let max = config.consumer.max_size;
    let known = instance_id.is_some_and(|instance| group.static_member(instance).is_some())
        || group.member(member).is_some();
    if known || group.members().len() < max {
        return Ok(());
    }
    let text = format!("The consumer group has reached its maximum capacity of {max} members.");
    Err(Refusal::new(ErrorCode::GroupMaxSizeReached, text))
}

/// Validates the member epoch of a heartbeat. The previous epoch is accepted if every partition
/// that the member reports is assigned to it, because the response with the new epoch may have been
/// lost.
fn check_epoch(member: &ConsumerMember, beat: &Beat) -> Result<(), Refusal> {
    let fenced = |how: &str| {
        let text = format!(
            "The consumer group member has a {how} member epoch ({}) than the one known by the group coordinator ({}). \
             The member must abandon all its partitions and rejoin.",
            beat.epoch, member.epoch
        );
        Err(Refusal::new(ErrorCode::FencedMemberEpoch, text))
    };
    if beat.epoch == 0 || beat.epoch == member.epoch {
        return Ok(());
    }
    if beat.epoch > member.epoch {
        return fenced("greater");
    }
    let owns_only_its_own = beat.owned.as_ref().is_some_and(|owned| {
        owned.iter().all(|(topic, owned)| {
            member.assigned.get(topic).is_some_and(|has| owned.iter().all(|p| has.contains_key(p)))
        })
    });
    if beat.epoch == member.previous_epoch && owns_only_its_own { Ok(()) } else { fenced("smaller") }
}

fn updated_member(member: &ConsumerMember, beat: &Beat) -> ConsumerMember {
    let mut updated = member.clone();
    let keep = |new: &Option<StrBytes>, old: &mut Option<StrBytes>| {
        if new.is_some() {
            old.clone_from(new);
        }
    };
    keep(&beat.instance_id, &mut updated.instance_id);
    keep(&beat.rack_id, &mut updated.rack_id);
    keep(&beat.assignor, &mut updated.assignor);
    keep(&beat.regex, &mut updated.regex);
    if let Some(timeout_ms) = beat.rebalance_timeout_ms {
        updated.rebalance_timeout_ms = timeout_ms;
    }
    if let Some(topics) = &beat.topics {
        updated.topics.clone_from(topics);
    }
    updated.client_id.clone_from(&beat.client_id);
    updated.client_host.clone_from(&beat.client_host);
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
pub(crate) fn reply_error(env: &mut Env<'_, '_>, to: ReplyTo, refusal: Refusal) {
    env.ctx.reply(to, ResponseKind::ConsumerGroupHeartbeat(error_response(refusal)));
}

/// Builds the error response to a heartbeat.
pub(crate) fn error_response(refusal: Refusal) -> ConsumerGroupHeartbeatResponse {
    ConsumerGroupHeartbeatResponse::default()
        .with_error_code(refusal.error.code())
        .with_error_message(refusal.message)
}
