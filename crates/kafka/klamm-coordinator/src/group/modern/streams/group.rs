//! A streams group (Kafka's `StreamsGroup`).

use klamm_common::Rejection;
use klamm_common::state::GroupState;
use klamm_sorted::{SortedMap, SortedSet};
use klamm_wire::StrBytes;

use super::internal_topics::ConfiguredTopology;
use super::member::{StreamsMember, TaskOffsets};
use super::records::{StreamsGroupMetadata, StreamsRecord};
use super::tasks::{AssignedTasks, TargetTasks, Task};
use super::topology::StreamsTopology;
use crate::group::records::Record;
use crate::group::rejections;

/// The processes that own each task, including tasks pending revocation.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub(crate) struct TaskOwners {
    /// The process id for each active task.
    pub(super) active: SortedMap<Task, StrBytes>,
    /// The process ids for each standby task.
    pub(super) standby: SortedMap<Task, SortedSet<StrBytes>>,
}

/// Group state that is not persisted.
#[derive(Debug, Clone, Default, PartialEq)]
pub(crate) struct TransientState {
    /// The topology resolved against the existing topics.
    pub(super) configured: Option<ConfiguredTopology>,
    /// The metadata offset and group epoch at which the metadata hash was last checked.
    pub(super) checked: Option<(i64, i32)>,
    /// The member that requested an application shutdown.
    pub(super) shutdown: Option<StrBytes>,
    /// Bumped whenever the endpoint-to-partitions map changes.
    pub(super) endpoint_epoch: i32,
    /// The changelog offsets reported by each member.
    pub(super) offsets: SortedMap<StrBytes, TaskOffsets>,
}

#[derive(Debug, Clone, PartialEq)]
pub(crate) struct StreamsGroup {
    id: StrBytes,
    /// The group epoch and the metadata that it reflects.
    pub(crate) metadata: StreamsGroupMetadata,
    /// The target assignment's epoch and wall-clock timestamp in milliseconds.
    pub(crate) target: (i32, i64),
    /// The target assignment of each member.
    pub(crate) targets: SortedMap<StrBytes, TargetTasks>,
    pub(crate) topology: Option<StreamsTopology>,
    members: SortedMap<StrBytes, StreamsMember>,
    /// Member ids by group instance id.
    static_members: SortedMap<StrBytes, StrBytes>,
    pub(super) owners: TaskOwners,
    pub(super) transient: TransientState,
}

impl StreamsGroup {
    /// Creates a group that has not been persisted yet.
    pub(crate) fn new(id: StrBytes, initial_epoch: i32) -> Self {
        Self {
            id,
            metadata: StreamsGroupMetadata {
                epoch: initial_epoch,
                validated_topology_epoch: -1,
                ..StreamsGroupMetadata::default()
            },
            target: (initial_epoch, 0),
            targets: SortedMap::new(),
            topology: None,
            members: SortedMap::new(),
            static_members: SortedMap::new(),
            owners: TaskOwners::default(),
            transient: TransientState::default(),
        }
    }

    pub(crate) const fn id(&self) -> &StrBytes {
        &self.id
    }

    /// Returns the group's state, derived from the epochs and members.
    pub(crate) fn state(&self) -> GroupState {
        let topology = self.topology.as_ref().map(|topology| topology.epoch);
        if self.members.is_empty() {
            GroupState::Empty
        } else if topology != Some(self.metadata.validated_topology_epoch) {
            GroupState::NotReady
        } else if self.metadata.epoch > self.target.0 {
            GroupState::Assigning
        } else if self.members.values().all(|member| member.is_reconciled_to(self.target.0)) {
            GroupState::Stable
        } else {
            GroupState::Reconciling
        }
    }

    pub(crate) fn is_empty(&self) -> bool {
        self.members.is_empty()
    }

    /// Returns the members, ordered by id.
    pub(crate) fn members(&self) -> impl ExactSizeIterator<Item = &StreamsMember> {
        self.members.values()
    }

