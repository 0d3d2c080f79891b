//! The operations of scripted clients and their results.

use std::collections::BTreeMap;
use std::time::Duration;

use bytes::Bytes;
use klamm_common::{NodeId, Timestamp, TopicPartition};
use klamm_wire::{ApiKey, Request, Response, StrBytes};

use super::error::ClientError;

/// The id of an operation. Each client numbers its operations from 0, in submission order.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct OpId(pub u64);

/// An operation for a scripted client. Each completes exactly once, with an [`OpResult`].
#[derive(Debug, Clone, PartialEq)]
pub enum ClientOp {
    /// Any client: sends a request and completes with the response, even if it contains errors.
    /// Never retried.
    Request(RequestOp),
    /// Any client: while `true`, stops metadata refreshes and ignores leader hints, so that the
    /// metadata becomes stale.
    FreezeMetadata(bool),
    /// Producer: sends one batch.
    Send(SendOp),
    /// Producer: completes when all earlier sends have completed (`KafkaProducer.flush`).
    Flush,
    /// Consumer: runs an operation after the previous one has completed.
    Consumer(ConsumerOp),
}

impl From<RequestOp> for ClientOp {
    fn from(op: RequestOp) -> Self {
        Self::Request(op)
    }
}

impl From<SendOp> for ClientOp {
    fn from(op: SendOp) -> Self {
        Self::Send(op)
    }
}

impl From<ConsumerOp> for ClientOp {
    fn from(op: ConsumerOp) -> Self {
        Self::Consumer(op)
    }
}

/// An operation for a consumer.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum ConsumerOp {
    /// Replaces the assignment with these partitions (`assign`).
    Assign(Vec<TopicPartition>),
    /// Replaces the subscription with these topics (`subscribe`). The consumer joins its group
    /// during a poll.
    Subscribe(Vec<StrBytes>),
    /// Leaves the group and clears the assignment (`unsubscribe`). A static member does not notify
    /// the coordinator.
    Unsubscribe,
    /// Commits these offsets, or the current positions if `None` (`commitSync`).
    Commit(Option<Vec<(TopicPartition, CommittedOffset)>>),
    /// Fetches the group's committed offsets. Completes with [`OpValue::Committed`].
    Committed(Vec<TopicPartition>),
    /// Sets the position in an assigned partition.
    Seek {
        /// The partition to seek in.
        partition: TopicPartition,
        /// The new position.
        to: SeekTo,
    },
    /// Fetches from this broker, regardless of the leader. `None` reverts to the leader.
    FetchFrom(Option<NodeId>),
    /// Polls until enough records have arrived or the timeout expires. Completes with
    /// [`OpValue::Records`], or with an error if one occurs before any record is read.
    Poll {
        /// The number of records to wait for. 0 is treated as 1.
        at_least: u64,
        /// The timeout.
        within: Duration,
    },
    /// Consumes for a fixed time and completes with the record count. The records appear only in
    /// the history.
    Consume {
        /// The time to consume for.
        within: Duration,
    },
    /// Looks up the first offset with at least this timestamp (`offsetsForTimes`), the latest
    /// offset (-1), the earliest offset (-2) or the offset of the maximum timestamp (-3). Completes
    /// with [`OpValue::Offset`].
    ListOffsets {
        /// The partition to query.
        partition: TopicPartition,
        /// A timestamp in milliseconds, or one of the special values.
        timestamp: i64,
    },
}

/// The target of a seek.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum SeekTo {
    /// The earliest offset.
    Beginning,
    /// The latest offset.
    End,
    /// A specific offset.
    Offset {
        /// The offset of the next record to read.
        offset: i64,
        /// The leader epoch of the previous record. If given, the position is validated (KIP-320).
        leader_epoch: Option<i32>,
    },
}

impl SeekTo {
    /// Returns a target for an offset without a leader epoch or metadata.
    pub const fn offset(offset: i64) -> Self {
        Self::Offset { offset, leader_epoch: None }
    }
}

