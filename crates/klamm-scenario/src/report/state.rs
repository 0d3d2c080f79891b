//! Takes snapshots of a world for timeline entries.

use std::fmt::Write as _;

use klamm_common::{NodeId, TopicPartition};
use klamm_metadata::ConfigResource;
use klamm_sorted::SortedMap;
use klamm_world::{NodeRole, NodeState, NodeStatus, PartitionStatus, ReplicaStatus, StoredRecord, World};

use super::PartitionSelection;
use super::{BrokerState, ControllerState, Durability, LogState, PartitionState, Record, State};

/// Maximum number of characters shown of a value, unless the whole log is shown.
const MAX_VALUE_CHARS: usize = 200;

impl State {
    /// Takes a snapshot of the cluster, with at most the last `max_records` records of each log.
    pub fn of(world: &World, max_records: usize) -> Self {
        Self::of_partitions(world, PartitionSelection::default().partitions(world), max_records)
    }

    /// Like [`State::of`], with only the given partitions.
    pub(crate) fn of_partitions(world: &World, names: Vec<TopicPartition>, max_records: usize) -> Self {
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
        let partition = |name: TopicPartition| {
            let status = world.last_known_partition(&name)?;
            let mut state =
                PartitionState::new(&status, |broker, log| records(world, (broker, &name), log, max_records));
            state.offline.extend(status.replicas.iter().filter(|id| world.is_replica_offline(**id, &name)));
            Some((name, state))
        };
        Self {
            brokers: of(NodeRole::Broker).map(broker).collect(),
            controllers: of(NodeRole::Controller).map(controller).collect(),
            durability: names.iter().map(|name| (name.clone(), durability(world, name))).collect(),
            partitions: names.into_iter().filter_map(partition).collect::<SortedMap<_, _>>(),
        }
    }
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
    let mut records = records_from(world, broker, at, first);
    if max_records < usize::MAX {
        records.iter_mut().for_each(|(_, _, value)| shorten(value));
    }
    records
}

/// Returns a replica's records from an offset on. Those of a corrupt batch read `(corrupt)`.
fn records_from(world: &World, broker: NodeId, at: &TopicPartition, first: i64) -> Vec<Record> {
    // A read ends at the first record that cannot be decoded.
    let read = |from| world.stored_log_from(broker, &at.topic, at.partition, from).unwrap_or_default();
    let mut records: Vec<_> = read(first).records.into_iter().map(record).collect();
    for batch in world.corrupt_batches(broker, at).into_iter().filter(|batch| batch.end > first) {
        let rest = read(batch.end);
        let epoch = rest
            .epochs
            .iter()
            .rfind(|entry| entry.start_offset <= batch.start)
            .map_or(0, |entry| entry.epoch);
        records.retain(|(offset, ..)| *offset < batch.start);
        records.extend(
            (batch.start.max(first)..batch.end).map(|offset| (offset, epoch, "(corrupt)".to_owned())),
        );
        records.extend(rest.records.into_iter().map(record));
    }
    records
}

/// Converts a record for display.
pub(crate) fn record(record: StoredRecord) -> Record {
    let value = if record.control {
        "(marker)".to_owned()
    } else {
        record.value.map_or_else(|| "(null)".to_owned(), |value| escape(&value))
    };
    (record.offset, record.leader_epoch, value)
}

/// Converts bytes to a string. Invalid UTF-8 and control characters are escaped as `\x00`.
fn escape(bytes: &[u8]) -> String {
    let mut text = String::new();
    for chunk in bytes.utf8_chunks() {
        for character in chunk.valid().chars() {
            if character.is_control() && !matches!(character, '\t' | '\n' | '\r') {
                let _ = write!(text, "\\x{:02x}", u32::from(character));
            } else {
                text.push(character);
            }
        }
        for byte in chunk.invalid() {
            let _ = write!(text, "\\x{byte:02x}");
        }
    }
    text
}

fn shorten(value: &mut String) {
    if let Some((end, _)) = value.char_indices().nth(MAX_VALUE_CHARS) {
        value.truncate(end);
        value.push('…');
    }
}

impl PartitionState {
    /// Creates a snapshot from a partition's status. `records` returns the records of a replica.
    pub(crate) fn new(
        status: &PartitionStatus,
        records: impl Fn(NodeId, &ReplicaStatus) -> Vec<Record>,
    ) -> Self {
        let log = |broker: NodeId, log: &ReplicaStatus| LogState {
            start: log.log_start,
            end: log.log_end,
            high_watermark: log.high_watermark,
            last_stable_offset: log.last_stable_offset,
            records: records(broker, log),
        };
        let replica = |broker: &NodeId| (*broker, status.logs.get(broker).map(|found| log(*broker, found)));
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
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn values_are_escaped_and_truncated_for_display() {
        assert_eq!(escape("grüße\n".as_bytes()), "grüße\n");
        assert_eq!(escape(b"\0\0\0\x07\x0eorder-1\xff"), r"\x00\x00\x00\x07\x0eorder-1\xff");
        let mut long = "ü".repeat(MAX_VALUE_CHARS + 1);
        shorten(&mut long);
        assert_eq!(long.chars().count(), MAX_VALUE_CHARS + 1);
        assert!(long.ends_with("ü…"));
    }
}
