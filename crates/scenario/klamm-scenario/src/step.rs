//! Planned steps, with all names resolved and all values validated.

use std::time::Duration;

use klamm_common::{NodeId, TopicPartition};
use klamm_wire::KafkaVersion;

use klamm_metadata::Acl;
use klamm_world::Fault;
use klamm_world::sasl::Credentials;
use klamm_world::scripted::{ConsumerOp, GroupSettings, OffsetReset};

use crate::expect::Expectation;

#[derive(Debug, Clone, PartialEq)]
pub(crate) enum Step {
    /// Runs the steps that start the clients of a missing application. The consumer then keeps
    /// polling and committing.
    SimulateApplication { steps: Vec<Self>, consumer: Option<String> },
    /// A note for the reader.
    Note(String),
    /// Declares a producer.
    Producer(ProducerSpec),
    /// Declares a consumer.
    Consumer(ConsumerSpec),
    /// Sends records. With `wait`, also waits for their results.
    Send { send: Send, wait: Option<Wait> },
    /// Waits for the results of these records, or of all pending records if the list is empty.
    Resend { client: String, records: Vec<String> },
    Await {
        client: String,
        records: Vec<String>,
        /// The records to check if none are named and none are pending.
        unchecked: Vec<String>,
        wait: Wait,
    },
    /// Runs a transaction operation.
    Transaction(TransactionStep),
    /// Reads a partition.
    Consume(Consume),
    /// Looks up an offset of a partition.
    ListOffsets(ListOffsets),
    /// Starts a background load.
    Load { client: String, load: LoadSpec },
    /// Stops a background load and, with `wait`, waits for its results.
    EndLoad { client: String, wait: bool, within: Option<Duration> },
    /// Runs an operation on a simulated consumer.
    Member {
        client: String,
        op: ConsumerOp,
        error: String,
        /// The number of records that a poll must return, unless it fails with the expected error.
        min_records: usize,
        wait: bool,
        timeout: Duration,
    },
    /// Sends a raw request with a member's identity.
    MemberRequest(MemberRequest),
    /// Kills a consumer's process.
    KillMember(String),
    /// Declares a share consumer.
    ShareConsumer { name: String, group: String, credentials: Option<Credentials> },
    /// Runs an operation on a share consumer.
    Share(ShareStep),
    /// Advances time by a duration.
    Advance(Duration),
    /// Advances time until this long after the first step.
    AdvanceTo(Duration),
    /// Advances time until all replicas are in sync.
    Settle(Duration),
    /// Injects faults, in order.
    Inject(Vec<Inject>),
    /// Shuts nodes down gracefully and waits until they have stopped.
    Stop(Vec<NodeId>),
    /// Crashes a partition's leader, has it fenced, and waits for the new leader.
    FailOver(TopicPartition),
    /// Restarts each broker gracefully, once all replicas are in sync.
    RollingRestart,
    /// Deletes a topic, and creates it again.
    RecreateTopic(String),
    /// Moves a group's coordinator to another broker.
    MoveGroupCoordinator(String),
    /// Moves a transactional id's coordinator to another broker.
    MoveTransactionCoordinator(String),
    /// Heals the named faults, or all faults if the list is empty.
    Heal(Vec<String>),
    /// Advances time until a fault has fired this many times.
    AwaitFired { name: String, times: u64, within: Duration },
    /// Sets the latency of a link.
    Link { from: NodeId, to: NodeId, latency: Duration, jitter: Duration, one_way: bool },
    /// Sends an admin request.
    Admin { op: AdminOp, error: String, wait: bool },
    /// Manually aborts an open transaction in a partition, optionally the one that starts at
    /// `start`.
    AbortTransaction { partition: TopicPartition, start: Option<i64>, error: String },
    /// Removes a controller from the voters of the metadata quorum.
    RemoveVoter { controller: NodeId, error: String },
    /// Checks expectations.
    Expect { when: When, all: Vec<Expectation> },
}

/// A fault to inject.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct Inject {
    /// The name that `heal` and `fired` refer to.
    pub(crate) name: Option<String>,
    pub(crate) fault: Fault,
    /// Whether the fault is allowed to never fire.
    pub(crate) may_not_fire: bool,
}

/// The time at which expectations must pass.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum When {
    /// Immediately.
    Now,
    /// At some point within `within`, but not earlier than `not_before`.
    Eventually { within: Duration, not_before: Duration },
    /// Continuously for the duration.
    Always(Duration),
}

