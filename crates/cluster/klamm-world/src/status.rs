//! Status queries on a world, for people, tests and wait conditions.

use std::collections::BTreeMap;
use std::fmt;

use bytes::Bytes;
use klamm_broker::{Broker, LogRecord, ReplicaView, StoredLog};
use klamm_common::{NodeId, TopicPartition};
use klamm_log::ReadError;
use klamm_metadata::MetadataImage;
use klamm_sorted::SortedMap;
pub use klamm_types::state::{GroupStatus, NodeRole, NodeState, NodeStatus, PartitionStatus, ReplicaStatus};
use klamm_wire::StrBytes;

use crate::node::{Node, Slot};
use crate::world::World;

/// The status of a whole cluster. A recorded run and its replay must agree on all of it.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct ClusterStatus {
    /// All nodes, ordered by node id.
    pub nodes: Vec<NodeStatus>,
    /// All partitions.
    pub partitions: BTreeMap<TopicPartition, PartitionStatus>,
    /// All groups, by group id.
    pub groups: BTreeMap<StrBytes, GroupStatus>,
}

impl Slot {
    /// Returns `true` if the node is ready, ignoring whether it is paused.
    fn is_ready(&self) -> bool {
        match &self.node {
            Some(Node::Broker(broker)) => broker.is_ready(),
            Some(Node::Controller(controller)) => controller.is_ready(),
            #[cfg(test)]
            Some(Node::Probe(_)) => true,
            None => false,
        }
    }

    fn state(&self) -> NodeState {
        match &self.node {
            None => NodeState::Down,
            Some(_) if self.inbox.paused.is_some() => NodeState::Paused,
            Some(Node::Broker(broker)) if broker.is_starting() => NodeState::Waiting,
            Some(_) if !self.is_ready() => NodeState::NotReady,
            Some(_) => NodeState::Up,
        }
    }
}

impl World {
    /// Returns the status of all nodes, ordered by node id.
    pub fn nodes(&self) -> Vec<NodeStatus> {
        let controllers = &self.settings.controllers;
        let status = |slot: &Slot| NodeStatus {
            node: slot.id,
            role: if controllers.contains(&slot.id) { NodeRole::Controller } else { NodeRole::Broker },
            up: slot.node.is_some(),
            ready: slot.is_ready(),
            state: slot.state(),
            incarnation: slot.incarnation,
        };
        self.slots.iter().map(status).collect()
    }

    /// Returns `true` if every node is running and ready.
    pub fn is_ready(&self) -> bool {
        self.nodes().iter().all(|node| node.ready)
    }

    /// Returns `true` if a node's process is running.
    pub fn is_up(&self, node: impl Into<NodeId>) -> bool {
        self.slot(node.into()).is_some_and(|slot| self.slots[slot].node.is_some())
    }

    /// Returns `true` if a topic exists, each of its partitions has a leader, and every running
    /// broker in the ISR serves the partition.
    pub fn is_topic_ready(&self, topic: &str) -> bool {
        let Some(image) = self.metadata().and_then(|metadata| metadata.topics.by_name(topic)) else {
            return false;
        };
        image.iter().all(|(partition, registration)| {
            registration.has_leader()
                && registration.isr.iter().all(|replica| {
                    self.broker(*replica).is_none_or(|broker| broker.partition(topic, partition).is_some())
                })
        })
    }

    /// Returns `true` if every running broker has a SCRAM credential for `user`.
    pub fn is_user_known(&self, user: &str) -> bool {
        let brokers = self.settings.brokers.iter().filter_map(|spec| self.broker(spec.node));
        brokers.into_iter().all(|broker| broker.has_scram_credential(user))
    }

    /// Returns the number of times a broker's configuration has changed, and the dynamic
    /// configuration of one of its listeners, keyed without the listener prefix. Returns `None` if
    /// the broker is down.
    pub fn listener_config(
        &self,
        broker: NodeId,
        listener: &str,
    ) -> Option<(u64, SortedMap<String, String>)> {
        Some(self.broker(broker)?.listener_config(listener))
    }

