//! Routes the world's outputs to connections, listeners and the log.

use klamm_common::trace::cause::StopCause;
use klamm_common::{ConnectionId, NodeId};
use klamm_world::Output;

use super::State;
use crate::net::listener::ListenerState;
use crate::net::outbox::{CloseReason, Reply};

impl State {
    pub(super) fn route(&mut self, output: Output) {
        match output {
            Output::Response { connection, correlation_id, api_key, api_version, response } => {
                self.waits.on_response(&self.world, connection, correlation_id, &response);
                self.send_reply(
                    connection,
                    Reply::Response { correlation_id, api_key, api_version, response },
                );
            }
            Output::Damaged { connection, correlation_id, api_key, api_version, response, damage } => {
                self.waits.on_corrupt_response(&self.world, connection);
                let reply = Reply::Damaged { correlation_id, api_key, api_version, response, damage };
                self.send_reply(connection, reply);
            }
            Output::NoResponse { connection, .. } => self.send_reply(connection, Reply::NoResponse),
            Output::Close { connection } => {
                if let Some((broker, outbox)) = self.connections.remove(&connection) {
                    outbox.close(self.close_reason(connection, broker));
                    self.wakes.push(outbox);
                }
            }
            Output::NodeStarted { node } => {
                for warning in self.world.recovery_warnings(node) {
                    tracing::warn!("broker {node}: {warning}");
                }
                self.set_listeners(node, ListenerState::Open);
            }
            Output::NodeStopped { node, cause } => self.on_node_stopped(node, cause),
            Output::NodeFailed { node, message } => self.on_node_failed(node, message),
            #[cfg(feature = "oauth")]
            Output::KeyMissing { url, key } => self.jwks_sources.on_unknown_key((url, key), self.world.now()),
            #[cfg(not(feature = "oauth"))]
            Output::KeyMissing { .. } => {}
            Output::FaultRefused { id, error } => {
                tracing::warn!(fault = id.0, %error, "fault rejected");
                self.fault_error = Some(error);
            }
            Output::LoginRefused { client, cause } => {
                if let Some(cause) = cause {
                    tracing::warn!(%client, why = cause, "client authentication failed");
                }
                // That warning already explains why the connection is closed.
                self.lock_holder = None;
            }
            Output::Stalled(stall) => self.die(stall.to_string()),
        }
    }

    fn on_node_stopped(&mut self, node: NodeId, cause: StopCause) {
        let is_silent = self.world.silencing_fault(node).is_some();
        self.set_listeners(node, if is_silent { ListenerState::Silent } else { ListenerState::Closed });
        if let Some(error) = self.disk_errors.first(node).filter(|_| cause == StopCause::Shutdown) {
            tracing::error!("node {node} has stopped after a disk error");
            self.failures.insert(node, error);
        }
    }

    pub(super) fn on_node_failed(&mut self, node: NodeId, message: String) {
        tracing::error!("node {node} did not start: {message}");
        self.failures.insert(node, message);
    }

    fn close_reason(&mut self, connection: ConnectionId, broker: NodeId) -> CloseReason {
        let fired = self.world.closing_firings();
        if std::mem::replace(&mut self.fault_closes, fired) != fired {
            return CloseReason::Closed("closed by an injected fault");
        }
        if self.lock_holder == Some(connection) && self.world.is_up(broker) {
            return CloseReason::Dropped("a request failed with acks=0, or has no response");
        }
        CloseReason::Closed("closed by the broker")
    }

    fn send_reply(&mut self, connection: ConnectionId, reply: Reply) {
        let Some((_, outbox)) = self.connections.get(&connection) else { return };
        match self.disks {
            Some(_) => self.write_barrier.send(outbox, reply),
            None => outbox.push(reply),
        }
        if self.lock_holder != Some(connection) {
            self.wakes.push(outbox.clone());
        }
    }
}
