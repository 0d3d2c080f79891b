//! The running server behind a cluster, and the state kept for the test that owns it.

use std::collections::BTreeMap;
use std::ops::Deref;
use std::panic::Location;

use klamm_server::{ClientSettings, Server};
use klamm_world::{FaultError, FaultId, FaultSpec, World};
use parking_lot::Mutex;

use crate::report::Report;

/// A running server, with the source location at which each fault was injected.
#[derive(Debug)]
pub(crate) struct ServerHandle {
    pub(crate) server: Server,
    /// Each user's client configuration.
    pub(crate) clients: Vec<ClientSettings>,
    report: Option<Report>,
    /// Whether a fault that never fired fails the test when the cluster is dropped.
    faults_must_fire: bool,
    injected_at: Mutex<BTreeMap<FaultId, &'static Location<'static>>>,
}

impl ServerHandle {
    pub(crate) const fn new(
        server: Server,
        clients: Vec<ClientSettings>,
        report: Option<Report>,
        faults_must_fire: bool,
    ) -> Self {
        Self { server, clients, report, faults_must_fire, injected_at: Mutex::new(BTreeMap::new()) }
    }

    #[track_caller]
    pub(crate) fn inject(&self, fault: impl Into<FaultSpec>) -> Result<FaultId, FaultError> {
        let id = self.server.inject_spec(fault)?;
        self.injected_at.lock().insert(id, Location::caller());
        Ok(id)
    }

    /// Panics with a list of the faults that never fired, if there are any.
    #[track_caller]
    pub(crate) fn assert_all_fired(&self) {
        if let Some(unfired) = self.unfired_faults_message() {
            panic!("{unfired}");
        }
    }

    /// Returns a message that lists the faults that never fired, or `None` if all have fired.
    fn unfired_faults_message(&self) -> Option<String> {
        let mut unfired = self.server.inspect(World::fault_infos);
        unfired.retain(|fault| fault.fired == 0);
        let injected_at = self.injected_at.lock();
        let location = |id| {
            injected_at.get(&id).map_or_else(String::new, |location| format!(", injected at {location}"))
        };
        let list: String =
            unfired.iter().map(|status| format!("\n  {status}{}", location(status.id))).collect();
        (!unfired.is_empty()).then(|| format!("{} faults never fired:{list}", unfired.len()))
    }

    fn report(&self, failure_message: Option<String>) {
        crate::findings::print_summary(&self.server, self.report.is_some());
        if let Some(report) = &self.report {
            report.write(&self.server, failure_message);
        }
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
        // A second panic would abort a test that is already failing.
        if std::thread::panicking() {
            self.report(None);
        } else if self.faults_must_fire
            && let Some(unfired) = self.unfired_faults_message()
        {
            self.report(Some(unfired.clone()));
            panic!("{unfired}");
        }
    }
}
