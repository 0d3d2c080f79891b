//! A Kafka-compatible cluster for integration tests, run as a child process of the installed
//! `klamm` binary.
//!
//! The `klamm` crate runs the cluster inside the test process, and takes minutes to compile. This
//! crate starts the binary and drives it through its [control API], and compiles in seconds. The
//! features that both crates have use the same names, so a test can switch between them with one
//! line in `Cargo.toml`:
//!
//! ```toml
//! klamm = { package = "klamm-process", version = "0.1" }
//! ```
//!
//! # Example
//!
//! ```no_run
//! # use klamm_process as klamm;
//! # fn main() -> Result<(), klamm::Error> {
//! let cluster = klamm::Cluster::builder().topic("orders", 6, 3).start_blocking()?;
//! // Connect any Kafka client to `cluster.bootstrap_servers()`.
//! let leader = cluster.partition("orders", 0)?.leader.expect("a new topic has leaders");
//! cluster.broker(leader)?.crash()?;
//! // The controller detects the crash when the 9 s session timeout expires. Skip the wait.
//! cluster.clock().advance(std::time::Duration::from_secs(12));
//! cluster.wait_for_new_leader("orders", 0, leader)?;
//! # Ok(())
//! # }
//! ```
//!
//! # Async and blocking tests
//!
//! [`Builder::start`] returns a [`Cluster`] with async methods, which work on any runtime.
//! [`Builder::start_blocking`] returns a [`blocking::Cluster`], whose methods block instead.
//!
//! # The klamm process
//!
//! The environment variable `KLAMM` sets the path of the binary. If it is unset, `klamm` is looked
//! up on the `PATH`. The process exits when the cluster is dropped or the test process ends.
//!
//! Methods that do not return a [`Result`] panic if the klamm process has exited.
//!
//! [control API]: Cluster::control_address

#![warn(missing_docs)]

mod api;
mod binary;
pub mod blocking;
mod builder;
mod clock;
mod cluster;
mod cluster_handle;
mod error;
mod fault;
mod ids;
mod inspect;
mod json;
mod line;
mod node;
mod process;
mod report;
mod spawn_blocking;
mod status;
mod steps;
mod topic;
mod wait;

pub use builder::{Builder, SecurityProtocol};
pub use clock::Clock;
pub use cluster::Cluster;
pub use error::Error;
pub use fault::{
    ApiKey, ArmedBreakpoint, BreakpointBuilder, ErrorCode, FaultHandle, FaultId, FaultStatus, Faults,
    Network, Node, RequestRule, WrongCertificate,
};
pub use ids::{BrokerId, NodeId, Peer, TopicPartition};
pub use node::{Broker, Controller};
pub use status::{
    GroupStatus, GroupView, NodeRole, NodeState, NodeStatus, PartitionStatus, ReplicaStatus, StoredRecord,
    World,
};
pub use topic::TopicSpec;

/// Unwraps a result for the methods that panic instead of returning an error.
#[track_caller]
fn or_panic<T>(result: Result<T, Error>) -> T {
    match result {
        Ok(value) => value,
        Err(error) => panic!("{error}"),
    }
}
