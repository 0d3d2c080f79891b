//! The state of a run's cluster, which its process reports as a line of JSON.

use crate::service::{Input, Output, PartitionState, ScenarioState};
use klamm_sorted::SortedSet;
use serde::{Deserialize, Serialize};

/// The number of steps in which each part of the records is fed, so that a fault can fire between
/// them.
pub(super) const STEPS: usize = 8;

/// A third of the records, named after when it is fed relative to the fault.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Part {
    Before,
    During,
    After,
}

impl Part {
    /// Returns the number of steps in this part and the earlier ones.
    pub(super) const fn end(self) -> usize {
        (self as usize + 1) * STEPS
    }
}

/// What the cluster's process is to have written. It responds with a [`Status`].
#[derive(Debug, Clone, Default, Serialize, Deserialize)]
pub(super) struct Target {
    pub(super) steps: usize,
    /// The number of records, in a run whose traffic replaces the steps.
    pub(super) records: Option<usize>,
    /// The topic whose last record gets an aborted copy.
    pub(super) aborted: Option<String>,
    /// Whether the scenario's steps are to start.
    pub(super) plays: bool,
}

/// The progress of a scenario's steps.
#[derive(Debug, Default, Serialize, Deserialize)]
pub(super) struct ScenarioStatus {
    /// Whether they write the service's input. Otherwise, klamm feeds it meanwhile.
    pub(super) sends_records: bool,
    pub(super) creates_partitions: bool,
    /// The number of steps that let time pass, up to the current one and in all.
    pub(super) begun_waits: usize,
    pub(super) all_waits: usize,
    /// The lines for the steps since the last status.
    pub(super) timeline: String,
    /// A clause about what they have left unavailable.
    pub(super) outage: Option<String>,
    /// It is set once they and their faults have ended.
    pub(super) result: Option<ScenarioState>,
}

#[derive(Debug, Default, Serialize, Deserialize)]
pub(super) struct Status {
    /// Whether the aborted copy has been written.
    pub(super) has_aborted: bool,
    /// The number of steps whose records have been written.
    pub(super) steps: usize,
    /// The reason that a record could not be written.
    pub(super) error: Option<String>,
    /// Empty while a partition has no leader. The journal has the fetch positions.
    pub(super) partitions: Vec<PartitionState>,
    pub(super) is_rebalancing: bool,
    /// The groups that have members.
    pub(super) groups: SortedSet<String>,
    pub(super) scenario: Option<ScenarioStatus>,
    /// The records that have been fed. `None` if unchanged.
    pub(super) inputs: Option<Vec<Input>>,
    /// `None` if unchanged.
    pub(super) output: Option<Output>,
}
