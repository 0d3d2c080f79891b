//! Share fetches: reading and acquiring records, and delaying the response (`DelayedShareFetch`,
//! `ShareFetchUtils`).

use std::time::Duration;

use bytes::Bytes;
use klamm_log::{FetchData, FetchIsolation};
use klamm_node::{Ctx, NodeId, ReplyTo, ShareEvent};
use klamm_wire::messages::share_fetch_response::{AcquiredRecords, PartitionData};
use klamm_wire::messages::{ResponseKind, ShareFetchResponse};
use klamm_wire::record::batch::BatchIter;
use klamm_wire::{ErrorCode, RecordBatch, StrBytes};

use super::acquire::{Acquired, Acquisition, Span, count};
use super::manager::{SharePartitionManager, trace_name};
use super::session::TopicPartitionId;
use super::waiting::{Fetched, ShareFetch, Wait, Watch};
use crate::base::Base;
use crate::replication::Replication;
use crate::replication::partition::fetch::{FetchParams, PartitionFetch, ReadFailure};
use crate::replication::purgatory::OpId;
use crate::replication::reading::join;
use klamm_coordinator::share_coordinator::key::SharePartitionKey;

/// The result of reading one partition.
struct Read {
    id: TopicPartitionId,
    offset: i64,
    data: Result<Shared, ErrorCode>,
}

/// Records read from a log for a share group.
struct Shared {
    /// The raw bytes. The last batch may be incomplete.
    records: Bytes,
    /// The complete batches in `records`.
    batches: Vec<RecordBatch>,
    /// The batches that belong to aborted transactions.
    aborted: Vec<Span>,
}

impl SharePartitionManager {
    /// Completes a fetch immediately, or parks it for up to `max_wait_ms`.
    pub(crate) fn start_fetch(
        &mut self,
        replication: &mut Replication,
        base: &mut Base,
        ctx: &mut Ctx<'_>,
        mut op: ShareFetch,
        max_wait_ms: i32,
    ) {
        if op.partitions.is_empty() || op.max_records == 0 || op.max_bytes == 0 {
            let failed = failures(&op);
            return self.fetched(base, ctx, op.pending, failed);
        }
        let mut watches = Vec::new();
        let mut loading = Vec::new();
        for (topic_id, partition) in op.partitions.clone() {
            let key = SharePartitionKey { group: op.group.clone(), topic_id, partition };
            match self.partition(replication, base, ctx, &key) {
                Err(error) => drop(op.failed.insert((topic_id, partition), error)),
                Ok(held) => {
                    if !held.partition.is_active() && held.loading_for.is_none() {
                        loading.push(key.clone());
                    }
                    watches.push(Watch::Log(topic_id, partition));
                    watches.push(Watch::Group(key));
                }
            }
        }
        if op.failed.len() == op.partitions.len() {
            let failed = failures(&op);
            return self.fetched(base, ctx, op.pending, failed);
        }
        if let Some(done) = self.try_fetch(replication, base, ctx, &op, max_wait_ms <= 0) {
            return self.fetched(base, ctx, op.pending, done);
        }
        let deadline = ctx.now + Duration::from_millis(max_wait_ms.max(0).unsigned_abs().into());
        let connection = op.connection;
        let id = self.waiting.insert(Wait::Fetch(op), watches, deadline, ctx.trace.effect());
        if let Some(connection) = connection {
            self.parked.insert(connection, id);
        }
        for key in loading {
            if let Some(held) = self.partitions.get_mut(&key) {
                held.loading_for = Some(id);
            }
        }
    }

    /// Responds with `SHARE_SESSION_LIMIT_REACHED` after a delay of `max_wait_ms`.
    pub(crate) fn refuse_late(&mut self, ctx: &Ctx<'_>, to: ReplyTo, max_wait_ms: i32) {
        let deadline = ctx.now + Duration::from_millis(max_wait_ms.max(0).unsigned_abs().into());
        self.waiting.insert(Wait::TooManySessions(to), Vec::new(), deadline, ctx.trace.effect());
    }

