//! Group coordinator configuration (Kafka's `GroupCoordinatorConfig`).

use klamm_common::config::{Key, group, repair, share, streams};
use klamm_wire::record::compress::Compression;
use klamm_wire::{KafkaVersion, Uuid};

use super::modern::assignor::Assignor;
use klamm_common::config::BrokerConfig;

/// The maximum time that a new member's JoinGroup stays parked before the member is removed, in
/// milliseconds (`CLASSIC_GROUP_NEW_MEMBER_JOIN_TIMEOUT_MS`, not configurable in Kafka either).
pub(crate) const NEW_MEMBER_JOIN_TIMEOUT_MS: i32 = 5 * 60 * 1000;

/// The size of each read while loading a log, in bytes (`offsets.load.buffer.size`).
pub(crate) const LOAD_BUFFER_SIZE: usize = 5 * 1024 * 1024;

#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct GroupConfig {
    /// `offsets.topic.num.partitions`.
    pub(crate) partitions: i32,
    /// `klamm.repair.member.session`.
    pub(crate) repairs_member_session: bool,
    /// `klamm.repair.offset.fetch`.
    pub(crate) repairs_offset_fetch: bool,
    /// `group.min.session.timeout.ms`.
    pub(crate) min_session_timeout_ms: i32,
    /// `group.max.session.timeout.ms`.
    pub(crate) max_session_timeout_ms: i32,
    /// `group.initial.rebalance.delay.ms`. Defaults to 0 instead of Kafka's 3000, so that tests do
    /// not wait for more consumers.
    pub(crate) initial_rebalance_delay_ms: i32,
    /// `group.max.size`.
    pub(crate) max_size: usize,
    /// `offset.metadata.max.bytes`, in UTF-16 units as Kafka counts them.
    pub(crate) metadata_max_size: usize,
    /// `offsets.retention.minutes`, in milliseconds.
    pub(crate) offsets_retention_ms: i64,
    /// The time from which the age of imported commits counts.
    pub(crate) imported_at_ms: Option<i64>,
    /// `offsets.retention.check.interval.ms`.
    pub(crate) offsets_retention_check_interval_ms: u64,
    /// `offsets.commit.timeout.ms`.
    pub(crate) commit_timeout_ms: u64,
    /// `offsets.topic.compression.codec`.
    pub(crate) compression: Compression,
    /// The Kafka release to emulate where behavior differs between releases.
    pub(crate) release: KafkaVersion,
    pub(crate) consumer: ConsumerConfig,
    pub(crate) share: ShareConfig,
    pub(crate) streams: StreamsConfig,
}

/// The `group.streams.*` settings, except those that only set bounds for others.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct StreamsConfig {
    /// `group.streams.session.timeout.ms`.
    pub(crate) session_timeout_ms: i32,
    /// `group.streams.heartbeat.interval.ms`.
    pub(crate) heartbeat_interval_ms: i32,
    /// `group.streams.assignment.interval.ms`.
    pub(crate) assignment_interval_ms: i32,
    /// `group.streams.initial.rebalance.delay.ms`.
    pub(crate) initial_delay_ms: i32,
    /// `group.streams.task.offset.interval.ms`.
    pub(crate) task_offset_interval_ms: i32,
    /// `group.streams.acceptable.recovery.lag`.
    pub(crate) acceptable_recovery_lag: i64,
    /// `group.streams.num.standby.replicas`.
    pub(crate) num_standby_replicas: i32,
    /// `group.streams.rack.aware.assignment.tags`.
    pub(crate) rack_aware_tags: Vec<String>,
    /// `group.streams.max.size`.
    pub(crate) max_size: usize,
}

