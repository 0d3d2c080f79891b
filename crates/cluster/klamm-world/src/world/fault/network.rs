//! Applies network faults: holds, drops or delays messages, and resets connections.

use std::time::Duration;

use klamm_common::{ConnectionId, NodeId, ReplyTo, SendError, Timestamp};
use klamm_sim_client::{self as client, ClientEvent};

use crate::event::Event;
use crate::fault::LinkExt as _;
use crate::fault::armed::{HeldMessage, Passage};
use crate::fault::{CutMode, Fault, FaultId, Hit, Link, MessageFilter, NetworkFault, Path, Sender};
use crate::input::Output;
use crate::network::{Body, Message, OUTSIDE, PeerName, client_of};
use crate::world::World;

impl World {
    /// Arms a network fault. A reset is applied immediately and then ends.
    pub(super) fn arm_network(&mut self, id: FaultId, fault: NetworkFault, out: &mut Vec<Output>) {
        if let NetworkFault::Reset { link } = fault {
            self.faults.registry.disarm(id);
            self.fired(id, None, || format!("reset {link}"));
            self.reset_connections(link, out);
        } else {
            self.faults.network.arm(id, fault);
        }
    }

    /// Disarms a network fault and sends the messages that it held, unless another fault holds them
    /// too.
    pub(super) fn disarm_network(&mut self, id: FaultId) {
        for HeldMessage { from, to, kind, event, .. } in self.faults.network.disarm(id) {
            self.transmit_with_faults(from, to, kind, event);
        }
    }

    /// Returns the armed [`NetworkFault::silence`] of a node that is down.
    pub fn silencing_fault(&self, node: NodeId) -> Option<FaultId> {
        if self.is_up(node) {
            return None;
        }
        let silence = Fault::Network(NetworkFault::silence(node));
        self.faults.registry.armed().find(|(_, fault)| **fault == silence).map(|(id, _)| id)
    }

    /// Returns the fault that keeps a broker from completing the TLS handshake of an external
    /// client: a pause, or a cut in either direction. The driver reports each handshake that it
    /// holds with [`Input::WrongCertificate`](crate::Input::WrongCertificate).
    pub fn handshake_blocker(&self, broker: NodeId) -> Option<FaultId> {
        let pause = || self.slots[self.slot(broker)?].inbox.paused;
        self.faults.network.blocking_fault(OUTSIDE, broker).or_else(pause)
    }

    /// Like [`World::transmit`], but applies network faults. Used once any has been armed.
    pub(in crate::world) fn transmit_with_faults(
        &mut self,
        from: NodeId,
        to: NodeId,
        kind: MessageFilter,
        event: Event,
    ) {
        let now_and_seed = (self.now(), self.settings.seed);
        match self.faults.network.passage(now_and_seed, (from, to), kind, &event) {
            Passage::Arrives(_) if self.gap(kind, &event).is_some_and(|has_gap| *has_gap) => {
                self.capture_message(from, to, &event, Err(CutMode::Lost));
                self.observe_stopped(&event, CutMode::Lost);
            }
            Passage::Arrives(delays) => {
                let extra: Duration = delays.iter().map(|(_, by)| *by).sum();
                for (id, by) in delays {
                    self.hit_link(id, self.path_of(from, to, kind, &event), false);
                    self.fired(id, None, || {
                        format!("delayed a message {} -> {} by {by:?}", PeerName(from), PeerName(to))
                    });
                }
                let at = self.network.arrival_after(self.now(), from, to, extra);
                self.capture_message(from, to, &event, Ok(at));
                self.schedule.push(self.now(), at, event);
            }
            Passage::Stopped(by, fate) => {
                // TCP retransmits a close until it is acknowledged, so a close is never lost.
                let fate = if event.closes().is_some() { CutMode::Held } else { fate };
                self.hit_link(by, self.path_of(from, to, kind, &event), true);
                self.fired(by, None, || {
                    let fate = if fate == CutMode::Held { "held" } else { "lost" };
                    format!("a message {} -> {} is {fate}", PeerName(from), PeerName(to))
                });
                self.capture_message(from, to, &event, Err(fate));
                self.observe_stopped(&event, fate);
                if fate == CutMode::Held {
                    self.faults.network.hold(HeldMessage { by, from, to, kind, event });
                } else if let Some(has_gap) = self.gap(kind, &event) {
                    *has_gap = true;
                }
            }
        }
    }

