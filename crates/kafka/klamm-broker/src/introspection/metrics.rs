//! Read-only inputs for a broker's metrics: its counters since startup, and the state of its
//! replicas.

use klamm_coordinator::transaction::TransactionMetrics;
use klamm_sorted::SortedMap;
use klamm_wire::StrBytes;

use super::inspect::ReplicaInspection;
use crate::broker::Broker;
use crate::quota::ClientQuotaUsage;
use crate::replication::metrics::TopicMetrics;
use crate::replication::partition::Slot;
use crate::share::metrics::DlqMetrics;
use crate::telemetry::ClientMetrics;

/// The gauges of one replica, as Kafka defines them (`Partition`, `UnifiedLog`). End offsets are
/// exclusive.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub struct ReplicaState {
    /// Whether this broker is the leader. The ISR fields are meaningful only on the leader.
    pub leads: bool,
    /// Whether the ISR is smaller than the replication factor.
    pub under_replicated: bool,
    /// Whether the ISR is smaller than `min.insync.replicas`.
    pub under_min_isr: bool,
    /// Whether the ISR size equals `min.insync.replicas`.
    pub at_min_isr: bool,
    /// Whether a reassignment is in progress.
    pub reassigning: bool,
    /// The ISR size.
    pub in_sync: usize,
    /// The number of replicas, excluding those being added by a reassignment.
    pub replicas: usize,
    /// Whether a transaction has been open for longer than allowed.
    pub late_transaction: bool,
    /// The number of producers in the log's producer state.
    pub producers: usize,
    /// The log start offset.
    pub log_start: i64,
    /// The log end offset.
    pub log_end: i64,
    /// The distance from the last stable offset to the high watermark.
    pub last_stable_lag: i64,
    /// The log size in bytes.
    pub size: u64,
    /// The number of log segments.
    pub segments: usize,
}

/// The size of one purgatory (`DelayedOperationPurgatory`).
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct PurgatoryMetrics {
    /// Kafka's name for the purgatory: `Produce`, `Fetch`, `DeleteRecords` or `ShareFetch`.
    pub kind: &'static str,
    /// The number of delayed operations.
    pub operations: usize,
    /// The total number of partitions that the operations watch.
    pub watched: usize,
}

impl Broker {
    /// Returns the metrics pushed by recently active clients, by client instance ID.
    pub fn client_metrics(&self, now_ms: i64) -> impl Iterator<Item = (String, &ClientMetrics)> {
        self.components.telemetry.received(now_ms)
    }

    /// Returns the size of each purgatory.
    pub fn purgatory_metrics(&self) -> [PurgatoryMetrics; 4] {
        let replica_manager = &self.components.replica_manager;
        let (produces, fetches) = (&replica_manager.produce_purgatory, &replica_manager.fetch_purgatory);
        let deletes = &replica_manager.delete_records_purgatory;
        let (operations, watched) = self.components.share.delayed_fetches();
        [
            PurgatoryMetrics { kind: "Produce", operations: produces.len(), watched: produces.watched() },
            PurgatoryMetrics { kind: "Fetch", operations: fetches.len(), watched: fetches.watched() },
            PurgatoryMetrics { kind: "DeleteRecords", operations: deletes.len(), watched: deletes.watched() },
            PurgatoryMetrics { kind: "ShareFetch", operations, watched },
        ]
    }

    /// Returns the largest lag, in committed records, of any follower replica on this broker.
    pub fn max_lag(&self) -> i64 {
        self.components.replica_manager.fetchers.max_lag()
    }

    /// Returns the clients' recent quota usage. `now_ms` is this broker's wall-clock time.
    pub fn client_quota_usage(&self, now_ms: i64) -> Vec<ClientQuotaUsage> {
        self.components.services.quotas.clients.usage(now_ms)
    }

    /// Returns the transaction coordinator's gauges.
    pub fn transaction_counts(&self, now_ms: i64) -> TransactionMetrics {
        self.components.coordinators.transactions.metrics(now_ms)
    }

    /// Returns this broker's dead-letter queue metrics for each share group.
    pub const fn dead_letter_counts(&self) -> &SortedMap<StrBytes, DlqMetrics> {
        &self.components.share.dlq.counts
    }

