//! The events that a world's schedule holds.

use bytes::Bytes;
use klamm_common::{ConnectionId, Effect, Incoming, NodeId, ReplyTo};
use klamm_log::disk::FlushOutcome;
use klamm_sim_client::{ClientEvent, ClientId};
use klamm_wire::{Request, Response};

use crate::input::{ClientRequest, Output};
use crate::network::{Body, Message, OUTSIDE, client_of};

/// The assumed size of a message without its records, in bytes. Used by bandwidth limits.
const MESSAGE_OVERHEAD_BYTES: u64 = 128;

/// A scheduled event.
#[derive(Debug, Clone)]
pub(crate) enum Event {
    /// A message between two nodes arrives.
    Arrival(Message),
    /// A broker starts the next request queued on a connection.
    NextRequest(ConnectionId),
    /// A simulated client's request arrives. `opens` is set for the first request on a connection.
    FromClient { broker: NodeId, opens: bool, request: Box<ClientRequest> },
    /// A simulated client has closed a connection.
    ClosedByClient(ConnectionId),
    /// An event is delivered to a simulated client.
    ToClient(ClientId, ClientEvent),
    /// A node handles a request that has already passed the request faults.
    Handle { node: NodeId, incarnation: u32, incoming: Box<Incoming> },
    /// A node sends a response that has already passed the response faults.
    Reply { node: NodeId, to: ReplyTo, response: Response },
    /// A slow step ends, and its effects are applied.
    ApplyEffects { node: NodeId, incarnation: u32, effects: Vec<Effect> },
    /// An external client's request arrives over a network with faults.
    FromExternalClient { broker: NodeId, request: Box<ClientRequest> },
    /// An output for an external client is delivered over a network with faults.
    ToExternalClient { broker: NodeId, output: Output },
    /// A broker is notified that a client's connection has closed.
    ConnectionClosed { broker: NodeId, connection: ConnectionId },
    /// A broker closes a connection that it rejected.
    RejectConnection { broker: NodeId, connection: ConnectionId, reason: String },
    /// A broker closes the connection of a client that failed authentication, after sending
    /// `response` if there is one.
    CloseUnauthenticated { broker: NodeId, to: ReplyTo, response: Option<Response> },
    /// An fsync requested by a node's disk completes.
    Flushed { node: NodeId, outcome: FlushOutcome },
    /// A controller is notified that a fault has removed a leader, or was healed.
    LeaderRemovalsChanged(NodeId),
    /// The heartbeat of a broker that waits for its disk is due.
    Heartbeat(NodeId),
    /// A node starts a graceful shutdown.
    Stop(NodeId),
    /// A node starts again after a graceful shutdown.
    Restart(NodeId),
}

impl Event {
    /// Returns the connection of a client's request or response that is in transit.
    pub(crate) fn client_connection(&self) -> Option<ConnectionId> {
        match self {
            Self::FromClient { request, .. } | Self::FromExternalClient { request, .. } => {
                Some(request.connection)
            }
            Self::ToClient(_, ClientEvent::Response { connection, .. })
            | Self::ToExternalClient {
                output: Output::Response { connection, .. } | Output::Damaged { connection, .. },
                ..
            } => Some(*connection),
            _ => None,
        }
    }

    /// Returns `true` if an external client may be waiting for this event.
    pub(crate) fn delays_client(&self) -> bool {
        match self {
            Self::Handle { incoming, .. } => matches!(incoming.reply_to, ReplyTo::Client { .. }),
            Self::Reply { to, .. } => matches!(to, ReplyTo::Client { .. }),
            Self::NextRequest(_) | Self::FromExternalClient { .. } | Self::ToExternalClient { .. } => true,
            _ => false,
        }
    }

    /// Returns the sender and the receiver if the event is a message in transit on a connection.
    pub(crate) fn link(&self) -> Option<(NodeId, NodeId)> {
        match self {
            Self::Arrival(message) => Some((message.from, message.to)),
            Self::FromClient { broker, request, .. } => Some((client_of(request.connection), *broker)),
            Self::FromExternalClient { broker, .. } => Some((OUTSIDE, *broker)),
            Self::ToExternalClient { broker, .. } => Some((*broker, OUTSIDE)),
            _ => None,
        }
    }

    /// Returns the connection if the event notifies an external client that the broker closed it.
    pub(crate) const fn closes(&self) -> Option<ConnectionId> {
        match self {
            Self::ToExternalClient { output: Output::Close { connection }, .. } => Some(*connection),
            _ => None,
        }
    }

    /// Returns the approximate size of a message in bytes.
    pub(crate) fn approximate_size(&self) -> u64 {
        let records = match self {
            Self::Arrival(message) => match &message.body {
                Body::Response { response, .. } => fetched_bytes(response),
                Body::Request { .. } | Body::Failure { .. } => 0,
            },
            Self::FromClient { request, .. } | Self::FromExternalClient { request, .. } => {
                produced_bytes(&request.request)
            }
            Self::ToClient(_, ClientEvent::Response { response, .. })
            | Self::ToExternalClient { output: Output::Response { response, .. }, .. } => {
                fetched_bytes(response)
            }
            _ => 0,
        };
        records + MESSAGE_OVERHEAD_BYTES
    }
}

/// Returns the size of the records in a Fetch response, in bytes.
fn fetched_bytes(response: &Response) -> u64 {
    let Response::Fetch(fetch) = response else { return 0 };
    let partitions = fetch.topics.iter().flat_map(|topic| &topic.partitions);
    partitions.map(|partition| partition.records_len() as u64).sum()
}

/// Returns the size of the records in a Produce request, in bytes.
fn produced_bytes(request: &Request) -> u64 {
    let Request::Produce(produce) = request else { return 0 };
    let partitions = produce.topic_data.iter().flat_map(|topic| &topic.partition_data);
    partitions.map(|partition| partition.records.as_ref().map_or(0, Bytes::len) as u64).sum()
}
