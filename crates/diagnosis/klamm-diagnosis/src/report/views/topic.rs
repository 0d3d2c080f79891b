//! Topics and their partitions.

use klamm_common::NodeId;
use klamm_common::is_internal_topic;
use klamm_common::state::LeaderRecoveryState;
use klamm_world::{PartitionStatus, ReplicaStatus, World};
use schemars::JsonSchema;
use serde::Serialize;

/// A topic and its partitions.
#[derive(Debug, Serialize, JsonSchema)]
pub struct Topic {
    name: String,
    /// Whether this is an internal topic.
    internal: bool,
    /// The partitions, in index order.
    partitions: Vec<Partition>,
}

/// A partition's state according to the controller, and the log of each replica.
#[derive(Debug, Serialize, JsonSchema)]
pub struct Partition {
    topic: String,
    partition: i32,
    /// The leader's node id, or null if there is no leader.
    leader: Option<i32>,
    leader_epoch: i32,
    partition_epoch: i32,
    /// The replicas, the preferred leader first.
    replicas: Vec<i32>,
    /// The in-sync replicas.
    isr: Vec<i32>,
    /// The eligible leader replicas.
    elr: Vec<i32>,
    /// The last known leader, while there is no leader and no eligible replica.
    last_known_elr: Vec<i32>,
    /// The replicas that a reassignment is adding.
    adding_replicas: Vec<i32>,
    /// The replicas that a reassignment is removing.
    removing_replicas: Vec<i32>,
    /// Whether the leader was elected uncleanly, and has not yet reported that it recovered.
    recovering: bool,
    /// The leader's high watermark, or null if there is no leader.
    high_watermark: Option<i64>,
    /// The leader's log end offset, or null if there is no leader.
    log_end_offset: Option<i64>,
    /// The log of each replica whose broker is running.
    logs: Vec<Log>,
}

/// A replica's log. End offsets are exclusive.
#[derive(Debug, Serialize, JsonSchema)]
struct Log {
    /// The node id of the replica's broker.
    broker: i32,
    leader_epoch: i32,
    log_start_offset: i64,
    log_end_offset: i64,
    high_watermark: i64,
    last_stable_offset: i64,
}

fn ids(nodes: &[NodeId]) -> Vec<i32> {
    nodes.iter().map(|node| node.0).collect()
}

impl Partition {
    /// Builds the view of a partition from its status.
    pub fn new(topic: &str, partition: i32, status: &PartitionStatus) -> Self {
        let log = |(broker, log): (&NodeId, &ReplicaStatus)| Log {
            broker: broker.0,
            leader_epoch: log.leader_epoch,
            log_start_offset: log.log_start,
            log_end_offset: log.log_end,
            high_watermark: log.high_watermark,
            last_stable_offset: log.last_stable_offset,
        };
        Self {
            topic: topic.to_owned(),
            partition,
            leader: status.leader.map(|leader| leader.0),
            leader_epoch: status.leader_epoch,
            partition_epoch: status.partition_epoch,
            replicas: ids(&status.replicas),
            isr: ids(&status.isr),
            elr: ids(&status.elr),
            last_known_elr: ids(&status.last_known_elr),
            adding_replicas: ids(&status.adding_replicas),
            removing_replicas: ids(&status.removing_replicas),
            recovering: status.leader_recovery_state == LeaderRecoveryState::Recovering,
            high_watermark: status.high_watermark(),
            log_end_offset: status.log_end(),
            logs: status.logs.iter().map(log).collect(),
        }
    }
}

impl Topic {
    /// Builds the view of a topic with `count` partitions.
    pub fn new(world: &World, name: &str, count: i32) -> Self {
        let partition = |at| Some(Partition::new(name, at, &world.partition(name, at)?));
        Self {
            name: name.to_owned(),
            internal: is_internal_topic(name),
            partitions: (0..count).filter_map(partition).collect(),
        }
    }
}

/// Returns all topics.
pub fn topics(world: &World) -> Vec<Topic> {
    world.topics().iter().map(|(name, count)| Topic::new(world, name, *count)).collect()
}
