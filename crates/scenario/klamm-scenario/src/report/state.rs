//! Takes snapshots of a world for timeline entries.

use std::sync::Arc;

use klamm_common::{NodeId, TopicPartition};
use klamm_metadata::ConfigResource;
use klamm_sorted::SortedMap;
use klamm_world::{NodeRole, NodeState, NodeStatus, PartitionStatus, ReplicaStatus, World};

use super::PartitionSelection;
use super::{
    ActiveFaults, BrokerState, ControllerState, Durability, LogState, PartitionState, Record, ReplicaDetails,
    State,
};

/// Maximum number of characters shown of a value, unless the whole log is shown.
const MAX_VALUE_CHARS: usize = 200;
/// Maximum number of segments in the snapshot of a log.
const MAX_SEGMENTS: usize = 32;

impl State {
    /// Takes a snapshot of the cluster, with at most the last `max_records` records of each log.
    pub fn of(world: &World, max_records: usize) -> Self {
        Self::of_partitions(world, PartitionSelection::default().partitions(world), max_records)
    }

    /// Like [`State::of`], with only the given partitions.
    pub fn of_partitions(world: &World, names: Vec<TopicPartition>, max_records: usize) -> Self {
        let mut state: Self = Self::of_nodes(world);
        for name in names {
            let Some(status) = world.last_known_partition(&name) else { continue };
            let mut partition = PartitionState::new(&status, |broker, log| {
                Some(LogState::new(log, records(world, (broker, &name), log, max_records)))
            });
            partition.offline = offline_replicas(world, &name, &status);
            state.add_partition(world, name, partition);
        }
        state
    }

    /// Takes a snapshot of the brokers and controllers, without partitions.
    pub(crate) fn of_nodes(world: &World) -> Self {
        let (metadata, active, nodes) = (world.metadata(), world.active_controller(), world.nodes());
        let of = |role| nodes.iter().filter(move |node| node.role == role);
        let broker = |node: &NodeStatus| {
            let is_fenced = |image: &klamm_metadata::MetadataImage| {
                image.cluster.broker(node.node).is_none_or(|broker| broker.fenced)
            };
            let state = BrokerState {
                up: node.up,
                fenced: metadata.map(is_fenced),
                paused: node.state == NodeState::Paused,
                waiting: node.state == NodeState::Waiting,
            };
            (node.node, state)
        };
        let controller = |node: &NodeStatus| {
            let paused = node.state == NodeState::Paused;
            (node.node, ControllerState { up: node.up, paused, active: active == Some(node.node) })
        };
        Self {
            brokers: of(NodeRole::Broker).map(broker).collect(),
            controllers: of(NodeRole::Controller).map(controller).collect(),
            faults: ActiveFaults::of(world),
            ..Self::default()
        }
    }

    /// Adds a partition with its durability settings and the details of its replicas.
    pub(crate) fn add_partition(&mut self, world: &World, name: TopicPartition, partition: PartitionState) {
        self.durability.insert(name.clone(), durability(world, &name));
        let mut details: SortedMap<NodeId, ReplicaDetails> = SortedMap::new();
        for (broker, _) in &partition.replicas {
            let Some(role) = world.replica_role(*broker, &name) else { continue };
            let mut segments = world.segments(*broker, &name).unwrap_or_default();
            segments.drain(..segments.len().saturating_sub(MAX_SEGMENTS));
            details.insert(*broker, ReplicaDetails { role, segments });
        }
        self.replica_details.insert(name.clone(), details);
        self.partitions.insert(name, partition);
    }
}

/// Returns the replicas of running brokers whose log directory has failed.
pub(crate) fn offline_replicas(
    world: &World,
    name: &TopicPartition,
    status: &PartitionStatus,
) -> Vec<NodeId> {
    status.replicas.iter().copied().filter(|broker| world.is_replica_offline(*broker, name)).collect()
}

