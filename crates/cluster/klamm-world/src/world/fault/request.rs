//! Applies faults to requests and their responses.

use bytes::{Bytes, BytesMut};
use klamm_common::{Blocker, EventId, Incoming, NodeId, Rejection, ReplyTo};
use klamm_sim_client as client;
use klamm_wire::error_response::error_response;
use klamm_wire::throttle::set_throttle_time;
use klamm_wire::{ApiKey, ErrorCode, FetchResponse, Request, Response};

use crate::event::Event;
use crate::fault::armed::{ExtraFilter, Held, PendingResponseFault, RequestRule};
use crate::fault::faulted_request::describe_firing;
use crate::fault::faulted_request::{FaultedRequest, timing};
use crate::fault::{CutMode, Fault, FaultId, Hit, Path, RequestAction, RequestMatch, RequestOrigin, Sender};
use crate::input::{Output, ResponseCorruption};
use crate::world::World;

impl World {
    /// Arms a request fault.
    pub(crate) fn arm_request(
        &mut self,
        id: FaultId,
        on: RequestMatch,
        extra_filter: ExtraFilter,
        action: RequestAction,
    ) {
        self.faults.matches_responses |= extra_filter.matches_responses();
        let mut rule = RequestRule::new(self.settings.seed, id, on, action);
        rule.extra_filter = extra_filter;
        self.arm_rule(rule);
    }

    pub(super) fn arm_rule(&mut self, mut rule: RequestRule) {
        rule.id_syntax = self.faults.id_syntax;
        rule.ignores_api_version = self.faults.acts_as_in_0_4;
        let at = self.faults.requests.partition_point(|other| other.id < rule.id);
        self.faults.requests.insert(at, rule);
    }

    /// Disarms a request fault and releases the messages that it held.
    pub(crate) fn disarm_request(&mut self, id: FaultId) {
        let Some(at) = self.faults.requests.iter().position(|rule| rule.id == id) else { return };
        let rule = self.faults.requests.remove(at);
        for held in rule.held {
            let event = match held {
                Held::Request { node, incarnation, incoming } => {
                    Event::Handle { node, incarnation, incoming }
                }
                Held::Response { node, to, response } => Event::Reply { node, to, response },
            };
            self.schedule.push(self.now(), self.now(), event);
        }
        self.faults.responses.retain(|_, pending| pending.id != id);
    }

    /// Discards the pending response faults of the requests selected by `gone`, whose responses
    /// will never be sent.
    pub(crate) fn discard_response_faults(&mut self, gone: impl Fn(NodeId, &ReplyTo) -> bool) {
        self.faults.responses.retain(|to, pending| !gone(pending.node, to));
        self.faults.selections.retain(|to, pending| !gone(pending.node, to));
    }

    /// Applies an action to a whole request. Returns the request if the node should handle it now.
    pub(super) fn act_on_request(
        &mut self,
        pending: PendingResponseFault,
        incoming: Box<Incoming>,
        out: &mut Vec<Output>,
    ) -> Option<Box<Incoming>> {
        let PendingResponseFault { id, action, node, .. } = pending;
        let Some(slot) = self.slot(node) else { return Some(incoming) };
        let incarnation = self.slots[slot].incarnation;
        let to = incoming.reply_to;
        if action.applies_to_response() {
            self.faults.responses.insert(to, pending);
            return Some(incoming);
        }
        if let Some(mode) = stops_message(action) {
            self.observe_request(node, &incoming, Some(mode));
        }
        match action {
            RequestAction::Error(error) => {
                let expects_response =
                    !matches!(&*incoming.request, Request::Produce(produce) if produce.acks == 0);
                self.emit_injected_error(id, incoming.client_request(), error);
                let response = error_response(&incoming.request, incoming.api_version, error);
                match response.filter(|_| expects_response) {
                    Some(response) => self.reply(node, to, response, None, out),
                    // Kafka closes the connection when it cannot return the error in a response.
                    None => self.disconnect_caller(node, to, out),
                }
            }
            RequestAction::Delay(by) => {
                let at = self.now() + by;
                self.schedule.push(self.now(), at, Event::Handle { node, incarnation, incoming });
            }
            RequestAction::Hold => self.hold(id, Held::Request { node, incarnation, incoming }),
            RequestAction::CloseBefore => self.disconnect_caller(node, to, out),
            _ => self.leave_without_response(to),
        }
        self.fired_at_request(pending, to, false);
        None
    }