    /// Returns the last metadata offset that all running brokers have applied.
    pub fn metadata_known(&self) -> i64 {
        let brokers = self.settings.brokers.iter().filter_map(|spec| self.broker(spec.node));
        let known = brokers.map(|broker| broker.image().provenance.last_contained_offset);
        known.min().unwrap_or(i64::MAX)
    }

    pub fn broker(&self, node: NodeId) -> Option<&Broker> {
        match &self.slots[self.slot(node)?].node {
            Some(Node::Broker(broker)) => Some(broker),
            _ => None,
        }
    }

    /// Returns the cluster's metadata from the active controller, or else from the most up-to-date
    /// one.
    pub fn metadata(&self) -> Option<&MetadataImage> {
        self.all_nodes().metadata()
    }

    /// Returns a partition's status, or `None` if the controller does not know the partition or no
    /// controller is running.
    pub fn partition(&self, topic: &str, partition: i32) -> Option<PartitionStatus> {
        self.partition_in(self.metadata()?, topic, partition)
    }

    /// Like [`World::metadata`], but uses the brokers' latest metadata if no controller is running.
    pub fn last_known_metadata(&self) -> Option<&MetadataImage> {
        self.all_nodes().last_known_metadata()
    }

    /// Returns a partition's status according to [`World::last_known_metadata`].
    pub fn last_known_partition(&self, at: &TopicPartition) -> Option<PartitionStatus> {
        self.partition_in(self.last_known_metadata()?, &at.topic, at.partition)
    }

    fn partition_in(&self, image: &MetadataImage, topic: &str, partition: i32) -> Option<PartitionStatus> {
        let registration = image.topics.partition_by_name(topic, partition)?;
        let logs = self
            .slots
            .iter()
            .filter_map(|slot| {
                let Some(Node::Broker(broker)) = &slot.node else { return None };
                let view = broker.partition(topic, partition)?;
                let replica = ReplicaStatus {
                    leader_epoch: view.leader_epoch,
                    log_start: view.log_start,
                    log_end: view.log_end,
                    high_watermark: view.high_watermark,
                    last_stable_offset: view.last_stable_offset,
                };
                Some((slot.id, replica))
            })
            .collect();
        Some(PartitionStatus {
            leader: registration.has_leader().then_some(registration.leader),
            leader_epoch: registration.leader_epoch,
            partition_epoch: registration.partition_epoch,
            replicas: registration.replicas.clone(),
            isr: registration.isr.clone(),
            elr: registration.elr.clone(),
            last_known_elr: registration.last_known_elr.clone(),
            adding_replicas: registration.adding_replicas.clone(),
            removing_replicas: registration.removing_replicas.clone(),
            leader_recovery_state: registration.leader_recovery_state,
            logs,
        })
    }

    /// Returns the records of a replica's log, or `None` if the broker is down or has no such
    /// replica.
    pub fn stored_log(&self, node: NodeId, topic: &str, partition: i32) -> Option<StoredLog> {
        self.broker(node)?.stored_log(topic, partition)
    }

    /// Like `stored_log`, but returns only the records from offset `first` on.
    pub fn stored_log_from(
        &self,
        node: NodeId,
        topic: &str,
        partition: i32,
        first: i64,
    ) -> Option<StoredLog> {
        self.broker(node)?.stored_log_from(topic, partition, first)
    }

    /// Returns at most `limit` records of a replica's log from offset `first` on, with their
    /// timestamps and headers. Returns `None` if the broker is down or has no such replica.
    pub fn records(
        &self,
        node: NodeId,
        topic: &str,
        partition: i32,
        first: i64,
        limit: usize,
    ) -> Option<Vec<LogRecord>> {
        self.broker(node)?.records(topic, partition, first, limit)
    }

