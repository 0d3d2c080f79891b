//! The common failures that take several steps. `fault_methods!` has the others.

use std::time::Duration;

use crate::{Cluster, Error};

const MAINTENANCE_TIMEOUT: Duration = Duration::from_secs(60);

/// # Coordinator moves and maintenance
impl Cluster {
    /// Moves a group's coordinator to another broker.
    ///
    /// # Errors
    ///
    /// Returns an error if the group does not exist, or no other broker has an in-sync
    /// replica of its state.
    pub fn move_group_coordinator(&self, group: &str) -> Result<(), Error> {
        self.server().move_group_coordinator(group)?;
        Ok(())
    }

    /// Moves a transactional id's coordinator to another broker.
    ///
    /// # Errors
    ///
    /// Returns an error if no producer has initialized the id, or no other broker has an
    /// in-sync replica of its state.
    pub fn move_transaction_coordinator(&self, transactional_id: &str) -> Result<(), Error> {
        self.server().move_transaction_coordinator(transactional_id)?;
        Ok(())
    }

    /// Restarts each broker gracefully, and waits until all replicas are in sync after each.
    /// Brokers that are down are started first.
    ///
    /// # Errors
    ///
    /// Returns an error if a node is paused or a controller is down, or if a broker is not
    /// back after a minute.
    pub async fn rolling_restart(&self) -> Result<(), Error> {
        self.call("rolling_restart()", self.server().rolling_restart(MAINTENANCE_TIMEOUT)).await
    }

    /// Deletes a topic, and creates it again with the same layout and configuration.
    ///
    /// # Errors
    ///
    /// Returns an error if the topic does not exist, or is not ready after a minute.
    pub async fn recreate_topic(&self, topic: &str) -> Result<(), Error> {
        self.call("recreate_topic(..)", self.server().recreate_topic(topic, MAINTENANCE_TIMEOUT)).await
    }
}
