//! What an operator does to a running cluster: a rolling restart, and recreating a topic.

use std::sync::Arc;
use std::time::Duration;

use klamm_world::Command;
use tokio::time::timeout;

use super::Server;
use super::restore::is_in_sync;
use crate::config::settings::StartError;
use crate::driver::Driver;
use crate::runtime::enter;
use crate::topics;

impl Server {
    /// Restarts each broker gracefully, and waits until all replicas are in sync after each.
    ///
    /// # Errors
    ///
    /// Returns an error if a broker is not back within `deadline`, as when the clock is paused.
    pub async fn rolling_restart(&self, deadline: Duration) -> Result<(), StartError> {
        enter(rolling_restart(&self.core.driver, deadline)).await
    }

    /// Deletes a topic, and creates it again with the same layout and configuration.
    ///
    /// # Errors
    ///
    /// Returns an error if the topic does not exist, or a step takes longer than `deadline`.
    pub async fn recreate_topic(&self, name: &str, deadline: Duration) -> Result<(), StartError> {
        let unknown =
            || StartError::Topic { topic: name.to_owned(), message: "it does not exist".to_owned() };
        let topic = self.inspect(|world| topics::describe(world, name)).ok_or_else(unknown)?;
        self.delete_topic(name, deadline).await?;
        self.create_topic(&topic, deadline).await
    }
}

pub(crate) async fn rolling_restart(driver: &Arc<Driver>, deadline: Duration) -> Result<(), StartError> {
    let brokers = driver.inspect("restart", |state| state.world.settings().brokers.clone());
    for node in brokers.into_iter().map(|broker| broker.node) {
        let restart = async {
            driver.with("restart", |state| state.command(Command::Stop(node)));
            driver.wait_for("restart", |state| (!state.world.is_up(node)).then_some(())).await;
            driver.with("restart", |state| state.command(Command::Start(node)));
            driver.wait_for("restart", |state| is_in_sync(&state.world).then_some(())).await;
        };
        timeout(deadline, restart).await.map_err(|_| StartError::Node {
            node: node.0,
            message: format!("the cluster is not in sync {deadline:?} after its shutdown began"),
        })?;
    }
    Ok(())
}
