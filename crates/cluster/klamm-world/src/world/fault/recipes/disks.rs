//! Replaces a broker's disk, or gives a disk a capacity.

use klamm_common::NodeId;
use klamm_common::trace::cause::StopCause;

use super::cannot;
use crate::fault::armed::{Capacity, FaultyDisk};
use crate::fault::{Fault, FaultError, FaultId};
use crate::input::Output;
use crate::world::{World, empty_disk};

/// The space that checkpoints and metadata may need while no client writes.
const HOUSEKEEPING_BYTES: u64 = 16 << 10;

/// A disk or a log directory that has a capacity.
pub struct Volume {
    pub capacity: Capacity,
    pub used: u64,
}

impl Volume {
    pub(crate) const fn free(&self) -> u64 {
        self.capacity.bytes.saturating_sub(self.used)
    }

    /// Returns whether even the writes of an idle node can fail.
    pub const fn is_full(&self) -> bool {
        self.free() < HOUSEKEEPING_BYTES
    }

    /// Returns the directory as in `log.dirs`, or `/` for the whole disk.
    pub fn path(&self) -> String {
        format!("/{}", self.capacity.prefix.trim_end_matches('/'))
    }
}

impl World {
    /// Returns the parts of a node's disk that have a capacity.
    pub fn volumes(&self, of: NodeId) -> Vec<Volume> {
        let mut volumes = Vec::new();
        for (id, fault) in self.faults.registry.armed() {
            if let Fault::DiskCapacity { node, bytes, directory } = fault
                && *node == of
                && let Some(disk) = self.slot(of).and_then(|slot| self.slots[slot].disk_ref())
            {
                let capacity = Capacity::new(id, *bytes, directory.as_deref());
                volumes.push(Volume { used: capacity.used(disk), capacity });
            }
        }
        volumes
    }

    /// Returns whether a node has reached a capacity of its disk.
    pub fn has_full_disk(&self, node: NodeId) -> bool {
        self.volumes(node).iter().any(Volume::is_full)
    }

    pub(super) fn check_capacity(
        &self,
        fault: &Fault,
        node: NodeId,
        directory: Option<&str>,
    ) -> Result<(), FaultError> {
        self.check_broker(node, "given a disk capacity")?;
        let Some(disk) = self.slot(node).and_then(|slot| self.slots[slot].disk_ref()) else {
            return Err(cannot(fault, "the disk is unavailable because the node failed to start"));
        };
        if directory.is_some_and(|directory| !disk.exists(directory.trim_matches('/'))) {
            return Err(cannot(fault, "the node has no such directory; name one of its log.dirs"));
        }
        Ok(())
    }

    pub(super) fn set_capacity(&mut self, node: NodeId, capacity: Capacity, out: &mut Vec<Output>) {
        for Volume { capacity: other, used } in self.volumes(node) {
            if other.fault == capacity.fault {
                // The capacity has an effect even if it is never reached.
                self.fired(other.fault, Some(node), || format!("{used} of {} bytes are in use", other.bytes));
            } else if other.prefix == capacity.prefix {
                self.end_fault(other.fault, out);
            }
        }
        if let Some(slot) = self.slot(node)
            && let Some(disk) = self.slots[slot].faulty_disk()
        {
            disk.capacities.push(capacity);
        }
        self.faults.disks = true;
        self.faults.inboxes = true;
    }

    pub(super) fn check_disk_replacement(&self, fault: &Fault, broker: NodeId) -> Result<(), FaultError> {
        self.check_broker(broker, "given an empty disk")?;
        if self.has_data_dir() {
            return Err(cannot(fault, "the cluster has a data directory; use an in-memory cluster"));
        }
        Ok(())
    }

    /// Crashes a broker, ends the faults of its disk, and gives it an empty disk.
    pub(super) fn replace_disk(&mut self, id: FaultId, broker: NodeId, out: &mut Vec<Output>) {
        let Some(slot) = self.slot(broker) else { return };
        self.end(broker, StopCause::Crash, out);
        let mut disk_faults = Vec::from_iter(self.volumes(broker).iter().map(|volume| volume.capacity.fault));
        for (id, fault) in self.faults.registry.armed() {
            if matches!(fault, Fault::Disk { node, .. } if *node == broker) {
                disk_faults.push(id);
            }
        }
        for fault in disk_faults {
            self.end_fault(fault, out);
        }
        self.slots[slot].disk = Some(Box::new(FaultyDisk::new(empty_disk(&self.settings))));
        self.fire_once(id, broker, || format!("replaced the disk of broker {broker} with an empty one"));
    }
}
