//! Request faults: their actions and the filters that select requests.

use std::fmt;
use std::time::Duration;

use crate::{ApiKey, ConnectionId, ErrorCode, NodeId, StrBytes, TopicPartition};

/// A fault that applies an action to matching requests. If several faults match a request, the one
/// with the lowest id applies. An error leaves the resources that it does not name to later faults.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct RequestFault {
    /// The filter that selects requests.
    pub on: RequestMatch,
    /// The action to apply to each selected request.
    pub action: RequestAction,
    /// Whether [`RequestAction::Error`] handles the request first.
    pub errors_after_handling: bool,
}

/// The action that a fault applies to a request.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum RequestAction {
    /// Returns this error for the topic, partition or group that the fault names, or for all if it
    /// names none, without handling them. The rest of the request is handled normally.
    Error(ErrorCode),
    /// Delays the request by this duration. Later requests on the same connection wait too.
    Delay(Duration),
    /// Handles the request immediately, but delays its response by this duration.
    DelayResponse(Duration),
    /// Drops the request without handling it. The connection goes silent: later requests on it are
    /// not handled either.
    Drop,
    /// Handles the request but drops its response, like a lost acknowledgement. The connection goes
    /// silent.
    DropResponse,
    /// Holds the request until the fault is healed.
    Hold,
    /// Handles the request, but holds its response until the fault is healed.
    HoldResponse,
    /// Closes the connection without handling the request.
    CloseBefore,
    /// Handles the request, then closes the connection instead of responding.
    CloseAfter,
    /// Handles the request, sends only the first bytes of the response frame, then closes the
    /// connection.
    #[doc(alias = "TruncateResponse")]
    Truncate {
        /// The number of bytes to send, including the frame's length prefix.
        bytes: u32,
    },
    /// Handles the request, but flips bits in the response frame.
    #[doc(alias = "CorruptResponse")]
    Corrupt {
        /// The position of the byte after the length prefix and correlation id. It wraps around if
        /// the frame is shorter.
        byte: u32,
        /// The bits to flip. 0 flips all of them.
        mask: u8,
    },
    /// Handles the request and sets `throttle_time_ms` in its response to this duration. The
    /// connection carries no further requests for that time. Responses without that field are not
    /// affected. As under a quota, a consumer's throttled Fetch is empty, and its next one is not.
    Throttle(Duration),
}

impl RequestAction {
    /// Returns `true` if the action holds messages. Such a fault ends only when it is healed.
    pub const fn holds(self) -> bool {
        matches!(self, Self::Hold | Self::HoldResponse)
    }

    /// Returns `true` if the request is handled and the action applies to its response.
    pub const fn applies_to_response(self) -> bool {
        match self {
            Self::DelayResponse(_)
            | Self::DropResponse
            | Self::HoldResponse
            | Self::CloseAfter
            | Self::Truncate { .. }
            | Self::Corrupt { .. }
            | Self::Throttle(_) => true,
            Self::Error(_) | Self::Delay(_) | Self::Drop | Self::Hold | Self::CloseBefore => false,
        }
    }
}

/// The sender of a request.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum RequestOrigin {
    /// Any client.
    Clients,
    /// Any broker or controller.
    Nodes,
    /// This broker or controller.
    Node(NodeId),
    /// Any client, broker or controller.
    Any,
}

/// A filter that selects the requests that a fault applies to. A request must match every field
/// that is set. In a `client.id`, a group or a transactional id, `*` matches any characters.
#[derive(Debug, Clone, PartialEq, Eq, Default)]
#[must_use]
pub struct RequestMatch {
    /// Matches requests of this API.
    pub api: Option<ApiKey>,
    /// Matches requests with this `client.id`.
    pub client_id: Option<StrBytes>,
    /// Matches requests on this connection.
    pub connection: Option<ConnectionId>,
    /// Matches requests from this sender. Without one, a test's Fetch fault matches only consumers.
    pub from: Option<RequestOrigin>,
    /// Matches requests to this broker or controller.
    pub to: Option<NodeId>,
    /// Matches requests that include this topic.
    pub topic: Option<StrBytes>,
    /// Matches requests that include this partition, of `topic` if that is set.
    pub partition: Option<i32>,
    /// Matches requests that name this group.
    pub group: Option<StrBytes>,
    /// Matches requests that name this transactional id.
    pub transactional_id: Option<StrBytes>,
    /// The number of matching requests to let through before the fault starts firing.
    pub skip: u32,
    /// The number of times to fire after that, or `None` for no limit.
    pub count: Option<u32>,
    /// The probability of firing on each request after `skip`, sampled from the fault's own random
    /// stream.
    pub chance: Option<Chance>,
}

