//! Network faults.

use std::fmt;
use std::time::Duration;

use crate::{ClientId, NodeId};

/// One end of a link.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub enum Peer {
    /// A broker or controller.
    Node(NodeId),
    /// One simulated client.
    Client(ClientId),
    /// All clients, simulated or external.
    Clients,
    /// All nodes and clients.
    Anyone,
}

impl From<NodeId> for Peer {
    fn from(node: NodeId) -> Self {
        Self::Node(node)
    }
}

impl From<i32> for Peer {
    fn from(node: i32) -> Self {
        Self::Node(NodeId(node))
    }
}

impl fmt::Display for Peer {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Node(node) => node.fmt(f),
            Self::Client(ClientId(client)) => write!(f, "client {client}"),
            Self::Clients => f.write_str("clients"),
            Self::Anyone => f.write_str("anyone"),
        }
    }
}

/// The network path from one peer to another, in one or both directions.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Link {
    /// The sender.
    pub from: Peer,
    /// The receiver.
    pub to: Peer,
    /// Whether the link includes the reverse direction.
    pub both_ways: bool,
}

impl Link {
    /// Creates a one-directional link.
    pub fn one_way(from: impl Into<Peer>, to: impl Into<Peer>) -> Self {
        Self { from: from.into(), to: to.into(), both_ways: false }
    }

    /// Creates a bidirectional link.
    pub fn between(a: impl Into<Peer>, b: impl Into<Peer>) -> Self {
        Self { from: a.into(), to: b.into(), both_ways: true }
    }
}

impl fmt::Display for Link {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{} {} {}", self.from, if self.both_ways { "<->" } else { "->" }, self.to)
    }
}

/// The handling of messages on a cut link. In both cases neither side is notified, and requests
/// time out.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default)]
pub enum CutMode {
    /// The message is held and arrives when the fault is healed, as with TCP retransmission.
    #[default]
    Held,
    /// The message is dropped, as when the connection dies before the link is healed.
    Lost,
}

/// The kinds of messages that a cut affects.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default)]
pub enum MessageFilter {
    /// Requests and responses.
    #[default]
    All,
    /// Requests only.
    Requests,
    /// Responses only.
    Responses,
}

/// A network fault. It lasts until it is healed.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum NetworkFault {
    /// Messages are not delivered. Connections stay open, and neither side is notified.
    Cut {
        /// The affected link.
        link: Link,
        /// The affected kinds of messages.
        messages: MessageFilter,
        /// Whether the messages are held or dropped.
        fate: CutMode,
    },
    /// A network partition: no messages are delivered between groups. A peer that is in no group
    /// can reach all others.
    Partition {
        /// The groups of peers.
        groups: Vec<Vec<Peer>>,
        /// Whether messages between groups are held or dropped.
        fate: CutMode,
    },
    /// Adds a fixed delay to each message.
    Latency {
        /// The affected link.
        link: Link,
        /// The added delay.
        by: Duration,
    },
    /// Adds a random delay to each message.
    Jitter {
        /// The affected link.
        link: Link,
        /// The maximum added delay.
        up_to: Duration,
    },
    /// Limits the bandwidth. Messages queue in order.
    Bandwidth {
        /// The affected link. Each direction has its own limit.
        link: Link,
        /// The limit in bytes per second. It must be at least 1.
        bytes_per_second: u64,
    },
    /// Resets all connections between two peers, once. Messages in transit are lost, and both sides
    /// are notified.
    Reset {
        /// The affected link. Its direction is ignored.
        link: Link,
    },
}

impl NetworkFault {
    /// Creates a fault that cuts a link and holds all messages until it is healed.
    pub const fn cut(link: Link) -> Self {
        Self::Cut { link, messages: MessageFilter::All, fate: CutMode::Held }
    }

    /// Creates the first half of a silent power loss: a partition between `node` and all other
    /// peers, which loses messages. Cut the node's power next, and heal this fault before the node
    /// starts. Servers and scenario runners heal it automatically.
    pub fn silence(node: NodeId) -> Self {
        Self::Partition { groups: vec![vec![Peer::Node(node)], vec![Peer::Anyone]], fate: CutMode::Lost }
    }
}

impl fmt::Display for NetworkFault {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let fate = |fate: &CutMode| match fate {
            CutMode::Held => "",
            CutMode::Lost => ", messages are lost",
        };
        match self {
            Self::Cut { link, messages, fate: message_fate } => {
                let detail = match *messages {
                    MessageFilter::All => "",
                    MessageFilter::Requests => " for requests",
                    MessageFilter::Responses => " for responses",
                };
                write!(f, "cut {link}{detail}{}", fate(message_fate))
            }
            Self::Partition { groups, fate: message_fate } => {
                f.write_str("partition ")?;
                for (i, group) in groups.iter().enumerate() {
                    if i > 0 {
                        f.write_str(" | ")?;
                    }
                    for (i, peer) in group.iter().enumerate() {
                        write!(f, "{}{peer}", if i > 0 { ", " } else { "" })?;
                    }
                }
                f.write_str(fate(message_fate))
            }
            Self::Latency { link, by } => write!(f, "latency {link} +{by:?}"),
            Self::Jitter { link, up_to } => write!(f, "jitter {link} up to {up_to:?}"),
            Self::Bandwidth { link, bytes_per_second } => {
                write!(f, "bandwidth {link} {bytes_per_second} B/s")
            }
            Self::Reset { link } => write!(f, "reset {link}"),
        }
    }
}
