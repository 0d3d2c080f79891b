//! The status of partitions and their replicas.

use std::collections::BTreeMap;
use std::fmt;

use tinyjson::JsonValue;

use super::{node, offset};
use crate::ids::NodeId;
use crate::json::{Json as _, collect_map};

/// The status of a partition, as seen by the controller and by each replica.
#[derive(Debug, Clone, PartialEq, Eq)]
#[non_exhaustive]
pub struct PartitionStatus {
    /// The leader, or `None` if the partition has no leader.
    pub leader: Option<NodeId>,
    /// The leader epoch.
    pub leader_epoch: i32,
    /// The partition epoch.
    pub partition_epoch: i32,
    /// The replicas, starting with the preferred leader.
    pub replicas: Vec<NodeId>,
    /// The in-sync replicas.
    pub isr: Vec<NodeId>,
    /// The eligible leader replicas (KIP-966).
    pub elr: Vec<NodeId>,
    /// The status of each replica, by broker id. Only running brokers that host the partition are
    /// included.
    pub logs: BTreeMap<NodeId, ReplicaStatus>,
}

/// The status of a replica on its broker. End offsets are exclusive.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
#[non_exhaustive]
pub struct ReplicaStatus {
    /// The latest leader epoch that the broker knows.
    pub leader_epoch: i32,
    /// The log start offset.
    pub log_start: i64,
    /// The log end offset, which the next record will get.
    pub log_end: i64,
    /// The high watermark.
    pub high_watermark: i64,
    /// The last stable offset, below which all transactions are complete.
    pub last_stable_offset: i64,
}

impl PartitionStatus {
    pub(crate) fn read(value: &JsonValue) -> Self {
        let nodes = |value: &JsonValue| value.elements().iter().filter_map(node).collect();
        let log = |log: &JsonValue| Some((node(log.at("broker"))?, ReplicaStatus::read(log)));
        Self {
            leader: node(value.at("leader")),
            leader_epoch: value.at("leader_epoch").int_or_minus_one(),
            partition_epoch: value.at("partition_epoch").int_or_minus_one(),
            replicas: nodes(value.at("replicas")),
            isr: nodes(value.at("isr")),
            elr: nodes(value.at("elr")),
            logs: collect_map(value.at("logs").elements().iter().filter_map(log)),
        }
    }

    /// Returns the leader's high watermark, or `None` if no leader is running.
    pub fn high_watermark(&self) -> Option<i64> {
        Some(self.logs.get(&self.leader?)?.high_watermark)
    }

    /// Returns the leader's log end offset, or `None` if no leader is running.
    pub fn log_end(&self) -> Option<i64> {
        Some(self.logs.get(&self.leader?)?.log_end)
    }

    /// Returns `true` if every replica is in the ISR, and its log end offset and high watermark
    /// have reached the leader's log end offset.
    pub fn is_settled(&self) -> bool {
        let end = self.log_end();
        let has_all = |log: &ReplicaStatus| Some(log.log_end) == end && Some(log.high_watermark) == end;
        end.is_some()
            && self.isr.len() == self.replicas.len()
            && self.replicas.iter().all(|replica| self.logs.get(replica).is_some_and(has_all))
    }
}

impl ReplicaStatus {
    fn read(value: &JsonValue) -> Self {
        Self {
            leader_epoch: value.at("leader_epoch").int_or_minus_one(),
            log_start: offset(value.at("log_start")),
            log_end: offset(value.at("log_end")),
            high_watermark: offset(value.at("high_watermark")),
            last_stable_offset: offset(value.at("last_stable_offset")),
        }
    }
}

impl fmt::Display for PartitionStatus {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let text = |value: Option<i64>| value.map_or_else(|| "unknown".to_owned(), |value| value.to_string());
        let leader = self.leader.map_or_else(|| "none".to_owned(), |leader| leader.to_string());
        let isr: Vec<_> = self.isr.iter().map(ToString::to_string).collect();
        write!(f, "leader {leader}  epoch {}  ISR {}", self.leader_epoch, isr.join(","))?;
        write!(f, "  log end {}  high watermark {}", text(self.log_end()), text(self.high_watermark()))
    }
}
