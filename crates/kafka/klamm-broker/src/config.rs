//! Broker configuration: Kafka's configuration layers, plus a cache of frequently read values.

use std::sync::Arc;
use std::time::Duration;

use klamm_common::config::{
    BrokerConfig as Layers, ConfigType, DEFAULT_LOG_DIR, Key, RACK_AWARE_REPLICA_SELECTOR, TOPIC_KEYS,
    broker, cordoned_log_dirs, repair,
};
use klamm_common::{LegacyBehaviors, NodeId, host_port};
use klamm_log::{LogConfig, LogLimits};
use klamm_metadata::{AuthorizerSettings, ConfigResource, ConfigsImage};
use klamm_sorted::SortedMap;
use klamm_wire::{KafkaVersion, StrBytes};

/// The settings that a broker is started with.
#[derive(Debug, Clone)]
pub struct BrokerSettings {
    /// The broker's `node.id`.
    pub node: NodeId,
    /// The cluster ID.
    pub cluster_id: StrBytes,
    /// The host advertised to clients.
    pub host: StrBytes,
    /// The port advertised to clients.
    pub port: u16,
    /// The value reported for `listeners`. Defaults to a single PLAINTEXT listener at `host` and
    /// `port`.
    pub listeners: Option<StrBytes>,
    /// The broker's `broker.rack`.
    pub rack: Option<StrBytes>,
    /// The controllers, in the order to try them.
    pub controllers: Vec<NodeId>,
    /// Server properties, keyed by Kafka's configuration names.
    pub config: SortedMap<String, String>,
    /// JSON Web Key Sets (JWKS) for verifying OAuth tokens, keyed by URL.
    pub keys: SortedMap<StrBytes, StrBytes>,
    /// The Kafka release to emulate, which determines the APIs, features and defaults.
    pub kafka_version: KafkaVersion,
    /// The legacy behaviors of older Kafka releases that are enabled.
    pub legacy: LegacyBehaviors,
    /// Whether a controller runs in the broker's process.
    pub is_combined: bool,
    /// Whether the broker starts with [its expiry held](crate::Broker::hold_expiry).
    pub holds_expiry: bool,
    /// The [`LogConfig::loaded_at_ms`] of the topics that have one.
    pub load_times: SortedMap<String, i64>,
    /// Whether the keys that klamm 0.6.0 ignored have no effect, as in its recordings.
    pub ignores_keys_of_0_6: bool,
}

#[derive(Debug, Clone)]
pub(crate) struct BrokerConfig {
    pub(crate) settings: BrokerSettings,
    layers: Layers,
    /// The number of dynamic configuration updates applied so far.
    update_count: u64,
    /// The authorizer's settings, or `None` if no authorizer is configured.
    pub(crate) authorizer: Option<Arc<AuthorizerSettings>>,
    /// Frequently read values of [`Layers`], already parsed.
    pub(crate) hot: HotConfig,
}

/// Frequently read values, refreshed whenever the configuration changes.
#[derive(Debug, Clone)]
pub(crate) struct HotConfig {
    /// `klamm.repair.isr.proposal`
    pub(crate) repairs_isr_proposal: bool,
    /// `klamm.repair.unregistered.leader`
    pub(crate) repairs_unregistered_leader: bool,
    /// `replica.lag.time.max.ms`
    pub(crate) replica_lag_time_max_ms: i64,
    /// `replica.fetch.wait.max.ms`
    pub(crate) replica_fetch_wait_max_ms: i32,
    /// `replica.fetch.min.bytes`
    pub(crate) replica_fetch_min_bytes: i32,
    /// `replica.fetch.max.bytes`
    pub(crate) replica_fetch_max_bytes: i32,
    /// `replica.fetch.response.max.bytes`
    pub(crate) replica_fetch_response_max_bytes: i32,
    /// `replica.fetch.backoff.ms`
    pub(crate) replica_fetch_backoff: Duration,
    /// `replica.high.watermark.checkpoint.interval.ms`
    pub(crate) high_watermark_checkpoint_interval: Duration,
    /// `log.retention.check.interval.ms`
    pub(crate) retention_check_interval: Duration,
    /// `log.flush.offset.checkpoint.interval.ms`
    pub(crate) flush_checkpoint_interval: Duration,
    /// `broker.heartbeat.interval.ms`
    pub(crate) heartbeat_interval: Duration,
    /// `broker.session.timeout.ms`
    pub(crate) session_timeout_ms: u32,
    /// `max.connections`
    pub(crate) max_connections: usize,
    /// `fetch.max.bytes`
    pub(crate) fetch_max_bytes: i32,
    /// `auto.create.topics.enable`
    pub(crate) auto_create_topics: bool,
    /// `num.partitions`
    pub(crate) num_partitions: i32,
    /// `default.replication.factor`
    pub(crate) default_replication_factor: i32,
    /// `request.timeout.ms`
    pub(crate) request_timeout_ms: u32,
    /// `transaction.partition.verification.enable`
    pub(crate) transaction_verification: bool,
    /// `add.partitions.to.txn.retry.backoff.ms`
    pub(crate) add_partitions_retry_backoff_ms: u32,
    /// `add.partitions.to.txn.retry.backoff.max.ms`
    pub(crate) add_partitions_retry_backoff_max_ms: u32,
    /// `max.request.partition.size.limit`
    pub(crate) max_request_partition_size_limit: i32,
    /// Whether `replica.selector.class` is Kafka's `RackAwareReplicaSelector`.
    pub(crate) rack_aware: bool,
    /// `leader.replication.throttled.rate`
    pub(crate) leader_replication_throttled_rate: Option<i64>,
    /// `replica.alter.log.dirs.io.max.bytes.per.second`
    pub(crate) replica_alter_log_dirs_io_max_bytes_per_second: Option<i64>,
    /// `follower.replication.throttled.rate`
    pub(crate) follower_replication_throttled_rate: Option<i64>,
}

