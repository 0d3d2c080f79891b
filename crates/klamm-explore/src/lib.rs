//! Fault exploration: reruns a test once for each fault that could affect it.
//!
//! A cluster reports the requests of a run without faults as [`Sighting`]s in a [`Journal`].
//! [`Selection`] turns them into [`Step`]s, each an [`Action`] at a [`Point`]. In later runs, a
//! [`Tracker`] in the cluster recognizes the points of a [`Plan`]. [`Search`] schedules the runs,
//! confirms failures and shrinks them.
//!
//! This crate starts no process and prints nothing. `klamm-server` injects the faults, and
//! `klamm-cli` runs the commands.

mod action;
mod grouping;
mod journal;
mod names;
mod plan;
mod point;
pub mod run_dir;
mod search;
mod selection;
mod tracker;

pub use action::{Action, ActionSet};
pub use grouping::group_by_cause;
pub use journal::{Entry, Journal, Sighting, Traits};
pub use names::normalize as normalize_name;
pub use plan::{ParseError, Plan, Step};
pub use point::{Api, Point};
pub use search::{Attempt, Outcome, Results, Run, Runner, Search, Trial, Verdict};
pub use selection::{Candidate, Selection};
pub use tracker::Tracker;
