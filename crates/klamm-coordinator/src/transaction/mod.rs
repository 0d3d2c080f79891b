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
mod append;
mod batches;
mod change;
mod config;
mod counts;
mod end;
mod expiry;
mod init_producer_id;
mod list;
mod markers;
pub mod metadata;
mod outbox;
mod records;
mod requests;
pub mod state;
#[cfg(test)]
mod tests;
pub(crate) mod timer;

use std::collections::VecDeque;

use klamm_node::config::BrokerConfig;
use klamm_node::{ConnectionId, Ctx, ReplyTo, Timestamp, TransactionEvent};
use klamm_sorted::SortedMap;
use klamm_wire::{ErrorCode, StrBytes};

use crate::host::{CoordinatorEvent, Host, TRANSACTION_STATE_TOPIC};
use crate::runtime::{Led, Loaded, Partitions, Piece, StateTopic};

pub use batches::BatchId;
pub use counts::TransactionCounts;
pub use metadata::{TransactionView, TransactionViews};
pub use requests::{AddPartitions, AddReply, EndReply, EndTransaction, InitProducerId};
pub use timer::TransactionTimer;

use batches::Batches;
use change::Change;
use config::TransactionConfig;
use counts::LoadTimes;
use metadata::TransactionMetadata;
use outbox::Markers;
use state::TransactionVersion;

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
    shards: Partitions<Transactions, Change>,
    markers: Markers,
    batches: Batches,
    /// Requests that are waiting for the controller to allocate producer ids.
    waiting_for_ids: VecDeque<InitProducerId>,
    load_times: LoadTimes,
    /// The broker's start time. Periodic tasks run at whole intervals after it.
    booted: Timestamp,
}

impl TransactionCoordinator {
    /// Creates a coordinator with no partitions loaded.
    pub fn new(config: &BrokerConfig, now: Timestamp) -> Self {
        let config = TransactionConfig::new(config);
        Self {
            shards: Partitions::new(&TOPIC, config.partitions),
            config,
            markers: Markers::default(),
            batches: Batches::default(),
            waiting_for_ids: VecDeque::new(),
            load_times: LoadTimes::default(),
            booted: now,
        }
    }

    /// Handles an election, a resignation, a high watermark update or the arrival of producer ids.
    pub fn on_event(&mut self, host: &mut dyn Host, ctx: &mut Ctx<'_>, event: &CoordinatorEvent) {
        self.shards.learn_count(host);
        let is_ours = |topic: &StrBytes| topic.as_str() == TRANSACTION_STATE_TOPIC;
        match event {
            CoordinatorEvent::Elected { topic, partition, leader_epoch } if is_ours(topic) => {
                self.elected(host, ctx, *partition, *leader_epoch);
            }
            CoordinatorEvent::Resigned { topic, partition } if is_ours(topic) => {
                self.resigned(host, ctx, *partition);
            }
            CoordinatorEvent::HighWatermark { topic, partition, offset } if is_ours(topic) => {
                self.on_high_watermark(host, ctx, *partition, *offset);
            }
            CoordinatorEvent::ProducerIds { arrived } => self.on_producer_ids(host, ctx, *arrived),
            CoordinatorEvent::Elected { .. }
            | CoordinatorEvent::Resigned { .. }
            | CoordinatorEvent::HighWatermark { .. }
            | CoordinatorEvent::Configured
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
    pub fn drop_connection(&mut self, gone: ConnectionId) {
        self.waiting_for_ids
            .retain(|init| !matches!(init.to, ReplyTo::Client { connection, .. } if connection == gone));
    }

    /// Returns a view of every transactional id that this broker coordinates.
    pub fn views(&self) -> TransactionViews {
        let ids = self.shards.all_serving().flat_map(|led| led.state.iter().map(move |id| (led, id)));
        ids.map(|(led, (id, metadata))| (id.clone(), view(led.log.epoch(), metadata))).collect()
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
    ) -> Result<(i32, Option<&mut TransactionMetadata>), ErrorCode> {
        let Led { log, state } = self.serving(transactional_id)?;
        Ok((log.epoch(), state.get_mut(transactional_id)))
    }

    /// Returns the partition that owns a transactional id, if it is fully loaded.
    fn serving(&mut self, transactional_id: &str) -> Result<&mut Led<Transactions, Change>, ErrorCode> {
        self.shards.serving_mut(self.partition_for(transactional_id))
    }

    /// Handles an election or leader epoch bump for a partition of `__transaction_state`. The log
    /// is reloaded in every epoch (`loadTransactionsForTxnTopicPartition`).
    fn elected(&mut self, host: &mut dyn Host, ctx: &mut Ctx<'_>, partition: i32, epoch: i32) {
        self.resigned(host, ctx, partition);
        self.load_times.begin(partition, ctx.wall.millis());
        let may_load = self.shards.elected(host, ctx, partition, epoch, Transactions::new());
        self.schedule_sweeps(host, ctx);
        if may_load {
            self.load(host, ctx, partition);
        }
    }

    /// Unloads a partition after a leadership change, failing all pending requests with
    /// `NOT_COORDINATOR`.
    fn resigned(&mut self, host: &mut dyn Host, ctx: &mut Ctx<'_>, partition: i32) {
        let Some(Led { mut log, .. }) = self.shards.resigned(host, partition) else { return };
        self.markers.forget_partition(partition);
        self.load_times.forget(partition);
        while let Some(Change { after, .. }) = log.next_abandoned() {
            self.finish(host, ctx, after, Err(ErrorCode::NotCoordinator));
        }
    }

    fn load(&mut self, host: &mut dyn Host, ctx: &mut Ctx<'_>, partition: i32) {
        let replay = |transactions: &mut Transactions, piece: Piece| {
            for (id, transit) in piece.batches.iter().flat_map(records::decode) {
                match transit {
                    Some(transit) => transactions.insert(id, TransactionMetadata::loaded(transit)),
                    None => transactions.remove(&id),
                };
            }
        };
        match self.shards.load(host, ctx, partition, self.config.load_buffer_size, replay) {
            Some(Loaded::Whole) => self.loaded(host, ctx, partition),
            Some(Loaded::Unreadable) => self.resigned(host, ctx, partition),
            Some(Loaded::InPart) | None => {}
        }
    }

    /// Resumes the transactions that the previous coordinator prepared but did not complete, by
    /// sending their markers again.
    fn loaded(&mut self, host: &mut dyn Host, ctx: &mut Ctx<'_>, partition: i32) {
        let Ok(Led { log, state }) = self.shards.serving(partition) else { return };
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
            self.send_markers_of(host, ctx, &id);
        }
    }
}

/// Returns the cluster's `transaction.version` feature level.
pub(crate) fn server_version(host: &dyn Host) -> TransactionVersion {
    TransactionVersion::from_level(host.transaction_version())
}

fn view(coordinator_epoch: i32, metadata: &TransactionMetadata) -> TransactionView {
    TransactionView {
        state: metadata.current.state.name(),
        pending: metadata.pending.map(state::TransactionState::name),
        producer_id: metadata.current.producer_id,
        producer_epoch: metadata.current.producer_epoch,
        partitions: metadata.current.partitions.clone(),
        coordinator_epoch,
        start_ms: metadata.current.start_ms,
        timeout_ms: metadata.current.timeout_ms,
    }
}
