//! The target assignment of a streams group (Kafka's `maybeUpdateStreamsTargetAssignment` and the
//! streams `TargetAssignmentBuilder`).

use klamm_common::config::group_resource::STREAMS_ASSIGNMENT_INTERVAL_MS;
use klamm_sorted::SortedMap;
use klamm_wire::StrBytes;
use klamm_wire::messages::streams_group_heartbeat_response::Status;

use super::assignor::{self, MemberSpec, SubtopologySpec};
use super::group::StreamsGroup;
use super::internal_topics::ConfiguredTopology;
use super::member::{StreamsMember, TaskOffsets};
use super::records::StreamsRecord;
use super::status::{ASSIGNMENT_DELAYED, status};
use super::tasks::TargetTasks;
use crate::group::deferred::DeferredEvent;
use crate::group::env::Env;
use crate::group::records::Record;
use crate::group::shard::Shard;
use crate::group::timer::GroupTimer;

/// The assignment config key for the number of standby replicas.
pub(super) const NUM_STANDBY_REPLICAS: &str = "num.standby.replicas";

/// The inputs for computing a group's target assignment.
pub(super) struct TargetAssignmentBuilder<'a> {
    pub(super) group: &'a StreamsGroup,
    /// The new group epoch.
    pub(super) epoch: i32,
    /// The topology resolved against the existing topics.
    pub(super) configured: &'a ConfiguredTopology,
    /// The settings that affect the assignment.
    pub(super) configs: &'a SortedMap<StrBytes, StrBytes>,
    /// The changelog offsets reported by each member.
    pub(super) offsets: &'a SortedMap<StrBytes, TaskOffsets>,
}

impl TargetAssignmentBuilder<'_> {
    /// Computes a new target assignment if the group epoch is newer and the assignment interval has
    /// elapsed. Returns the target epoch and the target assignment of `member`, which may be new or
    /// have a new id.
    pub(super) fn maybe_update(
        &self,
        env: &Env<'_, '_>,
        member: Option<&StreamsMember>,
        records: &mut Vec<Record>,
        statuses: &mut Vec<Status>,
    ) -> (i32, TargetTasks) {
        let Self { group, epoch, .. } = *self;
        let replaced = member
            .and_then(|member| member.instance_id.as_ref())
            .and_then(|instance| group.static_member(instance))
            .filter(|known| member.is_some_and(|member| member.id != known.id));
        let old_id = |id: &StrBytes| match replaced {
            Some(known) if member.is_some_and(|member| member.id == *id) => known.id.clone(),
            _ => id.clone(),
        };
        let member_target = member.map(|member| group.target_of(&old_id(&member.id))).unwrap_or_default();
        if group.target.0 >= epoch {
            return (group.target.0, member_target);
        }
        let interval_ms = env.group_config_or(
            group.id(),
            STREAMS_ASSIGNMENT_INTERVAL_MS,
            env.config.streams.assignment_interval_ms,
        );
        let (_, computed_ms) = group.target;
        if computed_ms != 0
            && interval_ms != 0
            && env.wall_ms() < computed_ms.saturating_add(interval_ms.into())
        {
            statuses.push(status(
                ASSIGNMENT_DELAYED,
                "Assignment delayed due to the configured assignment interval.",
            ));
            return (group.target.0, member_target);
        }
        let mut members: SortedMap<&StrBytes, &StreamsMember> = group.members().map(|m| (&m.id, m)).collect();
        if let Some(known) = replaced {
            members.remove(&known.id);
        }
        members.extend(member.map(|member| (&member.id, member)));
        let mut targets = self.assign(&members);
        let mut member_target = TargetTasks::default();
        for id in members.into_keys() {
            let new = targets.remove(id).unwrap_or_default();
            if group.targets.get(&old_id(id)) != Some(&new) {
                records.push(group.record(StreamsRecord::TargetMember(id.clone(), Some(new.clone()))));
            }
            if member.is_some_and(|member| member.id == *id) {
                member_target = new;
            }
        }
        records.push(group.record(StreamsRecord::Target(Some((epoch, env.wall_ms())))));
        (epoch, member_target)
    }

    /// Runs the assignor. No tasks are assigned while topics are missing.
    fn assign(&self, members: &SortedMap<&StrBytes, &StreamsMember>) -> SortedMap<StrBytes, TargetTasks> {
        let Some(subtopologies) = self.configured.ready() else { return SortedMap::new() };
        let subtopologies = subtopologies.iter().map(|(id, subtopology)| {
            let stateful = !subtopology.changelogs.is_empty();
            (id.clone(), SubtopologySpec { tasks: subtopology.tasks, stateful })
        });
        let members = members.iter().map(|(id, member)| {
            let spec = MemberSpec {
                process: member.process_id.clone(),
                active: member.assigned.active.keys().cloned().collect(),
                standby: member.assigned.standby.clone(),
                offsets: self.offsets.get(*id).map(|offsets| offsets.positions.clone()).unwrap_or_default(),
            };
            ((*id).clone(), spec)
        });
        let replicas = self.configs.get(NUM_STANDBY_REPLICAS.as_bytes());
        let replicas = replicas.and_then(|value| value.parse().ok()).unwrap_or(0);
        assignor::assign(&members.collect(), &subtopologies.collect(), replicas)
    }
}

impl Shard {
    /// Returns the timer key for a group's initial rebalance delay.
    pub(crate) fn initial_rebalance_timer(&self, group: &StrBytes) -> GroupTimer {
        GroupTimer::InitialRebalance { partition: self.partition, group: group.clone() }
    }

    /// Computes the first target assignment once the initial rebalance delay has elapsed.
    pub(crate) fn on_initial_rebalance(&mut self, env: &mut Env<'_, '_>, id: &StrBytes) {
        let Some(group) = self.groups.streams(id).filter(|group| !group.is_empty()) else { return };
        // The heartbeat that creates a group does not cache the configured topology. The next
        // heartbeat does, and it also computes the assignment.
        let Some(configured) = &group.transient.configured else { return };
        let builder = TargetAssignmentBuilder {
            group,
            epoch: group.metadata.epoch,
            configured,
            configs: &group.metadata.configs,
            offsets: &group.transient.offsets,
        };
        let mut records = Vec::new();
        builder.maybe_update(env, None, &mut records, &mut Vec::new());
        let _ =
            self.write_modern(env, id, records, DeferredEvent::Noop, "the initial rebalance delay elapsed");
    }
}
