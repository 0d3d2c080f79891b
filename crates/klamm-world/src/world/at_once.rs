//! The replication fast path: a fetch round trip as a single step.
//!
//! A leader's Fetch response makes the follower append and fetch again, and that fetch advances the
//! leader's high watermark. On links without delay, these messages arrive at the instant they are
//! sent, back to back, with no other event in between. The world can therefore pass their content
//! directly between the nodes. State, responses and trace are identical to the general path
//! (`tests/it/replication_fast_path.rs`).
//!
//! The fast path is used while messages are not observed ([`World::attach_tap`],
//! [`World::watch_network`]), links have no latency, and no armed fault could affect them.

use klamm_broker::{FETCH_VERSION, FastFetchResponse, FollowerFetchRequest};
use klamm_node::{CallId, Ctx, Effect, EventId, NodeId, ReplyTo};
use klamm_wire::{ApiKey, Response};

use super::World;
use crate::event::Event;
use crate::input::Output;
use crate::network::{Body, Message};
use crate::node::Node;
use crate::requests::{Asked, Timing};

/// A leader's Fetch response that has not been delivered to its follower yet.
#[derive(Debug)]
struct Answer {
    leader: NodeId,
    news: FastFetchResponse,
    cause: Option<EventId>,
}

impl Answer {
    /// Converts the response into the equivalent message arrival.
    fn into_event(self) -> Event {
        let (from, to, call) = (self.leader, self.news.follower, self.news.call);
        let body = Body::Response { call, response: self.news.into_response().into() };
        Event::Arrival(Message { from, to, body })
    }
}

/// A follower's next fetch, whose call is already open, and its cause.
type Fetch = (NodeId, FollowerFetchRequest, Option<EventId>);

/// The fetches and responses in flight on the fast path. The vectors are reused across steps.
#[derive(Debug, Default)]
pub(super) struct AtOnce {
    /// Set while the world runs until nothing is due. Single-stepping uses real messages.
    pub(super) is_whole: bool,
    is_running: bool,
    answers: Vec<Answer>,
    fetches: Vec<Fetch>,
    effects: Vec<Effect>,
}

impl World {
    /// Returns `true` if messages between brokers arrive immediately and are not observed.
    pub(super) fn is_at_once(&self) -> bool {
        let faults = &self.faults;
        self.at_once.is_whole
            && self.network.is_direct()
            && !faults.network.is_armed()
            && faults.requests.is_empty()
            && !faults.hit_answers()
            && !faults.doors
            && faults.quiet.is_empty()
            && self.tap.is_none()
            && self.film.is_none()
    }

    /// Enables or disables the fast path for a broker's next step.
    pub(super) fn tell_at_once(&mut self, slot: usize, is_open: bool) {
        if let Some(Node::Broker(broker)) = &mut self.slots[slot].node {
            broker.set_fast_path(is_open);
        }
    }

    /// Queues a leader's response for the fast path if possible. Otherwise returns the response, to
    /// be sent as a message.
    pub(super) fn keep_answer(
        &mut self,
        leader: usize,
        follower: NodeId,
        call: CallId,
        response: Response,
    ) -> Option<Response> {
        let Some(Node::Broker(broker)) = &mut self.slots[leader].node else { return Some(response) };
        let Some(news) = broker.take_fast_fetch_response(follower, call) else { return Some(response) };
        if self.schedule.next() <= self.now {
            // Another event is due first.
            return Some(news.into_response().into());
        }
        let leader = self.slots[leader].id;
        self.count_answer(leader, follower, call, &response);
        self.network.arrival(self.now, leader, follower);
        let cause = self.schedule.cause();
        self.at_once.answers.push(Answer { leader, news, cause });
        None
    }

    /// Delivers the queued responses to the followers, and their next fetches to the leaders.
    pub(super) fn hand_over(&mut self, out: &mut Vec<Output>) {
        if self.at_once.answers.is_empty() || self.at_once.is_running {
            return;
        }
        self.at_once.is_running = true;
        let mut answers = Vec::new();
        while !self.at_once.answers.is_empty() && self.stall.is_none() {
            std::mem::swap(&mut answers, &mut self.at_once.answers);
            if self.schedule.next() > self.now {
                self.tell_followers(&mut answers, out);
                self.ask_leaders(out);
            } else {
                // An event was scheduled after these responses. Schedule them as messages ahead of
                // it to keep the order.
                for answer in answers.drain(..).rev() {
                    self.schedule.push_first(answer.cause, answer.into_event());
                }
            }
        }
        answers.clear();
        self.at_once.answers = answers;
        self.at_once.is_running = false;
    }

