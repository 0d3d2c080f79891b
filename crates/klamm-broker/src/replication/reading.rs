//! Reads a partition for a fetch, and applies the checks and limits (`ReplicaManager.readFromLog`).

use bytes::{Bytes, BytesMut};
use klamm_coordinator::host::LogPiece;
use klamm_log::{FetchData, FetchIsolation, ReadError};
use klamm_metadata::{AclOperation, ResourceType};
use klamm_node::{Ctx, NodeId, TopicPartition};
use klamm_wire::messages::BrokerId;
use klamm_wire::messages::fetch_response::{AbortedTransaction, EpochEndOffset};
use klamm_wire::record::batch::BatchIter;
use klamm_wire::{ErrorCode, FetchPartition, StrBytes};

use super::Replication;
use super::partition::fetch::{FetchParams, PartitionFetch, ReadFailure, TopicRef};
use super::partition::replica::Replica;
use super::partition::{LeaderEnv, Partition, Slot};
use super::purgatory::fetch::{Asker, FetchItem, Reads};
use super::replicas::Replicas;
use crate::base::Base;

/// The result of reading one partition.
pub(super) struct PartitionRead {
    /// The partition's entry in the response.
    pub(super) answer: FetchPartition,
    /// Whether the fetch must complete immediately: an error on a partition that this broker should
    /// have, or a diverging epoch.
    urgent: bool,
    /// Whether the partition did not exist when the fetch arrived. That alone does not complete the
    /// fetch.
    pub(super) unknown: bool,
    /// Whether repeating the fetch would have something to read.
    more: bool,
}

impl PartitionRead {
    /// Creates an error result that completes the fetch immediately.
    const fn refused(partition: i32, error: ErrorCode) -> Self {
        let answer = FetchPartition::error(partition, error);
        Self { answer, urgent: true, unknown: false, more: true }
    }

    /// Creates an error result of the kind that Kafka builds before reading, with an empty list of
    /// aborted transactions.
    fn unknown(partition: i32, error: ErrorCode) -> Self {
        let answer = FetchPartition {
            aborted_transactions: Some(Vec::new()),
            ..FetchPartition::error(partition, error)
        };
        Self { answer, urgent: false, unknown: true, more: true }
    }

    /// Returns the partition's sort key in the response. Partitions that were read come first.
    /// Unknown partitions follow in request order for a follower, and with unknown topic IDs first
    /// for a consumer (`KafkaApis.handleFetchRequest`).
    pub(super) const fn turn(&self, params: &FetchParams) -> u8 {
        match self.answer.error_code {
            _ if !self.unknown => 0,
            ErrorCode::UnknownTopicId => 1,
            _ if params.is_from_follower() => 1,
            _ => 2,
        }
    }

    /// Whether the next fetch must read the partition again even if it does not change.
    pub(super) fn is_pending(&self, replicas: &Replicas, params: &FetchParams, item: &FetchItem) -> bool {
        let is_settled =
            |slot| replicas.get(slot).is_some_and(|partition| partition.follower_is_settled(params.replica));
        self.more
            || self.urgent
            || self.unknown
            || params.is_from_follower() && !item.slot.is_some_and(is_settled)
    }
}

/// The context of one attempt to complete a fetch.
#[derive(Debug, Clone, Copy)]
pub(super) struct Occasion {
    /// Whether the fetch has just arrived. The first attempt updates the follower's state and
    /// identifies unknown partitions.
    pub(super) is_first: bool,
    /// Whether the fetch must complete with whatever is available.
    pub(super) is_last: bool,
}

/// One pass over the partitions of a fetch: the remaining limits, and the totals so far.
pub(super) struct Look<'a> {
    asker: &'a Asker,
    session_id: i32,
    occasion: Occasion,
    max_bytes: usize,
    /// Whether the next batch may exceed the remaining limit, because nothing has been read yet.
    min_one_batch: bool,
    read: usize,
    urgent: bool,
    unknown: usize,
}

