//! The running process behind a cluster, and the state kept for the test that owns it.

use std::panic::Location;
use std::sync::atomic::{AtomicBool, AtomicU32, Ordering};
use std::sync::{Arc, Mutex};

use klamm_test_support::{MAY_NOT_FIRE_HINT, Monitor, ReportMode, Reporter, TestLock, TestedCluster};
use tinyjson::JsonValue;

use crate::api::Api;
use crate::fault::FaultStatus;
use crate::json::Json as _;
use crate::process::lock;
use crate::{Error, ErrorKind, TopicSpec};

/// A fault that was injected through this crate's methods.
#[derive(Debug, Clone, Copy)]
struct InjectedFault {
    id: u32,
    /// The source location in the test.
    location: &'static Location<'static>,
    is_network_fault: bool,
    /// The id of the first fault of the same step, which the test's handle has.
    first_of_step: u32,
    may_not_fire: bool,
}

/// A running cluster and the faults that its test has injected.
#[derive(Debug)]
pub(crate) struct ClusterHandle {
    pub(crate) api: Arc<Api>,
    /// The JSON line that the process printed when it became ready.
    pub(crate) startup_info: JsonValue,
    /// The startup topics that were created through the API.
    pub(crate) created_topics: Vec<TopicSpec>,
    pub(crate) reporter: Reporter,
    pub(crate) test_lock: TestLock,
    /// The id of the test that has the shared cluster.
    pub(crate) test: Mutex<Option<i64>>,
    faults_must_fire: bool,
    injected: Mutex<Vec<InjectedFault>>,
    /// The id of the current test's first fault.
    first_fault: AtomicU32,
    /// Whether the runner of `#[klamm::test]` has ended the test.
    is_closed: AtomicBool,
}

impl ClusterHandle {
    pub(crate) fn new(
        mut api: Api,
        startup_info: JsonValue,
        created_topics: Vec<TopicSpec>,
        report_mode: ReportMode,
        faults_must_fire: bool,
    ) -> Self {
        api.has_report = report_mode == ReportMode::Html;
        let api = Arc::new(api);
        Self {
            reporter: Reporter::new(report_mode, api.clone()),
            api,
            startup_info,
            created_topics,
            test_lock: TestLock::default(),
            test: Mutex::default(),
            faults_must_fire,
            injected: Mutex::default(),
            first_fault: AtomicU32::default(),
            is_closed: AtomicBool::default(),
        }
    }

    #[cfg(feature = "services")]
    pub(crate) fn monitor(&self) -> &Arc<Monitor> {
        &self.api.monitor
    }

    /// If faults must fire and one did not, writes the report and returns the failure.
    pub(crate) fn check_faults(&self) -> Result<(), Error> {
        self.reporter.set_shared();
        self.end_session().inspect_err(|error| self.reporter.report(&error.to_string()))
    }

    /// Forgets the faults injected so far, then panics if `checked` reports an unfired one.
    pub(crate) fn start_next_test(&self, checked: Result<(), Error>) -> Result<(), Error> {
        lock(&self.injected).clear();
        let next = self.faults()?.iter().map(|fault| fault.id.0 + 1).max();
        self.first_fault.store(next.unwrap_or(0), Ordering::Relaxed);
        match checked {
            Err(unfired) if unfired.kind() == ErrorKind::ExpectationFailed => panic!("{unfired}"),
            // Any other error means that the cluster was dead, and it has been replaced since.
            _ => Ok(()),
        }
    }

    /// Runs a fault step, and returns the ids of its faults. A step such as `rolling-restart` has
    /// none.
    #[track_caller]
    pub(crate) fn run_fault_step(&self, line: &str, is_network_fault: bool) -> Result<Vec<u32>, Error> {
        let location = Location::caller();
        let faults = self.api.post_steps("/v1/faults", line)?;
        let ids: Vec<_> = faults.elements().iter().map(|fault| crate::status::fault(fault).id.0).collect();
        lock(&self.injected).extend(ids.iter().map(|id| InjectedFault {
            id: *id,
            location,
            is_network_fault,
            first_of_step: ids[0],
            may_not_fire: false,
        }));
        Ok(ids)
    }

    /// Exempts a fault, and the others of its step, from the check at the end of the test.
    pub(crate) fn make_step_optional(&self, id: u32) {
        for fault in lock(&self.injected).iter_mut().filter(|fault| fault.first_of_step == id) {
            fault.may_not_fire = true;
        }
    }

    fn is_optional(&self, id: i32) -> bool {
        lock(&self.injected).iter().any(|fault| fault.may_not_fire && u32::try_from(id) == Ok(fault.id))
    }

    /// Returns each broker's id and current address, or those at startup if the process has exited.
    pub(crate) fn brokers(&self) -> Vec<(i32, String)> {
        let id = |node: &JsonValue| node.at("id").int_or_minus_one();
        if let Ok(nodes) = self.api.get("/v1/nodes") {
            let brokers =
                nodes.elements().iter().filter(|node| node.at("role").string_or_empty() == "broker");
            return brokers.map(|node| (id(node), node.at("address").string_or_empty())).collect();
        }
        let addresses = self.startup_info.at("bootstrap").string_or_empty();
        self.startup_info
            .at("brokers")
            .elements()
            .iter()
            .map(id)
            .zip(addresses.split(',').map(str::to_owned))
            .collect()
    }

