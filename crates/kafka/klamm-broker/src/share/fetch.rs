//! Share fetches: reading and acquiring records, and delaying the response (`DelayedShareFetch`,
//! `ShareFetchUtils`).

use std::time::Duration;

use bytes::Bytes;
use klamm_common::{Ctx, NodeId, Rejection, ReplyTo, ShareEvent, WaitReason};
use klamm_log::{FetchData, FetchIsolation, ReadError};
use klamm_wire::messages::share_fetch_response::{AcquiredRecords, PartitionData};
use klamm_wire::messages::{ResponseKind, ShareFetchResponse};
use klamm_wire::record::batch::{BatchIter, concat_slices};
use klamm_wire::{ErrorCode, RecordBatch, StrBytes};

use super::acquire::{Acquired, Acquisition, OffsetRange, count};
use super::manager::{SharePartitionManager, local_replica, trace_name};
use super::purgatory::{DelayedOperation, Fetched, ShareFetch, WatchKey};
use super::session::TopicPartitionId;
use crate::replication::ReplicaManager;
use crate::replication::partition::fetch::{FetchParams, PartitionFetch};
use crate::replication::partition::fetch_error::ReadFailure;
use crate::replication::purgatory::OpId;

use crate::services::BrokerServices;
use klamm_coordinator::share_coordinator::key::SharePartitionKey;

/// The result of reading one partition.
struct PartitionRead {
    id: TopicPartitionId,
    offset: i64,
    data: Result<FetchedRecords, Rejection>,
}

/// Records read from a log for a share group.
struct FetchedRecords {
    /// The raw bytes. The last batch may be incomplete.
    records: Bytes,
    /// The complete batches in `records`.
    batches: Vec<RecordBatch>,
    /// The batches that belong to aborted transactions.
    aborted: Vec<OffsetRange>,
}

impl SharePartitionManager {
    /// Completes a fetch immediately, or parks it for up to `max_wait_ms`.
    pub(crate) fn start_fetch(
        &mut self,
        replica_manager: &mut ReplicaManager,
        services: &mut BrokerServices,
        ctx: &mut Ctx<'_>,
        mut op: ShareFetch,
        max_wait_ms: i32,
    ) {
        if op.partitions.is_empty() || op.max_records == 0 || op.max_bytes == 0 {
            let failed = failures(&op);
            return self.on_fetch_complete(services, ctx, op.pending, failed);
        }
        let limits = self.config.limits(services.image(), &op.group);
        let mut watches = Vec::new();
        let mut loading = Vec::new();
        for (topic_id, partition) in op.partitions.clone() {
            let key = SharePartitionKey { group: op.group.clone(), topic_id, partition };
            match self.partition(replica_manager, services, ctx, &key) {
                Err(rejection) => {
                    op.failed.insert((topic_id, partition), self.reject(ctx, op.pending, &rejection));
                }
                Ok(cached) => {
                    if !cached.partition.is_active() && cached.loading_for.is_none() {
                        loading.push(key.clone());
                    }
                    if cached.partition.is_active()
                        && !cached.partition.can_acquire(limits)
                        && let Some(connection) = op.connection
                    {
                        let (group, partition) = (op.group.to_string().into(), trace_name(services, &key));
                        ctx.report(connection, WaitReason::ShareLocks { group, partition });
                    }
                    watches.push(WatchKey::Log(topic_id, partition));
                    watches.push(WatchKey::Group(key));
                }
            }
        }
        if op.failed.len() == op.partitions.len() {
            let failed = failures(&op);
            return self.on_fetch_complete(services, ctx, op.pending, failed);
        }
        if let Some(done) = self.try_fetch(replica_manager, services, ctx, &op, max_wait_ms <= 0) {
            return self.on_fetch_complete(services, ctx, op.pending, done);
        }
        let deadline = ctx.now + Duration::from_millis(max_wait_ms.max(0).unsigned_abs().into());
        let connection = op.connection;
        ctx.wait(if loading.is_empty() {
            WaitReason::Records { min_bytes: op.min_bytes }
        } else {
            WaitReason::ShareState
        });
        let id =
            self.pending_count.insert(DelayedOperation::Fetch(op), watches, deadline, ctx.trace.effect());
        if let Some(connection) = connection {
            self.parked.insert(connection, id);
        }
        for key in loading {
            if let Some(cached) = self.partitions.get_mut(&key) {
                cached.loading_for = Some(id);
            }
        }
    }

