//! The share group and share coordinator configuration keys (`ShareGroupConfig`,
//! `ShareCoordinatorConfig`) that klamm implements.

use super::def::{Valid, config_keys};

config_keys! {
    /// The broker configuration keys of share groups and the share coordinator, sorted by name.
    SHARE_KEYS {
        /// Whether a share group's dead-letter queue topic is created automatically on first use.
        ERRORS_DEADLETTERQUEUE_AUTO_CREATE_TOPICS_ENABLE: bool = "errors.deadletterqueue.auto.create.topics.enable", default "false", Valid::Any, Medium, ClusterWide;
        /// The required name prefix of dead-letter queue topics.
        ERRORS_DEADLETTERQUEUE_TOPIC_NAME_PREFIX: String = "errors.deadletterqueue.topic.name.prefix", default "dlq.", Valid::Any, Medium, ClusterWide;
        /// The minimum interval between target assignment updates of a share group, in
        /// milliseconds.
        GROUP_SHARE_ASSIGNMENT_INTERVAL_MS: i32 = "group.share.assignment.interval.ms", default "1000", Valid::AtLeast(0), Medium, ClusterWide;
        /// The maximum number of delivery attempts for a record in a share group.
        GROUP_SHARE_DELIVERY_COUNT_LIMIT: i32 = "group.share.delivery.count.limit", default "5", Valid::Between(2, 10), Medium, ReadOnly;
        /// The heartbeat interval for members of a share group, in milliseconds.
        GROUP_SHARE_HEARTBEAT_INTERVAL_MS: i32 = "group.share.heartbeat.interval.ms", default "5000", Valid::AtLeast(1), Medium, ReadOnly;
        /// The time after which the request to initialize a share-partition's state is sent to the
        /// share coordinator again, in milliseconds.
        GROUP_SHARE_INITIALIZE_RETRY_INTERVAL_MS: i32 = "group.share.initialize.retry.interval.ms", default "30000", Valid::AtLeast(1), Low, ReadOnly, internal true;
        /// The maximum assignment interval that can be configured for a share group, in
        /// milliseconds.
        GROUP_SHARE_MAX_ASSIGNMENT_INTERVAL_MS: i32 = "group.share.max.assignment.interval.ms", default "15000", Valid::AtLeast(0), Medium, ReadOnly;
        /// The maximum delivery count limit that can be configured for a share group.
        GROUP_SHARE_MAX_DELIVERY_COUNT_LIMIT: i32 = "group.share.max.delivery.count.limit", default "10", Valid::Between(5, 25), Medium, ReadOnly;
        /// The maximum heartbeat interval that can be configured for a share group, in
        /// milliseconds.
        GROUP_SHARE_MAX_HEARTBEAT_INTERVAL_MS: i32 = "group.share.max.heartbeat.interval.ms", default "15000", Valid::AtLeast(1), Medium, ReadOnly;
        /// The maximum limit on in-flight records per partition that can be configured for a share
        /// group.
        GROUP_SHARE_MAX_PARTITION_MAX_RECORD_LOCKS: i32 = "group.share.max.partition.max.record.locks", default "4000", Valid::Between(2_000, 10_000), Medium, ReadOnly;
        /// The maximum record lock duration that can be configured for a share group, in
        /// milliseconds.
        GROUP_SHARE_MAX_RECORD_LOCK_DURATION_MS: i32 = "group.share.max.record.lock.duration.ms", default "60000", Valid::Between(30_000, 3_600_000), Medium, ReadOnly;
        /// The maximum session timeout that can be configured for a share group, in milliseconds.
        GROUP_SHARE_MAX_SESSION_TIMEOUT_MS: i32 = "group.share.max.session.timeout.ms", default "60000", Valid::AtLeast(1), Medium, ReadOnly;
        /// The maximum number of share sessions per broker.
        GROUP_SHARE_MAX_SHARE_SESSIONS: i32 = "group.share.max.share.sessions", default "2000", Valid::AtLeast(1), Medium, ReadOnly;
        /// The maximum number of members in a share group.
        GROUP_SHARE_MAX_SIZE: i32 = "group.share.max.size", default "200", Valid::Between(1, 1_000), Medium, ReadOnly;
        /// The minimum assignment interval that can be configured for a share group, in
        /// milliseconds.
        GROUP_SHARE_MIN_ASSIGNMENT_INTERVAL_MS: i32 = "group.share.min.assignment.interval.ms", default "0", Valid::AtLeast(0), Medium, ReadOnly;
        /// The minimum delivery count limit that can be configured for a share group.
        GROUP_SHARE_MIN_DELIVERY_COUNT_LIMIT: i32 = "group.share.min.delivery.count.limit", default "2", Valid::Between(2, 5), Medium, ReadOnly;
        /// The minimum heartbeat interval that can be configured for a share group, in
        /// milliseconds.
        GROUP_SHARE_MIN_HEARTBEAT_INTERVAL_MS: i32 = "group.share.min.heartbeat.interval.ms", default "5000", Valid::AtLeast(1), Medium, ReadOnly;
        /// The minimum limit on in-flight records per partition that can be configured for a share
        /// group.
        GROUP_SHARE_MIN_PARTITION_MAX_RECORD_LOCKS: i32 = "group.share.min.partition.max.record.locks", default "100", Valid::Between(100, 2_000), Medium, ReadOnly;
        /// The minimum record lock duration that can be configured for a share group, in
        /// milliseconds.
        GROUP_SHARE_MIN_RECORD_LOCK_DURATION_MS: i32 = "group.share.min.record.lock.duration.ms", default "15000", Valid::Between(1_000, 30_000), Medium, ReadOnly;
        /// The minimum session timeout that can be configured for a share group, in milliseconds.
        GROUP_SHARE_MIN_SESSION_TIMEOUT_MS: i32 = "group.share.min.session.timeout.ms", default "45000", Valid::AtLeast(1), Medium, ReadOnly;
        /// The maximum number of in-flight records per share-partition.
        GROUP_SHARE_PARTITION_MAX_RECORD_LOCKS: i32 = "group.share.partition.max.record.locks", default "2000", Valid::Between(100, 10_000), Medium, ReadOnly;
        /// The duration of a record's acquisition lock, after which the record can be delivered to
        /// another share consumer, in milliseconds.
        GROUP_SHARE_RECORD_LOCK_DURATION_MS: i32 = "group.share.record.lock.duration.ms", default "30000", Valid::Between(1_000, 3_600_000), Medium, ReadOnly;
        /// The session timeout for members of a share group, in milliseconds.
        GROUP_SHARE_SESSION_TIMEOUT_MS: i32 = "group.share.session.timeout.ms", default "45000", Valid::AtLeast(1), Medium, ReadOnly;
        /// The interval at which an idle share-partition gets a new snapshot in
        /// `__share_group_state`, in milliseconds.
        SHARE_COORDINATOR_COLD_PARTITION_SNAPSHOT_INTERVAL_MS: i32 = "share.coordinator.cold.partition.snapshot.interval.ms", default "300000", Valid::AtLeast(1), Low, ReadOnly, internal true;
        /// The read size for loading `__share_group_state`, in bytes.
        SHARE_COORDINATOR_LOAD_BUFFER_SIZE: i32 = "share.coordinator.load.buffer.size", default "5242880", Valid::AtLeast(1), High, ReadOnly;
        /// The number of update records written between two snapshots of a share-partition's state.
        SHARE_COORDINATOR_SNAPSHOT_UPDATE_RECORDS_PER_SNAPSHOT: i32 = "share.coordinator.snapshot.update.records.per.snapshot", default "500", Valid::Between(0, 500), Medium, ReadOnly;
        /// The compression codec of `__share_group_state`, by id: 0 for none, 1 for gzip, 2 for
        /// snappy, 3 for lz4, 4 for zstd.
        SHARE_COORDINATOR_STATE_TOPIC_COMPRESSION_CODEC: i32 = "share.coordinator.state.topic.compression.codec", default "0", Valid::Any, High, ReadOnly;
        /// The `min.insync.replicas` that `__share_group_state` is created with.
        SHARE_COORDINATOR_STATE_TOPIC_MIN_ISR: i16 = "share.coordinator.state.topic.min.isr", default "2", Valid::AtLeast(1), High, ReadOnly;
        /// The number of partitions that `__share_group_state` is created with.
        SHARE_COORDINATOR_STATE_TOPIC_NUM_PARTITIONS: i32 = "share.coordinator.state.topic.num.partitions", default "50", Valid::AtLeast(1), High, ReadOnly;
        /// The interval at which the coordinator deletes records of `__share_group_state` that
        /// newer snapshots have made redundant, in milliseconds.
        SHARE_COORDINATOR_STATE_TOPIC_PRUNE_INTERVAL_MS: i32 = "share.coordinator.state.topic.prune.interval.ms", default "300000", Valid::AtLeast(1), Low, ReadOnly, internal true;
        /// The replication factor that `__share_group_state` is created with.
        SHARE_COORDINATOR_STATE_TOPIC_REPLICATION_FACTOR: i16 = "share.coordinator.state.topic.replication.factor", default "3", Valid::AtLeast(1), High, ReadOnly;
        /// The segment size of `__share_group_state`, in bytes.
        SHARE_COORDINATOR_STATE_TOPIC_SEGMENT_BYTES: i32 = "share.coordinator.state.topic.segment.bytes", default "104857600", Valid::AtLeast(1), High, ReadOnly;
        /// The time that a write waits for the replicas of `__share_group_state`, in milliseconds.
        SHARE_COORDINATOR_WRITE_TIMEOUT_MS: i32 = "share.coordinator.write.timeout.ms", default "5000", Valid::AtLeast(1), High, ReadOnly;
    }
}
