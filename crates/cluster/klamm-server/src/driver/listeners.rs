//! Keeps each listener's desired state in line with its node.

use klamm_common::NodeId;
use klamm_world::Command;
use tokio::sync::watch;

use super::State;
use crate::net::listener::ListenerState;

impl State {
    /// Registers a node's listener. `desired` controls whether it accepts connections.
    pub(crate) fn add_listener(&mut self, node: NodeId, desired: watch::Sender<ListenerState>) {
        if !self.world.is_up(node) {
            desired.send_replace(ListenerState::Closed);
        }
        self.listening.push((node, desired));
    }

    /// Ends the task of a node's first listener.
    pub(crate) fn remove_first_listener(&mut self, node: NodeId) {
        if let Some(at) = self.listening.iter().position(|(other, _)| *other == node) {
            self.listening.remove(at);
        }
    }

    /// Makes a node's most recently added listener its first one.
    pub(crate) fn make_last_listener_first(&mut self, node: NodeId) {
        if let Some(at) = self.listening.iter().rposition(|(other, _)| *other == node) {
            self.listening[..=at].rotate_right(1);
        }
    }

    pub(super) fn set_listeners(&self, node: NodeId, state: ListenerState) {
        for (_, desired) in self.listening.iter().filter(|(other, _)| *other == node) {
            desired.send_replace(state);
        }
    }

    /// Closes the silent listeners of nodes that are reachable again.
    pub(super) fn close_healed_listeners(&self) {
        for (node, desired) in &self.listening {
            let is_silent = *desired.borrow() == ListenerState::Silent;
            if is_silent && self.world.silencing_fault(*node).is_none() {
                desired.send_replace(ListenerState::Closed);
            }
        }
    }

    /// Ends a node that cannot open a listener, as a Kafka broker exits if it cannot bind.
    pub(crate) fn fail_listener(&mut self, node: NodeId, message: String) {
        self.command(Command::Crash(node));
        self.on_node_failed(node, message);
    }
}
