//! Cluster faults: state changes that an operator or a failure could cause, applied immediately.

use std::fmt;

use crate::{NodeId, StrBytes, TopicPartition};

/// A forced change of the cluster's state.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum ClusterFault {
    /// The controller moves a partition's leadership to another in-sync replica.
    MoveLeader {
        /// The partition.
        partition: TopicPartition,
        /// The new leader.
        to: NodeId,
    },
    /// The controller moves a group's coordinator to another broker, by moving the leadership of
    /// the group's `__consumer_offsets` partition.
    MoveCoordinator {
        /// The group id.
        group: StrBytes,
        /// The new coordinator. It must be an in-sync replica of that partition.
        to: NodeId,
    },
    /// Freezes a partition's ISR: the leader's AlterPartition requests do not reach the controller
    /// until the fault is healed.
    HoldIsr {
        /// The partition.
        partition: TopicPartition,
    },
    /// The controller sets a partition's ISR, regardless of what the replicas contain.
    SetIsr {
        /// The partition.
        partition: TopicPartition,
        /// The new ISR. It must consist of replicas and include the leader.
        isr: Vec<NodeId>,
    },
    /// Every running broker with a replica of the partition runs a log maintenance task
    /// immediately.
    Log {
        /// The partition.
        partition: TopicPartition,
        /// The task to run.
        work: LogWork,
    },
    /// A group's coordinator starts a rebalance.
    ForceRebalance {
        /// The group id.
        group: StrBytes,
    },
    /// A group's coordinator expires a member's session.
    ExpireMember {
        /// The group id.
        group: StrBytes,
        /// The member id or the member's `client.id`.
        member: StrBytes,
    },
    /// A new controller starts with an empty disk. It follows the metadata quorum as an observer
    /// until it is added as a voter (AddRaftVoter).
    AddController {
        /// The new controller's node id. It must not be in use.
        node: NodeId,
    },
}

/// A log maintenance task that a broker normally runs periodically.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum LogWork {
    /// Rolls a new segment, unless the active segment is empty.
    Roll,
    /// Deletes the segments that the topic's retention settings allow to be deleted.
    ApplyRetention,
    /// Compacts all segments except the active one, regardless of the dirty ratio.
    Compact,
}

impl fmt::Display for ClusterFault {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::MoveLeader { partition, to } => write!(f, "move leader of {partition} to {to}"),
            Self::MoveCoordinator { group, to } => write!(f, "move coordinator of group {group} to {to}"),
            Self::HoldIsr { partition } => write!(f, "hold ISR of {partition}"),
            Self::SetIsr { partition, isr } => {
                let isr: Vec<_> = isr.iter().map(|node| node.0).collect();
                write!(f, "set ISR of {partition} to {isr:?}")
            }
            Self::Log { partition, work: LogWork::Roll } => write!(f, "roll {partition}"),
            Self::Log { partition, work: LogWork::ApplyRetention } => {
                write!(f, "apply retention to {partition}")
            }
            Self::Log { partition, work: LogWork::Compact } => write!(f, "compact {partition}"),
            Self::ForceRebalance { group } => write!(f, "rebalance group {group}"),
            Self::AddController { node } => write!(f, "add controller {node}"),
            Self::ExpireMember { group, member } => write!(f, "expire member {member} of group {group}"),
        }
    }
}
