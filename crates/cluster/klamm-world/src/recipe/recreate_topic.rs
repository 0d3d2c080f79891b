//! Deletes a topic and creates it again.

use klamm_common::NodeId;
use klamm_metadata::{ConfigResource, MetadataImage};
use klamm_wire::ErrorCode;

/// What is needed to create an existing topic again.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct TopicDefinition {
    /// The replicas of each partition, by partition index.
    pub replicas: Vec<Vec<NodeId>>,
    /// The configuration that is set on the topic, as keys and values.
    pub configs: Vec<(String, String)>,
}

impl TopicDefinition {
    /// Returns the definition of a topic, or `None` if the topic does not exist.
    pub fn of(metadata: &MetadataImage, name: &str) -> Option<Self> {
        let partitions = metadata.topics.by_name(name)?.iter();
        let configs = metadata.configs.get(&ConfigResource::topic(name.to_owned())).into_iter().flatten();
        Some(Self {
            replicas: partitions.map(|(_, partition)| partition.replicas.clone()).collect(),
            configs: configs.map(|(key, value)| (key.to_string(), value.to_string())).collect(),
        })
    }
}

/// The next thing to do in order to recreate a topic.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum RecreationStage {
    /// Send DeleteTopics. This is the first stage.
    Delete,
    /// Send CreateTopics with the topic's [`TopicDefinition`].
    Create,
    /// Wait until [the topic is ready](crate::World::is_topic_ready). This is the last stage.
    AwaitReady,
}

impl RecreationStage {
    /// Returns the stage that follows a response with this error code, or `None` if the recipe has
    /// failed.
    pub const fn after(self, error: ErrorCode) -> Option<Self> {
        match (self, error) {
            (Self::Delete, ErrorCode::None) => Some(Self::Create),
            (Self::Create, ErrorCode::None) => Some(Self::AwaitReady),
            // A client has created the topic in between, possibly with the default settings.
            (Self::Create, ErrorCode::TopicAlreadyExists) => Some(Self::Delete),
            _ => None,
        }
    }
}