/// The declaration of a producer.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct ProducerSpec {
    pub(crate) name: String,
    pub(crate) acks: i16,
    pub(crate) idempotent: bool,
    pub(crate) retries: u32,
    /// The number of times that a transaction step is retried after a request timeout.
    pub(crate) transaction_retries: u32,
    /// Whether the producer backs off, caches leaders and limits its requests as Java's does.
    pub(crate) java_defaults: bool,
    pub(crate) retry_backoff: Duration,
    pub(crate) request_timeout: Duration,
    pub(crate) delivery_timeout: Duration,
    pub(crate) transactional: Option<TransactionalSpec>,
    pub(crate) credentials: Option<Credentials>,
}

/// The transaction settings of a producer.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct TransactionalSpec {
    /// `transactional.id`
    pub(crate) id: String,
    /// `transaction.timeout.ms`
    pub(crate) timeout: Duration,
    /// Whether leaders add their partitions to the transaction, and each transaction has its own
    /// epoch (KIP-890).
    pub(crate) v2: bool,
    /// The cluster's Kafka version, which limits the API versions used.
    pub(crate) release: KafkaVersion,
}

/// An operation of a transactional producer.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) enum Transaction {
    Init,
    Begin,
    End {
        commit: bool,
    },
    SendOffset {
        partition: TopicPartition,
        group: String,
        offset: i64,
        of: GroupMetadata,
    },
    /// Writes this producer epoch to the transaction log.
    WriteEpoch(i16),
}

/// The group member on whose behalf an offset is committed (`ConsumerGroupMetadata`).
#[derive(Debug, Clone, PartialEq, Eq, Default)]
pub(crate) struct GroupMetadata {
    /// The consumer to take the metadata from.
    pub(crate) consumer: Option<String>,
    /// Overrides for the consumer's values.
    pub(crate) generation: Option<i32>,
    pub(crate) member: Option<String>,
    pub(crate) instance: Option<String>,
}

/// The declaration of a consumer.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct ConsumerSpec {
    pub(crate) name: String,
    pub(crate) read_committed: bool,
    pub(crate) rack: Option<String>,
    pub(crate) member: MemberSpec,
    pub(crate) request_timeout: Duration,
    pub(crate) credentials: Option<Credentials>,
}

/// The offset reset policy and group settings of a consumer.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct MemberSpec {
    pub(crate) metadata_max_age: Option<Duration>,
    pub(crate) reset: OffsetReset,
    pub(crate) group: Option<GroupSettings>,
}

/// A raw request with a member's identity, sent without involving the member's own client.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct MemberRequest {
    pub(crate) client: String,
    /// Overrides the member's generation.
    pub(crate) generation: Option<i32>,
    /// The offset to commit. If `None`, the request is a heartbeat.
    pub(crate) offset: Option<(TopicPartition, i64)>,
    pub(crate) error: String,
    pub(crate) wait: bool,
}

/// An operation of a share consumer, and its expected error.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct ShareStep {
    pub(crate) client: String,
    pub(crate) action: ShareAction,
    pub(crate) error: String,
    pub(crate) within: Duration,
}

/// The acknowledgement type that renews a record's lock (`AcknowledgeType.RENEW`).
pub(crate) const RENEW: i8 = 4;

/// An operation of a share consumer.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) enum ShareAction {
    Join(Vec<String>),
    Leave,
    Poll(TopicPartition),
    /// Acknowledges these records, or all acquired records if the list is empty.
    Acknowledge {
        kind: i8,
        records: Vec<String>,
    },
}

/// Records to send.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct Send {
    pub(crate) client: String,
    pub(crate) to: TopicPartition,
    pub(crate) records: Vec<String>,
    pub(crate) acks: Option<i16>,
    pub(crate) broker: Option<NodeId>,
    pub(crate) one_batch: bool,
    /// The key of all records.
    pub(crate) key: Option<String>,
    /// The age of the records' timestamps in milliseconds. Negative for the future.
    pub(crate) age_ms: i64,
    /// Whether the records have null values.
    pub(crate) tombstone: bool,
    /// The size in bytes to which each record is padded.
    pub(crate) size: usize,
    /// Overrides for the base sequence and the producer epoch.
    pub(crate) sequence: Option<i32>,
    pub(crate) epoch: Option<i16>,
}

/// A transaction operation and its expected error.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct TransactionStep {
    pub(crate) client: String,
    pub(crate) action: Transaction,
    pub(crate) error: String,
    pub(crate) retry: bool,
    pub(crate) wait: bool,
    pub(crate) within: Duration,
    /// Overrides the producer epoch.
    pub(crate) epoch: Option<i16>,
}

