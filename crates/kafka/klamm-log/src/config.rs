//! The configuration of one log (`LogConfig`): topic-level keys with Kafka 4.4's defaults.

use klamm_sorted::SortedMap;
use klamm_wire::record::recompress::Codec;
use klamm_wire::{BatchHeader, Compression};

/// The source of record timestamps (`message.timestamp.type`).
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum TimestampType {
    /// The timestamp set by the producer.
    CreateTime,
    /// The leader's wall-clock time at append.
    LogAppendTime,
}

/// The configuration of one log. Times are in milliseconds, sizes in bytes; fields are named after
/// their keys.
#[derive(Debug, Clone, PartialEq)]
pub struct LogConfig {
    /// `segment.bytes`, or `internal.segment.bytes` when that is set.
    pub segment_bytes: u32,
    /// `segment.ms`
    pub segment_ms: i64,
    /// `segment.jitter.ms`
    pub segment_jitter_ms: i64,
    /// `segment.index.bytes`
    pub segment_index_bytes: u32,
    /// `flush.messages`
    pub flush_messages: i64,
    /// `flush.ms`
    pub flush_ms: i64,
    /// `retention.bytes`; negative for no limit.
    pub retention_bytes: i64,
    /// `retention.ms`; negative for no limit.
    pub retention_ms: i64,
    /// `max.decompressed.message.bytes`
    pub max_decompressed_message_bytes: u32,
    /// `max.message.bytes`
    pub max_message_bytes: u32,
    /// `index.interval.bytes`
    pub index_interval_bytes: u32,
    /// `file.delete.delay.ms`
    pub file_delete_delay_ms: i64,
    /// `delete.retention.ms`
    pub delete_retention_ms: i64,
    /// `min.compaction.lag.ms`
    pub min_compaction_lag_ms: i64,
    /// `max.compaction.lag.ms`
    pub max_compaction_lag_ms: i64,
    /// `min.cleanable.dirty.ratio`
    pub min_cleanable_dirty_ratio: f64,
    /// `cleanup.policy` contains `compact`.
    pub compact: bool,
    /// `cleanup.policy` contains `delete`.
    pub delete: bool,
    /// `unclean.leader.election.enable`
    pub unclean_leader_election_enable: bool,
    /// `min.insync.replicas`
    pub min_insync_replicas: i32,
    /// `compression.type` with its level; `None` for `producer`.
    pub compression: Option<Codec>,
    /// `preallocate`
    pub preallocate: bool,
    /// `message.timestamp.type`
    pub message_timestamp_type: TimestampType,
    /// `message.timestamp.before.max.ms`
    pub message_timestamp_before_max_ms: i64,
    /// `message.timestamp.after.max.ms`
    pub message_timestamp_after_max_ms: i64,
    /// `leader.replication.throttled.replicas`
    pub leader_replication_throttled_replicas: Vec<String>,
    /// `follower.replication.throttled.replicas`
    pub follower_replication_throttled_replicas: Vec<String>,
    /// The time at which the topic's records were imported or loaded from a file. The age of older
    /// records counts from this time. Kafka has no such setting.
    pub loaded_at_ms: Option<i64>,
}

const HOUR_MS: i64 = 60 * 60 * 1000;
/// The maximum array size in Kafka's broker, in bytes.
const MAX_ARRAY_SIZE: u32 = i32::MAX as u32 - 8;

impl Default for LogConfig {
    fn default() -> Self {
        Self {
            segment_bytes: 1024 * 1024 * 1024,
            segment_ms: 7 * 24 * HOUR_MS,
            segment_jitter_ms: 0,
            segment_index_bytes: 10 * 1024 * 1024,
            flush_messages: i64::MAX,
            flush_ms: i64::MAX,
            retention_bytes: -1,
            retention_ms: 7 * 24 * HOUR_MS,
            max_decompressed_message_bytes: MAX_ARRAY_SIZE,
            max_message_bytes: 1024 * 1024 + 12,
            index_interval_bytes: 4096,
            file_delete_delay_ms: 60_000,
            delete_retention_ms: 24 * HOUR_MS,
            min_compaction_lag_ms: 0,
            max_compaction_lag_ms: i64::MAX,
            min_cleanable_dirty_ratio: 0.5,
            compact: false,
            delete: true,
            unclean_leader_election_enable: false,
            min_insync_replicas: 1,
            compression: None,
            preallocate: false,
            message_timestamp_type: TimestampType::CreateTime,
            message_timestamp_before_max_ms: i64::MAX,
            message_timestamp_after_max_ms: HOUR_MS,
            leader_replication_throttled_replicas: Vec::new(),
            follower_replication_throttled_replicas: Vec::new(),
            loaded_at_ms: None,
        }
    }
}

/// An invalid value for a topic configuration key.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
#[error("Invalid value {value} for configuration {key}: {message}")]
pub struct ConfigError {
    pub key: String,
    pub value: String,
    /// The reason the value is invalid.
    pub message: String,
}

