//! What an operator does to a running cluster: a rolling restart, and recreating a topic.

use std::sync::Arc;
use std::time::Duration;

use klamm_types::{Error, ErrorKind};
use klamm_world::recipe::{self, ObservedCluster as _};
use klamm_world::{Command, NodeRole, NodeState, World};
use tokio::time::timeout;

use super::Server;
use super::restore::has_recovered;
use crate::driver::Driver;
use crate::runtime::enter;
use crate::topics;

impl Server {
    /// Restarts each broker gracefully, and waits until all replicas are in sync after each.
    /// Brokers that are down are started first, because the replicas cannot be in sync otherwise.
    ///
    /// # Errors
    ///
    /// Returns an error if a node is paused or a controller is down, or if a broker is not back
    /// within `deadline`, as when the clock is paused.
    pub async fn rolling_restart(&self, deadline: Duration) -> Result<(), Error> {
        let nodes = self.inspect(World::nodes);
        let combined = self.inspect(|world| world.settings().combined.clone());
        for node in &nodes {
            let role = if node.role == NodeRole::Broker { "broker" } else { "controller" };
            let remedy = match node.state {
                NodeState::Paused => "resume",
                NodeState::Down
                    if node.role == NodeRole::Controller && combined.broker_of(node.node).is_none() =>
                {
                    "restart"
                }
                _ => continue,
            };
            return Err(Error::new(
                ErrorKind::Rejected,
                format!(
                    "cannot restart the brokers while {role} {} is {}; {remedy} it first",
                    node.node, node.state
                ),
            ));
        }
        if nodes.iter().any(|node| !node.up) {
            for node in nodes.iter().filter(|node| !node.up) {
                self.command(Command::Start(node.node));
            }
            let in_sync = self.wait_for(deadline, |world| has_recovered(world).then_some(())).await;
            in_sync
                .ok_or_else(|| not_in_sync(&self.core.driver, "starting the stopped brokers", deadline))?;
        }
        enter(rolling_restart(&self.core.driver, deadline)).await
    }

    /// Deletes a topic, and creates it again with the same layout and configuration.
    ///
    /// # Errors
    ///
    /// Returns an error if the topic does not exist, or a step takes longer than `deadline`.
    pub async fn recreate_topic(&self, name: &str, deadline: Duration) -> Result<(), Error> {
        let unknown =
            || Error::new(ErrorKind::NotFound, format!("cannot delete topic {name}: it does not exist"));
        let layout = self.inspect(|world| topics::describe(world, name)).ok_or_else(unknown)?;
        self.delete_topic(name, deadline).await?;
        enter(topics::restore(&self.core.driver, &layout, deadline)).await
    }
}

pub(crate) async fn rolling_restart(driver: &Arc<Driver>, deadline: Duration) -> Result<(), Error> {
    let brokers = driver.inspect("restart", |state| state.world.brokers());
    for stage in recipe::rolling_restart(&brokers) {
        let applied = driver.with("restart", |state| state.apply_actions(&stage.actions));
        applied.map_err(|error| {
            Error::new(ErrorKind::Rejected, format!("cannot restart the brokers: {error}"))
        })?;
        let is_met = driver.wait_for("restart", |state| stage.until.is_met(&state.world).then_some(()));
        let timed_out = |_| not_in_sync(driver, &format!("restarting broker {}", stage.broker), deadline);
        timeout(deadline, is_met).await.map_err(timed_out)?;
    }
    // The caller's next request may go to any broker.
    let has_recovered = driver.wait_for("restart", |state| has_recovered(&state.world).then_some(()));
    timeout(deadline, has_recovered)
        .await
        .map_err(|_| not_in_sync(driver, "restarting the brokers", deadline))
}

fn not_in_sync(driver: &Driver, action: &str, after: Duration) -> Error {
    let status = driver.read(|state| crate::summarize_state(&state.world));
    Error::Timeout { after, state: format!("not all replicas are in sync after {action}\n{status}") }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::{ServerSettings, TopicSpec, block_on};

    #[test]
    fn rejected_partition_is_reported_instead_of_a_timeout() {
        let settings =
            ServerSettings { topics: vec![TopicSpec::new("t", 1, 1)], ..ServerSettings::default() };
        let server = Server::start(settings).unwrap();
        let add =
            |topic| block_on(topics::add_partition(&server.core.driver, topic, Duration::from_secs(30)));
        add("t").unwrap();
        let error = add("other").unwrap_err().to_string();
        assert!(error.contains("UNKNOWN_TOPIC_OR_PARTITION"), "{error}");
    }
}
