//! The context that a node receives for each step.

use std::time::Duration;

use klamm_wire::error_response::error_response;
use klamm_wire::{ErrorCode, Request, Response};

use crate::client_identity::ClientIdentity;
use crate::effect::{CallId, Effect, ReplyTo};
use crate::ids::{ConnectionId, NodeId};
use crate::rejection::{Rejection, Removed, StatedReason};
use crate::request::RequestContext;
use crate::rng::Rng;
use crate::time::{Timestamp, WallTime};
use crate::trace::{EventId, Trace, TraceKind};
use crate::wait_reason::WaitReason;

/// The context of one step of a node: its clocks, its random number generator, and the sinks for
/// its effects and trace events.
#[derive(Debug)]
pub struct Ctx<'a> {
    /// The node's monotonic clock.
    pub now: Timestamp,
    /// The node's wall clock.
    pub wall: WallTime,
    /// The id of the node.
    pub node: NodeId,
    /// The node's seeded random number generator.
    pub rng: &'a mut Rng,
    /// The sink for trace events.
    pub trace: &'a mut Trace,
    /// The effects of this step, in order.
    pub effects: &'a mut Vec<Effect>,
    /// The next unused [`CallId`] of this node.
    pub next_call: &'a mut u64,
    /// The latest argument of [`Self::wait`]. A step starts without one.
    pub wait_reason: Option<WaitReason>,
    /// The sink of [`Self::reject`] and [`Self::report_removal`].
    pub reasons: &'a mut Vec<StatedReason>,
}

impl Ctx<'_> {
    /// Responds to a request.
    pub fn reply(&mut self, to: ReplyTo, response: impl Into<Response>) {
        self.effects.push(Effect::Reply { to, response: response.into() });
    }

    /// States why the response to a client's request will have an error code, and returns the code.
    /// Call it in the step that responds, or in an earlier one. Another node gets no reason.
    #[cold]
    pub fn reject(&mut self, request: ReplyTo, rejection: &Rejection) -> ErrorCode {
        if let ReplyTo::Client { .. } = request {
            self.reasons.push(StatedReason::Rejection { request, rejection: rejection.clone() });
        }
        rejection.code
    }

    /// Rejects a whole request. Closes its connection if the API has no error response.
    pub fn reply_with_error(&mut self, rc: &RequestContext, request: &Request, rejection: &Rejection) {
        self.reject(rc.client_request(), rejection);
        match error_response(request, rc.api_version, rejection) {
            Some(response) => self.reply(rc.reply_to, response),
            None => self.close(rc.reply_to),
        }
    }

    /// States why the node evicts, expires or deletes something. The reason is a clause with the
    /// values and the setting, such as `it sent no heartbeat for 45 s (session.timeout.ms)`.
    #[cold]
    pub fn report_removal(&mut self, removed: Removed, reason: impl Into<String>) {
        self.reasons.push(StatedReason::Removal { removed, reason: reason.into() });
    }

    /// Closes a request's connection without responding.
    pub fn close(&mut self, to: ReplyTo) {
        self.effects.push(Effect::Close { to });
    }

    /// Mutes a client's connection for the given duration before its next request is processed
    /// (KIP-219). Call this before responding to the request.
    pub fn throttle(&mut self, to: ReplyTo, by: Duration, quota: &'static str) {
        self.effects.push(Effect::Throttle { to, by, quota });
    }

    /// States why the request that is being handled cannot complete yet. A later call replaces the
    /// reason, and [`Self::end_handling`] reports it.
    pub fn wait(&mut self, reason: WaitReason) {
        self.wait_reason = Some(reason);
    }

    /// Reports the reason that a request's handler has stated. Returns `false` if there is none.
    pub fn end_handling(&mut self, to: ReplyTo) -> bool {
        let Some(reason) = self.wait_reason.take() else { return false };
        if let ReplyTo::Client { connection, .. } = to {
            self.report(connection, reason);
        }
        true
    }

    /// Returns whether this step has completed a request.
    pub fn has_completed(&self, request: ReplyTo) -> bool {
        self.effects.iter().rev().any(|effect| match effect {
            Effect::Reply { to, .. }
            | Effect::NoReply { to }
            | Effect::Close { to }
            | Effect::FailAuthentication { to, .. } => *to == request,
            _ => false,
        })
    }

    /// Passes a reason to the history. Call it only in a step that handles the request.
    pub fn report(&mut self, connection: ConnectionId, reason: WaitReason) {
        self.effects.push(Effect::Wait { connection, reason });
    }

    /// Sends a request to another node. The response is passed to `on_response` with the returned
    /// id.
    pub fn send(&mut self, to: NodeId, api_version: i16, request: Request, timeout_ms: u32) -> CallId {
        self.send_on_behalf_of(None, to, api_version, request, timeout_ms)
    }

    /// Like [`Ctx::send`], but forwards the request on behalf of a client.
    pub fn send_on_behalf_of(
        &mut self,
        client: Option<Box<ClientIdentity>>,
        to: NodeId,
        api_version: i16,
        request: Request,
        timeout_ms: u32,
    ) -> CallId {
        let call = CallId(*self.next_call);
        *self.next_call += 1;
        let request = Box::new(request);
        self.effects.push(Effect::Send { to, call, api_version, request, timeout_ms, client });
        call
    }

    /// Returns whether tracing is enabled. Check this before building an event on a hot path.
    pub const fn tracing(&self) -> bool {
        self.trace.is_enabled()
    }

    /// Attributes the following trace events and effects to `cause`. Call this when a timer or
    /// delayed operation that was set up earlier fires.
    pub fn set_cause(&mut self, cause: Option<EventId>) {
        self.trace.turn(cause, self.effects.len());
    }

    /// Records a trace event.
    pub fn trace(&mut self, kind: impl Into<TraceKind>) {
        self.trace.record(self.now, Some(self.node), kind.into());
    }
}
