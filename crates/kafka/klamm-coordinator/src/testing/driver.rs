//! The clock, clients and trace for a coordinator under test.

use std::time::Duration;

use klamm_common::{
    ConnectionId, Ctx, Effect, EventKind, NodeId, Origin, Principal, Rejection, Removed, ReplyTo,
    RequestContext, Rng, StatedReason, Timestamp, Trace, WallTime,
};
use klamm_sorted::SortedMap;
use klamm_wire::messages::ResponseKind;
use klamm_wire::{ErrorCode, Response};

use super::{FakeBroker, s};
use crate::host::CoordinatorTimer;

/// The id of a sent request, used to look up its response.
pub(crate) type Token = u64;

/// The test environment of one coordinator. A harness adds the coordinator and request helpers.
#[derive(Debug)]
pub(crate) struct Driver {
    pub(crate) broker: FakeBroker,
    pub(crate) trace: Trace,
    rng: Rng,
    now: Timestamp,
    sent: Token,
    responses: SortedMap<Token, ResponseKind>,
    reasons: Vec<StatedReason>,
    response_count: u64,
    dropped_count: u64,
}

impl Driver {
    /// Creates a driver with the clock at one second and no requests sent.
    pub(crate) fn new(broker: FakeBroker) -> Self {
        Self {
            broker,
            trace: Trace::new(10_000),
            rng: Rng::from_seed(7),
            now: Timestamp::from_millis(1_000),
            sent: 0,
            responses: SortedMap::new(),
            reasons: Vec::new(),
            response_count: 0,
            dropped_count: 0,
        }
    }

    /// Returns the current time.
    pub(crate) const fn now(&self) -> Timestamp {
        self.now
    }

    /// Runs one step in a new `Ctx` and stores its responses. Panics on any other effect,
    /// and on an error code without a reason.
    pub(crate) fn step<T>(&mut self, step: impl FnOnce(&mut FakeBroker, &mut Ctx<'_>) -> T) -> T {
        let mut effects = Vec::new();
        let mut next_call = 0;
        let recorded = self.trace.recorded();
        let mut ctx = Ctx {
            now: self.now,
            wall: WallTime(1_700_000_000_000 + self.now.as_millis()),
            node: NodeId(1),
            rng: &mut self.rng,
            trace: &mut self.trace,
            effects: &mut effects,
            next_call: &mut next_call,
            wait_reason: None,
            reasons: &mut self.reasons,
        };
        let result = step(&mut self.broker, &mut ctx);
        let new = usize::try_from(self.trace.recorded() - recorded)
            .expect("the event count of a step fits in usize");
        let new = self.trace.events().rev().take(new);
        self.dropped_count +=
            new.filter(|event| event.kind.kind() == EventKind::RequestForgotten).count() as u64;
        for effect in effects {
            let Effect::Reply { to: ReplyTo::Client { ordinal, .. }, response: Response::Other(response) } =
                effect
            else {
                panic!("expected a response, got another effect: {effect:?}");
            };
            for code in response.error_codes().into_iter().filter(|code| *code != 0) {
                self.rejection(ordinal, super::error(code));
            }
            self.response_count += 1;
            assert!(
                self.responses.insert(ordinal, *response).is_none(),
                "request {ordinal} got two responses"
            );
        }
        result
    }

    /// Advances the clock to the next timer that is due within `millis` of `start`, and returns it.
    /// If there is none, advances to the end of that period and returns `None`.
    pub(crate) fn next_due(&mut self, start: Timestamp, millis: u64) -> Option<CoordinatorTimer> {
        let end = start + Duration::from_millis(millis);
        match self.broker.timers.next().filter(|at| *at <= end) {
            Some(at) => {
                self.now = self.now.max(at);
                self.broker.timers.pop_due(self.now).map(|(timer, _)| timer)
            }
            None => {
                self.now = end;
                None
            }
        }
    }

    /// Returns the context for a new request.
    pub(crate) fn rc(&mut self, version: i16) -> RequestContext {
        self.sent += 1;
        RequestContext {
            reply_to: ReplyTo::Client { connection: ConnectionId(0), ordinal: self.sent },
            origin: Origin::Client {
                connection: ConnectionId(0),
                host: s("10.0.0.1"),
                port: None,
                principal: Principal::ANONYMOUS,
            },
            api_version: version,
            client_id: Some(s("client")),
        }
    }

    /// Returns the token of the last request sent.
    pub(crate) const fn last(&self) -> Token {
        self.sent
    }

    pub(crate) const fn requests_sent(&self) -> u64 {
        self.sent
    }

    pub(crate) const fn responses_received(&self) -> u64 {
        self.response_count
    }

    /// Returns the number of requests that were dropped without a response.
    pub(crate) const fn requests_dropped(&self) -> u64 {
        self.dropped_count
    }

    /// Returns a request's response, if it has one.
    pub(crate) fn response(&self, token: Token) -> Option<&ResponseKind> {
        self.responses.get(&token)
    }

    /// Returns the first rejection of a request with this error code. Panics if there is none.
    pub(crate) fn rejection(&self, token: Token, error: ErrorCode) -> &Rejection {
        let found = self.reasons.iter().find_map(|reason| match reason {
            StatedReason::Rejection { request: ReplyTo::Client { ordinal, .. }, rejection } => {
                (*ordinal == token && rejection.code == error).then_some(rejection)
            }
            _ => None,
        });
        found.unwrap_or_else(|| panic!("request {token} has no reason for {}", error.name()))
    }

    /// Returns the reason for the latest removal of something.
    pub(crate) fn removal(&self, wanted: &Removed) -> Option<&str> {
        self.reasons.iter().rev().find_map(|stated| match stated {
            StatedReason::Removal { removed, reason } if removed == wanted => Some(reason.as_str()),
            _ => None,
        })
    }

    pub(crate) fn has_response(&self, token: Token) -> bool {
        self.responses.contains_key(&token)
    }

    /// Returns the trace events as strings, in order.
    pub(crate) fn trace_lines(&self) -> Vec<String> {
        self.trace.events().map(|event| event.kind.to_string()).collect()
    }
}
