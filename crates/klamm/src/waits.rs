//! Waits for records, consumer groups, leaders and any other condition.

use std::time::Duration;

use klamm_common::NodeId;
use klamm_diagnosis::explain::describe_wait;
use klamm_server::{NodeError, RecordWait, WaitError};
use klamm_world::{LogRecord, World};

use crate::cluster::Cluster;
use crate::error::{invalid_input, timeout_error};
use crate::{BrokerId, Error, state};

klamm_test_support::wait_methods!();

/// # Waits with a custom timeout
impl Cluster {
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
        let wait = RecordWait { topic, count, has_condition: false, timeout, describe: describe_wait };
        let wait = self.server().wait_for_records(wait, |_| true);
        self.run_wait(format!("wait_for_records({topic:?}, {count})"), timeout, wait).await
    }

    /// Like [`Cluster::wait_for_matching_records`], with a custom timeout.
    ///
    /// # Errors
    ///
    /// See [`Cluster::wait_for_matching_records`].
    pub async fn wait_for_matching_records_for(
        &self,
        timeout: Duration,
        topic: &str,
        count: usize,
        condition: impl FnMut(&LogRecord) -> bool,
    ) -> Result<Vec<LogRecord>, Error> {
        let wait = RecordWait { topic, count, has_condition: true, timeout, describe: describe_wait };
        let wait = self.server().wait_for_records(wait, condition);
        self.run_wait(format!("wait_for_matching_records({topic:?}, {count}, ..)"), timeout, wait).await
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
        let wait = self.server().wait_until_consuming(group, topic, timeout, describe_wait);
        self.run_wait(format!("wait_until_consuming({group:?}, {topic:?})"), timeout, wait).await
    }

    /// Like [`Cluster::wait_until_caught_up`], with a custom timeout.
    ///
    /// # Errors
    ///
    /// See [`Cluster::wait_until_consuming`].
    pub async fn wait_until_caught_up_for(&self, timeout: Duration, group: &str) -> Result<(), Error> {
        let wait = self.server().wait_until_caught_up(group, timeout, describe_wait);
        self.run_wait(format!("wait_until_caught_up({group:?})"), timeout, wait).await
    }

    /// Like [`Cluster::wait_until`], with a custom timeout. The condition is evaluated immediately,
    /// after every change to the cluster, and at least every 10 ms.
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
    /// Returns [`Error::Timeout`] if the timeout expires.
    pub async fn wait_until_for(
        &self,
        timeout: Duration,
        mut condition: impl FnMut(&state::World) -> bool,
    ) -> Result<(), Error> {
        let wait = async {
            let view = self.view();
            let result = self.handle().wait_for(timeout, |_| condition(&view).then_some(())).await;
            result.ok_or_else(|| {
                let state = self.handle().inspect(klamm_server::summarize_state);
                let actual = format!("it is false, and the cluster's state is:\n{state}");
                timeout_error("the condition of wait_until to hold", timeout, actual)
            })
        };
        self.handle().monitor().wait("wait_until(..)", wait).await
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
                let mut status = self.handle().inspect(World::status);
                status.partitions.retain(|it, _| *it.topic == *topic && it.partition == partition);
                status.groups.clear();
                let actual = format!("{topic}-{partition} has no leader other than {old}\n{status}");
                timeout_error("a new leader", timeout, actual)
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

pub(crate) fn wait_error(error: WaitError, timeout: Duration) -> Error {
    match error {
        WaitError::Timeout(state) => Error::Timeout { after: timeout, state },
        WaitError::UnsupportedGroup(message) => invalid_input(message),
        WaitError::Stopped(reason) => NodeError::Dead(reason).into(),
    }
}
