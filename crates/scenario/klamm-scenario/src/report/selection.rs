//! Selects the partitions whose state a timeline shows.

use klamm_common::TopicPartition;
use klamm_common::is_internal_topic;
use klamm_sorted::SortedMap;
use klamm_world::World;

/// A part of the cluster's partitions, in the order of their names. The default selects all.
/// Kafka's internal topics are never included.
#[derive(Debug, Clone, Default)]
pub struct PartitionSelection {
    /// The topic, or `None` for all topics.
    pub topic: Option<String>,
    /// The number of partitions to skip.
    pub skip: usize,
    /// The maximum number of partitions.
    pub limit: Option<usize>,
}

impl PartitionSelection {
    /// Returns the selected partitions.
    pub(crate) fn partitions(&self, world: &World) -> Vec<TopicPartition> {
        let is_selected = |topic: &str| self.topic.as_deref().is_none_or(|selected| selected == topic);
        let Some(metadata) = world.last_known_metadata() else { return Vec::new() };
        let mut topics = SortedMap::new();
        for topic in
            metadata.topics.iter().filter(|topic| !is_internal_topic(&topic.name) && is_selected(&topic.name))
        {
            topics.insert(topic.name.clone(), i32::try_from(topic.iter().len()).unwrap_or(i32::MAX));
        }
        let names = topics.into_iter().flat_map(|(topic, count)| {
            (0..count).map(move |partition| TopicPartition::new(topic.clone(), partition))
        });
        names.skip(self.skip).take(self.limit.unwrap_or(usize::MAX)).collect()
    }
}
