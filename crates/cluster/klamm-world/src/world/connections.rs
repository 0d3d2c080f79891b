//! Connections of external and simulated clients.
//!
//! A request passes through these functions, in order:
//!
//! 1. `on_external_request`: the driver passes it in. A simulated client's request arrives over
//!    the network instead.
//! 2. `queue_request`: it waits for the connection's earlier requests.
//! 3. `start_request`: it is passed to the broker, as described in `messages.rs`.
//! 4. `finish_request`: the broker has responded, and the connection's next request may start.
//! 5. `send_to_client`: the response goes to the driver, or over the network to a simulated client.
//!
//! The history records the request where its client sends it, and the response where it
//! reaches the client.

use std::borrow::Cow;
use std::time::Duration;

use klamm_broker::SaslState;
use klamm_common::{
    ClientAddress, ConnectionId, Incoming, NodeId, Origin, Principal, ReplyTo, TraceKind, WaitReason,
};
use klamm_history::{self as history, ClosedBy, MAX_QUEUED};
use klamm_metadata::Admission;
use klamm_metadata::quotas::CONNECTION_CREATION_RATE;
use klamm_sim_client::{self as client, ClientEvent};
use klamm_wire::record::recompress::Codecs;
use klamm_wire::{Request, Response, StrBytes};

use super::World;
use crate::event::Event;
use crate::fault::MessageFilter;
use crate::input::{ClientRequest, Output, ResponseCorruption};
use crate::network::OUTSIDE;
use crate::node::Node;
use crate::requests::ActiveRequest;

impl World {
    /// Opens a client's connection to a broker. If the broker is down, the connection is closed
    /// immediately.
    pub(super) fn open_connection(
        &mut self,
        id: ConnectionId,
        broker: NodeId,
        source: ClientAddress,
        sasl_listener: Option<StrBytes>,
        out: &mut Vec<Output>,
    ) {
        let slot = self.slot(broker).filter(|slot| self.slots[*slot].node.is_some());
        let Some(slot) = slot else {
            return self.send_to_client(broker, Output::Close { connection: id }, out);
        };
        self.slots[slot].requests.connections += 1;
        let host = source.host.clone();
        let listener = self.limited_listener(slot, &source, sasl_listener.as_ref());
        let limits = listener.as_ref().and_then(|name| self.listener_limits(slot, name));
        let must_wait = listener.as_ref().is_some_and(|name| !self.has_room(slot, name));
        self.connections.open(id, broker, source, listener, self.now);
        if must_wait {
            self.connections.set_waiting(id, true);
            let reason = WaitReason::ConnectionLimit;
            self.emit(id, history::ClientEvent::Waiting { reason, delay: Duration::ZERO });
        }
        let now = self.slots[slot].clocks.monotonic(self.now);
        let Some(node) = &mut self.slots[slot].node else { return };
        if let (Node::Broker(node), Some(listener)) = (&mut *node, sasl_listener) {
            node.require_sasl(id, listener);
        }
        let by = match node.admit(now, &host, limits.as_ref()) {
            Admission::Accepted(by) if by.is_zero() => return,
            Admission::Accepted(by) => by,
            Admission::Rejected { after: by, quota } => {
                let reason =
                    format!("{host} had exceeded its {CONNECTION_CREATION_RATE} of {quota} per second");
                let reject = Event::RejectConnection { broker, connection: id, reason };
                self.schedule.push(self.now, self.now + by, reject);
                by
            }
        };
        let quota = CONNECTION_CREATION_RATE;
        self.trace.record(self.now, Some(broker), TraceKind::ClientThrottled { client_id: host, quota, by });
        if let Some(connection) = self.connections.get(id) {
            connection.muted_until = self.now + by;
        }
    }

    /// Passes a client certificate's distinguished name to the broker. The connection is closed if
    /// none of the broker's principal mapping rules matches.
    pub(super) fn on_client_certificate(
        &mut self,
        id: ConnectionId,
        listener: &str,
        name: &str,
        out: &mut Vec<Output>,
    ) {
        let Some(open) = self.connections.get(id) else { return };
        let (broker, client) = (open.broker, open.source.clone());
        let Some(slot) = self.slot(broker) else { return };
        let Some(Node::Broker(node)) = &mut self.slots[slot].node else { return };
        match node.authenticate_certificate(id, listener, name) {
            Ok(principal) => {
                let kind = TraceKind::ClientLoggedIn { principal, mechanism: "a TLS client certificate" };
                self.trace.record(self.now, Some(broker), kind);
            }
            Err(cause) => {
                let rejected = TraceKind::LoginRefused { host: client.host.clone(), cause: cause.clone() };
                self.trace.record(self.now, Some(broker), rejected);
                self.report_close(id, format!("its client certificate was rejected: {cause}"));
                out.push(Output::LoginRefused { client, cause: Some(cause) });
                self.send_to_client(broker, Output::Close { connection: id }, out);
                self.close_connection(id, out);
            }
        }
    }

