//! Validation of topic and broker configurations.

use klamm_sorted::SortedMap;
use klamm_wire::KafkaVersion;

use super::authorizer::{SUPER_USERS, is_authorizer_property, super_users};
use super::def::{ConfigError, ConfigKey, Scope};
use super::names::{is_plugin_property, strip_listener_prefix};
use super::view::BrokerConfig;
use super::{PrincipalRules, broker, broker_key, listener_key, suggest_key, topic, topic_key_of};

/// The log directory used if neither `log.dirs` nor `log.dir` is set.
pub const DEFAULT_LOG_DIR: &str = "/logs";

/// Keys that can be updated dynamically only with a listener prefix
/// (`SslConfigs.RECONFIGURABLE_CONFIGS`).
const PER_LISTENER_ONLY_KEYS: &[&str] = &[
    "ssl.key.password",
    "ssl.keystore.certificate.chain",
    "ssl.keystore.key",
    "ssl.keystore.location",
    "ssl.keystore.password",
    "ssl.keystore.type",
    "ssl.truststore.certificates",
    "ssl.truststore.location",
    "ssl.truststore.password",
    "ssl.truststore.type",
];

/// Listener keys that can be updated cluster-wide
/// (`DynamicBrokerConfig.CLUSTER_LEVEL_LISTENER_CONFIGS`).
const CLUSTER_LEVEL_LISTENER_KEYS: &[&str] =
    &["max.connection.creation.rate", "max.connections", "num.network.threads"];

/// Validates a server property that a user sets when building a cluster that emulates `release`.
///
/// # Errors
///
/// Returns an error if the key is unknown (with a suggestion), if klamm sets it itself, or if the
/// value is invalid.
pub fn validate_static_broker_config(
    release: KafkaVersion,
    name: &str,
    value: &str,
) -> Result<(), ConfigError> {
    let Some(key) = broker_key(name).or_else(|| listener_key(name)) else {
        if name == SUPER_USERS {
            super_users(value)?;
        }
        if is_plugin_property(name) || is_authorizer_property(name) {
            return Ok(());
        }
        return Err(ConfigError::UnknownBrokerKey {
            name: name.to_owned(),
            nearest: suggest_key(name).map(str::to_owned),
        });
    };
    if key.scope == Scope::Managed {
        let instead = match name {
            "listeners" | "advertised.listeners" => "the host and port options",
            "broker.rack" => "the racks option",
            "broker.id" | "node.id" => "the option for the first broker's id",
            _ => "",
        };
        return Err(ConfigError::Managed { name: name.to_owned(), instead });
    }
    key.in_release(release).parse(value)?;
    check_distinct(name, value)?;
    if key.name == PrincipalRules::KEY {
        PrincipalRules::read(value)?;
    }
    if matches!(name, "log.dir" | "log.dirs") {
        log_dir_paths(&value.split(',').map(str::to_owned).collect::<Vec<_>>())?;
    }
    Ok(())
}

/// Normalizes a directory to a path relative to the broker's disk, where `/a`, `a/` and `./a` are
/// the same.
fn normalize_dir(dir: &str) -> String {
    let parts: Vec<&str> = dir.trim().split('/').filter(|part| !matches!(*part, "" | ".")).collect();
    parts.join("/")
}

/// Returns the directories of `log.dirs` or `log.dir` as paths relative to the broker's disk, in
/// the given order.
///
/// # Errors
///
/// Returns an error if a directory is empty, contains `..`, is listed twice, or is nested in
/// another.
pub fn log_dir_paths(log_dirs: &[String]) -> Result<Vec<String>, ConfigError> {
    let all = log_dirs.join(",");
    let reject = |why: String| Err(ConfigError::Rule(format!("log.dirs={all}: {why}")));
    let within = |a: &str, b: &str| a.strip_prefix(b).is_some_and(|rest| rest.starts_with('/'));
    let mut paths: Vec<String> = Vec::new();
    for dir in log_dirs {
        let path = normalize_dir(dir);
        if path.is_empty() {
            return reject("a directory name is empty; use the form /disk1,/disk2".to_owned());
        }
        if path.split('/').any(|part| part == "..") {
            return reject(format!(
                "{dir:?} must not contain \"..\"; use a path on the broker's disk, such as /disk1"
            ));
        }
        if paths.contains(&path) {
            return reject(format!("/{path} is listed twice"));
        }
        if let Some(other) = paths.iter().find(|other| within(other, &path) || within(&path, other)) {
            return reject(format!("/{other} and /{path} are nested; use separate directories"));
        }
        paths.push(path);
    }
    if paths.is_empty() {
        return reject("at least one directory is required, such as /logs".to_owned());
    }
    Ok(paths)
}

