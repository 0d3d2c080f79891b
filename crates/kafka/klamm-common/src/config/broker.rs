//! The broker and controller configuration keys that have an effect in klamm, and those derived
//! from the cluster topology.
//!
//! Kafka has about 200 more, which klamm accepts and ignores. They are in
//! [`UNUSED_KEYS`](super::UNUSED_KEYS).

use super::def::{Password, Synonym, Valid, config_keys};

const fn same(name: &'static str) -> Synonym {
    Synonym::same(name)
}

const ROLL: &[Synonym] = &[same("log.roll.ms"), same("log.roll.hours")];
const ROLL_JITTER: &[Synonym] = &[same("log.roll.jitter.ms"), same("log.roll.jitter.hours")];
const RETENTION: &[Synonym] =
    &[same("log.retention.ms"), same("log.retention.minutes"), same("log.retention.hours")];
const FLUSH: &[Synonym] = &[same("log.flush.interval.ms"), same("log.flush.scheduler.interval.ms")];

config_keys! {
    /// The broker configuration keys, sorted by name.
    BROKER_KEYS {
        /// The maximum time that a leader retries adding partitions to a transaction before it
        /// reports to the client that the previous transaction is still in progress, in
        /// milliseconds.
        ADD_PARTITIONS_TO_TXN_RETRY_BACKOFF_MAX_MS: i32 = "add.partitions.to.txn.retry.backoff.max.ms", default "100", Valid::AtLeast(0), High, ReadOnly;
        /// The backoff between a leader's attempts to add partitions to a transaction, in
        /// milliseconds.
        ADD_PARTITIONS_TO_TXN_RETRY_BACKOFF_MS: i32 = "add.partitions.to.txn.retry.backoff.ms", default "20", Valid::AtLeast(1), High, ReadOnly;
        /// The addresses advertised to clients.
        ADVERTISED_LISTENERS: Option<Vec<String>> = "advertised.listeners", default null, Valid::Any, High, Managed;
        /// The number of samples used to measure the rate of replica moves between log directories.
        ALTER_LOG_DIRS_REPLICATION_QUOTA_WINDOW_NUM: i32 = "alter.log.dirs.replication.quota.window.num", default "11", Valid::AtLeast(1), Low, ReadOnly;
        /// The length of each sample for the rate of replica moves between log directories, in
        /// seconds.
        ALTER_LOG_DIRS_REPLICATION_QUOTA_WINDOW_SIZE_SECONDS: i32 = "alter.log.dirs.replication.quota.window.size.seconds", default "1", Valid::AtLeast(1), Low, ReadOnly;
        /// The authorizer. klamm implements
        /// `org.apache.kafka.metadata.authorizer.StandardAuthorizer` and its predecessors, and
        /// rejects other classes. If unset, all requests are authorized.
        AUTHORIZER_CLASS_NAME: String = "authorizer.class.name", default "", Valid::Any, Low, ReadOnly;
        /// Whether a Metadata request for a missing topic creates it, if the client allows that.
        AUTO_CREATE_TOPICS_ENABLE: bool = "auto.create.topics.enable", default "true", Valid::Any, High, ReadOnly;
        /// Whether the controller periodically moves leadership back to the preferred replicas.
        AUTO_LEADER_REBALANCE_ENABLE: bool = "auto.leader.rebalance.enable", default "true", Valid::Any, High, ReadOnly;
        /// The interval between a broker's heartbeats to the controller, in milliseconds.
        BROKER_HEARTBEAT_INTERVAL_MS: i32 = "broker.heartbeat.interval.ms", default "2000", Valid::Any, Medium, ReadOnly;
        /// The broker id. This is the older name of `node.id`.
        BROKER_ID: Option<i32> = "broker.id", default "-1", Valid::Any, High, Managed;
        /// The broker's rack, used for replica placement and for fetching from the closest replica.
        BROKER_RACK: Option<String> = "broker.rack", default null, Valid::Any, Medium, Managed;
        /// The time without a heartbeat after which the controller fences a broker, in
        /// milliseconds.
        BROKER_SESSION_TIMEOUT_MS: i32 = "broker.session.timeout.ms", default "9000", Valid::Any, Medium, ReadOnly;
        /// The default for the topic configuration of the same name.
        COMPRESSION_GZIP_LEVEL: i32 = "compression.gzip.level", default "-1", Valid::GzipLevel, Medium, ClusterWide;
        /// The default for the topic configuration of the same name.
        COMPRESSION_LZ4_LEVEL: i32 = "compression.lz4.level", default "9", Valid::Between(1, 17), Medium, ClusterWide;
        /// The default for the topic configuration of the same name.
        COMPRESSION_TYPE: String = "compression.type", default "producer",
            Valid::OneOf(&["uncompressed", "zstd", "lz4", "snappy", "gzip", "producer"]), High, ClusterWide;
        /// The default for the topic configuration of the same name.
        COMPRESSION_ZSTD_LEVEL: i32 = "compression.zstd.level", default "3", Valid::Between(-131_072, 22), Medium, ClusterWide;
        /// The delay before responding to a failed authentication, in milliseconds.
        CONNECTION_FAILED_AUTHENTICATION_DELAY_MS: i32 = "connection.failed.authentication.delay.ms", default "100", Valid::AtLeast(0), Low, ReadOnly;
        /// The time after which an idle connection is closed, in milliseconds. A negative value
        /// disables the timeout.
        CONNECTIONS_MAX_IDLE_MS: i64 = "connections.max.idle.ms", default "600000", Valid::Any, Medium, ReadOnly;
        /// The maximum lifetime of a SASL session, in milliseconds. The client must re-authenticate
        /// within this time, or the connection is closed. 0 means no limit.
        CONNECTIONS_MAX_REAUTH_MS: i64 = "connections.max.reauth.ms", default "0", Valid::Any, Medium, ReadOnly;
        /// Whether a broker hands over its leaderships before it stops. Otherwise the controller
        /// elects new leaders when the broker's session has expired.
        CONTROLLED_SHUTDOWN_ENABLE: bool = "controlled.shutdown.enable", default "true", Valid::Any, Medium, ReadOnly;
        /// The names of the controller listeners among `listeners`. klamm does not use their
        /// ports, except in a container. See `--controller-port`.
        CONTROLLER_LISTENER_NAMES: Option<Vec<String>> = "controller.listener.names", default null, Valid::NonEmptyListOf(&[]), High, ReadOnly;
        /// The maximum time that a follower other than the preferred successor waits before
        /// starting an election after the leader resigns, in milliseconds.
        CONTROLLER_QUORUM_ELECTION_BACKOFF_MAX_MS: i32 = "controller.quorum.election.backoff.max.ms", default "1000", Valid::AtLeast(0), High, ReadOnly;
        /// The time that a controller waits without a leader before starting an election, in
        /// milliseconds. The actual timeout is random, up to twice this value.
        CONTROLLER_QUORUM_ELECTION_TIMEOUT_MS: i32 = "controller.quorum.election.timeout.ms", default "1000", Valid::AtLeast(0), High, ReadOnly;
        /// The maximum size that a controller or broker requests in one fetch of the metadata log,
        /// in bytes.
        CONTROLLER_QUORUM_FETCH_MAX_BYTES: i32 = "controller.quorum.fetch.max.bytes", default "1048576", Valid::AtLeast(1), Low, ReadOnly;
        /// The maximum size that a controller or broker requests in one fetch of a metadata
        /// snapshot, in bytes.
        CONTROLLER_QUORUM_FETCH_SNAPSHOT_MAX_BYTES: i32 = "controller.quorum.fetch.snapshot.max.bytes", default "1048576", Valid::AtLeast(1), Low, ReadOnly;
        /// The time without a successful fetch after which a controller stops following its leader,
        /// in milliseconds. A leader resigns if a majority has not fetched from it for 1.5 times
        /// this value.
        CONTROLLER_QUORUM_FETCH_TIMEOUT_MS: i32 = "controller.quorum.fetch.timeout.ms", default "2000", Valid::AtLeast(0), High, ReadOnly;
        /// The timeout for requests between controllers, in milliseconds.
        CONTROLLER_QUORUM_REQUEST_TIMEOUT_MS: i32 = "controller.quorum.request.timeout.ms", default "2000", Valid::AtLeast(0), Medium, ReadOnly;
        /// The backoff before a controller or broker retries a request to a controller that
        /// returned an error, in milliseconds.
        CONTROLLER_QUORUM_RETRY_BACKOFF_MS: i32 = "controller.quorum.retry.backoff.ms", default "20", Valid::AtLeast(0), Low, ReadOnly;
        /// The number of samples over which a client's controller mutation quota (partitions
        /// created and deleted) accumulates.
        CONTROLLER_QUOTA_WINDOW_NUM: i32 = "controller.quota.window.num", default "11", Valid::AtLeast(1), Low, ReadOnly;
        /// The length of each sample for the controller mutation quota, in seconds.
        CONTROLLER_QUOTA_WINDOW_SIZE_SECONDS: i32 = "controller.quota.window.size.seconds", default "1", Valid::AtLeast(1), Low, ReadOnly;
        /// The directories in `log.dirs` that receive no new replicas, or `*` for all. Available
        /// since Kafka 4.3.
        CORDONED_LOG_DIRS: Vec<String> = "cordoned.log.dirs", default "", Valid::Any, Medium, PerBroker;
        /// The replication factor of auto-created topics, and of topics created without one.
        DEFAULT_REPLICATION_FACTOR: i32 = "default.replication.factor", default "1", Valid::Any, Medium, ReadOnly;
        /// The interval at which the controller removes expired delegation tokens, in milliseconds.
        DELEGATION_TOKEN_EXPIRY_CHECK_INTERVAL_MS: i64 = "delegation.token.expiry.check.interval.ms", default "3600000", Valid::AtLeast(1), Low, ReadOnly;
        /// The time after which a delegation token expires unless it is renewed, in milliseconds.
        DELEGATION_TOKEN_EXPIRY_TIME_MS: i64 = "delegation.token.expiry.time.ms", default "86400000", Valid::AtLeast(1), Medium, ReadOnly;
        /// The maximum lifetime of a delegation token, after which it cannot be renewed, in
        /// milliseconds.
        DELEGATION_TOKEN_MAX_LIFETIME_MS: i64 = "delegation.token.max.lifetime.ms", default "604800000", Valid::AtLeast(1), Medium, ReadOnly;
        /// The secret key used to generate delegation token HMACs. If unset, delegation tokens are
        /// disabled.
        DELEGATION_TOKEN_SECRET_KEY: Option<Password> = "delegation.token.secret.key", default null, Valid::Any, Medium, ReadOnly;
        /// Whether topics can be deleted.
        DELETE_TOPIC_ENABLE: bool = "delete.topic.enable", default "true", Valid::Any, High, ReadOnly;
        /// The maximum size of a Fetch response in bytes, regardless of what the client requests.
        FETCH_MAX_BYTES: i32 = "fetch.max.bytes", default "57671680", Valid::AtLeast(1024), Medium, ReadOnly;
        /// The maximum rate at which this broker fetches the replicas in
        /// `follower.replication.throttled.replicas` as a follower, in bytes per second. Unlimited
        /// if unset.
        FOLLOWER_REPLICATION_THROTTLED_RATE: Option<i64> = "follower.replication.throttled.rate", default null, Valid::AtLeast(0), Medium, ClusterWide, internal true;
        /// The time after which a broker exits if it has not registered with the controller, in
        /// milliseconds. Unlike in Kafka, a broker waits indefinitely unless the key is set.
        INITIAL_BROKER_REGISTRATION_TIMEOUT_MS: i32 = "initial.broker.registration.timeout.ms", default "60000", Valid::Any, Medium, ReadOnly;
        /// The name of the listener used between brokers. If there is another listener, that one is
        /// used for clients.
        INTER_BROKER_LISTENER_NAME: Option<String> = "inter.broker.listener.name", default null, Valid::Any, Medium, ReadOnly;
        /// The interval at which the controller checks for partitions not led by their preferred
        /// replica, in seconds.
        LEADER_IMBALANCE_CHECK_INTERVAL_SECONDS: i64 = "leader.imbalance.check.interval.seconds", default "300", Valid::AtLeast(1), High, ReadOnly;
        /// The ZooKeeper-mode behavior up to Kafka 3.9: leadership moves back to a broker only when
        /// more than this percentage of the partitions that prefer it are led by other brokers.
        /// KRaft has no such threshold and moves all of them back.
        LEADER_IMBALANCE_PER_BROKER_PERCENTAGE: Option<i32> = "leader.imbalance.per.broker.percentage", default null, Valid::Any, High, ReadOnly, internal true;
        /// The maximum rate at which this broker serves the replicas in
        /// `leader.replication.throttled.replicas` as a leader, in bytes per second. Unlimited if
        /// unset.
        LEADER_REPLICATION_THROTTLED_RATE: Option<i64> = "leader.replication.throttled.rate", default null, Valid::AtLeast(0), Medium, ClusterWide, internal true;
        /// The security protocol of each listener, as `NAME:PROTOCOL` pairs.
        LISTENER_SECURITY_PROTOCOL_MAP: String = "listener.security.protocol.map",
            default "SASL_SSL:SASL_SSL,PLAINTEXT:PLAINTEXT,SSL:SSL,SASL_PLAINTEXT:SASL_PLAINTEXT", Valid::Any, Low, PerBroker;
        /// The addresses that the broker listens on.
        LISTENERS: Vec<String> = "listeners", default "PLAINTEXT://:9092", Valid::NonEmptyListOf(&[]), High, Managed;
        /// The time that the log cleaner sleeps when there is nothing to clean, in milliseconds.
        LOG_CLEANER_BACKOFF_MS: i64 = "log.cleaner.backoff.ms", default "15000", Valid::AtLeast(0), Medium, ClusterWide;
        /// The total memory for the offset maps of all log cleaners, in bytes. Each key takes 24
        /// bytes.
        LOG_CLEANER_DEDUPE_BUFFER_SIZE: i64 = "log.cleaner.dedupe.buffer.size", default "134217728", Valid::Any, Medium, ClusterWide;
        /// The default for the topic configuration `delete.retention.ms`.
        LOG_CLEANER_DELETE_RETENTION_MS: i64 = "log.cleaner.delete.retention.ms", default "86400000", Valid::AtLeast(0), Medium, ClusterWide;
        /// Whether log compaction is enabled.
        LOG_CLEANER_ENABLE: bool = "log.cleaner.enable", default "true", Valid::Any, Medium, ReadOnly;
        /// The maximum load factor of the dedupe buffer. When it is reached, the rest of the log is
        /// left for the next compaction.
        LOG_CLEANER_IO_BUFFER_LOAD_FACTOR: f64 = "log.cleaner.io.buffer.load.factor", default "0.9", Valid::Any, Medium, ClusterWide;
        /// The total I/O buffer size of the log cleaners, in bytes. Together they read half of this
        /// at a time, and the broker serves requests between reads.
        LOG_CLEANER_IO_BUFFER_SIZE: i32 = "log.cleaner.io.buffer.size", default "524288", Valid::AtLeast(0), Medium, ClusterWide;
        /// The maximum total read rate of the log cleaners, in bytes per second.
        LOG_CLEANER_IO_MAX_BYTES_PER_SECOND: f64 = "log.cleaner.io.max.bytes.per.second", default "1.7976931348623157E308", Valid::Any, Medium, ClusterWide;
        /// The default for the topic configuration `max.compaction.lag.ms`.
        LOG_CLEANER_MAX_COMPACTION_LAG_MS: i64 = "log.cleaner.max.compaction.lag.ms", default "9223372036854775807", Valid::AtLeast(1), Medium, ClusterWide;
        /// The default for the topic configuration `min.cleanable.dirty.ratio`.
        LOG_CLEANER_MIN_CLEANABLE_RATIO: f64 = "log.cleaner.min.cleanable.ratio", default "0.5", Valid::Between(0, 1), Medium, ClusterWide;
        /// The default for the topic configuration `min.compaction.lag.ms`.
        LOG_CLEANER_MIN_COMPACTION_LAG_MS: i64 = "log.cleaner.min.compaction.lag.ms", default "0", Valid::AtLeast(0), Medium, ClusterWide;
        /// The number of logs that a broker compacts concurrently.
        LOG_CLEANER_THREADS: i32 = "log.cleaner.threads", default "1", Valid::AtLeast(0), Medium, ClusterWide;
        /// The default for the topic configuration `cleanup.policy`.
        LOG_CLEANUP_POLICY: Vec<String> = "log.cleanup.policy", default "delete", Valid::ListOf(&["compact", "delete"]), Medium, ClusterWide;
        /// The log directories to use if `log.dirs` is unset. The paths are on the broker's own
        /// disk.
        LOG_DIR: Vec<String> = "log.dir", default "/logs", Valid::NonEmptyListOf(&[]), High, ReadOnly;
        /// The time after which a broker shuts down if it cannot report a failed log directory to
        /// the controller, in milliseconds.
        LOG_DIR_FAILURE_TIMEOUT_MS: i64 = "log.dir.failure.timeout.ms", default "30000", Valid::AtLeast(1), Low, ReadOnly;
        /// The log directories. The paths are on the broker's own disk. If unset, `log.dir` is
        /// used.
        LOG_DIRS: Option<Vec<String>> = "log.dirs", default null, Valid::Any, High, ReadOnly;
        /// The default for the topic configuration `flush.messages`.
        LOG_FLUSH_INTERVAL_MESSAGES: i64 = "log.flush.interval.messages", default "9223372036854775807", Valid::AtLeast(1), High, ClusterWide;
        /// The default for the topic configuration `flush.ms`. If unset,
        /// `log.flush.scheduler.interval.ms` is used.
        LOG_FLUSH_INTERVAL_MS: Option<i64> = "log.flush.interval.ms", default null, Valid::Any, High, ClusterWide, synonyms FLUSH;
        /// The interval at which the recovery point of each log is checkpointed, in milliseconds.
        LOG_FLUSH_OFFSET_CHECKPOINT_INTERVAL_MS: i32 = "log.flush.offset.checkpoint.interval.ms", default "60000", Valid::AtLeast(0), High, ReadOnly;
        /// The interval at which the broker checks for logs that need to be flushed, in
        /// milliseconds.
        LOG_FLUSH_SCHEDULER_INTERVAL_MS: i64 = "log.flush.scheduler.interval.ms", default "9223372036854775807", Valid::Any, High, ReadOnly;
        /// The interval at which the log start offsets are checkpointed, in milliseconds. Unless
        /// the key is set, they are checkpointed with the recovery points.
        LOG_FLUSH_START_OFFSET_CHECKPOINT_INTERVAL_MS: i32 = "log.flush.start.offset.checkpoint.interval.ms", default "60000", Valid::AtLeast(0), High, ReadOnly;
        /// The default for the topic configuration `index.interval.bytes`.
        LOG_INDEX_INTERVAL_BYTES: i32 = "log.index.interval.bytes", default "4096", Valid::AtLeast(0), Medium, ClusterWide;
        /// The default for the topic configuration `segment.index.bytes`.
        LOG_INDEX_SIZE_MAX_BYTES: i32 = "log.index.size.max.bytes", default "10485760", Valid::AtLeast(4), Medium, ClusterWide;
        /// The time from the start of the broker to its first check for segments to delete by
        /// retention, in milliseconds, unless `log.retention.check.interval.ms` is shorter.
        LOG_INITIAL_TASK_DELAY_MS: i64 = "log.initial.task.delay.ms", default "30000", Valid::AtLeast(0), Low, ReadOnly, internal true;
        /// The default for the topic configuration `message.timestamp.after.max.ms`.
        LOG_MESSAGE_TIMESTAMP_AFTER_MAX_MS: i64 = "log.message.timestamp.after.max.ms", default "3600000", Valid::AtLeast(0), Medium, ClusterWide;
        /// The default for the topic configuration `message.timestamp.before.max.ms`.
        LOG_MESSAGE_TIMESTAMP_BEFORE_MAX_MS: i64 = "log.message.timestamp.before.max.ms", default "9223372036854775807", Valid::AtLeast(0), Medium, ClusterWide;
        /// The default for the topic configuration `message.timestamp.type`.
        LOG_MESSAGE_TIMESTAMP_TYPE: String = "log.message.timestamp.type", default "CreateTime",
            Valid::OneOf(&["CreateTime", "LogAppendTime"]), Medium, ClusterWide;
        /// The default for the topic configuration `preallocate`.
        LOG_PREALLOCATE: bool = "log.preallocate", default "false", Valid::Any, Medium, ClusterWide;
        /// The default for the topic configuration `retention.bytes`.
        LOG_RETENTION_BYTES: i64 = "log.retention.bytes", default "-1", Valid::Any, High, ClusterWide;
        /// The interval at which the broker checks for segments to delete by retention, in
        /// milliseconds.
        LOG_RETENTION_CHECK_INTERVAL_MS: i64 = "log.retention.check.interval.ms", default "300000", Valid::AtLeast(1), Medium, ReadOnly;
        /// The default for the topic configuration `retention.ms`, in hours. `log.retention.ms` and
        /// `log.retention.minutes` take precedence.
        LOG_RETENTION_HOURS: i32 = "log.retention.hours", default "168", Valid::Any, High, ReadOnly, synonyms RETENTION;
        /// The default for the topic configuration `retention.ms`, in minutes. `log.retention.ms`
        /// takes precedence.
        LOG_RETENTION_MINUTES: Option<i32> = "log.retention.minutes", default null, Valid::Any, High, ReadOnly, synonyms RETENTION;
        /// The default for the topic configuration `retention.ms`.
        LOG_RETENTION_MS: Option<i64> = "log.retention.ms", default null, Valid::Any, High, ClusterWide, synonyms RETENTION;
        /// The default for the topic configuration `segment.ms`, in hours. `log.roll.ms` takes
        /// precedence.
        LOG_ROLL_HOURS: i32 = "log.roll.hours", default "168", Valid::AtLeast(1), High, ReadOnly, synonyms ROLL;
        /// The default for the topic configuration `segment.jitter.ms`, in hours.
        /// `log.roll.jitter.ms` takes precedence.
        LOG_ROLL_JITTER_HOURS: i32 = "log.roll.jitter.hours", default "0", Valid::AtLeast(0), High, ReadOnly, synonyms ROLL_JITTER;
        /// The default for the topic configuration `segment.jitter.ms`.
        LOG_ROLL_JITTER_MS: Option<i64> = "log.roll.jitter.ms", default null, Valid::Any, High, ClusterWide, synonyms ROLL_JITTER;
        /// The default for the topic configuration `segment.ms`.
        LOG_ROLL_MS: Option<i64> = "log.roll.ms", default null, Valid::Any, High, ClusterWide, synonyms ROLL;
        /// The default for the topic configuration `segment.bytes`.
        LOG_SEGMENT_BYTES: i32 = "log.segment.bytes", default "1073741824", Valid::AtLeast(1_048_576), High, ClusterWide;
        /// The default for the topic configuration `file.delete.delay.ms`.
        LOG_SEGMENT_DELETE_DELAY_MS: i64 = "log.segment.delete.delay.ms", default "60000", Valid::AtLeast(0), High, ClusterWide;
        /// The maximum number of connections that a node accepts per second.
        MAX_CONNECTION_CREATION_RATE: i32 = "max.connection.creation.rate", default "2147483647", Valid::AtLeast(0), Medium, ClusterWide;
        /// The maximum number of client connections to a node, or with `listener.name.NAME.` to one
        /// listener. Further connections wait. Connections between nodes are not counted.
        MAX_CONNECTIONS: i32 = "max.connections", default "2147483647", Valid::AtLeast(0), Medium, ClusterWide;
        /// The default for the topic configuration of the same name.
        MAX_DECOMPRESSED_MESSAGE_BYTES: i32 = "max.decompressed.message.bytes", default "2147483639", Valid::Between(1, 2_147_483_639), Medium, ClusterWide;
        /// The maximum number of incremental fetch sessions that the broker caches.
        MAX_INCREMENTAL_FETCH_SESSION_CACHE_SLOTS: i32 = "max.incremental.fetch.session.cache.slots", default "1000", Valid::AtLeast(0), Medium, ReadOnly;
        /// The maximum number of partitions in one DescribeTopicPartitions response.
        MAX_REQUEST_PARTITION_SIZE_LIMIT: i32 = "max.request.partition.size.limit", default "2000", Valid::AtLeast(1), Medium, ReadOnly;
        /// The default for the topic configuration `max.message.bytes`.
        MESSAGE_MAX_BYTES: i32 = "message.max.bytes", default "1048588", Valid::AtLeast(0), High, ClusterWide;
        /// The number of bytes of new metadata records after which a snapshot is written.
        METADATA_LOG_MAX_RECORD_BYTES_BETWEEN_SNAPSHOTS: i64 = "metadata.log.max.record.bytes.between.snapshots", default "20971520", Valid::AtLeast(1), High, ReadOnly;
        /// The time after which a metadata snapshot is written if there are new records, in
        /// milliseconds. 0 disables time-based snapshots.
        METADATA_LOG_MAX_SNAPSHOT_INTERVAL_MS: i64 = "metadata.log.max.snapshot.interval.ms", default "3600000", Valid::AtLeast(0), High, ReadOnly;
        /// The size at which the metadata log rolls a new segment, in bytes.
        METADATA_LOG_SEGMENT_BYTES: i32 = "metadata.log.segment.bytes", default "1073741824", Valid::AtLeast(8_388_608), High, ReadOnly;
        /// The age at which the metadata log rolls a new segment, in milliseconds.
        METADATA_LOG_SEGMENT_MS: i64 = "metadata.log.segment.ms", default "604800000", Valid::Any, High, ReadOnly;
        /// The maximum combined size of the metadata log and its snapshots before old ones are
        /// deleted, in bytes.
        METADATA_MAX_RETENTION_BYTES: i64 = "metadata.max.retention.bytes", default "104857600", Valid::Any, High, ReadOnly;
        /// The age after which old metadata snapshots are deleted, in milliseconds.
        METADATA_MAX_RETENTION_MS: i64 = "metadata.max.retention.ms", default "604800000", Valid::Any, High, ReadOnly;
        /// The default for the topic configuration of the same name.
        MIN_INSYNC_REPLICAS: i32 = "min.insync.replicas", default "1", Valid::AtLeast(1), High, ClusterWide;
        /// The node id.
        NODE_ID: Option<i32> = "node.id", default null, Valid::AtLeast(0), High, Managed;
        /// The number of partitions of auto-created topics, and of topics created without a
        /// partition count.
        NUM_PARTITIONS: i32 = "num.partitions", default "1", Valid::AtLeast(1), Medium, ReadOnly;
        /// The roles of the process: `broker`, `controller`, or both.
        PROCESS_ROLES: Vec<String> = "process.roles", default "broker", Valid::NonEmptyListOf(&["broker", "controller"]), High, Managed;
        /// The interval at which a broker removes the state of expired producers, in milliseconds.
        /// Each retention check removes it too.
        PRODUCER_ID_EXPIRATION_CHECK_INTERVAL_MS: i32 = "producer.id.expiration.check.interval.ms", default "600000", Valid::AtLeast(1), Low, ReadOnly, internal true;
        /// The time after its last batch at which an idempotent producer's state expires, in
        /// milliseconds.
        PRODUCER_ID_EXPIRATION_MS: i32 = "producer.id.expiration.ms", default "86400000", Valid::AtLeast(1), Low, ClusterWide;
        /// The number of samples used to measure a client's produce and fetch rates.
        QUOTA_WINDOW_NUM: i32 = "quota.window.num", default "11", Valid::AtLeast(1), Low, ReadOnly;
        /// The length of each sample for client quotas, in seconds.
        QUOTA_WINDOW_SIZE_SECONDS: i32 = "quota.window.size.seconds", default "1", Valid::AtLeast(1), Low, ReadOnly;
        /// The maximum rate at which this broker moves replicas between its log directories, in
        /// bytes per second. Unlimited if unset.
        REPLICA_ALTER_LOG_DIRS_IO_MAX_BYTES_PER_SECOND: Option<i64> = "replica.alter.log.dirs.io.max.bytes.per.second", default null, Valid::AtLeast(0), Medium, ClusterWide, internal true;
        /// The time that a follower waits before fetching a partition again after an error, in
        /// milliseconds.
        REPLICA_FETCH_BACKOFF_MS: i32 = "replica.fetch.backoff.ms", default "1000", Valid::AtLeast(0), Medium, ReadOnly;
        /// The maximum number of bytes that a follower requests per partition.
        REPLICA_FETCH_MAX_BYTES: i32 = "replica.fetch.max.bytes", default "1048576", Valid::AtLeast(0), Medium, ReadOnly;
        /// The minimum number of bytes that must be available before a leader responds to a
        /// follower's fetch without waiting.
        REPLICA_FETCH_MIN_BYTES: i32 = "replica.fetch.min.bytes", default "1", Valid::Any, High, ReadOnly;
        /// The maximum number of bytes that a follower requests in one fetch.
        REPLICA_FETCH_RESPONSE_MAX_BYTES: i32 = "replica.fetch.response.max.bytes", default "10485760", Valid::AtLeast(0), Medium, ReadOnly;
        /// The maximum time that a follower's fetch waits on the leader for new records, in
        /// milliseconds.
        REPLICA_FETCH_WAIT_MAX_MS: i32 = "replica.fetch.wait.max.ms", default "500", Valid::Any, High, ReadOnly;
        /// The interval at which the high watermark of each partition is checkpointed, in
        /// milliseconds.
        REPLICA_HIGH_WATERMARK_CHECKPOINT_INTERVAL_MS: i64 = "replica.high.watermark.checkpoint.interval.ms", default "5000", Valid::Any, High, ReadOnly;
        /// The maximum time that a follower can lag behind its leader before it is removed from the
        /// ISR, in milliseconds.
        REPLICA_LAG_TIME_MAX_MS: i64 = "replica.lag.time.max.ms", default "30000", Valid::Any, High, ReadOnly;
        /// The selector for the replica that a consumer fetches from. If unset, consumers fetch
        /// from the leader. `org.apache.kafka.common.replica.RackAwareReplicaSelector` selects an
        /// in-sync replica in the consumer's `client.rack`. Another class fails the start.
        REPLICA_SELECTOR_CLASS: Option<String> = "replica.selector.class", default null, Valid::NonEmpty, Medium, ReadOnly;
        /// The number of samples used to measure the rate of throttled replication.
        REPLICATION_QUOTA_WINDOW_NUM: i32 = "replication.quota.window.num", default "11", Valid::AtLeast(1), Low, ReadOnly;
        /// The length of each sample for replication quotas, in seconds.
        REPLICATION_QUOTA_WINDOW_SIZE_SECONDS: i32 = "replication.quota.window.size.seconds", default "1", Valid::AtLeast(1), Low, ReadOnly;
        /// The timeout for requests between nodes, including follower fetches, in milliseconds.
        REQUEST_TIMEOUT_MS: i32 = "request.timeout.ms", default "30000", Valid::Any, High, ReadOnly;
        /// The SASL mechanisms enabled on SASL listeners. klamm supports `PLAIN`, `SCRAM-SHA-256`,
        /// `SCRAM-SHA-512` and `OAUTHBEARER`, and ignores others.
        SASL_ENABLED_MECHANISMS: Vec<String> = "sasl.enabled.mechanisms", default "GSSAPI", Valid::ListOf(&[]), Medium, PerBroker;
        /// Whether to accept signed JWTs for any audience if no expected audience is configured.
        SASL_OAUTHBEARER_ALLOW_UNVERIFIED_AUDIENCE: bool = "sasl.oauthbearer.allow.unverified.audience", default "false", Valid::Any, Medium, ReadOnly;
        /// Whether to accept signed JWTs from any issuer if no expected issuer is configured.
        SASL_OAUTHBEARER_ALLOW_UNVERIFIED_ISSUER: bool = "sasl.oauthbearer.allow.unverified.issuer", default "false", Valid::Any, Medium, ReadOnly;
        /// The allowed clock skew between the broker and the OAuth issuer, in seconds.
        SASL_OAUTHBEARER_CLOCK_SKEW_SECONDS: i32 = "sasl.oauthbearer.clock.skew.seconds", default "30", Valid::Any, Low, ReadOnly;
        /// The accepted audiences of signed JWTs. The `aud` claim must contain one of them.
        SASL_OAUTHBEARER_EXPECTED_AUDIENCE: Vec<String> = "sasl.oauthbearer.expected.audience", default "", Valid::ListOf(&[]), High, ReadOnly;
        /// The expected issuer of signed JWTs. The `iss` claim must match it.
        SASL_OAUTHBEARER_EXPECTED_ISSUER: Option<String> = "sasl.oauthbearer.expected.issuer", default null, Valid::Any, High, ReadOnly;
        /// The interval at which the JWKS is refreshed from an `http` URL, in milliseconds.
        SASL_OAUTHBEARER_JWKS_ENDPOINT_REFRESH_MS: i64 = "sasl.oauthbearer.jwks.endpoint.refresh.ms", default "3600000", Valid::Any, Low, ReadOnly;
        /// The maximum backoff between attempts to fetch the JWKS, in milliseconds.
        SASL_OAUTHBEARER_JWKS_ENDPOINT_RETRY_BACKOFF_MAX_MS: i64 = "sasl.oauthbearer.jwks.endpoint.retry.backoff.max.ms", default "10000", Valid::Any, Low, ReadOnly;
        /// The initial backoff between attempts to fetch the JWKS, in milliseconds.
        SASL_OAUTHBEARER_JWKS_ENDPOINT_RETRY_BACKOFF_MS: i64 = "sasl.oauthbearer.jwks.endpoint.retry.backoff.ms", default "100", Valid::Any, Low, ReadOnly;
        /// The location of the JWKS used to verify signed JWTs: a `file` URL, or an `http` URL on
        /// the local machine.
        SASL_OAUTHBEARER_JWKS_ENDPOINT_URL: Option<String> = "sasl.oauthbearer.jwks.endpoint.url", default null, Valid::Any, Medium, ReadOnly;
        /// The name of the JWT claim that contains the scopes.
        SASL_OAUTHBEARER_SCOPE_CLAIM_NAME: String = "sasl.oauthbearer.scope.claim.name", default "scope", Valid::Any, Low, ReadOnly;
        /// The name of the JWT claim that contains the subject.
        SASL_OAUTHBEARER_SUB_CLAIM_NAME: String = "sasl.oauthbearer.sub.claim.name", default "sub", Valid::Any, Low, ReadOnly;
        /// The maximum size of a request before SASL authentication completes, in bytes.
        SASL_SERVER_MAX_RECEIVE_SIZE: i32 = "sasl.server.max.receive.size", default "524288", Valid::Any, Medium, ReadOnly;
        /// The time after which a broker exits if the controller has not unfenced it, in
        /// milliseconds.
        SERVER_MAX_STARTUP_TIME_MS: i64 = "server.max.startup.time.ms", default "9223372036854775807", Valid::AtLeast(0), Medium, ReadOnly, internal true;
        /// The maximum size of a request, in bytes.
        SOCKET_REQUEST_MAX_BYTES: i32 = "socket.request.max.bytes", default "104857600", Valid::AtLeast(1), High, ReadOnly;
        /// The maximum size of a client's metrics push, in bytes.
        TELEMETRY_MAX_BYTES: i32 = "telemetry.max.bytes", default "1048576", Valid::AtLeast(1), Low, ReadOnly;
        /// Whether to reject transactional records for a partition that the coordinator has not
        /// added to the transaction.
        TRANSACTION_PARTITION_VERIFICATION_ENABLE: bool = "transaction.partition.verification.enable", default "true", Valid::Any, Low, ClusterWide;
        /// The default for the topic configuration of the same name.
        UNCLEAN_LEADER_ELECTION_ENABLE: bool = "unclean.leader.election.enable", default "false", Valid::Any, High, ClusterWide;
        /// The interval at which the controller checks for offline partitions that need an unclean
        /// leader election, in milliseconds.
        UNCLEAN_LEADER_ELECTION_INTERVAL_MS: i64 = "unclean.leader.election.interval.ms", default "300000", Valid::AtLeast(1), Medium, ReadOnly, internal true;
    }
}
