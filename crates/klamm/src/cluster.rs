//! The async API of a running cluster.

use std::collections::BTreeMap;

use klamm_common::NodeId;
use klamm_server::Server;
use klamm_test_support::Evidence as _;
use klamm_test_support::{unknown_node, unknown_user};
use klamm_world::{PartitionStatus, Snapshot, World};

use crate::builder::Builder;
use crate::clock::Clock;
use crate::node::{Broker, Controller};
use crate::server_handle::ServerHandle;
use crate::{BrokerId, Error, ErrorKind, state};

/// A running cluster with async methods. Dropping it stops it.
///
/// ```
/// use klamm::Cluster;
///
/// # #[tokio::main(flavor = "current_thread")]
/// # async fn main() -> Result<(), klamm::Error> {
/// let cluster = Cluster::builder().topic("orders", 6, 3).start().await?;
/// // Connect any Kafka client to `cluster.bootstrap_servers()`.
/// let leader = cluster.partition("orders", 0)?.leader.expect("a new topic has leaders");
/// cluster.broker(leader)?.stop().await?;
/// let next = cluster.wait_for_new_leader("orders", 0, leader).await?;
/// assert_eq!(cluster.partition("orders", 0)?.leader, Some(next));
/// # Ok(())
/// # }
/// ```
#[derive(Debug)]
pub struct Cluster {
    handle: ServerHandle,
}

/// # Connecting clients, nodes and the clock
impl Cluster {
    /// Returns a builder with the default configuration.
    pub fn builder() -> Builder {
        Builder::default()
    }

    pub(crate) const fn new(handle: ServerHandle) -> Self {
        Self { handle }
    }

    pub(crate) const fn handle(&self) -> &ServerHandle {
        &self.handle
    }

    pub(crate) const fn handle_mut(&mut self) -> &mut ServerHandle {
        &mut self.handle
    }

    pub(crate) fn server(&self) -> &Server {
        self.handle.reporter.track_current_test();
        &self.handle.server
    }

    /// Runs an async call under the name that the test's timeout shows.
    pub(crate) async fn call<T>(&self, name: impl Into<String>, call: impl Future<Output = T>) -> T {
        self.handle.monitor().call(name, call).await
    }

    /// Returns the brokers' addresses for a client's `bootstrap.servers`, such as
    /// `127.0.0.1:40001,127.0.0.1:40002`.
    pub fn bootstrap_servers(&self) -> String {
        self.server().bootstrap_servers()
    }

    /// Returns the controllers' addresses for `bootstrap.controllers`, which clients use to connect
    /// to controllers directly.
    pub fn bootstrap_controllers(&self) -> String {
        self.handle.bootstrap_controllers()
    }

    /// Returns the client configuration for a user added with [`Builder::user`], with librdkafka's
    /// property names.
    ///
    /// It always contains `bootstrap.servers` and `security.protocol`. With SASL it also contains
    /// `sasl.mechanism`, `sasl.username` and `sasl.password`, and with TLS `ssl.ca.pem`,
    /// `ssl.certificate.pem` and `ssl.key.pem`.
    ///
    /// # Errors
    ///
    /// Returns [`ErrorKind::NotFound`] if the user does not exist.
    pub fn client_config(&self, user: &str) -> Result<BTreeMap<String, String>, Error> {
        let client = self.handle.clients.iter().find(|client| client.user.name == user);
        let client = client.ok_or_else(|| unknown_user(user))?;
        Ok(client.librdkafka(&self.bootstrap_servers()))
    }

    /// Returns the client configuration for the first user, like [`Cluster::client_config`]. For a
    /// plaintext cluster, it has only `bootstrap.servers` and `security.protocol`.
    ///
    /// # Errors
    ///
    /// Returns [`ErrorKind::NotFound`] if the cluster is secured and
    /// has no user.
    pub fn default_client_config(&self) -> Result<BTreeMap<String, String>, Error> {
        if self.handle.protocol() == "PLAINTEXT" {
            let config = [
                ("bootstrap.servers", self.bootstrap_servers()),
                ("security.protocol", "PLAINTEXT".to_owned()),
            ];
            return Ok(BTreeMap::from_iter(config.into_iter().map(|(key, value)| (key.to_owned(), value))));
        }
        self.client_config(self.handle.clients.first().map_or("client", |client| &client.user.name))
    }

    /// Returns the `bootstrap.servers` of an additional listener, or `None` if there is none with
    /// this name.
    pub fn listener(&self, name: &str) -> Option<String> {
        let listener = self.handle.listeners().iter().find(|listener| listener.name == name)?;
        Some(listener.bootstrap_servers())
    }

    /// Returns the base URL of the Schema Registry, or `None` if the cluster has none.
    pub fn schema_registry_url(&self) -> Option<&str> {
        self.server().schema_registry_url()
    }

