//! The specification of a topic to create.

use std::collections::BTreeMap;

use tinyjson::JsonValue;

use crate::api::Api;
use crate::error::Error;
use crate::json::object;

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
    /// Creates a specification with the cluster's default topic configs.
    pub fn new(name: impl Into<String>, partitions: i32, replication: i16) -> Self {
        Self { name: name.into(), partitions, replication, config: BTreeMap::new() }
    }

    /// Sets a topic config, such as `retention.ms`.
    #[must_use]
    pub fn config(mut self, key: impl Into<String>, value: impl Into<String>) -> Self {
        self.config.insert(key.into(), value.into());
        self
    }

    /// Returns `true` if the topic can be passed as a `--topic` argument.
    pub(crate) fn fits_cli_argument(&self) -> bool {
        self.config.is_empty() && self.partitions >= 0 && self.replication >= 0
    }

    pub(crate) fn create(&self, api: &Api) -> Result<(), Error> {
        let count = |count: i32| if count < 0 { JsonValue::Null } else { f64::from(count).into() };
        let configs = self.config.iter().map(|(key, value)| (key.clone(), value.clone().into()));
        let topic = object([
            ("name", self.name.clone().into()),
            ("partitions", count(self.partitions)),
            ("replication_factor", count(self.replication.into())),
            ("configs", JsonValue::Object(configs.collect())),
        ]);
        api.post_json("/v1/topics", topic).map(drop)
    }
}
