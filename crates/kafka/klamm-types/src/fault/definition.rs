//! The definition of a fault, its constructors and its description.

use std::fmt;

use bytes::Bytes;

use super::{
    Breakpoint, ClusterFault, DiskFault, NetworkFault, NodeFault, RequestAction, RequestFault, RequestMatch,
    SchemaRegistryFault,
};
use crate::{Address, ApiKey, ErrorCode, NodeId, StrBytes, TopicPartition};

/// The value of a poison pill. `0xff` is invalid in UTF-8 and is not a schema registry's magic
/// byte, and 11 of them overflow a varint of Avro or Protobuf.
const POISON_PILL: &[u8] = b"\xff\xff\xff\xff\xff\xff\xff\xff\xff\xff\xff klamm poison pill";

/// A fault that can be injected into a cluster. Later releases add variants.
///
/// A fault with a [`Trigger`] fires once, and a fault of requests as often as its filter allows.
/// The others take effect immediately, and some of them last until they are healed.
#[derive(Debug, Clone, PartialEq, Eq)]
#[must_use]
pub enum Fault {
    /// A fault that affects requests or their responses.
    Request(RequestFault),
    /// A fault that affects a broker or controller.
    Node {
        /// The broker or controller.
        node: NodeId,
        /// The fault to apply.
        fault: NodeFault,
    },
    /// A fault that affects messages between nodes, or between a node and its clients.
    Network(NetworkFault),
    /// A fault that affects a node's disk.
    Disk {
        /// The broker or controller.
        node: NodeId,
        /// The fault to apply to its disk.
        fault: DiskFault,
    },
    /// A state change forced through the controller or a coordinator.
    Cluster(ClusterFault),
    /// A breakpoint that holds a node at a named point.
    Breakpoint(Breakpoint),
    /// See [`Fault::lose_unreplicated_records`].
    LoseUnreplicatedRecords {
        /// The partition.
        partition: TopicPartition,
        /// Selects the Produce request.
        on: Trigger,
    },
    /// See [`Fault::rebalance_mid_batch`].
    RebalanceMidBatch {
        /// The group id.
        group: StrBytes,
        /// Selects the offset commit.
        on: Trigger,
    },
    /// See [`Fault::time_out_next_transaction`].
    TimeOutNextTransaction {
        /// The producer's `transactional.id`.
        transactional_id: StrBytes,
        /// Selects the EndTxn request.
        on: Trigger,
    },
    /// See [`Fault::time_out_transaction`].
    TimeOutTransaction {
        /// The producer's `transactional.id`.
        transactional_id: StrBytes,
    },
    /// See [`Fault::redeliver`].
    Redeliver {
        /// The group id.
        group: StrBytes,
        /// The number of records to rewind in each partition.
        records: u32,
    },
    /// See [`Fault::insert_tombstone`] and [`Fault::insert_poison_pill`].
    InsertRecord {
        /// The partition.
        partition: TopicPartition,
        /// The key, or `None` for the key of the partition's latest record.
        key: Option<Bytes>,
        /// The value, or `None` for a tombstone.
        value: Option<Bytes>,
    },
    /// See [`Fault::restart_at_new_address`].
    RestartAtNewAddress {
        /// The broker.
        node: NodeId,
        /// The address to advertise, or `None` to let the cluster choose one.
        address: Option<Address>,
    },
    /// See [`Fault::add_broker`].
    AddBroker {
        /// The new broker's id.
        node: NodeId,
        /// The new broker's rack.
        rack: Option<StrBytes>,
        /// The address to advertise, or `None` to let the cluster choose one.
        address: Option<Address>,
    },
    /// A fault that affects requests to the Schema Registry.
    SchemaRegistry(SchemaRegistryFault),
    /// Crashes every broker. Healing the fault starts those that are still down.
    BrokersDown,
    /// See [`Fault::not_enough_replicas`].
    NotEnoughReplicas {
        /// The topic.
        topic: StrBytes,
    },
    /// Closes the clients' connections, and rejects their SASL authentication until it is healed.
    ExpireCredentials,
    /// See [`Fault::remove_leader`].
    RemoveLeader {
        /// The partition.
        partition: TopicPartition,
    },
    /// See [`Fault::stale_metadata`].
    StaleMetadata {
        /// The broker.
        broker: NodeId,
    },
    /// See [`Fault::limit_api_version`].
    LimitApiVersion {
        /// The broker.
        broker: NodeId,
        /// The API.
        api: ApiKey,
        /// The highest version that the broker supports.
        version: i16,
    },
    /// See [`Fault::replace_disk`].
    ReplaceDisk {
        /// The broker.
        broker: NodeId,
    },
    /// Ends the broker of a combined node, and leaves its controller running. Recipes such as a
    /// failover inject this.
    EndBrokerRole {
        /// The broker.
        broker: NodeId,
        /// Whether it shuts down gracefully instead of crashing.
        is_graceful: bool,
    },
    /// See [`Fault::disk_capacity`].
    DiskCapacity {
        /// The node.
        node: NodeId,
        /// The capacity.
        bytes: u64,
        /// The log directory that has the capacity, or `None` for the whole disk.
        directory: Option<String>,
    },
    /// See [`Fault::skip_offsets`].
    SkipOffsets {
        /// The partition.
        partition: TopicPartition,
        /// The offset of its next record.
        offset: i64,
    },
    /// Holds retention, compaction, periodic elections and all expiry until it is healed. A frozen
    /// import injects this before its nodes start.
    Freeze,
    /// Fails a follower's fetches of a partition until the fault is healed. It also ends when the
    /// broker restarts, or the partition's leader, replicas or replication throttles change.
    FreezeReplica {
        /// The follower.
        broker: NodeId,
        /// The partition.
        partition: TopicPartition,
    },
}

