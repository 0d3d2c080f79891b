//! Target assignment and member reconciliation for consumer groups (Kafka's
//! `maybeUpdateTargetAssignment`, `maybeReconcile` and `TargetAssignmentBuilder`).

use klamm_common::state::GroupState;
use klamm_common::trace::cause::RemovalCause;
use klamm_common::{GroupEvent, Rejection, TopicPartition};
use klamm_sorted::{DynSort as _, SortedMap, SortedSet};
use klamm_wire::{StrBytes, Uuid};

use super::super::Partitions;
use super::super::assignor::{Assignor, GroupSpec, MemberSpec};
use super::super::share::records::ShareRecord;
use super::group::{ConsumerGroup, UpdatedSubscriptions};
use super::member::{Assigned, ConsumerMember, MemberState, with_epoch};
use super::reconcile::Reconciliation;
use super::records::{ConsumerRecord, CurrentAssignment};
use crate::group::deferred::DeferredEvent;
use crate::group::env::Env;
use crate::group::records::Record;
use crate::group::shard::Shard;
use crate::group::write::WriteOutcome;

impl Shard {
    /// Computes a new target assignment if the group epoch is newer and the assignment interval has
    /// elapsed. Returns the target epoch and the member's target assignment.
    #[expect(clippy::too_many_arguments, reason = "the arguments are the state of one heartbeat")]
    pub(super) fn maybe_update_target_assignment(
        &self,
        env: &Env<'_, '_>,
        group: &ConsumerGroup,
        epoch: i32,
        old: &ConsumerMember,
        updated: &ConsumerMember,
        after: &UpdatedSubscriptions,
        records: &mut Vec<Record>,
    ) -> (i32, Partitions) {
        let target = &group.base.target;
        let previous_target = |member: &ConsumerMember| {
            let known = member.instance_id.as_ref().and_then(|instance| group.static_member(instance));
            target.for_member(known.map_or(&member.id, |known| &known.id))
        };
        let interval_ms = env.consumer_assignment_interval_ms(group.id());
        if target.epoch >= epoch || !target.can_recompute(interval_ms, env.wall_ms()) {
            return (target.epoch, previous_target(updated));
        }
        let spec = group.spec(env, Some((old, updated)), after);
        let name = after.preferred_assignor().map(|name| name.as_str());
        let assignor =
            name.and_then(Assignor::from_name).unwrap_or_else(|| env.config.consumer.default_assignor());
        let mut assignment = assignor.assign(&spec);
        let mut member_target = Partitions::new();
        for member in spec.members {
            let new = assignment.remove(&member.id).unwrap_or_default();
            let known = target.get(&member.id).is_some()
                || member.id == updated.id && replaces_static_member(group, updated);
            if !known || member.previous != new {
                records
                    .push(group.record(ConsumerRecord::TargetMember(member.id.clone(), Some(new.clone()))));
            }
            if member.id == updated.id {
                member_target = new;
            }
        }
        records.push(group.record(ConsumerRecord::Target(Some((epoch, env.wall_ms())))));
        (epoch, member_target)
    }

    /// Moves a member one step towards its target assignment (`maybeReconcile`).
    #[expect(clippy::too_many_arguments, reason = "the arguments are the state of one heartbeat")]
    pub(super) fn reconcile(
        &self,
        env: &Env<'_, '_>,
        group: &ConsumerGroup,
        member: &ConsumerMember,
        (target_epoch, target): (i32, &Partitions),
        subscription_changed: bool,
        owned: Option<&Partitions>,
        records: &mut Vec<Record>,
    ) -> Result<ConsumerMember, Rejection> {
        if !subscription_changed && member.is_reconciled_to(target_epoch) {
            return Ok(member.clone());
        }
        let subscribed = group.topic_ids(env, member);
        let updated = Reconciliation {
            target_epoch,
            target,
            subscribed: &subscribed,
            subscription_changed,
            owned,
            is_owned: &|topic, partition| group.partition_epoch(topic, partition).is_some(),
        }
        .apply(member)?;
        if updated != *member {
            records.push(group.record(ConsumerRecord::current(&updated)));
        }
        Ok(updated)
    }

    /// Writes the records of a consumer, share or streams group, and traces them.
    pub(crate) fn write_modern(
        &mut self,
        env: &mut Env<'_, '_>,
        id: &StrBytes,
        records: Vec<Record>,
        deferred: DeferredEvent,
        cause: impl Into<RemovalCause>,
    ) -> WriteOutcome {
        let cause = cause.into();
        if records.is_empty() {
            self.after_writes(env, deferred);
            return WriteOutcome::Nothing;
        }
        if !env.ctx.tracing() {
            return self.write(env, records, true, deferred);
        }
        let state = |shard: &Self| shard.groups.group(id).map_or(GroupState::Dead, |group| group.state());
        let from = state(self);
        let events: Vec<GroupEvent> =
            records.iter().filter_map(|record| trace_event(env, record, cause)).collect();
        let write_outcome = self.write(env, records, true, deferred);
        if write_outcome == WriteOutcome::Appended {
            for trace_event in events {
                env.ctx.trace(trace_event);
            }
            let to = state(self);
            if from != to {
                let generation = self.groups.group(id).map_or(0, |group| group.generation());
                env.ctx.trace(GroupEvent::GroupState {
                    group: id.clone(),
                    from: from.name(),
                    to: to.name(),
                    generation,
                    cause: cause.as_str(),
                });
            }
        }
        write_outcome
    }
}

