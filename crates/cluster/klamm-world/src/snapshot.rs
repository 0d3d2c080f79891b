//! Consistent snapshots of the whole cluster: the state of every replica, every node and the quorum
//! at one instant.

use std::collections::BTreeMap;
use std::fmt;

use klamm_broker::{Broker, ReplicaView};
use klamm_common::{NodeId, Timestamp, TopicPartition};
use klamm_controller::QuorumView;
use klamm_metadata::PartitionRegistration;
use klamm_wire::StrBytes;

use crate::node::Node;
use crate::status::{GroupStatus, NodeRole, NodeStatus};
use crate::world::World;

/// The cluster's state at one instant. End offsets are exclusive.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Snapshot {
    /// The world time at which the snapshot was taken.
    pub at: Timestamp,
    /// The running controllers, by node id.
    pub quorum: BTreeMap<NodeId, QuorumView>,
    /// The running brokers, by node id.
    pub brokers: BTreeMap<NodeId, BrokerSnapshot>,
    /// All nodes, ordered by node id.
    pub nodes: Vec<NodeStatus>,
    /// All partitions known to the controller or to a broker.
    pub partitions: BTreeMap<TopicPartition, PartitionSnapshot>,
    /// All groups, by group id.
    pub groups: BTreeMap<StrBytes, GroupStatus>,
    /// The number of messages in transit and of calls waiting for a response.
    pub pending: usize,
    /// The number of open client connections.
    pub connections: usize,
}

/// A broker's state in a snapshot.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct BrokerSnapshot {
    /// The broker epoch, or -1 before the broker has registered.
    pub epoch: i64,
    /// The offset after the last metadata record that the broker applied.
    pub applied: i64,
    /// The number of requests in purgatories: `acks=all` produces, long-polling fetches and record
    /// deletions.
    pub waiting: usize,
    /// The number of open fetch sessions.
    pub sessions: usize,
}

/// A partition's state according to the controller and to each replica.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct PartitionSnapshot {
    /// The controller's registration, or `None` if the controller does not know the partition.
    pub registration: Option<PartitionRegistration>,
    /// The replicas on running brokers, by broker id.
    pub replicas: BTreeMap<NodeId, ReplicaView>,
}

impl World {
    /// The cluster as it is now.
    pub fn snapshot(&self) -> Snapshot {
        let mut snapshot = Snapshot {
            at: self.now(),
            quorum: self.quorum(),
            brokers: BTreeMap::new(),
            nodes: self.nodes(),
            partitions: BTreeMap::new(),
            groups: self.groups(),
            pending: self.pending(),
            connections: self.connections(),
        };
        for topic in self.metadata().into_iter().flat_map(|metadata| metadata.topics.iter()) {
            for (index, registration) in topic.iter() {
                let name = TopicPartition { topic: topic.name.clone(), partition: index };
                let registration = Some((**registration).clone());
                let partition = PartitionSnapshot { registration, replicas: BTreeMap::new() };
                snapshot.partitions.insert(name, partition);
            }
        }
        for slot in &self.slots {
            let Some(Node::Broker(node)) = &slot.node else { continue };
            snapshot.brokers.insert(slot.id, BrokerSnapshot::of(node));
            for replica in node.inspect() {
                let empty = || PartitionSnapshot { registration: None, replicas: BTreeMap::new() };
                let partition = snapshot.partitions.entry(replica.name().clone()).or_insert_with(empty);
                partition.replicas.insert(slot.id, replica.view());
            }
        }
        snapshot
    }
}

impl BrokerSnapshot {
    fn of(node: &Broker) -> Self {
        Self {
            epoch: node.epoch(),
            applied: node.applied_metadata(),
            waiting: node.pending_operations(),
            sessions: node.fetch_sessions(),
        }
    }
}

