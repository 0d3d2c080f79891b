//! The running server behind a cluster, and the state kept for the test that owns it.

use std::ops::Deref;
use std::panic::Location;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, AtomicU32, AtomicU64, AtomicUsize, Ordering};
use std::time::Duration;

use klamm_server::{ClientSettings, Server, ServerSettings};
use klamm_sorted::SortedMap;
use klamm_test_support::{MAY_NOT_FIRE_HINT, Monitor, ReportMode, Reporter, TestLock, TestedCluster};
use klamm_world::{FaultId, World};
use parking_lot::Mutex;

use crate::report::LiveHistory;
#[cfg(feature = "scenarios")]
use crate::steps::StepSession;
use crate::{Error, ErrorKind};

/// The time after which a locked cluster counts as stuck.
const LOCK_TIMEOUT: Duration = Duration::from_secs(5);

/// A running server, with the source location at which each fault was injected.
#[derive(Debug)]
pub(crate) struct ServerHandle {
    pub(crate) server: Arc<Server>,
    #[cfg(feature = "scenarios")]
    pub(crate) steps: StepSession,
    /// The settings with which a reset starts the server again.
    settings: ServerSettings,
    /// Each user's client configuration.
    pub(crate) clients: Vec<ClientSettings>,
    report_mode: ReportMode,
    pub(crate) history: Arc<LiveHistory>,
    pub(crate) reporter: Reporter,
    pub(crate) test_lock: TestLock,
    /// The number of the server's fault warnings that have been printed.
    printed_warnings: AtomicUsize,
    /// Whether a fault that never fired fails the test when the cluster is dropped.
    faults_must_fire: bool,
    pub(crate) injected_at: Mutex<SortedMap<FaultId, &'static Location<'static>>>,
    /// The faults that are exempt from `faults_must_fire`.
    pub(crate) optional_faults: Mutex<Vec<FaultId>>,
    /// The id of the current test's first fault.
    pub(crate) first_fault: AtomicU32,
    /// The number of tests that have begun on the shared cluster.
    pub(crate) tests: AtomicU64,
    /// Whether the runner of `#[klamm::test]` has ended the test.
    is_closed: AtomicBool,
}

impl ServerHandle {
    pub(crate) fn new(
        server: Server,
        settings: ServerSettings,
        clients: Vec<ClientSettings>,
        report_mode: ReportMode,
        faults_must_fire: bool,
    ) -> Self {
        let server = Arc::new(server);
        let history = LiveHistory::new(&server, Arc::default(), report_mode);
        Self {
            settings: settings.with_ports_of(&server),
            server,
            #[cfg(feature = "scenarios")]
            steps: StepSession::default(),
            clients,
            report_mode,
            reporter: Reporter::new(report_mode, history.clone()),
            history,
            test_lock: TestLock::default(),
            printed_warnings: AtomicUsize::default(),
            faults_must_fire,
            injected_at: Mutex::default(),
            optional_faults: Mutex::default(),
            first_fault: AtomicU32::default(),
            tests: AtomicU64::default(),
            is_closed: AtomicBool::default(),
        }
    }

    pub(crate) fn monitor(&self) -> &Arc<Monitor> {
        &self.history.monitor
    }

    /// Replaces the server with a new one that has the same settings and addresses.
    pub(crate) async fn reset(&mut self) -> Result<(), Error> {
        if let Some(reason) = self.settings.reset_blocker() {
            let message =
                format!("this cluster cannot be reset: {reason}; use restore(), or start a new cluster");
            return Err(Error::new(ErrorKind::Rejected, message));
        }
        // The old server keeps its ports reserved until the new one has bound them.
        self.server.close();
        let server = Arc::new(Server::start_async(self.settings.clone()).await?);
        // A fault's handle may still have a reference to the old server.
        std::mem::replace(&mut self.server, server).close_and_release();
        self.injected_at.get_mut().clear();
        self.optional_faults.get_mut().clear();
        *self.first_fault.get_mut() = 0;
        *self.printed_warnings.get_mut() = 0;
        self.history = LiveHistory::new(&self.server, Arc::clone(self.monitor()), self.report_mode);
        self.reporter.set_evidence(self.history.clone());
        Ok(())
    }

    /// Ends a test's use of the faults. If faults must fire and one did not, writes the report and
    /// returns the failure message.
    pub(crate) fn check_faults(&self) -> Option<String> {
        self.reporter.set_shared();
        self.end_faults().inspect(|unfired| self.reporter.report(unfired))
    }

