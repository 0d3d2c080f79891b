//! Creates topics through the control API.

use tinyjson::JsonValue;

use crate::api::Api;
use crate::json::object;
use crate::{Error, TopicSpec};

/// Returns `true` if the topic can be passed as a `--topic` argument.
pub(crate) fn fits_cli_argument(topic: &TopicSpec) -> bool {
    topic.config.is_empty() && topic.partitions >= 0 && topic.replication >= 0
}

impl Api {
    pub(crate) fn create_topic(&self, topic: &TopicSpec) -> Result<(), Error> {
        let count = |count: i32| if count < 0 { JsonValue::Null } else { f64::from(count).into() };
        let configs = topic.config.iter().map(|(key, value)| (key.clone(), value.clone().into()));
        let topic = object([
            ("name", topic.name.clone().into()),
            ("partitions", count(topic.partitions)),
            ("replication_factor", count(topic.replication.into())),
            ("configs", JsonValue::Object(configs.collect())),
        ]);
        self.post_json("/v1/topics", topic).map(drop)
    }
}
