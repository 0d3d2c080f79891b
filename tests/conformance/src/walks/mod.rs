//! Differential testing with random walks: request sequences that are generated from a seed, sent
//! to both Apache Kafka and klamm, and compared response by response.
//!
//! A [`Plan`] is generated before anything is sent, and its steps refer to small pools of resources
//! (`steps/`). A seed therefore always gives the same walk, and a failing walk can be shrunk by
//! removing steps. Resource names are prefixed with the run's name, so one Kafka cluster can serve
//! a thousand walks.
//!
//! Values that vary between clusters are masked as in every transcript (`mask.rs`). Intentional
//! differences are recognized by name ([`KnownWalkDifference`]).

mod command;
mod coverage;
mod known_differences;
mod plan;
mod shrink;
mod steps;
mod walk;

use std::path::{Path, PathBuf};
use std::time::Duration;

use anyhow::Context as _;

pub use command::{WalkArgs, command};
pub use known_differences::{KNOWN_WALK_DIFFERENCES, KnownWalkDifference, first_unexpected};
pub use plan::{Plan, Step};

use crate::{Session, Transcript};

/// How long to wait for a response before the request counts as blocked on another group member.
pub const GRACE: Duration = Duration::from_millis(200);

/// The result of a walk on one cluster.
#[derive(Debug, Clone)]
pub struct WalkResult {
    /// The responses, in step order.
    pub responses: Transcript,
    /// The error that stopped the walk early, if any.
    pub stopped: Option<String>,
}

/// Returns the directory of the recorded walks.
pub fn recorded() -> PathBuf {
    PathBuf::from(concat!(env!("CARGO_MANIFEST_DIR"), "/../golden/walks"))
}

/// Runs a walk against a cluster. Its resources are named `NAME-…`, so `name` must be unique in the
/// cluster.
///
/// # Errors
///
/// Returns an error if the cluster is unreachable. A failing step is reported in
/// [`WalkResult::stopped`] instead.
pub fn walk(plan: &Plan, bootstrap: &str, name: &str, grace: Duration) -> anyhow::Result<WalkResult> {
    let mut walk = walk::Walk::new(Session::open(bootstrap, None)?, name, grace);
    walk.prepare(plan)?;
    let stopped = plan.steps.iter().find_map(|(number, step)| walk.step(*number, step).err());
    let stopped = stopped.map(|error| format!("{error:#}"));
    Ok(WalkResult { responses: walk.clean_up()?, stopped })
}

/// Additional server properties for walks. They make the results independent of timing: no member
/// is evicted, no records are deleted or compacted, and no empty group expires.
const WALK_PROPERTIES: &[(&str, &str)] = &[
    ("log.cleaner.backoff.ms", DAY_MS),
    ("log.retention.check.interval.ms", DAY_MS),
    ("offsets.retention.check.interval.ms", DAY_MS),
    ("group.consumer.max.session.timeout.ms", HOUR_MS),
    ("group.share.max.session.timeout.ms", HOUR_MS),
    ("group.share.max.record.lock.duration.ms", HOUR_MS),
];
const HOUR_MS: &str = "3600000";
const DAY_MS: &str = "86400000";

/// Returns the `klamm serve` arguments for walks, except the port.
pub fn klamm_arguments() -> Vec<String> {
    crate::arguments(WALK_PROPERTIES)
}

/// Reads a walk and Kafka's recorded responses.
///
/// # Errors
///
/// Returns an error if the file cannot be read or parsed.
pub fn read(path: &Path) -> anyhow::Result<(Plan, Transcript)> {
    let text = std::fs::read_to_string(path).with_context(|| path.display().to_string())?;
    let responses = Transcript::parse(&text);
    let plan = Plan::of(responses.labels().map(str::to_owned)).with_context(|| path.display().to_string())?;
    Ok((plan, responses))
}
