//! Resolves configuration values through their layers, and describes them for DescribeConfigs.
//!
//! In order of precedence, a topic's layers are its own configuration and then the broker keys that
//! provide its defaults. A broker's layers are its dynamic configuration, the cluster-wide dynamic
//! default, its static server properties and the built-in default.

use klamm_sorted::{DynSort as _, SortedMap};
use klamm_wire::KafkaVersion;

use super::def::{ConfigError, ConfigKey, ConfigKind, ConfigType, Key, Scope, Value};
use super::older::{REMOVED_TOPIC_KEYS, TIMESTAMP_DIFFERENCE_MAX_MS};
use super::{broker, broker_key, broker_keys, listener_key, topic, topic_key_of};

/// The source of a configuration value (`DescribeConfigsResponse.ConfigSource`).
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
#[repr(i8)]
pub enum ConfigSource {
    /// The topic's configuration.
    Topic = 1,
    /// The per-broker dynamic configuration.
    DynamicBroker = 2,
    /// The cluster-wide dynamic default.
    DynamicDefaultBroker = 3,
    /// The server properties that the broker was started with.
    StaticBroker = 4,
    /// The built-in default.
    Default = 5,
    /// The client metrics subscription.
    ClientMetrics = 7,
    /// The group's configuration.
    Group = 8,
}

impl ConfigSource {
    /// Returns the source id used in DescribeConfigs responses.
    pub const fn id(self) -> i8 {
        self as i8
    }
}

/// One entry of a DescribeConfigs response.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct ConfigEntry {
    pub name: String,
    /// The value, or `None` if it is null or sensitive.
    pub value: Option<String>,
    pub source: ConfigSource,
    /// Whether the key cannot be updated dynamically.
    pub read_only: bool,
    /// Whether the value is hidden.
    pub sensitive: bool,
    /// The type of the value, or `None` for an unknown key.
    pub kind: Option<ConfigKind>,
    pub documentation: Option<&'static str>,
    /// All values for this key from all layers, in order of precedence.
    pub synonyms: Vec<ConfigEntrySynonym>,
}

/// The value of a key in one configuration layer.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct ConfigEntrySynonym {
    /// The name under which the value is set in that layer.
    pub name: String,
    /// The unparsed value, or `None` if it is sensitive.
    pub value: Option<String>,
    pub source: ConfigSource,
}

/// A broker's layered configuration.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct BrokerConfig {
    release: KafkaVersion,
    static_properties: SortedMap<String, String>,
    dynamic_default: SortedMap<String, String>,
    dynamic: SortedMap<String, String>,
}

impl BrokerConfig {
    /// Creates a broker's startup configuration.
    ///
    /// # Errors
    ///
    /// Returns an error if a key is unknown or a value is invalid.
    pub fn new(static_properties: SortedMap<String, String>) -> Result<Self, ConfigError> {
        Self::for_release(KafkaVersion::NEWEST, static_properties)
    }

    /// Like [`BrokerConfig::new`], but with the defaults of the given Kafka release.
    ///
    /// # Errors
    ///
    /// See [`BrokerConfig::new`].
    pub fn for_release(
        release: KafkaVersion,
        static_properties: SortedMap<String, String>,
    ) -> Result<Self, ConfigError> {
        for (name, value) in &static_properties {
            match broker_key(name) {
                Some(key) if key.scope == Scope::Managed => {
                    key.parse(value)?;
                }
                _ => super::validate_static_broker_config(release, name, value)?,
            }
        }
        let config = Self { release, static_properties, ..Self::default() };
        super::validate_group_defaults(&config)?;
        super::cordoned_log_dirs(&config)?;
        Ok(config)
    }

    /// Replaces the per-broker dynamic configuration. Invalid values are ignored when they are
    /// read, as Kafka does with values that a newer controller accepted.
    pub fn set_dynamic(&mut self, configs: SortedMap<String, String>) {
        self.dynamic = configs;
    }

