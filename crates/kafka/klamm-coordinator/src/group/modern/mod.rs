//! Groups whose assignments are computed by the coordinator (KIP-848, KIP-932, KIP-1071; Kafka's
//! `coordinator.group.modern` and `coordinator.group.streams`).
//!
//! Consumer groups ([`consumer`]) and share groups ([`share`]) assign partitions. They have in
//! common the group epoch and metadata hash ([`base`]), the target assignment ([`target`],
//! [`assignor`]) and the subscription counts ([`subscriptions`]). Streams groups ([`streams`])
//! assign tasks instead.
//!
//! Group state changes only by replaying records: an operation computes its records, which are
//! appended and then replayed. Loading a log uses the same replay.

pub(crate) mod assignor;
pub(crate) mod base;
pub(crate) mod consumer;
pub(crate) mod hash;
pub(crate) mod share;
pub(crate) mod streams;
pub(crate) mod subscriptions;
pub(crate) mod target;

use klamm_sorted::{SortedMap, SortedSet};
use klamm_wire::Uuid;

/// Partitions by topic id. Topics without partitions are omitted.
pub(crate) type Partitions = SortedMap<Uuid, SortedSet<i32>>;

/// The member epoch that a member sends to leave the group
/// (`ConsumerGroupHeartbeatRequest.LEAVE_GROUP_MEMBER_EPOCH`).
pub(crate) const LEAVE_GROUP_MEMBER_EPOCH: i32 = -1;
/// The member epoch that a static member sends to leave temporarily
/// (`LEAVE_GROUP_STATIC_MEMBER_EPOCH`).
pub(crate) const LEAVE_GROUP_STATIC_MEMBER_EPOCH: i32 = -2;

/// Collects the (topic id, partitions) pairs of a record or request.
pub(crate) fn partitions(pairs: impl IntoIterator<Item = (Uuid, Vec<i32>)>) -> Partitions {
    let mut partitions = Partitions::new();
    for (topic, indexes) in pairs {
        if !indexes.is_empty() {
            partitions.entry(topic).or_default().extend(indexes);
        }
    }
    partitions
}
