//! Becoming the active controller and giving up that role (`QuorumController.claim`, `renounce`),
//! and applying committed records as a standby.

use klamm_common::config::BrokerConfig;
use klamm_common::trace::cause::MetadataCause;
use klamm_common::{Blocker, Ctx, NodeId, Rejection, TraceKind};
use klamm_log::LogError;
use klamm_metadata::record::AbortTransactionRecord;
use klamm_metadata::{MetadataPublisher, MetadataRecord};
use klamm_wire::api::api_of;
use klamm_wire::record::batch::{BatchIter, concat_slices};
use klamm_wire::{ErrorCode, Request, StrBytes};

use crate::controller::{Controller, DeferredResponse};

use crate::state::ClusterState;
use crate::{feature_control, replication_control};

/// Returns the `NOT_CONTROLLER` error of a controller that is not, or no longer, active
/// (`ControllerExceptions.newWrongControllerException`).
pub(crate) fn not_controller_error(request: &Request, leader: Option<NodeId>) -> Rejection {
    let message = match leader {
        Some(leader) => format!("The active controller appears to be node {leader}."),
        None => "No controller appears to be active.".to_owned(),
    };
    Rejection::from_message(ErrorCode::NotController, message)
        .blocked_by(Blocker::Controller(api_of(request).key))
}

impl Controller {
    /// Becomes the active controller for the epoch. Starts a full session for every unfenced
    /// broker, aborts a transaction that the previous controller left open, and writes the
    /// bootstrap records of a new cluster. A cluster that is restarted as an older release has its
    /// features downgraded to match.
    pub(crate) fn claim(&mut self, ctx: &mut Ctx<'_>) -> Result<(), LogError> {
        self.active_epoch = Some(self.raft.epoch());
        ctx.trace(TraceKind::ControllerElected { epoch: self.raft.epoch() });
        self.state.activate(ctx.now, ctx.trace.effect());
        let mut records = Vec::new();
        if self.state.abort_open_transaction() {
            let reason = Some(StrBytes::from_static_str("Controller failover"));
            records.push(MetadataRecord::AbortTransaction(AbortTransactionRecord { reason }));
        }
        if self.state.image.features.iter().len() == 0 {
            records.extend(feature_control::bootstrap_records(
                &self.settings.bootstrap_features,
                &self.state.config,
            ));
        } else {
            records.extend(feature_control::downgrade_to_release(
                &self.state.image.features,
                self.settings.kafka_version,
            ));
        }
        self.write(ctx, &records, MetadataCause::Other).map_err(crate::raft::storage_error)?;
        self.fence_stopped_brokers(ctx)?;
        if !self.state.leader_removals.is_empty() {
            let records = replication_control::apply_leader_removals(&self.state);
            self.write(ctx, &records, MetadataCause::LeaderRemoval).map_err(crate::raft::storage_error)?;
        }
        self.start_timers(ctx.now);
        Ok(())
    }

    /// Fences the brokers that are known to have stopped, highest id first. The lowest id stays in
    /// the ISR longest, so partitions remain available if the cluster restarts with fewer brokers.
    fn fence_stopped_brokers(&mut self, ctx: &mut Ctx<'_>) -> Result<(), LogError> {
        let stopped_before_offset = self.settings.stopped_before_offset;
        let brokers = self.state.image.cluster.brokers();
        let stopped = brokers.filter(|broker| !broker.fenced && broker.epoch < stopped_before_offset);
        let stopped: Vec<_> = stopped.map(|broker| (broker.id, broker.epoch)).collect();
        for (id, epoch) in stopped.into_iter().rev() {
            self.state.heartbeats.end_session(id, epoch);
            let mut records = Vec::new();
            replication_control::broker_fenced(&self.state, id, &mut records);
            self.state.heartbeats.fence(id);
            self.write(ctx, &records, MetadataCause::ClusterRestarted).map_err(crate::raft::storage_error)?;
        }
        Ok(())
    }

