//! Configuration: the definition of each key, and the resolution of values through Kafka's
//! configuration layers.
//!
//! The keys are defined in the tables [`TOPIC_KEYS`], [`BROKER_KEYS`], [`GROUP_COORDINATOR_KEYS`],
//! [`REPAIR_KEYS`], [`SHARE_KEYS`], [`STREAMS_KEYS`], [`TLS_KEYS`],
//! [`TRANSACTION_COORDINATOR_KEYS`] and [`UNUSED_KEYS`]. The constants in [`topic`], [`broker`],
//! [`group`], [`repair`], [`share`], [`streams`] and [`transaction`] give typed access to single
//! keys:
//!
//! ```
//! use klamm_common::config::{BrokerConfig, group, topic};
//!
//! let broker = BrokerConfig::new([("log.retention.hours".to_owned(), "1".to_owned())].into())?;
//! assert_eq!(broker.get(group::GROUP_INITIAL_REBALANCE_DELAY_MS), 0);
//! assert_eq!(broker.topic(&[].into()).get(topic::RETENTION_MS), 3_600_000);
//! # Ok::<(), klamm_common::config::ConfigError>(())
//! ```
//!
//! Every read parses the value again, so read values when the configuration changes and cache them.

use klamm_sorted::DynSort as _;
use klamm_wire::KafkaVersion;

mod authorizer;
pub mod broker;
mod classes;
pub mod client_metrics;
pub mod def;
mod duration;
mod file_url;
pub mod group;
pub mod group_resource;
mod jaas;
mod java_regex;
mod names;
mod oauthbearer;
mod older;
mod principal_rules;
mod properties;

pub mod repair;
mod security;
pub mod share;
pub mod streams;
mod suggest;
mod tls;
pub mod topic;
pub mod transaction;
mod unused;
mod validate;
mod view;

pub use authorizer::{ALLOW_EVERYONE_IF_NO_ACL_IS_FOUND, STANDARD_AUTHORIZER, SUPER_USERS, super_users};
pub use broker::BROKER_KEYS;
pub use classes::{RACK_AWARE_REPLICA_SELECTOR, is_unsupported_class, validate_enforceable};
pub use client_metrics::{CLIENT_METRICS_KEYS, client_metrics_key, describe_client_metrics};
pub use def::{
    ConfigError, ConfigKey, ConfigKind, ConfigType, Importance, Key, Password, Scope, Synonym, Valid, Value,
};
pub use duration::duration_ms;
pub use file_url::{file_url_path, strip_file_scheme};
pub use group::GROUP_COORDINATOR_KEYS;
pub use group_resource::{
    GROUP_KEYS, describe_group, group_key, validate_group_configs, validate_group_defaults,
};
pub use jaas::{LoginModule, client_jaas_config, plain_jaas_config, plain_users};
pub(crate) use names::is_plugin_property;
pub use names::{is_foreign, is_tls_property, is_unused, listener_key, unused_keys_warning};
pub use oauthbearer::{JwtValidatorConfig, OAUTHBEARER, SignedJwtConfig, UnsecuredJwtConfig};
pub use older::{OLDER_MINIMUMS, REMOVED_TOPIC_KEYS, topic_key_of};
pub use principal_rules::PrincipalRules;
pub use properties::{PropertiesError, Property, read_properties};
pub use repair::REPAIR_KEYS;
pub use security::validate_security_config;
pub use share::SHARE_KEYS;
pub use streams::STREAMS_KEYS;
pub use suggest::{edit_distance, suggest_key};
pub use tls::{SSL_PRINCIPAL_MAPPING_RULES, TLS_KEYS};
pub use topic::TOPIC_KEYS;
pub use transaction::TRANSACTION_COORDINATOR_KEYS;
pub use unused::UNUSED_KEYS;
pub use validate::{
    DEFAULT_LOG_DIR, cordoned_log_dirs, log_dir_paths, validate_dynamic_broker_configs,
    validate_static_broker_config, validate_topic_configs,
};
pub use view::{BrokerConfig, ConfigEntry, ConfigEntrySynonym, ConfigSource, TopicConfig};

use std::sync::LazyLock;

use rustc_hash::FxHashMap;

/// Returns the definition of a topic configuration key.
pub fn topic_key(name: &str) -> Option<&'static ConfigKey> {
    find(TOPIC_KEYS, name)
}

/// The tables of broker keys.
static BROKER_TABLES: &[&[ConfigKey]] = &[
    BROKER_KEYS,
    GROUP_COORDINATOR_KEYS,
    REPAIR_KEYS,
    SHARE_KEYS,
    STREAMS_KEYS,
    TLS_KEYS,
    TRANSACTION_COORDINATOR_KEYS,
    UNUSED_KEYS,
];

/// Returns the definition of a broker configuration key, including coordinator keys and unused
/// keys.
pub fn broker_key(name: &str) -> Option<&'static ConfigKey> {
    // A start looks up about a thousand keys.
    static BY_NAME: LazyLock<FxHashMap<&str, &ConfigKey>> =
        LazyLock::new(|| BROKER_TABLES.iter().copied().flatten().map(|key| (key.name, key)).collect());
    BY_NAME.get(name).copied()
}

