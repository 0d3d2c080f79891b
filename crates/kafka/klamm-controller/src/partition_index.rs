//! An index of partitions by broker and log directory, so that fencing a broker visits only its own
//! partitions (`BrokersToIsrs`, `BrokersToElrs`).

use klamm_common::{NodeId, TopicIdPartition};
use klamm_metadata::{MetadataDelta, MetadataImage, PartitionRegistration};
use klamm_sorted::{SortedMap, SortedSet};
use klamm_wire::Uuid;

/// An index of partitions by broker, updated from each metadata delta.
#[derive(Debug, Clone, Default)]
pub(crate) struct PartitionIndex {
    isr: PartitionsByHolder<NodeId>,
    elr: PartitionsByHolder<NodeId>,
    leaders: SortedMap<NodeId, usize>,
    leaderless: SortedSet<TopicIdPartition>,
    /// Partitions that are not led by their preferred replica.
    imbalanced: SortedSet<TopicIdPartition>,
    reassigning: SortedSet<TopicIdPartition>,
    directories: PartitionsByHolder<Uuid>,
}

/// Sorted partition indexes by holder (a broker or directory) and topic. Optimized for a new topic,
/// which may add a thousand of them in order.
#[derive(Debug, Clone)]
struct PartitionsByHolder<K>(SortedMap<(K, Uuid), Vec<i32>>);

impl<K> Default for PartitionsByHolder<K> {
    fn default() -> Self {
        Self(SortedMap::new())
    }
}

impl<K: Ord + Copy> PartitionsByHolder<K> {
    fn add(&mut self, holder: K, key: TopicIdPartition) {
        let indexes = self.0.entry((holder, key.topic_id)).or_default();
        if indexes.last().is_none_or(|last| *last < key.partition) {
            indexes.push(key.partition);
        } else if let Err(at) = indexes.binary_search(&key.partition) {
            indexes.insert(at, key.partition);
        }
    }

    fn remove(&mut self, holder: K, key: TopicIdPartition) {
        let Some(indexes) = self.0.get_mut(&(holder, key.topic_id)) else { return };
        if let Ok(at) = indexes.binary_search(&key.partition) {
            indexes.remove(at);
        }
        if indexes.is_empty() {
            self.0.remove(&(holder, key.topic_id));
        }
    }

    /// Returns the partitions of `holder`, in order.
    fn of(&self, holder: K) -> Vec<TopicIdPartition> {
        let topics = self.0.range((holder, Uuid::nil())..=(holder, Uuid::max()));
        topics
            .flat_map(|((_, topic_id), indexes)| {
                indexes.iter().map(|index| TopicIdPartition { topic_id: *topic_id, partition: *index })
            })
            .collect()
    }
}

/// Returns the elements of `before` that are not in `now`.
fn difference<'a, T: PartialEq>(before: &'a [T], now: &'a [T]) -> impl Iterator<Item = &'a T> {
    before.iter().filter(|one| !now.contains(one))
}

impl PartitionIndex {
    /// Updates the index from `delta`. `image` already includes the changes.
    pub(crate) fn apply_delta(&mut self, delta: &MetadataDelta, image: &MetadataImage) {
        for (topic_id, topic) in &delta.topics {
            let now = image.topics.by_id(*topic_id);
            for (index, before) in &topic.partitions {
                let key = TopicIdPartition { topic_id: *topic_id, partition: *index };
                let now = now.and_then(|topic| topic.partition(*index)).map(|now| &**now);
                if let Some(before) = before {
                    self.remove(key, before, now);
                }
                if let Some(now) = now {
                    self.add(key, now);
                }
            }
            let Some(removed) = &topic.removed else { continue };
            for (index, partition) in removed.iter() {
                if !topic.has_partition(index) {
                    self.remove(TopicIdPartition { topic_id: *topic_id, partition: index }, partition, None);
                }
            }
        }
    }

    fn add(&mut self, key: TopicIdPartition, partition: &PartitionRegistration) {
        partition.isr.iter().for_each(|id| self.isr.add(*id, key));
        partition.elr.iter().for_each(|id| self.elr.add(*id, key));
        partition.directories.iter().for_each(|dir| self.directories.add(*dir, key));
        if partition.has_leader() {
            *self.leaders.entry(partition.leader).or_default() += 1;
        } else {
            self.leaderless.insert(key);
        }
        if partition.leader != partition.preferred_replica() {
            self.imbalanced.insert(key);
        }
        if partition.is_reassigning() {
            self.reassigning.insert(key);
        }
    }