    /// Responds with `SHARE_SESSION_LIMIT_REACHED` after a delay of `max_wait_ms`.
    pub(crate) fn reject_after_delay(
        &mut self,
        ctx: &mut Ctx<'_>,
        to: ReplyTo,
        rejection: &Rejection,
        max_wait_ms: i32,
    ) {
        ctx.reject(to, rejection);
        ctx.wait(WaitReason::ShareSessions);
        let deadline = ctx.now + Duration::from_millis(max_wait_ms.max(0).unsigned_abs().into());
        self.pending_count.insert(
            DelayedOperation::TooManySessions(to),
            Vec::new(),
            deadline,
            ctx.trace.effect(),
        );
    }

    /// Rechecks a delayed operation. If `force` is set, it has timed out and completes regardless.
    pub(super) fn check(
        &mut self,
        replica_manager: &mut ReplicaManager,
        services: &mut BrokerServices,
        ctx: &mut Ctx<'_>,
        id: OpId,
        force: bool,
    ) {
        match self.pending_count.check_out(id) {
            None => {}
            Some(DelayedOperation::TooManySessions(to)) => {
                if !force {
                    return self.pending_count.check_in(id, DelayedOperation::TooManySessions(to));
                }
                self.pending_count.take(id);
                let code = ErrorCode::ShareSessionLimitReached.code();
                ctx.reply(to, ResponseKind::ShareFetch(ShareFetchResponse::default().with_error_code(code)));
            }
            Some(DelayedOperation::Fetch(op)) => {
                match self.try_fetch(replica_manager, services, ctx, &op, force) {
                    None => self.pending_count.check_in(id, DelayedOperation::Fetch(op)),
                    Some(done) => {
                        self.pending_count.take(id);
                        if let Some(connection) = op.connection {
                            self.parked.remove(&connection);
                        }
                        self.on_fetch_complete(services, ctx, op.pending, done);
                    }
                }
            }
        }
    }

    /// Completes all delayed operations that have timed out.
    pub(crate) fn expire(
        &mut self,
        replica_manager: &mut ReplicaManager,
        services: &mut BrokerServices,
        ctx: &mut Ctx<'_>,
    ) {
        while let Some((id, cause)) = self.pending_count.first_due(ctx.now) {
            ctx.set_cause(cause);
            self.check(replica_manager, services, ctx, id, true);
        }
    }

    /// Returns the earliest deadline of any delayed operation.
    pub(crate) fn next_deadline(&self) -> Option<klamm_common::Timestamp> {
        self.pending_count.next_deadline()
    }

    fn try_fetch(
        &mut self,
        replica_manager: &mut ReplicaManager,
        services: &mut BrokerServices,
        ctx: &mut Ctx<'_>,
        op: &ShareFetch,
        force: bool,
    ) -> Option<Vec<Fetched>> {
        let limits = self.config.limits(services.image(), &op.group);
        let mut readable = Vec::new();
        for id in op.partitions.iter().filter(|id| !op.failed.contains_key(id)) {
            let key = SharePartitionKey { group: op.group.clone(), topic_id: id.0, partition: id.1 };
            let Some(cached) = self.partitions.get_mut(&key).filter(|cached| cached.partition.is_active())
            else {
                continue;
            };
            if cached.partition.can_acquire(limits) {
                readable.push((*id, cached.partition.next_fetch_offset()));
            }
        }
        if readable.is_empty() {
            return force.then(|| failures(op));
        }
        let bytes_per_partition = usize::try_from(op.max_bytes).unwrap_or(0) / readable.len();
        let mut remaining_bytes = usize::try_from(op.max_bytes).unwrap_or(0);
        let (mut reads, mut size, mut has_error) = (Vec::new(), 0, false);
        for (id, offset) in readable {
            let data = read_for_share_group(
                replica_manager,
                services,
                ctx,
                (id, offset),
                op.isolation,
                bytes_per_partition.min(remaining_bytes),
                size == 0,
            );
            match &data {
                Ok(fetched) => {
                    size += fetched.records.len();
                    remaining_bytes = remaining_bytes.saturating_sub(fetched.records.len());
                }
                Err(_) => has_error = true,
            }
            reads.push(PartitionRead { id, offset, data });
        }
        if !(force || has_error || size >= usize::try_from(op.min_bytes).unwrap_or(0)) {
            return None;
        }
        let mut remaining_records = i64::from(op.max_records);
        let mut done = failures(op);
        for read in reads {
            done.push(self.acquire_read(replica_manager, services, ctx, op, read, &mut remaining_records));
        }
        Some(done)
    }

