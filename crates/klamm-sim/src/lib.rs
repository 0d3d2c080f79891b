//! The deterministic simulator. It generates a cluster, a workload and faults from a seed, checks
//! every invariant after every event, and shrinks failing cases.
//!
//! A [`Plan`] describes an entire run, and is generated from the seed before the run starts. During
//! the run, only the world itself uses randomness, from streams that are keyed by name. Removing a
//! fault, a producer or a partition from a plan therefore leaves the rest unchanged, which lets
//! [`shrink()`] minimize a failing plan.

mod admin;
mod eras;
mod file;
mod kind;
mod life;
mod members;
mod options;
mod plan;
mod request;
mod run;
mod shrink;
mod text;
mod transactions;

pub use admin::create_topic;
pub use eras::{Sensitivity, breaks, breaks_without, sensitivity, sensitivity_in};
pub use file::{File, FileError};
pub use kind::{FaultKind, UnknownFaultKind};
pub use life::Life;
pub use members::Member;
pub use options::{Options, Profile, Range, RangeError, Topic, UnknownProfile, Wanted};
pub use plan::{Decision, Plan, What};
pub use request::{Hit, HitRequests};
pub use run::{Outcome, run, run_briefly, run_for};
pub use shrink::{Shrunk, shrink};
pub use transactions::{breaks_of_version, version_breaks, version_sensitivity, version_sensitivity_in};
