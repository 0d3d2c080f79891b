//! What happens at the start and at the end of a test on a shared cluster.

use crate::cluster::Cluster;
use crate::reset::restore;

klamm_test_support::lifecycle_methods!();

impl Cluster {
    fn start_test(&self) {
        self.handle().reporter.start_test();
        // A proxy has no findings. If the process has exited, the test's first call reports that.
        let _ = self.handle().api.post("/v1/findings/clear");
    }

    /// Reports on the test and restores the cluster. Returns the reasons to fail the test.
    fn end_test(&self) -> Vec<String> {
        let handle = self.handle();
        let mut failures = Vec::from_iter(handle.report_outcome());
        let restored = restore(&handle.api).and_then(|()| handle.start_next_test(Ok(())));
        handle.api.process.print_new_log();
        if let Err(error) = restored {
            failures.push(format!("cannot restore the shared cluster: {error}"));
        }
        failures
    }
}