    /// Rechecks a delayed operation. If `force` is set, it has timed out and completes regardless.
    pub(super) fn check(
        &mut self,
        replication: &mut Replication,
        base: &mut Base,
        ctx: &mut Ctx<'_>,
        id: OpId,
        force: bool,
    ) {
        match self.waiting.lend(id) {
            None => {}
            Some(Wait::TooManySessions(to)) => {
                if !force {
                    return self.waiting.give_back(id, Wait::TooManySessions(to));
                }
                self.waiting.take(id);
                let code = ErrorCode::ShareSessionLimitReached.code();
                ctx.reply(to, ResponseKind::ShareFetch(ShareFetchResponse::default().with_error_code(code)));
            }
            Some(Wait::Fetch(op)) => match self.try_fetch(replication, base, ctx, &op, force) {
                None => self.waiting.give_back(id, Wait::Fetch(op)),
                Some(done) => {
                    self.waiting.take(id);
                    if let Some(connection) = op.connection {
                        self.parked.remove(&connection);
                    }
                    self.fetched(base, ctx, op.pending, done);
                }
            },
        }
    }

    /// Completes all delayed operations that have timed out.
    pub(crate) fn expire(&mut self, replication: &mut Replication, base: &mut Base, ctx: &mut Ctx<'_>) {
        while let Some((id, cause)) = self.waiting.first_due(ctx.now) {
            ctx.follow(cause);
            self.check(replication, base, ctx, id, true);
        }
    }

    /// Returns the earliest deadline of any delayed operation.
    pub(crate) fn next_deadline(&self) -> Option<klamm_node::Timestamp> {
        self.waiting.next_deadline()
    }

    fn try_fetch(
        &mut self,
        replication: &mut Replication,
        base: &mut Base,
        ctx: &mut Ctx<'_>,
        op: &ShareFetch,
        force: bool,
    ) -> Option<Vec<Fetched>> {
        let limits = self.config.limits(base.image(), &op.group);
        let mut readable = Vec::new();
        for id in op.partitions.iter().filter(|id| !op.failed.contains_key(id)) {
            let key = SharePartitionKey { group: op.group.clone(), topic_id: id.0, partition: id.1 };
            let Some(held) = self.partitions.get_mut(&key).filter(|held| held.partition.is_active()) else {
                continue;
            };
            if held.partition.can_acquire(limits) {
                readable.push((*id, held.partition.next_fetch_offset()));
            }
        }
        if readable.is_empty() {
            return force.then(|| failures(op));
        }
        let each = usize::try_from(op.max_bytes).unwrap_or(0) / readable.len();
        let mut left = usize::try_from(op.max_bytes).unwrap_or(0);
        let (mut reads, mut size, mut wrong) = (Vec::new(), 0, false);
        for (id, offset) in readable {
            let data =
                read_shared(replication, base, ctx, (id, offset), op.isolation, each.min(left), size == 0);
            match &data {
                Ok(shared) => {
                    size += shared.records.len();
                    left = left.saturating_sub(shared.records.len());
                }
                Err(_) => wrong = true,
            }
            reads.push(Read { id, offset, data });
        }
        if !(force || wrong || size >= usize::try_from(op.min_bytes).unwrap_or(0)) {
            return None;
        }
        let mut wanted = i64::from(op.max_records);
        let mut done = failures(op);
        for read in reads {
            done.push(self.take(replication, base, ctx, op, read, &mut wanted));
        }
        Some(done)
    }

