//! Topics and the state of their partitions (`TopicsImage`, `PartitionRegistration`).

use std::sync::Arc;

use klamm_common::NodeId;
use klamm_sorted::SortedMap;
pub use klamm_types::state::LeaderRecoveryState;
use klamm_wire::{StrBytes, Uuid};

use crate::delta::MetadataDelta;
use crate::record::{
    ClearElrRecord, MetadataError, PartitionChangeRecord, PartitionRecord, RemoveTopicRecord, TopicRecord,
};

/// The leader id of a partition that has no leader.
pub const NO_LEADER: NodeId = NodeId(-1);
/// The leader value in a PartitionChangeRecord that leaves the leader and its epoch unchanged.
pub const NO_LEADER_CHANGE: i32 = -2;

/// A partition's state as decided by the controller (`PartitionRegistration`).
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct PartitionRegistration {
    /// The replicas, the preferred leader first.
    pub replicas: Vec<NodeId>,
    /// The log directory of each replica, in the order of `replicas` (KIP-858).
    pub directories: Vec<Uuid>,
    /// The in-sync replicas.
    pub isr: Vec<NodeId>,
    /// The eligible leader replicas (KIP-966).
    pub elr: Vec<NodeId>,
    /// The last leader, kept while ISR and ELR are empty (KIP-966).
    pub last_known_elr: Vec<NodeId>,
    /// The replicas that a reassignment is removing.
    pub removing_replicas: Vec<NodeId>,
    /// The replicas that a reassignment is adding.
    pub adding_replicas: Vec<NodeId>,
    /// The leader, or [`NO_LEADER`].
    pub leader: NodeId,
    /// Bumped by every record that sets a leader, even the same one.
    pub leader_epoch: i32,
    /// Bumped by every record.
    pub partition_epoch: i32,
    /// Whether the leader is recovering from an unclean election.
    pub leader_recovery_state: LeaderRecoveryState,
}

impl PartitionRegistration {
    /// Whether a broker hosts a replica.
    pub fn has_replica(&self, broker: NodeId) -> bool {
        self.replicas.contains(&broker)
    }

    pub fn has_leader(&self) -> bool {
        self.leader != NO_LEADER
    }

    /// Returns the preferred leader, which is the first replica.
    pub fn preferred_replica(&self) -> NodeId {
        self.replicas.first().copied().unwrap_or(NO_LEADER)
    }

    /// Whether a reassignment is in progress.
    pub fn is_reassigning(&self) -> bool {
        !self.adding_replicas.is_empty() || !self.removing_replicas.is_empty()
    }

    /// Returns the log directory of a broker's replica.
    pub fn directory(&self, broker: NodeId) -> Option<Uuid> {
        let at = self.replicas.iter().position(|replica| *replica == broker)?;
        self.directories.get(at).copied()
    }

    /// Builds the registration from a PartitionRecord.
    pub fn from_record(r: PartitionRecord) -> Result<Self, MetadataError> {
        const NAME: &str = "PartitionRecord";
        let replicas = ids(r.replicas);
        Ok(Self {
            directories: directories(NAME, r.directories, replicas.len())?,
            replicas,
            isr: ids(r.isr),
            elr: r.eligible_leader_replicas.map(ids).unwrap_or_default(),
            last_known_elr: r.last_known_elr.map(ids).unwrap_or_default(),
            removing_replicas: ids(r.removing_replicas),
            adding_replicas: ids(r.adding_replicas),
            leader: NodeId(r.leader),
            leader_epoch: r.leader_epoch,
            partition_epoch: r.partition_epoch,
            leader_recovery_state: LeaderRecoveryState::from_code(r.leader_recovery_state)
                .ok_or_else(|| MetadataError::replay(NAME, "an unknown leader recovery state"))?,
        })
    }

