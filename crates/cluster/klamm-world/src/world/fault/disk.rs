//! Applies disk faults.

use klamm_common::NodeId;

use crate::fault::armed::FaultyDisk;
use crate::fault::{DiskFault, FaultError, FaultId};
use crate::node::{Node, Slot};
use crate::world::World;

impl Slot {
    /// Returns the node's disk, whether or not the node is running.
    pub(super) fn faulty_disk(&mut self) -> Option<&mut FaultyDisk> {
        let disk = match &mut self.node {
            Some(node) => Node::disk_mut(node)?,
            None => self.disk.as_deref_mut()?,
        };
        disk.as_any().downcast_mut()
    }
}

impl World {
    /// Arms a disk fault.
    ///
    /// # Errors
    ///
    /// Returns an error if the node has no disk, or the location of a bit flip does not exist.
    pub(crate) fn arm_disk(&mut self, id: FaultId, node: NodeId, fault: DiskFault) -> Result<(), FaultError> {
        let no_disk = || FaultError::Disk {
            node,
            why: "the disk is unavailable because the node failed to start".to_owned(),
        };
        let slot = self.slot(node).ok_or_else(no_disk)?;
        let disk = self.slots[slot].faulty_disk().ok_or_else(no_disk)?;
        if let DiskFault::BitRot { place, mask } = &fault {
            let at = disk.flip_bits(place, *mask).map_err(|why| FaultError::Disk { node, why })?;
            self.register_armed(id, crate::fault::Fault::Disk { node, fault });
            self.expect_corruption();
            self.faults.registry.disarm(id);
            self.fired(id, Some(node), || format!("bits of {at} flipped"));
            return Ok(());
        }
        disk.arm(id, fault.clone());
        self.register_armed(id, crate::fault::Fault::Disk { node, fault });
        self.faults.disks = true;
        self.faults.inboxes = true;
        Ok(())
    }

    /// Enables CRC validation on all brokers, because stored bytes are about to be corrupted.
    /// Brokers otherwise trust data in memory.
    pub(crate) fn expect_corruption(&mut self) {
        self.faults.may_be_corrupt = true;
        for slot in 0..self.slots.len() {
            self.update_crc_validation(slot);
        }
    }

    /// Enables CRC validation on a broker if bytes may have been corrupted.
    pub(crate) fn update_crc_validation(&mut self, slot: usize) {
        if self.faults.may_be_corrupt
            && let Some(Node::Broker(broker)) = &mut self.slots[slot].node
        {
            broker.set_verify_crcs(true);
        }
    }

    pub(crate) fn disarm_disk(&mut self, id: FaultId, node: NodeId) {
        if let Some(slot) = self.slot(node)
            && let Some(disk) = self.slots[slot].faulty_disk()
        {
            disk.disarm(id);
        }
    }

    /// Counts and traces the disk faults that fired in a step. Returns the time that they add to
    /// the step.
    pub(crate) fn collect_disk_faults(&mut self, slot: usize) -> std::time::Duration {
        let node = self.slots[slot].id;
        let Some(effects) = self.slots[slot].faulty_disk().map(FaultyDisk::take_fired) else {
            return std::time::Duration::ZERO;
        };
        for (id, detail) in effects.fired {
            self.fired(id, Some(node), || detail);
        }
        for id in effects.exhausted {
            self.faults.registry.disarm(id);
        }
        effects.cost
    }
}
