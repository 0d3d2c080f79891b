//! Delivery of a request from one node to another, and of its response.
//!
//! When node 1 sends a request to node 2, it passes through these functions, in order:
//!
//! 1. `run_step`: node 1 runs a step and returns its effects (`step.rs`).
//! 2. `apply_effects`: the world opens a call for the request (`step.rs`).
//! 3. `send`: the request leaves node 1.
//! 4. `transmit`: the network computes the arrival time. Network faults may delay, hold or drop
//!    the request.
//! 5. `deliver`: the request arrives. If node 2's process has exited, the call fails.
//! 6. `receive_request`: request faults may delay, hold, drop or reject the request.
//! 7. `handle_request`: node 2 runs a step with the request. While node 2 cannot step, the request
//!    waits in its inbox.
//! 8. `reply`: unless a response fault intercepts it, the response returns through `send`,
//!    `transmit` and `deliver`.
//! 9. `end_call`: the call completes, and node 1 runs a step with the response.
//!
//! A client's request comes from `connections.rs` and joins this path at `receive_request`. Its
//! response leaves the path at `reply`.

use klamm_common::{CallId, Incoming, NodeId, Origin, ReplyTo, SendError};
use klamm_wire::api::api_of;
use klamm_wire::size::{quorum_request_size, quorum_response_size};
use klamm_wire::{Request, Response};

use super::World;
use crate::event::Event;
use crate::fault::MessageFilter;
use crate::input::{Output, ResponseCorruption};
use crate::network::{Body, Message};
use crate::requests::{ActiveRequest, Timing};
use crate::tap::Traffic;

impl World {
    /// Sends a message from one node to another.
    pub(super) fn send(&mut self, from: NodeId, to: NodeId, body: Body) {
        let kind = if matches!(body, Body::Request { .. }) {
            MessageFilter::Requests
        } else {
            MessageFilter::Responses
        };
        self.transmit(from, to, kind, Event::Arrival(Message { from, to, body }));
    }

    /// Sends a message over the network, scheduling `event` for its arrival. Clients' messages use
    /// this too.
    pub(super) fn transmit(&mut self, from: NodeId, to: NodeId, kind: MessageFilter, event: Event) {
        if self.faults.network.is_armed() {
            self.transmit_with_faults(from, to, kind, event);
            return;
        }
        let at = self.network.arrival(self.now, from, to);
        self.capture_message(from, to, &event, Ok(at));
        self.schedule.push(self.now, at, event);
    }

    /// Delivers a message to its destination node.
    pub(super) fn deliver(&mut self, message: Message, out: &mut Vec<Output>) {
        let Message { from, to, body } = message;
        match body {
            Body::Request { call, incarnation, api_version, identity, request } => {
                let slot = self.slot(to).filter(|slot| {
                    let slot = &self.slots[*slot];
                    slot.node.is_some() && incarnation.is_none_or(|sent_to| sent_to == slot.incarnation)
                });
                if slot.is_none() {
                    self.send(to, from, Body::Failure { call, error: SendError::Disconnected });
                    return;
                }
                let client_id = identity.as_ref().and_then(|identity| identity.client_id.clone());
                if let Some(caller) = self.slot(from)
                    && let Some(received) = self.slots[caller].calls.received(call)
                {
                    let key = api_of(&request).key;
                    *received =
                        Some(ActiveRequest { key, version: api_version, timing: Timing::new(self.now) });
                    if self.settings.controllers.contains(&to)
                        && let Some(size) = quorum_request_size(&request, api_version, client_id.as_ref())
                    {
                        self.slots[caller].requests.raft.sent(size);
                    }
                }
                let incoming = Incoming {
                    reply_to: ReplyTo::Node { node: from, call },
                    origin: match identity {
                        Some(identity) => Origin::Forwarded { by: from, client: identity },
                        None => Origin::Node(from),
                    },
                    api_version,
                    client_id,
                    request,
                    inspected: None,
                    arrived: None,
                };
                self.receive_request(to, incoming, out);
            }
            body @ (Body::Response { call, .. } | Body::Failure { call, .. })
                if self.is_inbox_blocked(to) && !self.bypasses_inbox(to, call) =>
            {
                if let Some(slot) = self.slot(to) {
                    self.slots[slot]
                        .inbox
                        .enqueue(Event::Arrival(Message { from, to, body }), self.trace.effect());
                }
            }
            Body::Response { call, response } => {
                self.observe_call_response(from, to, call, &response, None);
                self.trace_error_response(from, to, call, &response);
                self.end_call(to, call, Ok(response), out);
            }
            Body::Failure { call, error } => self.end_call(to, call, Err(error), out),
        }
    }

    fn is_inbox_blocked(&self, node: NodeId) -> bool {
        self.slot(node).is_some_and(|slot| self.slots[slot].inbox.is_blocked(self.now))
    }

    /// Receives a request at a node and applies request faults before it is handled.
    pub(super) fn receive_request(&mut self, node: NodeId, incoming: Incoming, out: &mut Vec<Output>) {
        if !self.faults.version_limits.is_empty() && self.reject_limited_version(node, &incoming, out) {
            return;
        }
        if self.faults.requests.is_empty() {
            self.handle_request(node, incoming, out);
        } else if let Some(incoming) = self.apply_request_faults(node, Box::new(incoming), out) {
            self.handle_request(node, *incoming, out);
        }
    }

