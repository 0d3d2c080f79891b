//! In-memory disks that already have data when a cluster starts.

use std::sync::Arc;

use klamm_common::NodeId;
use klamm_log::Disk;
use klamm_sorted::SortedMap;
use parking_lot::Mutex;

/// The disks of a stopped cluster. Each start and each reset gets copies, which share the records.
#[derive(Debug, Clone)]
pub struct InitialDisks(Arc<Mutex<SortedMap<NodeId, Box<dyn Disk>>>>);

impl InitialDisks {
    /// Wraps in-memory disks. Their metadata must have only fenced brokers.
    pub fn new(disks: SortedMap<NodeId, Box<dyn Disk>>) -> Self {
        Self(Arc::new(Mutex::new(disks)))
    }

    pub(crate) fn copy(&self) -> SortedMap<NodeId, Box<dyn Disk>> {
        self.0.lock().clone()
    }
}
