//! Applies faults to brokers and controllers.

use std::time::Duration;

use klamm_common::trace::cause::StopCause;
use klamm_common::{NodeId, Timestamp};

use crate::fault::armed::ExtraFilter;
use crate::fault::{Fault, FaultId, NodeFault, RequestAction, RequestMatch, WrongCertificate};
use crate::input::Output;
use crate::world::World;

impl World {
    /// Applies a node fault that has already been validated.
    pub(crate) fn arm_node(&mut self, id: FaultId, node: NodeId, fault: NodeFault, out: &mut Vec<Output>) {
        let Some(slot) = self.slot(node) else { return };
        let now = self.now();
        match fault {
            // One-shot faults, which are applied immediately.
            NodeFault::Stop
            | NodeFault::Start
            | NodeFault::Restart
            | NodeFault::Crash
            | NodeFault::PowerLoss
            | NodeFault::Resume
            | NodeFault::MonotonicClock { .. }
            | NodeFault::ExpireSession => {
                self.faults.registry.disarm(id);
            }
            NodeFault::Pause
            | NodeFault::Slow { .. }
            | NodeFault::WallClock { .. }
            | NodeFault::Drift { .. }
            | NodeFault::Fence
            | NodeFault::Certificate { .. } => {}
        }
        if !matches!(fault, NodeFault::Slow { .. } | NodeFault::Certificate { .. }) {
            self.fired(id, Some(node), || fault.to_string());
        }
        match fault {
            NodeFault::Stop => self.stop_process(node, out),
            NodeFault::Start => self.start(node, out),
            NodeFault::Restart => {
                if self.is_up(node) {
                    self.slots[slot].restarts = true;
                    self.stop_process(node, out);
                } else {
                    self.start(node, out);
                }
            }
            NodeFault::Crash => self.kill(node, StopCause::Crash, out),
            NodeFault::PowerLoss => self.kill(node, StopCause::PowerLoss, out),
            NodeFault::Pause => self.pause_process(id, node),
            NodeFault::Resume => {
                let Some(pause) = self.slots[slot].inbox.paused else { return };
                let host = self.settings.combined.broker_of(node);
                if host.is_some_and(|broker| self.paused_by(pause).contains(&broker)) {
                    self.slots[slot].resume(now);
                } else {
                    self.end_fault(pause, out);
                }
            }
            NodeFault::Slow { by } => self.slots[slot].inbox.slow.push((id, by)),
            NodeFault::WallClock { millis } => {
                let skew = &mut self.slots[slot].clocks.wall_skew;
                *skew = skew.saturating_add(millis);
            }
            NodeFault::MonotonicClock { by } => {
                self.slots[slot].clocks.jump(by);
                self.slots[slot].calls.advance_timeouts(by);
                self.slots[slot].refresh_deadline();
            }
            NodeFault::Drift { ppm } => {
                self.slots[slot].clocks.drift(now, ppm);
                self.slots[slot].refresh_deadline();
            }
            NodeFault::Fence => {
                let heartbeats = RequestMatch::api(klamm_wire::ApiKey::BrokerHeartbeat).from_node(node);
                self.arm_request(id, heartbeats, ExtraFilter::All, RequestAction::Drop);
                self.expire_session(node, out);
            }
            NodeFault::ExpireSession => self.expire_session(node, out),
            // The driver, which terminates TLS, polls for this with `wrong_certificate`.
            NodeFault::Certificate { .. } => {}
        }
    }

    /// Returns the invalid certificate that a broker must currently present to clients, and the
    /// fault that requires it. The driver reports each use with
    /// [`Input::WrongCertificate`](crate::Input::WrongCertificate).
    pub fn wrong_certificate(&self, broker: NodeId) -> Option<(FaultId, WrongCertificate)> {
        self.faults.registry.armed().find_map(|(id, fault)| match fault {
            Fault::Node { node, fault: NodeFault::Certificate { wrong } } if *node == broker => {
                Some((id, *wrong))
            }
            _ => None,
        })
    }

    /// Records that a fault affected a client's TLS handshake.
    pub(crate) fn on_handshake_fault(&mut self, id: FaultId) {
        match self.faults.registry.get(id).filter(|_| self.faults.registry.is_armed(id)) {
            Some(&Fault::Node { node, fault: NodeFault::Certificate { wrong } }) => {
                self.fired(id, Some(node), || format!("presented {wrong} to a client"));
            }
            Some(Fault::Network(_)) => self.fired(id, None, || "a TLS handshake is held".to_owned()),
            _ => {}
        }
    }

    /// Disarms a node fault.
    pub(crate) fn disarm_node(&mut self, id: FaultId, node: NodeId, fault: NodeFault) {
        let Some(slot) = self.slot(node) else { return };
        let now = self.now();
        match fault {
            NodeFault::Pause => {
                for slot in self.slots.iter_mut().filter(|slot| slot.inbox.paused == Some(id)) {
                    slot.resume(now);
                }
            }
            NodeFault::Slow { .. } => self.slots[slot].inbox.slow.retain(|(other, _)| *other != id),
            NodeFault::WallClock { millis } => {
                let skew = &mut self.slots[slot].clocks.wall_skew;
                *skew = skew.saturating_sub(millis);
            }
            NodeFault::Drift { .. } => {
                self.slots[slot].clocks.drift(now, 0);
                self.slots[slot].refresh_deadline();
            }
            NodeFault::Fence => self.disarm_request(id),
            _ => {}
        }
    }

    /// Adds the delays of slow-node and slow-disk faults to a step. Returns the step's end time and
    /// its own duration, or `None` if it takes no time.
    pub(crate) fn slow_down(&mut self, slot: usize) -> Option<(Timestamp, Duration)> {
        let now = self.now();
        let disk = if self.faults.disks { self.collect_disk_faults(slot) } else { Duration::ZERO };
        let entry = &mut self.slots[slot];
        let node = entry.id;
        let slowness = entry.inbox.step_delay();
        let cost = slowness + disk;
        if cost.is_zero() {
            return None;
        }
        let done = entry.inbox.spend(now, cost);
        entry.inbox.is_busy_with_disk = slowness.is_zero();
        entry.requests.busy += cost;
        for (id, by) in entry.inbox.slow.clone() {
            self.fired(id, Some(node), || format!("delayed a step by {by:?}"));
        }
        Some((done, cost))
    }
}
