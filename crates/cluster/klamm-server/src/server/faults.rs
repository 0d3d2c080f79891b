//! Injects and heals faults.

use klamm_common::{NodeId, TopicPartition};
use klamm_world::fault::{ClusterFault, NodeFault};
use klamm_world::{Command, Fault, FaultError, FaultId, World};

use super::tasks::listen;
use super::{Core, Server};
use crate::net::added_controller::UnassignedListener;
use crate::net::listener::ListenerConfig;
use crate::runtime::block_on;

impl Server {
    /// Applies a command that involves no listener, such as changing a link or skewing a clock.
    pub fn command(&self, command: Command) {
        self.core.driver.with("command", |state| state.command(command));
    }

    /// Injects a fault.
    ///
    /// # Errors
    ///
    /// Returns an error if the fault is invalid, in which case it has no effect, or if a node
    /// that it starts cannot listen on its port.
    pub fn inject(&self, fault: impl Into<Fault>) -> Result<FaultId, FaultError> {
        let fault = fault.into();
        let inject = |fault| self.core.driver.with("fault", |state| state.inject(fault));
        if let Some(node) = fault.broker_with_new_address() {
            return self.core.inject_at_new_address(node, fault, inject);
        }
        match fault {
            Fault::Cluster(ClusterFault::AddController { node }) => self.core.add_controller(node, fault),
            Fault::Node { node, fault: NodeFault::Start | NodeFault::Restart } => {
                self.core.inject_start(node, fault)
            }
            _ => inject(fault),
        }
    }

    /// Moves a group's coordinator to another broker, and returns that broker.
    ///
    /// # Errors
    ///
    /// See [`World::group_coordinator_move`].
    pub fn move_group_coordinator(&self, group: &str) -> Result<NodeId, FaultError> {
        self.core.move_coordinator(|world| world.group_coordinator_move(group))
    }

    /// Moves a transactional id's coordinator to another broker, and returns that broker.
    ///
    /// # Errors
    ///
    /// See [`World::transaction_coordinator_move`].
    pub fn move_transaction_coordinator(&self, transactional_id: &str) -> Result<NodeId, FaultError> {
        self.core.move_coordinator(|world| world.transaction_coordinator_move(transactional_id))
    }

    /// Heals a fault. If that starts nodes, blocks until they accept connections.
    ///
    /// # Errors
    ///
    /// Returns an error if the fault does not exist or has already ended.
    pub fn heal(&self, id: FaultId) -> Result<(), FaultError> {
        let started = self.core.driver.with("fault", |state| {
            let mut nodes = Vec::from_iter(state.world.nodes().iter().map(|status| status.node));
            nodes.retain(|node| !state.world.is_up(*node));
            state.heal(id)?;
            nodes.retain(|node| state.world.is_up(*node));
            Ok(nodes)
        })?;
        for node in started {
            // The fault has ended even if a node fails again, which is logged.
            let _ = block_on(self.core.until_accepting(node));
        }
        Ok(())
    }
}

impl Core {
    /// Applies the leader change that `plan` chooses.
    fn move_coordinator(
        &self,
        plan: impl FnOnce(&World) -> Result<(TopicPartition, NodeId), FaultError>,
    ) -> Result<NodeId, FaultError> {
        self.driver.with("fault", |state| {
            let (partition, to) = plan(&state.world)?;
            state.inject(ClusterFault::MoveLeader { partition, to }).map(|_| to)
        })
    }

    /// Injects a `fault` that starts or restarts a node. If the node was down, blocks until it
    /// accepts connections.
    fn inject_start(&self, node: NodeId, fault: Fault) -> Result<FaultId, FaultError> {
        let (id, has_started) = self.driver.with("fault", |state| {
            let was_up = state.world.is_up(node);
            state.inject(fault).map(|id| (id, !was_up && state.world.is_up(node)))
        })?;
        if has_started {
            block_on(self.until_accepting(node)).map_err(|error| FaultError::Invalid(error.to_string()))?;
        }
        Ok(id)
    }

    /// Opens a listener for a new controller, and injects the `fault` that starts it.
    fn add_controller(&self, node: NodeId, fault: Fault) -> Result<FaultId, FaultError> {
        let failed = |error| FaultError::Invalid(format!("controller {node} cannot listen: {error}"));
        let UnassignedListener { address, socket, reservation } =
            self.controller_listeners.open(ListenerConfig::default()).map_err(failed)?;
        let id = self.driver.with("fault", |state| {
            state.world.check_fault(&fault)?;
            state.command(Command::SetControllerAddress { node, address });
            state.inject(fault)
        })?;
        if self.controller_listeners.is_enabled
            && let Some(alive) = self.controller_listeners.alive.upgrade()
        {
            let listener =
                listen(&self.driver, vec![(node, socket, self.controller_listeners.limits)], &alive);
            self.is_listening.lock().extend(listener);
            self.ports.lock().extend(reservation);
        }
        Ok(id)
    }
}