    /// Returns the codecs that a request's records must be recompressed with before they are
    /// stored. Returns `None` if they can be stored as they are, or were already recompressed
    /// ([`InspectedBatch::recoded`](klamm_wire::record::inspect::InspectedBatch)).
    pub fn codecs(&mut self, request: &ClientRequest) -> Option<Codecs> {
        let (Request::Produce(produce), Some(inspected)) = (&request.request, &request.inspected) else {
            return None;
        };
        let broker = self.connections.get(request.connection)?.broker;
        let slot = self.slot(broker)?;
        let Some(Node::Broker(broker)) = &self.slots[slot].node else { return None };
        broker.codecs(produce, request.api_version, inspected)
    }

    /// Returns the SASL authentication stage of a connection, which determines what its client
    /// sends next.
    pub fn login_stage(&mut self, connection: ConnectionId) -> SaslState {
        let broker = self.connections.get(connection).map(|connection| connection.broker);
        match broker.and_then(|broker| self.slot(broker)).and_then(|slot| self.slots[slot].node.as_ref()) {
            Some(Node::Broker(broker)) => broker.sasl_state(connection),
            _ => SaslState::Over,
        }
    }

    /// Sends the response, if any, to a client that failed authentication, and closes its
    /// connection.
    pub(super) fn close_unauthenticated(
        &mut self,
        broker: NodeId,
        to: ReplyTo,
        response: Option<Response>,
        out: &mut Vec<Output>,
    ) {
        let (ReplyTo::Client { connection, .. }, Some(response)) = (to, response) else {
            return self.disconnect_caller(broker, to, out);
        };
        self.reply(broker, to, response, None, out);
        if self.connections.is_open(connection) {
            self.close_from_broker(broker, connection);
            self.send_to_client(broker, Output::Close { connection }, out);
        }
    }

    /// Handles an external client's disconnect, which reaches the broker over the network.
    pub(super) fn on_external_disconnect(&mut self, id: ConnectionId, out: &mut Vec<Output>) {
        self.emit(id, history::ClientEvent::Closed(ClosedBy::Client));
        if self.faults.network.is_armed()
            && let Some(broker) = self.connections.get(id).map(|connection| connection.broker)
        {
            self.transmit_with_faults(OUTSIDE, broker, MessageFilter::Requests, Event::ClosedByClient(id));
        } else {
            self.close_connection(id, out);
        }
    }

    /// Removes a connection and notifies its broker.
    pub(crate) fn close_connection(&mut self, id: ConnectionId, out: &mut Vec<Output>) {
        if let Some(connection) = self.connections.close(id) {
            if self.faults.intercepts_responses() {
                self.discard_response_faults(
                    |_, to| matches!(to, ReplyTo::Client { connection, .. } if *connection == id),
                );
            }
            self.notify_connection_closed(connection.broker, id, out);
        }
    }

    /// Removes a connection that its broker closes. After the current step, the broker's components
    /// are notified as for any other closed connection (`SocketServer.close` notifies the same
    /// listeners).
    pub(super) fn close_from_broker(&mut self, broker: NodeId, connection: ConnectionId) {
        if self.connections.close(connection).is_some() {
            self.schedule.push(self.now, self.now, Event::ConnectionClosed { broker, connection });
        }
    }

    /// Notifies a broker that a client's connection is closed, as soon as the broker can step.
    pub(super) fn notify_connection_closed(
        &mut self,
        broker: NodeId,
        connection: ConnectionId,
        out: &mut Vec<Output>,
    ) {
        let Some(slot) = self.slot(broker) else { return };
        if self.slots[slot].inbox.is_blocked(self.now) {
            self.slots[slot]
                .inbox
                .enqueue(Event::ConnectionClosed { broker, connection }, self.trace.effect());
        } else {
            self.run_step(slot, out, |node, ctx| node.on_disconnect(ctx, connection));
        }
    }

    /// Handles a request from an external client.
    pub(super) fn on_external_request(&mut self, request: ClientRequest, out: &mut Vec<Output>) {
        self.emit(request.connection, history::ClientEvent::Request(Cow::Borrowed(&request)));
        if self.faults.network.is_armed()
            && let Some(broker) = self.connections.get(request.connection).map(|connection| connection.broker)
        {
            let event = Event::FromExternalClient { broker, request: Box::new(request) };
            self.transmit_with_faults(OUTSIDE, broker, MessageFilter::Requests, event);
        } else {
            if let Some(capture) = &mut self.capture
                && let Some(connection) = self.connections.get(request.connection)
            {
                capture.capture_request(self.now, (OUTSIDE, connection.broker), &request);
            }
            self.queue_request(request, out);
        }
    }

