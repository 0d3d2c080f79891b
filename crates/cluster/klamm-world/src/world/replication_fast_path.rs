//! The replication fast path: a fetch round trip as a single step.
//!
//! A leader's Fetch response makes the follower append and fetch again, and that fetch advances the
//! leader's high watermark. On links without delay, these messages arrive at the instant they are
//! sent, back to back, with no other event in between. The world can therefore pass their content
//! directly between the nodes. State, responses and trace are identical to the general path
//! (`tests/core/world/replication_fast_path.rs`).
//!
//! The fast path is used while messages are not observed ([`World::attach_tap`],
//! [`World::watch_network`]), links have no latency, and no armed fault could affect them.

use klamm_broker::{FETCH_VERSION, FastFetchResponse, FollowerFetchRequest};
use klamm_common::{CallId, Ctx, Effect, EventId, NodeId, ReplyTo};
use klamm_wire::{ApiKey, Response};

use super::World;
use crate::event::Event;
use crate::input::Output;
use crate::network::{Body, Message};
use crate::node::Node;
use crate::requests::{ActiveRequest, Timing};

/// A leader's Fetch response that has not been delivered to its follower yet.
#[derive(Debug)]
struct PendingResponse {
    leader: NodeId,
    fetched: FastFetchResponse,
    cause: Option<EventId>,
}

impl PendingResponse {
    /// Converts the response into the equivalent message arrival.
    fn into_event(self) -> Event {
        let (from, to, call) = (self.leader, self.fetched.follower, self.fetched.call);
        let body = Body::Response { call, response: self.fetched.into_response().into() };
        Event::Arrival(Message { from, to, body })
    }
}

/// A follower's next fetch, whose call is already open, and its cause.
type Fetch = (NodeId, FollowerFetchRequest, Option<EventId>);

/// The fetches and responses in flight on the fast path. The vectors are reused across steps.
#[derive(Debug, Default)]
pub(super) struct FastPath {
    /// Set while the world runs until nothing is due. Single-stepping uses real messages.
    pub(super) runs_to_completion: bool,
    /// Set during a step that other steps can follow before the next message is delivered.
    pub(super) is_suspended: bool,
    is_running: bool,
    responses: Vec<PendingResponse>,
    fetches: Vec<Fetch>,
    effects: Vec<Effect>,
}

impl World {
    /// Returns `true` if messages between brokers arrive immediately and are not observed.
    pub(super) fn can_use_fast_path(&self) -> bool {
        let faults = &self.faults;
        self.fast_path.runs_to_completion
            && !self.fast_path.is_suspended
            && self.network.is_direct()
            && !faults.network.is_armed()
            && faults.requests.is_empty()
            && !faults.intercepts_responses()
            && !faults.inboxes
            && faults.throttled.is_empty()
            && self.tap.is_none()
            && self.capture.is_none()
            && self.observer.is_none()
    }

    /// Enables or disables the fast path for a broker's next step.
    pub(super) fn set_fast_path(&mut self, slot: usize, enabled: bool) {
        if let Some(Node::Broker(broker)) = &mut self.slots[slot].node {
            broker.set_fast_path(enabled);
        }
    }

    /// Queues a leader's response for the fast path if possible. Otherwise returns the response, to
    /// be sent as a message.
    pub(super) fn try_queue_fast_response(
        &mut self,
        leader: usize,
        follower: NodeId,
        call: CallId,
        response: Response,
    ) -> Option<Response> {
        let Some(Node::Broker(broker)) = &mut self.slots[leader].node else { return Some(response) };
        let Some(fetched) = broker.take_fast_fetch_response(follower, call) else { return Some(response) };
        if self.schedule.next() <= self.now {
            // Another event is due first.
            return Some(fetched.into_response().into());
        }
        let leader = self.slots[leader].id;
        self.record_response_metrics(leader, follower, call, &response);
        self.network.arrival(self.now, leader, follower);
        let cause = self.schedule.cause();
        self.fast_path.responses.push(PendingResponse { leader, fetched, cause });
        None
    }

    /// Delivers the queued responses to the followers, and their next fetches to the leaders.
    pub(super) fn run_fast_path(&mut self, out: &mut Vec<Output>) {
        if self.fast_path.responses.is_empty() || self.fast_path.is_running {
            return;
        }
        self.fast_path.is_running = true;
        let mut responses = Vec::new();
        while !self.fast_path.responses.is_empty() && self.stall.is_none() {
            std::mem::swap(&mut responses, &mut self.fast_path.responses);
            if self.schedule.next() > self.now {
                self.deliver_to_followers(&mut responses, out);
                self.deliver_to_leaders(out);
            } else {
                // An event was scheduled after these responses. Schedule them as messages ahead of
                // it to keep the order.
                for pending in responses.drain(..).rev() {
                    self.schedule.push_first(pending.cause, pending.into_event());
                }
            }
        }
        responses.clear();
        self.fast_path.responses = responses;
        self.fast_path.is_running = false;
    }

