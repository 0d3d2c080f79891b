//! The status of partitions and their replicas.

use std::collections::BTreeMap;
use std::fmt;

use crate::NodeId;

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

/// Whether a partition's leader is still recovering from an unclean election (KIP-704).
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Default)]
#[repr(i8)]
pub enum LeaderRecoveryState {
    /// The leader was elected from the ISR, or has finished recovering.
    #[default]
    Recovered = 0,
    /// The leader was elected uncleanly, and has not finished recovering.
    Recovering = 1,
}

impl LeaderRecoveryState {
    /// Returns the state for a protocol code, or `None` if the code is unknown.
    pub const fn from_code(code: i8) -> Option<Self> {
        match code {
            0 => Some(Self::Recovered),
            1 => Some(Self::Recovering),
            _ => None,
        }
    }

    /// Returns the protocol code.
    pub const fn code(self) -> i8 {
        self as i8
    }
}