/// The choice of the request that makes a fault fire, among those that the fault applies to.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Trigger {
    /// If set, only requests with this `client.id` count.
    pub client_id: Option<StrBytes>,
    /// The request to fire on, counted from 1.
    pub nth: u32,
}

impl Trigger {
    const NEXT: Self = Self { client_id: None, nth: 1 };
}

impl Fault {
    /// Waits for a Produce request that writes to a topic, then closes the connection instead of
    /// responding. A producer retries immediately, which writes a duplicate unless it is
    /// idempotent.
    pub fn lose_ack(topic: impl Into<StrBytes>) -> Self {
        Self::on_next_produce(topic.into(), RequestAction::CloseAfter)
    }

    /// Rejects the records for a topic in the next Produce request that has any. Those for other
    /// topics are written.
    pub fn reject_produce(topic: impl Into<StrBytes>, error: ErrorCode) -> Self {
        Self::on_next_produce(topic.into(), RequestAction::Error(error))
    }

    fn on_next_produce(topic: StrBytes, action: RequestAction) -> Self {
        RequestMatch::api(ApiKey::Produce).from_clients().topic(topic).nth(1).then(action).into()
    }

    /// Crashes a partition's leader after it has handled the next Produce request and before any
    /// follower has the records, and makes the controller fence it immediately. Records that were
    /// acknowledged with `acks=1` are lost. The broker stays down until it is started.
    pub const fn lose_unreplicated_records(partition: TopicPartition) -> Self {
        Self::LoseUnreplicatedRecords { partition, on: Trigger::NEXT }
    }

    /// Evicts the member of a group that next commits a higher offset, just before the coordinator
    /// handles that commit. The commit is rejected and the group rebalances, so the records since
    /// the previous commit are delivered again.
    pub fn rebalance_mid_batch(group: impl Into<StrBytes>) -> Self {
        Self::RebalanceMidBatch { group: group.into(), on: Trigger::NEXT }
    }

    /// Times out the next transaction that a producer commits, just before the coordinator handles
    /// the commit.
    pub fn time_out_next_transaction(transactional_id: impl Into<StrBytes>) -> Self {
        Self::TimeOutNextTransaction { transactional_id: transactional_id.into(), on: Trigger::NEXT }
    }

