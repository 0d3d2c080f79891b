//! Waits for records and consumer groups. Their timeouts are in real time.

use std::time::Duration;

use klamm_sorted::DynSort as _;
use klamm_world::{LogRecord, World};
use tokio::sync::watch;

use super::Server;
use crate::runtime::block_on;
use crate::wait::{self, Cursor, DescribeWait, Page, RecordWait, WaitError};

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

    /// Waits until enough of the records that a `read_committed` consumer would read meet a
    /// condition. Returns all of those, sorted by partition and offset.
    ///
    /// # Errors
    ///
    /// Returns an error after the timeout, or if the cluster stops.
    pub async fn wait_for_records(
        &self,
        wait: RecordWait<'_>,
        mut condition: impl FnMut(&LogRecord) -> bool,
    ) -> Result<Vec<LogRecord>, WaitError> {
        let (mut matches, mut cursor) = (Vec::new(), Cursor::start());
        loop {
            let page = self.poll_records(wait, matches.len(), &mut cursor).await?;
            matches.extend(page.records.into_iter().filter(&mut condition));
            if page.is_complete && matches.len() >= wait.count {
                matches.dyn_sort_by_key(|record| (record.partition, record.offset));
                return Ok(matches);
            }
        }
    }

    /// Waits for the next page of a wait that has `matched` this many records so far.
    ///
    /// # Errors
    ///
    /// See [`Server::wait_for_records`].
    pub async fn poll_records(
        &self,
        wait: RecordWait<'_>,
        matched: usize,
        cursor: &mut Cursor,
    ) -> Result<Page, WaitError> {
        wait::poll_records((self, &self.core.driver), wait, matched, cursor).await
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
        describe: DescribeWait,
    ) -> Result<(), WaitError> {
        wait::until_consuming(&self.core.driver, group, topic, timeout, describe).await
    }

    /// Waits until a group's committed offsets have passed every record that a `read_committed`
    /// consumer would read from the group's partitions, including the records that were
    /// acknowledged before the call and are not replicated yet.
    ///
    /// # Errors
    ///
    /// See [`Server::wait_until_consuming`].
    pub async fn wait_until_caught_up(
        &self,
        group: &str,
        timeout: Duration,
        describe: DescribeWait,
    ) -> Result<(), WaitError> {
        wait::until_caught_up(&self.core.driver, group, timeout, describe).await
    }

    /// Calls `read` once the high watermarks of the `partitions` have passed the records that were
    /// acknowledged before the call. Inside the closure of [`Server::inspect`], it does not wait.
    ///
    /// # Errors
    ///
    /// Returns an error after `timeout`, or if the cluster stops meanwhile.
    pub async fn read_replicated<T>(
        &self,
        topic: &str,
        partitions: &[i32],
        timeout: Duration,
        describe: DescribeWait,
        read: impl Fn(&World) -> T,
    ) -> Result<T, WaitError> {
        wait::read_replicated(&self.core.driver, topic, partitions, timeout, describe, read).await
    }
}
