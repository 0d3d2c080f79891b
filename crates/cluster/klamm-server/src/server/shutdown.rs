//! Shuts a whole cluster down and releases its resources.

use std::time::Duration;

use klamm_common::NodeId;
use klamm_world::{Command, World};
use tokio::time::{Instant, timeout};

use super::{Core, Server};
use crate::driver::State;
use crate::net::lingering::PossibleRestart;
use crate::runtime::{block_on, enter};

/// Time that a dropped server waits for its tasks to finish, in real time.
const TEARDOWN_TIMEOUT: Duration = Duration::from_secs(5);
/// Time for which a lingering connection waits for a cluster to restart from the data directory.
const RESTART_GRACE: Duration = Duration::from_secs(1);
/// Real-time interval at which the clock is advanced during shutdown.
const FAST_FORWARD_INTERVAL: Duration = Duration::from_millis(100);
/// The amount by which the clock is advanced each time.
const FAST_FORWARD_STEP: Duration = Duration::from_secs(1);
/// The amount while brokers wait for a quorum that is down. Their controlled shutdown times out
/// after five minutes.
const STEP_WITHOUT_QUORUM: Duration = Duration::from_secs(100);

impl Server {
    /// Shuts every broker down gracefully, then releases all resources. Blocks until done.
    pub fn stop(self) {
        block_on(self.core.stop());
    }

    /// Shuts down the brokers and then the controllers, gracefully. The world can still be
    /// inspected, and dropping the server releases the remaining resources.
    pub async fn stop_nodes(&self) {
        enter(self.core.stop()).await;
    }

    /// Stops the cluster and closes every listener and connection. Blocks until done.
    ///
    /// The world can still be inspected. The ports stay reserved until the server is dropped, so
    /// that another cluster in this process can take them over.
    pub fn close(&self) {
        block_on(self.shut_down());
    }

    /// Stops serving the connections of the groups' consumers, but leaves them open. After
    /// [`Server::close`], their requests fail, so that the consumers can close without a wait.
    pub fn detach_consumers(&self) {
        self.core.driver.with("detach", State::detach_consumers);
    }

    /// Like [`Server::close`], but [detaches the consumers](Server::detach_consumers), and releases
    /// the ports and the data directory even if other references to the server remain.
    pub fn close_and_release(&self) {
        self.detach_consumers();
        self.close();
        self.core.ports.lock().clear();
        self.core.data_dir_lock.lock().take();
    }

    async fn shut_down(&self) {
        if *self.core.stop.borrow() {
            return;
        }
        if self.core.on_disk {
            // Leave the files as after a graceful shutdown.
            self.core.stop().await;
        }
        self.core.end_recording().await;
        self.core.tear_down();
        let tasks_done = std::future::poll_fn(|context| self.tasks_done.lock().poll_recv(context));
        if timeout(TEARDOWN_TIMEOUT, tasks_done).await.is_err() {
            tracing::error!("a task of a stopped cluster did not finish in time");
        }
        self.core.driver.threads.stop();
        let restart = self.core.on_disk.then(|| PossibleRestart {
            deadline: Instant::now() + RESTART_GRACE,
            ports: self.brokers().iter().map(|broker| broker.port).collect(),
        });
        for connection in self.core.driver.lingering.lock().drain(..) {
            // This is the shared runtime. An error only means that the client has gone.
            tokio::spawn(connection.serve(restart.clone()));
        }
    }
}

impl Drop for Server {
    fn drop(&mut self) {
        self.close();
    }
}

impl Core {
    async fn stop(&self) {
        self.end_recording().await;
        self.driver.with("command", |state| {
            // A paused or unreachable node could not shut down.
            if state.world.faults().iter().any(|fault| fault.armed) {
                state.command(Command::HealAll);
            }
            // Stop all brokers together. One at a time, each would wait for the others to learn the
            // new leaders. Broker 1 goes last and so stays in the ISR, in case the next start has
            // fewer brokers.
            for endpoint in self.endpoints.current().iter().rev() {
                state.end_broker_role(NodeId(endpoint.id), true);
            }
        });
        let all = async {
            for endpoint in self.endpoints.current() {
                let broker = NodeId(endpoint.id);
                // A restart that was in progress has started the broker again.
                self.driver.with("command", |state| {
                    if state.world.is_up(broker) {
                        state.end_broker_role(broker, true);
                    }
                });
                // An error means that the cluster has already stopped.
                let _ = self.finish_shutdown(broker).await;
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
            let is_stuck = self.driver.inspect("shutdown", |state| brokers_lack_quorum(&state.world));
            self.driver.advance(if is_stuck { STEP_WITHOUT_QUORUM } else { FAST_FORWARD_STEP }, || true);
        }
    }

    /// Closes every listener and connection, and stops every task.
    fn tear_down(&self) {
        self.driver.with("tear down", State::close_all);
        self.stop.send_replace(true);
    }
}

/// Returns whether a broker is running although at least half of the controllers are down.
fn brokers_lack_quorum(world: &World) -> bool {
    let (brokers, controllers) = (&world.settings().brokers, &world.settings().controllers);
    let running = controllers.iter().filter(|controller| world.is_up(**controller)).count();
    running * 2 <= controllers.len() && brokers.iter().any(|broker| world.is_up(broker.node))
}