    /// Passes a request to its broker, or queues it after the connection's earlier ones. A request
    /// on an unknown connection is dropped.
    pub(super) fn queue_request(&mut self, request: ClientRequest, out: &mut Vec<Output>) {
        let id = request.connection;
        let Some(connection) = self.connections.get(id) else { return };
        let broker = connection.broker;
        if connection.in_flight.is_none() && connection.queue.is_empty() && !connection.is_waiting {
            let muted_until = connection.muted_until;
            if muted_until <= self.now {
                return self.start_request(request, out);
            }
            connection.queue.push_back(request);
            self.schedule.push(self.now, muted_until, Event::NextRequest(id));
        } else if connection.queue.len() < MAX_QUEUED {
            connection.queue.push_back(request);
        } else {
            self.report_close(id, format!("it had more than {MAX_QUEUED} queued requests"));
            self.send_to_client(broker, Output::Close { connection: id }, out);
            self.close_connection(id, out);
        }
    }

    /// Mutes a client's connection for the throttle time (KIP-219).
    pub(crate) fn mute(&mut self, to: ReplyTo, by: Duration) {
        let until = self.now + by;
        if let ReplyTo::Client { connection, .. } = to
            && let Some(connection) = self.connections.get(connection)
        {
            connection.muted_until = connection.muted_until.max(until);
            if let Some(request) = &mut connection.in_flight {
                request.timing.throttled = by;
            }
        }
    }

    /// Passes a client's request to the connection's broker.
    pub(super) fn start_request(&mut self, request: ClientRequest, out: &mut Vec<Output>) {
        let now = self.now;
        let Some(connection) = self.connections.get(request.connection) else { return };
        let ordinal = connection.start_request(&request, now);
        let broker = connection.broker;
        let incoming = Incoming {
            reply_to: ReplyTo::Client { connection: request.connection, ordinal },
            origin: Origin::Client {
                connection: request.connection,
                host: connection.source.host.clone(),
                port: connection.source.port,
                // The broker replaces this if the client has authenticated.
                principal: Principal::ANONYMOUS,
            },
            api_version: request.api_version,
            client_id: request.client_id,
            request: Box::new(request.request),
            inspected: request.inspected,
            arrived: None,
        };
        self.receive_request(broker, incoming, out);
    }

    /// Completes a client's request and sends its response. The connection's next request may then
    /// start.
    pub(super) fn finish_request(
        &mut self,
        connection: ConnectionId,
        ordinal: u64,
        response: Option<Response>,
        damage: Option<ResponseCorruption>,
        out: &mut Vec<Output>,
    ) {
        let Some(open) = self.connections.get(connection) else { return };
        let Some(request) = open.finish_request(ordinal) else { return };
        if !open.queue.is_empty() {
            self.schedule.push(self.now, open.muted_until, Event::NextRequest(connection));
        }
        let (broker, correlation_id) = (open.broker, request.correlation_id);
        if let Some(slot) = self.slot(broker) {
            let completed =
                ActiveRequest { key: request.api_key, version: request.api_version, timing: request.timing };
            self.slots[slot].requests.completed(self.now, &completed, false);
        }
        if let Some(ResponseCorruption::Truncate { .. }) = damage {
            self.close_from_broker(broker, connection);
        }
        let output = match (response, damage) {
            (Some(response), Some(damage)) => Output::Damaged {
                connection,
                correlation_id,
                api_key: request.api_key,
                api_version: request.api_version,
                response,
                damage,
            },
            (Some(response), None) => Output::Response {
                connection,
                correlation_id,
                api_key: request.api_key,
                api_version: request.api_version,
                response,
            },
            (None, _) => Output::NoResponse { connection, correlation_id },
        };
        self.send_to_client(broker, output, out);
    }

    /// Sends an output from a broker to a client: to the driver, or to the simulated client that
    /// owns the connection.
    pub(super) fn send_to_client(&mut self, broker: NodeId, output: Output, out: &mut Vec<Output>) {
        let (owner, event) = match output {
            Output::Response { connection, correlation_id, response, .. }
                if client::owner(connection).is_some() =>
            {
                (client::owner(connection), ClientEvent::Response { connection, correlation_id, response })
            }
            Output::NoResponse { connection, .. } if client::owner(connection).is_some() => return,
            Output::Close { connection } if client::owner(connection).is_some() => {
                (client::owner(connection), ClientEvent::Disconnected(connection))
            }
            output if self.faults.network.is_armed() => {
                self.transmit_with_faults(
                    broker,
                    OUTSIDE,
                    MessageFilter::Responses,
                    Event::ToExternalClient { broker, output },
                );
                return;
            }
            output => {
                if let Some(capture) = &mut self.capture {
                    capture.capture_response(self.now, (broker, OUTSIDE), &output);
                }
                return self.deliver_to_external_client(broker, output, out);
            }
        };
        let Some(owner) = owner else { return };
        let Some(client) = self.client_node(owner) else { return };
        self.transmit(broker, client, MessageFilter::Responses, Event::ToClient(owner, event));
    }

    #[inline(always)]
    pub(super) fn deliver_to_external_client(
        &mut self,
        broker: NodeId,
        output: Output,
        out: &mut Vec<Output>,
    ) {
        self.emit_output(&output);
        self.observe_output(broker, &output, None);
        out.push(output);
    }
}
