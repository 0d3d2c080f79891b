//! The transaction coordinator (Kafka's `TransactionCoordinator` and `TransactionStateManager`). It
//! validates requests to start, commit or abort a transaction, and ensures that every partition in
//! the transaction gets a marker.
//!
//! It owns the transactional ids in the partitions of `__transaction_state` that this broker leads.
//! The leader epoch of such a partition is the coordinator epoch. A state transition is prepared
//! (`metadata.rs`), appended (`append.rs`), and takes effect once it is committed. Its completion
//! action then runs (`change.rs`). This module knows the leaders of a transaction's partitions, but
//! must not depend on how they are stored. Behavior follows Kafka 4.4.

mod add_partitions;
mod add_partitions_response;
mod append;
mod change;
mod config;
mod end;
mod expiry;
mod init_producer_id;
mod list;
mod markers;
pub mod metadata;
mod metrics;
mod outbox;
pub(crate) mod records;
mod rejections;
mod requests;
#[cfg(test)]
mod tests;
pub(crate) mod timer;
pub mod version;

use std::collections::VecDeque;

use klamm_common::config::BrokerConfig;
use klamm_common::{ConnectionId, Ctx, Rejection, ReplyTo, Timestamp, TransactionEvent};
use klamm_sorted::{SortedMap, SortedSet};
use klamm_wire::StrBytes;

use crate::host::{CoordinatorEvent, Host, TRANSACTION_STATE_TOPIC};
use crate::runtime::{CoordinatorRuntime, LoadProgress, LoadedChunk, OwnedPartition, StateTopic};

pub use add_partitions_response::AddPartitionsResponseId;
pub use metadata::{TransactionView, TransactionViews};
pub use metrics::TransactionMetrics;
pub use rejections::{blocker_for, empty_transactional_id};
pub use requests::{AddPartitions, AddReply, EndReply, EndTransaction, InitProducerId};
pub use timer::TransactionTimer;

use add_partitions_response::AddPartitionsResponses;
use change::PendingChange;
use config::TransactionConfig;
use metadata::TransactionMetadata;
use metrics::LoadTimes;
use outbox::MarkerQueues;
use version::TransactionVersion;

static TOPIC: StateTopic = StateTopic {
    name: TRANSACTION_STATE_TOPIC,
    load: |partition| TransactionTimer::Load { partition }.into(),
    write_timeout: |partition| TransactionTimer::WriteTimeout { partition }.into(),
};

/// The transactional ids of one partition of `__transaction_state`.
type Transactions = SortedMap<StrBytes, TransactionMetadata>;

/// The coordinator of transactional ids and their transactions.
#[derive(Debug, Clone)]
pub struct TransactionCoordinator {
    config: TransactionConfig,
    shards: CoordinatorRuntime<Transactions, PendingChange>,
    markers: MarkerQueues,
    add_partitions_responses: AddPartitionsResponses,
    /// Requests that are waiting for the controller to allocate producer ids.
    waiting_for_ids: VecDeque<InitProducerId>,
    /// The partitions whose load waits until their log is committed.
    waiting_for_commit: SortedSet<i32>,
    load_times: LoadTimes,
    /// The broker's start time. Periodic tasks run at whole intervals after it.
    started_at: Timestamp,
}

impl TransactionCoordinator {
    /// Creates a coordinator with no partitions loaded.
    pub fn new(config: &BrokerConfig, now: Timestamp) -> Self {
        let config = TransactionConfig::new(config);
        Self {
            shards: CoordinatorRuntime::new(&TOPIC, config.partitions),
            config,
            markers: MarkerQueues::default(),
            add_partitions_responses: AddPartitionsResponses::default(),
            waiting_for_ids: VecDeque::new(),
            waiting_for_commit: SortedSet::new(),
            load_times: LoadTimes::default(),
            started_at: now,
        }
    }

