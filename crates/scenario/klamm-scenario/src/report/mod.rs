//! The results of a scenario run, and their rendering as text or JSON.

mod active_fault;
mod client_outcome;
pub(crate) mod indexed_log;
pub mod json;
mod log;
mod question;
mod record_change;
mod record_result;
mod selection;
pub(crate) mod state;
mod summary;
pub mod text;

use std::time::Duration;

use klamm_common::{NodeId, Timestamp, TopicPartition, TraceEvent};
use klamm_diagnosis::explain::ExplainedChange;
use klamm_sorted::SortedMap;
use klamm_wire::{ApiKey, ErrorCode};
use klamm_world::{ReplicaRole, SegmentInfo};

use crate::run::step_error::StepError;

pub use self::active_fault::ActiveFaults;
pub use self::client_outcome::ClientOutcome;
pub(crate) use self::client_outcome::{Operation, ReadRecord};
pub use self::log::{LogDifference, LogState, Marker, Record, ReplicaRecord};
pub use self::record_change::{ChangedRecord, RecordChange, RecordStatus};
pub use self::record_result::{RecordResult, SendStatus};
pub use self::selection::PartitionSelection;
pub use self::summary::{
    AffectedRecords, BlockedAlike, BrokerLeaders, LeaderBalance, LoadSummary, SkippedRecords, Stall, Summary,
};

/// The result of one run of a scenario.
#[derive(Debug, Clone)]
pub struct Report {
    /// The file name.
    pub file: String,
    /// The scenario's id.
    pub id: String,
    /// The scenario's title.
    pub title: String,
    /// The emulated Kafka version, if the file lists any.
    pub version: Option<String>,
    /// The variant, if the file lists any.
    pub variant: Option<String>,
    /// The random seed.
    pub seed: u64,
    /// The errors that clients have received without a reason. Tests require that there are none.
    pub unexplained_errors: Vec<(ApiKey, ErrorCode)>,
    /// The number of expectations, or properties of one, that were skipped because the backend
    /// cannot observe them.
    pub skipped: usize,
    /// The steps in order. If the run failed, the last one is the failed step.
    pub entries: Vec<TimelineEntry>,
    /// The losses, stalls and leaders at the end.
    pub summary: Summary,
}

/// A timeline entry: one step, or one event of a run without a scenario.
#[derive(Debug, Clone, Default)]
pub struct TimelineEntry {
    /// The time at which the step finished, relative to the first step.
    pub at: Duration,
    /// The start of the first step on the world's clock, which trace events use.
    pub started_at: Timestamp,
    /// The 1-based line number in the file.
    pub line: usize,
    /// The source line.
    pub text: String,
    /// The lines of the block, unless they are steps.
    pub block: Vec<String>,
    /// Whether the entry describes an event instead of a line of a scenario.
    pub is_event: bool,
    /// Whether the entry is a note.
    pub is_note: bool,
    /// Whether the entry is an expectation.
    pub is_expectation: bool,
    /// The results that clients received during the step.
    pub client_results: Vec<ClientResult>,
    /// The acknowledged records of the steps' producers that were lost, duplicated or restored.
    pub record_changes: Vec<RecordChange>,
    /// The records that the steps' producers have queued, or whose status has changed, in the step.
    pub record_results: Vec<RecordResult>,
    /// The step's elections, ISR changes and truncations, each with its reason.
    pub changes: Vec<ExplainedChange>,
    /// An explanation for each partition that the step has newly found blocked.
    pub blocked: Vec<String>,
    /// The checks that failed.
    pub failures: Vec<Failure>,
    /// The trace events of the step.
    pub trace: Vec<TraceEvent>,
    /// The cluster state after the step.
    pub state: State,
}

/// A line that describes a result that a client received.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct ClientResult {
    /// The line as reports display it.
    pub text: String,
    /// The result as data, unless the line is not about a client.
    pub outcome: Option<ClientOutcome>,
}

impl ClientResult {
    pub(crate) fn new(text: String, outcome: ClientOutcome) -> Self {
        Self { outcome: Some(outcome), ..text.into() }
    }

    /// Creates a line that is neither a success nor an error, such as `p is throttled for 5 ms`.
    pub(crate) fn info(client: &str, predicate: String) -> Self {
        Self::new(format!("{client} {predicate}"), ClientOutcome::new(client, Operation::Other, predicate))
    }
}

impl From<String> for ClientResult {
    fn from(text: String) -> Self {
        Self { text, outcome: None }
    }
}

/// A failed check.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Failure {
    /// The subject of the check.
    pub subject: String,
    /// The expected value.
    pub expected: String,
    /// The actual value.
    pub actual: String,
    /// An explanation of the actual value, one sentence per line, if klamm has one.
    pub explanation: Option<String>,
    /// The actual result, if the check is about the result of a request.
    pub result: Option<Box<RequestResult>>,
    /// The fault, if the failure is that it never fired.
    pub unfired: Option<UnfiredFault>,
    /// Whether the step cannot apply to the cluster. `actual` is then the whole reason.
    pub is_inapplicable: bool,
}

