//! Inspects any Kafka cluster over the Kafka protocol, diagnoses problems and suggests fixes.
//!
//! [`collect()`] queries the brokers with read-only requests. [`findings()`] derives problems from
//! the observed state, and [`score()`] reduces them to one number. Neither of those two does any
//! I/O.

pub mod collect;
pub mod findings;
pub mod observed;
mod report;
pub mod score;
mod shell;
pub mod thresholds;

pub use collect::{CollectOptions, collect, collect_availability, collect_groups};
pub use findings::{Finding, Severity, findings};
pub use klamm_net::client::blocking as client;
pub use observed::Observed;
pub use report::report;
pub use score::{Level, Score, score};
pub use thresholds::Thresholds;
