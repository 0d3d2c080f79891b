//! Kafka's invariants for cluster metadata, checked after each change.
//!
//! A debug build panics at the first violation, with a message that names the invariant. Only the
//! changed entries are checked.

use klamm_common::NodeId;
use klamm_metadata::{MetadataDelta, MetadataImage, PartitionRegistration};

/// Panics in debug builds if a change in `delta` violates an invariant. `image` already includes
/// the changes.
pub(crate) fn assert_invariants(delta: &MetadataDelta, image: &MetadataImage) {
    if !cfg!(debug_assertions) {
        return;
    }
    for (topic_id, changed) in &delta.topics {
        let Some(topic) = image.topics.by_id(*topic_id) else { continue };
        for (index, before) in &changed.partitions {
            let Some(now) = topic.partition(*index) else { continue };
            let name = format_args!("{}-{index}", topic.name);
            assert_members(name, now);
            if let Some(before) = before {
                assert_epochs_increase(name, before, now);
            }
        }
    }
    for (id, before) in &delta.brokers {
        if let (Some(before), Some(now)) = (before, image.cluster.broker(*id)) {
            debug_assert!(
                before.epoch <= now.epoch,
                "the epoch of broker {id} must not decrease: {before:?}, {now:?}"
            );
        }
    }
}

/// Asserts that the leader, ISR, ELR and reassignment lists are consistent with the replica set.
fn assert_members(name: std::fmt::Arguments<'_>, partition: &PartitionRegistration) {
    let are_replicas = |ids: &[NodeId]| ids.iter().all(|id| partition.has_replica(*id));
    debug_assert!(are_replicas(&partition.isr), "{name}: the ISR must contain only replicas: {partition:?}");
    debug_assert!(
        !partition.has_leader() || partition.isr.contains(&partition.leader),
        "{name}: the leader must be in the ISR: {partition:?}"
    );
    debug_assert!(
        partition.elr.iter().all(|id| !partition.isr.contains(id)),
        "{name}: the ISR and the ELR must be disjoint: {partition:?}"
    );
    debug_assert!(
        are_replicas(&partition.adding_replicas) && are_replicas(&partition.removing_replicas),
        "{name}: adding and removing replicas must be in the replica set: {partition:?}"
    );
}

/// Asserts that every change bumps the partition epoch, and that the leader epoch never decreases.
fn assert_epochs_increase(
    name: std::fmt::Arguments<'_>,
    before: &PartitionRegistration,
    now: &PartitionRegistration,
) {
    debug_assert!(
        before.partition_epoch < now.partition_epoch,
        "{name}: every change must bump the partition epoch: {before:?}, {now:?}"
    );
    debug_assert!(
        before.leader_epoch <= now.leader_epoch,
        "{name}: the leader epoch must not decrease: {before:?}, {now:?}"
    );
    debug_assert!(
        before.leader == now.leader || before.leader_epoch < now.leader_epoch,
        "{name}: a leader change must bump the leader epoch: {before:?}, {now:?}"
    );
}
