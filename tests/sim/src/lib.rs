//! The deterministic simulator. It generates a cluster, a workload and faults from a seed, checks
//! every invariant after every event, and shrinks failing cases.
//!
//! A [`Plan`] describes an entire run, and is generated from the seed before the run starts. During
//! the run, only the world itself uses randomness, from streams that are keyed by name. Removing a
//! fault, a producer or a partition from a plan therefore leaves the rest unchanged, which lets
//! [`shrink()`] minimize a failing plan.

mod admin;
mod cleanup_policy;
mod display;
mod fault_kind;
pub mod invariant;
mod members;
mod options;
mod plan;
mod plan_file;
mod request;
mod run;
mod sensitivity;
mod shrink;
mod strict;
mod transactions;

pub use crate::invariant::Exemption;
pub use admin::create_topic;
pub use cleanup_policy::CleanupPolicy;
pub use fault_kind::{FaultKind, UnknownFaultKind};
pub use members::Member;
pub use options::{Options, PlanParams, Profile, SeedRange, SeedRangeError, Topic, UnknownProfile};
pub use plan::{Action, Plan, PlannedFault};
pub use plan_file::{PlanFile, PlanFileError};
pub use request::{RequestEffect, RequestFaultSpec};
pub use run::{Outcome, run, run_until_recovered, run_with_full_trace, run_with_invariants};
pub use sensitivity::{Sensitivity, first_violation, first_violation_without, sensitivity, sensitivity_in};
pub use shrink::{ShrinkResult, shrink};
pub use transactions::{first_violation_at_version, invariants_violated_by_version, version_sensitivity_in};