/// The expected results of sent records, and the time to wait for them.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct Wait {
    pub(crate) error: String,
    pub(crate) offset: Option<i64>,
    pub(crate) within: Option<Duration>,
}

/// A partition to read.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct Consume {
    pub(crate) client: String,
    pub(crate) partition: TopicPartition,
    pub(crate) from: Option<i64>,
    pub(crate) broker: Option<NodeId>,
    pub(crate) epoch: Option<i32>,
    /// The leader epoch of the record before the fetch offset.
    pub(crate) last_epoch: Option<i32>,
    pub(crate) max_wait: Duration,
    pub(crate) wait: bool,
    /// The interval at which the read is repeated in the background.
    pub(crate) every: Option<Duration>,
    pub(crate) error: String,
}

/// The parameters of a background load.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct LoadSpec {
    /// The first partition.
    pub(crate) to: TopicPartition,
    /// The number of consecutive partitions that receive the records in turn.
    pub(crate) partitions: i32,
    /// The interval between records.
    pub(crate) every: Duration,
    /// The duration of the load. If `None`, it runs until it is stopped.
    pub(crate) during: Option<Duration>,
    /// The prefix of the record values.
    pub(crate) prefix: String,
    /// The lowest number that follows the prefix.
    pub(crate) first: u64,
    /// The number at which it runs out of supplied contents.
    pub(crate) end: Option<u64>,
    /// The size in bytes to which each record is padded.
    pub(crate) size: usize,
}

/// An offset lookup and its expected result.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct ListOffsets {
    pub(crate) client: String,
    pub(crate) partition: TopicPartition,
    pub(crate) offset_spec: OffsetSpec,
    pub(crate) broker: Option<NodeId>,
    pub(crate) epoch: Option<i32>,
    pub(crate) offset: Option<i64>,
    pub(crate) error: String,
}

/// The offset to look up.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum OffsetSpec {
    Earliest,
    Latest,
    MaxTimestamp,
    /// The first record that is at most this old.
    Ago(Duration),
}

/// An admin operation.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) enum AdminOp {
    CreateTopic(TopicSpec),
    DeleteTopic(String),
    AddPartitions {
        topic: String,
        count: i32,
    },
    DeleteRecords {
        partition: TopicPartition,
        before: i64,
    },
    Elect {
        unclean: bool,
        partition: TopicPartition,
    },
    /// If `to` is `None`, cancels the reassignment.
    Reassign {
        partition: TopicPartition,
        to: Option<Vec<NodeId>>,
    },
    Unregister(NodeId),
    UpgradeFeature {
        feature: String,
        level: i16,
    },
    /// Requests a topic's metadata. With `create`, auto-creates a missing topic.
    Metadata {
        topic: String,
        create: bool,
        broker: Option<NodeId>,
    },
    /// The entity names by type (`None` for the default), and the quota values by key (0 removes
    /// the quota).
    AlterQuota {
        entity: Vec<(&'static str, Option<String>)>,
        values: Vec<(&'static str, i64)>,
    },
    AlterConfig {
        resource: Resource,
        configs: Vec<(String, String)>,
    },
    /// Sets a user's password, or deletes it if `None`.
    AlterUser {
        user: String,
        password: Option<String>,
    },
    CreateAcls(Vec<Acl>),
    DeleteAcls(Vec<Acl>),
}

/// The resource whose configuration is altered.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) enum Resource {
    Topic(String),
    /// One broker, or all brokers if `None`.
    Broker(Option<NodeId>),
    Group(String),
}

/// A topic to create.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct TopicSpec {
    pub(crate) name: String,
    pub(crate) placement: Placement,
    pub(crate) configs: Vec<(String, String)>,
    /// Overrides the CreateTopics version.
    pub(crate) api_version: Option<i16>,
}

/// The replica placement of a topic.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) enum Placement {
    /// An explicit replica list for each partition.
    Manual(Vec<Vec<NodeId>>),
    /// Chosen by the controller.
    Controller { partitions: i32, replication_factor: i16 },
}

impl TopicSpec {
    pub(crate) fn partitions(&self) -> i32 {
        match &self.placement {
            Placement::Manual(partitions) => i32::try_from(partitions.len()).unwrap_or(i32::MAX),
            Placement::Controller { partitions, .. } => *partitions,
        }
    }
}