fn durability(world: &World, partition: &TopicPartition) -> Durability {
    // The controller's value has priority, because a paused or isolated broker has a stale one.
    let topic = ConfigResource::topic(partition.topic.clone());
    let configured = |name: &str| world.last_known_metadata()?.configs.get(&topic)?.get(name.as_bytes());
    let log = world.log_config(partition);
    Durability {
        min_insync_replicas: match configured("min.insync.replicas") {
            Some(value) => value.trim().parse().ok(),
            None => log.map(|config| config.min_insync_replicas),
        },
        unclean_election: match configured("unclean.leader.election.enable") {
            Some(value) => Some(value.trim().eq_ignore_ascii_case("true")),
            None => log.map(|config| config.unclean_leader_election_enable),
        },
    }
}

fn records(
    world: &World,
    (broker, at): (NodeId, &TopicPartition),
    log: &ReplicaStatus,
    max_records: usize,
) -> Vec<Record> {
    if max_records == 0 {
        return Vec::new();
    }
    let first =
        i64::try_from(max_records).map_or(i64::MIN, |max_records| log.log_end.saturating_sub(max_records));
    if max_records < usize::MAX {
        Record::read_from(world, broker, at, first)
    } else {
        records_from(world, broker, at, first)
    }
}

impl Record {
    /// Returns a replica's records from an offset on, shortened for display.
    pub fn read_from(world: &World, broker: NodeId, at: &TopicPartition, first: i64) -> Vec<Self> {
        records_from(world, broker, at, first).into_iter().map(Self::shortened).collect()
    }

    /// Shortens a long value for display.
    #[must_use]
    pub fn shortened(mut self) -> Self {
        shorten(&mut self.value);
        self
    }
}

/// Returns a replica's records from an offset on. Those of a corrupt batch read `(corrupt)`.
pub(crate) fn records_from(world: &World, broker: NodeId, at: &TopicPartition, first: i64) -> Vec<Record> {
    // A read ends at the first record that cannot be decoded.
    let read = |from| world.stored_log_from(broker, &at.topic, at.partition, from).unwrap_or_default();
    let mut records: Vec<Record> = read(first).records.into_iter().map(Record::from).collect();
    for batch in world.corrupt_batches(broker, at).into_iter().filter(|batch| batch.end > first) {
        let rest = read(batch.end);
        let epoch = rest
            .epochs
            .iter()
            .rfind(|entry| entry.start_offset <= batch.start)
            .map_or(0, |entry| entry.epoch);
        records.retain(|record| record.offset < batch.start);
        records.extend((batch.start.max(first)..batch.end).map(|offset| Record {
            offset,
            epoch,
            value: "(corrupt)".into(),
            marker: None,
        }));
        records.extend(rest.records.into_iter().map(Record::from));
    }
    records
}

fn shorten(value: &mut Arc<str>) {
    if let Some((end, _)) = value.char_indices().nth(MAX_VALUE_CHARS) {
        *value = format!("{}…", &value[..end]).into();
    }
}

impl PartitionState {
    /// Creates a snapshot from a partition's status. `log` returns the snapshot of a replica.
    pub(crate) fn new(
        status: &PartitionStatus,
        log: impl Fn(NodeId, &ReplicaStatus) -> Option<LogState>,
    ) -> Self {
        let replica =
            |broker: &NodeId| (*broker, status.logs.get(broker).and_then(|found| log(*broker, found)));
        Self {
            leader: status.leader,
            leader_epoch: status.leader_epoch,
            partition_epoch: status.partition_epoch,
            isr: status.isr.clone(),
            elr: status.elr.clone(),
            adding: status.adding_replicas.clone(),
            removing: status.removing_replicas.clone(),
            offline: Vec::new(),
            replicas: status.replicas.iter().map(replica).collect(),
            log_difference: None,
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn values_are_truncated_for_display() {
        let mut long: Arc<str> = "ü".repeat(MAX_VALUE_CHARS + 1).into();
        shorten(&mut long);
        assert_eq!(long.chars().count(), MAX_VALUE_CHARS + 1);
        assert!(long.ends_with("ü…"));
    }
}