    fn deliver_to_followers(&mut self, responses: &mut Vec<PendingResponse>, out: &mut Vec<Output>) {
        let mut responses = responses.drain(..);
        while let Some(pending) = responses.next() {
            let (follower, call) = (pending.fetched.follower, pending.fetched.call);
            let slot = self.slot(follower).filter(|slot| match &self.slots[*slot].node {
                Some(Node::Broker(broker)) => broker.can_apply_fast(&pending.fetched),
                _ => false,
            });
            let Some(slot) = slot else {
                self.send_pending_response(pending);
                responses.by_ref().for_each(|pending| self.send_pending_response(pending));
                break;
            };
            self.trace.begin(pending.cause);
            if !self.slots[slot].calls.close(call) {
                continue;
            }
            if !self.count_step(out, || format!("a response to node {follower}")) {
                // The world has stopped on a livelock.
                return self.fast_path.fetches.clear();
            }
            let (next, mut effects) = self.step_on_fast_path(slot, |node, ctx| match node {
                Node::Broker(broker) => broker.on_fast_fetch_response(ctx, pending.fetched),
                _ => None,
            });
            let cause = self.schedule.cause();
            if let Some(next) = next.flatten() {
                self.open_call(slot, next.leader, next.call, next.timeout_ms);
                self.network.arrival(self.now, follower, next.leader);
                self.fast_path.fetches.push((follower, next, cause));
            }
            if !effects.is_empty() {
                responses.by_ref().for_each(|pending| self.send_pending_response(pending));
                self.send_fetches();
                self.schedule.set_cause(cause);
                self.apply_effects(slot, &mut effects, out);
            }
            self.fast_path.effects = effects;
        }
    }

    fn deliver_to_leaders(&mut self, out: &mut Vec<Output>) {
        if self.schedule.next() <= self.now {
            return self.send_fetches();
        }
        let mut fetches = std::mem::take(&mut self.fast_path.fetches);
        let mut left = fetches.drain(..);
        while let Some((follower, next, cause)) = left.next() {
            let (leader, call) = (next.leader, next.call);
            let Some(slot) = self.slot(leader) else { continue };
            self.trace.begin(cause);
            if let Some(caller) = self.slot(follower)
                && let Some(received) = self.slots[caller].calls.received(call)
            {
                let timing = Timing::new(self.now);
                *received = Some(ActiveRequest { key: ApiKey::Fetch, version: FETCH_VERSION, timing });
            }
            if !self.count_step(out, || format!("Fetch from node {follower} to node {leader}")) {
                break;
            }
            let reply_to = ReplyTo::Node { node: follower, call };
            self.set_fast_path(slot, true);
            let (_, mut effects) = self.step_on_fast_path(slot, |node, ctx| {
                if let Node::Broker(broker) = node {
                    broker.on_fast_fetch_request(ctx, reply_to, next);
                }
            });
            self.set_fast_path(slot, false);
            if !effects.is_empty() {
                let cause = self.schedule.cause();
                // The remaining fetches precede the leader's effects.
                self.fast_path.fetches.extend(left.by_ref());
                self.send_fetches();
                self.schedule.set_cause(cause);
                self.apply_effects(slot, &mut effects, out);
            }
            self.fast_path.effects = effects;
        }
        drop(left);
        self.fast_path.fetches = fetches;
    }

    /// Runs a step and returns its effects for the caller to apply.
    fn step_on_fast_path<T>(
        &mut self,
        slot: usize,
        step: impl FnOnce(&mut Node, &mut Ctx<'_>) -> T,
    ) -> (Option<T>, Vec<Effect>) {
        let mut effects = std::mem::take(&mut self.fast_path.effects);
        self.stepped = Some(self.slots[slot].id);
        let result = self.slots[slot].step(self.now, &mut self.trace, &mut effects, step);
        self.emit_reasons(slot);
        let turns = self.trace.take_turns();
        debug_assert!(turns.is_empty(), "only timers create trace turns");
        self.schedule.set_cause(self.trace.effect());
        (result, effects)
    }

    fn send_pending_response(&mut self, pending: PendingResponse) {
        self.schedule.set_cause(pending.cause);
        self.schedule.push(self.now, self.now, pending.into_event());
    }

    /// Schedules the remaining fetches as regular messages.
    fn send_fetches(&mut self) {
        let mut fetches = std::mem::take(&mut self.fast_path.fetches);
        for (from, next, cause) in fetches.drain(..) {
            let Effect::Send { to, call, api_version, request, client: identity, .. } = next.into_effect()
            else {
                continue;
            };
            let incarnation = self.incarnation(to);
            let body = Body::Request { call, incarnation, api_version, identity, request };
            self.schedule.set_cause(cause);
            self.schedule.push(self.now, self.now, Event::Arrival(Message { from, to, body }));
        }
        self.fast_path.fetches = fetches;
    }
}
