//! A node's inputs (incoming requests) and outputs (effects).

use std::time::Duration;

use klamm_wire::record::inspect::InspectedProduce;
use klamm_wire::{Request, Response, StrBytes};

use crate::breakpoint::BreakpointKind;
use crate::client_identity::ClientIdentity;
use crate::ids::{ConnectionId, NodeId, TopicPartition};
use crate::principal::Principal;
use crate::time::Timestamp;
use crate::wait_reason::WaitReason;

/// Identifies a request from one node to another. Unique within the sender's incarnation.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct CallId(pub u64);

/// The destination of a response. Each request is completed exactly once, with [`Effect::Reply`],
/// [`Effect::NoReply`], [`Effect::Close`] or [`Effect::FailAuthentication`].
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub enum ReplyTo {
    /// A client's connection.
    Client {
        connection: ConnectionId,
        /// The request's sequence number on that connection.
        ordinal: u64,
    },
    /// Another node.
    Node {
        /// The node that sent the request.
        node: NodeId,
        /// The sender's id for the request.
        call: CallId,
    },
}

/// The sender of a request.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Origin {
    /// A client connected to a listener.
    Client {
        connection: ConnectionId,
        /// The client's host as Kafka prints it, without the leading slash.
        host: StrBytes,
        /// The client's port, if known.
        port: Option<u16>,
        /// The principal of the connection.
        principal: Principal,
    },
    /// Another node of the cluster, through the inter-broker or controller listener.
    Node(NodeId),
    /// A client whose request was forwarded by another node.
    Forwarded {
        /// The forwarding node.
        by: NodeId,
        /// The original client.
        client: Box<ClientIdentity>,
    },
}

impl Origin {
    /// Returns the principal of the request. A node's own requests are anonymous.
    pub fn principal(&self) -> Principal {
        match self {
            Self::Client { principal, .. } => principal.clone(),
            Self::Forwarded { client, .. } => client.principal.clone(),
            Self::Node(_) => Principal::ANONYMOUS,
        }
    }

    /// Returns the client's own request if it was forwarded, and `reply_to` otherwise.
    pub(crate) fn client_request(&self, reply_to: ReplyTo) -> ReplyTo {
        match self {
            Self::Forwarded { client, .. } => client.request,
            Self::Client { .. } | Self::Node(_) => reply_to,
        }
    }
}

/// An incoming request and its context.
#[derive(Debug, Clone, PartialEq)]
pub struct Incoming {
    /// The destination of the response.
    pub reply_to: ReplyTo,
    pub origin: Origin,
    pub api_version: i16,
    /// The `client.id` from the request header.
    pub client_id: Option<StrBytes>,
    /// Boxed because it is large and is moved often.
    pub request: Box<Request>,
    /// The records of a Produce request, inspected before the world was locked. If `None`, the
    /// handler inspects them.
    pub inspected: Option<InspectedProduce>,
    /// The time at which the request was read, on the node's monotonic clock, if it was queued.
    /// `None` if it is handled immediately.
    pub arrived: Option<Timestamp>,
}

impl Incoming {
    /// Returns the request to pass to [`Ctx::reject`](crate::Ctx::reject), like
    /// [`RequestContext::client_request`](crate::RequestContext::client_request).
    pub fn client_request(&self) -> ReplyTo {
        self.origin.client_request(self.reply_to)
    }

    /// Returns the time that the request spent queued.
    pub fn waited(&self, now: Timestamp) -> Duration {
        self.arrived.map_or(Duration::ZERO, |arrived| now.since(arrived))
    }
}

/// The error of a request to another node that got no response.
#[derive(Debug, Clone, Copy, PartialEq, Eq, thiserror::Error)]
pub enum SendError {
    /// The connection failed or was closed, because the peer is down or the network is partitioned.
    #[error("disconnected before a response was received")]
    Disconnected,
    /// The request timed out.
    #[error("no response within the timeout")]
    TimedOut,
}

/// An action of a node on the outside world.
#[derive(Debug, Clone, PartialEq)]
pub enum Effect {
    /// Sends a request to another node. The response or error is passed to `on_response` with the
    /// id `call`.
    Send {
        to: NodeId,
        /// The sender's id for the request.
        call: CallId,
        api_version: i16,
        request: Box<Request>,
        /// Milliseconds after which the call fails with [`SendError::TimedOut`].
        timeout_ms: u32,
        /// The client on whose behalf the request is forwarded, or `None` for the node's own
        /// request.
        client: Option<Box<ClientIdentity>>,
    },
    /// Responds to a request.
    Reply { to: ReplyTo, response: Response },
    /// Mutes a throttled client's connection, so that no further request is processed for the given
    /// duration (KIP-219). Must precede the effect that completes the request.
    Throttle {
        to: ReplyTo,
        by: Duration,
        /// The key of the quota that the client exceeds.
        quota: &'static str,
    },
    /// Reports why a client's request waits. It changes nothing but the history.
    Wait { connection: ConnectionId, reason: WaitReason },
    /// Completes a request without a response, as for a Produce request with `acks=0`.
    NoReply { to: ReplyTo },
    /// Closes the request's connection without a response.
    Close { to: ReplyTo },
    /// Rejects a client whose authentication failed. After a delay, the response (if any) is sent
    /// and the connection is closed.
    FailAuthentication {
        to: ReplyTo,
        response: Option<Response>,
        /// The delay.
        after: Duration,
        /// The reason, for the operator. `None` if it has already been reported.
        cause: Option<String>,
    },
    /// Reports that a client's OAUTHBEARER token was rejected. The request still gets a response,
    /// and the client can retry with another token.
    TokenRejected {
        to: ReplyTo,
        /// The reason, for the operator.
        cause: String,
        /// The JWKS URL and the token's key id, if the JWKS has no key with that id.
        unknown_key: Option<(StrBytes, StrBytes)>,
    },
    /// Reports that a partition on this node has reached an armed breakpoint.
    BreakpointReached {
        /// The fault id of the breakpoint.
        fault: u32,
        /// The breakpoint's location.
        at: BreakpointKind,
        partition: TopicPartition,
    },
    /// Exits the node's process after a controlled shutdown has completed.
    Halt,
}
