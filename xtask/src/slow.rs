//! The tests that take too long for every run. `cargo xtask test --slow` and
//! `cargo xtask release --check` run them.

/// Filters for the names of the slow tests. These start Apache Kafka, or run several of its JVMs.
pub(crate) const SLOW_TESTS: &[&str] = &[
    "admin_tools::replicas_move_between_log_directories_on_disk",
    "admin_tools::tools_work_against_apache_kafka",
    "apache_kafka::",
    "consumers_and_transactions_use_supported_api_versions",
    "doctor::kafka::",
    "failover_with_held_fetches_passes_on_kafka",
    "incorrect_expectation_fails",
    "mirror_maker::",
    "proxy::real::",
];

/// The tests to run.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Selection {
    AllButSlow,
    OnlySlow,
}

impl Selection {
    /// Returns the arguments for a test binary.
    pub(crate) fn arguments(self) -> Vec<&'static str> {
        match self {
            Self::AllButSlow => SLOW_TESTS.iter().flat_map(|filter| ["--skip", filter]).collect(),
            Self::OnlySlow => SLOW_TESTS.to_vec(),
        }
    }
}
