//! The stream of client events, from which the history is built.

use std::borrow::Cow;
use std::sync::Arc;
use std::time::Duration;

use klamm_common::{ConnectionId, NodeId, Rejection, TraceEvent, WaitReason};
use klamm_wire::record::inspect::InspectedProduce;
use klamm_wire::{ApiKey, Request, Response, StrBytes};

use crate::{ClosedBy, Host};

/// A request from a client.
#[derive(Debug, Clone, PartialEq)]
pub struct ClientRequest {
    /// The connection that the request arrived on.
    pub connection: ConnectionId,
    /// The header's correlation id, which is echoed in the response.
    pub correlation_id: i32,
    /// The request's API.
    pub api_key: ApiKey,
    /// The request's API version.
    pub api_version: i16,
    /// The header's `client.id`.
    pub client_id: Option<StrBytes>,
    /// The decoded request body.
    pub request: Request,
    /// For a Produce request, the result of inspecting its records outside the world.
    pub inspected: Option<InspectedProduce>,
}

/// Something that a client does or experiences on one of its connections.
#[derive(Debug, Clone)]
#[expect(clippy::large_enum_variant, reason = "nearly every event is a request or a response")]
pub enum ClientEvent<'a> {
    Connected {
        broker: NodeId,
        host: Host,
    },
    /// The client sends a request.
    Request(Cow<'a, ClientRequest>),
    /// A response reaches the client.
    Response {
        correlation_id: i32,
        response: Cow<'a, Response>,
        /// Whether a fault has truncated or corrupted it.
        is_damaged: bool,
    },
    /// The broker has completed a request that has no response, as for `acks=0`.
    NoResponse {
        correlation_id: i32,
    },
    /// The broker has given a reason for not completing a request yet.
    Waiting {
        reason: WaitReason,
        /// The delay, or zero if it is not known in advance.
        delay: Duration,
    },
    /// A node has given the reason for an error in the response that it is preparing.
    Rejecting {
        correlation_id: i32,
        rejection: Rejection,
    },
    /// The client closes the connection, or learns that its broker has.
    Closed(ClosedBy),
}

impl ClientEvent<'_> {
    /// Returns the event's response, unless it is damaged. A client cannot be assumed to have
    /// understood a damaged one.
    #[inline]
    pub fn intact_response(&self) -> Option<&Response> {
        match self {
            Self::Response { response, is_damaged: false, .. } => Some(response),
            _ => None,
        }
    }

    fn into_owned(self) -> ClientEvent<'static> {
        match self {
            Self::Connected { broker, host } => ClientEvent::Connected { broker, host },
            Self::Request(request) => ClientEvent::Request(Cow::Owned(request.into_owned())),
            Self::Response { correlation_id, response, is_damaged } => {
                let response = Cow::Owned(response.into_owned());
                ClientEvent::Response { correlation_id, response, is_damaged }
            }
            Self::NoResponse { correlation_id } => ClientEvent::NoResponse { correlation_id },
            Self::Waiting { reason, delay } => ClientEvent::Waiting { reason, delay },
            Self::Rejecting { correlation_id, rejection } => {
                ClientEvent::Rejecting { correlation_id, rejection }
            }
            Self::Closed(by) => ClientEvent::Closed(by),
        }
    }
}

/// The clients whose events a reader receives.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Clients {
    External,
    /// External and simulated clients.
    All,
}

#[derive(Debug)]
struct BufferedEvent {
    /// The id of the last trace event before it.
    after: u64,
    connection: ConnectionId,
    event: ClientEvent<'static>,
}

/// The client events that a reader has yet to take.
#[derive(Debug)]
pub struct Subscription {
    clients: Clients,
    buffered: Vec<BufferedEvent>,
}

impl Subscription {
    pub const fn new(clients: Clients) -> Self {
        Self { clients, buffered: Vec::new() }
    }

    /// Adds an event that occurs after the trace event `latest`.
    ///
    /// A simulated client acts in the middle of an instant. An external one has acted before the
    /// instant, and receives its results after it.
    pub fn push(&mut self, latest: u64, connection: ConnectionId, event: ClientEvent<'_>) {
        let is_simulated = klamm_sim_client::owner(connection).is_some();
        let after = match event {
            _ if is_simulated && self.clients == Clients::External => return,
            _ if is_simulated => latest,
            ClientEvent::Connected { .. }
            | ClientEvent::Request(_)
            | ClientEvent::Closed(ClosedBy::Client) => 0,
            _ => u64::MAX,
        };
        let index = self.buffered.partition_point(|earlier| earlier.after <= after);
        self.buffered.insert(index, BufferedEvent { after, connection, event: event.into_owned() });
    }

    /// Takes the client events of the instant that has these trace events.
    pub fn take(&mut self, trace: Vec<Arc<TraceEvent>>) -> Instant {
        Instant { trace, clients: std::mem::take(&mut self.buffered) }
    }
}

/// All events of one input of a world.
#[derive(Debug, Default)]
pub struct Instant {
    pub trace: Vec<Arc<TraceEvent>>,
    clients: Vec<BufferedEvent>,
}

/// An event of an [`Instant`].
#[derive(Debug, Clone, Copy)]
pub enum Event<'a> {
    Trace(&'a TraceEvent),
    Client(ConnectionId, &'a ClientEvent<'static>),
}

impl Instant {
    /// Iterates over the trace events and the client events in order.
    pub fn events(&self) -> impl Iterator<Item = Event<'_>> {
        let (mut trace, mut clients) = (self.trace.iter().peekable(), self.clients.iter().peekable());
        std::iter::from_fn(move || {
            let next_id = trace.peek().map(|event| event.id.0);
            match clients.next_if(|client| next_id.is_none_or(|id| client.after < id)) {
                Some(client) => Some(Event::Client(client.connection, &client.event)),
                None => trace.next().map(|event| Event::Trace(event)),
            }
        })
    }
}
