//! A service without a test: the state that its runner reports, and what that shows.
//!
//! - `expectation.rs` learns from two runs without faults, and assesses the state of later ones.
//! - `progress.rs` finds the records that the service has yet to fetch or commit.
//! - `timeline.rs` relates the commits of a run to its output, and `rhythm.rs` times a steady flow.
//! - `watch.rs` follows a run, and tells its runner when the verdict needs no further wait.

mod expectation;
mod progress;
mod rhythm;
#[cfg(test)]
mod tests;
mod timeline;
mod watch;

use std::time::Duration;

use klamm_server::plan::application::{Observation, Setback};
use klamm_sorted::{SortedMap, SortedSet};
use serde::{Deserialize, Serialize};

pub use self::expectation::Expectation;
pub use self::rhythm::Rhythm;
pub use self::timeline::Timeline;
pub use self::watch::Watch;

/// The name of the lines of `--observe` in an [`Output`]. No topic can have it.
pub const OBSERVED: &str = "the output of --observe";

/// A record's contents, as text.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Record {
    pub key: Option<String>,
    pub value: Option<String>,
    pub headers: Vec<Header>,
    /// `None` if the record has no defined order, like a line of `--observe`.
    pub position: Option<Position>,
}

/// A header of a record, as text.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Header {
    pub name: String,
    pub value: Option<String>,
}

/// The position of a record. The lines of `--feed` count as one partition of a topic with no name.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Position {
    pub topic: String,
    pub partition: i32,
    pub offset: i64,
}

impl Position {
    pub(crate) fn is_in_partition_of(&self, other: &Self) -> bool {
        self.partition == other.partition && self.topic == other.topic
    }
}

/// A record that klamm has fed to the service.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Input {
    /// Its position, such as `in-0 offset 2` or `line 3 of orders.jsonl`.
    pub place: String,
    pub record: Record,
    pub delivery: Delivery,
}

/// How an [`Input`] has reached the service.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub enum Delivery {
    /// klamm has written it to a topic.
    Written,
    /// The command of `--feed` has succeeded.
    Accepted,
    /// That command kept failing although it succeeded for a later record. The service may or may
    /// not have this one.
    Abandoned,
    /// A scenario did not write it, or the cluster lost it before the service had moved past it.
    Undelivered,
}

impl Delivery {
    /// Returns whether the command of `--feed` got the input.
    pub(crate) const fn is_by_command(self) -> bool {
        matches!(self, Self::Accepted | Self::Abandoned)
    }
}

/// The result of a scenario's steps.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct ScenarioState {
    /// A clause that states why they did not all pass.
    pub unfinished: Option<String>,
    /// The sorted indexes of the inputs that have reached the service. One that was written twice
    /// appears twice.
    pub delivered: Vec<usize>,
    /// The `client.id` of each of the scenario's clients.
    pub own_clients: Vec<String>,
    /// Clauses about what klamm has changed, such as a load that ended early.
    pub notes: Vec<String>,
}

/// What a `read_committed` consumer gets from a topic.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct TopicOutput {
    pub records: Vec<Record>,
    pub is_compacted: bool,
}

/// The records of each topic that klamm does not feed, and the lines of `--observe`.
pub type Output = SortedMap<String, TopicOutput>;

/// A partition of any topic, and how far the service has got in it.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct PartitionState {
    pub topic: String,
    pub index: i32,
    /// Whether klamm feeds it.
    pub is_input: bool,
    /// The offset after its last committed record.
    pub end: i64,
    /// Whether it has got records since the last part of the input began.
    pub has_late_records: bool,
    /// The offset of the service's last fetch, or the highest committed one.
    pub position: i64,
    /// Whether the service has only fetched at its end, although it has records.
    pub is_skipped: bool,
    /// The committed offset of each group that has one.
    pub committed: Vec<i64>,
    /// The number of groups to which it is assigned.
    pub assigned_groups: usize,
    /// The name of the service that reads it, if only one does and that has a name.
    pub reader: String,
}

impl PartitionState {
    /// Returns the number of groups that have committed all of its records.
    pub fn finished_groups(&self) -> usize {
        self.committed.iter().filter(|offset| **offset >= self.end).count()
    }
}

