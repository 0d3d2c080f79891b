//! The trace event types.

use std::time::Duration;

use klamm_wire::StrBytes;

use super::cause::{DeletionCause, MetadataCause, ProposalCause, StopCause, TruncationCause};
use super::client::ClientTraceEvent;
use super::group::GroupEvent;
use super::share::ShareEvent;
use super::transaction::TransactionEvent;
use crate::ids::{NodeId, TopicPartition};
use crate::principal::Principal;
use crate::time::Timestamp;

/// The id of an event: its position in the trace, starting at 1.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct EventId(pub u64);

/// An event in the trace.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct TraceEvent {
    /// The event's id.
    pub id: EventId,
    /// The event that caused this one, if known.
    pub cause: Option<EventId>,
    /// The time of the event on the world's clock.
    pub at: Timestamp,
    /// The node that recorded the event, or `None` for the world itself.
    pub node: Option<NodeId>,
    /// The event's kind and details.
    pub kind: TraceKind,
}

/// The kind and details of a trace event. End offsets are exclusive unless stated otherwise.
///
/// New variants must be added at the end, because the trace hash includes their discriminants.
#[derive(Debug, Clone, PartialEq, Eq, Hash)]
#[non_exhaustive]
pub enum TraceKind {
    /// A node's process started.
    NodeStarted,
    /// A node's process stopped.
    NodeStopped {
        /// The reason: `crash`, `shutdown` or `power loss`.
        cause: StopCause,
    },
    /// The controller registered a broker.
    BrokerRegistered {
        /// The broker.
        broker: NodeId,
        /// The new broker epoch.
        epoch: i64,
    },
    /// The controller fenced a broker.
    BrokerFenced {
        /// The broker.
        broker: NodeId,
        /// The reason.
        cause: MetadataCause,
    },
    /// A heartbeat timed out in the queue of an overloaded controller. It renewed the broker's
    /// session but had no other effect.
    HeartbeatExpired {
        /// The broker.
        broker: NodeId,
        /// The time spent in the queue, in milliseconds.
        waited_ms: i64,
    },
    /// A request timed out in the queue of an overloaded controller and was not processed.
    RequestExpired {
        /// The API name.
        api: &'static str,
        /// The time spent in the queue, in milliseconds.
        waited_ms: i64,
    },
    /// The controller unfenced a broker.
    BrokerUnfenced {
        /// The broker.
        broker: NodeId,
    },
    /// The controller started a broker's controlled shutdown.
    BrokerShuttingDown {
        /// The broker.
        broker: NodeId,
    },
    /// The controller removed a broker from the cluster.
    BrokerUnregistered {
        /// The broker.
        broker: NodeId,
    },
    /// A controller became the leader of the metadata quorum.
    ControllerElected {
        /// The quorum's leader epoch.
        epoch: i32,
    },
    /// A controller changed its Raft state.
    QuorumState {
        /// The previous state, by Kafka's name, such as `Follower`.
        from: &'static str,
        /// The new state.
        to: &'static str,
        /// The new epoch.
        epoch: i32,
        /// The leader of the epoch, if known.
        leader: Option<NodeId>,
        /// The reason.
        cause: &'static str,
    },
    /// A controller responded to a vote request.
    VoteAnswered {
        /// The candidate.
        candidate: NodeId,
        /// The epoch of the election.
        epoch: i32,
        /// Whether this was a pre-vote (KIP-996).
        pre_vote: bool,
        /// Whether the vote was granted.
        granted: bool,
        /// The reason.
        cause: &'static str,
    },
    /// The active controller lost leadership and reverted its uncommitted state.
    ControllerDeposed {
        /// The epoch in which it was the leader.
        epoch: i32,
        /// The end offset of its state after the revert.
        reverted_to: i64,
        /// The end offset of its state before the revert.
        from: i64,
    },
    /// A node wrote a metadata snapshot.
    SnapshotTaken {
        /// The snapshot's end offset.
        end_offset: i64,
        /// The epoch of the snapshot's last record.
        epoch: i32,
    },
    /// A node replaced its metadata with a snapshot.
    SnapshotLoaded {
        /// The snapshot's end offset.
        end_offset: i64,
        /// The epoch of the snapshot's last record.
        epoch: i32,
    },
    /// The controller rejected a leader's ISR change (AlterPartition).
    IsrRefused {
        /// The partition.
        partition: TopicPartition,
        /// The broker that proposed the change.
        broker: NodeId,
        /// The name of the error code.
        error: &'static str,
    },
    /// The controller added partitions to a topic.
    PartitionsAdded {
        /// The topic.
        topic: StrBytes,
        /// The new number of partitions.
        partitions: i32,
    },
    /// The controller set or deleted a configuration key.
    ConfigChanged {
        /// The configuration resource, such as `topic orders`, `broker 1` or `brokers`.
        resource: String,
        /// The key.
        key: StrBytes,
        /// The new value, or `None` if the key was deleted.
        value: Option<StrBytes>,
    },
    /// A broker throttled a client that exceeded a quota.
    ClientThrottled {
        /// The `client.id`.
        client_id: StrBytes,
        /// The quota key.
        quota: &'static str,
        /// The throttle time.
        by: Duration,
    },
    /// A client authenticated.
    ClientLoggedIn {
        /// The authenticated principal.
        principal: Principal,
        /// The authentication mechanism, such as `PLAIN` or `SCRAM-SHA-256`.
        mechanism: &'static str,
    },
    /// A client failed to authenticate.
    LoginRefused {
        /// The client's host.
        host: StrBytes,
        /// The reason.
        cause: String,
    },
    /// The controller created a topic.
    TopicCreated {
        /// The topic.
        topic: StrBytes,
        /// The number of partitions.
        partitions: i32,
    },
    /// The controller deleted a topic.
    TopicDeleted {
        /// The topic.
        topic: StrBytes,
    },
    /// The controller changed a partition's leader.
    LeaderElected {
        /// The partition.
        partition: TopicPartition,
        /// The new leader, or -1 for none.
        leader: NodeId,
        /// The new leader epoch.
        epoch: i32,
        /// The reason.
        cause: MetadataCause,
    },
    /// The controller changed a partition's ISR.
    IsrChanged {
        /// The partition.
        partition: TopicPartition,
        /// The previous ISR.
        from: Vec<NodeId>,
        /// The new ISR.
        to: Vec<NodeId>,
        /// The partition epoch of the change.
        partition_epoch: i32,
        /// The reason.
        cause: MetadataCause,
    },
    /// The controller changed a partition's replicas because a reassignment started, completed,
    /// changed or was cancelled.
    ReplicasChanged {
        /// The partition.
        partition: TopicPartition,
        /// The new replicas, preferred leader first.
        replicas: Vec<NodeId>,
        /// The replicas being added.
        adding: Vec<NodeId>,
        /// The replicas being removed.
        removing: Vec<NodeId>,
        /// The reason.
        cause: MetadataCause,
    },
    /// A leader proposed an ISR change to the controller (AlterPartition).
    IsrProposed {
        /// The partition.
        partition: TopicPartition,
        /// The proposed ISR.
        isr: Vec<NodeId>,
        /// The reason.
        cause: ProposalCause,
    },
    /// A broker became leader of a partition.
    BecameLeader {
        /// The partition.
        partition: TopicPartition,
        /// The leader epoch.
        epoch: i32,
        /// The start offset of the epoch.
        start_offset: i64,
    },
    /// A broker became follower of a partition.
    BecameFollower {
        /// The partition.
        partition: TopicPartition,
        /// The leader epoch.
        epoch: i32,
        /// The leader.
        leader: NodeId,
    },
    /// Records were appended to a replica's log.
    Appended {
        /// The partition.
        partition: TopicPartition,
        /// The previous log end offset.
        from: i64,
        /// The new log end offset.
        to: i64,
    },
    /// A replica's high watermark moved.
    HighWatermarkMoved {
        /// The partition.
        partition: TopicPartition,
        /// The previous high watermark.
        from: i64,
        /// The new high watermark.
        to: i64,
    },
    /// A replica's last stable offset moved independently of the high watermark, because a
    /// transaction is or was open below it.
    LastStableOffsetMoved {
        /// The partition.
        partition: TopicPartition,
        /// The previous last stable offset.
        from: i64,
        /// The new last stable offset.
        to: i64,
    },
    /// A broker took a log directory offline after a disk failure.
    LogDirectoryOffline {
        /// The directory, as listed in `log.dirs`.
        directory: String,
        /// The disk error.
        cause: String,
    },
    /// A broker found a stray log, which is not in the cluster metadata, and renamed its directory.
    LogSetAside {
        /// The log's partition.
        partition: TopicPartition,
        /// The new directory name.
        directory: String,
    },
    /// A replica started moving to another log directory of its broker.
    ReplicaMoveBegan {
        /// The partition.
        partition: TopicPartition,
        /// The destination directory.
        directory: String,
    },
    /// A replica's move to another log directory completed or was abandoned.
    ReplicaMoveEnded {
        /// The partition.
        partition: TopicPartition,
        /// The destination directory.
        directory: String,
        /// Whether the move completed.
        moved: bool,
    },
    /// A replica's log was compacted.
    LogCompacted {
        /// The partition.
        partition: TopicPartition,
        /// The first dirty offset before the compaction.
        from: i64,
        /// The offset up to which the log is now compacted.
        to: i64,
        /// The size of the segments before the compaction.
        bytes_before: u64,
        /// The size of the segments after the compaction.
        bytes_after: u64,
    },
    /// Compaction of a replica's log failed. The cleaner skips the log until the broker restarts.
    LogUncleanable {
        /// The partition.
        partition: TopicPartition,
        /// The error.
        cause: String,
    },
    /// Retention deleted segments of a replica's log.
    SegmentsDeleted {
        /// The partition.
        partition: TopicPartition,
        /// The number of deleted segments.
        segments: usize,
        /// The new log start offset.
        log_start: i64,
        /// The reason, such as `retention.ms`.
        cause: DeletionCause,
    },
    /// A replica's log was truncated.
    LogTruncated {
        /// The partition.
        partition: TopicPartition,
        /// The previous log end offset.
        from: i64,
        /// The new log end offset.
        to: i64,
        /// The reason.
        cause: TruncationCause,
    },
    /// A fault was injected.
    FaultArmed {
        /// The fault id.
        fault: u32,
        /// A description of the fault.
        text: String,
    },
    /// A fault fired.
    FaultFired {
        /// The fault id.
        fault: u32,
        /// A description of the effect.
        text: String,
    },
    /// A fault was healed.
    FaultHealed {
        /// The fault id.
        fault: u32,
    },
    /// A broker is unfenced and running.
    BrokerRunning,
    /// The controller rejected a broker's registration.
    RegistrationRefused {
        /// The name of the error code.
        error: &'static str,
    },
    /// A node halted after a fatal error.
    NodeHalted {
        /// The reason.
        cause: String,
    },
    /// A node failed to apply the metadata that it fetched, and will fetch it again.
    MetadataNotTaken {
        /// `log` or `snapshot`.
        what: &'static str,
        /// The reason.
        cause: String,
    },
    /// A controller failed to close its metadata log cleanly. The log is recovered at the next
    /// startup.
    MetadataLogNotClosed {
        /// The reason.
        cause: String,
    },
    /// A leader responded to a follower's fetch with an error.
    FetchRefused {
        /// The partition.
        partition: TopicPartition,
        /// The leader.
        leader: NodeId,
        /// The name of the error code.
        error: &'static str,
    },
    /// A follower failed to append the records that it fetched.
    FetchNotAppended {
        /// The partition.
        partition: TopicPartition,
        /// The leader that sent the records.
        leader: NodeId,
        /// The reason.
        cause: String,
    },
    /// A topic requested by a client could not be created.
    TopicNotCreated {
        /// The topic.
        topic: StrBytes,
        /// The name of the controller's error code.
        error: &'static str,
        /// The controller's error message.
        message: String,
    },
    /// The world stopped because of a livelock: too many steps ran without time advancing.
    Stalled {
        /// A description of the steps.
        cause: String,
    },
    /// The world skipped idle time, in which there would have been only empty fetches, heartbeats
    /// and periodic checks with no work.
    IdleTimeSkipped {
        /// The end of the skipped time.
        until: Timestamp,
    },
    /// An event of a simulated client.
    Client(ClientTraceEvent),
    /// An event of a group.
    Group(GroupEvent),
    /// An event of a share group.
    Share(ShareEvent),
    /// An event of a transaction.
    Transaction(TransactionEvent),
    /// Another node responded to a request of this node with an error.
    RequestRefused {
        /// The API name, such as `AlterPartition`.
        api: &'static str,
        /// The node that responded.
        by: NodeId,
        /// The name of the error code.
        error: &'static str,
    },
    /// A client pushed its metrics (KIP-714).
    ClientMetricsPushed {
        /// The `client.id`.
        client_id: StrBytes,
        /// The client instance id.
        instance: String,
        /// The number of values stored.
        taken: usize,
        /// The number of values dropped because there were too many or their names were too long.
        left_out: usize,
        /// The first few values, such as `org.apache.kafka.producer.connection.creation.total=2`.
        first: Vec<String>,
    },
    /// The active controller registered a controller.
    ControllerRegistered {
        /// The registered controller.
        controller: NodeId,
    },
    /// The active controller unregistered a controller.
    ControllerUnregistered {
        /// The unregistered controller.
        controller: NodeId,
    },
    /// A test on a shared cluster ended. Later requests and events belong to the next test.
    TestEnded,
}
