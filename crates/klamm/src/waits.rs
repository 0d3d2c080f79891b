//! Waits for records, consumer groups, leaders and any other condition.

use std::time::Duration;

use klamm_common::NodeId;
use klamm_server::{NodeError, WaitError};
use klamm_world::{FaultError, LogRecord, World};

use crate::block_on;
use crate::blocking;
use crate::cluster::{BrokerId, Cluster, DEFAULT_TIMEOUT};
use crate::error::Error;

/// # Waits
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
    /// Returns [`Error::Timeout`], with what blocks the wait, after 30 seconds.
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
        let wait = self.server().wait_for_records(topic, count, timeout);
        self.run_wait(format!("wait_for_records({topic:?}, {count})"), timeout, wait).await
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
        let wait = self.server().wait_until_consuming(group, topic, timeout);
        self.run_wait(format!("wait_until_consuming({group:?}, {topic:?})"), timeout, wait).await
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
        let wait = self.server().wait_until_caught_up(group, timeout);
        self.run_wait(format!("wait_until_caught_up({group:?})"), timeout, wait).await
    }

    /// Waits until `condition` returns `true`. It is evaluated immediately, after every change to
    /// the cluster, and at least every 10 ms.
    ///
    /// The condition may read the cluster in any way, for example with `|_| fault.fired() == 1`.
    /// The cluster is locked meanwhile, so it should not wait for a client.
    ///
    /// # Panics
    ///
    /// Panics if the condition changes the cluster, waits for it or requests its findings.
    ///
    /// # Errors
    ///
    /// Returns [`Error::Timeout`] after 30 seconds.
    pub async fn wait_until(&self, condition: impl FnMut(&World) -> bool) -> Result<(), Error> {
        self.wait_until_for(DEFAULT_TIMEOUT, condition).await
    }

    /// Like [`Cluster::wait_until`], with a custom timeout.
    ///
    /// # Errors
    ///
    /// Returns [`Error::Timeout`] if the timeout expires.
    pub async fn wait_until_for(
        &self,
        timeout: Duration,
        mut condition: impl FnMut(&World) -> bool,
    ) -> Result<(), Error> {
        let wait = async {
            let result = self.handle().wait_for(timeout, |world| condition(world).then_some(())).await;
            result.ok_or_else(|| {
                let state = self.inspect(klamm_server::summarize_state);
                let actual = format!("it is false, and the cluster's state is:\n{state}");
                Error::timeout("the condition of wait_until to hold", timeout, actual)
            })
        };
        self.handle().monitor().wait("wait_until(..)", wait).await
    }

    /// Waits until a broker other than `old` is the partition's leader and has applied the leader
    /// change. Returns the new leader.
    ///
    /// After a crash, the election happens only when the session of `old` expires
    /// (`broker.session.timeout.ms`). [`Cluster::fail_over`] avoids that wait.
    ///
    /// # Errors
    ///
    /// Returns [`Error::Timeout`], with the partition's state, after 30 seconds.
    /// Returns [`Error::NoPartition`] or [`Error::NoBroker`] if the partition or `old` does not
    /// exist.
    pub async fn wait_for_new_leader(
        &self,
        topic: &str,
        partition: i32,
        old: impl Into<BrokerId>,
    ) -> Result<NodeId, Error> {
        self.wait_for_new_leader_for(DEFAULT_TIMEOUT, topic, partition, old).await
    }

    /// Like [`Cluster::wait_for_new_leader`], with a custom timeout.
    ///
    /// # Errors
    ///
    /// See [`Cluster::wait_for_new_leader`].
    pub async fn wait_for_new_leader_for(
        &self,
        timeout: Duration,
        topic: &str,
        partition: i32,
        old: impl Into<BrokerId>,
    ) -> Result<NodeId, Error> {
        let old = NodeId(self.broker(old)?.id());
        self.partition(topic, partition)?;
        let new_leader = |world: &World| world.partition(topic, partition)?.new_leader(old);
        let wait = async {
            self.handle().wait_for(timeout, new_leader).await.ok_or_else(|| {
                let mut status = self.inspect(World::status);
                status.partitions.retain(|it, _| *it.topic == *topic && it.partition == partition);
                status.groups.clear();
                let actual = format!("{topic}-{partition} has no leader other than {old}\n{status}");
                Error::timeout("a new leader", timeout, actual)
            })
        };
        self.handle()
            .monitor()
            .wait(format!("wait_for_new_leader({topic:?}, {partition}, {old})"), wait)
            .await
    }

    /// Runs one of the server's waits.
    async fn run_wait<T>(
        &self,
        name: String,
        timeout: Duration,
        wait: impl Future<Output = Result<T, WaitError>>,
    ) -> Result<T, Error> {
        self.handle()
            .monitor()
            .wait(name, async { wait.await.map_err(|error| wait_error(error, timeout)) })
            .await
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

pub(crate) fn wait_error(error: WaitError, timeout: Duration) -> Error {
    match error {
        WaitError::Timeout(state) => Error::Timeout { after: timeout, state },
        WaitError::UnsupportedGroup(message) => FaultError::Senseless(message).into(),
        WaitError::Stopped(reason) => NodeError::Dead(reason).into(),
    }
}
