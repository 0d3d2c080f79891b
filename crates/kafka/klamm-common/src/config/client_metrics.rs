//! The configuration keys of a client metrics subscription (`ClientMetricsConfigs`, KIP-714).

use klamm_sorted::SortedMap;

use super::def::{ConfigKey, Valid, config_keys};
use super::find;
use super::view::{ConfigEntry, ConfigEntrySynonym, ConfigSource};

config_keys! {
    /// The configuration keys of a client metrics subscription, sorted by name.
    CLIENT_METRICS_KEYS {
        /// The interval at which clients push metrics, in milliseconds. Must be between 100 ms and
        /// one hour.
        INTERVAL_MS: i32 = "interval.ms", default "300000", Valid::Any, Medium, ClusterWide;
        /// The patterns that select clients, such as
        /// `client_software_name=apache-kafka-java,client_id=web-.*`. An empty list matches all
        /// clients.
        MATCH: Vec<String> = "match", default "", Valid::ListOf(&[]), Medium, ClusterWide;
        /// The name prefixes of the requested metrics, or `*` for all metrics.
        METRICS: Vec<String> = "metrics", default "", Valid::ListOf(&[]), Medium, ClusterWide;
    }
}

/// Returns the definition of a client metrics configuration key.
pub fn client_metrics_key(name: &str) -> Option<&'static ConfigKey> {
    find(CLIENT_METRICS_KEYS, name)
}

/// Describes all keys of a subscription as DescribeConfigs reports them. `set` contains the
/// subscription's explicit values.
pub fn describe_client_metrics(set: &SortedMap<String, String>) -> Vec<ConfigEntry> {
    let describe = |key: &'static ConfigKey| {
        let own = set.get(key.name).and_then(|value| key.parse(value).ok()).map(|value| value.to_string());
        let source = if own.is_some() { ConfigSource::ClientMetrics } else { ConfigSource::Default };
        let synonyms = own.iter().map(|value| ConfigEntrySynonym {
            name: key.name.to_owned(),
            value: Some(value.clone()),
            source,
        });
        ConfigEntry {
            name: key.name.to_owned(),
            synonyms: synonyms.collect(),
            value: own.or_else(|| key.default.map(str::to_owned)),
            source,
            read_only: false,
            sensitive: false,
            kind: Some(key.kind),
            documentation: Some(key.documentation()),
        }
    };
    CLIENT_METRICS_KEYS.iter().map(describe).collect()
}
