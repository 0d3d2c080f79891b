//! Appends to partitions that this broker leads, and waits for replication
//! (`ReplicaManager.appendRecords`).

use std::time::Duration;

use klamm_common::{Ctx, Rejection, TopicPartition, WaitReason};
use klamm_coordinator::host::InternalAppend;
use klamm_log::{AppendOptions, LogAppendInfo, ReadError, VerificationGuard};
use klamm_wire::RecordBatch;
use klamm_wire::messages::ResponseKind;
use klamm_wire::record::inspect::{BatchFacts, InspectedBatch};

use super::ReplicaManager;
use super::partition::append::AppendFailure;
use super::partition::{Changes, LeaderEnv, Partition, Slot};
use super::purgatory::produce::{DelayedProduce, ProduceCompletion};
use super::rejections::{MissingReplica, replica_removed};
use crate::services::BrokerServices;

impl ReplicaManager {
    /// Returns the slot of a partition's local replica (`getPartitionOrError`).
    pub(crate) fn find_replica(
        &self,
        services: &BrokerServices,
        name: &TopicPartition,
    ) -> Result<Slot, MissingReplica> {
        match self.replicas.slot_by_name(name) {
            Some(slot) => Ok(slot),
            None if self.replicas.offline.contains_key(name) => Err(MissingReplica::Offline),
            None if services.metadata().has_partition(name) => Err(MissingReplica::NotHosted),
            None => Err(MissingReplica::UnknownPartition),
        }
    }

    /// Returns the slot of a partition's local replica, or the error that Kafka returns if there is
    /// none (`getPartitionOrException`).
    pub(crate) fn local_partition(
        &self,
        services: &BrokerServices,
        name: &TopicPartition,
    ) -> Result<Slot, Rejection> {
        self.find_replica(services, name).map_err(|missing| missing.rejection(services.metadata(), name))
    }

    /// Returns a partition's local replica, or the error that Kafka returns if there is none.
    pub(crate) fn replica(
        &self,
        services: &BrokerServices,
        name: &TopicPartition,
    ) -> Result<&Partition, Rejection> {
        let slot = self.local_partition(services, name)?;
        self.replicas.get(slot).ok_or_else(replica_removed)
    }

    /// Counts an append that was rejected with an expected error before it reached the log.
    pub(crate) fn record_rejected_produce(&mut self, slot: Option<Slot>) {
        self.replicas.metrics_mut(slot).produce_requests += 1;
    }

    /// Appends to a partition that this broker leads.
    pub(crate) fn append(
        &mut self,
        services: &mut BrokerServices,
        ctx: &mut Ctx<'_>,
        slot: Slot,
        batches: &[InspectedBatch],
        append_as: impl Into<AppendOptions>,
        acks_all: bool,
    ) -> Result<LogAppendInfo, AppendFailure> {
        let env = LeaderEnv::new(&services.config, &services.controller_link, ctx);
        let partition = self.replicas.get_mut(slot).ok_or_else(replica_removed)?;
        let dir = partition.dir;
        let bytes = batches.iter().map(|batch| batch.batch.size()).sum();
        let result = partition.append_as_leader(
            &mut *services.storage.disk,
            batches,
            append_as.into(),
            acks_all,
            &self.sessions,
            env,
        );
        let appended = result.as_ref().map(|info| info.last_offset - info.first_offset + 1);
        partition.metrics.record_append(bytes, appended.map_err(|failure| failure.rejection.code));
        self.replicas.enqueue_if_changed(slot);
        if let Err(AppendFailure { storage: Some(error), .. }) = &result {
            self.on_log_failure(services, ctx, dir, error);
        }
        result
    }

    /// Appends a coordinator's records to a partition that this broker leads, with acks=all checks
    /// but without waiting (Kafka's `CoordinatorPartitionWriter`). `batch` has base offset 0; the
    /// log assigns the offset and leader epoch. The commit is reported later as
    /// `CoordinatorEvent::HighWatermark`.
    ///
    /// Errors include `NOT_LEADER_OR_FOLLOWER`, `NOT_ENOUGH_REPLICAS`, `MESSAGE_TOO_LARGE`,
    /// `RECORD_LIST_TOO_LARGE` and `KAFKA_STORAGE_ERROR`.
    pub(crate) fn append_internal(
        &mut self,
        services: &mut BrokerServices,
        ctx: &mut Ctx<'_>,
        partition: &TopicPartition,
        batch: RecordBatch,
        append_as: AppendOptions,
    ) -> Result<InternalAppend, Rejection> {
        let slot = self.local_partition(services, partition)?;
        // This broker built the batch, so it does not need to be inspected.
        let facts = BatchFacts {
            max_timestamp: batch.header.max_timestamp,
            min_timestamp: batch.header.base_timestamp,
            ..BatchFacts::default()
        };
        let batches = [InspectedBatch { batch, facts, recoded: None }];
        let info = self
            .append(services, ctx, slot, &batches, append_as, true)
            .map_err(|failure| failure.rejection)?;
        Ok(InternalAppend { base_offset: info.first_offset, next_offset: info.last_offset + 1 })
    }

