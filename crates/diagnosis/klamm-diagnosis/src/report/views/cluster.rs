//! The cluster as a whole.

use klamm_common::NodeId;
use klamm_common::config::{broker, declared_replication_factor};
use klamm_world::World;
use schemars::JsonSchema;
use serde::Serialize;

use crate::report::views::{Group, Node, Topic, groups, nodes, topics};

/// A summary of the cluster and its nodes.
#[derive(Debug, Serialize, JsonSchema)]
pub struct Cluster {
    /// The brokers as a `bootstrap.servers` value.
    bootstrap_servers: String,
    /// The controllers as a `bootstrap.controllers` value. Empty for a proxy, or if their listener
    /// is closed.
    pub bootstrap_controllers: String,
    /// The URL of the Schema Registry, or null if there is none.
    pub schema_registry: Option<String>,
    /// The cluster id.
    cluster_id: String,
    /// The seed of the cluster's random choices, which `KLAMM_SEED` sets, as a decimal string.
    /// Null for a proxy.
    seed: Option<String>,
    /// The Kafka release that the cluster emulates.
    kafka_version: String,
    /// The klamm version.
    klamm_version: &'static str,
    /// The replication factor of a topic that `--topic` declares without one. Null for a proxy.
    declared_replication_factor: Option<i16>,
    /// The node id of the active controller, or null if there is none.
    active_controller: Option<i32>,
    /// Whether every node is running and ready.
    ready: bool,
    /// All brokers and controllers.
    nodes: Vec<Node>,
}

impl Cluster {
    /// Builds the summary. `addresses` has each broker's id and advertised `host:port`.
    pub fn new(world: &World, addresses: &[(i32, String)]) -> Self {
        let settings = world.settings();
        let configured = settings.config.get(broker::DEFAULT_REPLICATION_FACTOR.name());
        let factor = declared_replication_factor(configured.map(String::as_str), settings.brokers.len());
        Self {
            bootstrap_servers: addresses.iter().map(|(_, at)| at.as_str()).collect::<Vec<_>>().join(","),
            bootstrap_controllers: world.settings().bootstrap_controllers(),
            schema_registry: None,
            cluster_id: world.cluster_id().to_string(),
            seed: Some(world.settings().seed.to_string()),
            kafka_version: world.settings().kafka_version.to_string(),
            klamm_version: env!("CARGO_PKG_VERSION"),
            declared_replication_factor: Some(factor),
            active_controller: world.active_controller().map(|NodeId(id)| id),
            ready: world.is_ready(),
            nodes: nodes(world, addresses),
        }
    }
}

/// The state of the whole cluster at one point in time.
#[derive(Debug, Serialize, JsonSchema)]
pub struct Snapshot {
    /// The cluster and its nodes.
    cluster: Cluster,
    /// All topics with their partitions, including internal topics.
    topics: Vec<Topic>,
    /// All groups.
    groups: Vec<Group>,
    /// The number of open client connections.
    connections: usize,
}

impl Snapshot {
    /// Builds the snapshot.
    pub fn new(world: &World, cluster: Cluster) -> Self {
        Self { cluster, topics: topics(world), groups: groups(world), connections: world.connections() }
    }
}
