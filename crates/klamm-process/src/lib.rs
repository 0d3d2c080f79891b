//! A Kafka-compatible cluster for integration tests, run as a child process of the installed
//! `klamm` binary.
//!
//! The `klamm` crate runs the cluster inside the test process, and takes minutes to compile. This
//! crate starts the binary and drives it through its [control API], and compiles in seconds. The
//! features that both crates have use the same names, so a test can switch between them by
//! renaming the dependency:
//!
//! ```sh
//! cargo add --dev klamm-process --rename klamm --path /path/to/klamm/crates/klamm-process
//! ```
//!
//! # Example
//!
//! ```no_run
//! # use klamm_process as klamm;
//! # fn main() -> Result<(), klamm::Error> {
//! let cluster = klamm::Cluster::builder().topic("orders", 6, 3).start_blocking()?;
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
//! # The klamm process
//!
//! The environment variable `KLAMM` sets the path of the binary. If it is unset, `klamm` is looked
//! up on the `PATH`. The process exits when the cluster is dropped or the test process ends.
//!
//! Methods that do not return a [`Result`] panic if the klamm process has exited, or does not
//! respond within `KLAMM_TIMEOUT_SECONDS` (60 by default). The process's warnings are printed to
//! stderr when the cluster starts and when it is dropped.
//!
//! [control API]: Cluster::control_address

#![warn(missing_docs)]

mod api;
mod base64;
mod binary;
pub mod blocking;
mod builder;
mod clock;
mod cluster;
mod cluster_handle;
mod fail_over;
mod fault_step;
mod fault_target;
pub mod findings;
mod inspect;
mod json;
mod lifecycle;
mod line;
mod node;
mod platform;
mod process;
mod records;
mod rejection;
mod replay_fault;
mod report;
mod reset;
mod scenario;
mod spawn_blocking;
mod status;
mod steps;
mod timeout;
mod topic;
mod wait;
mod world;

pub use builder::Builder;
pub use clock::Clock;
pub use cluster::Cluster;
#[cfg(feature = "macros")]
pub use klamm_macros::test;
pub use klamm_test_support::{Payload, ProducerRecord, RecordMetadata, TestError, TestGuard, TestResult};
#[cfg(feature = "services")]
pub use klamm_test_support::{Service, ServiceOutcome};
pub use klamm_types::{ApiKey, BrokerId, Error, ErrorCode, ErrorKind, NodeId, TopicPartition, TopicSpec};
pub use node::{Broker, Controller};
pub use scenario::run_scenario;

/// Fault injection: the builders that inject faults, and the types that define them.
pub mod fault {
    pub use klamm_test_support::fault::{
        ArmedBreakpoint, BreakpointBuilder, FaultHandle, Faults, Network, Node, OwnedFaultHandle,
        RequestRule, SchemaRegistryRule,
    };
    pub use klamm_types::fault::*;
}

/// Security protocols. See [`Builder::secure`].
pub mod security {
    pub use klamm_types::SecurityProtocol;
}

/// The state of a cluster: its nodes, partitions, records and groups.
pub mod state {
    pub use klamm_types::StrBytes;
    pub use klamm_types::state::{
        DecodedRecord, GroupStatus, GroupView, LeaderRecoveryState, LogRecord, NodeRole, NodeState,
        NodeStatus, PartitionStatus, RecordHeader, ReplicaStatus,
    };

    pub use crate::world::World;
}

/// Unwraps a result for the methods that panic instead of returning an error.
#[track_caller]
fn or_panic<T>(result: Result<T, Error>) -> T {
    match result {
        Ok(value) => value,
        Err(error) => panic!("{error}"),
    }
}
