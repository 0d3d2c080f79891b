//! What happens at the start and at the end of a test on a shared cluster.

use klamm_server::block_on;
use klamm_test_support::api::DEFAULT_TIMEOUT;

use crate::cluster::Cluster;

klamm_test_support::lifecycle_methods!();

impl Cluster {
    fn start_test(&self) {
        self.handle().reporter.start_test();
        self.clear_findings();
    }

    /// Reports on the test and restores the cluster. Returns the reasons to fail the test.
    fn end_test(&self) -> Vec<String> {
        let handle = self.handle();
        let mut failures = Vec::from_iter(handle.report_outcome());
        // The faults of a test that panicked were not checked, and must not count for the next.
        handle.end_faults();
        let restored = block_on(handle.server.restore(DEFAULT_TIMEOUT));
        if let Err(error) = restored {
            failures.push(format!("cannot restore the shared cluster: {error}"));
        }
        failures
    }
}
