//! The JSON schema of a timeline entry. The scenario crate's report serializes the entries, and
//! these types only describe them.
#![expect(dead_code, reason = "only the schemas are used")]

use klamm_diagnosis::report::views::Message;
use schemars::JsonSchema;

use super::steps::FailedCheck;

/// A timeline entry: a step and its result, or an event.
#[derive(JsonSchema)]
pub(super) struct TimelineEntry {
    kind: Kind,
    /// The cluster time in milliseconds at which the step finished, counted from the first step.
    /// For an event, it is counted from the cluster's start.
    at_ms: f64,
    /// The step's line number, starting at 1.
    line: usize,
    /// The step's source text.
    text: String,
    /// The lines of the step's block, unless they are steps themselves.
    block: Vec<String>,
    /// The checks that failed.
    failures: Vec<FailedCheck>,
    /// The trace events since the previous entry, limited to 200.
    trace: Vec<Event>,
    /// The requests and responses sent since the previous entry. Only present if requested.
    messages: Option<Vec<Message>>,
    /// The `instance` of `GET /v1/overview`. Step results do not have it.
    instance: Option<String>,
    /// The cluster's state after the step.
    state: State,
    /// Whether the step or expectation passed.
    passed: bool,
    /// The results that clients received during the step.
    client_results: Vec<String>,
    /// The acknowledged records of the steps' producers that were lost, duplicated or restored.
    record_changes: Vec<RecordChange>,
    /// The step's elections, ISR changes and truncations, each with its reason.
    changes: Vec<ExplainedChange>,
    /// An explanation for each partition that the step has newly found blocked.
    blocked: Vec<String>,
    /// The records that the steps' producers have queued, or whose status has changed, in the step.
    record_results: Vec<RecordResult>,
    /// The lines of `client_results` that are about a client, as fields.
    client_outcomes: Vec<ClientOutcome>,
}

/// A result that a client received.
#[derive(JsonSchema)]
struct ClientOutcome {
    /// The index of its line in `client_results`.
    index: usize,
    /// The client's name, or null for the admin client of the steps.
    client: Option<String>,
    /// `send`, `load`, `read`, `transaction` or `other`.
    operation: String,
    /// `succeeded`, `failed`, or `info` if it is neither.
    status: String,
    /// The error's name, if the status is `failed`.
    error: Option<String>,
    /// A human-readable description, without the client's name.
    summary: String,
    /// The number of records of a read.
    count: Option<usize>,
    /// The latest 20 records of a read, if they are known.
    records: Option<Vec<ReadRecord>>,
    /// The producer id of a transaction.
    producer_id: Option<i64>,
    /// The producer epoch of a transaction.
    producer_epoch: Option<i16>,
}

/// A record that a consumer has read.
#[derive(JsonSchema)]
struct ReadRecord {
    /// The partition, such as `orders-0`.
    partition: String,
    offset: i64,
    /// The leader epoch, if the consumer knows it.
    epoch: Option<i32>,
}

/// Consecutive records of one producer and partition that have the same new status after a step.
#[derive(JsonSchema)]
struct RecordResult {
    status: SendStatus,
    /// The producer's name.
    producer: String,
    /// The partition, such as `orders-0`.
    partition: String,
    /// The number of records that the producer had queued before the first of these.
    index: usize,
    /// The records' names.
    names: Vec<String>,
    /// The offset of the first record, if the records are acknowledged.
    offset: Option<i64>,
    /// The error of a failed send, or of the latest failed attempt of a waiting one.
    error: Option<String>,
    /// Whether the records of a failed send can be in the log anyway.
    may_be_written: Option<bool>,
    /// A human-readable description of what a waiting send waits for.
    reason: Option<String>,
}

/// The status of a send. `unacknowledged` means that the records were sent with `acks=0`.
#[derive(JsonSchema)]
#[schemars(rename_all = "kebab-case")]
enum SendStatus {
    Waiting,
    Acknowledged,
    Unacknowledged,
    Failed,
}

/// A change in the cluster and its reason.
#[derive(JsonSchema)]
struct ExplainedChange {
    /// The id of the change's first trace event.
    event: u64,
    /// The cluster time in milliseconds since the first step.
    at_ms: f64,
    /// The partition, such as `orders-0`, of an election, an ISR change, a reassignment, a
    /// truncation or a deletion of segments.
    partition: Option<String>,
    /// A human-readable description of the change and its reason.
    text: String,
}

/// Acknowledged records of one producer and partition that got the same status in one step.
#[derive(JsonSchema)]
struct RecordChange {
    status: RecordStatus,
    /// The producer's name.
    producer: String,
    /// The partition, such as `orders-0`.
    partition: String,
    /// The leader whose log was read.
    leader: i32,
    records: Vec<ChangedRecord>,
    /// A human-readable description of the change.
    text: String,
}

