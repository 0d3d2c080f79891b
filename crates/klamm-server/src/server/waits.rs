//! Waits for records and consumer groups. Their timeouts are in real time.

use std::time::Duration;

use klamm_world::LogRecord;

use super::Server;
use crate::wait::{self, WaitError};

impl Server {
    /// Waits until a topic has at least `count` records that a `read_committed` consumer would
    /// read. Returns all of them, sorted by partition and offset.
    ///
    /// # Errors
    ///
    /// Returns an error after `timeout`, or if the cluster stops.
    pub async fn wait_for_records(
        &self,
        topic: &str,
        count: usize,
        timeout: Duration,
    ) -> Result<Vec<LogRecord>, WaitError> {
        wait::for_records(&self.core.driver, topic, count, timeout).await
    }

    /// Waits until a group will receive the next record of every partition of a topic: the group is
    /// stable, and each partition's owner has fetched it since it was assigned.
    ///
    /// # Errors
    ///
    /// Returns an error after `timeout`, if the cluster stops, or for a share or streams group.
    pub async fn wait_until_consuming(
        &self,
        group: &str,
        topic: &str,
        timeout: Duration,
    ) -> Result<(), WaitError> {
        wait::until_consuming(&self.core.driver, group, topic, timeout).await
    }

    /// Waits until a group's committed offsets have passed every record that a `read_committed`
    /// consumer would read from the group's partitions.
    ///
    /// # Errors
    ///
    /// See [`Server::wait_until_consuming`].
    pub async fn wait_until_caught_up(&self, group: &str, timeout: Duration) -> Result<(), WaitError> {
        wait::until_caught_up(&self.core.driver, group, timeout).await
    }
}