    /// Returns the broker with this id.
    ///
    /// # Errors
    ///
    /// Returns [`ErrorKind::NotFound`] if the broker does not exist.
    pub fn broker(&self, id: impl Into<BrokerId>) -> Result<Broker<'_>, Error> {
        let NodeId(id) = id.into().node();
        let brokers = self.brokers();
        let found = brokers.iter().find(|broker| broker.id == id).cloned();
        found.ok_or_else(|| unknown_node("broker", id, brokers.iter().map(Broker::id)))
    }

    /// Returns all brokers in order of their ids, including those that are down.
    pub fn brokers(&self) -> Vec<Broker<'_>> {
        let mut brokers = Vec::new();
        for endpoint in self.handle.brokers() {
            let address = klamm_common::host_port(&endpoint.host, endpoint.port);
            brokers.push(Broker { handle: &self.handle, id: endpoint.id, address });
        }
        brokers
    }

    /// Returns the controller with this id. Controller ids are 100, 101 and 102 by default.
    ///
    /// # Errors
    ///
    /// Returns [`ErrorKind::NotFound`] if the controller does not
    /// exist.
    pub fn controller(&self, id: impl Into<BrokerId>) -> Result<Controller<'_>, Error> {
        let NodeId(id) = id.into().node();
        let all = self.handle.controllers();
        if all.contains(&id) {
            Ok(Controller { handle: &self.handle, id })
        } else {
            Err(unknown_node("controller", id, all.into_iter()))
        }
    }

    /// Returns the id of the active controller, or `None` if there is none.
    pub fn active_controller(&self) -> Option<NodeId> {
        self.handle.inspect(World::active_controller)
    }

    /// Returns the seed of the cluster's random choices. See [`Builder::seed`].
    pub fn seed(&self) -> u64 {
        self.server().seed()
    }

    /// Returns the cluster's clock, to pause, advance or speed up time.
    pub const fn clock(&self) -> Clock<'_> {
        Clock { handle: &self.handle }
    }
}

/// # Inspecting the cluster
impl Cluster {
    /// Returns a partition's state: the leader, epochs and ISR according to the controller, and the
    /// log of each replica.
    ///
    /// # Errors
    ///
    /// Returns [`ErrorKind::NotFound`] if the partition does not exist.
    pub fn partition(&self, topic: &str, partition: i32) -> Result<PartitionStatus, Error> {
        self.server().partition(topic, partition).ok_or_else(|| self.no_partition(topic, partition))
    }

    /// Returns the error for a partition that does not exist.
    pub(crate) fn no_partition(&self, topic: &str, partition: i32) -> Error {
        let hint = self.handle.inspect(|world| partition_hint(world, topic));
        Error::new(ErrorKind::NotFound, format!("partition {topic}-{partition} does not exist; {hint}"))
    }

    /// Returns the value of a metric by its Kafka name, such as `UnderReplicatedPartitions`,
    /// optionally with tags, such as `MessagesInPerSec,topic=orders`.
    ///
    /// The value is the sum over all nodes, or the average for ratios and times.
    /// `docs/reference/metrics.md` lists all metrics.
    ///
    /// # Errors
    ///
    /// Returns [`ErrorKind::NotFound`] if the name or a tag is unknown.
    /// The message suggests a similar name or lists the valid tags.
    pub fn metric(&self, name: &str) -> Result<f64, Error> {
        let metric = self.handle.inspect(|world| world.metric(name, None));
        Ok(metric.map_err(|error| Error::new(ErrorKind::NotFound, error))?.value)
    }

    /// Calls `f` with a read-only view of the cluster's state. The cluster is locked
    /// while `f` runs, as for the condition of [`Cluster::wait_until`].
    pub fn inspect<T>(&self, f: impl FnOnce(&state::World) -> T) -> T {
        let view = self.view();
        self.handle.inspect(|_| f(&view))
    }

    pub(crate) fn view(&self) -> state::World {
        state::World::live(&self.handle.server)
    }

    /// Returns the server behind the cluster, for klamm's own tests. It can change in any release.
    #[cfg(feature = "internals")]
    pub fn engine(&self) -> &Server {
        self.server()
    }

    /// Returns a consistent snapshot of all replicas, nodes and groups, and of the quorum. Compare
    /// two snapshots with [`Snapshot::diff`].
    pub fn snapshot(&self) -> Snapshot {
        self.handle.inspect(World::snapshot)
    }
}

/// # Stopping
impl Cluster {
    /// Ends the recording, if there is one, and completes its file. The cluster keeps running.
    pub async fn end_recording(&self) {
        self.call("end_recording()", self.handle.end_recording()).await;
    }

    /// Shuts down every broker gracefully, for a test that starts again from the data directory.
    /// Any other test only needs to drop the cluster.
    pub async fn stop(self) {
        self.handle.monitor().stop_services();
        // The shutdown is not a part of the test, and would distract from its findings.
        self.handle.reporter.set_evidence(self.handle.history.clone().freeze());
        self.handle.detach_consumers();
        self.handle.stop_nodes().await;
    }
}

/// Describes the existing partitions or topics, for the error about a missing partition.
fn partition_hint(world: &World, topic: &str) -> String {
    let topics = world.topics();
    match topics.get(&klamm_wire::StrBytes::from(topic.to_owned())) {
        Some(1) => "the topic has only partition 0".to_owned(),
        Some(count) => format!("the topic has partitions 0 to {}", count - 1),
        None if topics.is_empty() => "the cluster has no topics".to_owned(),
        None => {
            let names: Vec<_> = topics.keys().take(10).map(|name| &**name).collect();
            format!("the topics are {}", names.join(", "))
        }
    }
}