    fn path_of(&self, from: NodeId, to: NodeId, kind: MessageFilter, event: &Event) -> Path {
        let (caller, receiver) = if kind == MessageFilter::Responses { (to, from) } else { (from, to) };
        let sender = match self.slot(caller) {
            Some(_) => Sender::Node(caller),
            None => self.client_sender(event.client_connection()),
        };
        Path { sender, receiver, api: None }
    }

    pub(super) fn client_sender(&self, connection: Option<ConnectionId>) -> Sender {
        let connection = connection.and_then(|id| self.history().connection(id));
        Sender::Client(connection.map(|open| open.identity.client_id.clone()).unwrap_or_default())
    }

    pub(super) fn hit_link(&mut self, id: FaultId, path: Path, is_stopped: bool) {
        let now = self.now();
        self.faults.registry.hit(id, path, now, |_| Hit { first: now, last: now, is_stopped, rule: None });
    }

    /// Returns the flag that is set once a client's connection has lost a message in this
    /// direction.
    fn gap(&mut self, kind: MessageFilter, event: &Event) -> Option<&mut bool> {
        let id = event.client_connection().filter(|_| !self.faults.is_uncorrected)?;
        let open = self.connections.get(id)?;
        Some(if kind == MessageFilter::Requests {
            &mut open.has_lost_request
        } else {
            &mut open.has_lost_response
        })
    }

    /// Handles [`Input::ReleaseClients`](crate::Input::ReleaseClients).
    pub(in crate::world) fn release_clients(&mut self, out: &mut Vec<Output>) {
        self.schedule.make_due(Event::delays_client);
        self.faults.responses.retain(|to, _| matches!(to, ReplyTo::Node { .. }));
        for slot in &self.slots {
            self.network.drain(OUTSIDE, slot.id);
            self.network.drain(slot.id, OUTSIDE);
        }
        for (id, _) in self.connections.iter().collect::<Vec<_>>() {
            let Some(connection) = self.connections.get(id) else { continue };
            connection.muted_until = Timestamp::ZERO;
            if connection.has_lost_request || connection.has_lost_response {
                self.close_connection(id, out);
                self.notify_client_closed(id, out);
            }
        }
    }

    /// Resets all connections between two peers. Messages in transit are dropped, and both sides
    /// are notified.
    pub(super) fn reset_connections(&mut self, link: Link, out: &mut Vec<Output>) {
        let (combined, reset) = (self.settings.combined.clone(), NetworkFault::Reset { link });
        let joins = |from: NodeId, to: NodeId| {
            link.joins(combined.seen_by(&reset, from), combined.seen_by(&reset, to))
        };
        // Deliver pending close notifications now, because the world has already removed those
        // connections.
        let mut closed = Vec::new();
        self.schedule.retain(|event| {
            let stays = !event.link().is_some_and(|(from, to)| joins(from, to));
            closed.extend(event.closes().filter(|_| !stays));
            stays
        });
        closed.extend(self.faults.network.take(&joins).iter().filter_map(|held| held.event.closes()));
        for connection in closed {
            self.notify_client_closed(connection, out);
        }
        let ids: Vec<_> = self.slots.iter().map(|slot| slot.id).collect();
        for caller in 0..self.slots.len() {
            let from = self.slots[caller].id;
            for to in ids.iter().copied().filter(|to| joins(from, *to)) {
                for call in self.slots[caller].calls.to(to).collect::<Vec<_>>() {
                    let body = Body::Failure { call, error: SendError::Disconnected };
                    let event = Event::Arrival(Message { from: to, to: from, body });
                    self.schedule.push(self.now(), self.now(), event);
                }
            }
        }
        for (connection, broker) in self.connections.iter().collect::<Vec<_>>() {
            if joins(client_of(connection), broker) {
                self.close_connection(connection, out);
                self.notify_client_closed(connection, out);
            }
        }
    }

    /// Notifies a connection's client immediately that the connection is closed.
    fn notify_client_closed(&mut self, connection: ConnectionId, out: &mut Vec<Output>) {
        match client::owner(connection) {
            Some(owner) => {
                let event = Event::ToClient(owner, ClientEvent::Disconnected(connection));
                self.schedule.push(self.now(), self.now(), event);
            }
            None => {
                let close = Output::Close { connection };
                self.emit_output(&close);
                out.push(close);
            }
        }
    }
}
