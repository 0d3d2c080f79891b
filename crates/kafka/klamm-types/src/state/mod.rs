//! The state of a cluster: its nodes, partitions, records and groups.

mod group;
mod names;
mod node;
mod partition;
mod record;

pub use group::{GroupStatus, GroupView};
pub use names::{GroupState, GroupType, QuorumState, RecordState, TransactionState};
pub use node::{NodeRole, NodeState, NodeStatus};
pub use partition::{LeaderRecoveryState, PartitionStatus, ReplicaStatus};
pub use record::{DecodedRecord, LogRecord, RecordHeader};
