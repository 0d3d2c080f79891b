//! The plugin classes that klamm implements. Kafka loads these by name.

use super::authorizer::STANDARD_AUTHORIZER;
use super::broker;

/// The only `replica.selector.class` that klamm implements.
pub const RACK_AWARE_REPLICA_SELECTOR: &str = "org.apache.kafka.common.replica.RackAwareReplicaSelector";

/// Returns whether `value` is an authorizer or replica selector class that klamm does not implement
/// and therefore ignores.
pub fn is_unsupported_class(name: &str, value: &str) -> bool {
    let known = [
        (broker::AUTHORIZER_CLASS_NAME.name(), STANDARD_AUTHORIZER),
        (broker::REPLICA_SELECTOR_CLASS.name(), RACK_AWARE_REPLICA_SELECTOR),
    ];
    let value = value.trim();
    !value.is_empty() && known.iter().any(|(key, class)| *key == name && *class != value)
}