/// Returns all broker configuration keys sorted by name, including coordinator keys and unused
/// keys.
pub fn broker_keys() -> Vec<&'static ConfigKey> {
    let mut keys: Vec<_> = BROKER_TABLES.iter().copied().flatten().collect();
    keys.dyn_sort_by_key(|key| key.name);
    keys
}

/// Defaults of older Kafka releases, as (key, first release without this default, default). If a
/// default changed twice, the oldest entry comes first.
pub static OLDER_DEFAULTS: &[(&str, KafkaVersion, &str)] = &[
    ("log.message.timestamp.after.max.ms", KafkaVersion::V4_0, "9223372036854775807"),
    ("group.consumer.assignment.interval.ms", KafkaVersion::V4_3, "0"),
    ("group.consumer.migration.policy", KafkaVersion::V4_0, "disabled"),
    ("group.coordinator.rebalance.protocols", KafkaVersion::V4_0, "classic"),
    ("group.coordinator.rebalance.protocols", KafkaVersion::V4_1, "classic,consumer"),
    ("group.streams.assignment.interval.ms", KafkaVersion::V4_3, "0"),
    // Neither the key nor transaction verification existed before (KIP-890).
    ("transaction.partition.verification.enable", KafkaVersion::V3_6, "false"),
];

/// Returns the default server properties for a cluster with `brokers` brokers. The user's
/// properties override them.
pub fn defaults_for_cluster_size(brokers: usize) -> Vec<(&'static str, String)> {
    match brokers {
        0..3 => {
            let size = brokers.max(1).to_string();
            vec![
                (group::OFFSETS_TOPIC_REPLICATION_FACTOR.name(), size.clone()),
                (share::SHARE_COORDINATOR_STATE_TOPIC_REPLICATION_FACTOR.name(), size.clone()),
                (transaction::TRANSACTION_STATE_LOG_REPLICATION_FACTOR.name(), size.clone()),
                (transaction::TRANSACTION_STATE_LOG_MIN_ISR.name(), size),
            ]
        }
        _ => Vec::new(),
    }
}

/// Returns the replication factor of a topic that klamm creates for a declaration without one, as
/// in `--topic orders`. That is the `configured` value of `default.replication.factor`, or else 3,
/// and at most the number of brokers.
pub fn declared_replication_factor(configured: Option<&str>, brokers: usize) -> i16 {
    let configured = configured.and_then(|value| value.trim().parse::<i16>().ok());
    configured.unwrap_or(3).min(i16::try_from(brokers).unwrap_or(i16::MAX))
}

fn find(keys: &'static [ConfigKey], name: &str) -> Option<&'static ConfigKey> {
    keys.binary_search_by(|key| key.name.cmp(name)).ok().map(|at| &keys[at])
}

#[cfg(test)]
mod tests {
    mod defaults_page;

    use super::*;

    #[test]
    fn tables_are_sorted_and_every_default_is_valid() {
        for table in [
            TOPIC_KEYS,
            BROKER_KEYS,
            CLIENT_METRICS_KEYS,
            GROUP_COORDINATOR_KEYS,
            GROUP_KEYS,
            REPAIR_KEYS,
            SHARE_KEYS,
            STREAMS_KEYS,
            TLS_KEYS,
            TRANSACTION_COORDINATOR_KEYS,
            UNUSED_KEYS,
        ] {
            assert!(table.is_sorted_by(|a, b| a.name < b.name));
            for key in table {
                if let Some(default) = key.default {
                    let value = key.parse(default).unwrap_or_else(|error| panic!("{}: {error}", key.name));
                    assert_eq!(
                        value.to_string(),
                        default,
                        "the default of {} is not in Kafka's canonical format",
                        key.name
                    );
                }
            }
        }
        let names: Vec<_> = broker_keys().iter().map(|key| key.name).collect();
        assert!(names.is_sorted_by(|a, b| a < b), "a key is defined in two tables");
    }

    #[test]
    fn topic_key_matches_its_broker_synonym() {
        for key in TOPIC_KEYS {
            let Some(broker) = key.synonyms.first().and_then(|synonym| broker_key(synonym.name)) else {
                continue;
            };
            assert_eq!(key.kind, broker.kind, "{}", key.name);
            assert_eq!(broker.scope, Scope::ClusterWide, "{}", broker.name);
            let unset = BrokerConfig::new([].into()).unwrap();
            let through_broker = key
                .synonyms
                .iter()
                .find_map(|s| broker_key(s.name).and_then(|b| b.default).and_then(|value| s.convert(value)));
            assert_eq!(
                unset.topic(&[].into()).value(key.name).map(|value| value.to_string()),
                through_broker,
                "{}",
                key.name
            );
        }
    }

    #[test]
    fn older_release_uses_its_own_defaults() {
        let after = |release| {
            let config = BrokerConfig::for_release(release, [].into()).unwrap();
            let described = config.topic(&[].into()).describe("message.timestamp.after.max.ms").unwrap();
            assert_eq!(described.source, ConfigSource::Default);
            assert_eq!(described.synonyms[0].value, described.value);
            described.value.unwrap()
        };
        assert_eq!(after(KafkaVersion::V3_9), i64::MAX.to_string());
        assert_eq!(after(KafkaVersion::V4_0), "3600000");
        for (name, _, default) in OLDER_DEFAULTS {
            broker_key(name).unwrap().parse(default).unwrap();
        }
    }
}