/// How quickly a service works without faults.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Timing {
    /// Whether it fetches from partitions while they are empty.
    pub listens: bool,
    /// The time that it needs to start fetching.
    pub startup: Duration,
    /// The time from feeding records to its last reaction, summed over the parts of the input.
    pub lag: Duration,
    /// The time at which it had handled the first part, in milliseconds since the Unix epoch.
    pub first_part_end_ms: u64,
}

/// A record that the service has not accepted.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Refusal {
    /// Its position, as in an [`Input`].
    pub place: String,
    /// A predicate about the command of `--feed`, such as "exited with code 7: MESSAGE".
    pub failure: String,
}

/// The state of a run of a service.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct ServiceState {
    /// The records that have been fed, in the same order in every run.
    pub inputs: Vec<Input>,
    /// Whether all records have been fed, and every partition has a leader.
    pub is_fed: bool,
    pub output: Output,
    /// The output just before the last part of the records was fed.
    pub earlier_output: Option<Output>,
    pub partitions: Vec<PartitionState>,
    pub has_connected: bool,
    /// The names of the services that have exited by themselves.
    pub restarted: SortedSet<String>,
    /// Whether a service has used the CPU to start since the previous state.
    pub is_starting: bool,
    /// The first record for which the command of `--feed` has only failed, and how it failed last.
    pub refusal: Option<Refusal>,
    /// The names of the partitions that were being fetched before the first record was fed. Only a
    /// run without faults has them.
    pub listened: SortedSet<String>,
    pub is_rebalancing: bool,
    /// The longest session timeout of its consumers.
    pub session_timeout: Duration,
    pub has_active_fault: bool,
    /// The length of the last fault.
    pub last_outage: Duration,
    /// Whether a fault has created or changed a topic.
    pub has_changed_topic: bool,
    /// The time since the start of the run.
    pub elapsed: Duration,
    /// Whether that exceeds `--timeout`.
    pub is_overdue: bool,
    /// The time for which the service has made no progress, as a [`Watch`] has measured it.
    pub silence: Duration,
    /// The timing of a run without faults.
    pub timing: Timing,
    /// The start of a backlog or a steady flow, in milliseconds since the Unix epoch.
    pub traffic_start_ms: u64,
    /// The approximate time at which each line of `--observe` appeared under that traffic.
    pub observed_ms: Vec<u64>,
    /// The groups that have members.
    pub groups: SortedSet<String>,
    /// It is set once a scenario's steps have ended.
    pub scenario: Option<ScenarioState>,
}

impl ServiceState {
    /// Returns what the silence of the service depends on.
    pub const fn observation(&self) -> Observation {
        let Self { elapsed, is_rebalancing, is_starting, has_active_fault, .. } = *self;
        Observation { elapsed, is_rebalancing, is_starting, has_active_fault }
    }

    const fn setback(&self) -> Setback {
        let Self { last_outage, session_timeout, has_changed_topic, .. } = *self;
        Setback { outage: last_outage, session_timeout, has_changed_topic }
    }
}

/// The facts about a service's state that a verdict can depend on.
#[derive(Debug, Clone, Default)]
pub(crate) struct ServiceEvidence {
    /// Some output is compared.
    pub(crate) is_compared: bool,
    pub(crate) has_missing_record: bool,
    /// A record has other values than expected, or is not expected at all.
    pub(crate) has_changed_record: bool,
    /// Only the values of fields have changed, and an input has another offset than without faults.
    pub(crate) may_show_offsets: bool,
    /// An expected record has an extra copy, or an input is in a dead letter topic.
    pub(crate) has_duplicate: bool,
    /// Some group or consumer of the service has records left to fetch or commit.
    pub(crate) has_input_left: bool,
    /// Without faults, the service commits every record that it reads.
    pub(crate) commits: bool,
    /// Output has arrived for the last part of the input.
    pub(crate) is_overtaken: bool,
    /// The run has exceeded `--timeout`.
    pub(crate) is_overdue: bool,
    pub(crate) silence: Duration,
    /// The longest silence that the backoff of a retry explains.
    pub(crate) backoff: Duration,
    /// The longest silence that the clients' default timeouts explain.
    pub(crate) timeout: Duration,
    /// The longest time for which the service may keep a record that it has accepted.
    pub(crate) max_delay: Duration,
}
