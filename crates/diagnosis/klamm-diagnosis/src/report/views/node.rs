//! Brokers and controllers, with their status.

use klamm_world::{NodeRole, NodeState, NodeStatus, World};
use schemars::JsonSchema;
use serde::Serialize;

/// A broker or a controller.
#[derive(Debug, Serialize, JsonSchema)]
pub struct Node {
    /// The node id.
    pub id: i32,
    /// Whether the node is a broker or a controller.
    role: Role,
    /// The broker's advertised address, as `host:port`.
    address: Option<String>,
    /// The broker's rack, if it has one.
    rack: Option<String>,
    /// The node's state.
    state: State,
    /// Whether the node's process is running.
    pub up: bool,
    /// Whether the node is ready, even if it is paused.
    ready: bool,
    /// The number of times the node has been started, or null behind a proxy.
    incarnation: Option<u32>,
    /// Whether the broker is fenced or unregistered. Null for a controller, and while no controller
    /// is running.
    fenced: Option<bool>,
}

#[derive(Debug, Serialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
enum Role {
    Broker,
    Controller,
}

/// The state of a node.
#[derive(Debug, Serialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
enum State {
    /// The process is not running.
    Down,
    /// The process is paused, as by SIGSTOP.
    Paused,
    /// The broker has started, but the controller has not admitted it yet.
    Waiting,
    /// The process is running but not ready.
    NotReady,
    /// The node is running and ready.
    Up,
}

impl Node {
    fn new(status: &NodeStatus, world: &World, addresses: &[(i32, String)]) -> Self {
        let is_broker = status.role == NodeRole::Broker;
        let address = addresses.iter().find(|(node, _)| *node == status.node.0);
        let spec = world.settings().brokers.iter().find(|spec| spec.node == status.node);
        let fenced = || {
            let registered = world.metadata()?.cluster.broker(status.node);
            Some(registered.is_none_or(|registered| registered.fenced))
        };
        Self {
            id: status.node.0,
            role: if is_broker { Role::Broker } else { Role::Controller },
            address: address.map(|(_, address)| address.clone()),
            rack: spec.and_then(|spec| spec.rack.as_ref()).map(ToString::to_string),
            state: match status.state {
                NodeState::Down => State::Down,
                NodeState::Paused => State::Paused,
                NodeState::Waiting => State::Waiting,
                NodeState::Up => State::Up,
                _ => State::NotReady,
            },
            up: status.up,
            ready: status.ready,
            incarnation: Some(status.incarnation),
            fenced: is_broker.then(fenced).flatten(),
        }
    }
}

/// Returns all nodes, sorted by id. `addresses` has each broker's `host:port`.
pub fn nodes(world: &World, addresses: &[(i32, String)]) -> Vec<Node> {
    world.nodes().iter().map(|status| Node::new(status, world, addresses)).collect()
}