    /// Applies response faults to a response that a node sends. Returns the response if it should
    /// be sent unchanged.
    pub(crate) fn apply_response_faults(
        &mut self,
        node: NodeId,
        to: ReplyTo,
        mut response: Response,
        out: &mut Vec<Output>,
    ) -> Option<Response> {
        if self.faults.unreplicated == Some(node) && matches!(to, ReplyTo::Node { .. }) {
            return None;
        }
        if matches!(to, ReplyTo::Client { .. }) {
            self.limit_advertised_versions(node, &mut response);
        }
        if self.complete_selection(to, Some(&mut response)) {
            self.faults.responses.remove(&to);
            self.disconnect_caller(node, to, out);
            return None;
        }
        let pending =
            self.faults.responses.remove(&to).or_else(|| self.match_fetch_response(node, to, &response));
        let Some(pending) = pending else { return Some(response) };
        let PendingResponseFault { id, action, api, node, .. } = pending;
        if let Some(mode) = stops_message(action) {
            self.observe_response(node, to.into(), api, &response, Some(mode));
        }
        match action {
            RequestAction::DelayResponse(by) => {
                let at = self.now() + by;
                self.schedule.push(self.now(), at, Event::Reply { node, to, response });
            }
            RequestAction::HoldResponse => {
                self.hold(id, Held::Response { node, to, response });
            }
            RequestAction::CloseAfter => self.disconnect_caller(node, to, out),
            RequestAction::Truncate { bytes } => match to {
                ReplyTo::Client { connection, .. } if client::owner(connection).is_none() => {
                    self.reply(node, to, response, Some(ResponseCorruption::Truncate { bytes }), out);
                }
                // A simulated message has no bytes to truncate, so its connection is closed
                // instead.
                _ => self.disconnect_caller(node, to, out),
            },
            RequestAction::Corrupt { byte, mask } => {
                let mask = if mask == 0 { 0xff } else { mask };
                match to {
                    ReplyTo::Client { connection, .. } if client::owner(connection).is_none() => {
                        self.reply(node, to, response, Some(ResponseCorruption::Corrupt { byte, mask }), out);
                    }
                    _ if corrupt_records(&mut response, byte, mask) => {
                        self.reply(node, to, response, None, out);
                    }
                    _ => self.disconnect_caller(node, to, out),
                }
            }
            RequestAction::Throttle(by) => {
                if !set_throttle_time(&mut response, i32::try_from(by.as_millis()).unwrap_or(i32::MAX)) {
                    return Some(response);
                }
                if let Response::Fetch(fetch) = &mut response
                    && self.throttles_like_a_quota(to)
                {
                    fetch.topics.clear();
                }
                match to {
                    ReplyTo::Node { node: caller, .. } => {
                        let until = self.now() + by;
                        self.faults.throttled.throttle(caller, node, api, until);
                    }
                    ReplyTo::Client { .. } => self.mute(to, by),
                }
                self.reply(node, to, response, None, out);
            }
            RequestAction::DropResponse => self.leave_without_response(to),
            RequestAction::Error(_)
            | RequestAction::Delay(_)
            | RequestAction::Drop
            | RequestAction::Hold
            | RequestAction::CloseBefore => {}
        }
        self.fired_at_request(pending, to, false);
        None
    }

