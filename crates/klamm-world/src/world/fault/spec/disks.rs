//! Replaces a broker's disk.

use klamm_common::NodeId;
use klamm_common::trace::cause::StopCause;

use super::cannot;
use crate::fault::armed::FaultyDisk;
use crate::fault::{Fault, FaultError, FaultId, FaultSpec};
use crate::input::Output;
use crate::world::{World, empty_disk};

impl World {
    pub(super) fn check_disk_replacement(&self, spec: &FaultSpec, broker: NodeId) -> Result<(), FaultError> {
        self.check_broker(broker, "given an empty disk")?;
        if self.has_data_dir() {
            return Err(cannot(spec, "the cluster has a data directory; use an in-memory cluster"));
        }
        Ok(())
    }

    /// Crashes a broker, ends the faults of its disk, and gives it an empty disk.
    pub(super) fn replace_disk(&mut self, id: FaultId, broker: NodeId, out: &mut Vec<Output>) {
        let Some(slot) = self.slot(broker) else { return };
        self.end(broker, StopCause::Crash, out);
        let mut disk_faults = Vec::new();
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