/// A record returned by a poll.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct ConsumedRecord {
    /// The record's partition.
    pub partition: TopicPartition,
    /// The record's offset.
    pub offset: i64,
    /// The epoch of the leader that appended the record, or -1 if the batch has none.
    pub leader_epoch: i32,
    /// The record's timestamp, in milliseconds.
    pub timestamp: i64,
    /// The record's key.
    pub key: Option<Bytes>,
    /// The record's value.
    pub value: Option<Bytes>,
}

/// A committed offset of a group.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct CommittedOffset {
    /// The offset of the next record to read.
    pub offset: i64,
    /// The leader epoch of the previous record, or -1 if unknown.
    pub leader_epoch: i32,
}

impl From<i64> for CommittedOffset {
    fn from(offset: i64) -> Self {
        Self { offset, leader_epoch: -1 }
    }
}

/// A group's committed offsets. `None` for a partition without one.
pub type Offsets = BTreeMap<TopicPartition, Option<CommittedOffset>>;

/// The result of an offset lookup.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct FoundOffset {
    /// The offset that was found.
    pub offset: i64,
    /// The record's timestamp in milliseconds, or -1 for the earliest or latest offset.
    pub timestamp: i64,
    /// The record's leader epoch, or -1 if unknown.
    pub leader_epoch: i32,
}

/// A raw request.
#[derive(Debug, Clone, PartialEq)]
pub struct RequestOp {
    /// The destination.
    pub to: Target,
    /// The request's API key.
    pub api_key: ApiKey,
    /// The API version, or `None` for the highest that both sides support.
    pub api_version: Option<i16>,
    /// The request body.
    pub request: Box<Request>,
    /// The response timeout, or `None` for `request.timeout.ms`.
    pub timeout: Option<Duration>,
}

impl RequestOp {
    /// Creates a request to any broker, with the highest common version and the default timeout.
    pub fn any(api_key: ApiKey, request: Request) -> Self {
        Self { to: Target::Any, api_key, api_version: None, request: Box::new(request), timeout: None }
    }

    /// Directs the request to a specific broker.
    #[must_use]
    pub fn to(mut self, broker: NodeId) -> Self {
        self.to = Target::Broker(broker);
        self
    }
}

/// The destination of a request.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Target {
    /// The least loaded reachable broker.
    Any,
    /// A specific broker.
    Broker(NodeId),
    /// The leader of a partition, according to the client's metadata.
    Leader(TopicPartition),
}

/// One batch to send.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct SendOp {
    /// The destination partition.
    pub partition: TopicPartition,
    /// The records, which stay together in one batch (`linger.ms` is 0, and a batch is never
    /// split).
    pub records: Vec<NewRecord>,
    /// The broker to send to regardless of leadership, or `None` for the leader in the metadata.
    pub to: Option<NodeId>,
}

impl SendOp {
    /// Creates a batch of values for a partition's leader.
    pub fn new(
        topic: impl Into<StrBytes>,
        partition: i32,
        values: impl IntoIterator<Item = impl Into<Bytes>>,
    ) -> Self {
        let records = values.into_iter().map(NewRecord::value).collect();
        Self { partition: TopicPartition::new(topic, partition), records, to: None }
    }

    /// Directs the batch to a specific broker, even if it is not the leader.
    #[must_use]
    pub const fn to(mut self, broker: NodeId) -> Self {
        self.to = Some(broker);
        self
    }
}

/// A record to send.
#[derive(Debug, Clone, PartialEq, Eq, Default)]
pub struct NewRecord {
    /// The record's key.
    pub key: Option<Bytes>,
    /// The record's value. `None` is a tombstone.
    pub value: Option<Bytes>,
    /// The timestamp in milliseconds, or `None` for the client's wall clock.
    pub timestamp: Option<i64>,
}

impl NewRecord {
    /// Creates a record without a key.
    pub fn value(value: impl Into<Bytes>) -> Self {
        Self { key: None, value: Some(value.into()), timestamp: None }
    }