    /// Removes the entries for `partition`, except for the holders that are still in `now`. Most
    /// changes keep nearly all holders.
    fn remove(
        &mut self,
        key: TopicIdPartition,
        partition: &PartitionRegistration,
        now: Option<&PartitionRegistration>,
    ) {
        let now = now.map_or((&[][..], &[][..], &[][..]), |now| (&now.isr, &now.elr, &now.directories));
        difference(&partition.isr, now.0).for_each(|id| self.isr.remove(*id, key));
        difference(&partition.elr, now.1).for_each(|id| self.elr.remove(*id, key));
        difference(&partition.directories, now.2).for_each(|dir| self.directories.remove(*dir, key));
        self.leaderless.remove(&key);
        self.imbalanced.remove(&key);
        self.reassigning.remove(&key);
        if let Some(count) = self.leaders.get_mut(&partition.leader) {
            *count -= 1;
            if *count == 0 {
                self.leaders.remove(&partition.leader);
            }
        }
    }

    /// Returns the partitions with `broker` in the ISR.
    pub(crate) fn in_isr(&self, broker: NodeId) -> Vec<TopicIdPartition> {
        self.isr.of(broker)
    }

    /// Returns the partitions with `broker` in the ELR.
    pub(crate) fn in_elr(&self, broker: NodeId) -> Vec<TopicIdPartition> {
        self.elr.of(broker)
    }

    /// Returns the partitions with a replica in the log directory `dir`.
    pub(crate) fn in_directory(&self, dir: Uuid) -> Vec<TopicIdPartition> {
        self.directories.of(dir)
    }

    /// Returns the partitions without a leader.
    pub(crate) fn leaderless(&self) -> Vec<TopicIdPartition> {
        self.leaderless.iter().copied().collect()
    }

    /// Returns the partitions that are not led by their preferred replica.
    pub(crate) fn imbalanced(&self) -> impl Iterator<Item = TopicIdPartition> {
        self.imbalanced.iter().copied()
    }

    /// Returns the partitions that are being reassigned, ordered by topic.
    pub(crate) fn reassigning(&self) -> impl Iterator<Item = TopicIdPartition> {
        self.reassigning.iter().copied()
    }

    /// Whether `broker` leads any partition.
    pub(crate) fn has_leaderships(&self, broker: NodeId) -> bool {
        self.leaders.contains_key(&broker)
    }
}

#[cfg(test)]
mod tests {
    use klamm_metadata::MetadataRecord;
    use klamm_metadata::record::{PartitionChangeRecord, PartitionRecord, RemoveTopicRecord, TopicRecord};

    use super::*;

    #[test]
    fn index_tracks_isr_and_directory_changes() {
        let (topic_id, dirs) = (Uuid::from_u128(7), [1, 2].map(Uuid::from_u128));
        let key = TopicIdPartition { topic_id, partition: 0 };
        let (mut image, mut index) = (MetadataImage::default(), PartitionIndex::default());
        let mut apply = |records: &[MetadataRecord]| {
            let mut delta = MetadataDelta::default();
            records.iter().for_each(|record| image.apply(record, &mut delta).unwrap());
            index.apply_delta(&delta, &image);
            [1, 2].map(|id| (index.in_isr(NodeId(id)), index.in_directory(dirs[id as usize - 1])))
        };
        let partition = PartitionRecord {
            partition_id: 0,
            topic_id,
            replicas: vec![1, 2],
            isr: vec![1, 2],
            leader: 1,
            leader_epoch: 0,
            partition_epoch: 0,
            directories: dirs.to_vec(),
            ..PartitionRecord::default()
        };
        let topic = MetadataRecord::Topic(TopicRecord { name: "t".into(), topic_id });
        let (both, none) = ((vec![key], vec![key]), (vec![], vec![]));
        assert_eq!(apply(&[topic, MetadataRecord::Partition(partition)]), [both.clone(), both.clone()]);

        let change = |isr| PartitionChangeRecord {
            partition_id: 0,
            topic_id,
            isr: Some(isr),
            ..PartitionChangeRecord::default()
        };
        let shrunk = apply(&[MetadataRecord::PartitionChange(change(vec![1]))]);
        assert_eq!(shrunk, [both.clone(), (vec![], vec![key])]);
        assert_eq!(apply(&[MetadataRecord::PartitionChange(change(vec![1, 2]))]), [both.clone(), both]);
        let removed = apply(&[MetadataRecord::RemoveTopic(RemoveTopicRecord { topic_id })]);
        assert_eq!(removed, [none.clone(), none]);
    }
}
