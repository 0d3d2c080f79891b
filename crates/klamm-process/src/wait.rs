//! Waiting for conditions. The waits use real time, so that the test's clients can make progress.

use std::time::{Duration, Instant};

use crate::api::Api;
use crate::cluster::Cluster;
use crate::error::Error;
use crate::ids::{BrokerId, NodeId};
use crate::spawn_blocking::spawn_blocking;
use crate::status::World;

/// The timeout of [`Cluster::wait_until`].
pub(crate) const DEFAULT_TIMEOUT: Duration = Duration::from_secs(30);
/// The interval at which a condition is polled.
const POLL_INTERVAL: Duration = Duration::from_millis(5);

impl Cluster {
    /// Waits until `condition` returns `true` for a snapshot of the cluster. The condition is
    /// polled in real time, so that the test's clients can make progress.
    ///
    /// # Errors
    ///
    /// Returns [`Error::Timeout`] after 30 seconds of real time.
    pub async fn wait_until(&self, condition: impl FnMut(&World) -> bool) -> Result<(), Error> {
        self.wait_until_for(DEFAULT_TIMEOUT, condition).await
    }

    /// Like [`Cluster::wait_until`], with a custom timeout in real time.
    ///
    /// # Errors
    ///
    /// Returns [`Error::Timeout`] if the timeout expires.
    pub async fn wait_until_for(
        &self,
        timeout: Duration,
        mut condition: impl FnMut(&World) -> bool,
    ) -> Result<(), Error> {
        self.wait_for(timeout, |world| condition(world).then_some(())).await
    }

    async fn wait_for<T>(
        &self,
        timeout: Duration,
        mut check: impl FnMut(&World) -> Option<T>,
    ) -> Result<T, Error> {
        let until = Deadline::after(timeout);
        let mut pause = Duration::ZERO;
        loop {
            let api = self.handle().api.clone();
            let next = move || {
                std::thread::sleep(pause);
                api.world()
            };
            let world = spawn_blocking(next).await?;
            if let Some(result) = until.outcome(&self.handle().api, &world, check(&world)) {
                return result;
            }
            pause = POLL_INTERVAL;
        }
    }

    /// Waits until a broker other than `old` is the partition's leader and has applied the leader
    /// change. Returns the new leader.
    ///
    /// After a crash, the election happens only when the session of `old` expires
    /// (`broker.session.timeout.ms`). [`Cluster::fail_over`] avoids that wait.
    ///
    /// # Errors
    ///
    /// Returns [`Error::Timeout`] after 30 seconds of real time. Returns [`Error::NoPartition`] or
    /// [`Error::NoBroker`] if the partition or `old` does not exist.
    pub async fn wait_for_new_leader(
        &self,
        topic: &str,
        partition: i32,
        old: impl Into<BrokerId>,
    ) -> Result<NodeId, Error> {
        self.wait_for_new_leader_for(DEFAULT_TIMEOUT, topic, partition, old).await
    }

    /// Like [`Cluster::wait_for_new_leader`], with a custom timeout in real time.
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
        let old = self.validate_broker_and_partition(topic, partition, old)?;
        self.wait_for(timeout, |world| new_leader(world, topic, partition, old)).await
    }

    /// Checks that the broker and the partition exist, and returns the broker's id.
    pub(crate) fn validate_broker_and_partition(
        &self,
        topic: &str,
        partition: i32,
        broker: impl Into<BrokerId>,
    ) -> Result<NodeId, Error> {
        let broker = NodeId(self.broker(broker)?.id);
        self.partition(topic, partition).map(|_| broker)
    }
}

/// Returns the partition's leader if it is not `old` and has applied the leader change.
pub(crate) fn new_leader(world: &World, topic: &str, partition: i32, old: NodeId) -> Option<NodeId> {
    let status = world.partition(topic, partition)?;
    let leader = status.leader.filter(|leader| *leader != old)?;
    (status.logs.get(&leader)?.leader_epoch == status.leader_epoch).then_some(leader)
}

/// The blocking counterpart of [`Cluster::wait_until_for`].
pub(crate) fn wait_for<T>(
    api: &Api,
    timeout: Duration,
    mut check: impl FnMut(&World) -> Option<T>,
) -> Result<T, Error> {
    let until = Deadline::after(timeout);
    loop {
        let world = api.world()?;
        if let Some(result) = until.outcome(api, &world, check(&world)) {
            return result;
        }
        std::thread::sleep(POLL_INTERVAL);
    }
}

/// The deadline of a wait.
struct Deadline {
    after: Duration,
    end: Instant,
}

impl Deadline {
    fn after(after: Duration) -> Self {
        Self { after, end: Instant::now() + after }
    }

    /// Returns the result of the wait, or `None` if it should continue.
    fn outcome<T>(&self, api: &Api, world: &World, found: Option<T>) -> Option<Result<T, Error>> {
        let timeout_error =
            || api.record_error(Error::Timeout { after: self.after, state: world.to_string() });
        found.map(Ok).or_else(|| (Instant::now() >= self.end).then(|| Err(timeout_error())))
    }
}
