//! The context of one client step: sending requests and recording history. A client has no other
//! access to the world.

use std::time::Duration;

use klamm_common::{ConnectionId, NodeId, Rng, Timestamp, WallTime};
use klamm_sorted::SortedMap;
use klamm_wire::{ApiKey, Request, Response};

use crate::address::{ClientId, Connections, Route};
use crate::scripted::{ClientError, HistoryEntry, HistoryEvent, OpId, OpResult, Ops};

/// Time to wait for a response before closing the connection (`request.timeout.ms`).
const REQUEST_TIMEOUT: Duration = Duration::from_secs(30);
/// Time to wait before a retry (`retry.backoff.ms`).
pub(crate) const RETRY_BACKOFF: Duration = Duration::from_millis(100);
/// Maximum time that a producer spends delivering a record (`delivery.timeout.ms`).
pub const DELIVERY_TIMEOUT: Duration = Duration::from_secs(120);

/// The outputs of a client step, for the driver to carry out.
#[derive(Debug, Default)]
pub struct Actions {
    /// The requests to send, in order.
    pub sent: Vec<OutgoingRequest>,
    /// The connections to close after the requests are sent.
    pub closed: Vec<ConnectionId>,
    /// The new history entries, in order.
    pub history: Vec<HistoryEntry>,
}

/// A request that a client sends.
#[derive(Debug, Clone)]
pub struct OutgoingRequest {
    /// The connection to send it on.
    pub connection: ConnectionId,
    /// Whether this is the first request on the connection.
    pub opens: bool,
    /// The destination broker.
    pub broker: NodeId,
    /// The correlation id, which the response must echo.
    pub correlation_id: i32,
    /// The request's API key.
    pub api_key: ApiKey,
    /// The request's API version.
    pub api_version: i16,
    /// The request body.
    pub request: Request,
}

/// The outcome of a request.
#[derive(Debug, Clone)]
pub(crate) enum ClientResponse {
    /// The broker responded.
    Response(Response),
    /// The connection was lost.
    Disconnected,
    /// The request timed out, and the client closed the connection.
    TimedOut,
}

/// The context passed to a client for one step.
#[derive(Debug)]
pub(crate) struct ClientCtx<'a> {
    pub(crate) now: Timestamp,
    pub(crate) wall: WallTime,
    pub(crate) rng: &'a mut Rng,
    /// The brokers' node ids, used as `bootstrap.servers`.
    pub(crate) brokers: &'a [NodeId],
    pub(crate) client: ClientId,
    pub(crate) calls: &'a mut InFlightRequests,
    pub(crate) connections: &'a mut Connections,
    pub(crate) ops: &'a mut Ops,
    pub(crate) actions: &'a mut Actions,
}

impl ClientCtx<'_> {
    /// Sends a request and returns its correlation id.
    pub(crate) fn send_request(
        &mut self,
        to: NodeId,
        api_key: ApiKey,
        api_version: i16,
        request: Request,
    ) -> i32 {
        self.send_with_timeout(to, api_key, api_version, request, REQUEST_TIMEOUT)
    }

    /// Sends a request. The connection is closed if no response arrives within `timeout`.
    pub(crate) fn send_with_timeout(
        &mut self,
        to: NodeId,
        api_key: ApiKey,
        api_version: i16,
        request: Request,
        timeout: Duration,
    ) -> i32 {
        let correlation_id = self.enqueue(to, api_key, api_version, request);
        self.calls
            .open
            .insert(correlation_id, InFlightRequest { to, deadline: self.now + timeout, setup: None });
        correlation_id
    }

    /// Sends the first request on a new connection. The connection is closed if it is not
    /// established within `setup`, or if it is established and no response arrives within
    /// `timeout`.
    pub(crate) fn send_first(
        &mut self,
        to: NodeId,
        api_key: ApiKey,
        api_version: i16,
        request: Request,
        (setup, timeout): (Duration, Duration),
    ) -> i32 {
        let correlation_id = self.enqueue(to, api_key, api_version, request);
        let (deadline, setup) = (self.now + timeout, Some(self.now + setup));
        self.calls.open.insert(correlation_id, InFlightRequest { to, deadline, setup });
        correlation_id
    }

    /// Sends a request that has no response.
    pub(crate) fn send_without_response(
        &mut self,
        to: NodeId,
        api_key: ApiKey,
        api_version: i16,
        request: Request,
    ) {
        self.enqueue(to, api_key, api_version, request);
    }

    fn enqueue(&mut self, to: NodeId, api_key: ApiKey, api_version: i16, request: Request) -> i32 {
        let correlation_id = self.calls.next;
        self.calls.next += 1;
        let Route { connection, opens, broker } = self.connections.route(to);
        let sent =
            OutgoingRequest { connection, opens, broker, correlation_id, api_key, api_version, request };
        self.actions.sent.push(sent);
        correlation_id
    }

    /// Returns the number of in-flight requests to a broker.
    pub(crate) fn in_flight(&self, broker: NodeId) -> usize {
        self.calls.open.values().filter(|call| call.to == broker).count()
    }

    /// Records a history event.
    pub(crate) fn record_event(&mut self, op: Option<OpId>, event: HistoryEvent) {
        self.actions.history.push(HistoryEntry { at: self.now, client: self.client, op, event });
    }

    /// Completes an operation.
    pub(crate) fn complete(&mut self, op: OpId, result: OpResult) {
        self.ops.complete(self.now, op, result);
    }

    /// Fails an operation that the client does not support.
    pub(crate) fn reject(&mut self, op: OpId, reason: impl Into<String>) {
        self.complete(op, Err(ClientError::Unsupported(reason.into())));
    }

    /// Returns a random broker.
    pub(crate) fn random_broker(&mut self) -> Option<NodeId> {
        let count = u64::try_from(self.brokers.len()).ok().filter(|count| *count > 0)?;
        self.brokers.get(self.rng.below(count) as usize).copied()
    }
}

/// A client's in-flight requests, by correlation id.
#[derive(Debug, Clone, Default)]
pub(crate) struct InFlightRequests {
    open: SortedMap<i32, InFlightRequest>,
    next: i32,
}

#[derive(Debug, Clone, Copy)]
struct InFlightRequest {
    /// The broker's address.
    to: NodeId,
    deadline: Timestamp,
    /// The connection setup deadline, if this is the first request on the connection.
    setup: Option<Timestamp>,
}

impl InFlightRequests {
    /// Removes a request. Returns `false` if it is not in flight.
    pub(crate) fn remove(&mut self, id: i32) -> bool {
        self.open.remove(&id).is_some()
    }

    /// Removes all in-flight requests to a broker and returns their correlation ids in order.
    pub(crate) fn fail(&mut self, broker: NodeId) -> Vec<i32> {
        self.open.take_if(|_, call| call.to == broker).map(|(id, _)| id).collect()
    }

    /// Returns a broker whose request or connection setup has timed out. `is_connected` reports
    /// whether the connection to an address is established.
    pub(crate) fn timed_out(&self, now: Timestamp, is_connected: impl Fn(NodeId) -> bool) -> Option<NodeId> {
        let is_timed_out = |call: &&InFlightRequest| match call.setup {
            Some(setup) if !is_connected(call.to) => setup <= now,
            _ => call.deadline <= now,
        };
        self.open.values().find(is_timed_out).map(|call| call.to)
    }

    /// Returns every time at which a request may time out.
    pub(crate) fn deadlines(&self) -> impl Iterator<Item = Timestamp> {
        self.open.values().flat_map(|call| [Some(call.deadline), call.setup]).flatten()
    }
}