impl StreamsConfig {
    fn new(config: &BrokerConfig) -> Self {
        Self {
            session_timeout_ms: config.get(streams::GROUP_STREAMS_SESSION_TIMEOUT_MS),
            heartbeat_interval_ms: config.get(streams::GROUP_STREAMS_HEARTBEAT_INTERVAL_MS),
            assignment_interval_ms: config.get(streams::GROUP_STREAMS_ASSIGNMENT_INTERVAL_MS),
            initial_delay_ms: config.get(streams::GROUP_STREAMS_INITIAL_REBALANCE_DELAY_MS),
            task_offset_interval_ms: config.get(streams::GROUP_STREAMS_TASK_OFFSET_INTERVAL_MS),
            acceptable_recovery_lag: config.get(streams::GROUP_STREAMS_ACCEPTABLE_RECOVERY_LAG),
            num_standby_replicas: config.get(streams::GROUP_STREAMS_NUM_STANDBY_REPLICAS),
            rack_aware_tags: config.get(streams::GROUP_STREAMS_RACK_AWARE_ASSIGNMENT_TAGS),
            max_size: usize::try_from(config.get(streams::GROUP_STREAMS_MAX_SIZE)).unwrap_or(0),
        }
    }
}

/// The `group.share.*` settings of the group coordinator.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) struct ShareConfig {
    /// `group.share.session.timeout.ms`.
    pub(crate) session_timeout_ms: i32,
    /// `group.share.heartbeat.interval.ms`.
    pub(crate) heartbeat_interval_ms: i32,
    /// `group.share.assignment.interval.ms`.
    pub(crate) assignment_interval_ms: i32,
    /// `group.share.initialize.retry.interval.ms`.
    pub(crate) initialize_retry_interval_ms: i32,
    /// `group.share.max.size`.
    pub(crate) max_size: usize,
}

impl ShareConfig {
    fn new(config: &BrokerConfig) -> Self {
        Self {
            session_timeout_ms: config.get(share::GROUP_SHARE_SESSION_TIMEOUT_MS),
            heartbeat_interval_ms: config.get(share::GROUP_SHARE_HEARTBEAT_INTERVAL_MS),
            assignment_interval_ms: config.get(share::GROUP_SHARE_ASSIGNMENT_INTERVAL_MS),
            initialize_retry_interval_ms: config.get(share::GROUP_SHARE_INITIALIZE_RETRY_INTERVAL_MS),
            max_size: usize::try_from(config.get(share::GROUP_SHARE_MAX_SIZE)).unwrap_or(0),
        }
    }
}

/// The `group.consumer.*` settings, except those that only set bounds for others.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct ConsumerConfig {
    /// `group.consumer.session.timeout.ms`.
    pub(crate) session_timeout_ms: i32,
    /// `group.consumer.heartbeat.interval.ms`.
    pub(crate) heartbeat_interval_ms: i32,
    /// `group.consumer.assignment.interval.ms`.
    pub(crate) assignment_interval_ms: i32,
    /// `group.consumer.max.size`.
    pub(crate) max_size: usize,
    /// `group.consumer.assignors`.
    pub(crate) assignors: Vec<Assignor>,
    /// `group.consumer.migration.policy`.
    pub(crate) migration: MigrationPolicy,
    /// `group.consumer.regex.refresh.interval.ms`.
    pub(crate) regex_refresh_interval_ms: i32,
}

impl ConsumerConfig {
    /// Returns the assignor to use when no member has a preference.
    pub(crate) fn default_assignor(&self) -> Assignor {
        self.assignors.first().copied().unwrap_or(Assignor::Uniform)
    }

    fn new(config: &BrokerConfig) -> Self {
        let size = |key: Key<i32>| usize::try_from(config.get(key)).unwrap_or(0);
        Self {
            session_timeout_ms: config.get(group::GROUP_CONSUMER_SESSION_TIMEOUT_MS),
            heartbeat_interval_ms: config.get(group::GROUP_CONSUMER_HEARTBEAT_INTERVAL_MS),
            assignment_interval_ms: config.get(group::GROUP_CONSUMER_ASSIGNMENT_INTERVAL_MS),
            max_size: size(group::GROUP_CONSUMER_MAX_SIZE),
            assignors: config
                .get(group::GROUP_CONSUMER_ASSIGNORS)
                .iter()
                .filter_map(|name| Assignor::from_name(name))
                .collect(),
            migration: MigrationPolicy::from_name(&config.get(group::GROUP_CONSUMER_MIGRATION_POLICY)),
            regex_refresh_interval_ms: config.get(group::GROUP_CONSUMER_REGEX_REFRESH_INTERVAL_MS),
        }
    }
}