/// Whether the member's instance id is already in the group, so that its target assignment carries
/// over to the new member id.
fn replaces_static_member(group: &ConsumerGroup, member: &ConsumerMember) -> bool {
    member.instance_id.as_ref().and_then(|instance| group.static_member(instance)).is_some()
}

/// Returns the trace event for a record, if it has one.
fn trace_event(env: &Env<'_, '_>, record: &Record, cause: RemovalCause) -> Option<GroupEvent> {
    if let Record::Share { group, record } = record {
        return share_trace_event(env, group.clone(), record, cause);
    }
    if let Record::Streams { group, record } = record {
        return super::super::streams::trace::event(group.clone(), record, cause);
    }
    let Record::Consumer { group, record } = record else { return None };
    let group = group.clone();
    match record {
        ConsumerRecord::Epoch(Some((epoch, _))) => {
            Some(GroupEvent::GroupEpochBumped { group, epoch: *epoch, cause: cause.as_str() })
        }
        ConsumerRecord::Target(Some((epoch, _))) => {
            Some(GroupEvent::TargetAssignmentComputed { group, epoch: *epoch })
        }
        ConsumerRecord::Current(member, Some(current)) => {
            let CurrentAssignment { epoch, state, assigned, revoking, .. } = &**current;
            Some(GroupEvent::MemberReconciled {
                group,
                member: member.clone(),
                epoch: *epoch,
                state: state.name(),
                assigned: with_topic_names(env, assigned),
                revoking: with_topic_names(env, revoking),
            })
        }
        ConsumerRecord::Member(member, None) => {
            Some(GroupEvent::MemberRemoved { group, member: member.clone(), cause })
        }
        _ => None,
    }
}

/// Returns the trace event for a share group record, if it has one.
fn share_trace_event(
    env: &Env<'_, '_>,
    group: StrBytes,
    record: &ShareRecord,
    cause: RemovalCause,
) -> Option<GroupEvent> {
    match record {
        ShareRecord::Epoch(Some((epoch, _))) => {
            Some(GroupEvent::GroupEpochBumped { group, epoch: *epoch, cause: cause.as_str() })
        }
        ShareRecord::Target(Some((epoch, _))) => {
            Some(GroupEvent::TargetAssignmentComputed { group, epoch: *epoch })
        }
        ShareRecord::Current(member, Some(current)) => Some(GroupEvent::MemberReconciled {
            group,
            member: member.clone(),
            epoch: current.epoch,
            state: MemberState::Stable.name(),
            assigned: with_topic_names(env, &with_epoch(&current.assigned, current.epoch)),
            revoking: Vec::new(),
        }),
        ShareRecord::Member(member, None) => {
            Some(GroupEvent::MemberRemoved { group, member: member.clone(), cause })
        }
        _ => None,
    }
}

/// Resolves topic ids to names, omitting deleted topics.
pub(super) fn with_topic_names(env: &Env<'_, '_>, assigned: &Assigned) -> Vec<TopicPartition> {
    let mut names: Vec<TopicPartition> = Vec::new();
    for (id, partitions) in assigned {
        if let Some(topic) = env.host.topic_name(*id) {
            names.extend(partitions.keys().map(|p| TopicPartition::new(topic.clone(), *p)));
        }
    }
    names.dyn_sort();
    names
}

impl ConsumerGroup {
    /// Returns the ids of the member's subscribed topics that exist.
    pub(crate) fn topic_ids(&self, env: &Env<'_, '_>, member: &ConsumerMember) -> SortedSet<Uuid> {
        self.subscribed_topics_of(member)
            .iter()
            .filter_map(|topic| env.host.topic(topic))
            .map(|topic| topic.id)
            .collect()
    }

    /// Builds the assignor input for the group with one member updated.
    fn spec(
        &self,
        env: &Env<'_, '_>,
        change: Option<(&ConsumerMember, &ConsumerMember)>,
        after: &UpdatedSubscriptions,
    ) -> GroupSpec {
        let mut members: SortedMap<&StrBytes, (&ConsumerMember, Partitions)> =
            self.members().map(|m| (&m.id, (m, self.base.target.for_member(&m.id)))).collect();
        if let Some((_, updated)) = change {
            let replaced = updated.instance_id.as_ref().and_then(|instance| self.static_member(instance));
            let previous_target = replaced
                .and_then(|replaced| members.remove(&replaced.id))
                .map(|(_, previous_target)| previous_target);
            let previous_target = previous_target.unwrap_or_else(|| self.base.target.for_member(&updated.id));
            members.insert(&updated.id, (updated, previous_target));
        }
        let homogeneous = after.is_homogeneous(members.len());
        let mut partitions = SortedMap::new();
        let members = members.into_values().map(|(member, previous_target)| {
            let mut topics = SortedSet::new();
            for topic in self.subscribed_topics_of(member).iter().filter_map(|topic| env.host.topic(topic)) {
                topics.insert(topic.id);
                partitions.insert(topic.id, topic.partitions);
            }
            MemberSpec {
                id: member.id.clone(),
                instance_id: member.instance_id.clone(),
                topics,
                previous: previous_target,
            }
        });
        GroupSpec { members: members.collect(), homogeneous, partitions }
    }
}
