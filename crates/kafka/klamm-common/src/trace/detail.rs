//! Inputs to a node's decision that its trace event has no field for.

use std::time::Duration;

use crate::ids::NodeId;

/// A fact about an event, for explanations. Released events cannot gain fields, so the trace keeps
/// details alongside them. No hash, digest or file contains a detail.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum EventDetail {
    /// The leader before a `LeaderElected`, and what qualified the new leader.
    Election { former: NodeId, basis: ElectionBasis },
    /// The `replica.lag.time.max.ms` of an `IsrProposed` that shrinks the ISR.
    MaxLag(Duration),
    /// The records that the follower of an `IsrProposed` lacks, if it joins the ISR only because
    /// the high watermark is stalled.
    JoinsBehind { records: i64, high_watermark: i64 },
    /// The replica's leader and high watermark before a `LogTruncated`.
    Truncation { leader: NodeId, high_watermark: i64, epochs: Option<ComparedEpochs> },
    /// The replica's log end offset at a `BecameLeader` or `BecameFollower`.
    LogEnd(i64),
}

/// What qualified a replica for its election.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum ElectionBasis {
    /// The replica was in the ISR, or no replica was elected.
    Isr,
    /// The replica was an eligible leader replica (KIP-966).
    Elr,
    /// The replica was in neither the ISR nor the ELR, but was the last leader.
    LastKnownLeader,
    /// The replica was only available.
    Unclean,
}

/// The leader epochs from which a follower has derived its truncation offset (KIP-101).
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct ComparedEpochs {
    /// The epoch of the follower's last record.
    pub last_fetched: i32,
    /// The leader's latest epoch that is not above `last_fetched`.
    pub common: i32,
    /// The end offset of that epoch in the leader's log.
    pub end_offset: i64,
}
