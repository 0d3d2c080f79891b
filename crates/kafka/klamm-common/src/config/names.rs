//! Classifies server property names that are not plain broker keys: per-listener, plugin and
//! third-party properties.

use super::authorizer::is_authorizer_property;
use super::suggest::edit_distance;
use super::{ConfigKey, TLS_KEYS, UNUSED_KEYS, broker_key, broker_keys, find, topic_key};

/// Keys that are set per listener and SASL mechanism, as `listener.name.NAME.MECHANISM.KEY`
/// (`DynamicBrokerConfig.LISTENER_MECHANISM_CONFIGS`).
const LISTENER_MECHANISM_KEYS: &[&str] = &[
    "connections.max.reauth.ms",
    "sasl.jaas.config",
    "sasl.login.callback.handler.class",
    "sasl.login.class",
    "sasl.server.callback.handler.class",
];

/// The per-listener keys that klamm implements, apart from those for TLS.
const LISTENER_KEYS: &[&str] = &[
    "connections.max.reauth.ms",
    "max.connection.creation.rate",
    "max.connections",
    "oauthbearer.connections.max.reauth.ms",
    "oauthbearer.sasl.jaas.config",
    "oauthbearer.sasl.server.callback.handler.class",
    "plain.connections.max.reauth.ms",
    "plain.sasl.jaas.config",
    "sasl.enabled.mechanisms",
    "sasl.oauthbearer.allow.unverified.audience",
    "sasl.oauthbearer.allow.unverified.issuer",
    "sasl.oauthbearer.clock.skew.seconds",
    "sasl.oauthbearer.expected.audience",
    "sasl.oauthbearer.expected.issuer",
    "sasl.oauthbearer.jwks.endpoint.refresh.ms",
    "sasl.oauthbearer.jwks.endpoint.retry.backoff.max.ms",
    "sasl.oauthbearer.jwks.endpoint.retry.backoff.ms",
    "sasl.oauthbearer.jwks.endpoint.url",
    "sasl.oauthbearer.scope.claim.name",
    "sasl.oauthbearer.sub.claim.name",
    "sasl.server.max.receive.size",
    "scram-sha-256.connections.max.reauth.ms",
    "scram-sha-512.connections.max.reauth.ms",
];

/// The prefixes of properties that Kafka passes to its plugins.
const PLUGIN_PREFIXES: &[&str] = &["config.providers.", "metrics.context.", "rlmm.config.", "rsm.config."];

/// The prefixes of Kafka 3 server properties that were removed in Kafka 4.
const REMOVED_KEY_PREFIXES: &[&str] = &[
    "authorizer.zookeeper.",
    "auto.include.jmx.reporter",
    "broker.id.generation.enable",
    "control.plane.listener.name",
    "controlled.shutdown.max.retries",
    "controlled.shutdown.retry.backoff.ms",
    "delegation.token.master.key",
    "group.coordinator.new.enable",
    "inter.broker.protocol.version",
    "log.message.downconversion.enable",
    "log.message.format.version",
    "log.message.timestamp.difference.max.ms",
    "metadata.log.segment.min.bytes",
    "offsets.commit.required.acks",
    "password.encoder.",
    "reserved.broker.max.id",
    "zookeeper.",
];

/// Returns `KEY` from `listener.name.NAME.KEY`, whether or not it is a known key.
pub(super) fn strip_listener_prefix(name: &str) -> Option<&str> {
    name.strip_prefix("listener.name.")?.split_once('.').map(|(_, key)| key)
}

/// Returns the definition of the key in `listener.name.NAME.KEY`.
pub fn listener_key(name: &str) -> Option<&'static ConfigKey> {
    let key = strip_listener_prefix(name)?;
    let mechanism_key = || LISTENER_MECHANISM_KEYS.iter().find(|known| key.ends_with(*known));
    broker_key(key).or_else(|| broker_key(mechanism_key()?))
}

/// Returns whether a server property is accepted and reported but has no effect: an unused key, a
/// per-listener setting that klamm does not implement, or a plugin property.
pub fn is_unused(name: &str) -> bool {
    let per_listener_key = || listener_key(name).and_then(|_| strip_listener_prefix(name));
    find(UNUSED_KEYS, name).is_some()
        || is_plugin_property(name)
        || per_listener_key()
            .is_some_and(|key| !LISTENER_KEYS.contains(&key) && find(TLS_KEYS, key).is_none())
}

/// Returns the warning about those of the `names` that have no effect, if there are any.
pub fn unused_keys_warning<'a>(names: impl IntoIterator<Item = &'a String>) -> Option<String> {
    let unused = Vec::from_iter(names.into_iter().map(String::as_str).filter(|name| is_unused(name)));
    (!unused.is_empty()).then(|| format!("ignored by klamm: {}", unused.join(", ")))
}

/// Returns whether a server property is a TLS setting, either global or per listener.
pub fn is_tls_property(name: &str) -> bool {
    find(TLS_KEYS, strip_listener_prefix(name).unwrap_or(name)).is_some()
}

/// Returns whether Kafka passes this property to a plugin.
pub(crate) fn is_plugin_property(name: &str) -> bool {
    PLUGIN_PREFIXES.iter().any(|prefix| name.starts_with(prefix))
}

/// Returns whether an unknown name is a removed Kafka 3 key or a third-party key (such as
/// `confluent.license.topic`), rather than a misspelled broker key. Kafka 4 ignores both kinds.
pub fn is_foreign(name: &str) -> bool {
    if is_authorizer_property(name) {
        return false;
    }
    if REMOVED_KEY_PREFIXES.iter().any(|prefix| name.starts_with(prefix)) {
        return true;
    }
    let Some((family, _)) = name.split_once('.') else { return false };
    if topic_key(name).is_some() || family.is_empty() {
        return false;
    }
    let near = |key: &&ConfigKey| {
        let known = key.name.split('.').next().unwrap_or_default();
        edit_distance(family, known) <= (family.len() / 3).max(1)
    };
    family.len() <= 100 && !broker_keys().iter().any(near)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn listener_prefixed_names_resolve_to_broker_keys() {
        let key = |name| listener_key(name).map(|key| key.name);
        assert_eq!(key("listener.name.external.ssl.keystore.password"), Some("ssl.keystore.password"));
        assert_eq!(key("listener.name.sasl_ssl.scram-sha-256.sasl.jaas.config"), Some("sasl.jaas.config"));
        assert_eq!(key("listener.name.external.ssl.keystore.passwort"), None);
        assert_eq!(key("listener.name.external"), None);
        assert_eq!(key("ssl.keystore.password"), None);
    }

    #[test]
    fn misspelled_key_is_not_classified_as_foreign() {
        for name in
            ["confluent.balancer.enable", "zookeeper.connect", "log.message.format.version", "strimzi.x"]
        {
            assert!(is_foreign(name), "{name}");
        }
        for name in
            ["num.partition", "nun.partitions", "lg.dirs", "retention.ms", "listner.x", "partitions", ".", ""]
        {
            assert!(!is_foreign(name), "{name}");
        }
    }
}
