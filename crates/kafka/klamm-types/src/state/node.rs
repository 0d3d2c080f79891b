//! The status of brokers and controllers.

use std::fmt;

use crate::NodeId;

/// The role of a node.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum NodeRole {
    /// A broker.
    Broker,
    /// A controller.
    Controller,
}

/// A one-word summary of a node's state.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum NodeState {
    /// The process is not running.
    Down,
    /// The process is paused, as by `SIGSTOP`. Its connections stay open, but it does nothing.
    Paused,
    /// The broker has not been unfenced since it started. It is registering or waiting to be
    /// unfenced.
    Waiting,
    /// The node is running but not serving: a broker that is shutting down, or a controller that
    /// knows of no active controller.
    NotReady,
    /// The node is running and serving.
    Up,
}

impl fmt::Display for NodeState {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            Self::Down => "down",
            Self::Paused => "paused",
            Self::Waiting => "waiting for the controller",
            Self::NotReady => "up, not ready",
            Self::Up => "up",
        })
    }
}

/// The status of a node.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct NodeStatus {
    /// The node's id.
    pub node: NodeId,
    /// The node's role.
    pub role: NodeRole,
    /// Whether the process is running.
    pub up: bool,
    /// Whether the node is ready. A broker is ready when it is registered, unfenced and has the
    /// metadata. A controller is ready when it is active or follows the active one.
    pub ready: bool,
    /// The node's state, which shows why it is not ready.
    pub state: NodeState,
    /// The number of times the node has been started.
    pub incarnation: u32,
}

impl fmt::Display for NodeRole {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            Self::Broker => "broker",
            Self::Controller => "controller",
        })
    }
}
