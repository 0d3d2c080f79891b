//! An observer, which sees each message when it takes effect, and the world after each step.

use std::any::Any;
use std::fmt::Debug;

use klamm_common::{ConnectionId, NodeId, ReplyTo};
use klamm_wire::{ApiKey, Request, Response, StrBytes};

use crate::World;
use crate::fault::CutMode;

/// A reader of a world's progress. It cannot change the run, and a fork does not inherit it.
pub trait Observer: Any + Debug + Send {
    /// Reports a message that arrives, or that a fault stops. If a node receives the message, the
    /// next step is the one in which it handles it.
    fn on_message(&mut self, world: &World, message: ObservedMessage<'_>);

    /// Reports that a node has run a step, has started or has ended, or that an input was applied.
    fn on_step(&mut self, world: &World);
}

/// A request or a response.
#[derive(Debug, Clone, Copy)]
pub struct ObservedMessage<'a> {
    /// The sender of the request.
    pub requester: Requester,
    /// The node to which the request is addressed.
    pub responder: NodeId,
    pub api: ApiKey,
    pub payload: Payload<'a>,
    /// What a fault does to the message, or `None` if it arrives.
    pub stopped: Option<CutMode>,
}

/// The sender of a request.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Requester {
    Node(NodeId),
    Client(ConnectionId),
}

/// The content of a message.
#[derive(Debug, Clone, Copy)]
pub enum Payload<'a> {
    Request { request: &'a Request, client_id: Option<&'a StrBytes> },
    Response(&'a Response),
}

impl From<ReplyTo> for Requester {
    fn from(to: ReplyTo) -> Self {
        match to {
            ReplyTo::Node { node, .. } => Self::Node(node),
            ReplyTo::Client { connection, .. } => Self::Client(connection),
        }
    }
}
