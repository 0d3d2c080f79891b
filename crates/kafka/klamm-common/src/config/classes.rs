//! The plugins that handle requests. Kafka loads their classes by name, which klamm cannot do.

use super::names::strip_listener_prefix;
use super::{ConfigError, validate_security_config};

/// The only `replica.selector.class` that klamm implements.
pub const RACK_AWARE_REPLICA_SELECTOR: &str = "org.apache.kafka.common.replica.RackAwareReplicaSelector";

/// The keys that select code which rejects or changes requests, each with the values whose behavior
/// klamm implements. The interceptors are those of Confluent Server. [`validate_security_config`]
/// covers the policies and the security plugins.
const REQUEST_PLUGINS: &[(&str, &[&str])] = &[
    ("broker.interceptor.class", &["org.apache.kafka.server.interceptor.DefaultBrokerInterceptor"]),
    ("client.quota.callback.class", &[]),
    ("confluent.append.record.interceptor.classes", &[]),
    ("group.share.assignors", &["simple", "org.apache.kafka.coordinator.group.assignor.SimpleAssignor"]),
    (
        "group.share.dlq.manager.class.name",
        &["org.apache.kafka.server.share.dlq.DefaultShareGroupDLQManager"],
    ),
    ("group.share.persister.class.name", &["org.apache.kafka.server.share.persister.DefaultStatePersister"]),
    ("group.streams.topology.description.plugin.class", &[]),
    ("replica.selector.class", &[RACK_AWARE_REPLICA_SELECTOR]),
];

/// Returns whether a property selects a plugin that would reject or change requests, and that klamm
/// does not implement.
pub fn is_unsupported_class(name: &str, value: &str) -> bool {
    let (key, value) = (strip_listener_prefix(name).unwrap_or(name), value.trim());
    let plugin = REQUEST_PLUGINS.iter().find(|(plugin, _)| *plugin == key);
    plugin.is_some_and(|(_, supported)| !value.is_empty() && !supported.contains(&value))
}

/// Checks that klamm can enforce a server property, if it concerns security or selects a plugin.
///
/// # Errors
///
/// Like [`validate_security_config`]. Also fails for a plugin that would reject or change requests.
pub fn validate_enforceable(name: &str, value: &str) -> Result<(), ConfigError> {
    if is_unsupported_class(name, value) {
        return Err(ConfigError::Rule(format!(
            "{name}={value}: klamm cannot load this Java plugin, which would reject or change requests; remove it"
        )));
    }
    validate_security_config(name, value)
}
