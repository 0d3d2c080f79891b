//! Status queries on a world, for people, tests and wait conditions.

use std::collections::BTreeMap;
use std::fmt;

use bytes::Bytes;
use klamm_broker::{Broker, GroupView, LogRecord, ReplicaView, StoredLog};
use klamm_common::{NodeId, TopicPartition};
use klamm_log::ReadError;
use klamm_metadata::{LeaderRecoveryState, MetadataImage};
use klamm_sorted::SortedMap;
use klamm_wire::StrBytes;

use crate::node::{Node, Slot};
use crate::world::World;

/// The role of a node.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum NodeRole {
    /// A broker.
    Broker,
    /// A controller.
    Controller,
}

/// A one-word summary of a node's state.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
#[non_exhaustive]
pub enum NodeState {
    /// The process is not running.
    Down,
    /// The process is paused, as by `SIGSTOP`. Its connections stay open, but it does nothing.
    Paused,
    /// The broker has not been unfenced since it started. It is registering or waiting to be
    /// unfenced.
    Waiting,
    /// The node is running but not serving: a broker that is shutting down, or a controller that
    /// knows of no active controller.
    NotReady,
    /// The node is running and serving.
    Up,
}

impl fmt::Display for NodeState {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            Self::Down => "down",
            Self::Paused => "paused",
            Self::Waiting => "waiting for the controller",
            Self::NotReady => "up, not ready",
            Self::Up => "up",
        })
    }
}

/// The status of a node.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct NodeStatus {
    /// The node's id.
    pub node: NodeId,
    /// The node's role.
    pub role: NodeRole,
    /// Whether the process is running.
    pub up: bool,
    /// Whether the node is ready. A broker is ready when it is registered, unfenced and has the
    /// metadata. A controller is ready when it is active or follows the active one.
    pub ready: bool,
    /// The node's state, which shows why it is not ready.
    pub state: NodeState,
    /// The number of times the node has been started.
    pub incarnation: u32,
}

/// A partition's status according to the controller and to each replica.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct PartitionStatus {
    /// The leader, or `None` if there is none.
    pub leader: Option<NodeId>,
    /// The leader epoch.
    pub leader_epoch: i32,
    /// The partition epoch.
    pub partition_epoch: i32,
    /// The replicas, with the preferred leader first.
    pub replicas: Vec<NodeId>,
    /// The in-sync replicas.
    pub isr: Vec<NodeId>,
    /// The eligible leader replicas (KIP-966).
    pub elr: Vec<NodeId>,
    /// The last known leader, while there is no leader and no eligible replica (KIP-966).
    pub last_known_elr: Vec<NodeId>,
    /// The replicas that a reassignment is adding (KIP-455).
    pub adding_replicas: Vec<NodeId>,
    /// The replicas that a reassignment is removing (KIP-455).
    pub removing_replicas: Vec<NodeId>,
    /// Whether the leader was elected uncleanly and has not yet reported that it recovered
    /// (KIP-704).
    pub leader_recovery_state: LeaderRecoveryState,
    /// The replicas on running brokers that have the partition, by broker id.
    pub logs: BTreeMap<NodeId, ReplicaStatus>,
}

/// A replica's status according to its broker. End offsets are exclusive.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct ReplicaStatus {
    /// The leader epoch known to the broker.
    pub leader_epoch: i32,
    /// The log start offset.
    pub log_start: i64,
    /// The log end offset.
    pub log_end: i64,
    /// The high watermark.
    pub high_watermark: i64,
    /// The last stable offset. All transactions below it are complete.
    pub last_stable_offset: i64,
}

impl PartitionStatus {
    /// Returns the leader's high watermark.
    pub fn high_watermark(&self) -> Option<i64> {
        Some(self.logs.get(&self.leader?)?.high_watermark)
    }

    /// Returns the leader's log end offset.
    pub fn log_end(&self) -> Option<i64> {
        Some(self.logs.get(&self.leader?)?.log_end)
    }

    /// Returns the leader if it is not `old` and has applied the leader change.
    pub fn new_leader(&self, old: impl Into<NodeId>) -> Option<NodeId> {
        let old: NodeId = old.into();
        let leader = self.leader.filter(|leader| *leader != old)?;
        (self.logs.get(&leader)?.leader_epoch == self.leader_epoch).then_some(leader)
    }

    /// Returns `true` if the ISR is smaller than the replica set, excluding the replicas that a
    /// reassignment is adding (`Partition.isUnderReplicated`).
    pub fn is_under_replicated(&self) -> bool {
        let adding = self.adding_replicas.iter().filter(|id| self.replicas.contains(id)).count();
        self.isr.len() < self.replicas.len() - adding
    }

    /// Returns `true` if every replica is in the ISR, and its log end offset and high watermark
    /// equal the leader's log end offset.
    pub fn is_settled(&self) -> bool {
        let end = self.log_end();
        end.is_some()
            && self.isr.len() == self.replicas.len()
            && self.replicas.iter().all(|replica| {
                let log = self.logs.get(replica);
                log.map(|log| log.log_end) == end && log.map(|log| log.high_watermark) == end
            })
    }
}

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