    /// Acquires the records read from one partition for the member, and builds the partition's
    /// result.
    fn acquire_read(
        &mut self,
        replica_manager: &mut ReplicaManager,
        services: &mut BrokerServices,
        ctx: &mut Ctx<'_>,
        op: &ShareFetch,
        read: PartitionRead,
        remaining_records: &mut i64,
    ) -> Fetched {
        let PartitionRead { id, offset, data } = read;
        let entry = PartitionData::default().with_partition_index(id.1).with_records(Some(Bytes::new()));
        let key = SharePartitionKey { group: op.group.clone(), topic_id: id.0, partition: id.1 };
        let fetched = match data {
            Ok(fetched) => fetched,
            Err(rejection) if rejection.code == ErrorCode::OffsetOutOfRange => {
                let start = replica_manager
                    .replicas
                    .slot_by_id(id.0, id.1)
                    .and_then(|slot| replica_manager.replicas.get(slot));
                let start = start.map_or(0, |partition| partition.log.log_start_offset());
                if let Some(cached) = self.partitions.get_mut(&key) {
                    cached.partition.advance_start_offset(start);
                }
                return (id.0, entry);
            }
            Err(rejection) => {
                return (id.0, entry.with_error_code(self.reject(ctx, op.pending, &rejection).code()));
            }
        };
        let log: Vec<OffsetRange> = fetched
            .batches
            .iter()
            .map(|batch| (batch.header.base_offset, batch.header.last_offset()))
            .collect();
        let limits = self.config.limits(services.image(), &op.group);
        let Some(cached) = self.partitions.get_mut(&key) else { return (id.0, entry) };
        let acquisition = Acquisition {
            member: &op.member,
            batch_size: op.batch_size,
            max_records: i32::try_from(*remaining_records).unwrap_or(i32::MAX),
            strict: op.strict,
            fetch_offset: offset,
            log: &log,
            aborted: &fetched.aborted,
        };
        let acquired = cached.partition.acquire(&acquisition, limits, ctx.now);
        if acquired.is_empty() {
            return (id.0, entry);
        }
        *remaining_records -= count(&acquired);
        self.schedule_lock_expiry(&key);
        trace_acquired(services, ctx, &key, &op.member, &acquired);
        let ranges = acquired.iter().map(|acquired| {
            AcquiredRecords::default()
                .with_first_offset(acquired.first)
                .with_last_offset(acquired.last)
                .with_delivery_count(acquired.deliveries)
        });
        (id.0, entry.with_records(Some(fetched.slice(&acquired))).with_acquired_records(ranges.collect()))
    }
}

/// Builds the results of the partitions that cannot be read: an error code without a message
/// (`KafkaApis.getResponsePartitionData`).
fn failures(op: &ShareFetch) -> Vec<Fetched> {
    let failed = op.failed.iter().map(|((topic, partition), error)| {
        let entry = PartitionData::default()
            .with_partition_index(*partition)
            .with_error_code(error.code())
            .with_records(Some(Bytes::new()));
        (*topic, entry)
    });
    op.rejected.iter().cloned().chain(failed).collect()
}