impl RequestMatch {
    /// Matches the requests of one API.
    pub fn api(api: ApiKey) -> Self {
        Self { api: Some(api), ..Self::default() }
    }

    /// Matches every request.
    pub fn any() -> Self {
        Self::default()
    }

    /// Matches only requests with this `client.id`.
    pub fn client_id(mut self, client_id: impl Into<StrBytes>) -> Self {
        self.client_id = Some(client_id.into());
        self
    }

    /// Matches only requests that name this group, such as JoinGroup and OffsetCommit.
    pub fn group(mut self, group: impl Into<StrBytes>) -> Self {
        self.group = Some(group.into());
        self
    }

    /// Matches only requests that name this transactional id, such as Produce and EndTxn.
    pub fn transactional_id(mut self, transactional_id: impl Into<StrBytes>) -> Self {
        self.transactional_id = Some(transactional_id.into());
        self
    }

    /// Matches only requests on this connection.
    pub const fn connection(mut self, connection: ConnectionId) -> Self {
        self.connection = Some(connection);
        self
    }

    /// Matches only requests from clients.
    pub const fn from_clients(mut self) -> Self {
        self.from = Some(RequestOrigin::Clients);
        self
    }

    /// Matches only requests from brokers and controllers.
    pub const fn from_nodes(mut self) -> Self {
        self.from = Some(RequestOrigin::Nodes);
        self
    }

    /// Matches only requests from this broker or controller.
    pub const fn from_node(mut self, node: NodeId) -> Self {
        self.from = Some(RequestOrigin::Node(node));
        self
    }

    /// Matches requests from clients, brokers and controllers.
    pub const fn from_any(mut self) -> Self {
        self.from = Some(RequestOrigin::Any);
        self
    }

    /// Limits a Fetch filter that names no sender to consumers. Nodes fetch all the time, so they
    /// would use up its fault.
    pub fn apply_default_sender(&mut self) {
        let names_sender = self.from.is_some() || self.client_id.is_some() || self.connection.is_some();
        if self.api == Some(ApiKey::Fetch) && !names_sender {
            self.from = Some(RequestOrigin::Clients);
        }
    }

    /// Matches only requests to this broker or controller.
    pub const fn to(mut self, node: NodeId) -> Self {
        self.to = Some(node);
        self
    }

    /// Matches only requests that include this topic.
    pub fn topic(mut self, topic: impl Into<StrBytes>) -> Self {
        self.topic = Some(topic.into());
        self
    }

    /// Matches only requests that include this partition.
    pub fn partition(mut self, topic: impl Into<StrBytes>, partition: i32) -> Self {
        self.topic = Some(topic.into());
        self.partition = Some(partition);
        self
    }

    /// Matches only requests that include this partition.
    pub fn topic_partition(self, partition: &TopicPartition) -> Self {
        self.partition(partition.topic.clone(), partition.partition)
    }

    /// Fires only on the `n`th matching request, counted from 1.
    pub const fn nth(mut self, n: u32) -> Self {
        self.skip = n.saturating_sub(1);
        self.count = Some(1);
        self
    }

    /// Fires only on the first `count` matching requests.
    pub const fn first(mut self, count: u32) -> Self {
        self.count = Some(count);
        self
    }

    /// Fires on each matching request with this probability.
    pub const fn chance(mut self, chance: Chance) -> Self {
        self.chance = Some(chance);
        self
    }

    /// Returns `true` if the filter has a topic or a partition.
    pub const fn names_topics(&self) -> bool {
        self.topic.is_some() || self.partition.is_some()
    }

    /// Returns `true` if the filter has a group or a transactional id.
    pub const fn names_coordinator_key(&self) -> bool {
        self.group.is_some() || self.transactional_id.is_some()
    }

    /// Combines the filter with an action to form a fault.
    pub const fn then(self, action: RequestAction) -> RequestFault {
        RequestFault { on: self, action, errors_after_handling: false }
    }
}

/// A probability in parts per million.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub struct Chance(u32);

impl Chance {
    const CERTAIN: u32 = 1_000_000;

    /// Creates a probability from parts per million, capped at 1,000,000.
    pub const fn millionths(millionths: u32) -> Self {
        Self(if millionths > Self::CERTAIN { Self::CERTAIN } else { millionths })
    }

    /// Creates a probability from a percentage, capped at 100.
    pub const fn percent(percent: u32) -> Self {
        Self::millionths(percent.saturating_mul(10_000))
    }

    /// Returns the probability in parts per million.
    pub const fn as_millionths(self) -> u32 {
        self.0
    }
}

impl fmt::Display for Chance {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}%", f64::from(self.0) / 10_000.0)
    }
}