/// The status of a group.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct GroupStatus {
    /// The group's coordinator.
    pub coordinator: NodeId,
    /// The group's state at its coordinator.
    pub group: GroupView,
}

impl GroupStatus {
    /// Returns the offset that the group has committed for a partition, if there is one.
    pub fn committed(&self, topic: &str, partition: i32) -> Option<i64> {
        self.group.offsets.get(&TopicPartition::new(topic.to_owned(), partition)).copied()
    }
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
    #[doc(hidden)]
    pub fn is_user_known(&self, user: &str) -> bool {
        let brokers = self.settings.brokers.iter().filter_map(|spec| self.broker(spec.node));
        brokers.into_iter().all(|broker| broker.has_scram_credential(user))
    }

    /// Returns the number of times a broker's configuration has changed, and the dynamic
    /// configuration of one of its listeners, keyed without the listener prefix. Returns `None` if
    /// the broker is down.
    #[doc(hidden)]
    pub fn listener_config(
        &self,
        broker: NodeId,
        listener: &str,
    ) -> Option<(u64, SortedMap<String, String>)> {
        Some(self.broker(broker)?.listener_config(listener))
    }

    /// Returns the last metadata offset that all running brokers have applied.
    #[doc(hidden)]
    pub fn metadata_known(&self) -> i64 {
        let brokers = self.settings.brokers.iter().filter_map(|spec| self.broker(spec.node));
        let known = brokers.map(|broker| broker.image().provenance.last_contained_offset);
        known.min().unwrap_or(i64::MAX)
    }

    pub(crate) fn broker(&self, node: NodeId) -> Option<&Broker> {
        match &self.slots[self.slot(node)?].node {
            Some(Node::Broker(broker)) => Some(broker),
            _ => None,
        }
    }

    /// Returns the cluster's metadata from the active controller, or else from the most up-to-date
    /// one.
    #[doc(hidden)]
    pub fn metadata(&self) -> Option<&MetadataImage> {
        self.all_nodes().metadata()
    }

    /// Returns a partition's status, or `None` if the controller does not know the partition or no
    /// controller is running.
    pub fn partition(&self, topic: &str, partition: i32) -> Option<PartitionStatus> {
        self.partition_in(self.metadata()?, topic, partition)
    }

    /// Like [`World::metadata`], but uses the brokers' latest metadata if no controller is running.
    #[doc(hidden)]
    pub fn last_known_metadata(&self) -> Option<&MetadataImage> {
        self.all_nodes().last_known_metadata()
    }

    /// Returns a partition's status according to [`World::last_known_metadata`].
    #[doc(hidden)]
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
    #[doc(hidden)]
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
    #[doc(hidden)]
    pub fn replica_view(&self, node: NodeId, partition: &TopicPartition) -> Option<ReplicaView> {
        self.broker(node)?.replica_view(partition)
    }

    /// Returns about `max_bytes` of a replica's encoded batches, starting with the one that
    /// contains `first`. Returns `None` if the broker is down or has no such replica.
    #[doc(hidden)]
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
        self.groups().remove(group.as_bytes())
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

/// Formats node ids as Kafka does: `[1, 2, 3]`.
struct Ids<'a>(&'a [NodeId]);

impl fmt::Display for Ids<'_> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_list().entries(self.0.iter().map(|id| id.0)).finish()
    }
}

impl fmt::Display for PartitionStatus {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self.leader {
            Some(leader) => write!(f, "leader {leader}")?,
            None => f.write_str("no leader")?,
        }
        write!(
            f,
            " epoch {} partition epoch {} replicas {} ISR {}",
            self.leader_epoch,
            self.partition_epoch,
            Ids(&self.replicas),
            Ids(&self.isr)
        )?;
        if !self.elr.is_empty() {
            write!(f, " ELR {}", Ids(&self.elr))?;
        }
        for (name, ids) in [
            ("last known ELR", &self.last_known_elr),
            ("adding", &self.adding_replicas),
            ("removing", &self.removing_replicas),
        ] {
            if !ids.is_empty() {
                write!(f, " {name} {}", Ids(ids))?;
            }
        }
        if self.leader_recovery_state == LeaderRecoveryState::Recovering {
            f.write_str(" recovering")?;
        }
        for (broker, log) in &self.logs {
            write!(
                f,
                "; {broker}: {}..{} high watermark {}",
                log.log_start, log.log_end, log.high_watermark
            )?;
        }
        Ok(())
    }
}

impl fmt::Display for GroupStatus {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let GroupView { state, generation, protocol, members, offsets, .. } = &self.group;
        write!(f, "{state} generation {generation} coordinator {}", self.coordinator)?;
        if let Some(protocol) = protocol {
            write!(f, " protocol {protocol}")?;
        }
        for (member, client) in members {
            write!(f, "; {client} as {member}")?;
        }
        for (partition, offset) in offsets {
            write!(f, "; {partition} at {offset}")?;
        }
        Ok(())
    }
}

impl fmt::Display for ClusterStatus {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        for node in &self.nodes {
            let role = match node.role {
                NodeRole::Broker => "broker",
                NodeRole::Controller => "controller",
            };
            writeln!(f, "{role} {}: {}, incarnation {}", node.node, node.state, node.incarnation)?;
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