    fn tell_followers(&mut self, answers: &mut Vec<Answer>, out: &mut Vec<Output>) {
        let mut answers = answers.drain(..);
        while let Some(answer) = answers.next() {
            let (follower, call) = (answer.news.follower, answer.news.call);
            let slot = self.slot(follower).filter(|slot| match &self.slots[*slot].node {
                Some(Node::Broker(broker)) => broker.can_apply_fast(&answer.news),
                _ => false,
            });
            let Some(slot) = slot else {
                self.send_answer(answer);
                answers.by_ref().for_each(|answer| self.send_answer(answer));
                break;
            };
            self.trace.begin(answer.cause);
            if !self.slots[slot].calls.close(call) {
                continue;
            }
            if !self.count_step(out, || format!("a response to node {follower}")) {
                // The world has stopped on a livelock.
                return self.at_once.fetches.clear();
            }
            let (next, mut effects) = self.step_at_once(slot, |node, ctx| match node {
                Node::Broker(broker) => broker.on_fast_fetch_response(ctx, answer.news),
                _ => None,
            });
            let cause = self.schedule.cause();
            if let Some(next) = next.flatten() {
                self.open_call(slot, next.leader, next.call, next.timeout_ms);
                self.network.arrival(self.now, follower, next.leader);
                self.at_once.fetches.push((follower, next, cause));
            }
            if !effects.is_empty() {
                answers.by_ref().for_each(|answer| self.send_answer(answer));
                self.send_fetches();
                self.schedule.follow(cause);
                self.carry_out(slot, &mut effects, out);
            }
            self.at_once.effects = effects;
        }
    }

    fn ask_leaders(&mut self, out: &mut Vec<Output>) {
        if self.schedule.next() <= self.now {
            return self.send_fetches();
        }
        let mut fetches = std::mem::take(&mut self.at_once.fetches);
        let mut left = fetches.drain(..);
        while let Some((follower, next, cause)) = left.next() {
            let (leader, call) = (next.leader, next.call);
            let Some(slot) = self.slot(leader) else { continue };
            self.trace.begin(cause);
            if let Some(caller) = self.slot(follower)
                && let Some(asked) = self.slots[caller].calls.asked(call)
            {
                let timing = Timing::new(self.now);
                *asked = Some(Asked { key: ApiKey::Fetch, version: FETCH_VERSION, timing });
            }
            if !self.count_step(out, || format!("Fetch from node {follower} to node {leader}")) {
                break;
            }
            let reply_to = ReplyTo::Node { node: follower, call };
            self.tell_at_once(slot, true);
            let (_, mut effects) = self.step_at_once(slot, |node, ctx| {
                if let Node::Broker(broker) = node {
                    broker.on_fast_fetch_request(ctx, reply_to, next);
                }
            });
            self.tell_at_once(slot, false);
            if !effects.is_empty() {
                let cause = self.schedule.cause();
                // The remaining fetches precede the leader's effects.
                self.at_once.fetches.extend(left.by_ref());
                self.send_fetches();
                self.schedule.follow(cause);
                self.carry_out(slot, &mut effects, out);
            }
            self.at_once.effects = effects;
        }
        drop(left);
        self.at_once.fetches = fetches;
    }

    /// Runs a step and returns its effects for the caller to apply.
    fn step_at_once<T>(
        &mut self,
        slot: usize,
        step: impl FnOnce(&mut Node, &mut Ctx<'_>) -> T,
    ) -> (Option<T>, Vec<Effect>) {
        let mut effects = std::mem::take(&mut self.at_once.effects);
        self.stepped = Some(self.slots[slot].id);
        let result = self.slots[slot].step(self.now, &mut self.trace, &mut effects, step);
        let turns = self.trace.take_turns();
        debug_assert!(turns.is_empty(), "only timers create trace turns");
        self.schedule.follow(self.trace.effect());
        (result, effects)
    }

    fn send_answer(&mut self, answer: Answer) {
        self.schedule.follow(answer.cause);
        self.schedule.push(self.now, self.now, answer.into_event());
    }

    /// Schedules the remaining fetches as regular messages.
    fn send_fetches(&mut self) {
        let mut fetches = std::mem::take(&mut self.at_once.fetches);
        for (from, next, cause) in fetches.drain(..) {
            let Effect::Send { to, call, api_version, request, client: asker, .. } = next.into_effect() else {
                continue;
            };
            let incarnation = self.incarnation(to);
            let body = Body::Request { call, incarnation, api_version, asker, request };
            self.schedule.follow(cause);
            self.schedule.push(self.now, self.now, Event::Arrival(Message { from, to, body }));
        }
        self.at_once.fetches = fetches;
    }
}