impl Failure {
    /// Returns the name of the error, if the step's request failed with one that was not expected.
    pub fn error(&self) -> Option<&str> {
        let error = self.result.as_ref()?.error.as_str();
        let has_failed = !StepError::NONE.is_named(error) && !StepError::Pending.is_named(error);
        has_failed.then_some(error)
    }
}

/// A fault that had to fire, and did not.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct UnfiredFault {
    /// The id of the fault.
    pub id: klamm_world::FaultId,
    /// The line number of the step that injected it.
    pub line: usize,
    /// Its name and its description, without the line.
    pub description: String,
    /// The reason why no request matched it, if klamm knows one.
    pub reason: Option<String>,
}

/// The result of a request.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct RequestResult {
    /// The error's name, or `NONE` for a success.
    pub error: String,
    /// The broker's message for the error.
    pub message: Option<String>,
}

/// A snapshot of the cluster.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct State {
    /// The brokers. Empty if the backend cannot observe them.
    pub brokers: SortedMap<NodeId, BrokerState>,
    /// The controllers. Empty if the backend cannot observe them.
    pub controllers: SortedMap<NodeId, ControllerState>,
    /// The partitions of all non-internal topics.
    pub partitions: SortedMap<TopicPartition, PartitionState>,
    /// The durability settings of each partition.
    pub durability: SortedMap<TopicPartition, Durability>,
    /// The role and the segments of each running replica.
    pub replica_details: SortedMap<TopicPartition, SortedMap<NodeId, ReplicaDetails>>,
    /// Whether `partitions` omits those that have not changed since the previous entry.
    pub omits_unchanged: bool,
    /// The active faults. Empty if the backend has no world.
    pub faults: ActiveFaults,
}

/// What only the web UI shows of a replica.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct ReplicaDetails {
    pub role: ReplicaRole,
    /// The latest segments. The last one is the active segment.
    pub segments: Vec<SegmentInfo>,
}

/// The topic configs that decide whether acknowledged records can be lost. A default value is
/// unknown while no replica is running.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default)]
pub struct Durability {
    /// `min.insync.replicas`
    pub min_insync_replicas: Option<i32>,
    /// `unclean.leader.election.enable`
    pub unclean_election: Option<bool>,
}

/// A snapshot of a broker.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct BrokerState {
    /// Whether the process is running.
    pub up: bool,
    /// Whether the broker is fenced or unregistered. `None` if no controller is active.
    pub fenced: Option<bool>,
    /// Whether the process is suspended, as by `SIGSTOP`.
    pub paused: bool,
    /// Whether the broker has not yet been admitted by the controller since it started.
    pub waiting: bool,
}

impl BrokerState {
    /// Returns a short description of the state.
    pub const fn description(self) -> &'static str {
        match self {
            Self { paused: true, fenced: Some(true), .. } => "paused, fenced",
            Self { paused: true, .. } => "paused",
            Self { waiting: true, .. } => "waiting for the controller",
            Self { up: true, fenced: Some(true), .. } => "up, fenced",
            Self { up: true, .. } => "up",
            Self { fenced: Some(true), .. } => "down, fenced",
            Self { fenced: Some(false), .. } => "down, not fenced yet",
            Self { fenced: None, .. } => "down",
        }
    }
}

/// A snapshot of a controller.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct ControllerState {
    /// Whether the process is running.
    pub up: bool,
    /// Whether the process is suspended, as by `SIGSTOP`.
    pub paused: bool,
    /// Whether this is the active controller.
    pub active: bool,
}

/// A snapshot of a partition.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct PartitionState {
    pub leader: Option<NodeId>,
    pub leader_epoch: i32,
    pub partition_epoch: i32,
    /// The in-sync replicas.
    pub isr: Vec<NodeId>,
    /// The eligible leader replicas.
    pub elr: Vec<NodeId>,
    /// The replicas that a reassignment in progress adds.
    pub adding: Vec<NodeId>,
    /// The replicas that a reassignment in progress removes.
    pub removing: Vec<NodeId>,
    /// The replicas of running brokers whose log directory has failed.
    pub offline: Vec<NodeId>,
    /// The replicas, each with its log if its broker is running.
    pub replicas: Vec<(NodeId, Option<LogState>)>,
    /// The first difference between the logs of the in-sync replicas. Only the runs of scenario
    /// files compare them.
    pub log_difference: Option<LogDifference>,
}

impl Report {
    /// Returns `true` if all checks passed.
    pub fn passed(&self) -> bool {
        self.entries.iter().all(|entry| entry.failures.is_empty())
    }

    /// Returns a label that distinguishes this run: its Kafka version and variant.
    pub fn name(&self) -> String {
        let version = self.version.as_ref().map(|version| format!("Kafka {version}"));
        let parts: Vec<_> = version.into_iter().chain(self.variant.clone()).collect();
        parts.join(", ")
    }
}