    /// Like [`ServerHandle::check_faults`], without a report.
    pub(crate) fn end_faults(&self) -> Option<String> {
        // Steps check their own faults, and so does an exploration.
        let must_fire =
            |id| self.injected_at.lock().contains_key(&id) && !self.optional_faults.lock().contains(&id);
        #[cfg_attr(not(feature = "scenarios"), expect(unused_mut, reason = "only steps add to it"))]
        let mut unfired = self.unfired_fault_lines(must_fire);
        #[cfg(feature = "scenarios")]
        unfired.extend(self.steps.end());
        self.warn_about_unknown_names();
        self.first_fault.store(self.server.inspect(World::next_fault_id).0, Ordering::Relaxed);
        let message = unfired_message(&unfired).filter(|_| self.faults_must_fire)?;
        Some(format!("{message}\n{MAY_NOT_FIRE_HINT}"))
    }

    /// Prints a warning for each of the test's faults whose topic or group never existed.
    fn warn_about_unknown_names(&self) {
        for fault in self.server.inspect(World::faults) {
            if self.is_unfired(fault.id, fault.fired)
                && let Some(warning) = self.server.inspect(|world| world.unknown_name_warning(fault.id))
            {
                klamm_test_support::warn_about_test(&warning);
            }
        }
    }

    /// Returns whether a fault belongs to the current test and has never fired.
    pub(crate) fn is_unfired(&self, id: FaultId, fired: u64) -> bool {
        fired == 0 && id.0 >= self.first_fault.load(Ordering::Relaxed)
    }

    /// Returns a list of the faults that never fired, including the optional ones.
    pub(crate) fn all_unfired_message(&self) -> Option<String> {
        unfired_message(&self.unfired_fault_lines(|_| true))
    }

    /// Describes each fault that never fired and `is_checked`.
    fn unfired_fault_lines(&self, is_checked: impl Fn(FaultId) -> bool) -> Vec<String> {
        let mut lines = Vec::new();
        for fault in self.server.inspect(World::faults) {
            if self.is_unfired(fault.id, fault.fired) && is_checked(fault.id) {
                let mut line = match self.injected_at.lock().get(&fault.id) {
                    Some(location) => format!("{fault}, injected at {location}"),
                    None => fault.to_string(),
                };
                if let Some(reason) = self.server.inspect(|world| world.unfired_reason(fault.id)) {
                    line += &format!("; {reason}");
                }
                lines.push(line);
            }
        }
        lines.extend(self.server.end_fault_replay().0.iter().map(ToString::to_string));
        lines
    }

    /// Reports on a test when it drops the cluster or its guard. Returns the message for its failed
    /// services, or for its faults that must fire and did not.
    pub(crate) fn report_outcome(&self) -> Option<String> {
        self.monitor().stop_services();
        let service_failures = self.monitor().take_failures();
        self.print_warnings();
        self.reporter.end_test(|| service_failures.or_else(|| self.end_faults()))
    }

    fn print_warnings(&self) {
        // Few tests have a subscriber for the server's log.
        let warnings = self.server.inspect(|world| world.fault_warnings().to_vec());
        for warning in warnings.iter().skip(self.printed_warnings.swap(warnings.len(), Ordering::Relaxed)) {
            eprintln!("klamm: warning: {warning}");
        }
    }
}

impl TestedCluster for ServerHandle {
    fn monitor(&self) -> &Monitor {
        &self.history.monitor
    }

    fn unfired_faults_message(&self) -> Option<String> {
        self.end_faults()
    }

    fn stays_locked(&self) -> bool {
        self.server.stays_locked(LOCK_TIMEOUT)
    }

    fn close(&self) {
        self.is_closed.store(true, Ordering::Relaxed);
        self.print_warnings();
        self.server.close_and_release();
    }
}

impl Deref for ServerHandle {
    type Target = Server;

    fn deref(&self) -> &Server {
        &self.server
    }
}

impl Drop for ServerHandle {
    fn drop(&mut self) {
        if *self.is_closed.get_mut() {
            return;
        }
        let unfired = self.report_outcome();
        // The steps' thread or a fault's handle may still have a reference to the server.
        self.server.close_and_release();
        if let Some(unfired) = unfired {
            klamm_test_support::fail_test(&unfired);
        }
    }
}

/// Returns a message that lists the faults that never fired, or `None` if there are none.
fn unfired_message(lines: &[String]) -> Option<String> {
    let count = match lines.len() {
        0 => return None,
        1 => "1 fault".to_owned(),
        count => format!("{count} faults"),
    };
    Some(format!("{count} never fired:\n  {}", lines.join("\n  ")))
}
