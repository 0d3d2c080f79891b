//! All topic configuration keys (`TopicConfig`, `LogConfig`), as DescribeConfigs lists them.

use super::def::{Synonym, Valid, config_keys};

const fn same(name: &'static str) -> Synonym {
    Synonym::same(name)
}

config_keys! {
    /// The topic configuration keys, sorted by name.
    TOPIC_KEYS {
        /// The cleanup policy for old segments. `delete` discards them, and `compact` retains the
        /// latest record of each key. Both can be combined, and an empty list retains everything.
        CLEANUP_POLICY: Vec<String> = "cleanup.policy", default "delete", Valid::ListOf(&["compact", "delete"]), Medium, ClusterWide,
            synonyms &[same("log.cleanup.policy")];
        /// The compression level that the broker uses when `compression.type` is `gzip`. -1 selects
        /// zlib's default.
        COMPRESSION_GZIP_LEVEL: i32 = "compression.gzip.level", default "-1", Valid::GzipLevel, Medium, ClusterWide,
            synonyms &[same("compression.gzip.level")];
        /// The compression level that the broker uses when `compression.type` is `lz4`.
        COMPRESSION_LZ4_LEVEL: i32 = "compression.lz4.level", default "9", Valid::Between(1, 17), Medium, ClusterWide,
            synonyms &[same("compression.lz4.level")];
        /// The compression codec for stored batches. `producer` keeps the producer's codec; any
        /// other value recompresses batches that use a different one.
        COMPRESSION_TYPE: String = "compression.type", default "producer",
            Valid::OneOf(&["uncompressed", "zstd", "lz4", "snappy", "gzip", "producer"]), Medium, ClusterWide,
            synonyms &[same("compression.type")];
        /// The compression level that the broker uses when `compression.type` is `zstd`.
        COMPRESSION_ZSTD_LEVEL: i32 = "compression.zstd.level", default "3", Valid::Between(-131_072, 22), Medium, ClusterWide,
            synonyms &[same("compression.zstd.level")];
        /// The time for which a compacted topic retains tombstones and transaction markers after
        /// they are first compacted, in milliseconds.
        DELETE_RETENTION_MS: i64 = "delete.retention.ms", default "86400000", Valid::AtLeast(0), Medium, ClusterWide,
            synonyms &[same("log.cleaner.delete.retention.ms")];
        /// Whether share groups may use the topic as a dead-letter queue.
        ERRORS_DEADLETTERQUEUE_GROUP_ENABLE: bool = "errors.deadletterqueue.group.enable", default "false", Valid::Any, Medium, ClusterWide;
        /// The delay before the renamed files of a deleted segment are removed from disk, in
        /// milliseconds.
        FILE_DELETE_DELAY_MS: i64 = "file.delete.delay.ms", default "60000", Valid::AtLeast(0), Medium, ClusterWide,
            synonyms &[same("log.segment.delete.delay.ms")];
        /// The number of records after which a partition's log is flushed to disk.
        FLUSH_MESSAGES: i64 = "flush.messages", default "9223372036854775807", Valid::AtLeast(1), Medium, ClusterWide,
            synonyms &[same("log.flush.interval.messages")];
        /// The time since the last flush after which a partition's log is flushed to disk, in
        /// milliseconds.
        FLUSH_MS: i64 = "flush.ms", default "9223372036854775807", Valid::AtLeast(0), Medium, ClusterWide,
            synonyms &[same("log.flush.interval.ms"), same("log.flush.scheduler.interval.ms")];
        /// The replicas whose replication is throttled on the follower side: `*`, or
        /// `partition:broker` pairs.
        FOLLOWER_REPLICATION_THROTTLED_REPLICAS: Vec<String> = "follower.replication.throttled.replicas", default "",
            Valid::ThrottledReplicas, Medium, ClusterWide;
        /// The number of log bytes between entries of the offset index and the time index.
        INDEX_INTERVAL_BYTES: i32 = "index.interval.bytes", default "4096", Valid::AtLeast(0), Medium, ClusterWide,
            synonyms &[same("log.index.interval.bytes")];
        /// A segment size for tests, which can be below the 1 MiB minimum of `segment.bytes`. If
        /// set, it takes precedence.
        INTERNAL_SEGMENT_BYTES: Option<i32> = "internal.segment.bytes", default null, Valid::Any, Medium, ClusterWide, internal true;
        /// The replicas whose replication is throttled on the leader side: `*`, or
        /// `partition:broker` pairs.
        LEADER_REPLICATION_THROTTLED_REPLICAS: Vec<String> = "leader.replication.throttled.replicas", default "",
            Valid::ThrottledReplicas, Medium, ClusterWide;
        /// With tiered storage, the number of bytes that a partition retains on local disk. -2 uses
        /// `retention.bytes`.
        LOCAL_RETENTION_BYTES: i64 = "local.retention.bytes", default "-2", Valid::AtLeast(-2), Medium, ClusterWide,
            synonyms &[same("log.local.retention.bytes")];
        /// With tiered storage, the time for which a segment is retained on local disk, in
        /// milliseconds. -2 uses `retention.ms`.
        LOCAL_RETENTION_MS: i64 = "local.retention.ms", default "-2", Valid::AtLeast(-2), Medium, ClusterWide,
            synonyms &[same("log.local.retention.ms")];
        /// The maximum time that a record can remain uncompacted, in milliseconds. It also limits
        /// the age of the active segment.
        MAX_COMPACTION_LAG_MS: i64 = "max.compaction.lag.ms", default "9223372036854775807", Valid::AtLeast(1), Medium, ClusterWide,
            synonyms &[same("log.cleaner.max.compaction.lag.ms")];
        /// The maximum size of a record after decompression, in bytes.
        MAX_DECOMPRESSED_MESSAGE_BYTES: i32 = "max.decompressed.message.bytes", default "2147483639", Valid::Between(1, 2_147_483_639), Medium, ClusterWide,
            synonyms &[same("max.decompressed.message.bytes")];
        /// The maximum size of a record batch as sent over the wire, in bytes.
        MAX_MESSAGE_BYTES: i32 = "max.message.bytes", default "1048588", Valid::AtLeast(0), Medium, ClusterWide,
            synonyms &[same("message.max.bytes")];
        /// The maximum time by which a record's timestamp can be ahead of the broker's clock, in
        /// milliseconds. Ignored with `LogAppendTime`.
        MESSAGE_TIMESTAMP_AFTER_MAX_MS: i64 = "message.timestamp.after.max.ms", default "3600000", Valid::AtLeast(0), Medium, ClusterWide,
            synonyms &[same("log.message.timestamp.after.max.ms")];
        /// The maximum time by which a record's timestamp can be behind the broker's clock, in
        /// milliseconds. Ignored with `LogAppendTime`.
        MESSAGE_TIMESTAMP_BEFORE_MAX_MS: i64 = "message.timestamp.before.max.ms", default "9223372036854775807", Valid::AtLeast(0), Medium, ClusterWide,
            synonyms &[same("log.message.timestamp.before.max.ms")];
        /// The source of record timestamps: the producer (`CreateTime`), or the broker at append
        /// time (`LogAppendTime`).
        MESSAGE_TIMESTAMP_TYPE: String = "message.timestamp.type", default "CreateTime",
            Valid::OneOf(&["CreateTime", "LogAppendTime"]), Medium, ClusterWide,
            synonyms &[same("log.message.timestamp.type")];
        /// The fraction of a log that must be uncompacted before the log is eligible for
        /// compaction.
        MIN_CLEANABLE_DIRTY_RATIO: f64 = "min.cleanable.dirty.ratio", default "0.5", Valid::Between(0, 1), Medium, ClusterWide,
            synonyms &[same("log.cleaner.min.cleanable.ratio")];
        /// The minimum time that a record remains uncompacted, in milliseconds.
        MIN_COMPACTION_LAG_MS: i64 = "min.compaction.lag.ms", default "0", Valid::AtLeast(0), Medium, ClusterWide,
            synonyms &[same("log.cleaner.min.compaction.lag.ms")];
        /// The minimum number of in-sync replicas, including the leader, required to accept a write
        /// with `acks=all`.
        MIN_INSYNC_REPLICAS: i32 = "min.insync.replicas", default "1", Valid::AtLeast(1), Medium, ClusterWide,
            synonyms &[same("min.insync.replicas")];
        /// Whether the file of a new segment is preallocated to its full size. This has no effect
        /// on in-memory logs.
        PREALLOCATE: bool = "preallocate", default "false", Valid::Any, Medium, ClusterWide,
            synonyms &[same("log.preallocate")];
        /// With tiered storage, the number of newer bytes that must follow a segment before it is
        /// copied. -1 uses the local retention.
        REMOTE_COPY_LAG_BYTES: i64 = "remote.copy.lag.bytes", default "-1", Valid::AtLeast(-1), Medium, ClusterWide,
            synonyms &[same("log.remote.copy.lag.bytes")];
        /// With tiered storage, the age that a segment must reach before it is copied, in
        /// milliseconds. -1 uses the local retention.
        REMOTE_COPY_LAG_MS: i64 = "remote.copy.lag.ms", default "0", Valid::AtLeast(-1), Medium, ClusterWide,
            synonyms &[same("log.remote.copy.lag.ms")];
        /// With tiered storage, whether copying segments to remote storage is disabled.
        REMOTE_LOG_COPY_DISABLE: bool = "remote.log.copy.disable", default "false", Valid::Any, Medium, ClusterWide;
        /// Whether a topic's remote segments are deleted when tiered storage is disabled for it.
        REMOTE_LOG_DELETE_ON_DISABLE: bool = "remote.log.delete.on.disable", default "false", Valid::Any, Medium, ClusterWide;
        /// Whether the topic uses tiered storage.
        REMOTE_STORAGE_ENABLE: bool = "remote.storage.enable", default "false", Valid::Any, Medium, ClusterWide;
        /// The maximum size of a partition before the `delete` policy discards its oldest segments,
        /// in bytes. -1 means no limit.
        RETENTION_BYTES: i64 = "retention.bytes", default "-1", Valid::Any, Medium, ClusterWide,
            synonyms &[same("log.retention.bytes")];
        /// The maximum age of a segment before the `delete` policy discards it, in milliseconds. -1
        /// means no limit.
        RETENTION_MS: i64 = "retention.ms", default "604800000", Valid::AtLeast(-1), Medium, ClusterWide,
            synonyms &[same("log.retention.ms"), Synonym::minutes("log.retention.minutes"), Synonym::hours("log.retention.hours")];
        /// The size at which a new segment is rolled, in bytes.
        SEGMENT_BYTES: i32 = "segment.bytes", default "1073741824", Valid::AtLeast(1_048_576), Medium, ClusterWide,
            synonyms &[same("log.segment.bytes")];
        /// The maximum size of a segment's offset index, in bytes. A new segment is rolled when the
        /// index is full.
        SEGMENT_INDEX_BYTES: i32 = "segment.index.bytes", default "10485760", Valid::AtLeast(4), Medium, ClusterWide,
            synonyms &[same("log.index.size.max.bytes")];
        /// The maximum random jitter subtracted from `segment.ms`, so that many partitions do not
        /// roll at the same time.
        SEGMENT_JITTER_MS: i64 = "segment.jitter.ms", default "0", Valid::AtLeast(0), Medium, ClusterWide,
            synonyms &[same("log.roll.jitter.ms"), Synonym::hours("log.roll.jitter.hours")];
        /// The age at which a new segment is rolled even if the active one is not full, in
        /// milliseconds.
        SEGMENT_MS: i64 = "segment.ms", default "604800000", Valid::AtLeast(1), Medium, ClusterWide,
            synonyms &[same("log.roll.ms"), Synonym::hours("log.roll.hours")];
        /// Whether a replica outside the ISR can be elected leader as a last resort, which can lose
        /// records.
        UNCLEAN_LEADER_ELECTION_ENABLE: bool = "unclean.leader.election.enable", default "false", Valid::Any, Medium, ClusterWide,
            synonyms &[same("unclean.leader.election.enable")];
    }
}

/// Tiered storage keys. They are stored and reported because tools expect every topic to have them,
/// but have no effect because klamm has no tiered storage.
pub static NO_EFFECT: &[&str] = &[
    "local.retention.bytes",
    "local.retention.ms",
    "remote.copy.lag.bytes",
    "remote.copy.lag.ms",
    "remote.log.copy.disable",
    "remote.log.delete.on.disable",
    "remote.storage.enable",
];
