//! State common to consumer and share groups (Kafka's `ModernGroup`).

use klamm_wire::StrBytes;

use super::hash;
use super::subscriptions::Subscriptions;
use super::target::TargetAssignment;
use crate::host::Host;

/// The state common to consumer and share groups.
#[derive(Debug, Clone, PartialEq)]
pub(crate) struct ModernGroup {
    pub(crate) id: StrBytes,
    /// The group epoch, bumped when the members, their subscriptions or the topic metadata change.
    pub(crate) epoch: i32,
    /// The hash of the subscribed topics' metadata at the last epoch bump (KIP-1101).
    pub(crate) metadata_hash: i64,
    pub(crate) target: TargetAssignment,
    /// The subscriptions of all members.
    pub(crate) subscriptions: Subscriptions,
    /// The metadata offset and group epoch at which the metadata hash was last checked. Not
    /// persisted.
    checked: Option<(i64, i32)>,
}

impl ModernGroup {
    /// Creates a group that has not been persisted yet. Since 4.3 the first epoch that members see
    /// is 2, and the target assignment starts at the epoch before that
    /// (`TargetAssignmentMetadata.INITIAL`).
    pub(crate) fn new(id: StrBytes, initial_epoch: i32) -> Self {
        Self {
            id,
            epoch: initial_epoch,
            metadata_hash: 0,
            target: TargetAssignment::new(initial_epoch),
            subscriptions: Subscriptions::default(),
            checked: None,
        }
    }

    /// Whether the metadata hash must be checked again: the metadata has advanced, or the epoch was
    /// rolled back because its record could not be written.
    pub(crate) fn has_metadata_expired(&self, metadata_offset: i64) -> bool {
        self.checked.is_none_or(|(offset, epoch)| offset < metadata_offset || self.epoch < epoch)
    }

    /// Returns the metadata offset below which every topic creation is reflected in the group
    /// epoch. Returns `None` if the hash has not been checked since the group was loaded, or if the
    /// epoch was rolled back.
    pub(crate) fn metadata_checked(&self) -> Option<i64> {
        self.checked.filter(|(_, epoch)| *epoch <= self.epoch).map(|(offset, _)| offset)
    }

    /// Records that the metadata hash was checked.
    pub(crate) fn set_metadata_checked(&mut self, metadata_offset: i64, epoch: i32) {
        self.checked = Some((metadata_offset, epoch));
    }

    /// Computes the hash of the subscribed topics' current metadata.
    pub(crate) fn compute_metadata_hash(subscriptions: &Subscriptions, host: &dyn Host) -> i64 {
        hash::group_hash(subscriptions.topics().filter_map(|topic| hash::topic_hash(topic, host)))
    }
}
