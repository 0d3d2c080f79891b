//! The directory through which an exploration communicates with the clusters of one run.
//!
//! Files work for clusters in any process, including those that a test starts and kills itself.

use std::time::Duration;

/// The environment variable with the directory's path. Every cluster that starts with it is
/// explored.
pub const VARIABLE: &str = "KLAMM_EXPLORE_DIR";
/// The file with the token of the [`Plan`](crate::plan::Plan). It is empty without faults.
pub const PLAN: &str = "plan";
/// The file with the run's [`Traffic`](crate::plan::Traffic), if it has one.
pub const TRAFFIC: &str = "traffic";
/// The file with the scenario that builds the run's cluster, in the format of the runner.
pub const SCENARIO: &str = "scenario";
/// The file with the indexes of that scenario's records that a run without faults feeds, separated
/// by spaces.
pub const SCENARIO_RECORDS: &str = "scenario-records";
/// The file with a clause that states why a fault could not be carried out after it had fired. The
/// run then has no result.
pub const INAPPLICABLE: &str = "inapplicable";
/// A file whose existence keeps the clusters from getting more brokers and replicas.
pub const AS_CONFIGURED: &str = "as-configured";
/// The file with the ports for the brokers of the first cluster, separated by spaces. It exists
/// only if the test has read the addresses of an earlier run.
pub const PORTS: &str = "ports";
/// The file with a line for each service: the number of times that it has been started, and then a
/// space and its name if it has one. It exists only if there is a service.
pub const SERVICE_STARTS: &str = "service-starts";
/// The listener that only the first service connects to.
pub const SERVICE_LISTENER: &str = "SERVICE";
/// A file whose existence makes every connection the service's, except those of [`TEST_LISTENER`].
pub const SERVICE_ON_MAIN_LISTENER: &str = "service-on-main-listener";
/// The listener that only the test connects to, if the service uses the main one.
pub const TEST_LISTENER: &str = "TEST";
/// The file with the duration of a lasting fault, and the times that the service needs to start and
/// to handle its records. They are in milliseconds, and separated by spaces.
pub const DURATIONS: &str = "durations";
/// The duration of a lasting fault, unless a run has another.
pub const DEFAULT_FAULT_DURATION: Duration = Duration::from_secs(15);

/// Returns the file name of a cluster's [`Journal`](crate::plan::Journal). Clusters are numbered
/// from 0.
pub fn journal(cluster: usize) -> String {
    format!("cluster-{cluster}.journal")
}

/// Returns the file name of a cluster's recording.
pub fn recording(cluster: usize) -> String {
    format!("cluster-{cluster}.klamm")
}

/// Returns the name of the listener that only one service connects to. Services are numbered from
/// 0.
pub fn service_listener(service: usize) -> String {
    match service {
        0 => SERVICE_LISTENER.to_owned(),
        _ => format!("{SERVICE_LISTENER}{}", service + 1),
    }
}
