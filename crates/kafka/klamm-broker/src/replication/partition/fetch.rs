//! Reads from a partition, subject to epoch checks: up to the high watermark for consumers, and up
//! to the log end offset for followers.

use klamm_common::NodeId;
use klamm_log::{Disk, EpochEndOffset, FetchData, FetchIsolation, ReadError};
use klamm_wire::{StrBytes, Uuid};

use crate::replication::partition::fetch_error::{FetchError, ReadFailure};
use crate::replication::partition::proposal::IsrProposal;
use crate::replication::partition::{Changes, LeaderEnv, LeaderState, Partition};

/// A topic in a fetch request: by ID from version 13, by name before that.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub(crate) enum TopicRef {
    Id(Uuid),
    Name(StrBytes),
}

/// A partition in a fetch request.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub(crate) struct PartitionRef {
    pub(crate) topic: TopicRef,
    pub(crate) partition: i32,
}

impl PartitionRef {
    /// Whether this refers to `partition`.
    pub(crate) fn matches(&self, partition: &Partition) -> bool {
        self.partition == partition.name.partition
            && match &self.topic {
                TopicRef::Id(id) => *id == partition.topic_id,
                TopicRef::Name(name) => *name == partition.name.topic,
            }
    }
}

/// The fetch parameters for one partition (`FetchRequest.PartitionData`).
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) struct PartitionFetch {
    pub(crate) fetch_offset: i64,
    /// The follower's log start offset, or -1 for a consumer.
    pub(crate) log_start_offset: i64,
    pub(crate) max_bytes: i32,
    /// The leader epoch known to the fetcher.
    pub(crate) current_leader_epoch: Option<i32>,
    /// The epoch of the fetcher's last record.
    pub(crate) last_fetched_epoch: Option<i32>,
}

/// The request-level fetch parameters (`FetchParams`).
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) struct FetchParams {
    /// The follower's ID, or -1 for a consumer.
    pub(crate) replica: NodeId,
    /// The follower's broker epoch, or -1 if unknown.
    pub(crate) replica_epoch: i64,
    /// Whether only the leader may serve the fetch: always for followers, and for consumers before
    /// version 11 (KIP-392).
    pub(crate) only_leader: bool,
    pub(crate) isolation: FetchIsolation,
    /// Respond as soon as this many bytes are available.
    pub(crate) min_bytes: i32,
    pub(crate) max_bytes: i32,
}

impl FetchParams {
    pub(crate) const fn is_from_follower(&self) -> bool {
        self.replica.0 >= 0
    }
}

/// The result of a read (`LogReadInfo`). The offsets are from before the read.
#[derive(Debug, Clone)]
pub(crate) struct ReadInfo {
    pub(crate) data: FetchData,
    /// The point at which the fetcher's log diverges. If set, nothing was read.
    pub(crate) diverging: Option<EpochEndOffset>,
    pub(crate) high_watermark: i64,
    pub(crate) log_start_offset: i64,
    pub(crate) log_end_offset: i64,
    pub(crate) last_stable_offset: i64,
    /// Whether there is more to read than was returned.
    pub(crate) more: bool,
}

impl LeaderEnv<'_> {
    /// Whether the fetch carries a stale broker epoch, because the follower has registered again
    /// since. Such a fetch must not update the replica's state (KIP-903).
    pub(crate) fn is_stale_broker_epoch(&self, params: &FetchParams) -> bool {
        params.replica_epoch != -1
            && self.cluster.is_unfenced(params.replica)
            && self.cluster.epoch(params.replica).is_some_and(|cached| cached > params.replica_epoch)
    }
}

