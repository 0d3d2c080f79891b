//! The tap, which observes every request that reaches a node and every response that it sends.

use klamm_common::{NodeId, ReplyTo, Timestamp};
use klamm_sim_client::ClientEvent;
use klamm_wire::{Request, Response};

use crate::input::Input;

/// A request or response observed at a node.
#[derive(Debug, Clone, PartialEq)]
pub struct Tapped {
    /// The world time at which it was observed.
    pub at: Timestamp,
    /// The node that received the request.
    pub node: NodeId,
    /// The request's sender. It is the same for a request and its response.
    pub peer: ReplyTo,
    pub traffic: Traffic,
}

/// The content of a tapped message.
#[derive(Debug, Clone, PartialEq)]
#[expect(clippy::large_enum_variant, reason = "values live only until the end of their step")]
pub enum Traffic {
    /// The node receives a request.
    Request { api_version: i16, request: Request },
    /// The node sends a response. Records are omitted from Fetch responses to other nodes.
    Response(Response),
    /// The node completes a request that has no response.
    NoResponse,
    /// The node closes the connection instead of responding.
    Closed,
}

/// A message of a simulated client.
#[derive(Debug)]
pub struct ClientTraffic {
    /// The number of trace events before the message.
    pub events_before: u64,
    pub message: ClientMessage,
}

/// The content of a simulated client's message.
#[derive(Debug)]
pub enum ClientMessage {
    /// The input that an external client would have caused.
    Sent(Box<Input>),
    /// A response, or the loss of a connection.
    Received(Box<ClientEvent>),
}