impl<'a> Look<'a> {
    pub(super) fn new(asker: &'a Asker, session_id: i32, occasion: Occasion) -> Self {
        Self {
            asker,
            session_id,
            occasion,
            max_bytes: usize::try_from(asker.params.max_bytes).unwrap_or(0),
            min_one_batch: true,
            read: 0,
            urgent: false,
            unknown: 0,
        }
    }

    /// Whether the fetch can complete, given its total number of `partitions`.
    pub(super) fn is_enough(&self, partitions: usize) -> bool {
        self.occasion.is_last
            || self.urgent
            || self.unknown == partitions
            || self.read >= usize::try_from(self.asker.params.min_bytes).unwrap_or(0)
    }
}

impl Replication {
    /// Reads one partition. On the first attempt of a follower's fetch, also updates the follower's
    /// state.
    pub(super) fn read_item(
        &mut self,
        base: &mut Base,
        ctx: &mut Ctx<'_>,
        look: &mut Look<'_>,
        item: &mut FetchItem,
    ) -> PartitionRead {
        let read = self.read_partition(base, ctx, look, item);
        look.urgent |= read.urgent;
        look.unknown += usize::from(read.unknown);
        read
    }

    fn read_partition(
        &mut self,
        base: &mut Base,
        ctx: &mut Ctx<'_>,
        look: &mut Look<'_>,
        item: &mut FetchItem,
    ) -> PartitionRead {
        let index = item.target.partition;
        // The slot may have been reused for another partition.
        let found = item.slot.filter(|slot| self.replicas.get(*slot).is_some_and(|p| item.target.names(p)));
        let slot = match look.asker.reads.as_ref() {
            Some(reads) if !may_read(base, reads, item) => Err((ErrorCode::TopicAuthorizationFailed, true)),
            _ => found.map_or_else(|| self.resolve(base, item), Ok),
        };
        let slot = match slot {
            Ok(slot) => slot,
            Err((error, unknown)) => {
                item.slot = None;
                // A partition that disappears while the fetch is waiting completes the fetch.
                item.unknown = unknown && (look.occasion.is_first || item.unknown);
                return match item.unknown {
                    true => PartitionRead::unknown(index, error),
                    false => PartitionRead::refused(index, error),
                };
            }
        };
        (item.slot, item.unknown) = (Some(slot), false);
        if let Some(rack) = &look.asker.rack
            && let Some(partition) = self.replicas.get(slot)
            && let Some(preferred) =
                self.preferred_read_replica(base, ctx, partition, rack, item.fetch.fetch_offset)
        {
            return match partition.check_epoch(item.fetch.current_leader_epoch) {
                Err(error) => PartitionRead::refused(index, error),
                Ok(()) => PartitionRead {
                    answer: elsewhere(partition, index, preferred),
                    urgent: true,
                    unknown: false,
                    more: true,
                },
            };
        }
        match self.read_slot(base, ctx, look, slot, &item.fetch) {
            Ok((answer, more)) => {
                let urgent = answer.diverging_epoch.is_some();
                let answer = FetchPartition { partition: index, ..answer };
                PartitionRead { answer, urgent, unknown: false, more }
            }
            Err(error) => {
                self.replicas.counts_at(Some(slot)).note_failed_fetch(error);
                PartitionRead::refused(index, error)
            }
        }
    }

    /// Selects a preferred read replica for a consumer in `rack`, if this broker is the leader
    /// (`RackAwareReplicaSelector`): the most caught-up in-sync replica in that rack that has the
    /// offset. Returns `None` if the leader itself is in that rack.
    fn preferred_read_replica(
        &self,
        base: &Base,
        ctx: &Ctx<'_>,
        partition: &Partition,
        rack: &StrBytes,
        offset: i64,
    ) -> Option<NodeId> {
        let leading = partition.leading.as_ref()?;
        let is_in_rack = |broker| {
            base.metadata().address(broker).is_some_and(|address| address.rack.as_ref() == Some(rack))
        };
        if is_in_rack(base.config.settings.node) {
            return None;
        }
        let (log_end, now) = (partition.log.log_end_offset(), ctx.wall.millis());
        let candidates = leading.remotes.iter().filter(|replica| {
            partition.isr.contains(&replica.id)
                && (replica.log_start_offset..=replica.log_end_offset).contains(&offset)
                && is_in_rack(replica.id)
        });
        let behind = |replica: &Replica| match replica.log_end_offset >= log_end {
            // The follower's session keeps fetching, but that is recorded only when the log grows.
            true => 0,
            false => now - replica.last_caught_up_time_ms,
        };
        candidates.max_by_key(|r| (r.log_end_offset, -behind(r), r.id)).map(|replica| replica.id)
    }

