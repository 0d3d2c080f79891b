//! Stops and starts a server's nodes, individually or all together.

use std::time::Duration;

use klamm_common::NodeId;
use klamm_world::{Command, Fault, FaultError, FaultId};
use tokio::time::timeout;

use super::{Core, NodeError, listen};
use crate::driver::State;
use crate::net::added_controller::UnassignedListener;
use crate::runtime;

/// Timeout for a broker's controlled shutdown, in real time. After that it is killed.
const SHUTDOWN_TIMEOUT: Duration = Duration::from_secs(10);
/// Real-time interval at which the clock is advanced during shutdown.
const FAST_FORWARD_INTERVAL: Duration = Duration::from_millis(100);
/// The amount by which the clock is advanced each time.
const FAST_FORWARD_STEP: Duration = Duration::from_secs(1);

impl Core {
    /// Returns the controllers, including those added after startup.
    pub(super) fn controllers(&self) -> Vec<NodeId> {
        self.driver.inspect("controllers", |state| state.world.settings().controllers.clone())
    }

    pub(super) async fn stop(&self) {
        self.end_recording().await;
        // Stop all brokers together. One at a time, each would wait for the others to learn the new
        // leaders. Broker 1 goes last and so stays in the ISR, in case the next start has fewer
        // brokers.
        self.driver.with("command", |state| {
            for endpoint in self.endpoints.iter().rev() {
                state.command(Command::Stop(NodeId(endpoint.id)));
            }
        });
        let all = async {
            for endpoint in &self.endpoints {
                // An error means that the cluster has already stopped.
                let _ = self.stop_node(NodeId(endpoint.id)).await;
            }
            for controller in self.controllers() {
                let _ = self.stop_node(controller).await;
            }
        };
        tokio::select! {
            () = all => {}
            () = self.fast_forward() => {}
        }
    }

    /// Speeds up the cluster clock during shutdown. Otherwise the brokers would wait for the
    /// session of a killed broker to expire before they stop.
    async fn fast_forward(&self) {
        loop {
            tokio::time::sleep(FAST_FORWARD_INTERVAL).await;
            self.driver.advance(FAST_FORWARD_STEP, || true);
        }
    }

    /// Finishes the recording, which covers the run but not the shutdown.
    pub(super) async fn end_recording(&self) {
        if !self.driver.inspect("recording", |state| state.recorder.is_some()) {
            return;
        }
        let driver = self.driver.clone();
        // This blocks on file I/O.
        let _ = runtime::handle().spawn_blocking(move || driver.end_recording()).await;
    }

    /// Closes every listener and connection, and stops every task.
    pub(super) fn tear_down(&self) {
        self.driver.with("tear down", State::close_all);
        self.stop.send_replace(true);
    }

    pub(super) async fn stop_node(&self, id: NodeId) -> Result<(), NodeError> {
        if timeout(SHUTDOWN_TIMEOUT, self.take_down(id, Command::Stop(id))).await.is_err() {
            tracing::warn!(node = id.0, "graceful shutdown timed out, killing the node");
            self.take_down(id, Command::Crash(id)).await?;
        }
        self.driver.wait_for_writes().await;
        Ok(())
    }

    pub(super) async fn take_down(&self, id: NodeId, command: Command) -> Result<(), NodeError> {
        self.driver.with("command", |state| state.command(command));
        self.until_up(id, false).await?;
        self.until_listening(id, false).await;
        Ok(())
    }

    pub(super) async fn start_node(&self, id: NodeId) -> Result<(), NodeError> {
        self.driver.with("command", |state| {
            state.failures.remove(&id);
            state.command(Command::Start(id));
        });
        self.until_up(id, true).await?;
        self.until_listening(id, true).await;
        Ok(())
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

    async fn until_listening(&self, id: NodeId, listening: bool) {
        let all = self.is_listening.lock().clone();
        for (_, mut is_listening) in all.into_iter().filter(|(node, _)| *node == id) {
            // An error means that the listener task has exited and closed its socket.
            let _ = is_listening.wait_for(|now| *now == listening).await;
        }
    }

    /// Opens a listener for a new controller, and injects the `fault` that starts it.
    pub(super) fn add_controller(&self, node: NodeId, fault: Fault) -> Result<FaultId, FaultError> {
        let failed = |error| FaultError::Senseless(format!("controller {node} cannot listen: {error}"));
        let UnassignedListener { address, socket, reservation } =
            self.controller_listeners.open().map_err(failed)?;
        let id = self.driver.with("fault", |state| {
            state.world.check_fault(&fault)?;
            state.command(Command::SetControllerAddress { node, address });
            state.inject(fault)
        })?;
        if let Some(alive) = self.controller_listeners.alive.upgrade() {
            let listener =
                listen(&self.driver, vec![(node, socket, self.controller_listeners.limits)], &alive);
            self.is_listening.lock().extend(listener);
            self.ports.lock().extend(reservation);
        }
        Ok(id)
    }
}
