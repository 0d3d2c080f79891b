//! The scenario language and its runner. A scenario is a text file of steps to run against a
//! cluster, and expectations to check.
//!
//! [`parse`] turns source text into a [`Scenario`]. A program can also build one and serialize it
//! with [`Scenario::to_kdl`]. [`run()`] validates the whole scenario first, so an invalid file has
//! no effect, and then runs it in simulated time.

mod application;
pub mod backend;
mod error;
mod event_pattern;
mod expect;
pub mod kdl_parser;
mod line;
mod plan;
#[cfg(feature = "reduce")]
pub mod reduce;
pub mod report;
mod run;
mod step;
pub mod syntax;
mod timeline;

pub use application::{
    ApplicationScenario, LoadError, Mismatch, RecordContent, Renamed, Roles, ScenarioChoice, ScenarioRecord,
    SuppliedRecords, TooFewRecords,
};
pub use error::{ScenarioError, ScenarioErrors};
pub use line::{Line, Scenario, Span, Spanned, Value};
pub use plan::{ApplicationSpec, ClusterSpec};
pub use report::Report;
pub use run::Progress;
pub use run::analyzed::{AnalyzedRun, FailedStep, run_analyzed};
pub use run::step_error::error_names;
pub use run::{
    DirectConnections, Ending, Experiments, IncrementalRunner, OpenError, OpenOptions, Options,
    PartialReports, Played, Requirement, RunSetup, Session, ShortLoad, SimulatedBackend, StateDetail,
};
pub use syntax::parse;
pub use timeline::{Timeline, records_per_log};

/// Validates a scenario without running it.
///
/// # Errors
///
/// Returns all errors in the scenario.
pub fn check(name: &str, text: &str) -> Result<(), ScenarioErrors> {
    let scenario = parse(name, text)?;
    plan::plan(name, text, &scenario).map(drop)
}

/// Checks that a scenario can run against an external cluster, which requires that it needs only
/// client requests.
///
/// # Errors
///
/// Returns all errors in the scenario, and every line that needs more than client access.
pub fn check_portable(name: &str, text: &str) -> Result<(), ScenarioErrors> {
    let scenario = parse(name, text)?;
    plan::plan(name, text, &scenario)?;
    plan::portable::check(name, text, &scenario, plan::portable::ClusterAccess::Direct)
}

/// Runs a scenario, calling `open` to create the backend for each run.
///
/// # Errors
///
/// Returns all errors in the scenario. In that case nothing was run. Also returns an error if a
/// run exceeds [`StateDetail::FullUpTo`].
pub fn run_in<T: backend::Backend>(
    name: &str,
    text: &str,
    options: Options,
    open: impl FnMut(&RunSetup<'_>) -> Result<T, String>,
) -> Result<Vec<Report>, ScenarioErrors> {
    run_with_progress(name, text, options, &std::sync::Arc::default(), open)
}

/// Like [`run_in`], and keeps `progress` up to date.
///
/// # Errors
///
/// Returns the errors of [`run_in`].
pub fn run_with_progress<T: backend::Backend>(
    name: &str,
    text: &str,
    options: Options,
    progress: &std::sync::Arc<Progress>,
    open: impl FnMut(&RunSetup<'_>) -> Result<T, String>,
) -> Result<Vec<Report>, ScenarioErrors> {
    let scenario = parse(name, text)?;
    let plan = plan::plan(name, text, &scenario)?;
    run::run_in(name, text, &plan, options, progress, open)
}

/// Runs a scenario once for each Kafka version and variant that it lists.
///
/// # Errors
///
/// Returns all errors in the scenario. In that case nothing was run. Also returns an error if a
/// run exceeds [`StateDetail::FullUpTo`].
pub fn run(name: &str, text: &str, options: Options) -> Result<Vec<Report>, ScenarioErrors> {
    run_in(name, text, options, |setup| Ok(setup.simulate()))
}
