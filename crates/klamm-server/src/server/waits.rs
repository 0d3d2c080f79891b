//! Waits for records and consumer groups. Their timeouts are in real time.

use std::time::Duration;

use klamm_world::LogRecord;
use tokio::sync::watch;

use super::Server;
use crate::runtime::block_on;
use crate::wait::{self, WaitError};

/// A subscription to the changes of a cluster.
#[derive(Debug)]
pub struct Changes(watch::Receiver<u64>);

impl Changes {
    /// Blocks until the cluster has changed since the previous call. Returns `false` on timeout.
    pub fn wait(&mut self, timeout: Duration) -> bool {
        block_on(async { tokio::time::timeout(timeout, self.0.changed()).await.is_ok() })
    }
}

impl Server {
    /// Subscribes to the cluster's changes.
    pub fn changes(&self) -> Changes {
        Changes(self.core.driver.changes())
    }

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
    /// consumer would read from the group's partitions. For up to three seconds, it also waits for
    /// records above the high watermark, and then logs a warning.
    ///
    /// # Errors
    ///
    /// See [`Server::wait_until_consuming`].
    pub async fn wait_until_caught_up(&self, group: &str, timeout: Duration) -> Result<(), WaitError> {
        self.wait_until_caught_up_with_warning(group, timeout).await.map(drop)
    }

    /// Like [`Server::wait_until_caught_up`], and also returns the warning.
    #[doc(hidden)]
    pub async fn wait_until_caught_up_with_warning(
        &self,
        group: &str,
        timeout: Duration,
    ) -> Result<Option<String>, WaitError> {
        let warning = wait::until_caught_up(&self.core.driver, group, timeout).await?;
        Ok(warning.inspect(|warning| tracing::warn!("{warning}")))
    }
}
