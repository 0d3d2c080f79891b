//! The `resource` of a `ConfigChanged` event for a topic, which is a string in the released event.

const TOPIC_PREFIX: &str = "topic ";

/// Returns the resource of a topic's configuration.
pub fn of_topic(topic: &str) -> String {
    format!("{TOPIC_PREFIX}{topic}")
}

/// Returns the topic that a resource names, if it names one.
pub fn topic(resource: &str) -> Option<&str> {
    resource.strip_prefix(TOPIC_PREFIX)
}