/// Returns the directories in `cordoned.log.dirs`, normalized like [`log_dir_paths`]
/// (`KafkaConfig.validateCordonedLogDirs`, KIP-1066).
///
/// # Errors
///
/// Returns an error if a directory is not in `log.dirs`, if `*` is combined with other entries, or
/// if the release is older than 4.3.
pub fn cordoned_log_dirs(config: &BrokerConfig) -> Result<Vec<String>, ConfigError> {
    let cordoned = config.get(broker::CORDONED_LOG_DIRS);
    if cordoned.is_empty() {
        return Ok(Vec::new());
    }
    let reject = |why: String| Err(ConfigError::Rule(format!("requirement failed: {why}")));
    if config.release() < KafkaVersion::V4_3 {
        return reject("cordoned.log.dirs requires Kafka 4.3 or later".to_owned());
    }
    let log_dirs = config.get(broker::LOG_DIRS).unwrap_or_else(|| config.get(broker::LOG_DIR));
    let log_dirs = log_dir_paths(&log_dirs)?;
    if cordoned.iter().any(|dir| dir == "*") {
        return match cordoned.len() {
            1 => Ok(log_dirs),
            _ => reject("When cordoned.log.dirs is set to *, it must not contain other values".to_owned()),
        };
    }
    let paths: Vec<_> = cordoned.iter().map(|dir| normalize_dir(dir)).collect();
    let missing: Vec<_> = cordoned.iter().zip(&paths).filter(|(_, path)| !log_dirs.contains(path)).collect();
    if missing.is_empty() {
        return Ok(paths);
    }
    let missing: Vec<_> = missing.into_iter().map(|(dir, _)| dir.as_str()).collect();
    reject(format!(
        "All entries in cordoned.log.dirs must be present in log.dirs or log.dir. Missing entries : {}",
        missing.join(", ")
    ))
}

/// Validates a topic's configuration, as `LogConfig.validate` does on the controller. `existing` is
/// the topic's current configuration and `new` the proposed one.
///
/// # Errors
///
/// Returns the first violation. Kafka responds to all of them with `INVALID_CONFIG`.
pub fn validate_topic_configs(
    broker: &BrokerConfig,
    existing: &SortedMap<String, String>,
    new: &SortedMap<String, String>,
) -> Result<(), ConfigError> {
    let release = broker.release();
    if let Some(unknown) = new.keys().find(|name| topic_key_of(release, name).is_none()) {
        return Err(ConfigError::UnknownTopicKey(unknown.clone()));
    }
    for (name, value) in new {
        if let Some(key) = topic_key_of(release, name) {
            key.in_release(release).parse(value)?;
        }
    }
    let view = broker.topic(new);
    let min_lag = view.get(topic::MIN_COMPACTION_LAG_MS);
    let max_lag = view.get(topic::MAX_COMPACTION_LAG_MS);
    if min_lag > max_lag {
        return Err(ConfigError::Rule(format!(
            "conflict topic config setting min.compaction.lag.ms ({min_lag}) > max.compaction.lag.ms ({max_lag})"
        )));
    }
    if view.get(topic::REMOTE_STORAGE_ENABLE) {
        return Err(ConfigError::Rule(
            "Tiered Storage functionality is disabled in the broker. Topic cannot be configured with remote log \
             storage."
                .to_owned(),
        ));
    }
    let was_remote = broker.topic(existing).get(topic::REMOTE_STORAGE_ENABLE);
    if was_remote && !view.get(topic::REMOTE_LOG_DELETE_ON_DISABLE) {
        return Err(ConfigError::Rule(
            "It is invalid to disable remote storage without deleting remote data. If you want to keep the remote \
             data and turn to read only, please set `remote.storage.enable=true,remote.log.copy.disable=true`. If you \
             want to disable remote storage and delete all remote data, please set \
             `remote.storage.enable=false,remote.log.delete.on.disable=true`."
                .to_owned(),
        ));
    }
    Ok(())
}

const fn is_dynamic(key: &ConfigKey) -> bool {
    matches!(key.scope, Scope::PerBroker | Scope::ClusterWide)
}

/// Rejects duplicate entries in `cordoned.log.dirs`. Other lists are deduplicated silently.
fn check_distinct(name: &str, value: &str) -> Result<(), ConfigError> {
    let mut seen = klamm_sorted::SortedSet::new();
    if name != broker::CORDONED_LOG_DIRS.name() || value.split(',').all(|entry| seen.insert(entry.trim())) {
        return Ok(());
    }
    Err(ConfigError::Rule(format!("Configuration '{name}' values must not be duplicated.")))
}

