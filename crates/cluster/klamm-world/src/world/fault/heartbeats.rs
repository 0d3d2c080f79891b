//! Keeps a broker's heartbeats going while it waits for a slow disk. In Kafka, they have their own
//! thread (`BrokerLifecycleManager`), which does no file I/O.

use klamm_common::{CallId, Effect, NodeId};
use klamm_wire::Request;

use crate::event::Event;
use crate::input::Output;
use crate::node::Node;
use crate::world::World;

impl World {
    fn waits_only_for_disk(&self, slot: usize) -> bool {
        !self.faults.is_uncorrected && self.slots[slot].inbox.waits_only_for_disk(self.now())
    }

    /// Returns `true` if a node handles the result of a call although its inbox is blocked.
    pub(in crate::world) fn bypasses_inbox(&self, node: NodeId, call: CallId) -> bool {
        self.slot(node).is_some_and(|slot| self.waits_only_for_disk(slot))
            && self.broker(node).is_some_and(|broker| broker.is_heartbeat(call))
    }

    /// Sends the heartbeats among the effects of a step, and schedules the next one, if the broker
    /// now waits for its disk.
    pub(in crate::world) fn continue_heartbeats(
        &mut self,
        slot: usize,
        effects: &mut Vec<Effect>,
        out: &mut Vec<Output>,
    ) {
        if !self.waits_only_for_disk(slot) {
            return;
        }
        let is_heartbeat = |effect: &mut Effect| matches!(effect, Effect::Send { request, .. } if matches!(**request, Request::BrokerHeartbeat(_)));
        let mut heartbeats = effects.extract_if(.., is_heartbeat).collect();
        self.apply_effects(slot, &mut heartbeats, out);
        let entry = &self.slots[slot];
        if let Some(Node::Broker(broker)) = &entry.node
            && let Some(at) = broker.next_heartbeat().map(|at| entry.clocks.to_world(at))
            && !entry.inbox.can_step(at)
        {
            self.schedule.push(self.now(), at, Event::Heartbeat(entry.id));
        }
    }

    /// Sends the heartbeat of a broker that waits for its disk, if it is still due.
    pub(in crate::world) fn send_due_heartbeat(&mut self, node: NodeId, out: &mut Vec<Output>) {
        let Some(slot) = self.slot(node).filter(|slot| self.waits_only_for_disk(*slot)) else { return };
        let due = self.broker(node).and_then(klamm_broker::Broker::next_heartbeat);
        if due.is_some_and(|at| self.slots[slot].clocks.to_world(at) <= self.now()) {
            self.run_step(slot, out, |node, ctx| {
                if let Node::Broker(broker) = node {
                    broker.send_heartbeat(ctx);
                }
            });
        }
    }
}