    fn read_slot(
        &mut self,
        base: &mut Base,
        ctx: &mut Ctx<'_>,
        look: &mut Look<'_>,
        slot: Slot,
        fetch: &PartitionFetch,
    ) -> Result<(FetchPartition, bool), ErrorCode> {
        let params = &look.asker.params;
        let env = LeaderEnv::new(&base.config, &base.control, ctx);
        let partition = self.replicas.get_mut(slot).ok_or(ErrorCode::NotLeaderOrFollower)?;
        let limit = look.max_bytes.min(usize::try_from(fetch.max_bytes).unwrap_or(0));
        let dir = partition.dir;
        let mut info = match partition.read(&*base.storage.disk, params, fetch, limit, look.min_one_batch) {
            Ok(info) => info,
            Err(ReadFailure::Refused(error)) => return Err(error),
            Err(ReadFailure::Storage(error)) => {
                self.on_log_failure(base, ctx, dir, &error);
                return Err(error.code());
            }
        };
        // Throttle only out-of-sync replicas, so that throttling never shrinks the ISR.
        if params.is_from_follower()
            && partition.throttled.as_leader
            && !partition.isr.contains(&params.replica)
            && base.quotas.replication.leader.is_exceeded(ctx.wall.millis())
        {
            info.data = FetchData::default();
        }
        if look.occasion.is_first && params.is_from_follower() && info.diverging.is_none() {
            let (log_end, session_id) = (info.log_end_offset, look.session_id);
            let proposal = partition.update_follower(params, fetch, log_end, session_id, env)?;
            if let Some(proposal) = proposal {
                self.alter_partition.propose(ctx, partition, proposal, "follower caught up");
            }
            self.replicas.note(slot);
        }
        if info.data.size > 0 {
            look.min_one_batch = false;
            look.max_bytes = look.max_bytes.saturating_sub(info.data.size);
            look.read += info.data.size;
        }
        // Kafka omits the aborted transactions if the batch is too large for the response.
        let tells_aborted = params.isolation == FetchIsolation::TxnCommitted && !info.data.is_too_long;
        let aborted = tells_aborted.then(|| {
            let aborted = info.data.aborted_transactions.iter();
            aborted
                .map(|txn| {
                    AbortedTransaction::default()
                        .with_producer_id(txn.producer_id.into())
                        .with_first_offset(txn.first_offset)
                })
                .collect()
        });
        let answer = FetchPartition {
            high_watermark: info.high_watermark,
            last_stable_offset: info.last_stable_offset,
            log_start_offset: info.log_start_offset,
            diverging_epoch: info
                .diverging
                .map(|end| EpochEndOffset::default().with_epoch(end.epoch).with_end_offset(end.end_offset)),
            aborted_transactions: aborted,
            records: info.data.records,
            ..FetchPartition::error(0, ErrorCode::None)
        };
        Ok((answer, info.more))
    }