/// The new status of an acknowledged record. `restored` means that a later leader has a record that
/// was lost.
#[derive(JsonSchema)]
#[schemars(rename_all = "kebab-case")]
enum RecordStatus {
    Lost,
    Duplicated,
    Restored,
}

/// A record whose status has changed.
#[derive(JsonSchema)]
struct ChangedRecord {
    /// The record's name in the step that sent it.
    name: String,
    /// The offset that was acknowledged.
    offset: i64,
    /// The offsets of all copies of a duplicated record. Empty for any other status.
    copies: Vec<i64>,
}

/// The type of a timeline entry.
#[derive(JsonSchema)]
#[schemars(rename = "TimelineKind", rename_all = "kebab-case")]
enum Kind {
    /// Something that happened in the cluster, regardless of its cause.
    Event,
    Note,
    Expectation,
    Step,
}

/// A trace event.
#[derive(JsonSchema)]
#[schemars(rename = "TimelineEvent")]
struct Event {
    id: u64,
    /// The id of the event that caused this one.
    cause: Option<u64>,
    /// The cluster time in milliseconds since the first step.
    at_ms: f64,
    /// The node that emitted the event.
    node: Option<i32>,
    /// The event kind, such as `LeaderElected`.
    kind: String,
    /// The topic that the event is about.
    topic: Option<String>,
    text: String,
    /// A human-readable description of the event.
    sentence: String,
}

/// The state of the cluster at one point in time.
#[derive(JsonSchema)]
#[schemars(rename = "TimelineState")]
struct State {
    brokers: Vec<Broker>,
    controllers: Vec<Controller>,
    /// All partitions, except those of Kafka's internal topics.
    partitions: Vec<Partition>,
    /// The latest 100 faults that are neither healed nor exhausted.
    faults: Vec<ActiveFault>,
    /// The number of earlier active faults.
    omitted_faults: usize,
}

/// A fault that is neither healed nor exhausted.
#[derive(JsonSchema)]
struct ActiveFault {
    id: u32,
    /// A human-readable description of the fault.
    text: String,
    /// `cut`, `hold-fetches`, `pause`, `wall-clock` or `other`. Later releases can add kinds.
    kind: String,
    /// For `cut`, the links between nodes that are cut.
    links: Option<Vec<CutLink>>,
    /// For `hold-fetches`, the broker that sends the Fetch requests.
    follower: Option<i32>,
    /// For `hold-fetches`, the broker that receives them.
    leader: Option<i32>,
    /// For `hold-fetches`, `requests` or `responses`.
    holds: Option<String>,
    /// For `pause` and `wall-clock`, the node.
    node: Option<i32>,
    /// For `wall-clock`, the clock's offset in milliseconds.
    offset_ms: Option<i64>,
}

/// A cut link between two nodes.
#[derive(JsonSchema)]
struct CutLink {
    from: i32,
    to: i32,
    /// Whether only this direction is cut.
    one_way: bool,
}

/// The state of a broker.
#[derive(JsonSchema)]
#[schemars(rename = "TimelineBroker")]
struct Broker {
    id: i32,
    up: bool,
    fenced: bool,
    paused: bool,
    /// Whether the broker is still waiting for the controller to admit it after startup.
    waiting: bool,
    /// A human-readable summary of the broker's state.
    words: String,
}

/// The state of a controller.
#[derive(JsonSchema)]
#[schemars(rename = "TimelineController")]
struct Controller {
    id: i32,
    up: bool,
    paused: bool,
    /// Whether this is the active controller.
    active: bool,
}

/// The state of a partition.
#[derive(JsonSchema)]
#[schemars(rename = "TimelinePartition")]
struct Partition {
    /// The topic name and partition index, such as `orders-0`.
    name: String,
    leader: Option<i32>,
    leader_epoch: i32,
    partition_epoch: i32,
    /// The in-sync replicas.
    isr: Vec<i32>,
    /// The eligible leader replicas.
    elr: Vec<i32>,
    /// The replicas that a reassignment in progress adds.
    adding: Vec<i32>,
    /// The replicas that a reassignment in progress removes.
    removing: Vec<i32>,
    /// The replicas of running brokers whose log directory has failed.
    offline: Vec<i32>,
    replicas: Vec<Replica>,
}

/// The state of a replica.
#[derive(JsonSchema)]
#[schemars(rename = "TimelineReplica")]
struct Replica {
    broker: i32,
    /// The replica's log, or null while its broker is down.
    log: Option<Log>,
}

/// The state of a replica's log.
#[derive(JsonSchema)]
#[schemars(rename = "TimelineLog")]
struct Log {
    start: i64,
    end: i64,
    high_watermark: i64,
    /// The offset below which all transactions are complete.
    last_stable_offset: i64,
    /// The latest records. Empty in step results: use `GET
    /// /v1/topics/{topic}/partitions/{partition}/records` instead.
    records: Vec<serde_json::Value>,
}