    /// Handles an election, a resignation, a high watermark update or the arrival of producer ids.
    pub fn on_event(&mut self, host: &mut dyn Host, ctx: &mut Ctx<'_>, event: &CoordinatorEvent) {
        self.shards.refresh_partition_count(host);
        let is_transaction_topic = |topic: &StrBytes| topic.as_str() == TRANSACTION_STATE_TOPIC;
        match event {
            CoordinatorEvent::Elected { topic, partition, leader_epoch } if is_transaction_topic(topic) => {
                self.on_election(host, ctx, *partition, *leader_epoch);
            }
            CoordinatorEvent::Resigned { topic, partition } if is_transaction_topic(topic) => {
                self.on_resignation(host, ctx, *partition);
            }
            CoordinatorEvent::HighWatermark { topic, partition, offset } if is_transaction_topic(topic) => {
                if self.waiting_for_commit.remove(partition) {
                    self.load(host, ctx, *partition);
                }
                self.on_high_watermark(host, ctx, *partition, *offset);
            }
            CoordinatorEvent::ProducerIds { arrived } => self.on_producer_ids(host, ctx, *arrived),
            CoordinatorEvent::Elected { .. }
            | CoordinatorEvent::Resigned { .. }
            | CoordinatorEvent::HighWatermark { .. }
            | CoordinatorEvent::ConfigChanged
            | CoordinatorEvent::TopicsDeleted { .. } => {}
        }
    }

    /// Handles an expired timer.
    pub fn on_timer(&mut self, host: &mut dyn Host, ctx: &mut Ctx<'_>, timer: TransactionTimer) {
        match timer {
            TransactionTimer::Load { partition } => self.load(host, ctx, partition),
            TransactionTimer::WriteTimeout { partition } => self.on_write_timeout(host, ctx, partition),
            TransactionTimer::AbortTimedOut => self.abort_timed_out(host, ctx),
            TransactionTimer::RemoveExpired => self.remove_expired(host, ctx),
            TransactionTimer::Retry => self.retry(host, ctx),
        }
    }

    /// Drops the requests of a closed connection that are waiting for producer ids.
    pub fn drop_connection(&mut self, closed: ConnectionId) {
        self.waiting_for_ids
            .retain(|init| !matches!(init.to, ReplyTo::Client { connection, .. } if connection == closed));
    }

    /// Returns a view of every transactional id that this broker coordinates.
    pub fn views(&self) -> TransactionViews {
        let ids = self.shards.all_serving().flat_map(|owned| owned.state.iter().map(move |id| (owned, id)));
        ids.map(|(owned, (id, metadata))| (id.clone(), view(owned.log.epoch(), metadata))).collect()
    }

    /// Returns `true` if this broker leads a partition of `__transaction_state`, and has loaded it.
    pub fn has_loaded(&self, partition: i32) -> bool {
        self.shards.serving(partition).is_ok()
    }

    /// Returns the partition of `__transaction_state` that stores a transactional id.
    fn partition_for(&self, transactional_id: &str) -> i32 {
        crate::partition_for(transactional_id, self.shards.count())
    }

    /// Returns the coordinator epoch and the metadata of a transactional id
    /// (`getTransactionState`).
    ///
    /// # Errors
    ///
    /// Returns `NOT_COORDINATOR` or `COORDINATOR_LOAD_IN_PROGRESS`.
    fn transaction(
        &mut self,
        transactional_id: &StrBytes,
    ) -> Result<(i32, Option<&mut TransactionMetadata>), Rejection> {
        let OwnedPartition { log, state } = self.serving(transactional_id)?;
        Ok((log.epoch(), state.get_mut(transactional_id)))
    }

    /// Returns the partition that owns a transactional id, if it is fully loaded.
    fn serving(
        &mut self,
        transactional_id: &str,
    ) -> Result<&mut OwnedPartition<Transactions, PendingChange>, Rejection> {
        let owned = self.shards.serving_mut(self.partition_for(transactional_id));
        owned.map_err(|shard| shard.rejection("transactional id", transactional_id))
    }

