//! Fault exploration: reruns tests once for each fault that could affect them.
//!
//! [`explore`] is the only loop, for every language. A [`Runner`] runs one test and returns its
//! result. The modules follow the life of an exploration:
//!
//! 1. `discovery.rs` finds the tests with Kafka traffic, and runs each without faults.
//! 2. `own_clients.rs` and `selection.rs` choose the faults for a test.
//! 3. `search.rs` schedules the runs, which `run.rs` executes and analyzes.
//! 4. `trial.rs` confirms a failure, and `class.rs` determines its class.
//! 5. `summary.rs` and `coverage.rs` decide the verdict, and `text.rs` formats it.
//!
//! This crate starts no process and prints nothing.

mod baseline;
mod class;
mod coverage;
mod discovery;
mod notes;
mod options;
mod own_clients;
mod run;
mod runner;
mod search;
mod selection;
mod summary;
#[cfg(test)]
mod tests;
pub mod text;
mod trial;
mod workspace;

pub use baseline::Baseline;
pub use class::Class;
pub use coverage::Coverage;
pub use discovery::{Test, Unexplored};
pub use options::Options;
pub use run::{Outcome, Run};
pub use runner::{Ending, Error, Event, Job, Runner, TestCase, TestResult};
pub use search::{Results, explore, replay};
pub use selection::Selection;
pub use summary::{Failure, Files, Language, Status, Summary, Warning, is_permitted};
pub use trial::{Blame, Diagnosis, Trial, Verdict};
pub use workspace::Workspace;
