//! Node steps and their effects.
//!
//! `run_step` lets a node handle one event: a request, a response or a timer. The node only returns
//! a list of effects, and `apply_effects` performs them. A slow node's effects are applied when its
//! step ends.

use std::time::Duration;

use klamm_common::{CallId, Ctx, Effect, EventId, NodeId, ReplyTo, Timestamp, TraceKind, WaitReason};
use klamm_history::ClientEvent;
use klamm_log::disk::FlushOutcome;
use klamm_metadata::quotas::REQUEST_PERCENTAGE;
use klamm_wire::api::api_of;
use klamm_wire::throttle::{set_throttle_time, throttle_time};

use super::World;
use crate::event::Event;
use crate::input::Output;
use crate::network::Body;
use crate::node::Node;

impl World {
    /// Runs one step of a node, then applies its effects.
    pub(crate) fn run_step(
        &mut self,
        slot: usize,
        out: &mut Vec<Output>,
        step: impl FnOnce(&mut Node, &mut Ctx<'_>),
    ) {
        let mut effects = std::mem::take(&mut self.effects);
        self.stepped = Some(self.slots[slot].id);
        let use_fast_path = self.can_use_fast_path();
        if use_fast_path {
            self.set_fast_path(slot, true);
        }
        self.slots[slot].step(self.now, &mut self.trace, &mut effects, step);
        if use_fast_path {
            self.set_fast_path(slot, false);
        }
        self.emit_reasons(slot);
        self.observe_step();
        let (turns, last) = (self.trace.take_turns(), self.trace.effect());
        self.schedule.set_cause(last);
        let mut delay = None;
        if self.faults.inboxes {
            delay = self.slow_down(slot);
            self.continue_heartbeats(slot, &mut effects, out);
        }
        if let Some((done, took)) = delay {
            self.charge_time(slot, took, &mut effects);
            let (node, incarnation) = (self.slots[slot].id, self.slots[slot].incarnation);
            if let Some(request) = self.handling {
                self.update_timing(request, |timing| timing.done = done);
            }
            for (mut effects, cause) in split_by_cause(&mut effects, turns, last) {
                self.schedule.set_cause(cause);
                let effects = std::mem::take(&mut effects);
                self.schedule.push(self.now, done, Event::ApplyEffects { node, incarnation, effects });
            }
        } else if turns.is_empty() {
            self.apply_effects(slot, &mut effects, out);
        } else {
            for (mut effects, cause) in split_by_cause(&mut effects, turns, last) {
                self.schedule.set_cause(cause);
                self.apply_effects(slot, &mut effects, out);
            }
        }
        self.effects = effects;
        self.run_fast_path(out);
        self.apply_connection_limits(slot, out);
        if !self.faults.aborting.is_empty() {
            self.release_aborted_transactions();
        }
    }

    /// Charges a step's duration to the request quota of the client whose request it handled.
    fn charge_time(&mut self, slot: usize, took: Duration, effects: &mut Vec<Effect>) {
        let Some((to, client_id)) = self.current_client_request.take() else { return };
        let wall = self.slots[slot].clocks.wall(self.now);
        let Some(Node::Broker(broker)) = &mut self.slots[slot].node else { return };
        let by = broker.record_request_time(wall, to, &client_id, took);
        if by.is_zero() {
            return;
        }
        let by_ms = i32::try_from(by.as_millis()).unwrap_or(i32::MAX);
        for effect in effects.iter_mut() {
            if let Effect::Reply { to: reply_to, response } = effect
                && *reply_to == to
            {
                set_throttle_time(response, throttle_time(response).max(by_ms));
            }
        }
        let node = self.slots[slot].id;
        self.trace.record(
            self.now,
            Some(node),
            TraceKind::ClientThrottled { client_id, quota: REQUEST_PERCENTAGE, by },
        );
        effects.insert(0, Effect::Throttle { to, by, quota: REQUEST_PERCENTAGE });
    }

    /// Applies the effects of a node's step.
    pub(super) fn apply_effects(&mut self, slot: usize, effects: &mut Vec<Effect>, out: &mut Vec<Output>) {
        let node = self.slots[slot].id;
        for effect in effects.drain(..) {
            if let Some(until) = self.throttled_until(node, &effect) {
                let incarnation = self.slots[slot].incarnation;
                let later = Event::ApplyEffects { node, incarnation, effects: vec![effect] };
                self.schedule.push(self.now, until, later);
                continue;
            }
            self.tap_effect(node, &effect);
            match effect {
                Effect::Send { to, call, api_version, request, timeout_ms, client: identity } => {
                    self.open_call(slot, to, call, timeout_ms);
                    let incarnation = self.incarnation(to);
                    let body = Body::Request { call, incarnation, api_version, identity, request };
                    self.send(node, to, body);
                }
                Effect::Reply { to, response } if !self.faults.intercepts_responses() => {
                    let response = match to {
                        ReplyTo::Node { node: caller, call } => {
                            self.try_queue_fast_response(slot, caller, call, response)
                        }
                        ReplyTo::Client { .. } => Some(response),
                    };
                    if let Some(response) = response {
                        self.reply(node, to, response, None, out);
                    }
                }
                Effect::Reply { to, response } => {
                    if let Some(response) = self.apply_response_faults(node, to, response, out) {
                        self.reply(node, to, response, None, out);
                    }
                }
                Effect::Throttle { to, by, quota } => {
                    if let ReplyTo::Client { connection, .. } = to {
                        self.emit(
                            connection,
                            ClientEvent::Waiting { reason: WaitReason::Quota(quota), delay: by },
                        );
                    }
                    self.mute(to, by);
                }
                Effect::Wait { connection, reason } => {
                    self.emit(connection, ClientEvent::Waiting { reason, delay: Duration::ZERO });
                }
                Effect::NoReply { to } => {
                    if self.faults.intercepts_responses() && self.closes_without_response(to) {
                        self.disconnect_caller(node, to, out);
                    } else if let ReplyTo::Client { connection, ordinal } = to {
                        self.finish_request(connection, ordinal, None, None, out);
                    }
                }
                Effect::Close { to } => {
                    self.faults.responses.remove(&to);
                    self.disconnect_caller(node, to, out);
                }
                Effect::FailAuthentication { to, response, after, cause } => {
                    self.faults.responses.remove(&to);
                    self.report_authentication_failure(to, cause, out);
                    let close = Event::CloseUnauthenticated { broker: node, to, response };
                    self.schedule.push(self.now, self.now + after, close);
                }
                Effect::TokenRejected { to, cause, unknown_key } => {
                    self.report_authentication_failure(to, Some(cause), out);
                    out.extend(unknown_key.map(|(url, key)| Output::KeyMissing { url, key }));
                }
                Effect::BreakpointReached { fault, at, partition } => {
                    self.on_breakpoint_reached(node, fault, at, &partition)
                }
                Effect::Halt => self.on_halt(slot, out),
            }
        }
    }

    /// Registers a node's outgoing call and its timeout.
    pub(super) fn open_call(&mut self, slot: usize, to: NodeId, call: CallId, timeout_ms: u32) {
        let times_out = self.now + Duration::from_millis(u64::from(timeout_ms));
        self.slots[slot].calls.open(call, to, times_out, self.schedule.cause());
    }

    /// Returns a node's incarnation, or `None` if it is down.
    pub fn incarnation(&self, node: NodeId) -> Option<u32> {
        let slot = &self.slots[self.slot(node)?];
        slot.node.is_some().then_some(slot.incarnation)
    }

    /// Reports a client's failed authentication to the driver.
    fn report_authentication_failure(&mut self, to: ReplyTo, cause: Option<String>, out: &mut Vec<Output>) {
        if let ReplyTo::Client { connection, .. } = to
            && let Some(connection) = self.connections.get(connection)
        {
            out.push(Output::LoginRefused { client: connection.source.clone(), cause });
        }
    }

    /// Returns the time until which a request must wait because its connection is throttled.
    fn throttled_until(&mut self, node: NodeId, effect: &Effect) -> Option<Timestamp> {
        let Effect::Send { to, request, .. } = effect else { return None };
        self.faults.throttled.until(node, *to, || api_of(request).key, self.now)
    }

    /// Notifies a node that an fsync has completed.
    pub(super) fn report_flush(&mut self, node: NodeId, outcome: FlushOutcome, out: &mut Vec<Output>) {
        let Some(slot) = self.slot(node) else { return };
        if self.slots[slot].inbox.is_blocked(self.now) {
            self.slots[slot].inbox.enqueue(Event::Flushed { node, outcome }, self.trace.effect());
        } else {
            self.run_step(slot, out, |node, ctx| node.on_flushed(ctx, &outcome));
        }
    }

    /// Processes one event from a node's inbox. Returns `false` if no event is ready.
    pub(super) fn admit_one(&mut self, out: &mut Vec<Output>) -> bool {
        for slot in 0..self.slots.len() {
            if let Some((event, cause)) = self.slots[slot].admit(self.now) {
                self.trace.begin(cause);
                self.schedule.set_cause(cause);
                self.handle_event(event, out);
                self.slots[slot].inbox.admitted();
                return true;
            }
        }
        false
    }

    /// Counts a step. Returns `false` if the step budget is exhausted, which stops the world.
    pub(super) fn count_step(&mut self, out: &mut Vec<Output>, name: impl FnOnce() -> String) -> bool {
        match self.budget.take(self.now, name) {
            Ok(()) => true,
            Err(stall) => {
                self.schedule.clear();
                self.trace.record(self.now, None, TraceKind::Stalled { cause: stall.to_string() });
                self.stall = Some(stall.clone());
                out.push(Output::Stalled(stall));
                false
            }
        }
    }
}

/// Splits a step's effects into groups with the same cause: one group up to each of `turns`, and
/// one for the rest.
fn split_by_cause(
    effects: &mut Vec<Effect>,
    turns: Vec<(usize, Option<EventId>)>,
    last: Option<EventId>,
) -> Vec<(Vec<Effect>, Option<EventId>)> {
    let mut done = 0;
    let mut split_by_cause = Vec::with_capacity(turns.len() + 1);
    for (end, cause) in turns {
        // A controller may have deferred some of its effects.
        let count = end.saturating_sub(done).min(effects.len());
        split_by_cause.push((effects.drain(..count).collect(), cause));
        done += count;
    }
    split_by_cause.push((std::mem::take(effects), last));
    split_by_cause
}
