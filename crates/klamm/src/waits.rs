//! Waits for records and consumer groups.

use std::time::Duration;

use klamm_server::{NodeError, WaitError, block_on};
use klamm_world::{FaultError, LogRecord};

use crate::blocking;
use crate::cluster::{Cluster, DEFAULT_TIMEOUT};
use crate::error::Error;

impl Cluster {
    /// Waits until a topic has at least `count` records that a `read_committed` consumer would
    /// read. Returns the records of all partitions, sorted by partition and offset.
    ///
    /// The topic does not have to exist yet. The wait continues while a partition has no leader,
    /// so that the result is complete.
    ///
    /// ```
    /// # fn main() -> klamm::TestResult {
    /// let cluster = klamm::Cluster::builder().topic("orders", 2, 3).start_blocking()?;
    /// cluster.produce("orders", klamm::ProducerRecord::new("a book").partition(1))?;
    /// let records = cluster.wait_for_records("orders", 1)?;
    /// assert_eq!((records[0].partition, records[0].value_str()), (1, Some("a book")));
    /// # Ok(())
    /// # }
    /// ```
    ///
    /// # Errors
    ///
    /// Returns [`Error::Timeout`], with what blocks the wait, after 30 seconds. They are virtual
    /// in a test with `virtual_time`, and real otherwise.
    pub async fn wait_for_records(&self, topic: &str, count: usize) -> Result<Vec<LogRecord>, Error> {
        self.wait_for_records_for(DEFAULT_TIMEOUT, topic, count).await
    }

    /// Like [`Cluster::wait_for_records`], with a custom timeout.
    ///
    /// # Errors
    ///
    /// See [`Cluster::wait_for_records`].
    pub async fn wait_for_records_for(
        &self,
        timeout: Duration,
        topic: &str,
        count: usize,
    ) -> Result<Vec<LogRecord>, Error> {
        self.server()
            .wait_for_records(topic, count, timeout)
            .await
            .map_err(|error| wait_error(error, timeout))
    }

    /// Waits until a group will receive the next record of every partition of a topic, even with
    /// `auto.offset.reset=latest`. The group and the topic do not have to exist yet.
    ///
    /// The group must be stable, and each partition's owner must have fetched it. If klamm cannot
    /// distinguish the owner's fetches from those of another consumer, the wait times out. In that
    /// case, give each consumer its own `client.id`.
    ///
    /// # Errors
    ///
    /// Returns [`Error::Timeout`], with what blocks the wait, after 30 seconds. They are virtual
    /// in a test with `virtual_time`, and real otherwise.
    /// Returns [`Error::Fault`] for a share or streams group.
    pub async fn wait_until_consuming(&self, group: &str, topic: &str) -> Result<(), Error> {
        self.wait_until_consuming_for(DEFAULT_TIMEOUT, group, topic).await
    }

    /// Like [`Cluster::wait_until_consuming`], with a custom timeout.
    ///
    /// # Errors
    ///
    /// See [`Cluster::wait_until_consuming`].
    pub async fn wait_until_consuming_for(
        &self,
        timeout: Duration,
        group: &str,
        topic: &str,
    ) -> Result<(), Error> {
        self.server()
            .wait_until_consuming(group, topic, timeout)
            .await
            .map_err(|error| wait_error(error, timeout))
    }

    /// Waits until a group's committed offsets have passed every record that a `read_committed`
    /// consumer would read. Transaction markers and aborted records may follow them.
    ///
    /// This covers the partitions that the group subscribes to, is assigned, or has offsets for. A
    /// partition with records and no committed offset is not caught up, and neither is a group
    /// that does not exist yet.
    ///
    /// A record that was acknowledged with `acks=1` can still be above the high watermark. This
    /// waits for such records for up to three seconds, and then succeeds with a warning.
    ///
    /// # Errors
    ///
    /// See [`Cluster::wait_until_consuming`].
    pub async fn wait_until_caught_up(&self, group: &str) -> Result<(), Error> {
        self.wait_until_caught_up_for(DEFAULT_TIMEOUT, group).await
    }

    /// Like [`Cluster::wait_until_caught_up`], with a custom timeout.
    ///
    /// # Errors
    ///
    /// See [`Cluster::wait_until_consuming`].
    pub async fn wait_until_caught_up_for(&self, timeout: Duration, group: &str) -> Result<(), Error> {
        let result = self.server().wait_until_caught_up_with_warning(group, timeout).await;
        if let Some(warning) = result.map_err(|error| wait_error(error, timeout))? {
            eprintln!("klamm: warning: {warning}");
        }
        Ok(())
    }
}

impl blocking::Cluster {
    /// Blocks until a topic has at least `count` committed records, and returns all of them.
    ///
    /// # Errors
    ///
    /// See [`Cluster::wait_for_records`].
    pub fn wait_for_records(&self, topic: &str, count: usize) -> Result<Vec<LogRecord>, Error> {
        self.wait_for_records_for(DEFAULT_TIMEOUT, topic, count)
    }

    /// Like [`Self::wait_for_records`], with a custom timeout.
    ///
    /// # Errors
    ///
    /// See [`Cluster::wait_for_records`].
    pub fn wait_for_records_for(
        &self,
        timeout: Duration,
        topic: &str,
        count: usize,
    ) -> Result<Vec<LogRecord>, Error> {
        block_on(Cluster::wait_for_records_for(self, timeout, topic, count))
    }

    /// Blocks until a group will receive the next record of every partition of a topic.
    ///
    /// # Errors
    ///
    /// See [`Cluster::wait_until_consuming`].
    pub fn wait_until_consuming(&self, group: &str, topic: &str) -> Result<(), Error> {
        self.wait_until_consuming_for(DEFAULT_TIMEOUT, group, topic)
    }

    /// Like [`Self::wait_until_consuming`], with a custom timeout.
    ///
    /// # Errors
    ///
    /// See [`Cluster::wait_until_consuming`].
    pub fn wait_until_consuming_for(&self, timeout: Duration, group: &str, topic: &str) -> Result<(), Error> {
        block_on(Cluster::wait_until_consuming_for(self, timeout, group, topic))
    }

    /// Blocks until a group's committed offsets have passed every committed record.
    ///
    /// # Errors
    ///
    /// See [`Cluster::wait_until_caught_up`].
    pub fn wait_until_caught_up(&self, group: &str) -> Result<(), Error> {
        self.wait_until_caught_up_for(DEFAULT_TIMEOUT, group)
    }

    /// Like [`Self::wait_until_caught_up`], with a custom timeout.
    ///
    /// # Errors
    ///
    /// See [`Cluster::wait_until_caught_up`].
    pub fn wait_until_caught_up_for(&self, timeout: Duration, group: &str) -> Result<(), Error> {
        block_on(Cluster::wait_until_caught_up_for(self, timeout, group))
    }
}

fn wait_error(error: WaitError, timeout: Duration) -> Error {
    match error {
        WaitError::Timeout(state) => Error::Timeout { after: timeout, state },
        WaitError::UnsupportedGroup(message) => FaultError::Senseless(message).into(),
        WaitError::Stopped(reason) => NodeError::Dead(reason).into(),
    }
}
