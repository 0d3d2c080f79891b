//! Prepares a running cluster for the next test.

use std::sync::Arc;

use klamm_server::RestoreError;
use klamm_test_support::api::DEFAULT_TIMEOUT;

use crate::Error;
use crate::cluster::Cluster;
use crate::error::timeout_error;

/// # Cleaning up
///
/// A cluster is cleaned up when it is dropped, so a test with its own cluster needs neither call.
impl Cluster {
    /// Returns the cluster to its initial state, when the next test must not see this one's data.
    /// The addresses stay the same.
    ///
    /// Only what the [`Builder`](crate::Builder) configured remains: all other topics, records,
    /// groups, transactions, ACLs, config changes and faults are discarded. Clients must be created
    /// again, because the cluster id changes, and epochs and producer ids start over.
    ///
    /// ```
    /// # #[tokio::main(flavor = "current_thread")]
    /// # async fn main() -> Result<(), klamm::Error> {
    /// let mut cluster = klamm::Cluster::builder().topic("orders", 1, 3).start().await?;
    /// cluster.create_topic("payments", 1, 3).await?;
    /// cluster.reset().await?;
    /// assert!(cluster.partition("orders", 0).is_ok());
    /// assert!(cluster.partition("payments", 0).is_err());
    /// # Ok(())
    /// # }
    /// ```
    ///
    /// # Errors
    ///
    /// Returns an error if the cluster has a data directory or is being recorded to a file,
    /// in which case it is left as it is, or if it fails to start again.
    ///
    /// # Panics
    ///
    /// Panics afterwards if a fault that [must fire](crate::Builder::faults_must_fire) never did.
    pub async fn reset(&mut self) -> Result<(), Error> {
        let unfired = self.handle().check_faults();
        let monitor = Arc::clone(self.handle().monitor());
        monitor.call("reset()", self.handle_mut().reset()).await?;
        unfired.map_or(Ok(()), |unfired| panic!("{unfired}"))
    }

    /// Heals all faults, starts all nodes and lets the clock run at normal speed. Returns once
    /// every replica is in its ISR and every partition has its preferred leader.
    ///
    /// Unlike [`Cluster::reset`], this keeps the topics, groups and connections. If the cluster has
    /// to recover, its clock is advanced, typically by a few seconds. Faults that were injected
    /// before no longer count as [unfired](crate::fault::Faults::unfired).
    ///
    /// # Errors
    ///
    /// Returns an error if a node does not start, or [`Error::Timeout`] if the cluster has
    /// not recovered after 30 seconds.
    ///
    /// # Panics
    ///
    /// Panics afterwards if a fault that [must fire](crate::Builder::faults_must_fire) never did.
    pub async fn restore(&self) -> Result<(), Error> {
        let unfired = self.handle().check_faults();
        self.call("restore()", self.server().restore(DEFAULT_TIMEOUT)).await.map_err(
            |error| match error {
                RestoreError::Node(error) => error.into(),
                timeout => timeout_error("the cluster to recover", DEFAULT_TIMEOUT, timeout),
            },
        )?;
        unfired.map_or(Ok(()), |unfired| panic!("{unfired}"))
    }
}