    /// Creates a record with a key.
    pub fn keyed(key: impl Into<Bytes>, value: impl Into<Bytes>) -> Self {
        Self { key: Some(key.into()), ..Self::value(value) }
    }
}

/// The result of an operation.
pub type OpResult = Result<OpValue, ClientError>;

/// The value of a successful operation.
#[derive(Debug, Clone, PartialEq)]
pub enum OpValue {
    /// The operation completed without a value.
    Done,
    /// A batch was acknowledged.
    Produced(Produced),
    /// A broker's response.
    Response(Box<Response>),
    /// The records that a poll returned, in order.
    Records(Vec<ConsumedRecord>),
    /// The number of records consumed.
    Consumed(u64),
    /// The offset that was found, or `None` if no record has that timestamp or a later one.
    Offset(Option<FoundOffset>),
    /// A group's committed offsets.
    Committed(Offsets),
}

impl OpValue {
    /// Returns the records, if this is the result of a poll.
    pub fn records(&self) -> Option<&[ConsumedRecord]> {
        if let Self::Records(records) = self { Some(records) } else { None }
    }

    /// Returns the batch metadata, if this is the result of a send.
    pub const fn produced(&self) -> Option<&Produced> {
        if let Self::Produced(produced) = self { Some(produced) } else { None }
    }

    /// Returns the response, if this is the result of a raw request.
    pub fn response(&self) -> Option<&Response> {
        if let Self::Response(response) = self { Some(response) } else { None }
    }
}

/// An acknowledged batch (`RecordMetadata`).
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Produced {
    /// The partition that the batch was written to.
    pub partition: TopicPartition,
    /// The offset of the first record. `None` with `acks=0`, and for a duplicate whose offset the
    /// broker no longer knows.
    pub base_offset: Option<i64>,
    /// The log append time (`LogAppendTime` topics), or else the first record's timestamp, in
    /// milliseconds.
    pub timestamp: i64,
    /// The number of send attempts.
    pub attempts: u32,
}

/// The status of an operation.
#[derive(Debug, Clone, PartialEq)]
pub struct OpRecord {
    /// The time at which the operation was submitted.
    pub asked_at: Timestamp,
    /// The completion time and result, or `None` while the operation is pending.
    pub ended: Option<(Timestamp, OpResult)>,
}

impl OpRecord {
    /// Returns the result, if the operation has completed.
    pub fn result(&self) -> Option<&OpResult> {
        self.ended.as_ref().map(|(_, result)| result)
    }

    /// Returns the error, if the operation has failed.
    pub fn error(&self) -> Option<&ClientError> {
        self.result()?.as_ref().err()
    }
}

/// A client's pending operations and its most recent completed ones.
#[derive(Debug, Clone, Default)]
pub(crate) struct Ops {
    records: BTreeMap<OpId, OpRecord>,
    submitted: u64,
}

impl Ops {
    /// Registers a new operation. Beyond `capacity`, evicts the oldest operation if it has
    /// completed.
    pub(crate) fn register(&mut self, at: Timestamp, capacity: usize) -> OpId {
        let id = OpId(self.submitted);
        self.submitted += 1;
        self.records.insert(id, OpRecord { asked_at: at, ended: None });
        while self.records.len() > capacity.max(1)
            && self.records.first_key_value().is_some_and(|(_, record)| record.ended.is_some())
        {
            self.records.pop_first();
        }
        id
    }

    pub(crate) fn complete(&mut self, at: Timestamp, id: OpId, result: OpResult) {
        if let Some(record) = self.records.get_mut(&id)
            && record.ended.is_none()
        {
            record.ended = Some((at, result));
        }
    }

    pub(crate) fn get(&self, id: OpId) -> Option<&OpRecord> {
        self.records.get(&id)
    }

    pub(crate) const fn submitted(&self) -> u64 {
        self.submitted
    }

    /// Fails all pending operations.
    pub(crate) fn fail_all(&mut self, at: Timestamp, error: &ClientError) {
        for record in self.records.values_mut().filter(|record| record.ended.is_none()) {
            record.ended = Some((at, Err(error.clone())));
        }
    }
}
