//! The previous state of the replicas that changed in the current step.

use klamm_broker::ReplicaView;
use klamm_common::NodeId;

/// Replica views keyed by partition index and node. A step changes only a few, so they are
/// unsorted. Most steps change one, and the views of the previous step are reused to avoid
/// allocation.
#[derive(Debug, Default)]
pub(super) struct PreviousViews {
    views: Vec<((usize, NodeId), ReplicaView)>,
    spare: Vec<ReplicaView>,
}

impl PreviousViews {
    /// The maximum number of views kept for reuse.
    const SPARE: usize = 16;

    /// Returns a replica's state before this step, or `None` if it did not change.
    pub(super) fn get(&self, key: (usize, NodeId)) -> Option<&ReplicaView> {
        self.views.iter().find(|(other, _)| *other == key).map(|(_, view)| view)
    }

    /// Records a replica's state before this step.
    pub(super) fn insert(&mut self, key: (usize, NodeId), view: ReplicaView) {
        match self.views.iter_mut().find(|(other, _)| *other == key) {
            Some((_, known)) => *known = view,
            None => self.views.push((key, view)),
        }
    }

    /// Resets for a new step.
    pub(super) fn clear(&mut self) {
        while let Some((_, view)) = self.views.pop() {
            if self.spare.len() < Self::SPARE {
                self.spare.push(view);
            }
        }
    }

    /// Returns a view to overwrite, reusing an allocation if possible.
    pub(super) fn spare(&mut self) -> ReplicaView {
        self.spare.pop().unwrap_or_default()
    }
}
