//! Methods that inspect a cluster.

use crate::api::path_segment;
use crate::cluster::Cluster;
use crate::json::Json as _;
use crate::state::{GroupStatus, NodeRole, PartitionStatus, World};
use crate::{Error, ErrorKind, NodeId, or_panic};

/// Kafka's internal topics (`Topic.isInternal`).
const INTERNAL_TOPICS: [&str; 3] = ["__consumer_offsets", "__share_group_state", "__transaction_state"];

/// # Inspecting the cluster
impl Cluster {
    /// Returns the names of the topics in alphabetical order, without Kafka's internal topics.
    ///
    /// # Errors
    ///
    /// Returns an error if no controller is running.
    pub fn topics(&self) -> Result<Vec<String>, Error> {
        let world = self.handle().api.world()?;
        let controllers: Vec<_> =
            world.nodes().into_iter().filter(|node| node.role == NodeRole::Controller).collect();
        // A proxy does not know the controllers.
        if !controllers.is_empty() && controllers.iter().all(|controller| !controller.up) {
            let message = "there is no active controller, so nothing can be listed".to_owned();
            return Err(Error::new(ErrorKind::Unavailable, message));
        }
        Ok(world.topics().into_keys().filter(|name| !INTERNAL_TOPICS.contains(&name.as_str())).collect())
    }

    /// Returns a partition's state: the leader, epochs and ISR according to the controller, and the
    /// log of each replica.
    ///
    /// # Errors
    ///
    /// Returns [`ErrorKind::NotFound`] if the partition does not exist.
    pub fn partition(&self, topic: &str, partition: i32) -> Result<PartitionStatus, Error> {
        let found = self.handle().api.get(&partition_path(topic, partition));
        Ok(crate::status::partition(&found?))
    }

    /// Returns a group's state, members, assignments and committed offsets.
    ///
    /// # Errors
    ///
    /// Returns an error if no running broker has loaded the group.
    pub fn group(&self, group: &str) -> Result<GroupStatus, Error> {
        Ok(crate::status::group(&self.handle().api.get(&format!("/v1/groups/{}", path_segment(group)))?))
    }

    /// Returns the broker that coordinates a group. As in Kafka, this depends only on the group's
    /// id, so the group does not have to exist.
    ///
    /// # Errors
    ///
    /// Returns an error if no client has used any group yet, or the group's partition of
    /// `__consumer_offsets` has no leader.
    pub fn group_coordinator(&self, group: &str) -> Result<NodeId, Error> {
        self.coordinator("groups", group)
    }

    /// Like [`Cluster::group_coordinator`], for a transactional id and `__transaction_state`.
    ///
    /// # Errors
    ///
    /// See [`Cluster::group_coordinator`].
    pub fn transaction_coordinator(&self, transactional_id: &str) -> Result<NodeId, Error> {
        self.coordinator("transactions", transactional_id)
    }

    fn coordinator(&self, collection: &str, key: &str) -> Result<NodeId, Error> {
        let found = self.handle().api.get(&format!("/v1/{collection}/{}/coordinator", path_segment(key)))?;
        Ok(NodeId(found.at("coordinator").int_or_minus_one()))
    }

    /// Returns the seed of the cluster's random choices. See
    /// [`Builder::seed`](crate::Builder::seed).
    ///
    /// # Panics
    ///
    /// Panics for a proxy, which has none.
    #[track_caller]
    pub fn seed(&self) -> u64 {
        let cluster = or_panic(self.handle().api.get("/v1/cluster"));
        cluster.at("seed").string_or_empty().parse().expect("only klamm's own cluster has a seed")
    }

    /// Returns the value of a metric by its Kafka name, such as `UnderReplicatedPartitions`,
    /// optionally with tags, such as `MessagesInPerSec,topic=orders`.
    ///
    /// The value is the sum over all nodes, or the average for ratios and times.
    ///
    /// # Errors
    ///
    /// Returns an error if the name or a tag is unknown. The message suggests a similar
    /// name or lists the valid tags.
    pub fn metric(&self, name: &str) -> Result<f64, Error> {
        let metric = self.handle().api.get(&format!("/v1/metrics/{}", path_segment(name)))?;
        Ok(metric.at("value").get().copied().unwrap_or_default())
    }

    /// Calls `f` with a snapshot of the cluster.
    #[track_caller]
    pub fn inspect<T>(&self, f: impl FnOnce(&World) -> T) -> T {
        f(&self.snapshot())
    }

    /// Returns a snapshot of the cluster.
    #[track_caller]
    pub fn snapshot(&self) -> World {
        or_panic(self.handle().api.world())
    }
}

pub(crate) fn partition_path(topic: &str, partition: i32) -> String {
    format!("/v1/topics/{}/partitions/{partition}", path_segment(topic))
}
