//! The running process behind a cluster, and the state kept for the test that owns it.

use std::panic::Location;
use std::sync::{Arc, Mutex};

use klamm_failure::Report;
use tinyjson::JsonValue;

use crate::api::Api;
use crate::error::Error;
use crate::fault::FaultStatus;
use crate::json::Json as _;
use crate::process::lock;
use crate::report;

/// The keywords of network faults.
const NETWORK: [&str; 4] = ["cut", "partition-network", "delay-link", "reset"];

/// A fault that was injected through this crate's methods.
#[derive(Debug, Clone, Copy)]
struct Injected {
    id: u32,
    /// The source location in the test.
    at: &'static Location<'static>,
    is_of_network: bool,
}

/// A running cluster and the faults that its test has injected.
#[derive(Debug)]
pub(crate) struct Live {
    pub(crate) api: Arc<Api>,
    /// The JSON line that the process printed when it became ready.
    pub(crate) ready: JsonValue,
    report: Option<Report>,
    faults_must_fire: bool,
    injected: Mutex<Vec<Injected>>,
}

impl Live {
    pub(crate) fn new(api: Api, ready: JsonValue, report: Option<Report>, faults_must_fire: bool) -> Self {
        Self { api: Arc::new(api), ready, report, faults_must_fire, injected: Mutex::default() }
    }

    /// Injects a fault given as a line of the scenario language, and returns its id.
    #[track_caller]
    pub(crate) fn inject(&self, line: &str) -> Result<u32, Error> {
        let at = Location::caller();
        let is_of_network = NETWORK.contains(&line.split_whitespace().next().unwrap_or_default());
        let faults = self.api.tell("/v1/faults", line)?;
        let ids: Vec<_> = faults.each().iter().map(|fault| FaultStatus::read(fault).id.0).collect();
        lock(&self.injected).extend(ids.iter().map(|id| Injected { id: *id, at, is_of_network }));
        ids.first().copied().ok_or_else(|| Error::Failed(format!("the step `{line}` did not inject a fault")))
    }

    /// Heals a fault.
    pub(crate) fn heal(&self, id: u32) -> Result<(), Error> {
        self.api.delete(&format!("/v1/faults/{id}")).map(drop)
    }

    /// Heals the network faults.
    pub(crate) fn heal_network(&self) -> Result<(), Error> {
        let injected = lock(&self.injected).clone();
        injected.iter().filter(|fault| fault.is_of_network).try_for_each(|fault| self.heal(fault.id))
    }

    /// Returns all injected faults.
    pub(crate) fn faults(&self) -> Result<Vec<FaultStatus>, Error> {
        let faults = self.api.get("/v1/faults")?;
        Ok(faults.each().iter().map(FaultStatus::read).collect())
    }

    /// Describes each fault that never fired, with the source line that injected it.
    pub(crate) fn inert_faults(&self) -> Result<Vec<String>, Error> {
        Ok(self.faults()?.iter().filter(|fault| fault.fired == 0).map(|fault| self.told(fault)).collect())
    }

    fn told(&self, fault: &FaultStatus) -> String {
        match lock(&self.injected).iter().find(|injected| injected.id == fault.id.0) {
            Some(injected) => format!("{fault}, injected at {}", injected.at),
            None => fault.to_string(),
        }
    }

    /// Ends the step session. Returns an error if a fault that was required to fire never did.
    fn end(&self) -> Result<(), Error> {
        // Read the faults first, because ending the session heals them all.
        let faults = self.faults()?;
        let ended = self.api.post("/v1/steps/end")?;
        let failures = ended.at("failures").each();
        if failures.is_empty() {
            return Ok(());
        }
        let what = |failure: &JsonValue| failure.at("what").words();
        let known = |what: &str| faults.iter().find(|it| it.fired == 0 && what.contains(&it.fault));
        let told = |what: String| known(&what).map_or_else(|| what.clone(), |fault| self.told(fault));
        let inert: String = failures.iter().map(|failure| format!("\n  {}", told(what(failure)))).collect();
        let count =
            if failures.len() == 1 { "1 fault".to_owned() } else { format!("{} faults", failures.len()) };
        let hidden = match self.api.last_error() {
            Some(error) => format!("If the test returned early, this error may be the reason:\n{error}"),
            None => "If the test returned an error, this panic hides it.".to_owned(),
        };
        Err(Error::Failed(format!(
            "{count} never fired:{inert}\nIf that is expected, call may_not_fire() or add \
             may-not-fire=#true to the step. {hidden}"
        )))
    }
}

impl Drop for Live {
    fn drop(&mut self) {
        // A second panic would abort a test that is already failing.
        if std::thread::panicking() {
            report::leave(&self.api, self.report.as_ref(), None);
            self.api.process.stop();
            return;
        }
        let ended = if self.faults_must_fire { self.end() } else { Ok(()) };
        if let Err(error) = &ended {
            report::leave(&self.api, self.report.as_ref(), Some(error.to_string()));
        }
        self.api.process.stop();
        if let Err(error) = ended {
            panic!("{error}");
        }
    }
}
