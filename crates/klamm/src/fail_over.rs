//! Failover of a partition to another replica.

use klamm_common::NodeId;
use klamm_server::FailOverError;
use klamm_test_support::api::DEFAULT_TIMEOUT;
use klamm_world::FaultError;

use crate::Error;
use crate::cluster::Cluster;
use crate::error::timeout_error;

/// # Failover
impl Cluster {
    /// Crashes a partition's leader and makes the controller fence it immediately. Returns the new
    /// leader once that broker has applied the change.
    ///
    /// This does not advance the clock, so the sessions of the test's consumers do not expire. The
    /// crashed broker loses all its leaderships, and stays down until it is restarted.
    ///
    /// ```
    /// # #[tokio::main(flavor = "current_thread")]
    /// # async fn main() -> Result<(), klamm::Error> {
    /// let cluster = klamm::Cluster::builder().topic("orders", 1, 3).start().await?;
    /// let old = cluster.partition("orders", 0)?.leader.expect("a new topic has leaders");
    /// assert_ne!(cluster.fail_over("orders", 0).await?, old);
    /// cluster.broker(old)?.restart().await?;
    /// # Ok(())
    /// # }
    /// ```
    ///
    /// # Errors
    ///
    /// Returns [`ErrorKind::NotFound`](crate::ErrorKind::NotFound) if the partition does not exist.
    /// Returns an error, without crashing a broker, if there is no active controller, the partition
    /// has no leader or no running replica can take over. Returns [`Error::Timeout`] if no replica
    /// has taken over after 30 seconds.
    #[track_caller]
    pub fn fail_over(&self, topic: &str, partition: i32) -> impl Future<Output = Result<NodeId, Error>> {
        self.handle()
            .history
            .act_async(format!("fail over {topic}-{partition}"), self.move_leadership(topic, partition))
    }

    async fn move_leadership(&self, topic: &str, partition: i32) -> Result<NodeId, Error> {
        self.server().fail_over(topic, partition, DEFAULT_TIMEOUT).await.map_err(|error| match error {
            FailOverError::Rejected(FaultError::NoTopic { .. } | FaultError::NoPartition { .. }) => {
                self.no_partition(topic, partition)
            }
            FailOverError::Rejected(error) => error.into(),
            FailOverError::Node(error) => error.into(),
            timeout => timeout_error("a failover", DEFAULT_TIMEOUT, timeout),
        })
    }
}