    /// Passes a request to a node, now or as soon as the node can step.
    pub(super) fn handle_request(&mut self, node: NodeId, mut incoming: Incoming, out: &mut Vec<Output>) {
        let Some(slot) = self.slot(node) else { return };
        if self.slots[slot].inbox.is_blocked(self.now) {
            self.slots[slot].note_arrival(self.now, &mut incoming, self.trace.effect());
            let incarnation = self.slots[slot].incarnation;
            let event = Event::Handle { node, incarnation, incoming: Box::new(incoming) };
            self.slots[slot].inbox.enqueue(event, self.trace.effect());
            return;
        }
        if self.faults.waiting.is_empty() && self.faults.aborting.is_empty() {
            self.step_with_request(node, incoming, out);
        } else if let Some(incoming) = self.fire_waiting_faults(node, incoming, out)
            && let Some(incoming) = self.hold_until_aborted(node, incoming)
        {
            self.step_with_request(node, incoming, out);
        }
    }

    /// Runs a node's step with a request.
    pub(super) fn step_with_request(&mut self, node: NodeId, incoming: Incoming, out: &mut Vec<Output>) {
        let Some(slot) = self.slot(node) else { return };
        let step = || match &incoming.origin {
            Origin::Client { .. } => format!("{} from a client to node {node}", name(&incoming.request)),
            Origin::Node(from) | Origin::Forwarded { by: from, .. } => {
                format!("{} from node {from} to node {node}", name(&incoming.request))
            }
        };
        if !self.count_step(out, step) {
            return;
        }
        self.tap_message(node, incoming.reply_to, || Traffic::Request {
            api_version: incoming.api_version,
            request: (*incoming.request).clone(),
        });
        // Steps take time only while a fault slows them down.
        if self.faults.inboxes && matches!(incoming.origin, Origin::Client { .. }) {
            self.current_client_request =
                Some((incoming.reply_to, incoming.client_id.clone().unwrap_or_default()));
        }
        if !self.faults.selections.is_empty() {
            self.deny_failed_reads(slot, incoming.reply_to);
        }
        self.observe_request(node, &incoming, None);
        self.handling = Some(incoming.reply_to);
        self.run_step(slot, out, |node, ctx| node.on_request(ctx, incoming));
        self.handling = None;
        self.current_client_request = None;
    }

    /// Sends a node's response to the requester. `damage` applies only to external clients.
    pub(super) fn reply(
        &mut self,
        node: NodeId,
        to: ReplyTo,
        response: Response,
        damage: Option<ResponseCorruption>,
        out: &mut Vec<Output>,
    ) {
        match to {
            ReplyTo::Node { node: caller, call } => {
                self.record_response_metrics(node, caller, call, &response);
                self.send(node, caller, Body::Response { call, response });
            }
            ReplyTo::Client { connection, ordinal } => {
                self.finish_request(connection, ordinal, Some(response), damage, out);
            }
        }
    }

    /// Records a node's response to another node in the request metrics.
    pub(super) fn record_response_metrics(
        &mut self,
        node: NodeId,
        caller: NodeId,
        call: CallId,
        response: &Response,
    ) {
        let (Some(slot), Some(caller)) = (self.slot(node), self.slot(caller)) else { return };
        let Some(Some(received)) = self.slots[caller].calls.received(call).copied() else { return };
        self.slots[slot].requests.completed(self.now, &received, true);
        if self.settings.controllers.contains(&node)
            && let Some(size) = quorum_response_size(response, received.version)
        {
            self.slots[caller].requests.raft.received(size);
        }
    }

    /// Updates the timing of a request that was queued or whose step takes time.
    pub(super) fn update_timing(&mut self, to: ReplyTo, update: impl FnOnce(&mut Timing)) {
        match to {
            ReplyTo::Client { connection, ordinal } => {
                let open = self.connections.get(connection).and_then(|open| open.in_flight.as_mut());
                if let Some(request) = open.filter(|request| request.ordinal == ordinal) {
                    update(&mut request.timing);
                }
            }
            ReplyTo::Node { node: caller, call } => {
                if let Some(caller) = self.slot(caller)
                    && let Some(Some(received)) = self.slots[caller].calls.received(call)
                {
                    update(&mut received.timing);
                }
            }
        }
    }

    /// Closes a request's connection instead of responding.
    pub(super) fn disconnect_caller(&mut self, node: NodeId, to: ReplyTo, out: &mut Vec<Output>) {
        self.faults.selections.remove(&to);
        match to {
            ReplyTo::Node { node: caller, call } => {
                self.send(node, caller, Body::Failure { call, error: SendError::Disconnected });
            }
            ReplyTo::Client { connection, ordinal } => {
                if self.connections.get(connection).is_some_and(|open| open.finish_request(ordinal).is_some())
                {
                    self.close_from_broker(node, connection);
                    self.send_to_client(node, Output::Close { connection }, out);
                }
            }
        }
    }

    /// Completes a call with its result. Does nothing if the call has timed out or its caller has
    /// exited.
    fn end_call(
        &mut self,
        caller: NodeId,
        call: CallId,
        result: Result<Response, SendError>,
        out: &mut Vec<Output>,
    ) {
        if let Some(slot) = self.slot(caller)
            && self.slots[slot].calls.close(call)
        {
            self.handle_result(slot, call, result, out);
        }
    }

    /// Passes the result of a completed call to its node.
    pub(super) fn handle_result(
        &mut self,
        slot: usize,
        call: CallId,
        result: Result<Response, SendError>,
        out: &mut Vec<Output>,
    ) {
        let caller = self.slots[slot].id;
        if self.count_step(out, || format!("a response to node {caller}")) {
            self.run_step(slot, out, |node, ctx| node.on_response(ctx, call, result));
        }
    }
}

/// Returns the name of a request's API.
fn name(request: &Request) -> &'static str {
    api_of(request).name
}
