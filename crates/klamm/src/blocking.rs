//! The blocking API, for plain `#[test]` functions and synchronous clients.
//!
//! ```
//! # fn main() -> Result<(), klamm::Error> {
//! let cluster = klamm::Cluster::builder().start_blocking()?;
//! cluster.create_topic("orders", 6, 3)?;
//! // Connect any Kafka client to `cluster.bootstrap_servers()`.
//! cluster.broker(1)?.stop()?;
//! cluster.wait_until(|world| world.partition("orders", 0).is_some_and(|it| it.isr.len() == 2))?;
//! # Ok(())
//! # }
//! ```

use crate::security::Acl;

klamm_test_support::blocking_types!();

impl Cluster {
    blocking_methods! { Cluster:
        pub fn rolling_restart() -> ();
        pub fn recreate_topic(topic: &str) -> ();
        pub fn create_acl(acl: &Acl) -> ();
        pub fn delete_acl(acl: &Acl) -> ();
    }

    /// Ends the recording, if there is one, and completes its file. The cluster keeps running.
    pub fn end_recording(&self) {
        klamm_server::block_on(self.inner.end_recording());
    }

    /// Shuts down every broker gracefully, for a test that starts again from the data directory.
    /// Any other test only needs to drop the cluster.
    pub fn stop(self) {
        klamm_server::block_on(self.inner.stop());
    }
}

/// These methods require the `scenarios` feature.
#[cfg(feature = "scenarios")]
impl Cluster {
    blocking_methods! { Cluster:
        pub fn run(steps: &str) -> ();
        pub fn expect(expectations: &str) -> ();
        pub fn expect_within(within: Duration, expectations: &str) -> ();
        pub fn play_scenario() -> ();
    }
}
