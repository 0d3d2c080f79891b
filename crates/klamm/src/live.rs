//! The running server behind a cluster, and the state kept for the test that owns it.

use std::collections::BTreeMap;
use std::ops::Deref;
use std::panic::Location;

use klamm_server::{Client, Server};
use klamm_world::{Fault, FaultError, FaultId, World};
use parking_lot::Mutex;

use crate::report::Report;

/// A running server, with the source location at which each fault was injected.
#[derive(Debug)]
pub(crate) struct Live {
    pub(crate) server: Server,
    /// Each user's client configuration.
    pub(crate) clients: Vec<Client>,
    report: Option<Report>,
    /// Whether a fault that never fired fails the test when the cluster is dropped.
    faults_must_fire: bool,
    injected: Mutex<BTreeMap<FaultId, &'static Location<'static>>>,
}

impl Live {
    pub(crate) const fn new(
        server: Server,
        clients: Vec<Client>,
        report: Option<Report>,
        faults_must_fire: bool,
    ) -> Self {
        Self { server, clients, report, faults_must_fire, injected: Mutex::new(BTreeMap::new()) }
    }

    #[track_caller]
    pub(crate) fn inject(&self, fault: Fault) -> Result<FaultId, FaultError> {
        let id = self.server.inject(fault)?;
        self.injected.lock().insert(id, Location::caller());
        Ok(id)
    }

    /// Panics with a list of the faults that never fired, if there are any.
    #[track_caller]
    pub(crate) fn assert_all_fired(&self) {
        if let Some(inert) = self.inert_faults() {
            panic!("{inert}");
        }
    }

    /// Returns a message that lists the faults that never fired, or `None` if all have fired.
    fn inert_faults(&self) -> Option<String> {
        let inert = self.server.look(World::inert_faults);
        let injected = self.injected.lock();
        let line = |id| injected.get(&id).map_or_else(String::new, |line| format!(", injected at {line}"));
        let list: String = inert.iter().map(|status| format!("\n  {status}{}", line(status.id))).collect();
        (!inert.is_empty()).then(|| format!("{} faults never fired:{list}", inert.len()))
    }

    fn report(&self, said: Option<String>) {
        if let Some(report) = &self.report {
            report.write(&self.server, said);
        }
    }
}

impl Deref for Live {
    type Target = Server;

    fn deref(&self) -> &Server {
        &self.server
    }
}

impl Drop for Live {
    fn drop(&mut self) {
        // A second panic would abort a test that is already failing.
        if std::thread::panicking() {
            self.report(None);
        } else if self.faults_must_fire
            && let Some(inert) = self.inert_faults()
        {
            self.report(Some(inert.clone()));
            panic!("{inert}");
        }
    }
}