fn millis(value: i64) -> Duration {
    Duration::from_millis(u64::try_from(value).unwrap_or(0))
}

impl HotConfig {
    fn read(layers: &Layers) -> Self {
        Self {
            repairs_isr_proposal: layers.get(repair::ISR_PROPOSAL),
            repairs_unregistered_leader: layers.get(repair::UNREGISTERED_LEADER),
            replica_lag_time_max_ms: layers.get(broker::REPLICA_LAG_TIME_MAX_MS),
            replica_fetch_wait_max_ms: layers.get(broker::REPLICA_FETCH_WAIT_MAX_MS),
            replica_fetch_min_bytes: layers.get(broker::REPLICA_FETCH_MIN_BYTES),
            replica_fetch_max_bytes: layers.get(broker::REPLICA_FETCH_MAX_BYTES),
            replica_fetch_response_max_bytes: layers.get(broker::REPLICA_FETCH_RESPONSE_MAX_BYTES),
            replica_fetch_backoff: millis(layers.get(broker::REPLICA_FETCH_BACKOFF_MS).into()),
            high_watermark_checkpoint_interval: millis(
                layers.get(broker::REPLICA_HIGH_WATERMARK_CHECKPOINT_INTERVAL_MS),
            ),
            retention_check_interval: millis(layers.get(broker::LOG_RETENTION_CHECK_INTERVAL_MS)),
            flush_checkpoint_interval: millis(
                layers.get(broker::LOG_FLUSH_OFFSET_CHECKPOINT_INTERVAL_MS).into(),
            ),
            heartbeat_interval: millis(layers.get(broker::BROKER_HEARTBEAT_INTERVAL_MS).into()),
            session_timeout_ms: layers.get(broker::BROKER_SESSION_TIMEOUT_MS).unsigned_abs(),
            max_connections: layers.get(broker::MAX_CONNECTIONS).unsigned_abs() as usize,
            fetch_max_bytes: layers.get(broker::FETCH_MAX_BYTES),
            auto_create_topics: layers.get(broker::AUTO_CREATE_TOPICS_ENABLE),
            num_partitions: layers.get(broker::NUM_PARTITIONS),
            default_replication_factor: layers.get(broker::DEFAULT_REPLICATION_FACTOR),
            request_timeout_ms: layers.get(broker::REQUEST_TIMEOUT_MS).unsigned_abs(),
            transaction_verification: layers.get(broker::TRANSACTION_PARTITION_VERIFICATION_ENABLE),
            add_partitions_retry_backoff_ms: layers
                .get(broker::ADD_PARTITIONS_TO_TXN_RETRY_BACKOFF_MS)
                .unsigned_abs(),
            add_partitions_retry_backoff_max_ms: layers
                .get(broker::ADD_PARTITIONS_TO_TXN_RETRY_BACKOFF_MAX_MS)
                .unsigned_abs(),
            max_request_partition_size_limit: layers.get(broker::MAX_REQUEST_PARTITION_SIZE_LIMIT),
            rack_aware: layers.get(broker::REPLICA_SELECTOR_CLASS).as_deref()
                == Some(RACK_AWARE_REPLICA_SELECTOR),
            leader_replication_throttled_rate: layers.get(broker::LEADER_REPLICATION_THROTTLED_RATE),
            replica_alter_log_dirs_io_max_bytes_per_second: layers
                .get(broker::REPLICA_ALTER_LOG_DIRS_IO_MAX_BYTES_PER_SECOND),
            follower_replication_throttled_rate: layers.get(broker::FOLLOWER_REPLICATION_THROTTLED_RATE),
        }
    }
}