    /// Acquires the records read from one partition for the member, and builds the partition's
    /// result.
    fn take(
        &mut self,
        replication: &mut Replication,
        base: &mut Base,
        ctx: &mut Ctx<'_>,
        op: &ShareFetch,
        read: Read,
        wanted: &mut i64,
    ) -> Fetched {
        let Read { id, offset, data } = read;
        let answer = PartitionData::default().with_partition_index(id.1).with_records(Some(Bytes::new()));
        let key = SharePartitionKey { group: op.group.clone(), topic_id: id.0, partition: id.1 };
        let shared = match data {
            Ok(shared) => shared,
            Err(ErrorCode::OffsetOutOfRange) => {
                let start = replication
                    .replicas
                    .slot_by_id(id.0, id.1)
                    .and_then(|slot| replication.replicas.get(slot));
                let start = start.map_or(0, |partition| partition.log.log_start_offset());
                if let Some(held) = self.partitions.get_mut(&key) {
                    held.partition.move_start(start);
                }
                return (id.0, answer);
            }
            Err(error) => return (id.0, answer.with_error_code(error.code())),
        };
        let log: Vec<Span> = shared
            .batches
            .iter()
            .map(|batch| (batch.header.base_offset, batch.header.last_offset()))
            .collect();
        let limits = self.config.limits(base.image(), &op.group);
        let Some(held) = self.partitions.get_mut(&key) else { return (id.0, answer) };
        let acquisition = Acquisition {
            member: &op.member,
            batch_size: op.batch_size,
            max_records: i32::try_from(*wanted).unwrap_or(i32::MAX),
            strict: op.strict,
            fetch_offset: offset,
            log: &log,
            aborted: &shared.aborted,
        };
        let acquired = held.partition.acquire(&acquisition, limits, ctx.now);
        if acquired.is_empty() {
            return (id.0, answer);
        }
        *wanted -= count(&acquired);
        self.watch_locks(&key);
        trace_acquired(base, ctx, &key, &op.member, &acquired);
        let told = acquired.iter().map(|acquired| {
            AcquiredRecords::default()
                .with_first_offset(acquired.first)
                .with_last_offset(acquired.last)
                .with_delivery_count(acquired.deliveries)
        });
        (id.0, answer.with_records(Some(shared.slice(&acquired))).with_acquired_records(told.collect()))
    }
}

/// Builds the results of the partitions that cannot be read: an error code without a message
/// (`KafkaApis.getResponsePartitionData`).
fn failures(op: &ShareFetch) -> Vec<Fetched> {
    let failed = op.failed.iter().map(|((topic, partition), error)| {
        let answer = PartitionData::default()
            .with_partition_index(*partition)
            .with_error_code(error.code())
            .with_records(Some(Bytes::new()));
        (*topic, answer)
    });
    op.refused.iter().cloned().chain(failed).collect()
}

impl Shared {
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
    base: &Base,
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
            partition: trace_name(base, key),
            first: run.first,
            last: run.last,
            deliveries: run.deliveries,
        });
    }
}

/// Reads a partition for a share group.
fn read_shared(
    replication: &mut Replication,
    base: &mut Base,
    ctx: &mut Ctx<'_>,
    ((topic, partition), offset): (TopicPartitionId, i64),
    isolation: FetchIsolation,
    max_bytes: usize,
    min_one_batch: bool,
) -> Result<Shared, ErrorCode> {
    let slot = replication.replicas.slot_by_id(topic, partition).ok_or(ErrorCode::NotLeaderOrFollower)?;
    let partition = replication.replicas.get(slot).ok_or(ErrorCode::NotLeaderOrFollower)?;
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
    let data = match partition.read(&*base.storage.disk, &params, &fetch, max_bytes, min_one_batch) {
        Ok(info) => info.data,
        Err(ReadFailure::Refused(error)) => return Err(error),
        Err(ReadFailure::Storage(error)) => {
            replication.on_log_failure(base, ctx, dir, &error);
            return Err(error.code());
        }
    };
    let records = join(&data.records);
    let batches = BatchIter::new(records.clone()).collect::<Result<Vec<_>, _>>().map_err(|e| e.code)?;
    let aborted = aborted_batches(&batches, &data);
    Ok(Shared { records, batches, aborted })
}

/// The batches that belong to aborted transactions (`fetchAbortedTransactionRecordBatches`).
fn aborted_batches(batches: &[RecordBatch], data: &FetchData) -> Vec<Span> {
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