    pub(crate) fn member(&self, id: &StrBytes) -> Option<&StreamsMember> {
        self.members.get(id)
    }

    /// Returns a member, or `UNKNOWN_MEMBER_ID` with Kafka's message.
    pub(crate) fn require_member(&self, id: &StrBytes) -> Result<&StreamsMember, Rejection> {
        self.member(id).ok_or_else(|| {
            let text = format!("Member {id} is not a member of group {}.", self.id);
            rejections::unknown_member(self.id(), id).with_message(text)
        })
    }

    /// Returns the static member with a request's instance id, if it has the request's member id.
    pub(crate) fn require_static(
        &self,
        id: &StrBytes,
        instance_id: &StrBytes,
    ) -> Result<&StreamsMember, Rejection> {
        let owner = self.static_member(instance_id).map(|owner| (&owner.id, owner));
        rejections::require_instance_owner(self.id(), id, instance_id, owner)
    }

    /// Returns the member with a group instance id.
    pub(crate) fn static_member(&self, instance_id: &StrBytes) -> Option<&StreamsMember> {
        self.members.get(self.static_members.get(instance_id)?)
    }

    /// Returns a member's target assignment.
    pub(crate) fn target_of(&self, member: &StrBytes) -> TargetTasks {
        self.targets.get(member).cloned().unwrap_or_default()
    }

    /// Whether the group has members and its topology consumes the topic.
    pub(crate) fn is_subscribed_to(&self, topic: &StrBytes) -> bool {
        !self.is_empty()
            && self.topology.as_ref().is_some_and(|topology| topology.subtopology_for_topic(topic).is_some())
    }

    /// Wraps a record with this group's id.
    pub(crate) fn record(&self, record: StreamsRecord) -> Record {
        Record::Streams { group: self.id.clone(), record }
    }

    /// Returns the tombstones that delete the group.
    pub(crate) fn tombstones(&self) -> Vec<Record> {
        let ids = || self.members.keys().cloned();
        let mut records = Vec::new();
        records.extend(ids().map(|id| StreamsRecord::Current(id, None)));
        records.extend(ids().map(|id| StreamsRecord::TargetMember(id, None)));
        records.push(StreamsRecord::Target(None));
        records.extend(ids().map(|id| StreamsRecord::Member(id, None)));
        records.push(StreamsRecord::Epoch(None));
        records.push(StreamsRecord::Topology(None));
        records.into_iter().map(|record| self.record(record)).collect()
    }

    /// Adds or replaces a member.
    pub(super) fn update_member(&mut self, member: StreamsMember) {
        self.unregister_member(&member.id);
        if let Some(instance) = &member.instance_id {
            self.static_members.insert(instance.clone(), member.id.clone());
        }
        for AssignedTasks { active, standby } in [&member.assigned, &member.revoking] {
            let process = &member.process_id;
            self.owners.active.extend(active.keys().map(|task| (task.clone(), process.clone())));
            for task in standby {
                self.owners.standby.entry(task.clone()).or_default().insert(process.clone());
            }
        }
        self.members.insert(member.id.clone(), member);
    }

    pub(super) fn remove_member(&mut self, id: &StrBytes) {
        self.unregister_member(id);
        self.transient.offsets.remove(id);
        if self.members.is_empty() {
            self.transient.shutdown = None;
        }
    }

    fn unregister_member(&mut self, id: &StrBytes) {
        let Some(member) = self.members.remove(id) else { return };
        if let Some(instance) = &member.instance_id {
            self.static_members.remove(instance);
        }
        for AssignedTasks { active, standby } in [&member.assigned, &member.revoking] {
            for task in active.keys() {
                if self.owners.active.get(task) == Some(&member.process_id) {
                    self.owners.active.remove(task);
                }
            }
            for task in standby {
                if let Some(processes) = self.owners.standby.get_mut(task) {
                    processes.remove(&member.process_id);
                    if processes.is_empty() {
                        self.owners.standby.remove(task);
                    }
                }
            }
        }
    }
}