    /// Stops being the active controller: fails the requests with deferred responses, and reverts
    /// uncommitted records.
    pub(crate) fn renounce(&mut self, ctx: &mut Ctx<'_>) -> Result<(), LogError> {
        let Some(epoch) = self.active_epoch.take() else { return Ok(()) };
        let deferred = std::mem::take(&mut self.deferred).into_values().flatten();
        for DeferredResponse { to, request, .. } in deferred {
            let Some((rc, request)) = request else {
                ctx.close(to);
                continue;
            };
            let rejection = not_controller_error(&request, None)
                .in_context("the controller lost its leadership before the request was committed");
            ctx.reply_with_error(&rc, &request, &rejection);
        }
        self.timers.clear();
        self.raft.metrics.resign();
        let (from, committed) = (self.applied, self.raft.high_watermark());
        if from > committed {
            self.reset_state()?;
            self.apply_committed(ctx)?;
        }
        ctx.trace(TraceKind::ControllerDeposed { epoch, reverted_to: self.applied, from });
        Ok(())
    }

    /// Clears the state, so that it can be rebuilt from the committed records.
    fn reset_state(&mut self) -> Result<(), LogError> {
        let config = BrokerConfig::for_release(self.settings.kafka_version, self.settings.config.clone())
            .map_err(|error| LogError::Invalid(error.to_string()))?;
        let (node, cluster_id) = (self.settings.node, self.settings.cluster_id.clone());
        let mut elections = std::mem::take(&mut self.state.elections);
        elections.revert(self.raft.high_watermark());
        let leader_removals = std::mem::take(&mut self.state.leader_removals);
        self.state = ClusterState::new(node, cluster_id, config, self.settings.legacy);
        self.state.elections = elections;
        self.state.leader_removals = leader_removals;
        self.applied = 0;
        Ok(())
    }

    /// Applies the committed records that are not yet in the state.
    pub(crate) fn apply_committed(&mut self, ctx: &Ctx<'_>) -> Result<(), LogError> {
        let committed = self.raft.high_watermark();
        if self.applied >= committed {
            return Ok(());
        }
        if self.applied < self.raft.log_start_offset() || self.applied == 0 {
            self.load_snapshot(ctx)?;
        }
        while self.applied < committed {
            let before = self.applied;
            for batch in BatchIter::new(concat_slices(&self.raft.read_committed(before)?)) {
                let batch = batch.map_err(|error| self.raft.corrupt(&error))?;
                if batch.header.next_offset() > committed {
                    break;
                }
                if batch.header.last_offset() >= self.applied {
                    self.state.replay_batch(&batch).map_err(|error| self.raft.corrupt(&error))?;
                    self.snapshots.count_records(batch.size() as u64, batch.header.max_timestamp);
                    self.applied = batch.header.next_offset();
                }
            }
            if self.applied == before {
                return Err(self.raft.corrupt(&"reading committed records returned no data"));
            }
        }
        Ok(())
    }

    /// Applies the batches that the Raft layer appended after the active controller's last records,
    /// such as voter sets.
    pub(crate) fn apply_raft_batches(&mut self) -> Result<(), LogError> {
        while self.applied < self.raft.next_offset() {
            for batch in BatchIter::new(concat_slices(&self.raft.read_all(self.applied)?)) {
                let batch = batch.map_err(|error| self.raft.corrupt(&error))?;
                self.state.replay_batch(&batch).map_err(|error| self.raft.corrupt(&error))?;
                self.applied = batch.header.next_offset();
            }
        }
        Ok(())
    }

    /// Rebuilds the state from the latest snapshot, if there is one.
    fn load_snapshot(&mut self, ctx: &Ctx<'_>) -> Result<(), LogError> {
        let Some(id) = self.raft.latest_snapshot() else { return Ok(()) };
        if id.end_offset > self.raft.high_watermark() {
            return Ok(());
        }
        let Some(contents) = self.raft.read_snapshot(id)? else { return Ok(()) };
        let mut publisher = MetadataPublisher::new();
        publisher.load_snapshot(&contents, id).map_err(|error| self.raft.corrupt(&error))?;
        self.reset_state()?;
        self.state.load(publisher);
        self.applied = id.end_offset;
        self.snapshots.reset(ctx.now);
        Ok(())
    }

    /// Writes a snapshot of the committed state if enough bytes or time have accumulated since the
    /// last one.
    pub(crate) fn maybe_take_snapshot(&mut self, ctx: &mut Ctx<'_>) -> Result<(), LogError> {
        if self.snapshots.is_due(ctx.now)
            && self.applied == self.raft.high_watermark()
            && self.state.has_no_open_transaction()
        {
            let timestamp = self.snapshots.last_record_ms();
            self.snapshots.reset(ctx.now);
            self.raft.take_snapshot(ctx, &self.state.image, timestamp)?;
        }
        Ok(())
    }
}