/// Parses typed values from a configuration map. Errors include the key.
struct ConfigReader<'a>(&'a SortedMap<String, String>);

impl ConfigReader<'_> {
    fn error(key: &str, value: &str, message: String) -> ConfigError {
        ConfigError { key: key.into(), value: value.into(), message }
    }

    fn number<T>(&self, key: &str, default: T, min: T, max: T) -> Result<T, ConfigError>
    where
        T: std::str::FromStr + PartialOrd + std::fmt::Display,
    {
        let Some(text) = self.0.get(key) else { return Ok(default) };
        let Ok(value) = text.trim().parse::<T>() else {
            return Err(Self::error(key, text, "Not a number in range".into()));
        };
        if value < min {
            return Err(Self::error(key, text, format!("Value must be at least {min}")));
        }
        if value > max {
            return Err(Self::error(key, text, format!("Value must be no more than {max}")));
        }
        Ok(value)
    }

    fn long(&self, key: &str, default: i64, min: i64) -> Result<i64, ConfigError> {
        self.number(key, default, min, i64::MAX)
    }

    /// Parses a non-negative Java `int`.
    fn size(&self, key: &str, default: u32, min: u32) -> Result<u32, ConfigError> {
        self.number(key, default, min, i32::MAX as u32)
    }

    fn boolean(&self, key: &str, default: bool) -> Result<bool, ConfigError> {
        let Some(text) = self.0.get(key) else { return Ok(default) };
        match text.trim().to_ascii_lowercase().as_str() {
            "true" => Ok(true),
            "false" => Ok(false),
            _ => Err(Self::error(key, text, "Expected value to be either true or false".into())),
        }
    }

    fn list(&self, key: &str) -> Option<Vec<String>> {
        let text = self.0.get(key)?;
        Some(text.split(',').map(|s| s.trim().to_owned()).filter(|s| !s.is_empty()).collect())
    }

    fn compression(&self) -> Result<Option<Codec>, ConfigError> {
        let key = "compression.type";
        let gzip = self.number("compression.gzip.level", -1, -1, 9)?;
        let lz4 = self.number("compression.lz4.level", 9, 1, 17)?;
        let zstd = self.number("compression.zstd.level", 3, -131_072, 22)?;
        let Some(text) = self.0.get(key) else { return Ok(None) };
        let (compression, level) = match text.trim() {
            "producer" => return Ok(None),
            "uncompressed" => (Compression::None, None),
            "gzip" => (Compression::Gzip, Some(gzip)),
            "snappy" => (Compression::Snappy, None),
            "lz4" => (Compression::Lz4, Some(lz4)),
            "zstd" => (Compression::Zstd, Some(zstd)),
            _ => {
                let reason = "String must be one of: uncompressed, zstd, lz4, snappy, gzip, producer";
                return Err(Self::error(key, text, reason.into()));
            }
        };
        Ok(Some(Codec { compression, level }))
    }

    fn timestamp_type(&self, default: TimestampType) -> Result<TimestampType, ConfigError> {
        let key = "message.timestamp.type";
        let Some(text) = self.0.get(key) else { return Ok(default) };
        match text.trim() {
            "CreateTime" => Ok(TimestampType::CreateTime),
            "LogAppendTime" => Ok(TimestampType::LogAppendTime),
            _ => Err(Self::error(key, text, "String must be one of: CreateTime, LogAppendTime".into())),
        }
    }

    /// Returns whether `cleanup.policy` contains `compact` and `delete`, in that order.
    fn cleanup_policy(&self) -> Result<(bool, bool), ConfigError> {
        let key = "cleanup.policy";
        let Some(policies) = self.list(key) else { return Ok((false, true)) };
        let has = |name: &str| policies.iter().any(|p| p.eq_ignore_ascii_case(name));
        if let Some(unknown) =
            policies.iter().find(|p| !["compact", "delete"].contains(&p.to_ascii_lowercase().as_str()))
        {
            return Err(Self::error(key, unknown, "String must be one of: compact, delete".into()));
        }
        Ok((has("compact"), has("delete")))
    }
}

impl LogConfig {
    /// Returns the codec to recompress a client's batch with, or `None` if the batch can be stored
    /// unchanged.
    pub fn codec_for(&self, header: &BatchHeader) -> Option<Codec> {
        let current = header.compression();
        let is_unchanged = |codec: &Codec| {
            current == Some(codec.compression) || (current == Some(Compression::None) && header.is_control())
        };
        self.compression.filter(|codec| !is_unchanged(codec))
    }