impl Partition {
    /// Reads for a consumer or follower (`Partition.fetchRecords`). `max_bytes` is the remainder of
    /// the request's limit. The records are cut off there, even in the middle of a batch.
    pub(crate) fn read(
        &self,
        disk: &dyn Disk,
        params: &FetchParams,
        fetch: &PartitionFetch,
        max_bytes: usize,
        min_one_batch: bool,
    ) -> Result<ReadInfo, ReadFailure> {
        self.check_fetch(params, fetch)?;
        let offsets = self.log.offsets();
        let mut info = ReadInfo {
            data: FetchData::default(),
            diverging: None,
            high_watermark: offsets.high_watermark,
            log_start_offset: offsets.log_start_offset,
            log_end_offset: offsets.log_end_offset,
            last_stable_offset: offsets.last_stable_offset,
            more: false,
        };
        if let Some(epoch) = fetch.last_fetched_epoch {
            let end = self.log.end_offset_for_epoch(epoch).ok_or(FetchError::UnknownLastEpoch(epoch))?;
            if fetch.fetch_offset < offsets.log_start_offset {
                return Err(ReadFailure::Log(ReadError::OffsetOutOfRange {
                    offset: fetch.fetch_offset,
                    log_start_offset: offsets.log_start_offset,
                    log_end_offset: offsets.log_end_offset,
                }));
            }
            if end.epoch < epoch || end.end_offset < fetch.fetch_offset {
                info.diverging = Some(end);
                return Ok(info);
            }
        }
        let bound = match params.isolation {
            FetchIsolation::LogEnd => offsets.log_end_offset,
            FetchIsolation::HighWatermark => offsets.high_watermark,
            FetchIsolation::TxnCommitted => offsets.last_stable_offset,
        };
        if fetch.fetch_offset == bound {
            // The common case for a delayed fetch: there is nothing to read, so skip the log.
            return Ok(info);
        }
        info.data = self.log.fetch(disk, fetch.fetch_offset, max_bytes, params.isolation, min_one_batch)?;
        info.more = fetch.fetch_offset < bound;
        Ok(info)
    }

    /// Checks that this replica may serve the fetch: the leader epoch, its role, and that the
    /// follower is a replica (`Partition.localLogWithEpochOrThrow`).
    pub(crate) fn check_fetch(&self, params: &FetchParams, fetch: &PartitionFetch) -> Result<(), FetchError> {
        self.check_epoch(fetch.current_leader_epoch)?;
        if params.only_leader && !self.is_leader() {
            return Err(FetchError::NotLeader);
        }
        let is_replica = |state: &LeaderState| state.remote(params.replica).is_some();
        if params.is_from_follower() && !self.leader_state.as_ref().is_some_and(is_replica) {
            let has_epoch = fetch.current_leader_epoch.is_some();
            return Err(FetchError::NotAFollower { fetcher: params.replica, has_epoch });
        }
        if fetch.max_bytes < 0 {
            return Err(FetchError::NegativeMaxBytes(fetch.max_bytes));
        }
        Ok(())
    }

    /// Updates a follower's state from its fetch (`Partition.updateFollowerFetchState`), which may
    /// advance the high watermark. Returns an ISR proposal if the follower can join the ISR.
    pub(crate) fn update_follower_fetch_state(
        &mut self,
        params: &FetchParams,
        fetch: &PartitionFetch,
        leader_end_offset: i64,
        session_id: i32,
        env: LeaderEnv<'_>,
    ) -> Result<Option<IsrProposal>, FetchError> {
        if env.is_stale_broker_epoch(params) {
            return Err(FetchError::StaleBrokerEpoch(params.replica_epoch));
        }
        let Some(replica) = self.leader_state.as_mut().and_then(|l| l.remote_mut(params.replica)) else {
            return Err(FetchError::NotAFollower { fetcher: params.replica, has_epoch: false });
        };
        let (end_before, start_before) = (replica.log_end_offset, replica.log_start_offset);
        replica.session_id = session_id;
        replica.update_fetch_state(
            fetch.fetch_offset,
            fetch.log_start_offset,
            env.now_ms,
            leader_end_offset,
            params.replica_epoch,
        );
        if start_before != fetch.log_start_offset {
            self.changes.add(Changes::LOG_START);
        }
        let proposal = self.maybe_expand_isr(params.replica, env);
        if end_before != fetch.fetch_offset {
            self.maybe_increment_high_watermark(env);
        }
        Ok(proposal)
    }

    /// Whether the follower is in the ISR with no ISR change in flight, so that repeating its fetch
    /// would change nothing.
    pub(crate) fn is_follower_stable(&self, follower: NodeId) -> bool {
        self.isr.contains(&follower) && self.leader_state.as_ref().is_some_and(|l| !l.isr_state.is_inflight())
    }
}