    /// Replaces the cluster-wide dynamic default.
    pub fn set_dynamic_default(&mut self, configs: SortedMap<String, String>) {
        self.dynamic_default = configs;
    }

    /// Returns the Kafka release whose defaults are used.
    pub const fn release(&self) -> KafkaVersion {
        self.release
    }

    /// Returns the server properties that the broker was started with.
    pub const fn static_properties(&self) -> &SortedMap<String, String> {
        &self.static_properties
    }

    /// Returns the value of a key.
    pub fn get<T: ConfigType>(&self, key: Key<T>) -> T {
        T::from_value(self.value(key.name()).as_ref()).expect("every key has a default of its type")
    }

    /// Returns the value of a key by name, or `None` if it is null or the key is unknown.
    pub fn value(&self, name: &str) -> Option<Value> {
        // Kafka also reports the node id under its older name, `broker.id`.
        let name = if name == broker::BROKER_ID.name() { broker::NODE_ID.name() } else { name };
        let key = broker_key(name)?;
        self.configured_value(key).or_else(|| key.parse(self.default_of(key)?).ok())
    }

    /// Returns the value of a key for a listener and SASL mechanism. In order of precedence, this
    /// is `listener.name.NAME.MECHANISM.KEY`, `listener.name.NAME.KEY` or the plain key.
    pub fn get_for_listener<T: ConfigType>(&self, listener: &str, mechanism: &str, key: Key<T>) -> T {
        let mechanism_key = format!("{}.{}", mechanism.to_lowercase(), key.name());
        let set = [&*mechanism_key, key.name()].into_iter().find_map(|name| {
            let value = broker_key(key.name())?.parse(self.listener_property(listener, name)?).ok()?;
            T::from_value(Some(&value))
        });
        set.unwrap_or_else(|| self.get(key))
    }

    /// Returns the value of `listener.name.NAME.KEY`, if set. `key` can include a mechanism prefix.
    pub fn listener_property(&self, listener: &str, key: &str) -> Option<&str> {
        let name = format!("listener.name.{}.{key}", listener.to_lowercase());
        self.layers().into_iter().find_map(|(layer, _)| layer.get(&name)).map(String::as_str)
    }

    /// Returns the dynamic settings of a listener, with the listener prefix removed from the keys.
    pub fn dynamic_listener_config(&self, listener: &str) -> SortedMap<String, String> {
        let prefix = format!("listener.name.{}.", listener.to_lowercase());
        let all = self.dynamic_default.iter().chain(&self.dynamic);
        let listener_entries = all.filter_map(|(name, value)| Some((name.strip_prefix(&prefix)?, value)));
        listener_entries.fold(SortedMap::new(), |mut set, (name, value)| {
            set.insert(name.to_owned(), value.clone());
            set
        })
    }

    /// Returns the configuration of a topic with the given topic-level `overrides`.
    pub const fn topic<'a>(&'a self, overrides: &'a SortedMap<String, String>) -> TopicConfig<'a> {
        TopicConfig { broker: self, overrides }
    }

    /// Describes all keys of the broker as DescribeConfigs reports them.
    pub fn describe_all(&self) -> Vec<ConfigEntry> {
        let listed = |key: &&&ConfigKey| !key.internal || self.configured_value(key).is_some();
        let mut all: Vec<_> = broker_keys().iter().filter(listed).map(|key| self.describe_key(key)).collect();
        all.extend(self.other_names().into_iter().filter_map(|name| self.describe(name)));
        all
    }

    /// Describes the cluster-wide dynamic default, as DescribeConfigs reports it for the empty
    /// broker name.
    pub fn describe_dynamic_default(&self) -> Vec<ConfigEntry> {
        let only_default = |mut described: ConfigEntry| {
            described.synonyms.retain(|synonym| synonym.source == ConfigSource::DynamicDefaultBroker);
            described.source = ConfigSource::DynamicDefaultBroker;
            described.value = described.synonyms.first().and_then(|synonym| synonym.value.clone());
            described
        };
        self.dynamic_default.keys().filter_map(|name| self.describe(name)).map(only_default).collect()
    }

