//! Failover of a partition to another replica.

use crate::api::Api;
use crate::cluster::Cluster;
use crate::inspect::partition_path;
use crate::{Error, ErrorKind, NodeId};

/// # Failover
impl Cluster {
    /// Crashes a partition's leader and makes the controller fence it immediately. Returns the new
    /// leader once that broker has applied the change.
    ///
    /// This does not advance the clock, so the sessions of the test's consumers do not expire. The
    /// crashed broker loses all its leaderships, and stays down until it is restarted.
    ///
    /// # Errors
    ///
    /// Returns [`ErrorKind::NotFound`] if the partition does not exist.
    /// Returns an error, without crashing a broker, if there is no active controller, the partition
    /// has no leader or no running replica can take over. Also returns an error if no replica has
    /// taken over after 30 seconds.
    #[track_caller]
    pub fn fail_over(
        &self,
        topic: &str,
        partition: i32,
    ) -> impl Future<Output = Result<NodeId, Error>> + use<> {
        let topic = topic.to_owned();
        self.handle().api.spawn(move |api| fail_over(api, &topic, partition))
    }
}

fn fail_over(api: &Api, topic: &str, partition: i32) -> Result<NodeId, Error> {
    let response = api.post(&format!("{}/fail-over", partition_path(topic, partition)));
    let status = crate::status::partition(&response?);
    let lost = || {
        Error::new(
            ErrorKind::ExpectationFailed,
            format!("{topic}-{partition} lost its new leader right after the failover"),
        )
    };
    status.leader.ok_or_else(|| api.record_error(lost()))
}
