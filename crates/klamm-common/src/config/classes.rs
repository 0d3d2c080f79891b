//! The plugin classes that klamm implements. Kafka loads these by name.

use super::broker;

/// The only `replica.selector.class` that klamm implements.
pub const RACK_AWARE_REPLICA_SELECTOR: &str = "org.apache.kafka.common.replica.RackAwareReplicaSelector";

/// Returns whether `value` is a replica selector class that klamm does not implement and therefore
/// ignores.
pub fn is_unsupported_class(name: &str, value: &str) -> bool {
    name == broker::REPLICA_SELECTOR_CLASS.name()
        && !["", RACK_AWARE_REPLICA_SELECTOR].contains(&value.trim())
}