    /// Describes one key of the broker. A listener-prefixed name that is set is described like its
    /// base key. Any other unknown name that is set is described without its value, as Kafka does
    /// for plugin properties. Returns `None` for an unknown name that is not set.
    pub fn describe(&self, name: &str) -> Option<ConfigEntry> {
        if let Some(key) = broker_key(name) {
            return Some(self.describe_key(key));
        }
        let key = listener_key(name);
        let sensitive = key.is_none_or(ConfigKey::is_sensitive);
        let names: Vec<&str> = [name].into_iter().chain(key.map(|key| key.name)).collect();
        let mut synonyms = self.synonyms(&names, sensitive);
        synonyms.drain(..synonyms.iter().position(|s| s.name == name)?);
        let set = synonyms.first()?;
        Some(ConfigEntry {
            name: name.to_owned(),
            value: set.value.clone(),
            source: set.source,
            read_only: true,
            sensitive,
            kind: key.map(|key| key.kind),
            documentation: None,
            synonyms,
        })
    }

    fn describe_key(&self, key: &'static ConfigKey) -> ConfigEntry {
        let names = own_synonyms(key);
        let mut synonyms = self.synonyms(&names, key.is_sensitive());
        synonyms.drain(..synonyms.iter().position(|s| s.name == key.name).unwrap_or(synonyms.len()));
        let value = self.value(key.name).filter(|_| !key.is_sensitive()).map(|value| value.to_string());
        ConfigEntry {
            name: key.name.to_owned(),
            value,
            source: synonyms.first().map_or(ConfigSource::Default, |synonym| synonym.source),
            read_only: matches!(key.scope, Scope::ReadOnly | Scope::Managed),
            sensitive: key.is_sensitive(),
            kind: Some(key.kind),
            documentation: Some(key.documentation()),
            synonyms,
        }
    }

    fn default_of(&self, key: &ConfigKey) -> Option<&'static str> {
        let older =
            |(name, since, _): &&(&str, KafkaVersion, &str)| *name == key.name && self.release < *since;
        super::OLDER_DEFAULTS.iter().find(older).map(|(.., default)| *default).or(key.default)
    }

    fn layers(&self) -> [(&SortedMap<String, String>, ConfigSource); 3] {
        [
            (&self.dynamic, ConfigSource::DynamicBroker),
            (&self.dynamic_default, ConfigSource::DynamicDefaultBroker),
            (&self.static_properties, ConfigSource::StaticBroker),
        ]
    }

    /// Returns the explicitly configured value of a key, if any.
    fn configured_value(&self, key: &ConfigKey) -> Option<Value> {
        let key = key.in_release(self.release);
        self.layers().into_iter().find_map(|(layer, _)| key.parse(layer.get(key.name)?).ok())
    }

    /// Returns the values of these names from all layers, in order of precedence.
    fn synonyms(&self, names: &[&str], sensitive: bool) -> Vec<ConfigEntrySynonym> {
        let mut found = Vec::new();
        let mut push = |name: &str, value: &str, source| {
            let value = (!sensitive).then(|| value.to_owned());
            found.push(ConfigEntrySynonym { name: name.to_owned(), value, source });
        };
        for (layer, source) in self.layers() {
            for name in names {
                if let Some(value) = layer.get(*name) {
                    push(name, value, source);
                }
            }
        }
        for name in names {
            if let Some(default) = broker_key(name).and_then(|key| self.default_of(key)) {
                push(name, default, ConfigSource::Default);
            }
        }
        found
    }

    /// Returns the names that are set but are not broker keys.
    fn other_names(&self) -> Vec<&str> {
        let layers = self.layers().into_iter().flat_map(|(layer, _)| layer.keys());
        let mut names: Vec<&str> = layers.map(String::as_str).collect();
        names.dyn_sort();
        names.dedup();
        names.retain(|name| broker_key(name).is_none());
        names
    }
}

