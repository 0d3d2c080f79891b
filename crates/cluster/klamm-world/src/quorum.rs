//! Inspection of the metadata quorum.

use std::collections::BTreeMap;

use bytes::Bytes;
use klamm_common::NodeId;
use klamm_controller::Controller;
pub use klamm_controller::QuorumView;
use klamm_wire::Uuid;

use crate::world::World;

impl World {
    /// Iterates over the running controllers.
    pub fn controllers(&self) -> impl Iterator<Item = (NodeId, &Controller)> {
        self.all_nodes().controllers()
    }

    /// Returns each running controller's view of the quorum.
    pub fn quorum(&self) -> BTreeMap<NodeId, QuorumView> {
        self.controllers().map(|(id, controller)| (id, controller.quorum_view())).collect()
    }

    /// Returns batches of a running controller's metadata log, committed or not, starting with the
    /// one that contains `from`. The result is empty at the end of the log.
    pub fn metadata_log(&self, controller: NodeId, from: i64) -> Vec<Bytes> {
        let controller = self.controllers().find(|(id, _)| *id == controller);
        controller.map(|(_, controller)| controller.metadata_batches(from)).unwrap_or_default()
    }

    /// Returns the active controller. If two controllers both consider themselves active, returns
    /// the one with the later epoch.
    pub fn active_controller(&self) -> Option<NodeId> {
        let active = self.controllers().filter(|(_, controller)| controller.is_active());
        active.max_by_key(|(_, controller)| controller.epoch()).map(|(id, _)| id)
    }

    /// Returns the directory id of a running controller's log, which identifies it as a voter.
    pub fn controller_directory(&self, node: NodeId) -> Option<Uuid> {
        self.controller(node).map(Controller::directory_id)
    }
}
