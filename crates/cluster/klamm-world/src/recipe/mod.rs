//! The recipes that take several steps: a rolling restart, a failover, and recreating a topic.
//!
//! This module defines what a recipe does, in which order, and what it waits for. It performs no
//! I/O. The server and the scenario runner carry out the recipes, each with its own clock,
//! preconditions and errors.

mod condition;
mod recreate_topic;

use klamm_common::{NodeId, TopicPartition};

pub use self::condition::{Condition, ObservedCluster, has_full_isr, unready_brokers};
pub use self::recreate_topic::{RecreationStage, TopicDefinition};

/// A change to a broker.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Action {
    /// Starts a controlled shutdown. The controller of a combined node keeps running.
    Stop(NodeId),
    /// Crashes the broker. The controller of a combined node keeps running.
    Crash(NodeId),
    /// Starts the broker.
    Start(NodeId),
    /// Makes the controller fence the broker without waiting for its session to time out.
    ExpireSession(NodeId),
}

/// Actions that are applied together, and the condition to wait for afterwards.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Stage {
    /// The broker that the stage is about.
    pub broker: NodeId,
    /// The actions, in order.
    pub actions: Vec<Action>,
    /// The condition that ends the stage.
    pub until: Condition,
}

/// Returns the stages that restart each broker gracefully.
///
/// The next broker waits only for the ISR. The logs never become identical while records arrive.
pub fn rolling_restart(brokers: &[NodeId]) -> Vec<Stage> {
    let mut stages = Vec::new();
    for &broker in brokers {
        stages.push(Stage { broker, actions: vec![Action::Stop(broker)], until: Condition::Down(broker) });
        stages.push(Stage { broker, actions: vec![Action::Start(broker)], until: Condition::InSync });
    }
    stages
}

/// Returns the stage that crashes a partition's leader and makes another replica take over.
pub fn fail_over(partition: &TopicPartition, leader: NodeId) -> Stage {
    Stage {
        broker: leader,
        actions: vec![Action::Crash(leader), Action::ExpireSession(leader)],
        until: Condition::NewLeader { partition: partition.clone(), old: leader },
    }
}
