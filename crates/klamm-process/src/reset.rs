//! Prepares a running cluster for the next test.

use crate::api::Api;
use crate::cluster::Cluster;
use crate::process::lock;
use crate::{Error, TopicSpec};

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
    /// # Errors
    ///
    /// Returns an error if the cluster has a data directory, is being recorded to a file
    /// or is behind a proxy.
    ///
    /// # Panics
    ///
    /// Panics afterwards if a fault that [must fire](crate::Builder::faults_must_fire) never did.
    pub async fn reset(&mut self) -> Result<(), Error> {
        let checked = self.handle().check_faults();
        self.handle().reporter.set_evidence(self.handle().api.clone());
        let topics = self.handle().created_topics.clone();
        self.handle().api.spawn(move |api| reset(api, &topics)).await?;
        self.handle().start_next_test(checked)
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
    /// Returns an error if a node does not start, or if the cluster has not recovered
    /// after 30 seconds.
    ///
    /// # Panics
    ///
    /// Panics afterwards if a fault that [must fire](crate::Builder::faults_must_fire) never did.
    pub async fn restore(&self) -> Result<(), Error> {
        let checked = self.handle().check_faults();
        self.handle().api.spawn(restore).await?;
        self.handle().start_next_test(checked)
    }
}

/// Resets the cluster, and creates the startup topics that klamm was not given as arguments.
fn reset(api: &Api, topics: &[TopicSpec]) -> Result<(), Error> {
    api.post("/v1/reset")?;
    *lock(&api.paused_at_zero_scale) = None;
    topics.iter().try_for_each(|topic| api.create_topic(topic))
}

/// Restores the cluster's faults, nodes and clock.
fn restore(api: &Api) -> Result<(), Error> {
    *lock(&api.paused_at_zero_scale) = None;
    api.post("/v1/restore").map(drop)
}
