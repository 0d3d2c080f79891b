//! The status of brokers and controllers.

use std::fmt;

use tinyjson::JsonValue;

use crate::ids::NodeId;
use crate::json::Json as _;

/// The status of a node.
#[derive(Debug, Clone, PartialEq, Eq)]
#[non_exhaustive]
pub struct NodeStatus {
    /// The node id.
    pub node: NodeId,
    /// Whether the node is a broker or a controller.
    pub role: NodeRole,
    /// Whether the node's process is running.
    pub up: bool,
    /// The node's state, which also shows why a running node is not serving.
    pub state: NodeState,
}

/// The role of a node.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum NodeRole {
    /// A broker.
    Broker,
    /// A controller.
    Controller,
}

/// The state of a node.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
#[non_exhaustive]
pub enum NodeState {
    /// The process is not running.
    Down,
    /// The process is paused, as by `SIGSTOP`. Its connections are open, but it processes nothing.
    Paused,
    /// The broker has started and is waiting for the controller to admit it.
    Waiting,
    /// The process is running but not ready to serve.
    NotReady,
    /// The node is running and ready.
    Up,
}

impl NodeStatus {
    pub(crate) fn read(value: &JsonValue) -> Self {
        Self {
            node: NodeId(value.at("id").int_or_minus_one()),
            role: if value.at("role").as_text() == Some("controller") {
                NodeRole::Controller
            } else {
                NodeRole::Broker
            },
            up: value.at("up").is_true(),
            state: match value.at("state").as_text() {
                Some("down") => NodeState::Down,
                Some("paused") => NodeState::Paused,
                Some("waiting") => NodeState::Waiting,
                Some("up") => NodeState::Up,
                _ => NodeState::NotReady,
            },
        }
    }
}

impl fmt::Display for NodeRole {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            Self::Broker => "broker",
            Self::Controller => "controller",
        })
    }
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
