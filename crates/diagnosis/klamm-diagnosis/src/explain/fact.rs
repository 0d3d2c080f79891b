//! The causes and timers that explanations state.

use klamm_wire::{ApiKey, ErrorCode};

/// A conclusion, a cause or an armed timer. Its times start at the time of the question, and a
/// timer can be restarted or canceled before it fires. Later releases can add kinds.
#[derive(Debug, Clone, PartialEq, Eq)]
#[cfg_attr(feature = "views", derive(serde::Serialize, schemars::JsonSchema))]
#[cfg_attr(feature = "views", serde(tag = "kind", rename_all = "kebab-case"))]
pub enum Fact {
    /// What the question is about cannot happen now.
    Blocked,
    /// The cause is a setting or a state, and not a fault or a node that is down.
    Permanent,
    /// A fault has fired at a node or a request that is needed.
    Fault { fault: u32 },
    /// A node that is needed is not running, or is shutting down.
    NodeDown { node: i32 },
    /// A replica has lost its place in the ELR, because its broker did not shut down cleanly.
    UncleanShutdown { broker: i32 },
    /// A follower was last caught up `for_ms` ago.
    Lagging { replica: i32, for_ms: u64 },
    /// The leader proposes to remove a follower from the ISR, unless that catches up.
    LeavesIsr { replica: i32, in_ms: u64 },
    /// The session of a broker expires, unless a heartbeat arrives.
    Fenced { broker: i32, in_ms: u64 },
    /// The controller checks for partitions that need an unclean election.
    UncleanElection { in_ms: u64 },
    /// The controller checks for preferred leaders, to which it could return these partitions now.
    PreferredElection { partitions: Vec<String>, in_ms: u64 },
    /// The oldest waiting Produce request times out, unless the high watermark passes it.
    ProduceTimesOut { in_ms: u64 },
    /// The coordinator removes a member, unless it sends a heartbeat.
    MemberRemoved { member: String, in_ms: u64 },
    /// The current phase of a rebalance ends at the latest after this time.
    RebalanceProceeds { in_ms: u64 },
    /// A transaction exceeds its timeout, unless it ends.
    TransactionTimesOut { in_ms: u64 },
    /// The first record that is written after this time starts a new segment.
    SegmentRolls { in_ms: u64 },
    /// The next retention check runs, and the records below offset `end` have expired already.
    SegmentDeleted { end: i64, in_ms: u64 },
    /// The cleaner looks for work, and the records below offset `end` are due for compaction.
    Compacted { end: i64, in_ms: u64 },
    /// A quota, such as `consumer_byte_rate`, is delaying the requests of a `client.id`.
    QuotaExceeded { client_id: String, quota: &'static str },
    /// A replication throttle of a broker is delaying the fetches of a replica.
    ReplicaThrottled { replica: i32, broker: i32 },
    /// A share group has reached its limit of in-flight records in a partition.
    ShareLocksExhausted { partition: String },
    /// The first acquisition lock of that partition expires, unless it is renewed.
    LockExpires { in_ms: u64 },
    /// A broker acts as a partition's leader, although the controller has replaced it.
    StaleLeader { broker: i32, partition: String },
    /// The latest requests of an API got the same error.
    Rejected {
        client_id: String,
        #[cfg_attr(feature = "views", serde(serialize_with = "api_name"), schemars(with = "String"))]
        api: ApiKey,
        #[cfg_attr(feature = "views", serde(serialize_with = "error_name"), schemars(with = "String"))]
        error: ErrorCode,
        requests: usize,
    },
    /// A request has had no response for longer than its client expects.
    NoResponse {
        client_id: String,
        #[cfg_attr(feature = "views", serde(serialize_with = "api_name"), schemars(with = "String"))]
        api: ApiKey,
        broker: i32,
    },
    /// A broker delays the response to that request. The reason is `connection_limit`,
    /// `replication`, `log_start`, `verification`, `share_state` or `controller`.
    Waits { client_id: String, reason: &'static str },
    /// Each request on a connection waits for the one before it.
    Queued { client_id: String },
    /// A broker delays a fetch for which it has records, because they are below `fetch.min.bytes`.
    BelowMinBytes { client_id: String, min_bytes: i32 },
    /// A leader has sent a consumer to a read replica that is down or affected by a fault.
    Redirected { client_id: String, partition: String, broker: i32 },
    /// A member that owns unread or uncommitted records has stopped sending requests.
    SilentMember { member: String },
    /// A member that sends heartbeats has stopped fetching its unread records.
    NotFetching { member: String },
    /// A group with uncommitted records has lost members that did not want to leave.
    Evicted { group: String, times: usize },
    /// A stable group has assigned a subscribed partition with unread records to no member.
    Unowned { partition: String },
    /// The latest records that a `read_committed` consumer can reach are all aborted.
    OnlyAborted { partition: String },
    /// A member keeps partitions that it must revoke.
    RevocationOverdue { member: String },
    /// Other members own all partitions of a member's group.
    Unassigned { member: String },
    /// A consumer without a committed offset has started after a partition's records.
    StartedAtEnd { client_id: String, partition: String },
}

impl Fact {
    /// Returns `true` if the fact says what must be removed or changed to end a block.
    pub const fn is_cause(&self) -> bool {
        matches!(self, Self::Permanent | Self::Fault { .. } | Self::NodeDown { .. })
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

#[cfg(feature = "views")]
fn api_name<S: serde::Serializer>(api: &ApiKey, serializer: S) -> Result<S::Ok, S::Error> {
    serializer.collect_str(&format_args!("{api:?}"))
}

#[cfg(feature = "views")]
fn error_name<S: serde::Serializer>(error: &ErrorCode, serializer: S) -> Result<S::Ok, S::Error> {
    serializer.serialize_str(error.name())
}
