//! The whole cluster as one deterministic value: schedule, network, nodes, clients and recording.
//!
//! A [`World`] is a pure function of its inputs. The caller passes the current time and one
//! [`Input`] at a time. The world pushes [`Output`]s into a buffer that the caller owns and reports
//! its next deadline. It never blocks and never reads a clock, so the same settings and the same
//! (time, input) pairs produce the same history, byte for byte.
//!
//! - `world/` is the event loop. `world/messages.rs` delivers messages between nodes.
//! - The top-level modules are components that do not depend on `World`: the schedule and its
//!   events, the network, a node with its clocks and inbox, and client connections.
//! - `world/client_events.rs` emits what the clients do, which `klamm-history` records.
//! - [`fault`] defines the faults. `world/fault/` applies them.
//! - `recipe/` defines the stages of a rolling restart, a failover and the recreation of a topic.
//! - `status.rs`, `quorum.rs` and `snapshot.rs` report the cluster's state.
//! - [`recording`] records and replays a run.
//!
//! Simulated clients are in the crate `klamm-sim-client`, which does not depend on this one.

mod capture;
mod clocks;
mod connection;
mod event;
pub mod fault;
mod inbox;
mod input;
mod livelock;
mod metrics;
mod network;
mod node;
mod nodes;
pub mod observer;
mod quorum;
pub mod recipe;
pub mod recording;
pub mod request_list;
mod requests;
mod role;
mod rpc_errors;
mod schedule;
mod settings;
mod snapshot;
mod status;
mod tap;
mod topology;
mod world;

#[cfg(test)]
mod testing;

pub use capture::{CapturedMessage, MessageSummary};
pub use connection::InFlight;
pub use fault::faulted_request::FaultedRequest;
pub use fault::release::FormerRelease;
pub use fault::{Fault, FaultError, FaultId, FaultStatus};
/// The selection of request faults, for a proxy in front of another cluster.
pub mod selection {
    pub use crate::fault::armed::{Arrival, RequestRule, Selection, prepare_throttled};
}
pub use input::{ClientRequest, Command, Input, Output, ResponseCorruption, SchemaRegistryInput};
pub use klamm_broker::partition_for_group as coordinator_partition;
#[cfg(feature = "oauth")]
pub use klamm_broker::signing_keys;
pub use klamm_broker::{
    FollowerView, GroupView, LeaderView, LogRecord, RecordHeader, ReplicaView, SaslState, StoredLog,
    StoredRecord,
};
pub use klamm_broker::{
    GroupDetails, GroupLookup, assigned_partitions, is_internal as is_internal_topic, owned_partitions,
};
pub use klamm_log::{OffsetLookup, SegmentInfo};
#[doc(inline)]
pub use klamm_sim_client::sasl;
/// Scripted clients, which run one requested operation at a time. [`Command::AddClient`] adds one
/// with a [`ClientSpec::ScriptedProducer`], `ScriptedConsumer` or `Admin`, and [`Command::Client`]
/// starts an operation. [`World::client_op`] returns its result, and [`World::client_history`]
/// returns the history of all clients.
#[doc(inline)]
pub use klamm_sim_client::scripted;
pub use klamm_sim_client::{
    Acknowledged, ClientId, ClientSpec, ConsumerReport, ConsumerSpec, ProducerReport, ProducerSpec,
    SeenRecord, TransactionOutcome, TransactionalReport, TransactionalSpec, WatcherSpec,
};
pub use livelock::Livelock;
pub use metrics::{
    ClientSeries, METRICS, Metric, MetricError, MetricFormat, MetricResult, MetricValue, Series,
};
pub use network::Network;
pub use quorum::QuorumView;
pub use requests::Timing;
pub use role::{FollowerProgress, Leadership, ReplicaRole};
pub use settings::{BrokerSpec, LinkSettings, WorldSettings};
pub use snapshot::{BrokerSnapshot, PartitionSnapshot, Snapshot, SnapshotChange, SnapshotDiff};
pub use status::{
    ClusterStatus, GroupStatus, NodeRole, NodeState, NodeStatus, PartitionStatus, ReplicaStatus,
};
pub use tap::{Tapped, Traffic};
pub use topology::{CombinedNodes, controller_ids};
pub use world::{ForkError, World, cluster_id};
pub use world::{IdleClose, Volume};