impl FetchedRecords {
    /// Returns the batches that contain acquired records. If there is only one complete batch, any
    /// incomplete one after it is included too (`ShareFetchUtils.maybeSliceFetchRecords`).
    fn slice(&self, acquired: &[Acquired]) -> Bytes {
        if self.batches.len() == 1 {
            return self.records.clone();
        }
        let first = acquired.first().map_or(i64::MAX, |a| a.first);
        let last = acquired.last().map_or(i64::MIN, |a| a.last);
        let size = |batches: &[RecordBatch]| batches.iter().map(RecordBatch::size).sum::<usize>();
        let from = self.batches.partition_point(|batch| batch.header.last_offset() < first);
        let to = self.batches.partition_point(|batch| batch.header.base_offset <= last).max(from);
        let start = size(&self.batches[..from]);
        self.records.slice(start..start + size(&self.batches[from..to]))
    }
}

fn trace_acquired(
    services: &BrokerServices,
    ctx: &mut Ctx<'_>,
    key: &SharePartitionKey,
    member: &StrBytes,
    acquired: &[Acquired],
) {
    if !ctx.tracing() {
        return;
    }
    for run in acquired {
        ctx.trace(ShareEvent::ShareRecordsAcquired {
            group: key.group.clone(),
            member: member.clone(),
            partition: trace_name(services, key),
            first: run.first,
            last: run.last,
            deliveries: run.deliveries,
        });
    }
}

/// Reads a partition for a share group.
fn read_for_share_group(
    replica_manager: &mut ReplicaManager,
    services: &mut BrokerServices,
    ctx: &mut Ctx<'_>,
    (id, offset): (TopicPartitionId, i64),
    isolation: FetchIsolation,
    max_bytes: usize,
    min_one_batch: bool,
) -> Result<FetchedRecords, Rejection> {
    let partition = local_replica(replica_manager, services, id)?;
    let params = FetchParams {
        replica: NodeId(-1),
        replica_epoch: -1,
        only_leader: true,
        isolation,
        min_bytes: 0,
        max_bytes: i32::MAX,
    };
    let fetch = PartitionFetch {
        fetch_offset: offset,
        log_start_offset: -1,
        max_bytes: i32::try_from(max_bytes).unwrap_or(i32::MAX),
        current_leader_epoch: None,
        last_fetched_epoch: None,
    };
    let dir = partition.dir;
    let data = match partition.read(&*services.storage.disk, &params, &fetch, max_bytes, min_one_batch) {
        Ok(info) => info.data,
        Err(failure) => {
            let rejection = failure.rejection(partition);
            if let ReadFailure::Log(ReadError::Log(error)) = &failure {
                replica_manager.on_log_failure(services, ctx, dir, error);
            }
            return Err(rejection);
        }
    };
    let records = concat_slices(&data.records);
    let batches = BatchIter::new(records.clone()).collect::<Result<Vec<_>, _>>().map_err(|error| {
        let reason =
            format!("the records of {} from offset {offset} are invalid: {}", partition.name, error.message);
        Rejection::new(error.code, reason)
    })?;
    let aborted = aborted_batches(&batches, &data);
    Ok(FetchedRecords { records, batches, aborted })
}

/// The batches that belong to aborted transactions (`fetchAbortedTransactionRecordBatches`).
fn aborted_batches(batches: &[RecordBatch], data: &FetchData) -> Vec<OffsetRange> {
    let is_aborted = |batch: &&RecordBatch| {
        let header = &batch.header;
        header.is_transactional()
            && !header.is_control()
            && data.aborted_transactions.iter().any(|txn| {
                txn.producer_id == header.producer_id
                    && txn.first_offset <= header.last_offset()
                    && header.base_offset <= txn.last_offset
            })
    };
    let aborted = batches.iter().filter(is_aborted);
    aborted.map(|batch| (batch.header.base_offset, batch.header.last_offset())).collect()
}
