//! What happens at the start and at the end of a test on a shared cluster.

use klamm_test_support::api::DEFAULT_TIMEOUT;

use crate::cluster::Cluster;
use crate::json::{Json as _, object};
use crate::process::lock;

klamm_test_support::lifecycle_methods!();

impl Cluster {
    fn start_test(&self) {
        let handle = self.handle();
        handle.reporter.start_test();
        let name = std::thread::current().name().unwrap_or_default().to_owned();
        // If the process has exited, the test's first call reports that.
        let test = handle.api.post_object("/v1/tests", object([("name", name.into())]), DEFAULT_TIMEOUT);
        *lock(&handle.test) = test.ok().and_then(|test| test.at("id").number());
        let _ = handle.start_next_test(Ok(()));
    }

    /// Makes this test's findings and its waits for records include all earlier tests on a
    /// [shared cluster](Cluster::for_test).
    ///
    /// # Panics
    ///
    /// Panics if the cluster is no longer running, or is behind a proxy.
    #[track_caller]
    pub fn include_earlier_tests(&self) {
        if let Err(error) = self.handle().api.post("/v1/tests/include-earlier") {
            panic!("{error}");
        }
    }

    /// Reports on the test and restores the cluster. Returns the reasons to fail the test.
    fn end_test(&self) -> Vec<String> {
        let handle = self.handle();
        let mut failures = Vec::from_iter(handle.report_outcome());
        *lock(&handle.api.paused_at_zero_scale) = None;
        let test = lock(&handle.test).take();
        let ended = test.map(|test| handle.api.post(&format!("/v1/tests/{test}/end"))).transpose();
        let restored = ended.and_then(|_| handle.start_next_test(Ok(())));
        handle.api.process.print_new_log();
        if let Err(error) = restored {
            failures.push(format!("cannot restore the shared cluster: {error}"));
        }
        failures
    }
}