    /// Heals the network faults.
    pub(crate) fn heal_network_faults(&self) -> Result<(), Error> {
        let injected = lock(&self.injected).clone();
        injected
            .iter()
            .filter(|fault| fault.is_network_fault)
            .try_for_each(|fault| self.api.heal_fault(fault.id))
    }

    /// Returns all injected faults.
    pub(crate) fn faults(&self) -> Result<Vec<FaultStatus>, Error> {
        let faults = self.api.get("/v1/faults")?;
        Ok(faults.elements().iter().map(crate::status::fault).collect())
    }

    /// Returns the current test's faults that never fired.
    pub(crate) fn unfired_statuses(&self) -> Result<Vec<FaultStatus>, Error> {
        let (mut faults, first) = (self.faults()?, self.first_fault.load(Ordering::Relaxed));
        faults.retain(|fault| fault.fired == 0 && fault.id.0 >= first);
        Ok(faults)
    }

    /// Describes each fault that never fired, with the source line that injected it.
    pub(crate) fn unfired_faults(&self) -> Result<Vec<String>, Error> {
        Ok(self.unfired_statuses()?.iter().map(|fault| self.describe(fault)).collect())
    }

    fn describe(&self, fault: &FaultStatus) -> String {
        match lock(&self.injected).iter().find(|injected| injected.id == fault.id.0) {
            Some(injected) => format!("{fault}, injected at {}", injected.location),
            None => fault.to_string(),
        }
    }

    /// Prints a warning for each of the test's faults whose topic or group never existed.
    fn warn_about_unknown_names(&self) {
        // A process that has exited is reported by the call that needs it.
        let Ok(faults) = self.api.get("/v1/faults") else { return };
        let first = self.first_fault.load(Ordering::Relaxed);
        for fault in faults.elements().iter().filter(|fault| crate::status::fault(fault).id.0 >= first) {
            if let Some(warning) = fault.at("warning").as_text() {
                klamm_test_support::warn_about_test(warning);
            }
        }
    }

    /// If faults must fire, ends the step session, and returns an error if one never did.
    fn end_session(&self) -> Result<(), Error> {
        self.warn_about_unknown_names();
        if !self.faults_must_fire {
            return Ok(());
        }
        // Read the faults first, because ending the session heals them all.
        let faults = self.unfired_statuses()?;
        let ended = self.api.post("/v1/steps/end")?;
        let mut failures = Vec::from_iter(ended.at("failures").elements());
        failures.retain(|failure| !self.is_optional(failure.at("fault_id").int_or_minus_one()));
        if failures.is_empty() {
            return Ok(());
        }
        let mut unfired = String::new();
        for failure in &failures {
            let id = failure.at("fault_id").int_or_minus_one();
            let description = match faults.iter().find(|fault| u32::try_from(id) == Ok(fault.id.0)) {
                Some(fault) => self.describe(fault),
                None => failure.at("what").string_or_empty(),
            };
            unfired += &format!("\n  {description}");
            if let Some(reason) = failure.at("reason").as_text() {
                unfired += &format!("; {reason}");
            }
        }
        let count =
            if failures.len() == 1 { "1 fault".to_owned() } else { format!("{} faults", failures.len()) };
        let hint = match self.api.last_error() {
            Some(error) => format!(" The last error that klamm returned was:\n{error}"),
            None => String::new(),
        };
        Err(Error::new(
            ErrorKind::ExpectationFailed,
            format!("{count} never fired:{unfired}\n{MAY_NOT_FIRE_HINT}{hint}"),
        ))
    }

    /// Reports on a test when it drops the cluster or its guard. Returns the message for its failed
    /// services, or for its faults that must fire and did not.
    pub(crate) fn report_outcome(&self) -> Option<String> {
        self.api.monitor.stop_services();
        let service_failures = self.api.monitor.take_failures();
        self.reporter.end_test(|| service_failures.or_else(|| self.unfired_faults_message()))
    }
}

impl TestedCluster for ClusterHandle {
    fn monitor(&self) -> &Monitor {
        &self.api.monitor
    }

    fn unfired_faults_message(&self) -> Option<String> {
        self.end_session().err().map(|error| error.to_string())
    }

    fn close(&self) {
        self.is_closed.store(true, Ordering::Relaxed);
        self.api.process.stop_and_print_log();
    }
}

impl Drop for ClusterHandle {
    fn drop(&mut self) {
        if *self.is_closed.get_mut() {
            return;
        }
        let unfired = self.report_outcome();
        self.api.process.stop_and_print_log();
        if let Some(unfired) = unfired {
            klamm_test_support::fail_test(&unfired);
        }
    }
}
