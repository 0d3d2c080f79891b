//! The world's API for tapping the requests and responses of nodes.

use klamm_common::{Effect, NodeId, ReplyTo};
use klamm_wire::{FetchResponse, Response};

use super::World;
use crate::tap::{Tapped, Traffic};

impl World {
    /// Starts recording every request that reaches a node and every response that it sends.
    pub fn attach_tap(&mut self) {
        self.tap.get_or_insert_default();
    }

    /// Replaces the contents of the buffer with the messages tapped since the last call. There are
    /// none unless [`World::attach_tap`] was called.
    pub fn take_tapped(&mut self, buffer: &mut Vec<Tapped>) {
        buffer.clear();
        if let Some(tap) = &mut self.tap {
            std::mem::swap(tap, buffer);
        }
    }

    /// Returns the node that stepped in the last call to [`World::step_next`], or `None` if no node
    /// did.
    pub const fn stepped(&self) -> Option<NodeId> {
        self.stepped
    }

    pub(crate) fn tap_message(&mut self, node: NodeId, peer: ReplyTo, traffic: impl FnOnce() -> Traffic) {
        let at = self.now();
        if let Some(tap) = &mut self.tap {
            tap.push(Tapped { at, node, peer, traffic: traffic() });
        }
    }

    pub(crate) fn tap_effect(&mut self, node: NodeId, effect: &Effect) {
        if self.tap.is_none() {
            return;
        }
        match effect {
            // The replicated records are visible in the logs, so they are not copied.
            Effect::Reply { to: to @ ReplyTo::Node { .. }, response: Response::Fetch(_) } => {
                self.tap_message(node, *to, || Traffic::Response(FetchResponse::default().into()));
            }
            Effect::Reply { to, response } => {
                self.tap_message(node, *to, || Traffic::Response(response.clone()))
            }
            Effect::NoReply { to } => self.tap_message(node, *to, || Traffic::NoResponse),
            Effect::FailAuthentication { to, response: Some(response), .. } => {
                self.tap_message(node, *to, || Traffic::Response(response.clone()));
            }
            Effect::FailAuthentication { to, response: None, .. } | Effect::Close { to } => {
                self.tap_message(node, *to, || Traffic::Closed)
            }
            _ => {}
        }
    }
}