    /// Returns the registration after a change (`PartitionRegistration.merge`). The partition epoch
    /// is always bumped. The leader epoch is bumped if the change sets a leader, even the same one.
    pub fn merge(&self, r: &PartitionChangeRecord) -> Result<Self, MetadataError> {
        const NAME: &str = "PartitionChangeRecord";
        let pick = |new: &Option<Vec<i32>>, old: &Vec<NodeId>| new.clone().map_or_else(|| old.clone(), ids);
        let replicas = pick(&r.replicas, &self.replicas);
        let directories = match &r.directories {
            Some(new) => directories(NAME, new.clone(), replicas.len())?,
            None if replicas.len() == self.directories.len() => self.directories.clone(),
            None => vec![DIRECTORY_MIGRATING; replicas.len()],
        };
        let (leader, leader_epoch) = if r.leader == NO_LEADER_CHANGE {
            (self.leader, self.leader_epoch)
        } else {
            (NodeId(r.leader), self.leader_epoch + 1)
        };
        let leader_recovery_state = match r.leader_recovery_state {
            -1 => self.leader_recovery_state,
            code => LeaderRecoveryState::from_code(code)
                .ok_or_else(|| MetadataError::replay(NAME, "an unknown leader recovery state"))?,
        };
        Ok(Self {
            directories,
            isr: pick(&r.isr, &self.isr),
            elr: pick(&r.eligible_leader_replicas, &self.elr),
            last_known_elr: pick(&r.last_known_elr, &self.last_known_elr),
            removing_replicas: pick(&r.removing_replicas, &self.removing_replicas),
            adding_replicas: pick(&r.adding_replicas, &self.adding_replicas),
            replicas,
            leader,
            leader_epoch,
            partition_epoch: self.partition_epoch + 1,
            leader_recovery_state,
        })
    }
}

/// The directory of a replica that was placed before directories had ids
/// (`DirectoryId.MIGRATING`).
pub const DIRECTORY_MIGRATING: Uuid = Uuid::from_u128(0);
/// The directory of a replica that its broker has not placed yet (`DirectoryId.UNASSIGNED`).
pub const DIRECTORY_UNASSIGNED: Uuid = Uuid::from_u128(1);
/// The directory of a replica whose directory is offline (`DirectoryId.LOST`).
pub const DIRECTORY_LOST: Uuid = Uuid::from_u128(2);

/// Whether a directory id is one of the 100 that Kafka reserves (`DirectoryId.reserved`).
pub fn is_reserved_directory(id: Uuid) -> bool {
    id.as_u128() < 100
}

fn ids(list: Vec<i32>) -> Vec<NodeId> {
    list.into_iter().map(NodeId).collect()
}

fn directories(record: &'static str, list: Vec<Uuid>, replicas: usize) -> Result<Vec<Uuid>, MetadataError> {
    if list.is_empty() {
        return Ok(vec![DIRECTORY_MIGRATING; replicas]);
    }
    if list.len() != replicas {
        return Err(MetadataError::replay(record, "a directory count that differs from the replica count"));
    }
    Ok(list)
}

/// A topic and its partitions.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct TopicImage {
    pub name: StrBytes,
    pub id: Uuid,
    /// The partitions, by index.
    pub partitions: Vec<Arc<PartitionRegistration>>,
}

impl TopicImage {
    pub fn partition(&self, index: i32) -> Option<&Arc<PartitionRegistration>> {
        self.partitions.get(usize::try_from(index).ok()?)
    }

    /// Returns every partition with its index.
    pub fn iter(&self) -> impl ExactSizeIterator<Item = (i32, &Arc<PartitionRegistration>)> {
        self.partitions.iter().enumerate().map(|(index, partition)| (index as i32, partition))
    }
}

/// All topics, indexed by id and by name.
#[derive(Debug, Clone, PartialEq, Eq, Default)]
pub struct TopicsImage {
    by_id: SortedMap<Uuid, Arc<TopicImage>>,
    by_name: SortedMap<StrBytes, Uuid>,
}

impl TopicsImage {
    pub fn by_id(&self, id: Uuid) -> Option<&Arc<TopicImage>> {
        self.by_id.get(&id)
    }

    pub fn by_name(&self, name: &str) -> Option<&Arc<TopicImage>> {
        self.by_id.get(self.by_name.get(name.as_bytes())?)
    }

    /// Returns the id of the topic with the given name.
    pub fn id(&self, name: &str) -> Option<Uuid> {
        self.by_name.get(name.as_bytes()).copied()
    }

    /// Looks up a partition by topic id.
    pub fn partition(&self, topic_id: Uuid, index: i32) -> Option<&Arc<PartitionRegistration>> {
        self.by_id.get(&topic_id)?.partition(index)
    }

    /// Looks up a partition by topic name.
    pub fn partition_by_name(&self, topic: &str, index: i32) -> Option<&Arc<PartitionRegistration>> {
        self.by_name(topic)?.partition(index)
    }

    /// Returns every topic, sorted by name.
    pub fn iter(&self) -> impl Iterator<Item = &Arc<TopicImage>> {
        self.by_name.values().filter_map(|id| self.by_id.get(id))
    }

    pub fn len(&self) -> usize {
        self.by_id.len()
    }

