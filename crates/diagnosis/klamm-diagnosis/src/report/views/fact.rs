//! The causes and timers of explanations, as JSON.

use std::time::Duration;

use crate::explain::Fact as Source;
use schemars::JsonSchema;
use serde::Serialize;

/// A conclusion, a cause or an armed timer. Later releases can add kinds.
#[derive(Debug, Serialize, JsonSchema)]
#[serde(tag = "kind", rename_all = "kebab-case")]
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
    QuotaExceeded { client_id: String, quota: String },
    /// A replication throttle of a broker is delaying the fetches of a replica.
    ReplicaThrottled { replica: i32, broker: i32 },
    /// A share group has reached its limit of in-flight records in a partition.
    ShareLocksExhausted { partition: String },
    /// The first acquisition lock of that partition expires, unless it is renewed.
    LockExpires { in_ms: u64 },
    /// A broker acts as a partition's leader, although the controller has replaced it.
    StaleLeader { broker: i32, partition: String },
    /// The latest requests of an API got the same error.
    Rejected { client_id: String, api: String, error: String, requests: usize },
    /// A request has had no response for longer than its client expects.
    NoResponse { client_id: String, api: String, broker: i32 },
    /// A broker delays the response to that request. The reason is `connection_limit`,
    /// `replication`, `log_start`, `verification`, `share_state` or `controller`.
    Waits { client_id: String, reason: String },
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

impl From<Source> for Fact {
    fn from(fact: Source) -> Self {
        match fact {
            Source::Blocked => Self::Blocked,
            Source::Permanent => Self::Permanent,
            Source::Fault(id) => Self::Fault { fault: id.0 },
            Source::NodeDown(node) => Self::NodeDown { node: node.0 },
            Source::UncleanShutdown(broker) => Self::UncleanShutdown { broker: broker.0 },
            Source::Lagging { replica, behind_for } => {
                Self::Lagging { replica: replica.0, for_ms: millis(behind_for) }
            }
            Source::LeavesIsr { replica, after } => {
                Self::LeavesIsr { replica: replica.0, in_ms: millis(after) }
            }
            Source::Fenced { broker, after } => Self::Fenced { broker: broker.0, in_ms: millis(after) },
            Source::UncleanElection { after } => Self::UncleanElection { in_ms: millis(after) },
            Source::PreferredElection { partitions, after } => Self::PreferredElection {
                partitions: partitions.iter().map(ToString::to_string).collect(),
                in_ms: millis(after),
            },
            Source::ProduceTimesOut { after } => Self::ProduceTimesOut { in_ms: millis(after) },
            Source::MemberRemoved { member, after } => {
                Self::MemberRemoved { member: member.to_string(), in_ms: millis(after) }
            }
            Source::RebalanceProceeds { within } => Self::RebalanceProceeds { in_ms: millis(within) },
            Source::TransactionTimesOut { after } => Self::TransactionTimesOut { in_ms: millis(after) },
            Source::SegmentRolls { after } => Self::SegmentRolls { in_ms: millis(after) },
            Source::SegmentDeleted { end, after } => Self::SegmentDeleted { end, in_ms: millis(after) },
            Source::Compacted { end, after } => Self::Compacted { end, in_ms: millis(after) },
            Source::QuotaExceeded { client_id, quota } => {
                Self::QuotaExceeded { client_id: client_id.to_string(), quota: quota.to_owned() }
            }
            Source::ReplicaThrottled { replica, broker } => {
                Self::ReplicaThrottled { replica: replica.0, broker: broker.0 }
            }
            Source::ShareLocksExhausted { partition } => {
                Self::ShareLocksExhausted { partition: partition.to_string() }
            }
            Source::Rejected { client_id, api, error, requests } => Self::Rejected {
                client_id: client_id.to_string(),
                api: format!("{api:?}"),
                error: error.name().to_owned(),
                requests,
            },
            Source::NoResponse { client_id, api, broker } => Self::NoResponse {
                client_id: client_id.to_string(),
                api: format!("{api:?}"),
                broker: broker.0,
            },
            Source::Waits { client_id, reason } => {
                Self::Waits { client_id: client_id.to_string(), reason: reason.name().to_owned() }
            }
            Source::Queued { client_id } => Self::Queued { client_id: client_id.to_string() },
            Source::BelowMinBytes { client_id, min_bytes } => {
                Self::BelowMinBytes { client_id: client_id.to_string(), min_bytes }
            }
            Source::LockExpires { after } => Self::LockExpires { in_ms: millis(after) },
            Source::StaleLeader { broker, partition } => {
                Self::StaleLeader { broker: broker.0, partition: partition.to_string() }
            }
            Source::Redirected { client_id, partition, broker } => Self::Redirected {
                client_id: client_id.to_string(),
                partition: partition.to_string(),
                broker: broker.0,
            },
            Source::NotFetching { member } => Self::NotFetching { member: member.to_string() },
            Source::Evicted { group, times } => Self::Evicted { group: group.to_string(), times },
            Source::Unowned { partition } => Self::Unowned { partition: partition.to_string() },
            Source::OnlyAborted { partition } => Self::OnlyAborted { partition: partition.to_string() },
            Source::Unassigned { member } => Self::Unassigned { member: member.to_string() },
            Source::StartedAtEnd { client_id, partition } => {
                Self::StartedAtEnd { client_id: client_id.to_string(), partition: partition.to_string() }
            }
            Source::SilentMember { member } => Self::SilentMember { member: member.to_string() },
            Source::RevocationOverdue { member } => Self::RevocationOverdue { member: member.to_string() },
        }
    }
}

fn millis(time: Duration) -> u64 {
    u64::try_from(time.as_millis()).unwrap_or(u64::MAX)
}