/// Returns the server properties: those set by the user, plus those derived from the broker's ID,
/// address and rack.
fn properties(settings: &BrokerSettings) -> SortedMap<String, String> {
    let plaintext = || format!("PLAINTEXT://{}", host_port(&settings.host, settings.port));
    let listener = settings.listeners.as_ref().map_or_else(plaintext, ToString::to_string);
    let mut properties = settings.config.clone();
    for (key, value) in [
        (broker::NODE_ID.name(), settings.node.to_string()),
        (broker::BROKER_ID.name(), settings.node.to_string()),
        (
            broker::PROCESS_ROLES.name(),
            if settings.is_combined { "broker,controller" } else { "broker" }.to_owned(),
        ),
        (broker::LISTENERS.name(), listener.clone()),
        (broker::ADVERTISED_LISTENERS.name(), listener),
    ] {
        properties.insert(key.to_owned(), value);
    }
    let log_dir = properties.get(broker::LOG_DIR.name()).map_or(DEFAULT_LOG_DIR, String::as_str).to_owned();
    properties.entry(broker::LOG_DIRS.name().to_owned()).or_insert(log_dir);
    if let Some(rack) = &settings.rack {
        properties.insert(broker::BROKER_RACK.name().to_owned(), rack.to_string());
    }
    properties
}

/// Returns a resource's dynamic configuration as plain strings.
fn strings(configs: &ConfigsImage, resource: &ConfigResource) -> SortedMap<String, String> {
    let keys = configs.get(resource).into_iter().flatten();
    keys.map(|(key, value)| (key.to_string(), value.to_string())).collect()
}

impl BrokerConfig {
    /// Builds the configuration from the startup settings.
    ///
    /// # Errors
    ///
    /// Returns an error if a key is unknown or a value is invalid.
    pub(crate) fn new(settings: BrokerSettings) -> Result<Self, klamm_common::config::ConfigError> {
        let layers = Layers::for_release(settings.kafka_version, properties(&settings))?;
        let hot = HotConfig::read(&layers);
        let authorizer = AuthorizerSettings::read(&layers);
        Ok(Self { settings, layers, update_count: 0, authorizer, hot })
    }

    pub(crate) fn get<T: ConfigType>(&self, key: Key<T>) -> T {
        self.layers.get(key)
    }

    /// Returns the value of a read-only key that klamm 0.6.0 ignored, if it is set and applies.
    pub(crate) fn get_if_set<T: ConfigType>(&self, key: Key<T>) -> Option<T> {
        let applies = self.settings.config.contains_key(key.name()) && !self.settings.ignores_keys_of_0_6;
        applies.then(|| self.get(key))
    }

    /// Like [`BrokerConfig::get_if_set`], for a time. It is at least 1 ms. More than `i32::MAX`
    /// milliseconds count as never.
    pub(crate) fn time_if_set<T: ConfigType + Into<i64>>(&self, key: Key<T>) -> Option<Duration> {
        let value: i64 = self.get_if_set(key)?.into();
        (value <= i64::from(i32::MAX)).then(|| millis(value.max(1)))
    }

    /// Returns the cordoned log directories, which receive no new replicas. The list is empty if
    /// the value is invalid, but the controller rejects such values.
    pub(crate) fn cordoned_log_dirs(&self) -> Vec<String> {
        cordoned_log_dirs(&self.layers).unwrap_or_default()
    }

    /// Returns the settings shared by all logs of this broker.
    pub(crate) fn log_limits(&self) -> LogLimits {
        LogLimits {
            producer_id_expiration_ms: self.get(broker::PRODUCER_ID_EXPIRATION_MS).into(),
            transaction_verification: self.hot.transaction_verification,
            seed: self.settings.node.0.unsigned_abs().into(),
            ..LogLimits::default()
        }
    }

    /// Returns the configuration layers, for DescribeConfigs.
    pub(crate) const fn layers(&self) -> &Layers {
        &self.layers
    }

    /// Returns the number of dynamic configuration updates applied so far. Files that the
    /// configuration refers to are reloaded after each update, even if their paths are unchanged.
    pub(crate) const fn update_count(&self) -> u64 {
        self.update_count
    }

    /// Applies the per-broker and cluster-wide dynamic configuration from the metadata.
    pub(crate) fn apply(&mut self, configs: &ConfigsImage) {
        self.update_count += 1;
        self.layers.set_dynamic(strings(configs, &ConfigResource::broker(self.settings.node)));
        self.layers.set_dynamic_default(strings(configs, &ConfigResource::broker_default()));
        self.hot = HotConfig::read(&self.layers);
    }

    /// Returns the topic-level configuration overrides.
    pub(crate) fn topic_overrides(configs: &ConfigsImage, topic: &str) -> SortedMap<String, String> {
        strings(configs, &ConfigResource::topic(StrBytes::from(topic.to_owned())))
    }

    /// Returns a topic's log configuration: its overrides on top of the broker defaults.
    pub(crate) fn log_config(&self, configs: &ConfigsImage, topic: &str) -> Arc<LogConfig> {
        let overrides = Self::topic_overrides(configs, topic);
        let view = self.layers.topic(&overrides);
        let values = TOPIC_KEYS
            .iter()
            .filter_map(|key| Some((key.name.to_owned(), view.value(key.name)?.to_string())))
            .collect();
        // The controller has validated the values. Those that it could not check (from a newer
        // release) fall back to the defaults.
        let config = LogConfig::from_map(&values).unwrap_or_default();
        Arc::new(LogConfig { loaded_at_ms: self.settings.load_times.get(topic).copied(), ..config })
    }
}