    /// Resolves a fetched partition to its local slot. On failure, returns the error and whether
    /// the partition is unknown to the cluster.
    ///
    /// As in Kafka, a topic requested by ID is tracked by name once resolved. If it is deleted or
    /// recreated, the errors refer to that name.
    fn resolve(&self, base: &Base, item: &mut FetchItem) -> Result<Slot, (ErrorCode, bool)> {
        let partition = item.target.partition;
        let id = match &item.target.topic {
            TopicRef::Id(id) => Some(*id),
            TopicRef::Name(_) => None,
        };
        if let Some(id) = id {
            let found = self.replicas.slot_by_id(id, partition);
            if let Some((slot, replica)) = found.and_then(|slot| Some((slot, self.replicas.get(slot)?))) {
                item.topic_name = Some(replica.name.topic.clone());
                return Ok(slot);
            }
            if item.topic_name.is_none() {
                item.topic_name = base.metadata().topic_name(id);
            }
        }
        let topic = item.name().ok_or((ErrorCode::UnknownTopicId, true))?.clone();
        let name = TopicPartition { topic, partition };
        if !base.metadata().has_partition(&name) {
            return Err((ErrorCode::UnknownTopicOrPartition, true));
        }
        let slot = self.local_partition(base, &name).map_err(|error| (error, false))?;
        if id.is_some() && self.replicas.get(slot).map(|replica| replica.topic_id) != id {
            return Err((ErrorCode::InconsistentTopicId, false));
        }
        Ok(slot)
    }

    /// Reads a partition that this broker leads from `offset` up to its log end offset, ignoring
    /// the high watermark. Returns at least one batch if there is one. To load a whole log, start
    /// at `log_start(...)` and repeat until `batches` is empty.
    pub(crate) fn read_log(
        &mut self,
        base: &mut Base,
        ctx: &mut Ctx<'_>,
        partition: &TopicPartition,
        offset: i64,
        max_bytes: usize,
    ) -> Result<LogPiece, ErrorCode> {
        let slot = self.local_partition(base, partition)?;
        let partition = self.replicas.get(slot).ok_or(ErrorCode::NotLeaderOrFollower)?;
        if offset >= partition.log.log_end_offset() {
            return Ok(LogPiece { batches: Vec::new(), next_offset: offset });
        }
        let dir = partition.dir;
        let data =
            match partition.log.read(&*base.storage.disk, offset, max_bytes, FetchIsolation::LogEnd, true) {
                Ok(data) => data,
                Err(error) => {
                    let code = error.code();
                    if let ReadError::Log(error) = error {
                        self.on_log_failure(base, ctx, dir, &error);
                    }
                    return Err(code);
                }
            };
        let mut batches = Vec::new();
        for batch in BatchIter::new(join(&data.records)) {
            batches.push(batch.map_err(|error| error.code)?);
        }
        let next_offset = batches.last().map_or(offset, |batch| batch.header.next_offset());
        Ok(LogPiece { batches, next_offset })
    }
}

/// Whether the fetcher may read a partition. An unknown topic ID passes, so that it is reported as
/// unknown.
fn may_read(base: &Base, reads: &Reads, item: &mut FetchItem) -> bool {
    let Reads::Allowed(rights) = reads else { return false };
    if let TopicRef::Id(id) = item.target.topic
        && item.topic_name.is_none()
    {
        item.topic_name = base.metadata().topic_name(id);
    }
    item.name().is_none_or(|name| rights.allows(AclOperation::Read, ResourceType::Topic, name))
}

/// Builds the result that redirects a consumer to a preferred read replica, without records.
fn elsewhere(partition: &Partition, index: i32, replica: NodeId) -> FetchPartition {
    let offsets = partition.log.offsets();
    FetchPartition {
        high_watermark: offsets.high_watermark,
        last_stable_offset: offsets.last_stable_offset,
        log_start_offset: offsets.log_start_offset,
        preferred_read_replica: BrokerId(replica.0),
        ..FetchPartition::error(index, ErrorCode::None)
    }
}

/// Concatenates log slices into one buffer.
pub(crate) fn join(slices: &[Bytes]) -> Bytes {
    if let [only] = slices {
        return only.clone();
    }
    let mut joined = BytesMut::with_capacity(slices.iter().map(Bytes::len).sum());
    for slice in slices {
        joined.extend_from_slice(slice);
    }
    joined.freeze()
}
