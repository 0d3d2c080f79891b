//! Tracks which partitions may have been modified, for checkers that inspect a broker after every
//! step.

use std::fmt;

use super::partition::Slot;

/// A modification counter, and its value at each partition's last modification.
#[derive(Clone, Default)]
pub(super) struct DirtyPartitions {
    count: u64,
    /// The counter value at the last modification of each slot.
    slots: Vec<u64>,
    /// The counter value when a partition was last added or removed.
    layout_changed: u64,
}

impl fmt::Debug for DirtyPartitions {
    /// Omits the counts, because brokers in the same state may have reached it through different
    /// modifications.
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("Touches")
    }
}

impl DirtyPartitions {
    pub(super) const fn count(&self) -> u64 {
        self.count
    }

    /// Records that a partition may change.
    pub(super) fn mark(&mut self, slot: Slot) {
        self.count += 1;
        if let Some(marked_at) = self.slots.get_mut(slot.0 as usize) {
            *marked_at = self.count;
        }
    }

    /// Records that all partitions may change.
    pub(super) fn mark_all(&mut self) {
        self.count += 1;
        self.slots.fill(self.count);
    }

    /// Records that a partition is added or removed. `slots` is the size of the table.
    pub(super) fn on_layout_change(&mut self, slots: usize) {
        self.count += 1;
        self.layout_changed = self.count;
        self.slots.resize(slots, 0);
    }

    /// Returns the counter value at each slot's last modification, or `None` if a partition was
    /// added or removed after `since`.
    pub(super) fn since(&self, since: u64) -> Option<&[u64]> {
        (self.layout_changed <= since).then_some(&self.slots)
    }
}
