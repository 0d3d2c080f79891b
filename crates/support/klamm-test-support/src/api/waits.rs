//! The waits with the default timeout.

use std::time::Duration;

/// The timeout of a wait, unless the test chooses another.
pub const DEFAULT_TIMEOUT: Duration = Duration::from_secs(30);

/// Defines each wait in terms of the calling crate's method with the suffix `_for`.
#[macro_export]
#[expect(clippy::crate_in_macro_def, reason = "it extends the types of the calling crate")]
macro_rules! wait_methods {
    () => {
        /// # Waits
        ///
        /// The limit of a wait, and of any other call, is in virtual time in a test with
        /// `virtual_time`, and in real time otherwise. A wait ends early if a service fails.
        impl Cluster {
            /// Waits until a topic has at least `count` records that a `read_committed` consumer
            /// would read. Returns the records of all partitions, sorted by partition and offset.
            ///
            /// The topic does not have to exist yet. The wait continues while a partition has no
            /// leader, so that the result is complete. On a [shared cluster](Cluster::for_test), it
            /// omits the records of earlier tests.
            ///
            /// # Errors
            ///
            /// Returns [`Error::Timeout`], with what blocks the wait, after 30 seconds.
            pub async fn wait_for_records(&self, topic: &str, count: usize) -> Result<Vec<LogRecord>, Error> {
                self.wait_for_records_for($crate::api::DEFAULT_TIMEOUT, topic, count).await
            }

            /// Like [`Cluster::wait_for_records`], but counts and returns only the records for
            /// which `condition` returns `true`. It is called once for each record.
            ///
            /// # Errors
            ///
            /// Returns [`Error::Timeout`], with the records that arrived instead, after 30 seconds.
            pub async fn wait_for_matching_records(
                &self,
                topic: &str,
                count: usize,
                condition: impl FnMut(&LogRecord) -> bool,
            ) -> Result<Vec<LogRecord>, Error> {
                self.wait_for_matching_records_for($crate::api::DEFAULT_TIMEOUT, topic, count, condition)
                    .await
            }

            /// Waits until a group will receive the next record of every partition of a topic, even
            /// with `auto.offset.reset=latest`. The group and the topic do not have to exist yet.
            ///
            /// The group must be stable, and each partition's owner must have fetched it. If klamm
            /// cannot distinguish the owner's fetches from those of another consumer, the wait
            /// times out. In that case, give each consumer its own `client.id`.
            ///
            /// # Errors
            ///
            /// Returns [`Error::Timeout`], with what blocks the wait, after 30 seconds.
            /// Returns an error for a share or streams group.
            pub async fn wait_until_consuming(&self, group: &str, topic: &str) -> Result<(), Error> {
                self.wait_until_consuming_for($crate::api::DEFAULT_TIMEOUT, group, topic).await
            }

            /// Waits until a group's committed offsets have passed every record that a
            /// `read_committed` consumer would read. Transaction markers and aborted records may
            /// follow them.
            ///
            /// This covers the partitions that the group subscribes to, is assigned, or has offsets
            /// for. A partition with records and no committed offset is not caught up, and neither
            /// is a group that does not exist yet.
            ///
            /// A record that was acknowledged with `acks=1` can still be above the high watermark.
            /// This waits until such records are replicated, and the group has committed them too.
            ///
            /// # Errors
            ///
            /// See [`Cluster::wait_until_consuming`].
            pub async fn wait_until_caught_up(&self, group: &str) -> Result<(), Error> {
                self.wait_until_caught_up_for($crate::api::DEFAULT_TIMEOUT, group).await
            }

            /// Waits until `condition` returns `true`. [`Cluster::wait_until_for`] states when it
            /// is evaluated.
            ///
            /// # Errors
            ///
            /// Returns [`Error::Timeout`] after 30 seconds.
            pub async fn wait_until(
                &self,
                condition: impl FnMut(&crate::state::World) -> bool,
            ) -> Result<(), Error> {
                self.wait_until_for($crate::api::DEFAULT_TIMEOUT, condition).await
            }

            /// Waits until a broker other than `old` is the partition's leader and has applied the
            /// leader change. Returns the new leader.
            ///
            /// After a crash, the election happens only when the session of `old` expires
            /// (`broker.session.timeout.ms`). [`Cluster::fail_over`] avoids that wait.
            ///
            /// # Errors
            ///
            /// Returns [`Error::Timeout`] after 30 seconds.
            /// Returns [`ErrorKind::NotFound`](crate::ErrorKind::NotFound) if the partition or
            /// `old` does not exist.
            pub async fn wait_for_new_leader(
                &self,
                topic: &str,
                partition: i32,
                old: impl Into<BrokerId>,
            ) -> Result<NodeId, Error> {
                self.wait_for_new_leader_for($crate::api::DEFAULT_TIMEOUT, topic, partition, old).await
            }
        }
    };
}
