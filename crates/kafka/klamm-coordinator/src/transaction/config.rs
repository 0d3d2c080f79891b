//! Transaction coordinator configuration (Kafka's `TransactionConfig`).

use std::time::Duration;

use klamm_common::config::{BrokerConfig, Key, broker, repair, transaction};

#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct TransactionConfig {
    /// `transaction.state.log.num.partitions`
    pub(crate) partitions: i32,
    /// `transaction.state.log.load.buffer.size`
    pub(crate) load_buffer_size: usize,
    /// `transaction.max.timeout.ms`
    pub(crate) max_timeout_ms: i32,
    /// `request.timeout.ms`
    pub(crate) request_timeout: Duration,
    /// `transactional.id.expiration.ms`
    pub(crate) id_expiration_ms: i64,
    /// `transaction.abort.timed.out.transaction.cleanup.interval.ms`
    pub(crate) abort_timed_out_interval: Duration,
    /// `transaction.remove.expired.transaction.cleanup.interval.ms`
    pub(crate) remove_expired_interval: Duration,
    /// `klamm.repair.transaction.load`
    pub(crate) repairs_load: bool,
    /// `klamm.repair.transaction.write`
    pub(crate) repairs_write: bool,
}

impl TransactionConfig {
    /// Reads the settings from the broker configuration. None of them can change at run time.
    pub(crate) fn new(config: &BrokerConfig) -> Self {
        let millis = |key: Key<i32>| Duration::from_millis(u64::try_from(config.get(key)).unwrap_or(1));
        Self {
            partitions: config.get(transaction::TRANSACTION_STATE_LOG_NUM_PARTITIONS),
            load_buffer_size: usize::try_from(
                config.get(transaction::TRANSACTION_STATE_LOG_LOAD_BUFFER_SIZE),
            )
            .unwrap_or(1),
            max_timeout_ms: config.get(transaction::TRANSACTION_MAX_TIMEOUT_MS),
            request_timeout: millis(broker::REQUEST_TIMEOUT_MS),
            id_expiration_ms: config.get(transaction::TRANSACTIONAL_ID_EXPIRATION_MS).into(),
            abort_timed_out_interval: millis(transaction::TRANSACTION_ABORT_TIMED_OUT_CLEANUP_INTERVAL_MS),
            remove_expired_interval: millis(transaction::TRANSACTION_REMOVE_EXPIRED_CLEANUP_INTERVAL_MS),
            repairs_load: config.get(repair::TRANSACTION_LOAD),
            repairs_write: config.get(repair::TRANSACTION_WRITE),
        }
    }
}