    /// Returns the fault that matches on Fetch responses and fires on this one, if any.
    fn match_fetch_response(
        &mut self,
        node: NodeId,
        to: ReplyTo,
        response: &Response,
    ) -> Option<PendingResponseFault> {
        let (Response::Fetch(fetch), ReplyTo::Node { node: fetcher, .. }) = (response, to) else {
            return None;
        };
        let is_controller = |node: NodeId| self.settings.controllers.contains(&node);
        let extra_filter = match (is_controller(fetcher), is_controller(node)) {
            (false, false) => ExtraFilter::ReplicaFetchResponses,
            (true, true) => ExtraFilter::QuorumFetchResponses,
            (false, true) => ExtraFilter::MetadataFetchResponses,
            (true, false) => return None,
        };
        let mut rules = std::mem::take(&mut self.faults.requests);
        let rule = rules.iter_mut().find(|rule| {
            rule.extra_filter == extra_filter && self.matches_response(rule, node, fetcher, fetch)
        });
        let pending = rule.and_then(|rule| rule.hits().then_some((rule.id, rule.action)));
        self.faults.requests = rules;
        pending.map(|(id, action)| PendingResponseFault {
            id,
            action,
            api: ApiKey::Fetch,
            node,
            correlation_id: None,
        })
    }

    fn matches_response(
        &self,
        rule: &RequestRule,
        node: NodeId,
        fetcher: NodeId,
        fetch: &FetchResponse,
    ) -> bool {
        let RequestMatch { from, to, topic, partition, .. } = &rule.on;
        if to.is_some_and(|to| to != node) || from.is_some_and(|from| from != RequestOrigin::Node(fetcher)) {
            return false;
        }
        let id = topic.as_ref().and_then(|topic| self.metadata()?.topics.id(topic));
        fetch.topics.iter().any(|of| {
            topic.as_ref().is_none_or(|topic| of.topic == *topic || id == Some(of.topic_id))
                && of.partitions.iter().any(|of| {
                    let is_snapshot =
                        rule.extra_filter == ExtraFilter::MetadataFetchResponses && of.snapshot_id.is_some();
                    (!of.records.is_empty() || is_snapshot)
                        && partition.is_none_or(|partition| partition == of.partition)
                })
        })
    }

    /// Applies the faults of a request that has no response. Returns `true` if one closes the
    /// connection.
    pub(crate) fn closes_without_response(&mut self, to: ReplyTo) -> bool {
        let has_failed = self.complete_selection(to, None);
        let Some(pending @ PendingResponseFault { action, .. }) = self.faults.responses.remove(&to) else {
            return has_failed;
        };
        match action {
            RequestAction::CloseAfter => {}
            RequestAction::Throttle(by) if self.throttles_like_a_quota(to) => self.mute(to, by),
            _ => return has_failed,
        }
        self.fired_at_request(pending, to, false);
        has_failed || action == RequestAction::CloseAfter
    }

    /// Returns the correlation id of a client's request that its broker is handling.
    pub(super) fn correlation_id(&self, to: ReplyTo) -> Option<i32> {
        let ReplyTo::Client { connection, ordinal } = to else { return None };
        let request = self.connections.in_flight(connection).filter(|request| request.ordinal == ordinal)?;
        Some(request.correlation_id)
    }

    /// Gives a fault as the reason for an error in the response to a client's request.
    pub(super) fn emit_injected_error(&mut self, id: FaultId, request: ReplyTo, error: ErrorCode) {
        if let ReplyTo::Client { .. } = request {
            let rejection = Rejection::new(error, format!("{} injected the error", self.name_fault(id)));
            self.emit_rejection(request, rejection.blocked_by(Blocker::Fault(id.0)));
        }
    }

    /// Returns a phrase with the id and the description of a fault.
    pub(super) fn name_fault(&self, id: FaultId) -> String {
        match self.faults.registry.get(id) {
            Some(fault) => format!("fault {id} ({fault})"),
            None => format!("fault {id}"),
        }
    }

    /// Records that a fault has fired at a request. See [`FaultedRequest`] for `was_handled`.
    pub(super) fn fired_at_request(&mut self, fault: PendingResponseFault, to: ReplyTo, was_handled: bool) {
        let PendingResponseFault { id, action, api, node, correlation_id } = fault;
        self.hit_request(fault, to);
        self.fired(id, Some(node), || {
            describe_firing(action, &describe_request(api, &to)) + timing(was_handled)
        });
        if let ReplyTo::Client { connection, .. } = to {
            let request = FaultedRequest { api, connection, correlation_id, action, was_handled };
            self.faults.registry.attach_request(&self.trace, request);
        }
    }