    /// Aborts a producer's open transaction and bumps its epoch, as its coordinator does after
    /// `transaction.timeout.ms`.
    pub fn time_out_transaction(transactional_id: impl Into<StrBytes>) -> Self {
        Self::TimeOutTransaction { transactional_id: transactional_id.into() }
    }

    /// Evicts the members of a group, and rewinds each of its committed offsets by this many
    /// records, as if its last commits had never been sent.
    pub fn redeliver(group: impl Into<StrBytes>, records: u32) -> Self {
        Self::Redeliver { group: group.into(), records }
    }

    /// Appends a record with a null value. Without a `key`, it has the key of the partition's
    /// latest record.
    pub const fn insert_tombstone(partition: TopicPartition, key: Option<Bytes>) -> Self {
        Self::InsertRecord { partition, key, value: None }
    }

    /// Appends a record whose value is not valid UTF-8, JSON or Protobuf, and is not in a schema
    /// registry's format. Without a `key`, it has the key of the partition's latest record.
    pub const fn insert_poison_pill(partition: TopicPartition, key: Option<Bytes>) -> Self {
        Self::InsertRecord { partition, key, value: Some(Bytes::from_static(POISON_PILL)) }
    }

    /// Crashes a broker if it is running, makes the controller fence it immediately, and starts it
    /// with its first listener on a new port.
    pub const fn restart_at_new_address(broker: NodeId) -> Self {
        Self::RestartAtNewAddress { node: broker, address: None }
    }

    /// Starts a new broker with an empty disk. As in Kafka, no existing partition moves to it.
    pub const fn add_broker(id: NodeId, rack: Option<StrBytes>) -> Self {
        Self::AddBroker { node: id, rack, address: None }
    }

    /// Crashes a broker if it is running, and replaces its disk with an empty one. The broker stays
    /// down until it is started.
    pub const fn replace_disk(broker: NodeId) -> Self {
        Self::ReplaceDisk { broker }
    }

    /// Limits the bytes that a broker's disk, or one of its log directories, can store until the
    /// fault is healed. Deleting a segment frees its space. This replaces an earlier capacity.
    pub const fn disk_capacity(node: NodeId, bytes: u64, directory: Option<String>) -> Self {
        Self::DiskCapacity { node, bytes, directory }
    }

    /// Gives a partition's next record this offset. An empty log starts at the offset, and any
    /// other log gets a gap, as after compaction.
    pub const fn skip_offsets(partition: TopicPartition, offset: i64) -> Self {
        Self::SkipOffsets { partition, offset }
    }

    /// Holds every request of a client until the fault is healed. The brokers still accept
    /// connections, and keep replicating.
    pub fn brokers_unresponsive() -> Self {
        RequestMatch::any().from_clients().then(RequestAction::Hold).into()
    }

    /// Rejects the Produce requests with `acks=all` for a topic with `NOT_ENOUGH_REPLICAS` until
    /// the fault is healed, as a leader does whose ISR is smaller than `min.insync.replicas`.
    pub fn not_enough_replicas(topic: impl Into<StrBytes>) -> Self {
        Self::NotEnoughReplicas { topic: topic.into() }
    }

    /// Leaves a partition without a leader until the fault is healed, although its brokers keep
    /// running. The controller then elects one from the ISR.
    pub const fn remove_leader(partition: TopicPartition) -> Self {
        Self::RemoveLeader { partition }
    }

    /// Withholds all metadata changes from a broker until the fault is healed. The broker stays
    /// unfenced, and serves and acts on the metadata that it has.
    pub const fn stale_metadata(broker: NodeId) -> Self {
        Self::StaleMetadata { broker }
    }

    /// Makes a broker support an API only up to a version, until the fault is healed. It closes its
    /// clients' connections, advertises the limit, and disconnects a client that exceeds it.
    pub const fn limit_api_version(broker: NodeId, api: ApiKey, version: i16) -> Self {
        Self::LimitApiVersion { broker, api, version }
    }

