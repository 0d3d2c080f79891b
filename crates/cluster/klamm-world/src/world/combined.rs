//! Applies the start, pause and end of a process to both roles of a combined node
//! (`KafkaRaftServer`).

use klamm_common::NodeId;
use klamm_common::trace::cause::StopCause;

use super::World;
use crate::event::Event;
use crate::fault::{Fault, FaultId};
use crate::input::Output;
use crate::node::Shutdown;

impl World {
    /// Returns the fault that ends a broker without its controller, or `None` if it has none.
    pub fn broker_role_fault(&self, broker: NodeId, is_graceful: bool) -> Option<Fault> {
        self.settings.combined.controller_of(broker).map(|_| Fault::EndBrokerRole { broker, is_graceful })
    }

    pub(super) fn end_broker_role(&mut self, broker: NodeId, is_graceful: bool, out: &mut Vec<Output>) {
        if !is_graceful {
            self.end(broker, StopCause::Crash, out);
        } else if let Some(slot) = self.running_slot(broker) {
            self.slots[slot].shutdown.get_or_insert(Shutdown::Role);
            self.stop(broker, out);
        }
    }

    /// Starts the controller in a broker's process. One that is still shutting down starts again
    /// afterwards.
    pub(super) fn start_controller_of(&mut self, broker: NodeId, out: &mut Vec<Output>) {
        let Some(controller) = self.settings.combined.controller_of(broker) else { return };
        match self.running_slot(controller) {
            Some(slot) => self.slots[slot].restarts = self.slots[slot].shutdown.is_some(),
            None => self.start(controller, out),
        }
    }

    /// Ends a node's process abruptly.
    pub(super) fn kill(&mut self, node: NodeId, cause: StopCause, out: &mut Vec<Output>) {
        self.end(node, cause, out);
        if let Some(controller) = self.settings.combined.controller_of(node) {
            self.end(controller, cause, out);
        }
    }

    /// Starts the graceful shutdown of a process. The broker stops first, because its controlled
    /// shutdown needs the quorum.
    pub(super) fn stop_process(&mut self, node: NodeId, out: &mut Vec<Output>) {
        match self.running_slot(node) {
            Some(slot) => self.slots[slot].shutdown = Some(Shutdown::Process),
            None => self.stop_controller_of(node),
        }
        self.stop(node, out);
    }

    /// Shuts down the controller of a broker that has stopped, or has failed to start.
    pub(super) fn stop_controller_of(&mut self, broker: NodeId) {
        if let Some(controller) = self.settings.combined.controller_of(broker)
            && let Some(slot) = self.running_slot(controller)
        {
            self.slots[slot].restarts = false;
            self.slots[slot].shutdown = Some(Shutdown::Process);
            self.schedule.push(self.now, self.now, Event::Stop(controller));
        }
    }

    /// Ends a node that has completed its shutdown, or has halted its process after an error.
    pub(super) fn on_halt(&mut self, slot: usize, out: &mut Vec<Output>) {
        let (node, shutdown) = (self.slots[slot].id, self.slots[slot].shutdown);
        self.end(node, StopCause::Shutdown, out);
        match shutdown {
            Some(Shutdown::Role) => {}
            Some(Shutdown::Process) => self.stop_controller_of(node),
            None => self.kill(node, StopCause::Crash, out),
        }
    }

    pub(super) fn pause_process(&mut self, fault: FaultId, node: NodeId) {
        for role in [node].into_iter().chain(self.settings.combined.controller_of(node)) {
            if let Some(slot) = self.running_slot(role) {
                self.slots[slot].inbox.paused.get_or_insert(fault);
            }
        }
    }

    /// Returns the nodes that a fault is pausing.
    pub fn paused_by(&self, fault: FaultId) -> Vec<NodeId> {
        self.slots.iter().filter(|slot| slot.inbox.paused == Some(fault)).map(|slot| slot.id).collect()
    }

    fn running_slot(&self, node: NodeId) -> Option<usize> {
        self.slot(node).filter(|slot| self.slots[*slot].node.is_some())
    }
}
