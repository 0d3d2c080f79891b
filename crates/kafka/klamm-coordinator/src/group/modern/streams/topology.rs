//! The application topology that members report (Kafka's `StreamsTopology`).

use klamm_sorted::{SortedMap, SortedSet};
use klamm_wire::StrBytes;
use klamm_wire::internal::offsets::StreamsGroupTopologyValue;
use klamm_wire::internal::offsets::streams_group_topology_value::{
    CopartitionGroup, Subtopology, TopicConfig, TopicInfo,
};
use klamm_wire::messages::streams_group_heartbeat_request as request;

use crate::owned::to_owned_str;

/// A set of subtopologies, each with the topics that it consumes and produces to.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct StreamsTopology {
    /// The topology epoch, bumped with each change to the application.
    pub(crate) epoch: i32,
    /// The subtopologies, by id.
    pub(crate) subtopologies: SortedMap<StrBytes, Subtopology>,
}

impl StreamsTopology {
    /// Builds a topology from a record value. Duplicate subtopology ids count once.
    pub(crate) fn new(value: StreamsGroupTopologyValue) -> Self {
        let subtopologies = value.subtopologies.into_iter().map(|s| (s.subtopology_id.clone(), s));
        Self { epoch: value.epoch, subtopologies: subtopologies.collect() }
    }

    /// Returns all topics that must exist for the topology to run, sorted.
    pub(crate) fn required_topics(&self) -> SortedSet<&StrBytes> {
        let mut topics = SortedSet::new();
        for subtopology in self.subtopologies.values() {
            topics.extend(&subtopology.source_topics);
            topics.extend(subtopology.repartition_source_topics.iter().map(|topic| &topic.name));
            topics.extend(subtopology.state_changelog_topics.iter().map(|topic| &topic.name));
        }
        topics
    }

    /// Returns the id of the subtopology that consumes a topic.
    pub(crate) fn subtopology_for_topic(&self, topic: &StrBytes) -> Option<&StrBytes> {
        // If several subtopologies consume the topic, Kafka's map keeps the last one.
        let found = self.subtopologies.iter().rev().find(|(_, subtopology)| {
            subtopology.source_topics.contains(topic)
                || subtopology.repartition_source_topics.iter().any(|source| source.name == *topic)
        });
        found.map(|(id, _)| id)
    }
}

/// Converts the topology in a request to a record value.
pub(crate) fn value(topology: &request::Topology) -> StreamsGroupTopologyValue {
    let names =
        |topics: &[klamm_wire::messages::TopicName]| topics.iter().map(|name| to_owned_str(name)).collect();
    let subtopologies = topology.subtopologies.iter().map(|subtopology| Subtopology {
        subtopology_id: to_owned_str(&subtopology.subtopology_id),
        source_topics: names(&subtopology.source_topics),
        source_topic_regex: subtopology.source_topic_regex.iter().map(to_owned_str).collect(),
        state_changelog_topics: subtopology.state_changelog_topics.iter().map(topic_info).collect(),
        repartition_sink_topics: names(&subtopology.repartition_sink_topics),
        repartition_source_topics: subtopology.repartition_source_topics.iter().map(topic_info).collect(),
        copartition_groups: subtopology
            .copartition_groups
            .iter()
            .map(|group| CopartitionGroup {
                source_topics: group.source_topics.clone(),
                source_topic_regex: group.source_topic_regex.clone(),
                repartition_source_topics: group.repartition_source_topics.clone(),
            })
            .collect(),
    });
    StreamsGroupTopologyValue { epoch: topology.epoch, subtopologies: subtopologies.collect() }
}

fn topic_info(topic: &request::TopicInfo) -> TopicInfo {
    TopicInfo {
        name: to_owned_str(&topic.name),
        partitions: topic.partitions,
        replication_factor: topic.replication_factor,
        topic_configs: topic
            .topic_configs
            .iter()
            .map(|config| TopicConfig { key: to_owned_str(&config.key), value: to_owned_str(&config.value) })
            .collect(),
    }
}
