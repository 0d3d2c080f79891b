//! The state of a run's cluster, which its process reports as a line of JSON.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};

/// The number of steps in which each part of the records is fed, so that a fault can fire between
/// them.
pub(super) const STEPS: usize = 8;

/// A record's key and value, as text.
pub(super) type Record = (Option<String>, Option<String>);
/// The records of each output topic, and the lines of `--observe`.
pub(super) type Output = BTreeMap<String, Vec<Record>>;

#[derive(Debug, Default, Serialize, Deserialize)]
pub(super) struct Status {
    /// The number of steps whose records have been written.
    pub(super) steps: usize,
    /// The reason that a record could not be written.
    pub(super) error: Option<String>,
    pub(super) partitions: Vec<InputPartition>,
    pub(super) is_rebalancing: bool,
    /// The records that have been fed, with their partitions and offsets. `None` if unchanged.
    pub(super) inputs: Option<Vec<(String, Record)>>,
    /// `None` if unchanged.
    pub(super) output: Option<Output>,
}

/// A partition that klamm feeds.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub(super) struct InputPartition {
    pub(super) topic: String,
    pub(super) index: i32,
    pub(super) end: i64,
    /// The lowest offset that a group has committed.
    pub(super) committed: Option<i64>,
    /// Whether it has records of the last part.
    pub(super) has_late_records: bool,
}
