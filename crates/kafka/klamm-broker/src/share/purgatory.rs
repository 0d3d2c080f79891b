//! Pending share group requests, and the delayed fetches among them that wait for records.

use klamm_common::{ConnectionId, ReplyTo};
use klamm_coordinator::share_coordinator::key::SharePartitionKey;
use klamm_log::FetchIsolation;
use klamm_sorted::SortedMap;
use klamm_wire::messages::share_fetch_response::PartitionData;
use klamm_wire::{ErrorCode, StrBytes, Uuid};

use super::acknowledge::Acknowledgement;
use super::session::{SessionKey, TopicPartitionId};

/// A key that a delayed fetch watches.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum WatchKey {
    /// A share-partition, which triggers when records become available.
    Group(SharePartitionKey),
    /// A partition's log, which triggers when it has more records.
    Log(Uuid, i32),
}

/// A delayed operation.
#[derive(Debug, Clone)]
pub(crate) enum DelayedOperation {
    Fetch(ShareFetch),
    /// A session limit error. It is delayed so that the member does not retry immediately.
    TooManySessions(ReplyTo),
}

/// The fetch part of a ShareFetch request.
#[derive(Debug, Clone)]
pub(crate) struct ShareFetch {
    /// The request that this fetch belongs to.
    pub(crate) pending: PendingId,
    pub(crate) connection: Option<ConnectionId>,
    pub(crate) group: StrBytes,
    pub(crate) member: StrBytes,
    /// The partitions to read, in order.
    pub(crate) partitions: Vec<TopicPartitionId>,
    /// Respond as soon as this many bytes are available.
    pub(crate) min_bytes: i32,
    pub(crate) max_bytes: i32,
    /// The approximate maximum number of records to return.
    pub(crate) max_records: i32,
    /// Whether `max_records` is a hard limit.
    pub(crate) strict: bool,
    /// The approximate number of records per acquired batch.
    pub(crate) batch_size: i32,
    pub(crate) isolation: FetchIsolation,
    /// The results for unknown or unauthorized partitions.
    pub(crate) rejected: Vec<Fetched>,
    /// The errors of partitions that cannot be read.
    pub(crate) failed: SortedMap<TopicPartitionId, ErrorCode>,
}

/// The ID of a pending request. It is never reused.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct PendingId(pub(super) u64);

/// One partition's fetch result, with its topic ID.
pub(crate) type Fetched = (Uuid, PartitionData);

/// The result of one partition's acknowledgements.
#[derive(Debug, Clone)]
pub(super) struct Acknowledged {
    pub(super) id: TopicPartitionId,
    pub(super) result: Option<(ErrorCode, Option<StrBytes>)>,
}

/// The type of a pending request.
#[derive(Debug, Clone)]
pub(crate) enum RequestKind {
    Acknowledge,
    /// ShareFetch, with its results once the fetch has completed.
    Fetch(Option<Vec<Fetched>>),
}

/// A request that has not been responded to yet.
#[derive(Debug, Clone)]
pub(crate) struct Pending {
    pub(super) to: ReplyTo,
    pub(super) session: SessionKey,
    pub(super) epoch: i32,
    pub(super) kind: RequestKind,
    pub(super) acknowledged: Vec<Acknowledged>,
}

/// One partition's acknowledgements, or the error if they failed validation.
pub(crate) type PartitionAcknowledgements = (TopicPartitionId, Result<Vec<Acknowledgement>, ErrorCode>);
