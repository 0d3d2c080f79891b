//! What happens at the start and at the end of a test on a shared cluster.

use std::sync::atomic::Ordering;

use klamm_server::{TestId, block_on};
use klamm_test_support::api::DEFAULT_TIMEOUT;
use klamm_world::World;

use crate::cluster::Cluster;

klamm_test_support::lifecycle_methods!();

impl Cluster {
    fn start_test(&self) {
        let handle = self.handle();
        handle.reporter.start_test();
        handle.first_fault.store(handle.inspect(World::next_fault_id).0, Ordering::Relaxed);
        handle.server.begin_test(TestId(handle.tests.fetch_add(1, Ordering::Relaxed)));
    }

    /// Makes this test's findings and its waits for records include all earlier tests on a
    /// [shared cluster](Cluster::for_test).
    pub fn include_earlier_tests(&self) {
        self.server().include_earlier_tests();
    }

    /// Reports on the test and restores the cluster. Returns the reasons to fail the test.
    fn end_test(&self) -> Vec<String> {
        let handle = self.handle();
        let mut failures = Vec::from_iter(handle.report_outcome());
        // The faults of a test that panicked were not checked, and must not count for the next.
        handle.end_faults();
        let restored = block_on(handle.server.end_test(DEFAULT_TIMEOUT));
        if let Err(error) = restored {
            failures.push(format!("cannot restore the shared cluster: {error}"));
        }
        failures
    }
}