    /// Parses topic-level configuration. Missing keys get Kafka's defaults, and keys that do not
    /// apply to a log are ignored.
    pub fn from_map(map: &SortedMap<String, String>) -> Result<Self, ConfigError> {
        let d = Self::default();
        let s = ConfigReader(map);
        let (compact, delete) = s.cleanup_policy()?;
        // This is the minimum of Kafka 3. The controller enforces that of the emulated release.
        let segment_bytes = s.size("segment.bytes", d.segment_bytes, 14)?;
        let config = Self {
            segment_bytes: s.size("internal.segment.bytes", segment_bytes, 1)?,
            segment_ms: s.long("segment.ms", d.segment_ms, 1)?,
            segment_jitter_ms: s.long("segment.jitter.ms", d.segment_jitter_ms, 0)?,
            segment_index_bytes: s.size("segment.index.bytes", d.segment_index_bytes, 4)?,
            flush_messages: s.long("flush.messages", d.flush_messages, 1)?,
            flush_ms: s.long("flush.ms", d.flush_ms, 0)?,
            retention_bytes: s.long("retention.bytes", d.retention_bytes, i64::MIN)?,
            retention_ms: s.long("retention.ms", d.retention_ms, i64::MIN)?,
            max_decompressed_message_bytes: s.number(
                "max.decompressed.message.bytes",
                d.max_decompressed_message_bytes,
                1,
                MAX_ARRAY_SIZE,
            )?,
            max_message_bytes: s.size("max.message.bytes", d.max_message_bytes, 0)?,
            index_interval_bytes: s.size("index.interval.bytes", d.index_interval_bytes, 0)?,
            file_delete_delay_ms: s.long("file.delete.delay.ms", d.file_delete_delay_ms, 0)?,
            delete_retention_ms: s.long("delete.retention.ms", d.delete_retention_ms, 0)?,
            min_compaction_lag_ms: s.long("min.compaction.lag.ms", d.min_compaction_lag_ms, 0)?,
            max_compaction_lag_ms: s.long("max.compaction.lag.ms", d.max_compaction_lag_ms, 1)?,
            min_cleanable_dirty_ratio: s.number(
                "min.cleanable.dirty.ratio",
                d.min_cleanable_dirty_ratio,
                0.0,
                1.0,
            )?,
            compact,
            delete,
            unclean_leader_election_enable: s
                .boolean("unclean.leader.election.enable", d.unclean_leader_election_enable)?,
            min_insync_replicas: s.number("min.insync.replicas", d.min_insync_replicas, 1, i32::MAX)?,
            compression: s.compression()?,
            preallocate: s.boolean("preallocate", d.preallocate)?,
            message_timestamp_type: s.timestamp_type(d.message_timestamp_type)?,
            message_timestamp_before_max_ms: s.long(
                "message.timestamp.before.max.ms",
                d.message_timestamp_before_max_ms,
                0,
            )?,
            message_timestamp_after_max_ms: s.long(
                "message.timestamp.after.max.ms",
                d.message_timestamp_after_max_ms,
                0,
            )?,
            leader_replication_throttled_replicas: s
                .list("leader.replication.throttled.replicas")
                .unwrap_or_default(),
            follower_replication_throttled_replicas: s
                .list("follower.replication.throttled.replicas")
                .unwrap_or_default(),
            loaded_at_ms: None,
        };
        if config.min_compaction_lag_ms > config.max_compaction_lag_ms {
            return Err(ConfigError {
                key: "min.compaction.lag.ms".into(),
                value: config.min_compaction_lag_ms.to_string(),
                message: format!("must not exceed max.compaction.lag.ms ({})", config.max_compaction_lag_ms),
            });
        }
        Ok(config)
    }

    /// Returns the time from which the age of a record with this timestamp counts.
    pub fn age_origin(&self, timestamp: i64) -> i64 {
        self.loaded_at_ms.map_or(timestamp, |loaded_at| loaded_at.max(timestamp))
    }

    /// Returns the time from which compaction removes the tombstones or the marker of a batch with
    /// this delete horizon.
    pub(crate) fn effective_delete_horizon(&self, horizon: i64) -> i64 {
        let earliest = self.loaded_at_ms.map(|loaded_at| loaded_at.saturating_add(self.delete_retention_ms));
        earliest.map_or(horizon, |earliest| earliest.max(horizon))
    }

    /// Returns the time from which `retention.ms` lets a segment be deleted, or `None` for never.
    pub fn expires_at(&self, largest_timestamp: i64) -> Option<i64> {
        (self.retention_ms >= 0)
            .then(|| self.age_origin(largest_timestamp).saturating_add(self.retention_ms).saturating_add(1))
    }

    /// Returns `true` if `retention.bytes` lets a segment be deleted, given the size of the later
    /// segments.
    pub fn exceeds_retention_size(&self, later_size: u64) -> bool {
        u64::try_from(self.retention_bytes).is_ok_and(|limit| later_size >= limit)
    }

    /// Returns the maximum age of the active segment: `segment.ms`, or `max.compaction.lag.ms` if
    /// the log is compacted and that is shorter.
    pub const fn max_segment_ms(&self) -> i64 {
        if self.compact && self.max_compaction_lag_ms > 0 && self.max_compaction_lag_ms < self.segment_ms {
            self.max_compaction_lag_ms
        } else {
            self.segment_ms
        }
    }
}
