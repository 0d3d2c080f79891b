//! The topics and partitions of a request.

use klamm_common::{NodeId, TopicPartition};
use klamm_sorted::SortedSet;
use klamm_wire::StrBytes;
use klamm_wire::request_topics::{TopicRef, any_topic_matches};

use super::{FetchSessions, topic_name};
use crate::fault::RequestMatch;
use crate::{ClientRequest, World};

/// The topics and partitions that a request is about.
#[derive(Debug, Default)]
pub struct Resources {
    /// The topics that are named without a partition, as in a Metadata request.
    pub(super) whole_topics: SortedSet<StrBytes>,
    pub partitions: SortedSet<TopicPartition>,
}

impl Resources {
    /// Returns the resources of a request, and updates its session. `world` is the state after the
    /// request has arrived.
    pub fn of(world: &World, broker: NodeId, sent: &ClientRequest, sessions: &mut FetchSessions) -> Self {
        let mut resources = Self::default();
        any_topic_matches(&sent.request, &mut |topic, index| {
            let name = match topic {
                TopicRef::Name(name) => name.clone(),
                TopicRef::Id(id) => topic_name(world, &StrBytes::default(), id),
            };
            match index {
                Some(index) => resources.partitions.insert(TopicPartition::new(name, index)),
                None => resources.whole_topics.insert(name),
            };
            false
        });
        resources.partitions = sessions.observe_request(world, broker, sent, resources.partitions);
        resources
    }

    /// Returns the names of all topics, sorted.
    pub fn topics(&self) -> Vec<String> {
        let mut topics = self.whole_topics.clone();
        for partition in &self.partitions {
            topics.insert(partition.topic.clone());
        }
        topics.iter().map(ToString::to_string).collect()
    }

    pub(super) fn matches(&self, on: &RequestMatch) -> bool {
        let is_topic = |name: &StrBytes| on.topic.as_ref().is_none_or(|topic| topic == name);
        let is_partition = |partition: &TopicPartition| {
            is_topic(&partition.topic) && on.partition.is_none_or(|index| index == partition.partition)
        };
        self.whole_topics.iter().any(is_topic) || self.partitions.iter().any(is_partition)
    }
}