/// One value in a snapshot: ((subject, property), value).
type Fact = ((String, &'static str), String);

impl Snapshot {
    /// Flattens the snapshot into a list of values.
    fn facts(&self) -> Vec<Fact> {
        let mut facts = Facts::default();
        for node in &self.nodes {
            let role = if node.role == NodeRole::Broker { "broker" } else { "controller" };
            let of = format!("{role} {}", node.node);
            facts.add(&of, "state", node.state);
            facts.add(&of, "incarnation", node.incarnation);
            if let Some(controller) = self.quorum.get(&node.node) {
                facts.add(&of, "quorum state", controller.state);
                facts.add(&of, "quorum epoch", controller.epoch);
                facts.add(&of, "quorum leader", controller.leader);
                facts.add(&of, "metadata log end", controller.log_end);
                facts.add(&of, "metadata high watermark", controller.high_watermark);
            }
            if let Some(broker) = self.brokers.get(&node.node) {
                facts.add(&of, "broker epoch", broker.epoch);
                facts.add(&of, "metadata applied", broker.applied);
                facts.add(&of, "waiting requests", broker.waiting);
                facts.add(&of, "fetch sessions", broker.sessions);
            }
        }
        for (name, partition) in &self.partitions {
            partition.facts(&name.to_string(), &mut facts);
        }
        for (id, group) in &self.groups {
            facts.add(&format!("group {id}"), "state", group);
        }
        facts.add("world", "pending", self.pending);
        facts.add("world", "connections", self.connections);
        facts.0
    }

    /// Returns the changes from this snapshot to `later`.
    pub fn diff(&self, later: &Self) -> SnapshotDiff {
        let (mut before, after) = (BTreeMap::from_iter(self.facts()), later.facts());
        let mut changes = Vec::new();
        for ((of, what), now) in after {
            let was = before.remove(&(of.clone(), what));
            if was.as_ref() != Some(&now) {
                changes.push(SnapshotChange { of, what, before: was, after: Some(now) });
            }
        }
        let gone = before.into_iter();
        changes.extend(gone.map(|((of, what), was)| SnapshotChange {
            of,
            what,
            before: Some(was),
            after: None,
        }));
        SnapshotDiff { from: self.at, to: later.at, changes }
    }
}

#[derive(Default)]
struct Facts(Vec<Fact>);

impl Facts {
    fn add(&mut self, of: &str, what: &'static str, value: impl fmt::Display) {
        self.0.push(((of.to_owned(), what), value.to_string()));
    }

    fn add_ids(&mut self, of: &str, what: &'static str, ids: &[NodeId]) {
        self.add(of, what, Ids(ids));
    }
}

impl PartitionSnapshot {
    fn facts(&self, name: &str, facts: &mut Facts) {
        if let Some(registration) = &self.registration {
            facts.add(name, "leader", registration.leader);
            facts.add(name, "leader epoch", registration.leader_epoch);
            facts.add(name, "partition epoch", registration.partition_epoch);
            facts.add_ids(name, "replicas", &registration.replicas);
            facts.add_ids(name, "ISR", &registration.isr);
            for (what, ids) in [
                ("ELR", &registration.elr),
                ("last known ELR", &registration.last_known_elr),
                ("adding", &registration.adding_replicas),
                ("removing", &registration.removing_replicas),
            ] {
                if !ids.is_empty() {
                    facts.add_ids(name, what, ids);
                }
            }
        }
        for (broker, replica) in &self.replicas {
            let of = format!("{name} on {broker}");
            let epochs = replica.epochs.iter().map(|entry| format!("{}@{}", entry.epoch, entry.start_offset));
            facts.add(&of, "leader epoch", replica.leader_epoch);
            facts.add(&of, "log start", replica.log_start);
            facts.add(&of, "high watermark", replica.high_watermark);
            facts.add(&of, "log end", replica.log_end);
            facts.add(&of, "epochs", epochs.collect::<Vec<_>>().join(" "));
            if let Some(leading) = &replica.leading {
                facts.add_ids(&of, "maximal ISR", &leading.maximal_isr);
                facts.add(&of, "ISR change in flight", if leading.in_flight { "yes" } else { "no" });
            }
        }
    }
}

struct Ids<'a>(&'a [NodeId]);

impl fmt::Display for Ids<'_> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_list().entries(self.0.iter().map(|id| id.0)).finish()
    }
}

/// Prints one line per subject, with all of its properties.
impl fmt::Display for Snapshot {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "at {}", self.at)?;
        let mut last = String::new();
        for ((of, what), value) in self.facts() {
            if of == last {
                write!(f, ", {what} {value}")?;
            } else {
                write!(f, "\n{of}: {what} {value}")?;
                last = of;
            }
        }
        writeln!(f)
    }
}

/// The differences between two snapshots.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct SnapshotDiff {
    /// The time of the first snapshot.
    pub from: Timestamp,
    /// The time of the second snapshot.
    pub to: Timestamp,
    /// The values that differ.
    pub changes: Vec<SnapshotChange>,
}

/// One value that differs between two snapshots.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct SnapshotChange {
    /// The subject, such as `t-0`, `t-0 on 2` or `broker 1`.
    pub of: String,
    /// The property, such as `leader` or `high watermark`.
    pub what: &'static str,
    /// The value in the first snapshot, or `None` if it is absent.
    pub before: Option<String>,
    /// The value in the second snapshot, or `None` if it is absent.
    pub after: Option<String>,
}

impl SnapshotDiff {
    /// Returns `true` if there are no differences.
    pub fn is_empty(&self) -> bool {
        self.changes.is_empty()
    }
}

impl fmt::Display for SnapshotDiff {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        writeln!(f, "from {} to {}", self.from, self.to)?;
        for SnapshotChange { of, what, before, after } in &self.changes {
            let text = |value: &Option<String>| value.clone().unwrap_or_else(|| "none".to_owned());
            writeln!(f, "{of}: {what} {} -> {}", text(before), text(after))?;
        }
        Ok(())
    }
}