    /// Like [`World::records`], but returns what a `read_committed` consumer would: the records
    /// below the last stable offset, without markers and aborted transactions.
    pub fn committed_records(
        &self,
        node: NodeId,
        topic: &str,
        partition: i32,
        first: i64,
        limit: usize,
    ) -> Option<Vec<LogRecord>> {
        self.broker(node)?.committed_records(topic, partition, first, limit)
    }

    /// Returns a broker's own view of a replica, or `None` if it is down or has no such replica.
    pub fn replica_view(&self, node: NodeId, partition: &TopicPartition) -> Option<ReplicaView> {
        self.broker(node)?.replica_view(partition)
    }

    /// Returns about `max_bytes` of a replica's encoded batches, starting with the one that
    /// contains `first`. Returns `None` if the broker is down or has no such replica.
    pub fn batches(
        &self,
        node: NodeId,
        (topic, partition): (&str, i32),
        first: i64,
        max_bytes: usize,
    ) -> Option<Result<Vec<Bytes>, ReadError>> {
        self.broker(node)?.batches(topic, partition, first, max_bytes)
    }

    /// Returns the number of bytes on a node's disk, including deleted files that have not been
    /// removed yet. Returns `None` if the node does not exist.
    pub fn disk_used_bytes(&self, node: NodeId) -> Option<u64> {
        let slot = self.slots.iter().find(|slot| slot.id == node)?;
        slot.disk_ref().map(|disk| disk.used_bytes())
    }

    /// Returns all topics with their partition counts, by name.
    pub fn topics(&self) -> BTreeMap<StrBytes, i32> {
        let Some(metadata) = self.metadata() else { return BTreeMap::new() };
        let count = |count: usize| i32::try_from(count).unwrap_or(i32::MAX);
        metadata.topics.iter().map(|topic| (topic.name.clone(), count(topic.iter().len()))).collect()
    }

    /// Returns all groups by id, each as seen by its most recent coordinator.
    pub fn groups(&self) -> BTreeMap<StrBytes, GroupStatus> {
        let mut groups: BTreeMap<StrBytes, GroupStatus> = BTreeMap::new();
        for slot in &self.slots {
            let Some(Node::Broker(broker)) = &slot.node else { continue };
            for (id, group) in broker.groups() {
                let other = groups.get(&id).map(|other| other.group.coordinator_epoch);
                if other.is_none_or(|other| other < group.coordinator_epoch) {
                    groups.insert(id, GroupStatus { coordinator: slot.id, group });
                }
            }
        }
        groups
    }

    /// Returns a group as seen by its most recent coordinator, or `None` if no running broker has
    /// loaded it.
    pub fn group(&self, group: &str) -> Option<GroupStatus> {
        let (id, mut latest) = (StrBytes::from(group.to_owned()), None::<GroupStatus>);
        for (coordinator, broker) in self.running_brokers() {
            if let Some(group) = broker.group(&id)
                && latest.as_ref().is_none_or(|other| other.group.coordinator_epoch < group.coordinator_epoch)
            {
                latest = Some(GroupStatus { coordinator, group });
            }
        }
        latest
    }

    /// Returns the status of the whole cluster. A recorded run and its replay must agree on all of
    /// it.
    pub fn status(&self) -> ClusterStatus {
        let mut partitions = BTreeMap::new();
        for (topic, count) in self.topics() {
            for partition in 0..count {
                if let Some(status) = self.partition(&topic, partition) {
                    partitions.insert(TopicPartition::new(topic.clone(), partition), status);
                }
            }
        }
        ClusterStatus { nodes: self.nodes(), partitions, groups: self.groups() }
    }
}

impl fmt::Display for ClusterStatus {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        for node in &self.nodes {
            writeln!(f, "{} {}: {}, incarnation {}", node.role, node.node, node.state, node.incarnation)?;
        }
        for (partition, status) in &self.partitions {
            writeln!(f, "{partition}: {status}")?;
        }
        for (id, status) in &self.groups {
            writeln!(f, "{}", klamm_common::printable(&format!("group {id}: {status}")))?;
        }
        Ok(())
    }
}
