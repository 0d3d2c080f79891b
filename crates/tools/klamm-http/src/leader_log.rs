//! The part of a partition's log that consumers can read.

use std::ops::Range;

use klamm_wire::Uuid;
use klamm_world::{NodeState, NodeStatus, PartitionStatus, World};

use crate::error::ApiError;

/// A partition's leader, and its offsets from the log start offset to the high watermark.
#[derive(Debug, Clone)]
pub(crate) struct LeaderLog {
    pub(crate) leader: i32,
    pub(crate) leader_epoch: i32,
    /// The topic's id. Only [`LeaderLog::serving`] sets it.
    pub(crate) topic_id: Option<Uuid>,
    pub(crate) offsets: Range<i64>,
}

impl LeaderLog {
    /// Returns the leader's log, or `None` if there is no leader or it is down.
    pub(crate) fn of(status: &PartitionStatus) -> Option<Self> {
        let leader = status.leader?;
        let log = status.logs.get(&leader)?;
        Some(Self {
            leader: leader.0,
            leader_epoch: status.leader_epoch,
            topic_id: None,
            offsets: log.log_start..log.high_watermark,
        })
    }

    /// Returns the log of each of the given partitions, or the reason that its leader cannot serve
    /// requests.
    pub(crate) fn serving(
        world: &World,
        topic: &str,
        partitions: impl IntoIterator<Item = i32>,
    ) -> Vec<(i32, Result<Self, ApiError>)> {
        let nodes = world.nodes();
        let topic_id = world.last_known_metadata().and_then(|metadata| metadata.topics.id(topic));
        let is_paused = |node: &&NodeStatus| node.state == NodeState::Paused;
        let serving = |partition| {
            let status = world.partition(topic, partition);
            let leader = status.as_ref().and_then(|status| status.leader);
            let is_paused = nodes.iter().filter(is_paused).any(|node| Some(node.node) == leader);
            let reason = match (leader, status.as_ref().and_then(Self::of)) {
                (None, _) => format!("{topic}-{partition} has no leader"),
                (Some(leader), _) if is_paused => {
                    format!("broker {leader}, the leader of {topic}-{partition}, is paused")
                }
                (Some(leader), None) => {
                    format!("broker {leader}, the leader of {topic}-{partition}, is not available")
                }
                (Some(_), Some(log)) => return Ok(Self { topic_id, ..log }),
            };
            Err(ApiError::conflict("LEADER_NOT_AVAILABLE", reason))
        };
        partitions.into_iter().map(|partition| (partition, serving(partition))).collect()
    }
}
