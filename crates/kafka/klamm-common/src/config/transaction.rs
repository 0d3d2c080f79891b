//! The transaction coordinator configuration keys (`TransactionLogConfig`,
//! `TransactionStateManagerConfig`) that klamm implements.

use super::def::{Valid, config_keys};

config_keys! {
    /// The broker configuration keys of the transaction coordinator, sorted by name.
    TRANSACTION_COORDINATOR_KEYS {
        /// The interval at which the coordinator checks for timed-out transactions, in
        /// milliseconds.
        TRANSACTION_ABORT_TIMED_OUT_CLEANUP_INTERVAL_MS: i32 = "transaction.abort.timed.out.transaction.cleanup.interval.ms", default "10000", Valid::AtLeast(1), Low, ReadOnly;
        /// The maximum transaction timeout that a producer can request, in milliseconds.
        TRANSACTION_MAX_TIMEOUT_MS: i32 = "transaction.max.timeout.ms", default "900000", Valid::AtLeast(1), High, ReadOnly;
        /// The interval at which the coordinator checks for expired transactional ids, in
        /// milliseconds.
        TRANSACTION_REMOVE_EXPIRED_CLEANUP_INTERVAL_MS: i32 = "transaction.remove.expired.transaction.cleanup.interval.ms", default "3600000", Valid::AtLeast(1), Low, ReadOnly;
        /// The read size for loading `__transaction_state`, in bytes.
        TRANSACTION_STATE_LOG_LOAD_BUFFER_SIZE: i32 = "transaction.state.log.load.buffer.size", default "5242880", Valid::AtLeast(1), High, ReadOnly;
        /// The `min.insync.replicas` that `__transaction_state` is created with.
        TRANSACTION_STATE_LOG_MIN_ISR: i32 = "transaction.state.log.min.isr", default "2", Valid::AtLeast(1), High, ReadOnly;
        /// The number of partitions that `__transaction_state` is created with.
        TRANSACTION_STATE_LOG_NUM_PARTITIONS: i32 = "transaction.state.log.num.partitions", default "50", Valid::AtLeast(1), High, ReadOnly;
        /// The replication factor that `__transaction_state` is created with.
        TRANSACTION_STATE_LOG_REPLICATION_FACTOR: i16 = "transaction.state.log.replication.factor", default "3", Valid::AtLeast(1), High, ReadOnly;
        /// The segment size of `__transaction_state`, in bytes.
        TRANSACTION_STATE_LOG_SEGMENT_BYTES: i32 = "transaction.state.log.segment.bytes", default "104857600", Valid::AtLeast(1), High, ReadOnly;
        /// The time without updates after which a transactional id expires, in milliseconds.
        TRANSACTIONAL_ID_EXPIRATION_MS: i32 = "transactional.id.expiration.ms", default "604800000", Valid::AtLeast(1), High, ReadOnly;
    }
}
