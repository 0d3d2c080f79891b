//! Raw requests, which any client can send to any broker.

use klamm_common::{NodeId, Timestamp};
use klamm_sorted::SortedMap;
use klamm_wire::Api;

use super::base::ClientBase;
use super::error::ClientError;
use super::op::{OpId, OpValue, RequestOp, Target};
use crate::ctx::{ClientCtx, ClientResponse};

/// The raw requests that are waiting for a connection or for a response.
#[derive(Debug, Clone, Default)]
pub(super) struct Requests {
    waiting: Vec<Waiting>,
    in_flight: SortedMap<i32, OpId>,
}

#[derive(Debug, Clone)]
struct Waiting {
    op: OpId,
    request: RequestOp,
    deadline: Timestamp,
}

impl Requests {
    pub(super) fn add(&mut self, ctx: &ClientCtx<'_>, base: &mut ClientBase, op: OpId, request: RequestOp) {
        if let Target::Leader(partition) = &request.to {
            base.metadata.add_topic(&partition.topic);
        }
        let timeout = request.timeout.unwrap_or(base.settings.request_timeout);
        self.waiting.push(Waiting { op, request, deadline: ctx.now + timeout });
    }

    pub(super) fn poll(&mut self, ctx: &mut ClientCtx<'_>, base: &mut ClientBase) {
        let mut waiting = std::mem::take(&mut self.waiting);
        waiting.retain(|waiting| {
            if waiting.deadline <= ctx.now {
                ctx.complete(waiting.op, Err(ClientError::RequestTimedOut));
                return false;
            }
            let Some(to) = target(ctx, base, &waiting.request.to) else { return true };
            let RequestOp { api_key, api_version, request, .. } = &waiting.request;
            let version =
                api_version.unwrap_or_else(|| base.network.version(to, *api_key, Api::of(*api_key).max));
            let timeout = waiting.deadline.since(ctx.now);
            let correlation_id = ctx.send_with_timeout(to, *api_key, version, (**request).clone(), timeout);
            self.in_flight.insert(correlation_id, waiting.op);
            false
        });
        self.waiting = waiting;
    }

    /// Fails the requests that are waiting for a connection. Returns `true` if there were any.
    pub(super) fn fail_pending(&mut self, ctx: &mut ClientCtx<'_>, error: &ClientError) -> bool {
        let waiting = std::mem::take(&mut self.waiting);
        waiting.iter().for_each(|waiting| ctx.complete(waiting.op, Err(error.clone())));
        !waiting.is_empty()
    }

    /// Handles the response to a raw request. Returns any other response to the caller.
    pub(super) fn on_response(
        &mut self,
        ctx: &mut ClientCtx<'_>,
        correlation_id: i32,
        response: ClientResponse,
    ) -> Option<ClientResponse> {
        let Some(op) = self.in_flight.remove(&correlation_id) else { return Some(response) };
        ctx.complete(
            op,
            match response {
                ClientResponse::Response(response) => Ok(OpValue::Response(Box::new(response))),
                ClientResponse::Disconnected => Err(ClientError::Disconnected),
                ClientResponse::TimedOut => Err(ClientError::RequestTimedOut),
            },
        );
        None
    }

    pub(super) fn next_deadlines(&self) -> impl Iterator<Item = Timestamp> {
        self.waiting.iter().map(|waiting| waiting.deadline)
    }
}

/// Resolves the target to a broker, if a request can be sent to it now.
fn target(ctx: &mut ClientCtx<'_>, base: &mut ClientBase, target: &Target) -> Option<NodeId> {
    let broker = match target {
        Target::Any => return base.network.least_loaded(ctx),
        Target::Broker(broker) => *broker,
        Target::Leader(partition) => {
            let leader = base.metadata.leader(partition).and_then(|known| known.leader);
            if leader.is_none() {
                base.metadata.request_update();
            }
            leader?
        }
    };
    base.network.ready(ctx, broker).then_some(broker)
}
