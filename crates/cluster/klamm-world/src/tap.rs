//! The tap, which observes every request that reaches a node and every response that it sends.

use klamm_common::{NodeId, ReplyTo, Timestamp};
use klamm_wire::{Request, Response};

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
