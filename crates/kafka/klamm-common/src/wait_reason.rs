//! The reasons for which a node delays or rejects a client's request.

use klamm_wire::{ApiKey, ErrorCode, StrBytes};

use crate::ids::TopicPartition;

/// The reason that a request got less than its client wanted, or has no response yet, as the
/// deciding code reports it. Each reason names what would end it.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum WaitReason {
    /// The connection is muted, because the client exceeds the quota with this key.
    Quota(&'static str),
    /// The node or its listener has reached `max.connections`, and has not accepted the connection.
    ConnectionLimit,
    /// A share group has reached its limit of in-flight records.
    ShareLocks { group: StrBytes, partition: TopicPartition },
    /// The response has an error code, whose reason is a [`Rejection`](crate::Rejection).
    Rejected { api: ApiKey, error: ErrorCode },
    /// A fetch waits until this many bytes are available. At the end of a log, that is no stall.
    Records { min_bytes: i32 },
    /// The high watermark of a partition, which can be a coordinator's, must reach an offset.
    Replication { partition: TopicPartition, offset: i64 },
    /// The followers of a partition must advance their log start offsets.
    LogStart(TopicPartition),
    /// The other members of a classic group must join or sync.
    Rebalance { group: StrBytes },
    /// The coordinator of a transaction must confirm that it includes the request's partitions.
    Verification { transactional_id: StrBytes },
    /// The share coordinator must read or write a share group's state.
    ShareState,
    /// The broker has too many share sessions, and delays the error.
    ShareSessions,
    /// The active controller must respond to a request of this API.
    Controller(ApiKey),
    /// The code that has delayed the request gave no reason, which is a bug.
    Unknown,
}

impl WaitReason {
    /// Returns the name of its kind in JSON.
    pub const fn name(&self) -> &'static str {
        match self {
            Self::Quota(_) => "quota",
            Self::ShareLocks { .. } => "share_locks",
            Self::Rejected { .. } => "rejected",
            Self::Records { .. } => "records",
            Self::Replication { .. } => "replication",
            Self::LogStart(_) => "log_start",
            Self::Rebalance { .. } => "rebalance",
            Self::Verification { .. } => "verification",
            Self::ShareState => "share_state",
            Self::ShareSessions => "share_sessions",
            Self::Controller(_) => "controller",
            Self::ConnectionLimit => "connection_limit",
            Self::Unknown => "unknown",
        }
    }
}
