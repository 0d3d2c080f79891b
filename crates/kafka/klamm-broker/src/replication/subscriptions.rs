//! Subscriptions of fetch sessions to partition changes.
//!
//! A subscription fires once, on the partition's next change. An abandoned session therefore has no
//! further cost.

use super::fetch_session::{FetchSession, INVALID_SESSION_ID};
use super::partition::Slot;
use super::partition::fetch::FetchParams;
use super::purgatory::fetch::FetchItem;
use super::replicas::Replicas;

/// Records in a session which replica one of its partitions resolved to. If the replica is new to
/// the session, subscribes to it and links the follower's replica state to the session.
pub(super) fn update_resolved(
    session: &mut FetchSession,
    replicas: &mut Replicas,
    index: u32,
    item: &FetchItem,
    params: &FetchParams,
) {
    let is_new = session.get_mut(index).is_some_and(|cached| cached.update_resolved(item));
    let Some(slot) = item.slot.filter(|_| is_new) else { return };
    subscribe(session, replicas, index, Some(slot));
    let Some(partition) = replicas.get_mut(slot) else { return };
    if params.is_from_follower()
        && let Some(replica) = partition.leader_state.as_mut().and_then(|l| l.remote_mut(params.replica))
    {
        replica.session_id = session.id;
    }
}

/// Subscribes a session to a partition's next change.
pub(super) fn subscribe(session: &mut FetchSession, replicas: &mut Replicas, index: u32, slot: Option<Slot>) {
    let Some(partition) = slot.and_then(|slot| replicas.get_mut(slot)) else {
        // The replica was removed after it was read, which the next response must report.
        return session.mark_dirty(index);
    };
    let id = session.id;
    let Some(cached) = session.get_mut(index) else { return };
    if !std::mem::replace(&mut cached.subscribed, true) {
        partition.subscribers.push((id, index));
    }
}

/// Unsubscribes a session from a partition, and adds `fetches` to the partition's metrics.
pub(super) fn unsubscribe(replicas: &mut Replicas, slot: Slot, session_id: i32, index: u32, fetches: u64) {
    let Some(partition) = replicas.get_mut(slot) else { return };
    partition.metrics.fetch_requests += fetches;
    partition.subscribers.retain(|subscriber| *subscriber != (session_id, index));
    if let Some(leading) = &mut partition.leader_state {
        for replica in leading.remotes.iter_mut().filter(|r| r.session_id == session_id) {
            replica.session_id = INVALID_SESSION_ID;
        }
    }
}