    /// Returns the ids that select the requests for which a fault waits.
    pub fn awaited_ids(&self) -> AwaitedIds<'_> {
        let client_id = self.trigger().and_then(|on| on.client_id.as_ref());
        let by_client = AwaitedIds { client_id, group: None, transactional_id: None };
        match self {
            Self::Request(RequestFault { on, .. }) => AwaitedIds {
                client_id: on.client_id.as_ref(),
                group: on.group.as_ref(),
                transactional_id: on.transactional_id.as_ref(),
            },
            Self::RebalanceMidBatch { group, .. } => AwaitedIds { group: Some(group), ..by_client },
            Self::TimeOutNextTransaction { transactional_id, .. } => {
                AwaitedIds { transactional_id: Some(transactional_id), ..by_client }
            }
            _ => by_client,
        }
    }

    /// Makes a fault that waits for a request count only requests with this `client.id`. Returns
    /// other faults unchanged.
    pub fn client_id(mut self, client_id: impl Into<StrBytes>) -> Self {
        if let Self::Request(RequestFault { on: RequestMatch { client_id: filter, .. }, .. })
        | Self::LoseUnreplicatedRecords { on: Trigger { client_id: filter, .. }, .. }
        | Self::RebalanceMidBatch { on: Trigger { client_id: filter, .. }, .. }
        | Self::TimeOutNextTransaction { on: Trigger { client_id: filter, .. }, .. } = &mut self
        {
            *filter = Some(client_id.into());
        }
        self
    }

    /// Makes a fault that waits for a request fire on the `n`th one, counted from 1. Returns other
    /// faults unchanged.
    pub fn nth(mut self, n: u32) -> Self {
        match &mut self {
            Self::Request(fault) => fault.on = std::mem::take(&mut fault.on).nth(n),
            Self::LoseUnreplicatedRecords { on, .. }
            | Self::RebalanceMidBatch { on, .. }
            | Self::TimeOutNextTransaction { on, .. } => on.nth = n,
            Self::SchemaRegistry(SchemaRegistryFault { on, .. }) => {
                (on.skip, on.count) = (n.saturating_sub(1), Some(n.min(1)));
            }
            _ => {}
        }
        self
    }

    /// Returns the broker that this fault starts at a new address, if it starts one.
    pub const fn broker_with_new_address(&self) -> Option<NodeId> {
        match self {
            Self::RestartAtNewAddress { node, .. } | Self::AddBroker { node, .. } => Some(*node),
            _ => None,
        }
    }

    /// Sets the address of the broker that this fault starts. A driver with listeners calls this.
    pub fn with_address(mut self, new: Address) -> Self {
        if let Self::RestartAtNewAddress { address, .. } | Self::AddBroker { address, .. } = &mut self {
            *address = Some(new);
        }
        self
    }

    /// Returns the trigger of a fault that has one.
    pub const fn trigger(&self) -> Option<&Trigger> {
        match self {
            Self::LoseUnreplicatedRecords { on, .. }
            | Self::RebalanceMidBatch { on, .. }
            | Self::TimeOutNextTransaction { on, .. } => Some(on),
            _ => None,
        }
    }
}

impl From<RequestFault> for Fault {
    fn from(fault: RequestFault) -> Self {
        Self::Request(fault)
    }
}

impl From<NetworkFault> for Fault {
    fn from(fault: NetworkFault) -> Self {
        Self::Network(fault)
    }
}

impl From<ClusterFault> for Fault {
    fn from(fault: ClusterFault) -> Self {
        Self::Cluster(fault)
    }
}

impl From<Breakpoint> for Fault {
    fn from(breakpoint: Breakpoint) -> Self {
        Self::Breakpoint(breakpoint)
    }
}