/// The directions in which a non-empty group may migrate between protocols (Kafka's
/// `ConsumerGroupMigrationPolicy`).
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum MigrationPolicy {
    /// No online migration.
    Disabled,
    /// From classic to consumer.
    Upgrade,
    /// From consumer to classic.
    Downgrade,
    /// Both directions.
    Bidirectional,
}

impl MigrationPolicy {
    /// Parses a policy name, ignoring case.
    fn from_name(name: &str) -> Self {
        match name.to_ascii_lowercase().as_str() {
            "bidirectional" => Self::Bidirectional,
            "upgrade" => Self::Upgrade,
            "downgrade" => Self::Downgrade,
            _ => Self::Disabled,
        }
    }

    /// Whether a classic group may become a consumer group.
    pub(crate) const fn allows_upgrade(self) -> bool {
        matches!(self, Self::Upgrade | Self::Bidirectional)
    }

    /// Whether a consumer group may become a classic group.
    pub(crate) const fn allows_downgrade(self) -> bool {
        matches!(self, Self::Downgrade | Self::Bidirectional)
    }
}

impl GroupConfig {
    /// Reads the settings from the broker configuration. The assignment intervals can change at run
    /// time.
    pub(crate) fn new(config: &BrokerConfig, imported_at_ms: Option<i64>) -> Self {
        let unsigned = |key: Key<i32>| u64::try_from(config.get(key)).unwrap_or(0);
        let size = |key: Key<i32>| usize::try_from(config.get(key)).unwrap_or(0);
        Self {
            partitions: config.get(group::OFFSETS_TOPIC_NUM_PARTITIONS),
            repairs_member_session: config.get(repair::MEMBER_SESSION),
            repairs_offset_fetch: config.get(repair::OFFSET_FETCH),
            min_session_timeout_ms: config.get(group::GROUP_MIN_SESSION_TIMEOUT_MS),
            max_session_timeout_ms: config.get(group::GROUP_MAX_SESSION_TIMEOUT_MS),
            initial_rebalance_delay_ms: config.get(group::GROUP_INITIAL_REBALANCE_DELAY_MS).max(0),
            max_size: size(group::GROUP_MAX_SIZE),
            metadata_max_size: size(group::OFFSET_METADATA_MAX_BYTES),
            offsets_retention_ms: i64::from(config.get(group::OFFSETS_RETENTION_MINUTES)) * 60_000,
            imported_at_ms,
            offsets_retention_check_interval_ms: config
                .get(group::OFFSETS_RETENTION_CHECK_INTERVAL_MS)
                .unsigned_abs(),
            commit_timeout_ms: unsigned(group::OFFSETS_COMMIT_TIMEOUT_MS),
            compression: i16::try_from(config.get(group::OFFSETS_TOPIC_COMPRESSION_CODEC))
                .ok()
                .and_then(Compression::from_attributes)
                .unwrap_or(Compression::None),
            release: config.release(),
            consumer: ConsumerConfig::new(config),
            share: ShareConfig::new(config),
            streams: StreamsConfig::new(config),
        }
    }

    /// Returns the topic id to store with a committed offset. It is nil before 4.0, whose records
    /// have no such field.
    pub(crate) fn stored_topic_id(&self, topic: Uuid) -> Uuid {
        if self.release < KafkaVersion::V4_0 { Uuid::nil() } else { topic }
    }

    /// Returns the initial epoch of a consumer group: 1 since 4.3, and 0 before.
    pub(crate) fn initial_group_epoch(&self) -> i32 {
        i32::from(self.release >= KafkaVersion::V4_3)
    }
}
