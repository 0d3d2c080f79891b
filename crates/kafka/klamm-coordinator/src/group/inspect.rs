//! Detailed group snapshots for the cluster-wide invariant checker.

use klamm_common::TopicPartition;
use klamm_common::state::{GroupState, GroupType};
use klamm_sorted::{SortedMap, SortedSet};
use klamm_wire::{StrBytes, Uuid};

use super::GroupCoordinator;
use super::classic::group::ClassicGroup;
use super::groups::Group;
use super::modern::consumer::group::ConsumerGroup;
use super::modern::consumer::member::{Assigned, ConsumerMember};
use super::offsets::store::View;

/// The latest state of a group at its coordinator, including uncommitted changes.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct GroupInspection {
    /// The group's type, or `None` if the group does not exist.
    pub kind: Option<GroupType>,
    /// The group's state, or `None` if the group does not exist.
    pub state: Option<GroupState>,
    /// The generation or group epoch.
    pub epoch: i32,
    /// The target assignment epoch, or a classic group's generation.
    pub target_epoch: i32,
    /// The metadata offset below which every topic creation is reflected in a consumer group's
    /// epoch; `None` if unknown.
    pub checked_metadata_offset: Option<i64>,
    /// The members. In a consumer group they are ordered by id.
    pub members: Vec<GroupMemberInspection>,
    /// The committed offsets, including unreplicated ones that a failover may lose.
    pub offsets: SortedMap<TopicPartition, i64>,
}

/// The assignment epoch of each partition, by topic id and partition index.
pub type AssignedPartitions = SortedMap<(Uuid, i32), i32>;

/// A snapshot of a group member. Fields specific to the consumer protocol are empty in a classic
/// group.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct GroupMemberInspection {
    pub id: StrBytes,
    /// The group instance id.
    pub instance: Option<StrBytes>,
    /// The member epoch, or a classic group's generation.
    pub epoch: i32,
    /// Whether the member uses the classic protocol.
    pub is_classic: bool,
    /// Whether the member has reached its target assignment.
    pub is_reconciled: bool,
    /// The session timeout, in milliseconds.
    pub session_timeout_ms: i32,
    /// The time that a member of a consumer group has to revoke its partitions.
    pub rebalance_timeout_ms: i32,
    /// Whether the member is exempt from session expiry because it is waiting for a response.
    pub awaits_response: bool,
    /// The API of a classic member's parked request: `JoinGroup` or `SyncGroup`.
    pub parked_api: Option<&'static str>,
    /// The subscribed topics.
    pub topics: SortedSet<StrBytes>,
    /// The assigned partitions.
    pub assigned: AssignedPartitions,
    /// The partitions pending revocation.
    pub revoking: AssignedPartitions,
    /// The target assignment.
    pub target: SortedSet<(Uuid, i32)>,
}

impl GroupInspection {
    pub fn member(&self, id: &StrBytes) -> Option<&GroupMemberInspection> {
        self.members.iter().find(|member| member.id == *id)
    }
}

impl GroupCoordinator {
    /// Returns a snapshot of a group in the given partition of `__consumer_offsets`, or `None` if
    /// this broker does not lead that partition or is still loading it.
    pub fn inspect(&self, partition: i32, id: &StrBytes) -> Option<GroupInspection> {
        let shard = &self.shards.serving(partition).ok()?.state;
        let offsets = shard.offsets.of_group(View::Latest, id);
        let offsets = offsets
            .map(|(topic, partition, value)| (TopicPartition::new(topic.clone(), partition), value.offset));
        let mut inspection = match shard.groups.group(id) {
            Some(Group::Classic(group)) => classic(group),
            Some(Group::Consumer(group)) => consumer(group, self.config.consumer.session_timeout_ms),
            Some(group @ (Group::Share(_) | Group::Streams(_))) => GroupInspection {
                kind: Some(group.kind()),
                state: Some(group.state()),
                epoch: group.generation(),
                ..GroupInspection::default()
            },
            None => GroupInspection::default(),
        };
        inspection.offsets = offsets.collect();
        Some(inspection)
    }

    /// Returns the producers whose open transactions have committed an offset of a group, for each
    /// of the group's partitions. `partition` is that of `__consumer_offsets`.
    pub fn pending_offsets(
        &self,
        partition: i32,
        id: &StrBytes,
    ) -> SortedMap<TopicPartition, SortedSet<i64>> {
        let mut producers = SortedMap::new();
        let Ok(owned) = self.shards.serving(partition) else { return producers };
        let pending = &owned.state.pending;
        for (topic, index) in pending.of_group(id) {
            producers.insert(TopicPartition::new(topic.clone(), index), pending.producers(id, topic, index));
        }
        producers
    }
}

fn classic(group: &ClassicGroup) -> GroupInspection {
    let member = |member: &super::classic::member::Member| GroupMemberInspection {
        id: member.id.clone(),
        instance: member.instance_id.clone(),
        epoch: group.generation(),
        is_classic: true,
        is_reconciled: true,
        session_timeout_ms: member.session_timeout_ms,
        awaits_response: member.has_satisfied_heartbeat(),
        parked_api: match (&member.joining, &member.syncing) {
            (Some(_), _) => Some("JoinGroup"),
            (None, Some(_)) => Some("SyncGroup"),
            (None, None) => None,
        },
        ..GroupMemberInspection::default()
    };
    GroupInspection {
        kind: Some(GroupType::Classic),
        state: Some(group.state().group_state()),
        epoch: group.generation(),
        target_epoch: group.generation(),
        checked_metadata_offset: None,
        members: group.members().map(member).collect(),
        offsets: SortedMap::new(),
    }
}

fn consumer(group: &ConsumerGroup, session_timeout_ms: i32) -> GroupInspection {
    let target = &group.base.target;
    let member = |member: &ConsumerMember| GroupMemberInspection {
        id: member.id.clone(),
        instance: member.instance_id.clone(),
        epoch: member.epoch,
        is_classic: member.is_classic(),
        is_reconciled: member.is_reconciled_to(target.epoch),
        session_timeout_ms: member
            .classic
            .as_ref()
            .map_or(session_timeout_ms, |classic| classic.session_timeout_ms.max(session_timeout_ms)),
        rebalance_timeout_ms: member.rebalance_timeout_ms,
        awaits_response: false,
        parked_api: None,
        topics: group.subscribed_topics_of(member),
        assigned: flatten_assignment(&member.assigned),
        revoking: flatten_assignment(&member.revoking),
        target: target
            .for_member(&member.id)
            .into_iter()
            .flat_map(|(topic, partitions)| partitions.into_iter().map(move |partition| (topic, partition)))
            .collect(),
    };
    GroupInspection {
        kind: Some(GroupType::Consumer),
        state: Some(group.state()),
        epoch: group.base.epoch,
        target_epoch: target.epoch,
        checked_metadata_offset: group.base.metadata_checked(),
        members: group.members().map(member).collect(),
        offsets: SortedMap::new(),
    }
}

fn flatten_assignment(assigned: &Assigned) -> AssignedPartitions {
    let partitions = assigned.iter().flat_map(|(topic, partitions)| {
        partitions.iter().map(move |(partition, epoch)| ((*topic, *partition), *epoch))
    });
    partitions.collect()
}