    pub fn is_empty(&self) -> bool {
        self.by_id.is_empty()
    }

    pub(crate) fn create_topic(
        &mut self,
        r: &TopicRecord,
        delta: &mut MetadataDelta,
    ) -> Result<(), MetadataError> {
        if self.by_name.contains_key(&r.name) || self.by_id.contains_key(&r.topic_id) {
            return Err(MetadataError::replay("TopicRecord", "a topic that already exists"));
        }
        self.by_name.insert(r.name.clone(), r.topic_id);
        let topic = TopicImage { name: r.name.clone(), id: r.topic_id, partitions: Vec::new() };
        self.by_id.insert(r.topic_id, Arc::new(topic));
        delta.topic(r.topic_id, &r.name).created = true;
        Ok(())
    }

    pub(crate) fn create_partition(
        &mut self,
        r: PartitionRecord,
        delta: &mut MetadataDelta,
    ) -> Result<(), MetadataError> {
        const NAME: &str = "PartitionRecord";
        let (topic_id, partition_id) = (r.topic_id, r.partition_id);
        let registration = Arc::new(PartitionRegistration::from_record(r)?);
        let topic = self
            .by_id
            .get_mut(&topic_id)
            .ok_or_else(|| MetadataError::replay(NAME, "a topic that does not exist"))?;
        let index = usize::try_from(partition_id)
            .map_err(|_| MetadataError::replay(NAME, "a negative partition index"))?;
        if index > topic.partitions.len() {
            return Err(MetadataError::replay(NAME, "a gap between partition indexes"));
        }
        let topic = Arc::make_mut(topic);
        let before = match topic.partitions.get_mut(index) {
            Some(old) => Some(std::mem::replace(old, registration)),
            None => {
                topic.partitions.push(registration);
                None
            }
        };
        delta.topic(topic_id, &topic.name).record_partition_change(partition_id, before);
        Ok(())
    }

    pub(crate) fn change_partition(
        &mut self,
        r: &PartitionChangeRecord,
        delta: &mut MetadataDelta,
    ) -> Result<(), MetadataError> {
        const NAME: &str = "PartitionChangeRecord";
        let topic = self
            .by_id
            .get_mut(&r.topic_id)
            .ok_or_else(|| MetadataError::replay(NAME, "a topic that does not exist"))?;
        let merged = topic
            .partition(r.partition_id)
            .ok_or_else(|| MetadataError::replay(NAME, "a partition that does not exist"))?
            .merge(r)?;
        let topic = Arc::make_mut(topic);
        let before = std::mem::replace(&mut topic.partitions[r.partition_id as usize], Arc::new(merged));
        delta.topic(r.topic_id, &topic.name).record_partition_change(r.partition_id, Some(before));
        Ok(())
    }

    pub(crate) fn remove_topic(
        &mut self,
        r: &RemoveTopicRecord,
        delta: &mut MetadataDelta,
    ) -> Result<StrBytes, MetadataError> {
        let topic = self
            .by_id
            .remove(&r.topic_id)
            .ok_or_else(|| MetadataError::replay("RemoveTopicRecord", "a topic that does not exist"))?;
        self.by_name.remove(&topic.name);
        let name = topic.name.clone();
        delta.topic(r.topic_id, &name).removed = Some(topic);
        Ok(name)
    }

    pub(crate) fn clear_elr(
        &mut self,
        r: &ClearElrRecord,
        delta: &mut MetadataDelta,
    ) -> Result<(), MetadataError> {
        let ids: Vec<Uuid> = if r.topic_name.is_empty() {
            self.by_id.keys().copied().collect()
        } else {
            let id = self
                .id(&r.topic_name)
                .ok_or_else(|| MetadataError::replay("ClearElrRecord", "a topic that does not exist"))?;
            vec![id]
        };
        for id in ids {
            let Some(topic) = self.by_id.get_mut(&id) else { continue };
            if topic.partitions.iter().all(|p| p.elr.is_empty() && p.last_known_elr.is_empty()) {
                continue;
            }
            let topic = Arc::make_mut(topic);
            for (index, partition) in topic.partitions.iter_mut().enumerate() {
                if partition.elr.is_empty() && partition.last_known_elr.is_empty() {
                    continue;
                }
                let before = partition.clone();
                let cleared = Arc::make_mut(partition);
                cleared.elr.clear();
                cleared.last_known_elr.clear();
                cleared.partition_epoch += 1;
                delta.topic(id, &topic.name).record_partition_change(index as i32, Some(before));
            }
        }
        Ok(())
    }
}