    /// Handles an election or leader epoch bump for a partition of `__transaction_state`. The log
    /// is reloaded in every epoch (`loadTransactionsForTxnTopicPartition`).
    fn on_election(&mut self, host: &mut dyn Host, ctx: &mut Ctx<'_>, partition: i32, epoch: i32) {
        self.on_resignation(host, ctx, partition);
        self.load_times.start(partition, ctx.wall.millis());
        let may_load = self.shards.on_election(host, ctx, partition, epoch, Transactions::new());
        self.schedule_periodic_tasks(host, ctx);
        if may_load {
            self.load(host, ctx, partition);
        }
    }

    /// Unloads a partition after a leadership change, failing all pending requests with
    /// `NOT_COORDINATOR`.
    fn on_resignation(&mut self, host: &mut dyn Host, ctx: &mut Ctx<'_>, partition: i32) {
        let Some(OwnedPartition { mut log, .. }) = self.shards.on_resignation(host, partition) else {
            return;
        };
        self.markers.remove_partition(partition);
        self.waiting_for_commit.remove(&partition);
        self.load_times.cancel(partition);
        while let Some(PendingChange { action, .. }) = log.pop_abandoned() {
            self.run_completion_action(host, ctx, action, Err(log.unloaded()));
        }
    }

    fn load(&mut self, host: &mut dyn Host, ctx: &mut Ctx<'_>, partition: i32) {
        if self.config.repairs_load && has_uncommitted_records(host, ctx, partition) {
            self.waiting_for_commit.insert(partition);
            return;
        }
        let replay = |transactions: &mut Transactions, chunk: LoadedChunk| {
            for (id, transit) in chunk.batches.iter().flat_map(records::decode) {
                match transit {
                    Some(transit) => transactions.insert(id, TransactionMetadata::from_log(transit)),
                    None => transactions.remove(&id),
                };
            }
        };
        match self.shards.load(host, ctx, partition, self.config.load_buffer_size, replay) {
            Some(LoadProgress::Complete) => self.on_loaded(host, ctx, partition),
            Some(LoadProgress::Unreadable) => self.on_resignation(host, ctx, partition),
            Some(LoadProgress::Partial) | None => {}
        }
    }

    /// Resumes the transactions that the previous coordinator prepared but did not complete, by
    /// sending their markers again.
    fn on_loaded(&mut self, host: &mut dyn Host, ctx: &mut Ctx<'_>, partition: i32) {
        let Ok(OwnedPartition { log, state }) = self.shards.serving(partition) else { return };
        self.load_times.end(partition, ctx.wall.millis());
        if ctx.tracing() && !state.is_empty() {
            ctx.trace(TransactionEvent::TransactionsLoaded {
                partition: log.name(),
                epoch: log.epoch(),
                transactional_ids: state.len(),
            });
        }
        let prepared = state.iter().filter(|(_, metadata)| metadata.current.state.is_prepared());
        let prepared: Vec<StrBytes> = prepared.map(|(id, _)| id.clone()).collect();
        for id in prepared {
            self.resume_markers(host, ctx, &id);
        }
    }
}

/// Whether a partition of `__transaction_state` has records at or above its high watermark.
fn has_uncommitted_records(host: &mut dyn Host, ctx: &mut Ctx<'_>, partition: i32) -> bool {
    let name = TOPIC.partition(partition);
    let Some(high_watermark) = host.high_watermark(&name) else { return false };
    host.read(ctx, &name, high_watermark, 1).is_ok_and(|chunk| !chunk.batches.is_empty())
}

/// Returns the cluster's `transaction.version` feature level.
pub(crate) fn server_version(host: &dyn Host) -> TransactionVersion {
    TransactionVersion::from_level(host.transaction_version())
}

fn view(coordinator_epoch: i32, metadata: &TransactionMetadata) -> TransactionView {
    TransactionView {
        state: metadata.current.state,
        pending: metadata.pending,
        producer_id: metadata.current.producer_id,
        producer_epoch: metadata.current.producer_epoch,
        partitions: metadata.current.partitions.clone(),
        coordinator_epoch,
        start_ms: metadata.current.start_ms,
        timeout_ms: metadata.current.timeout_ms,
    }
}