impl fmt::Display for Fault {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Request(fault) => fault.fmt(f),
            Self::Node { node, fault } => write!(f, "node {node}: {fault}"),
            Self::Network(fault) => fault.fmt(f),
            Self::Disk { node, fault } => write!(f, "disk of node {node}: {fault}"),
            Self::Cluster(fault) => fault.fmt(f),
            Self::Breakpoint(breakpoint) => breakpoint.fmt(f),
            Self::LoseUnreplicatedRecords { partition, on } => {
                write!(f, "crash the leader of {partition} before it replicates ")?;
                on.write(f, "Produce request")
            }
            Self::RebalanceMidBatch { group, on } => {
                write!(f, "rebalance group {group} just before ")?;
                on.write(f, "offset commit")
            }
            Self::TimeOutNextTransaction { transactional_id, on } => {
                write!(f, "time out the transaction of {transactional_id} just before ")?;
                on.write(f, "commit")
            }
            Self::TimeOutTransaction { transactional_id } => {
                write!(f, "time out the open transaction of {transactional_id}")
            }
            Self::Redeliver { group, records: 1 } => write!(f, "redeliver the last record to group {group}"),
            Self::Redeliver { group, records } => {
                write!(f, "redeliver the last {records} records to group {group}")
            }
            Self::InsertRecord { partition, value: None, .. } => {
                write!(f, "insert a tombstone into {partition}")
            }
            Self::InsertRecord { partition, .. } => write!(f, "insert a poison pill into {partition}"),
            Self::RestartAtNewAddress { node, .. } => write!(f, "restart broker {node} at a new address"),
            Self::AddBroker { node, .. } => write!(f, "add broker {node}"),
            Self::ReplaceDisk { broker } => write!(f, "replace the disk of broker {broker}"),
            Self::EndBrokerRole { broker, is_graceful } => {
                let action = if *is_graceful { "stop" } else { "crash" };
                write!(f, "{action} broker {broker}, but not its controller")
            }
            Self::DiskCapacity { node, bytes, directory } => {
                write!(
                    f,
                    "limit {} of node {node} to {bytes} bytes",
                    directory.as_deref().unwrap_or("the disk")
                )
            }
            Self::SkipOffsets { partition, offset } => write!(f, "continue {partition} at offset {offset}"),
            Self::Freeze => f.write_str("freeze retention, compaction, leader balancing and expiry"),
            Self::FreezeReplica { broker, partition } => write!(f, "freeze replica {broker} of {partition}"),
            Self::SchemaRegistry(fault) => fault.fmt(f),
            Self::BrokersDown => f.write_str("take all brokers down"),
            Self::NotEnoughReplicas { topic } => {
                write!(f, "reject writes to {topic} with NOT_ENOUGH_REPLICAS")
            }
            Self::ExpireCredentials => f.write_str("expire the clients' credentials"),
            Self::RemoveLeader { partition } => write!(f, "remove the leader of {partition}"),
            Self::StaleMetadata { broker } => write!(f, "withhold metadata changes from broker {broker}"),
            Self::LimitApiVersion { broker, api, version } => {
                write!(f, "limit {api:?} to version {version} on broker {broker}")
            }
        }
    }
}

impl Trigger {
    /// Names the selected request, as in `the next commit` or `commit 2 of client "a"`.
    fn write(&self, f: &mut fmt::Formatter<'_>, request: &str) -> fmt::Result {
        match self.nth {
            1 => write!(f, "the next {request}")?,
            nth => write!(f, "{request} {nth}")?,
        }
        self.client_id.as_ref().map_or(Ok(()), |client| write!(f, " of client \"{client}\""))
    }
}

/// The ids that a request must have for a fault to fire. In each, `*` matches any characters.
#[derive(Debug, Clone, Copy)]
pub struct AwaitedIds<'a> {
    /// The `client.id`.
    pub client_id: Option<&'a StrBytes>,
    /// The group id.
    pub group: Option<&'a StrBytes>,
    /// The `transactional.id`.
    pub transactional_id: Option<&'a StrBytes>,
}

impl AwaitedIds<'_> {
    /// Returns `true` if one of the ids has a `*`.
    pub fn has_wildcard(self) -> bool {
        [self.client_id, self.group, self.transactional_id].into_iter().flatten().any(|id| id.contains('*'))
    }
}
