//! A scripted node for the world's unit tests. It has a fixed behavior and logs the events that it
//! receives.

use klamm_common::{CallId, Ctx, Effect, Incoming, NodeId, Origin, ReplyTo, SendError, Timestamp};
use klamm_sorted::SortedMap;
use klamm_wire::messages::{ApiVersionsRequest, ApiVersionsResponse, ResponseKind};
use klamm_wire::{Request, Response};

use crate::input::Output;
use crate::node::Node;
use crate::world::World;

/// A probe's way of handling requests.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Behavior {
    /// Responds immediately.
    Respond,
    /// Never responds.
    Ignore,
    /// Sends a request to the given node, and responds when that call completes or fails.
    Call(NodeId),
    /// Sends a request to the given node and never responds. Two such probes livelock.
    Bounce(NodeId),
    /// Responds after this many milliseconds.
    RespondAfter(u64),
}

#[derive(Debug, Clone)]
pub(crate) struct Probe {
    pub(crate) behavior: Behavior,
    /// The received events, as (time in milliseconds, description).
    pub(crate) seen: Vec<(i64, String)>,
    pending_calls: SortedMap<CallId, ReplyTo>,
    delayed: Vec<(Timestamp, ReplyTo)>,
}

impl Probe {
    pub(crate) const fn new(behavior: Behavior) -> Self {
        Self { behavior, seen: Vec::new(), pending_calls: SortedMap::new(), delayed: Vec::new() }
    }

    fn log(&mut self, ctx: &Ctx<'_>, detail: String) {
        self.seen.push((ctx.now.as_millis(), detail));
    }

    pub(crate) fn on_request(&mut self, ctx: &mut Ctx<'_>, incoming: Incoming) {
        let from = match &incoming.origin {
            Origin::Node(node) => format!("request from {node}"),
            Origin::Client { connection, .. } => format!("request from client {}", connection.0),
            Origin::Forwarded { by, .. } => format!("request forwarded by {by}"),
        };
        self.log(ctx, from);
        match self.behavior {
            Behavior::Respond => ctx.reply(incoming.reply_to, probe_response()),
            Behavior::Ignore => {}
            Behavior::Call(node) => {
                let call = ctx.send(node, 0, probe_request(), 100);
                self.pending_calls.insert(call, incoming.reply_to);
            }
            Behavior::Bounce(node) => {
                ctx.send(node, 0, probe_request(), 100);
            }
            Behavior::RespondAfter(millis) => {
                self.delayed.push((ctx.now + std::time::Duration::from_millis(millis), incoming.reply_to));
            }
        }
    }

    pub(crate) fn on_response(
        &mut self,
        ctx: &mut Ctx<'_>,
        call: CallId,
        result: Result<Response, SendError>,
    ) {
        self.log(ctx, result.map_or_else(|error| error.to_string(), |_| "response".to_owned()));
        if let Some(to) = self.pending_calls.remove(&call) {
            ctx.reply(to, probe_response());
        }
    }

    pub(crate) fn on_timer(&mut self, ctx: &mut Ctx<'_>) {
        let now = ctx.now;
        for (_, to) in self.delayed.extract_if(.., |(at, _)| *at <= now) {
            ctx.effects.push(Effect::Reply { to, response: probe_response() });
        }
    }

    pub(crate) fn next_deadline(&self) -> Option<Timestamp> {
        self.delayed.iter().map(|(at, _)| *at).min()
    }
}

pub(crate) fn probe_request() -> Request {
    Request::ApiVersions(ApiVersionsRequest::default())
}

fn probe_response() -> Response {
    ResponseKind::ApiVersions(ApiVersionsResponse::default()).into()
}

impl World {
    /// Starts a probe in a node's slot.
    pub(crate) fn install(&mut self, id: NodeId, behavior: Behavior, out: &mut Vec<Output>) {
        let (slot, now) = (self.slot(id).unwrap(), self.now());
        let booted = self.slots[slot].boot(now, &mut klamm_common::Trace::new(0), &mut Vec::new(), |_, _| {
            Ok::<_, ()>(Node::Probe(Probe::new(behavior)))
        });
        assert_eq!(booted, Some(Ok(())));
        out.push(Output::NodeStarted { node: id });
    }

    /// Returns the events that a probe has received.
    pub(crate) fn seen(&self, id: NodeId) -> &[(i64, String)] {
        match &self.slots[self.slot(id).unwrap()].node {
            Some(Node::Probe(probe)) => &probe.seen,
            other => panic!("node {id} is not a probe: {other:?}"),
        }
    }
}
