//! Cluster-wide invariants, and the checker that verifies them after each step of a world.
//!
//! The checker is an external observer. It reads the state that brokers and controllers expose,
//! taps their requests and responses, and keeps its own model of what was committed, acknowledged
//! and consumed. A world without a checker has no overhead. The definitions follow the TLA+ models
//! of Kafka's replication protocol and are listed in `docs/internals/simulator.md`.
//!
//! There are three layers, each depending only on the earlier ones: `model` is the checker's state,
//! `rules` are the invariants, and `checker` tracks the world.

mod checker;
mod exemption;
#[cfg(test)]
mod fixture;
mod model;
mod report;
mod rules;

pub use self::checker::Checker;
pub use self::exemption::{Exemption, ExemptionInfo, InStrict, Scope};
pub use self::report::{ExpectedLoss, Invariant, Violation, When};
pub use self::rules::INVARIANTS;
