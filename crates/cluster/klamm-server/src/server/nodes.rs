//! Stops and starts individual nodes.

use std::time::Duration;

use klamm_common::NodeId;
use klamm_types::{Error, ErrorKind};
use klamm_world::Command;
use klamm_world::fault::NetworkFault;
use tokio::time::timeout;

use super::{Core, Server};
use crate::runtime::enter;

/// Timeout for a broker's controlled shutdown, in real time. After that it is killed.
const SHUTDOWN_TIMEOUT: Duration = Duration::from_secs(10);

/// An error from stopping or starting a node.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum NodeError {
    /// The cluster has no node with this id.
    #[error("node {0} does not exist")]
    Unknown(i32),
    /// The node failed to restart.
    #[error("node {node} did not start: {message}")]
    Failed {
        /// The node id.
        node: i32,
        /// The node's error message.
        message: String,
    },
    /// The cluster has stopped or has had a fatal error.
    #[error("the cluster is no longer running: {0}")]
    Dead(String),
}

impl From<NodeError> for Error {
    fn from(error: NodeError) -> Self {
        let kind = match error {
            NodeError::Unknown(_) => ErrorKind::NotFound,
            NodeError::Failed { .. } => ErrorKind::StartFailed,
            NodeError::Dead(_) => ErrorKind::Stopped,
        };
        Self::new(kind, error)
    }
}

impl Server {
    /// Shuts a node down gracefully. A broker first hands over its leaderships (controlled
    /// shutdown). Returns once the node is down and its port is closed.
    ///
    /// # Errors
    ///
    /// Returns an error if the node does not exist.
    pub async fn stop_node(&self, node: i32) -> Result<(), NodeError> {
        let id = self.check_node(node)?;
        enter(self.core.stop_node(id)).await
    }

    /// Kills a node's process. No leaderships are handed over, and written data survives.
    ///
    /// # Errors
    ///
    /// Returns an error if the node does not exist.
    pub async fn crash_node(&self, node: i32) -> Result<(), NodeError> {
        let id = self.check_node(node)?;
        enter(self.core.take_down(id, Command::Crash(id))).await
    }

    /// Simulates a power loss on a node. Flushed data survives.
    ///
    /// # Errors
    ///
    /// Returns an error if the node does not exist.
    pub async fn power_loss(&self, node: i32) -> Result<(), NodeError> {
        let id = self.check_node(node)?;
        enter(self.core.take_down(id, Command::PowerLoss(id))).await
    }

    /// Simulates a power loss after which nothing responds. Connections stay open and new ones
    /// time out, until the node is started or its [silence](NetworkFault::silence) is healed.
    ///
    /// # Errors
    ///
    /// Returns an error if the node does not exist.
    pub async fn silent_power_loss(&self, node: i32) -> Result<(), NodeError> {
        let id = self.check_node(node)?;
        self.core.driver.with("command", |state| {
            if state.world.is_up(id) && state.inject(NetworkFault::silence(id)).is_ok() {
                state.command(Command::PowerLoss(id));
            }
        });
        enter(self.core.until_down(id)).await
    }

    /// Restarts a stopped node with its previous disk and port. Returns once it accepts
    /// connections, at which point it may still be fenced.
    ///
    /// # Errors
    ///
    /// Returns an error if the node does not exist or fails to start, such as when another
    /// process has taken its port.
    pub async fn start_node(&self, node: i32) -> Result<(), NodeError> {
        let id = self.check_node(node)?;
        enter(self.core.start_node(id)).await
    }

    fn check_node(&self, node: i32) -> Result<NodeId, NodeError> {
        let id = NodeId(node);
        let known = self.brokers().iter().any(|endpoint| endpoint.id == node)
            || self.core.controllers().contains(&id);
        known.then_some(id).ok_or(NodeError::Unknown(node))
    }
}

impl Core {
    /// Returns the controllers, including those added after startup.
    pub(super) fn controllers(&self) -> Vec<NodeId> {
        self.driver.read(|state| state.world.settings().controllers.clone())
    }

    pub(super) async fn stop_node(&self, id: NodeId) -> Result<(), NodeError> {
        self.driver.with("command", |state| state.command(Command::Stop(id)));
        self.finish_shutdown(id).await
    }

    /// Waits for a node that is shutting down, and kills it after a timeout.
    pub(super) async fn finish_shutdown(&self, id: NodeId) -> Result<(), NodeError> {
        if timeout(SHUTDOWN_TIMEOUT, self.until_down(id)).await.is_err() {
            tracing::warn!(node = id.0, "graceful shutdown timed out, killing the node");
            self.take_down(id, Command::Crash(id)).await?;
        }
        self.driver.wait_for_writes().await;
        Ok(())
    }

    pub(super) async fn take_down(&self, id: NodeId, command: Command) -> Result<(), NodeError> {
        self.driver.with("command", |state| state.command(command));
        self.until_down(id).await
    }

    pub(super) async fn until_down(&self, id: NodeId) -> Result<(), NodeError> {
        self.until_up(id, false).await?;
        self.until_listening(id, false).await;
        Ok(())
    }

    pub(super) async fn start_node(&self, id: NodeId) -> Result<(), NodeError> {
        self.driver.with("command", |state| state.command(Command::Start(id)));
        self.until_up(id, true).await?;
        self.until_accepting(id).await
    }

    /// Waits until a node that has just started accepts connections, or is down again.
    pub(super) async fn until_accepting(&self, id: NodeId) -> Result<(), NodeError> {
        let stopped = self.driver.wait_for("node", |state| {
            (!state.world.is_up(id) || state.dead().is_some()).then(|| state.failures.remove(&id))
        });
        let failure = tokio::select! {
            biased;
            failure = stopped => failure,
            () = self.until_listening(id, true) => None,
        };
        failure.map_or(Ok(()), |message| Err(NodeError::Failed { node: id.0, message }))
    }

    async fn until_up(&self, id: NodeId, up: bool) -> Result<(), NodeError> {
        self.driver
            .wait_for("node", |state| {
                if let Some(reason) = state.dead() {
                    return Some(Err(NodeError::Dead(reason.to_owned())));
                }
                if state.world.is_up(id) == up {
                    return Some(Ok(()));
                }
                let message = state.failures.remove(&id)?;
                Some(Err(NodeError::Failed { node: id.0, message }))
            })
            .await
    }

    pub(super) async fn until_listening(&self, id: NodeId, listening: bool) {
        let all = self.is_listening.lock().clone();
        for (_, mut is_listening) in all.into_iter().filter(|(node, _)| *node == id) {
            // An error means that the listener task has exited and closed its socket.
            let _ = is_listening.wait_for(|now| *now == listening).await;
        }
    }
}
