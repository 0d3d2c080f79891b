//! The blocking API, for plain `#[test]` functions and synchronous clients.

klamm_test_support::blocking_types!();

impl Cluster {
    blocking_methods! { Cluster:
        pub fn run(steps: &str) -> ();
        pub fn expect(expectations: &str) -> ();
        pub fn expect_within(within: Duration, expectations: &str) -> ();
        pub fn play_scenario() -> ();
    }

    /// Stops the cluster. This is the same as dropping it.
    pub fn stop(self) {
        drop(self);
    }
}
