//! The messages at which a fault has fired.

use klamm_common::{NodeId, Timestamp};
use klamm_wire::{ApiKey, StrBytes};

use super::{RequestAction, RequestMatch};

/// The side of a connection that sends the requests.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
pub enum Sender {
    Node(NodeId),
    /// The clients with this `client.id`. It is empty for a client that has sent no request yet.
    Client(StrBytes),
}

/// The requests from a sender to a node, and their responses.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
pub struct Path {
    pub sender: Sender,
    pub receiver: NodeId,
    /// It is `None` for a fault of the link, which does not look at the messages.
    pub api: Option<ApiKey>,
}

/// The firings of a fault on one path.
#[derive(Debug, Clone)]
pub struct Hit {
    pub first: Timestamp,
    pub last: Timestamp,
    /// Whether the fault has held, dropped or failed the messages, and not only delayed them.
    pub is_stopped: bool,
    /// The filters and the action of a fault that selects requests.
    pub rule: Option<(RequestMatch, RequestAction)>,
}