    /// Returns the counters of all replicas, summed since the broker started.
    pub fn counts(&self) -> TopicMetrics {
        let replicas = &self.components.replica_manager.replicas;
        let mut sum = replicas.removed_metrics.sum();
        replicas.iter().for_each(|(_, partition)| sum += partition.metrics);
        sum.fetch_requests += self.uncounted_fetches().values().sum::<u64>();
        sum
    }

    /// Returns the counters of each topic's replicas, summed since the broker started.
    pub fn counts_by_topic(&self) -> SortedMap<StrBytes, TopicMetrics> {
        let replicas = &self.components.replica_manager.replicas;
        let uncounted = self.uncounted_fetches();
        let mut topics: SortedMap<StrBytes, TopicMetrics> = SortedMap::new();
        for (slot, partition) in replicas.iter() {
            let topic = topics
                .entry(partition.name.topic.clone())
                .or_insert_with(|| replicas.removed_metrics.for_topic(partition.topic_id));
            *topic += partition.metrics;
            topic.fetch_requests += uncounted.get(&slot).copied().unwrap_or_default();
        }
        topics
    }

    /// Returns the fetches in open sessions that are not in the partitions' counters yet. They are
    /// added when a partition leaves its session.
    fn uncounted_fetches(&self) -> SortedMap<Slot, u64> {
        let mut fetches = SortedMap::new();
        for session in self.components.replica_manager.sessions.iter() {
            for (_, cached) in session.iter() {
                if let Some(slot) = cached.slot {
                    *fetches.entry(slot).or_default() += session.uncounted(cached);
                }
            }
        }
        fetches
    }

    /// Returns the number of replicas in failed log directories.
    pub fn offline_replicas(&self) -> usize {
        self.components.replica_manager.replicas.offline.len()
    }

    /// Returns the number of failed log directories.
    pub fn offline_directories(&self) -> usize {
        self.components.services.storage.dirs.iter().filter(|(_, _, online)| !online).count()
    }

    /// Returns the recent rate of fetched metadata records per second. `now_ms` is this broker's
    /// wall-clock time.
    pub fn metadata_fetch_rate(&self, now_ms: i64) -> f64 {
        self.components.services.controller_link.metadata.fetched.rate(now_ms)
    }

    /// Returns this broker's position in the metadata log: the active controller and its epoch, the
    /// log end offset and the high watermark (-1 if unknown).
    pub fn metadata_position(&self) -> MetadataPosition {
        let controller_link = &self.components.services.controller_link;
        MetadataPosition {
            leader: controller_link.channel.active().0,
            epoch: controller_link.metadata.epoch(),
            log_end: controller_link.metadata.log().log_end_offset(),
            high_watermark: controller_link.metadata.high_watermark(),
        }
    }

    /// Returns a replica's gauges. `now_ms` is this broker's wall-clock time.
    pub fn replica_state(&self, replica: &ReplicaInspection<'_>, now_ms: i64) -> ReplicaState {
        let partition = replica.partition();
        let offsets = partition.log.offsets();
        let leads = partition.is_leader();
        let topics = &self.image().topics;
        let registered = topics.partition_by_name(&partition.name.topic, partition.name.partition);
        let is_adding = |id| registered.is_some_and(|registered| registered.adding_replicas.contains(id));
        let replicas = partition.replicas.iter().filter(|id| !is_adding(id)).count();
        ReplicaState {
            leads,
            under_replicated: leads && partition.isr.len() < replicas,
            under_min_isr: leads && partition.is_under_min_isr(),
            at_min_isr: leads && partition.isr.len() == partition.effective_min_isr(),
            reassigning: leads && registered.is_some_and(|registered| registered.is_reassigning()),
            in_sync: partition.isr.len(),
            replicas,
            late_transaction: leads && partition.log.has_late_transaction(now_ms),
            producers: partition.log.active_producers().len(),
            log_start: offsets.log_start_offset,
            log_end: offsets.log_end_offset,
            last_stable_lag: (offsets.high_watermark - offsets.last_stable_offset).max(0),
            size: partition.log.size(),
            segments: partition.log.segments().len(),
        }
    }
}

/// A broker's position in the metadata log.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct MetadataPosition {
    /// The presumed active controller.
    pub leader: i32,
    /// The active controller's epoch.
    pub epoch: i32,
    /// The log end offset of the local copy.
    pub log_end: i64,
    /// The highest known high watermark, or -1 if none is known yet.
    pub high_watermark: i64,
}