/// Validates a per-broker (`per_broker`) or cluster-wide dynamic configuration, as
/// `DynamicBrokerConfig.validateConfigs` does. Unknown names are accepted, because Kafka accepts
/// them for plugins.
///
/// # Errors
///
/// Returns the first violation. Kafka responds with `INVALID_REQUEST` or `INVALID_CONFIG`.
pub fn validate_dynamic_broker_configs(
    release: KafkaVersion,
    configs: &SortedMap<String, String>,
    per_broker: bool,
) -> Result<(), ConfigError> {
    let with_scope = |scopes: &[Scope]| -> Vec<&str> {
        let has_scope = |name: &&String| broker_key(name).is_some_and(|key| scopes.contains(&key.scope));
        configs.keys().filter(has_scope).map(String::as_str).collect()
    };
    let read_only = with_scope(&[Scope::ReadOnly, Scope::Managed]);
    if !read_only.is_empty() {
        return Err(ConfigError::Rule(format!(
            "Cannot update these configs dynamically: [{}]",
            read_only.join(", ")
        )));
    }
    let unprefixed: Vec<&str> =
        PER_LISTENER_ONLY_KEYS.iter().copied().filter(|name| configs.contains_key(*name)).collect();
    if !unprefixed.is_empty() {
        return Err(ConfigError::Rule(format!(
            "These security configs can be dynamically updated only per-listener using the listener prefix: [{}]",
            unprefixed.join(", ")
        )));
    }
    for (name, value) in configs {
        let dynamic_listener_key = || listener_key(name).filter(|key| is_dynamic(key));
        if let Some(key) = broker_key(name).or_else(dynamic_listener_key) {
            key.in_release(release).parse(value)?;
            check_distinct(name, value)?;
        }
    }
    let is_per_broker = |name: &&String| {
        broker_key(name).is_some_and(|key| key.scope == Scope::PerBroker)
            || strip_listener_prefix(name).is_some_and(|key| !CLUSTER_LEVEL_LISTENER_KEYS.contains(&key))
    };
    let per_broker_keys: Vec<&str> = configs.keys().filter(is_per_broker).map(String::as_str).collect();
    if !per_broker && !per_broker_keys.is_empty() {
        return Err(ConfigError::Rule(format!(
            "Cannot update these configs at default cluster level, broker id must be specified: [{}]",
            per_broker_keys.join(", ")
        )));
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::*;

    fn map(entries: &[(&str, &str)]) -> SortedMap<String, String> {
        entries.iter().map(|(k, v)| ((*k).to_owned(), (*v).to_owned())).collect()
    }

    fn topic_error(entries: &[(&str, &str)]) -> String {
        let broker = BrokerConfig::new([].into()).unwrap();
        validate_topic_configs(&broker, &[].into(), &map(entries)).unwrap_err().to_string()
    }

    #[test]
    fn invalid_topic_config_is_rejected_with_kafka_message() {
        for (entries, expected) in [
            (&[("retention.millis", "1")][..], "Unknown topic config name: retention.millis"),
            (
                &[("retention.ms", "soon")],
                "Invalid value soon for configuration retention.ms: Not a number of type LONG",
            ),
            (
                &[("min.insync.replicas", "0")],
                "Invalid value 0 for configuration min.insync.replicas: Value must be at least 1",
            ),
            (
                &[("min.cleanable.dirty.ratio", "1.5")],
                "Invalid value 1.5 for configuration min.cleanable.dirty.ratio: Value must be no more than 1",
            ),
            (
                &[("cleanup.policy", "delete, shred")],
                "Invalid value shred for configuration cleanup.policy: String must be one of: compact, delete",
            ),
            (
                &[("preallocate", "yes")],
                "Invalid value yes for configuration preallocate: Expected value to be either true or false",
            ),
            (
                &[("compression.gzip.level", "0")],
                "Invalid value 0 for configuration compression.gzip.level: Value must be between 1 and 9 or equal to -1",
            ),
            (
                &[("min.compaction.lag.ms", "2"), ("max.compaction.lag.ms", "1")],
                "conflict topic config setting min.compaction.lag.ms (2) > max.compaction.lag.ms (1)",
            ),
            (
                &[("remote.storage.enable", "true")],
                "Tiered Storage functionality is disabled in the broker. Topic cannot be configured with remote log storage.",
            ),
            (
                &[("leader.replication.throttled.replicas", "0:1,x")],
                "Invalid value [0:1, x] for configuration leader.replication.throttled.replicas: \
                 leader.replication.throttled.replicas must be the literal '*' or a list of replicas in the following \
                 format: [partitionId]:[brokerId],[partitionId]:[brokerId],...",
            ),
        ] {
            assert_eq!(topic_error(entries), expected);
        }
    }

    #[test]
    fn topic_defaults_and_edge_cases_are_accepted() {
        let broker = BrokerConfig::new([].into()).unwrap();
        let all = super::super::TOPIC_KEYS
            .iter()
            .filter_map(|key| Some((key.name.to_owned(), key.default?.to_owned())))
            .collect();
        assert_eq!(validate_topic_configs(&broker, &[].into(), &all), Ok(()));
        let odd = map(&[
            ("cleanup.policy", ""),
            ("retention.ms", " -1 "),
            ("leader.replication.throttled.replicas", "*"),
            ("internal.segment.bytes", "100"),
        ]);
        assert_eq!(validate_topic_configs(&broker, &[].into(), &odd), Ok(()));
    }

    #[test]
    fn static_config_errors_suggest_an_alternative() {
        let error =
            |name| validate_static_broker_config(KafkaVersion::NEWEST, name, "1").unwrap_err().to_string();
        assert_eq!(
            error("min.insync.replica"),
            "unknown config key min.insync.replica; did you mean min.insync.replicas?"
        );
        assert_eq!(error("xyzzy"), "unknown config key xyzzy");
        assert_eq!(error("listener.name.x.ssl.key"), "unknown config key listener.name.x.ssl.key");
        assert_eq!(
            error("node.id"),
            "node.id is set by klamm itself; use the option for the first broker's id"
        );
        assert_eq!(error("listeners"), "listeners is set by klamm itself; use the host and port options");
        assert_eq!(
            error("ssl.client.auth"),
            "Invalid value 1 for configuration ssl.client.auth: String must be one of: required, requested, none"
        );
        for (name, value) in [
            ("min.insync.replicas", "2"),
            ("ssl.keystore.password", "x"),
            ("listener.name.x.ssl.keystore.password", "x"),
            ("config.providers.file.class", "x"),
            ("remote.log.manager.task.retry.jitter", "0.5"),
        ] {
            assert_eq!(validate_static_broker_config(KafkaVersion::NEWEST, name, value), Ok(()), "{name}");
        }
    }

    #[test]
    fn dynamic_update_of_read_only_key_is_rejected() {
        let error = |entries| {
            validate_dynamic_broker_configs(KafkaVersion::NEWEST, &map(entries), false)
                .unwrap_err()
                .to_string()
        };
        assert_eq!(
            error(&[("num.partitions", "2"), ("node.id", "3"), ("log.retention.ms", "1")]),
            "Cannot update these configs dynamically: [node.id, num.partitions]"
        );
        assert_eq!(
            error(&[("log.retention.ms", "x")]),
            "Invalid value x for configuration log.retention.ms: Not a number of type LONG"
        );
        assert_eq!(
            validate_dynamic_broker_configs(KafkaVersion::NEWEST, &map(&[("my.plugin", "x")]), false),
            Ok(())
        );
        let intervals = [
            ("group.consumer.assignment.interval.ms", "0"),
            ("group.share.assignment.interval.ms", "0"),
            ("num.io.threads", "9"),
        ];
        assert_eq!(validate_dynamic_broker_configs(KafkaVersion::NEWEST, &map(&intervals), false), Ok(()));
    }

    #[test]
    fn keystore_update_requires_listener_prefix_and_broker_id() {
        let check = |name, per_broker| {
            let configs = map(&[(name, "x")]);
            validate_dynamic_broker_configs(KafkaVersion::NEWEST, &configs, per_broker)
                .map_err(|error| error.to_string())
        };
        for per_broker in [true, false] {
            assert_eq!(
                check("ssl.keystore.password", per_broker).unwrap_err(),
                "These security configs can be dynamically updated only per-listener using the listener prefix: \
                 [ssl.keystore.password]"
            );
        }
        assert_eq!(check("listener.name.external.ssl.keystore.password", true), Ok(()));
        assert_eq!(
            check("listener.name.external.max.connections", false).unwrap_err(),
            "Invalid value x for configuration max.connections: Not a number of type INT"
        );
        assert_eq!(
            check("listener.name.external.ssl.keystore.password", false).unwrap_err(),
            "Cannot update these configs at default cluster level, broker id must be specified: \
             [listener.name.external.ssl.keystore.password]"
        );
    }

    #[test]
    fn log_dirs_must_be_distinct_and_not_nested() {
        let ok = |value: &str| log_dir_paths(&value.split(',').map(str::to_owned).collect::<Vec<_>>());
        assert_eq!(ok("/a, b/c/,./d").unwrap(), ["a", "b/c", "d"]);
        for (bad, why) in [
            ("/a,", "name is empty"),
            ("/a/../b", "must not contain"),
            ("/a,a/", "listed twice"),
            ("/a,/a/b", "are nested"),
        ] {
            let error =
                validate_static_broker_config(KafkaVersion::NEWEST, "log.dirs", bad).unwrap_err().to_string();
            assert!(error.contains(why) && error.contains(bad), "{error}");
        }
    }
}
