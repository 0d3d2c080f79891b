//! Dead-letter queue metrics for each group (`ShareGroupMetrics`, KIP-1191).

/// The counters of one group's dead-letter queue, since the broker started.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub struct DlqMetrics {
    /// Records written to the queue.
    pub records: u64,
    /// Produce requests sent to the queue.
    pub requests: u64,
    /// Record ranges that could not be written.
    pub failed: u64,
}