/// Returns all names under which a broker key's setting can be configured.
fn own_synonyms(key: &'static ConfigKey) -> Vec<&'static str> {
    if key.synonyms.is_empty() { vec![key.name] } else { key.synonyms.iter().map(|s| s.name).collect() }
}

/// A topic's configuration: its overrides on top of the broker's defaults.
#[derive(Debug, Clone, Copy)]
pub struct TopicConfig<'a> {
    broker: &'a BrokerConfig,
    overrides: &'a SortedMap<String, String>,
}

impl TopicConfig<'_> {
    /// Returns the value of a key.
    pub fn get<T: ConfigType>(&self, key: Key<T>) -> T {
        T::from_value(self.value(key.name()).as_ref()).expect("every key has a default of its type")
    }

    /// Returns the value of a key by name, or `None` if it is null or the key is unknown.
    pub fn value(&self, name: &str) -> Option<Value> {
        let key = topic_key_of(self.broker.release, name)?;
        let value = self.override_value(key).or_else(|| self.broker_default(key));
        let value = value.or_else(|| key.parse(key.default?).ok());
        // Before Kafka 4, an unlimited timestamp range falls back to the older key.
        let limits = [topic::MESSAGE_TIMESTAMP_BEFORE_MAX_MS, topic::MESSAGE_TIMESTAMP_AFTER_MAX_MS];
        if value == Some(Value::Integer(i64::MAX)) && limits.iter().any(|limit| limit.name() == name) {
            return self.value(TIMESTAMP_DIFFERENCE_MAX_MS).or(value);
        }
        value
    }

    /// Describes all keys of the topic as DescribeConfigs reports them.
    pub fn describe_all(&self) -> Vec<ConfigEntry> {
        let listed = |key: &&'static ConfigKey| !key.internal || self.override_value(key).is_some();
        let keys = super::TOPIC_KEYS.iter().chain(REMOVED_TOPIC_KEYS);
        keys.filter(listed).filter_map(|key| self.describe(key.name)).collect()
    }

    /// Describes one key of the topic. Returns `None` for an unknown key.
    pub fn describe(&self, name: &str) -> Option<ConfigEntry> {
        topic_key_of(self.broker.release, name).map(|key| self.describe_key(key))
    }

    fn describe_key(&self, key: &'static ConfigKey) -> ConfigEntry {
        let value = self.value(key.name).map(|value| value.to_string());
        let mut synonyms = Vec::new();
        if self.override_value(key).is_some() {
            synonyms.push(ConfigEntrySynonym {
                name: key.name.to_owned(),
                value: value.clone(),
                source: ConfigSource::Topic,
            });
        }
        // Kafka follows only the first broker key, and that key's own synonyms.
        if let Some(first) = key.synonyms.first() {
            match self.broker.describe(first.name) {
                Some(broker) => synonyms.extend(broker.synonyms),
                None => synonyms.extend(key.default.map(|default| ConfigEntrySynonym {
                    name: first.name.to_owned(),
                    value: Some(default.to_owned()),
                    source: ConfigSource::Default,
                })),
            }
        }
        ConfigEntry {
            name: key.name.to_owned(),
            value,
            source: synonyms.first().map_or(ConfigSource::Default, |synonym| synonym.source),
            read_only: false,
            sensitive: key.is_sensitive(),
            kind: Some(key.kind),
            documentation: Some(key.documentation()),
            synonyms,
        }
    }

    fn override_value(&self, key: &ConfigKey) -> Option<Value> {
        key.in_release(self.broker.release).parse(self.overrides.get(key.name)?).ok()
    }

    /// Returns the broker's default for a topic key: the value of its first synonym that has one.
    fn broker_default(&self, key: &ConfigKey) -> Option<Value> {
        let value = key.synonyms.iter().find_map(|synonym| {
            let value = self.broker.value(synonym.name)?.to_string();
            synonym.convert(&value).map(|value| (synonym, value))
        });
        let (synonym, value) = value?;
        // Kafka treats any negative broker retention as unlimited, but a topic's must be exactly
        // -1.
        let value =
            if synonym.name.starts_with("log.retention.") && value.starts_with('-') { "-1" } else { &value };
        key.in_release(self.broker.release).parse(value).ok()
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::config::{group, topic};

    fn map(entries: &[(&str, &str)]) -> SortedMap<String, String> {
        entries.iter().map(|(k, v)| ((*k).to_owned(), (*v).to_owned())).collect()
    }

    fn synonyms(described: &ConfigEntry) -> Vec<(String, String, ConfigSource)> {
        described.synonyms.iter().map(|s| (s.name.clone(), s.value.clone().unwrap(), s.source)).collect()
    }

    #[test]
    fn unset_keys_have_typed_defaults() {
        let config = BrokerConfig::new([].into()).unwrap();
        assert_eq!(config.get(broker::REPLICA_LAG_TIME_MAX_MS), 30_000);
        assert_eq!(config.get(broker::LOG_RETENTION_MS), None);
        assert_eq!(config.get(group::OFFSETS_TOPIC_REPLICATION_FACTOR), 3_i16);
        let overrides = [].into();
        let topic = config.topic(&overrides);
        assert_eq!(topic.get(topic::CLEANUP_POLICY), ["delete"]);
        assert_eq!(topic.get(topic::RETENTION_MS), 604_800_000);
        assert_eq!(topic.get(topic::FLUSH_MS), i64::MAX);
        assert_eq!(topic.get(topic::INTERNAL_SEGMENT_BYTES), None);
        assert_eq!(topic.describe_all().len(), super::super::TOPIC_KEYS.len() - 1);
    }

    #[test]
    fn layers_are_resolved_in_precedence_order() {
        let mut config = BrokerConfig::new(map(&[("log.segment.bytes", "2000000")])).unwrap();
        let overrides = map(&[("segment.bytes", "5000000")]);
        let bytes = |config: &BrokerConfig| config.topic(&[].into()).get(topic::SEGMENT_BYTES);
        assert_eq!(bytes(&config), 2_000_000);
        config.set_dynamic_default(map(&[("log.segment.bytes", "3000000")]));
        assert_eq!(bytes(&config), 3_000_000);
        config.set_dynamic(map(&[("log.segment.bytes", "4000000")]));
        assert_eq!(bytes(&config), 4_000_000);
        let described = config.topic(&overrides).describe("segment.bytes").unwrap();
        assert_eq!(described.value.as_deref(), Some("5000000"));
        assert_eq!(described.source, ConfigSource::Topic);
        let entry = |name: &str, value: &str, source| (name.to_owned(), value.to_owned(), source);
        assert_eq!(
            synonyms(&described),
            [
                entry("segment.bytes", "5000000", ConfigSource::Topic),
                entry("log.segment.bytes", "4000000", ConfigSource::DynamicBroker),
                entry("log.segment.bytes", "3000000", ConfigSource::DynamicDefaultBroker),
                entry("log.segment.bytes", "2000000", ConfigSource::StaticBroker),
                entry("log.segment.bytes", "1073741824", ConfigSource::Default),
            ]
        );
        config.set_dynamic(map(&[("log.segment.bytes", "nonsense")]));
        assert_eq!(bytes(&config), 3_000_000, "an invalid value is ignored");
    }

    #[test]
    fn retention_hours_and_minutes_provide_topic_default() {
        let retention = |entries: &[(&str, &str)]| {
            BrokerConfig::new(map(entries)).unwrap().topic(&[].into()).get(topic::RETENTION_MS)
        };
        assert_eq!(retention(&[("log.retention.hours", "2")]), 7_200_000);
        assert_eq!(retention(&[("log.retention.hours", "2"), ("log.retention.minutes", "3")]), 180_000);
        assert_eq!(retention(&[("log.retention.minutes", "3"), ("log.retention.ms", "4")]), 4);
        assert_eq!(retention(&[("log.retention.hours", "-1")]), -1);
        assert_eq!(retention(&[("log.retention.ms", "-5")]), -1);
    }

    #[test]
    fn synonym_in_another_unit_is_not_reported_as_source() {
        // Kafka drops the synonyms listed before the key's own name, so a static value in hours is
        // reported as a default.
        let config = BrokerConfig::new(map(&[("log.retention.hours", "1")])).unwrap();
        let described = config.topic(&[].into()).describe("retention.ms").unwrap();
        assert_eq!(described.value.as_deref(), Some("3600000"));
        assert_eq!((described.source, described.synonyms), (ConfigSource::Default, vec![]));
    }

    #[test]
    fn describe_reports_broker_config_sources() {
        let mut config = BrokerConfig::new(map(&[("min.insync.replicas", "2"), ("node.id", "1")])).unwrap();
        config.set_dynamic_default(map(&[("log.retention.ms", "5"), ("my.plugin", "x")]));
        let all = config.describe_all();
        let named = |name: &str| all.iter().find(|described| described.name == name).unwrap();
        assert_eq!(named("min.insync.replicas").source, ConfigSource::StaticBroker);
        assert!(!named("min.insync.replicas").read_only);
        assert!(named("node.id").read_only);
        assert_eq!(named("broker.id").value.as_deref(), Some("1"));
        assert_eq!(named("my.plugin").value, None);
        assert!(all.iter().all(|described| described.name != "unclean.leader.election.interval.ms"));
        let default: Vec<_> =
            config.describe_dynamic_default().into_iter().map(|d| (d.name, d.value)).collect();
        assert_eq!(
            default,
            [("log.retention.ms".to_owned(), Some("5".to_owned())), ("my.plugin".to_owned(), None)]
        );
    }

    #[test]
    fn describe_includes_unused_keys_and_hides_secrets() {
        let set = [
            ("num.io.threads", "16"),
            ("ssl.keystore.password", "secret"),
            ("listener.name.external.ssl.keystore.type", "PEM"),
            ("listener.name.external.ssl.keystore.password", "secret"),
            ("rsm.config.bucket", "b"),
        ];
        let all = BrokerConfig::new(map(&set)).unwrap().describe_all();
        let named = |name: &str| {
            let described = all.iter().find(|described| described.name == name).unwrap();
            (described.value.as_deref(), described.source, described.sensitive, described.kind)
        };
        let (set, unset) = (ConfigSource::StaticBroker, ConfigSource::Default);
        assert_eq!(named("num.io.threads"), (Some("16"), set, false, Some(ConfigKind::Int)));
        assert_eq!(named("num.network.threads"), (Some("3"), unset, false, Some(ConfigKind::Int)));
        assert_eq!(named("ssl.keystore.password"), (None, set, true, Some(ConfigKind::Password)));
        let kind = Some(ConfigKind::String);
        assert_eq!(named("listener.name.external.ssl.keystore.type"), (Some("PEM"), set, false, kind));
        let kind = Some(ConfigKind::Password);
        assert_eq!(named("listener.name.external.ssl.keystore.password"), (None, set, true, kind));
        assert_eq!(named("rsm.config.bucket"), (None, set, true, None));
        assert!(
            all.iter()
                .flat_map(|described| &described.synonyms)
                .all(|s| s.value.as_deref() != Some("secret"))
        );
        assert!(all.iter().all(|described| described.name != "group.consumer.regex.refresh.interval.ms"));
    }

    #[test]
    fn unknown_or_invalid_static_config_is_rejected() {
        let error = BrokerConfig::new(map(&[("zookeeper.connect", "x:2181")])).unwrap_err();
        assert_eq!(error.to_string(), "unknown config key zookeeper.connect");
        assert!(BrokerConfig::new(map(&[("num.partitions", "0")])).is_err());
    }
}
