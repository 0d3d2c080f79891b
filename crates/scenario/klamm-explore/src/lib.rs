//! Fault exploration: reruns tests once for each fault that could affect them.
//!
//! [`explore`] is the only loop, for every language. A [`Runner`] runs one test and returns facts
//! about it. The modules follow the life of an exploration:
//!
//! 1. `discovery.rs` finds the tests with Kafka traffic, and runs each without faults.
//! 2. `selection.rs` chooses the faults for a test. `ignored_clients.rs` has the clients that the
//!    user has excluded, and `own_clients.rs` guesses which others are the test's.
//! 3. `search.rs` schedules the trials, and `executor.rs` executes their runs. `forking.rs`
//!    confirms the failures of forked runs. `traffic/` adds backlogs and steady flows, and
//!    `scenario.rs` adds scenarios.
//! 4. `evidence.rs` reduces a run to the facts that matter. For a service without a test,
//!    `service/` adds its progress, and `output/` compares its output.
//! 5. `verdict/` decides, and `trial.rs` executes the further runs that it requests.
//! 6. `summary.rs` and `coverage.rs` collect the verdicts, and `text.rs` formats them.
//!
//! This crate starts no process and prints nothing.

mod attribution;
mod backlog;
mod baseline;
mod class;
mod coverage;
mod discovery;
mod evidence;
mod executor;
mod explanation;
mod forking;
mod ignored_clients;
mod line;
mod notes;
mod options;
mod output;
mod own_clients;
mod own_schemas;
mod plans;
mod priority;
mod replay;
mod root_cause;
mod run;
mod runner;
mod scenario;
mod search;
mod selection;
pub mod service;
mod side_effect;
mod summary;
#[cfg(feature = "supervisor")]
pub mod supervisor;
#[cfg(test)]
mod tests;
pub mod text;
mod traffic;
mod trial;
mod verdict;
mod workspace;

pub use baseline::Baseline;
pub use class::{Allowance, Class};
pub use coverage::Coverage;
pub use discovery::{Test, Unexplored, Untried};
pub use explanation::{Sentence, Suggestion};
pub use line::{Line, Style};
pub use options::{CheckedGuarantee, OptionStyle, Options, parse_guarantee};
pub use output::{Comparison, Detail, FieldPattern};
pub use replay::{Replay, replay};
pub use run::Run;
pub use runner::{Ending, Error, Event, Job, Runner, ServiceFailure, TestCase, TestResult};
pub use scenario::{Scenario, Scenarios};
pub use search::{Results, explore};
pub use selection::Selection;
pub use side_effect::{SideEffect, SideEffectGroup, SideEffectKind};
pub use summary::{Failure, Files, Language, Summary, Warning};
pub use trial::Trial;
pub use verdict::Verdict;
pub use workspace::Workspace;