    /// Delays an acks=all append until the high watermarks of its partitions have passed its
    /// records, then completes it.
    pub(crate) fn await_replication(
        &mut self,
        services: &mut BrokerServices,
        ctx: &mut Ctx<'_>,
        mut op: DelayedProduce,
    ) {
        // With a single replica, the high watermark has already advanced.
        for slot in op.pending.iter().map(|pending| pending.slot).collect::<Vec<_>>() {
            let Some(partition) = self.replicas.get(slot) else { continue };
            let outcome = partition.check_replicated();
            if op.complete_partition(ctx, slot, partition.log.high_watermark(), &outcome) {
                return self.complete_produce(services, ctx, op);
            }
        }
        if let Some(pending) = op.pending.first()
            && let Some(partition) = self.replicas.get(pending.slot)
        {
            ctx.wait(WaitReason::Replication {
                partition: partition.name.clone(),
                offset: pending.required_offset,
            });
        }
        let deadline = ctx.now + Duration::from_millis(op.timeout_ms.into());
        let keys = op.pending.iter().map(|pending| (pending.slot, pending.required_offset)).collect();
        self.produce_purgatory.insert(op, keys, deadline, ctx.trace.effect());
    }

    /// Sends the Produce response, or records the outcome of transaction markers.
    pub(crate) fn complete_produce(
        &mut self,
        services: &mut BrokerServices,
        ctx: &mut Ctx<'_>,
        op: DelayedProduce,
    ) {
        let reply_to = op.reply_to;
        match op.completion {
            ProduceCompletion::Produce { mut response, charge } => {
                if let Some(charge) = charge {
                    response.throttle_time_ms = services.quotas.clients.record_produce(
                        &services.controller_link.metadata.image().client_quotas,
                        ctx,
                        reply_to,
                        &charge,
                    );
                }
                ctx.reply(reply_to, ResponseKind::Produce(response));
            }
            ProduceCompletion::Markers { id, outcomes } => self.markers.on_written(ctx, id, outcomes),
        }
    }

    /// Starts verifying a transaction's first records in a partition. Returns `None` if the
    /// transaction is already ongoing there. `bumps_epoch` is set if the producer epoch is bumped
    /// for every transaction.
    pub(crate) fn start_verification(
        &mut self,
        services: &BrokerServices,
        ctx: &Ctx<'_>,
        topic_partition: &TopicPartition,
        (producer_id, epoch): (i64, i16),
        sequence: i32,
        bumps_epoch: bool,
    ) -> Result<Option<VerificationGuard>, Rejection> {
        let slot = self.local_partition(services, topic_partition)?;
        let partition = self.replicas.get_mut(slot).ok_or_else(replica_removed)?;
        partition.check_leader()?;
        let now_ms = ctx.wall.millis();
        let guard = partition.log.start_verification(producer_id, sequence, epoch, bumps_epoch, now_ms);
        guard.map_err(|error| AppendFailure::from_log(topic_partition, producer_id, error).rejection)
    }

    /// Advances the log start offset of a partition that this broker leads to `offset`, capped at
    /// the high watermark.
    pub(crate) fn delete_below(
        &mut self,
        services: &mut BrokerServices,
        ctx: &mut Ctx<'_>,
        partition: &TopicPartition,
        offset: i64,
    ) {
        let Ok(slot) = self.local_partition(services, partition) else { return };
        let Some(partition) = self.replicas.get_mut(slot).filter(|partition| partition.is_leader()) else {
            return;
        };
        let offset = offset.min(partition.log.high_watermark());
        let dir = partition.dir;
        match partition.log.maybe_increment_log_start_offset(&mut *services.storage.disk, offset) {
            Ok(true) => {
                partition.changes.add(Changes::LOG_START);
                self.replicas.enqueue_if_changed(slot);
            }
            Err(ReadError::Log(error)) => self.on_log_failure(services, ctx, dir, &error),
            Ok(false) | Err(_) => {}
        }
    }
}