    fn hit_request(
        &mut self,
        PendingResponseFault { id, action, api, node, .. }: PendingResponseFault,
        to: ReplyTo,
    ) {
        let sender = match to {
            ReplyTo::Client { connection, .. } => self.client_sender(Some(connection)),
            ReplyTo::Node { node, .. } => Sender::Node(node),
        };
        let is_delayed = matches!(
            action,
            RequestAction::Delay(_) | RequestAction::DelayResponse(_) | RequestAction::Throttle(_)
        );
        let (now, rules) = (self.now(), &self.faults.requests);
        self.faults.registry.hit(id, Path { sender, receiver: node, api: Some(api) }, now, |fault| {
            // The rule of a fault that is exhausted is gone.
            let on = match fault {
                Fault::Request(fault) => Some(&fault.on),
                _ => rules.iter().find(|rule| rule.id == id).map(|rule| &rule.on),
            };
            Hit { first: now, last: now, is_stopped: !is_delayed, rule: on.map(|on| (on.clone(), action)) }
        });
    }

    /// Returns the client request of a `FaultFired` event that is retained, or that a subscriber
    /// has taken since the world last handled an input.
    pub fn fired_request(&self, event: EventId) -> Option<FaultedRequest> {
        self.faults.registry.fired_request(event)
    }

    /// Returns `true` if a throttled Fetch is empty, and a write with `acks=0` is throttled too.
    pub(super) const fn throttles_like_a_quota(&self, to: ReplyTo) -> bool {
        !self.faults.is_uncorrected && matches!(to, ReplyTo::Client { .. })
    }

    /// Records that a request will never get a response.
    fn leave_without_response(&mut self, to: ReplyTo) {
        self.faults.selections.remove(&to);
        if let ReplyTo::Client { connection, .. } = to
            && let Some(connection) = self.connections.get(connection)
        {
            connection.has_lost_response = true;
        }
    }

    fn hold(&mut self, id: FaultId, held: Held) {
        if let Some(rule) = self.faults.requests.iter_mut().find(|rule| rule.id == id) {
            rule.held.push_back(held);
        }
    }
}

/// Returns a phrase such as `the Fetch request from node 1`.
fn describe_request(api: ApiKey, to: &ReplyTo) -> String {
    let sender = match to {
        ReplyTo::Node { node, .. } => format!("from node {node}"),
        ReplyTo::Client { connection, .. } => match client::owner(*connection) {
            Some(client) => format!("from client {}", client.0),
            None => format!("on connection {}", connection.0),
        },
    };
    format!("the {api:?} request {sender}")
}

/// Flips bits in the first non-empty records of a Fetch response. Returns `false` if it has no
/// records.
fn corrupt_records(response: &mut Response, byte: u32, mask: u8) -> bool {
    let Response::Fetch(FetchResponse { topics, .. }) = response else { return false };
    let mut partitions = topics.iter_mut().flat_map(|topic| &mut topic.partitions);
    let Some(partition) = partitions.find(|partition| partition.records_len() > 0) else { return false };
    let mut at = byte as usize % partition.records_len();
    for slice in &mut partition.records {
        if at < slice.len() {
            *slice = flipped(slice, at, mask);
            return true;
        }
        at -= slice.len();
    }
    false
}

fn flipped(bytes: &Bytes, at: usize, mask: u8) -> Bytes {
    let mut copy = BytesMut::from(&bytes[..]);
    copy[at] ^= mask;
    copy.freeze()
}

/// Returns what an action does to the request or the response, if that does not arrive.
const fn stops_message(action: RequestAction) -> Option<CutMode> {
    match action {
        RequestAction::Hold | RequestAction::HoldResponse => Some(CutMode::Held),
        RequestAction::Drop
        | RequestAction::DropResponse
        | RequestAction::CloseBefore
        | RequestAction::CloseAfter => Some(CutMode::Lost),
        _ => None,
    }
}
