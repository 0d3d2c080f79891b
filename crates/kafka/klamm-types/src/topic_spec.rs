//! The specification of a topic to create.

use std::collections::BTreeMap;

/// A topic to create, at startup or later.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct TopicSpec {
    /// The topic name.
    pub name: String,
    /// The number of partitions, or -1 for the broker's default.
    pub partitions: i32,
    /// The replication factor, or -1 for the broker's default.
    pub replication: i16,
    /// The topic configs.
    pub config: BTreeMap<String, String>,
}

impl TopicSpec {
    /// Creates the spec of a topic with the cluster's default configs.
    pub fn new(name: impl Into<String>, partitions: i32, replication: i16) -> Self {
        Self { name: name.into(), partitions, replication, config: BTreeMap::new() }
    }

    /// Sets a topic config, such as `retention.ms`.
    #[must_use]
    pub fn config(mut self, key: impl Into<String>, value: impl Into<String>) -> Self {
        self.config.insert(key.into(), value.into());
        self
    }
}
