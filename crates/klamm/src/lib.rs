//! An in-process, Kafka-compatible cluster for integration tests, with fault injection.
//!
//! ```
//! use klamm::Cluster;
//!
//! # fn main() -> Result<(), klamm::Error> {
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
//! # API overview
//!
//! | Task | API |
//! |---|---|
//! | Start a cluster | [`Cluster::builder`], [`Builder::start`], [`Builder::start_blocking`] |
//! | Create a topic | [`Builder::topic`], [`Cluster::create_topic`] |
//! | Start a Schema Registry | [`Builder::schema_registry`], [`Cluster::schema_registry_url`] |
//! | Manage users and ACLs | [`Builder::user`], [`Cluster::alter_user`], [`Cluster::create_acl`] |
//! | Stop, crash or restart a broker | [`Cluster::broker`] |
//! | Crash a partition's leader and elect a new one | [`Cluster::fail_over`] |
//! | Inject another common failure | [`Cluster::lose_ack`], [`Cluster::redeliver`] and more |
//! | Inject request, disk and clock faults | [`Cluster::faults`], [`Cluster::node`] |
//! | Inject network faults | [`Cluster::network`] |
//! | Hold a broker at a breakpoint | [`Cluster::breakpoint`] |
//! | Pause, advance or speed up time | [`Cluster::clock`] |
//! | Wait for a condition | [`Cluster::wait_until`], [`Cluster::wait_for_new_leader`] |
//! | Inspect partitions and replicas | [`Cluster::partition`], [`Cluster::snapshot`] |
//! | Read a partition's records | [`Cluster::records`] |
//! | Reuse a cluster in the next test | [`Cluster::reset`], [`Cluster::restore`] |
//! | Inspect any other state | [`Cluster::inspect`] |
//! | Assert on trace events | [`Cluster::happened`], [`Cluster::trace`] |
//!
//! # Async and blocking tests
//!
//! [`Builder::start`] returns a [`Cluster`] with async methods, which work on any runtime.
//! [`Builder::start_blocking`] returns a [`blocking::Cluster`], whose methods block instead.
//!
//! # Failure reports
//!
//! If a test panics while it owns a cluster, klamm can write an HTML report of the cluster's
//! history. Enable reports with [`Builder::report`] or with an environment variable.
//!
//! # Threads and cleanup
//!
//! All clusters in a process share a few background threads and do not run on the test's thread.
//! Dropping a cluster frees its ports, tasks and memory.

#![warn(missing_docs)]

pub mod blocking;
mod builder;
mod clock;
mod cluster;
mod error;
mod explore;
mod fail_over;
pub mod fault;
mod findings;
mod recipes;
mod records;
mod report;
mod reset;
mod security;
mod server_handle;
mod topics;
mod trace_assertions;

pub use builder::Builder;
pub use clock::Clock;
pub use cluster::{Broker, BrokerId, Cluster, Controller};
pub use error::Error;
pub use explore::Exploration;
#[doc(inline)]
pub use fault::{
    ArmedBreakpoint, BreakpointBuilder, FaultHandle, Faults, Network, Node, RequestRule, SchemaRegistryRule,
};
pub use klamm_common::config::STANDARD_AUTHORIZER;
pub use klamm_common::{
    BreakpointKind, ClientTraceEvent, ConnectionId, EventId, EventKind, GroupEvent, NodeId, ShareEvent,
    Timestamp, TopicPartition, Trace, TraceEvent, TraceKind, TracePattern, TransactionEvent,
};
pub use klamm_findings::{Analysis, Finding, FindingKind, FiredFault, Guarantee, Severity};
pub use klamm_metadata::{Acl, AclOperation, AclPermission, LeaderRecoveryState, PatternType, ResourceType};
pub use klamm_server::{NodeError, SecurityProtocol, StartError, TopicSpec, TraceStream};
pub use klamm_wire::{ApiKey, ErrorCode, StrBytes};
pub use klamm_world::fault::{
    DiskFault, DiskLocation, DiskOperation, DiskScope, MessageFilter, NodeFault, Peer, PowerLossPolicy,
    RequestAction, WrongCertificate,
};
pub use klamm_world::{
    BrokerSnapshot, ClientId, ClientSpec, ClusterStatus, ConsumerReport, ConsumerSpec, FollowerView,
    ForkError, GroupStatus, GroupView, LeaderView, LinkSettings, Livelock, LogRecord, NodeRole, NodeState,
    NodeStatus, PartitionSnapshot, PartitionStatus, ProducerReport, ProducerSpec, QuorumView, RecordHeader,
    ReplicaStatus, ReplicaView, ResponseCorruption, Snapshot, SnapshotChange, SnapshotDiff, StoredLog,
    StoredRecord, TransactionalReport, TransactionalSpec, WatcherSpec, World,
};
pub use klamm_world::{Fault, FaultError, FaultId, FaultInfo, FaultSpec, FaultStatus};
pub use klamm_world::{sasl, scripted};

// Old names, which keep working. See `docs/reference/compatibility.md`.
#[doc(hidden)]
pub use klamm_common::{ClientDid, PausePoint};
#[doc(hidden)]
pub use klamm_world::fault::{self as vocabulary, Keep, Messages, Place};
#[doc(hidden)]
pub use klamm_world::{CannotFork, Damage, Stall, sasl as login};

// The interface between a world and its driver.
#[doc(hidden)]
pub use klamm_world::{ClientRequest, Command, Input, Output};

fn str_bytes(str_bytes: &str) -> klamm_wire::StrBytes {
    klamm_wire::StrBytes::from_string(str_bytes.to_owned())
}

fn topic_partition(topic: &str, partition: i32) -> klamm_common::TopicPartition {
    klamm_common::TopicPartition::new(str_bytes(topic), partition)
}
