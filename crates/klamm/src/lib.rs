//! An in-process, Kafka-compatible cluster for integration tests, with fault injection.
//!
//! ```
//! use klamm::Cluster;
//!
//! # fn main() -> klamm::TestResult {
//! let cluster = Cluster::builder()
//!     .brokers(3)
//!     .topic("orders", 6, 3)
//!     .config("min.insync.replicas", "2")
//!     .start_blocking()?;
//! // Connect any Kafka client to `cluster.bootstrap_servers()`.
//! // Crash the leader of a partition. Another replica takes over.
//! let leader = cluster.fail_over("orders", 0)?;
//! assert_eq!(cluster.partition("orders", 0)?.leader, Some(leader));
//! # Ok(())
//! # }
//! ```
//!
//! # The calls that a test needs
//!
//! | Task | Call |
//! |---|---|
//! | Give a test its cluster | `#[klamm::test]` with the `macros` feature, or else [`Cluster::builder`] |
//! | Connect a client | [`Cluster::bootstrap_servers`] |
//! | Run the code under test | `Cluster::spawn`, with the `macros` feature |
//! | Write a record | [`Cluster::produce`] |
//! | Read records | [`Cluster::wait_for_records`] |
//! | Wait for a consumer group | [`Cluster::wait_until_consuming`], [`Cluster::wait_until_caught_up`] |
//! | Wait for anything else | [`Cluster::wait_until`] |
//! | Crash a partition's leader | [`Cluster::fail_over`] |
//! | Stop, crash or restart one broker | [`Cluster::broker`], then [`Broker::crash`] |
//! | Inject a common failure | [`Cluster::lose_ack`], [`Cluster::brokers_down`], [`Cluster::redeliver`] |
//! | Fail, delay or hold a request | [`Cluster::faults`] |
//! | End a fault | [`FaultHandle::heal`](fault::FaultHandle::heal); dropping the handle does not heal it |
//! | Inspect a partition or a group | [`Cluster::partition`], [`Cluster::group`] |
//! | Check for lost and duplicated records | [`Cluster::assert_no_findings`] |
//! | Clean up | Drop the cluster, or use [`Cluster::for_test`] for a shared one |
//!
//! [`Cluster`] lists all other calls by topic. A wait fails after 30 seconds, which are virtual in
//! a test with `virtual_time`.
//!
//! # Async and blocking tests
//!
//! [`Builder::start`] returns a [`Cluster`] with async methods, which work on any runtime.
//! [`Builder::start_blocking`] returns a [`blocking::Cluster`], whose methods block instead.
//!
//! # Failed tests
//!
//! If a test panics or returns the error of a [`TestResult`], the cluster that it has used
//! prints its findings and its [seed](Builder::seed). It can also write an HTML report of its
//! history; see [`Builder::report`]. With `#[klamm::test]`, the same applies to an error of any
//! type and to a timeout.
//!
//! # Threads and cleanup
//!
//! Each cluster runs on threads of its own, not on the test's. Dropping it frees its ports, threads
//! and memory. The connections of a group's consumers stay open and reject every request, so that
//! a consumer can close without waiting for its session timeout.

#![warn(missing_docs)]

pub mod blocking;
mod builder;
mod clock;
mod cluster;
mod error;
#[cfg(feature = "explore")]
mod explore;
mod fail_over;
pub mod fault;
mod fault_target;
pub mod findings;
mod groups;
mod lifecycle;
mod node;
mod recipes;
mod records;
mod replay_fault;
mod report;
mod reset;
#[cfg(feature = "scenarios")]
mod scenario;
pub mod security;
mod server_handle;
#[cfg(feature = "scenarios")]
pub mod simulation;
pub mod state;
#[cfg(feature = "scenarios")]
mod steps;
mod topics;
pub mod trace;
mod waits;

pub use builder::Builder;
pub use clock::Clock;
pub use cluster::Cluster;
#[cfg(feature = "explore")]
pub use explore::Exploration;
#[cfg(feature = "macros")]
pub use klamm_macros::test;
pub use klamm_test_support::{Payload, ProducerRecord, RecordMetadata, TestError, TestGuard, TestResult};
#[cfg(feature = "services")]
pub use klamm_test_support::{Service, ServiceOutcome};
pub use klamm_types::{ApiKey, BrokerId, Error, ErrorCode, ErrorKind, NodeId, TopicPartition, TopicSpec};
pub use node::{Broker, Controller};
#[cfg(feature = "scenarios")]
pub use steps::run_scenario;

fn str_bytes(str_bytes: &str) -> klamm_wire::StrBytes {
    klamm_wire::StrBytes::from_string(str_bytes.to_owned())
}
