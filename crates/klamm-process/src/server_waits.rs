//! Waits for records and consumer groups, which the server carries out.

use std::time::Duration;

use tinyjson::JsonValue;

use crate::api::path_segment;
use crate::blocking;
use crate::cluster::Cluster;
use crate::error::Error;
use crate::json::Json as _;
use crate::status::StoredRecord;
use crate::wait::DEFAULT_TIMEOUT;

/// # Waits for records and groups
///
/// The limit of a wait, and of any other call, is in virtual time in a test with `virtual_time`,
/// and in real time otherwise. A wait ends early if a service fails.
impl Cluster {
    /// Waits until a topic has at least `count` records that a `read_committed` consumer would
    /// read. Returns the records of all partitions, sorted by partition and offset.
    ///
    /// The topic does not have to exist yet. The wait continues while a partition has no leader,
    /// so that the result is complete.
    ///
    /// # Errors
    ///
    /// Returns [`Error::Timeout`], with what blocks the wait, after 30 seconds.
    pub async fn wait_for_records(&self, topic: &str, count: usize) -> Result<Vec<StoredRecord>, Error> {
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
    ) -> Result<Vec<StoredRecord>, Error> {
        self.send_wait(records_wait(topic, count), timeout).await.map(|response| read_records(&response))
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
    /// Returns [`Error::Timeout`], with what blocks the wait, after 30 seconds.
    /// Returns [`Error::Refused`] for a share or streams group.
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
        self.send_wait(consuming_wait(group, topic), timeout).await.map(drop)
    }

    /// Waits until a group's committed offsets have passed every record that a `read_committed`
    /// consumer would read. Transaction markers and aborted records may follow them.
    ///
    /// This covers the partitions that the group subscribes to, is assigned, or has offsets for. A
    /// partition with records and no committed offset is not caught up, and neither is a group
    /// that does not exist yet.
    ///
    /// A record that was acknowledged with `acks=1` can still be above the high watermark. This
    /// waits until such records are replicated, and the group has committed them too.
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
        self.send_wait(caught_up_wait(group), timeout).await.map(drop)
    }

    async fn send_wait(&self, wait: Wait, timeout: Duration) -> Result<JsonValue, Error> {
        self.handle().reporter.track_current_test();
        self.handle().api.wait(wait.name, wait.path, timeout).await
    }

    fn send_wait_blocking(&self, wait: Wait, timeout: Duration) -> Result<JsonValue, Error> {
        self.handle().reporter.track_current_test();
        self.handle().api.wait_blocking(wait.name, &wait.path, timeout)
    }
}

impl blocking::Cluster {
    /// Blocks until a topic has at least `count` committed records, and returns all of them.
    ///
    /// # Errors
    ///
    /// See [`Cluster::wait_for_records`].
    pub fn wait_for_records(&self, topic: &str, count: usize) -> Result<Vec<StoredRecord>, Error> {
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
    ) -> Result<Vec<StoredRecord>, Error> {
        self.send_wait_blocking(records_wait(topic, count), timeout).map(|response| read_records(&response))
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
        self.send_wait_blocking(consuming_wait(group, topic), timeout).map(drop)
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
        self.send_wait_blocking(caught_up_wait(group), timeout).map(drop)
    }
}

/// A wait's name in a test's timeout, and its path in the control API.
struct Wait {
    name: String,
    path: String,
}

fn records_wait(topic: &str, count: usize) -> Wait {
    Wait {
        name: format!("wait_for_records({topic:?}, {count})"),
        path: format!("/v1/topics/{}/committed-records?count={count}", path_segment(topic)),
    }
}

fn consuming_wait(group: &str, topic: &str) -> Wait {
    Wait {
        name: format!("wait_until_consuming({group:?}, {topic:?})"),
        path: format!("/v1/groups/{}/consuming?topic={}", path_segment(group), path_segment(topic)),
    }
}

fn caught_up_wait(group: &str) -> Wait {
    Wait {
        name: format!("wait_until_caught_up({group:?})"),
        path: format!("/v1/groups/{}/caught-up", path_segment(group)),
    }
}

fn read_records(response: &JsonValue) -> Vec<StoredRecord> {
    response.elements().iter().map(StoredRecord::read).collect()
}
