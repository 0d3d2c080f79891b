//! The causes and timers that explanations state.

use std::time::Duration;

use klamm_common::{NodeId, TopicPartition, WaitReason};
use klamm_wire::{ApiKey, ErrorCode, StrBytes};

use klamm_world::fault::FaultId;

/// A conclusion, a cause or a timer that a node has armed. Its durations start at the time of the
/// question. A timer can be restarted or canceled before it fires.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Fact {
    /// What the question is about cannot happen now.
    Blocked,
    /// The cause is a setting or a state, and not a fault or a node that is down.
    Permanent,
    /// A fault has fired at a node or a request that is needed.
    Fault(FaultId),
    /// A node that is needed is not running, or is shutting down.
    NodeDown(NodeId),
    /// A replica has lost its place in the ELR, because its broker did not shut down cleanly.
    UncleanShutdown(NodeId),
    /// A follower was last caught up this long ago.
    Lagging { replica: NodeId, behind_for: Duration },
    /// The leader proposes to remove a follower from the ISR, unless that catches up.
    LeavesIsr { replica: NodeId, after: Duration },
    /// The session of a broker expires, unless a heartbeat arrives.
    Fenced { broker: NodeId, after: Duration },
    /// The controller checks for partitions that need an unclean election.
    UncleanElection { after: Duration },
    /// The controller checks for preferred leaders, to which it could return these partitions now.
    PreferredElection { partitions: Vec<TopicPartition>, after: Duration },
    /// The oldest waiting Produce request times out, unless the high watermark passes it.
    ProduceTimesOut { after: Duration },
    /// The coordinator removes a member, unless it sends a heartbeat.
    MemberRemoved { member: StrBytes, after: Duration },
    /// The current phase of a rebalance ends at the latest after this time.
    RebalanceProceeds { within: Duration },
    /// A transaction exceeds its timeout, unless it ends.
    TransactionTimesOut { after: Duration },
    /// The first record that is written after this time starts a new segment.
    SegmentRolls { after: Duration },
    /// The next retention check runs, and the records below an offset have expired already.
    SegmentDeleted { end: i64, after: Duration },
    /// The cleaner looks for work, and the records below an offset are due for compaction.
    Compacted { end: i64, after: Duration },
    /// A quota is delaying the requests of a `client.id`.
    QuotaExceeded { client_id: StrBytes, quota: &'static str },
    /// A replication throttle of a broker is delaying the fetches of a replica.
    ReplicaThrottled { replica: NodeId, broker: NodeId },
    /// A share group has reached its limit of in-flight records in a partition.
    ShareLocksExhausted { partition: TopicPartition },
    /// The first acquisition lock of that partition expires, unless it is renewed.
    LockExpires { after: Duration },
    /// A broker acts as a partition's leader, although the controller has replaced it.
    StaleLeader { broker: NodeId, partition: TopicPartition },
    /// The latest requests of an API got the same error.
    Rejected { client_id: StrBytes, api: ApiKey, error: ErrorCode, requests: usize },
    /// A request has had no response for longer than its client expects.
    NoResponse { client_id: StrBytes, api: ApiKey, broker: NodeId },
    /// A broker delays the response to that request.
    Waits { client_id: StrBytes, reason: WaitReason },
    /// Each request on a connection waits for the one before it.
    Queued { client_id: StrBytes },
    /// A broker delays a fetch for which it has records, because they are too few.
    BelowMinBytes { client_id: StrBytes, min_bytes: i32 },
    /// A leader has sent a consumer to a read replica that is down or affected by a fault.
    Redirected { client_id: StrBytes, partition: TopicPartition, broker: NodeId },
    /// A member that owns unread or uncommitted records has stopped sending requests.
    SilentMember { member: StrBytes },
    /// A member that sends heartbeats has stopped fetching its unread records.
    NotFetching { member: StrBytes },
    /// A group with uncommitted records has lost members that did not want to leave.
    Evicted { group: StrBytes, times: usize },
    /// A stable group has assigned a subscribed partition with unread records to no member.
    Unowned { partition: TopicPartition },
    /// The latest records that a `read_committed` consumer can reach are all aborted.
    OnlyAborted { partition: TopicPartition },
    /// A member keeps partitions that it must revoke.
    RevocationOverdue { member: StrBytes },
    /// Other members own all partitions of a member's group.
    Unassigned { member: StrBytes },
    /// A consumer without a committed offset has started after a partition's records.
    StartedAtEnd { client_id: StrBytes, partition: TopicPartition },
}

impl Fact {
    /// Returns `true` if the fact says what must be removed or changed to end a block.
    pub const fn is_cause(&self) -> bool {
        matches!(self, Self::Permanent | Self::Fault(_) | Self::NodeDown(_))
    }

    /// Returns `true` if the fact is about what holds up a particular client.
    pub const fn is_stall(&self) -> bool {
        matches!(
            self,
            Self::QuotaExceeded { .. }
                | Self::ShareLocksExhausted { .. }
                | Self::Rejected { .. }
                | Self::NoResponse { .. }
                | Self::Queued { .. }
                | Self::BelowMinBytes { .. }
                | Self::Redirected { .. }
                | Self::NotFetching { .. }
                | Self::Evicted { .. }
                | Self::Unowned { .. }
                | Self::SilentMember { .. }
                | Self::RevocationOverdue { .. }
        )
    }

    /// Returns `true` if the fact is a block, a stall or a cause.
    pub const fn is_trouble(&self) -> bool {
        self.is_cause() || self.is_stall() || matches!(self, Self::Blocked)
    }
}
