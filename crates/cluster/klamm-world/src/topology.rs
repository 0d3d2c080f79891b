//! The ids of controllers, and the nodes that are both a broker and a controller.

use klamm_common::NodeId;
use klamm_sorted::SortedMap;

use crate::WorldSettings;
use crate::fault::{NetworkFault, Peer};

/// Returns the ids of `count` controllers. They start at 100, or after the brokers' ids if a broker
/// has one of those. Returns `None` if they would exceed `i32::MAX`.
pub fn controller_ids(brokers: &[NodeId], count: u16) -> Option<Vec<NodeId>> {
    let count = i32::from(count);
    let mut first = WorldSettings::FIRST_CONTROLLER;
    if brokers.iter().any(|broker| (first..first + count).contains(&broker.0)) {
        first = brokers.iter().max()?.0.checked_add(1)?;
    }
    Some((first..first.checked_add(count)?).map(NodeId).collect())
}

/// The brokers that share their process with a controller (`process.roles=broker,controller`).
///
/// The two roles remain separate state machines with their own ids and disks. The broker's id also
/// stands for the process and its machine.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct CombinedNodes {
    /// The controller of each such broker.
    pub(crate) controllers: SortedMap<NodeId, NodeId>,
}

impl CombinedNodes {
    /// The number of brokers that become voters, unless the user states another number.
    pub const MAX_VOTERS: u16 = 5;

    /// Pairs brokers and controllers in order. The rest of the longer list has only one role.
    pub fn new(brokers: &[NodeId], controllers: &[NodeId]) -> Self {
        Self { controllers: brokers.iter().copied().zip(controllers.iter().copied()).collect() }
    }

    /// Returns the brokers that have a controller, by id.
    pub fn brokers(&self) -> Vec<NodeId> {
        self.controllers.keys().copied().collect()
    }

    /// Returns the controller in a broker's process.
    pub fn controller_of(&self, broker: NodeId) -> Option<NodeId> {
        self.controllers.get(&broker).copied()
    }

    /// Returns the broker in whose process a controller runs.
    pub fn broker_of(&self, controller: NodeId) -> Option<NodeId> {
        self.controllers.iter().find(|(_, own)| **own == controller).map(|(broker, _)| *broker)
    }

    /// Returns the id under which a network fault sees a node. A controller has the id of its
    /// broker, unless the fault names the controller.
    pub fn seen_by(&self, fault: &NetworkFault, node: NodeId) -> NodeId {
        let Some(broker) = self.broker_of(node) else { return node };
        let peer = Peer::Node(node);
        let is_named = match fault {
            NetworkFault::Cut { link, .. }
            | NetworkFault::Latency { link, .. }
            | NetworkFault::Jitter { link, .. }
            | NetworkFault::Bandwidth { link, .. }
            | NetworkFault::Reset { link } => link.from == peer || link.to == peer,
            NetworkFault::Partition { groups, .. } => groups.iter().any(|group| group.contains(&peer)),
        };
        if is_named { node } else { broker }
    }
}
