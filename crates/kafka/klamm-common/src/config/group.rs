//! The group coordinator configuration keys (`GroupCoordinatorConfig`) that klamm implements.

use super::def::{Valid, config_keys};

config_keys! {
    /// The broker configuration keys of the group coordinator, sorted by name.
    GROUP_COORDINATOR_KEYS {
        /// The minimum interval between target assignment updates of a consumer group, in
        /// milliseconds (KIP-1263).
        GROUP_CONSUMER_ASSIGNMENT_INTERVAL_MS: i32 = "group.consumer.assignment.interval.ms", default "1000", Valid::AtLeast(0), Medium, ClusterWide;
        /// The server-side assignors that consumers can request. The first is the default for
        /// groups whose members request none.
        GROUP_CONSUMER_ASSIGNORS: Vec<String> = "group.consumer.assignors", default "uniform,range", Valid::NonEmptyListOf(&["uniform", "range"]), Medium, ReadOnly;
        /// The heartbeat interval for members of a consumer group, in milliseconds.
        GROUP_CONSUMER_HEARTBEAT_INTERVAL_MS: i32 = "group.consumer.heartbeat.interval.ms", default "5000", Valid::AtLeast(1), Medium, ReadOnly;
        /// The maximum assignment interval that can be configured for a consumer group, in
        /// milliseconds.
        GROUP_CONSUMER_MAX_ASSIGNMENT_INTERVAL_MS: i32 = "group.consumer.max.assignment.interval.ms", default "15000", Valid::AtLeast(0), Medium, ReadOnly;
        /// The maximum heartbeat interval that can be configured for a consumer group, in
        /// milliseconds.
        GROUP_CONSUMER_MAX_HEARTBEAT_INTERVAL_MS: i32 = "group.consumer.max.heartbeat.interval.ms", default "15000", Valid::AtLeast(1), Medium, ReadOnly;
        /// The maximum session timeout that can be configured for a consumer group, in
        /// milliseconds.
        GROUP_CONSUMER_MAX_SESSION_TIMEOUT_MS: i32 = "group.consumer.max.session.timeout.ms", default "60000", Valid::AtLeast(1), Medium, ReadOnly;
        /// The maximum number of members in a consumer group.
        GROUP_CONSUMER_MAX_SIZE: i32 = "group.consumer.max.size", default "2147483647", Valid::AtLeast(1), Medium, ReadOnly;
        /// The directions in which a non-empty group can migrate between the classic and the
        /// consumer protocol: `disabled`, `upgrade`, `downgrade` or `bidirectional`.
        GROUP_CONSUMER_MIGRATION_POLICY: String = "group.consumer.migration.policy", default "bidirectional", Valid::WordOf(&["disabled", "upgrade", "downgrade", "bidirectional"]), Medium, ReadOnly;
        /// The minimum assignment interval that can be configured for a consumer group, in
        /// milliseconds.
        GROUP_CONSUMER_MIN_ASSIGNMENT_INTERVAL_MS: i32 = "group.consumer.min.assignment.interval.ms", default "0", Valid::AtLeast(0), Medium, ReadOnly;
        /// The minimum heartbeat interval that can be configured for a consumer group, in
        /// milliseconds.
        GROUP_CONSUMER_MIN_HEARTBEAT_INTERVAL_MS: i32 = "group.consumer.min.heartbeat.interval.ms", default "5000", Valid::AtLeast(1), Medium, ReadOnly;
        /// The minimum session timeout that can be configured for a consumer group, in
        /// milliseconds.
        GROUP_CONSUMER_MIN_SESSION_TIMEOUT_MS: i32 = "group.consumer.min.session.timeout.ms", default "45000", Valid::AtLeast(1), Medium, ReadOnly;
        /// The interval at which subscribed regular expressions are resolved to topics again, in
        /// milliseconds.
        GROUP_CONSUMER_REGEX_REFRESH_INTERVAL_MS: i32 = "group.consumer.regex.refresh.interval.ms", default "600000", Valid::AtLeast(10_000), Medium, ReadOnly, internal true;
        /// The session timeout for members of a consumer group, in milliseconds.
        GROUP_CONSUMER_SESSION_TIMEOUT_MS: i32 = "group.consumer.session.timeout.ms", default "45000", Valid::AtLeast(1), Medium, ReadOnly;
        /// The enabled rebalance protocols.
        GROUP_COORDINATOR_REBALANCE_PROTOCOLS: Vec<String> = "group.coordinator.rebalance.protocols", default "classic,consumer,streams", Valid::NonEmptyListOf(&["classic", "consumer", "share", "streams"]), Medium, ReadOnly;
        /// The time that the first rebalance of an empty group waits for more members, in
        /// milliseconds.
        GROUP_INITIAL_REBALANCE_DELAY_MS: i32 = "group.initial.rebalance.delay.ms", default "0", Valid::Any, Medium, ReadOnly;
        /// The maximum session timeout that a member of a classic group can request, in
        /// milliseconds.
        GROUP_MAX_SESSION_TIMEOUT_MS: i32 = "group.max.session.timeout.ms", default "1800000", Valid::Any, Medium, ReadOnly;
        /// The maximum number of members in a classic group.
        GROUP_MAX_SIZE: i32 = "group.max.size", default "2147483647", Valid::AtLeast(1), Medium, ReadOnly;
        /// The minimum session timeout that a member of a classic group can request, in
        /// milliseconds.
        GROUP_MIN_SESSION_TIMEOUT_MS: i32 = "group.min.session.timeout.ms", default "6000", Valid::Any, Medium, ReadOnly;
        /// The maximum size of the metadata of a committed offset, in bytes.
        OFFSET_METADATA_MAX_BYTES: i32 = "offset.metadata.max.bytes", default "4096", Valid::Any, High, ReadOnly;
        /// The time that an offset commit waits for the replicas of `__consumer_offsets`, in
        /// milliseconds.
        OFFSETS_COMMIT_TIMEOUT_MS: i32 = "offsets.commit.timeout.ms", default "5000", Valid::AtLeast(1), High, ReadOnly;
        /// The interval at which the coordinator checks for expired offsets, in milliseconds.
        OFFSETS_RETENTION_CHECK_INTERVAL_MS: i64 = "offsets.retention.check.interval.ms", default "600000", Valid::AtLeast(1), High, ReadOnly;
        /// The time for which a group's committed offsets are retained after they are no longer in
        /// use, in minutes.
        OFFSETS_RETENTION_MINUTES: i32 = "offsets.retention.minutes", default "10080", Valid::AtLeast(1), High, ReadOnly;
        /// The compression codec of `__consumer_offsets`, by id: 0 for none, 1 for gzip, 2 for
        /// snappy, 3 for lz4, 4 for zstd.
        OFFSETS_TOPIC_COMPRESSION_CODEC: i32 = "offsets.topic.compression.codec", default "0", Valid::Any, High, ReadOnly;
        /// The number of partitions that `__consumer_offsets` is created with.
        OFFSETS_TOPIC_NUM_PARTITIONS: i32 = "offsets.topic.num.partitions", default "50", Valid::AtLeast(1), High, ReadOnly;
        /// The replication factor that `__consumer_offsets` is created with.
        OFFSETS_TOPIC_REPLICATION_FACTOR: i16 = "offsets.topic.replication.factor", default "3", Valid::AtLeast(1), High, ReadOnly;
        /// The segment size of `__consumer_offsets`, in bytes.
        OFFSETS_TOPIC_SEGMENT_BYTES: i32 = "offsets.topic.segment.bytes", default "104857600", Valid::AtLeast(1), High, ReadOnly;
    }
}
