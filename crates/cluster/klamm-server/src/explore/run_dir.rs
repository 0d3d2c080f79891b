//! The files through which an exploration passes a plan to a cluster and reads its journal.

use std::fs::{self, File};
use std::io::{self, Write as _};
use std::path::{Path, PathBuf};
use std::time::Duration;

use crate::plan::{Entry, Plan, run_dir};

use super::enlarge::Enlargement;
use super::service::ServiceProcess;
use crate::config::settings::{ServerSettings, StartError};

/// A cluster's files in the directory of one explored run.
#[derive(Debug)]
pub(crate) struct RunDir {
    path: PathBuf,
    /// The cluster's number in the run.
    cluster: usize,
    journal: File,
    on_entry: Option<fn()>,
    pub(super) plan: Plan,
    pub(crate) enlargement: Option<Enlargement>,
    pub(super) fault_duration: Duration,
    /// The time that the service needs to start.
    pub(super) startup: Duration,
    /// The time that it needs to handle its records.
    pub(super) lag: Duration,
    pub(super) has_service_on_main_listener: bool,
}

impl RunDir {
    /// Opens the directory that the settings or the environment name, if they name one, and adapts
    /// the settings to its run.
    pub(crate) fn join(settings: &mut ServerSettings) -> Result<Option<Self>, StartError> {
        let from_env =
            || std::env::var_os(run_dir::VARIABLE).filter(|path| !path.is_empty()).map(PathBuf::from);
        let Some(path) = settings.explore_dir.clone().or_else(from_env) else { return Ok(None) };
        let mut dir = Self::open(&path).map_err(|error| {
            StartError::Settings(format!(
                "cannot use {}={}: {error}; only klamm explore should set this variable",
                run_dir::VARIABLE,
                path.display()
            ))
        })?;
        // A test can assert on its findings, although an explored run writes no report.
        settings.keep_recording = true;
        dir.on_entry = settings.on_journal_entry;
        if !path.join(run_dir::AS_CONFIGURED).exists() {
            dir.enlargement = Enlargement::apply(settings);
        }
        if dir.enlargement.is_some_and(|enlargement| enlargement.has_changed_startup) {
            dir.append(&Entry::Enlarged);
        }
        if let (0, Ok(ports)) = (dir.cluster, fs::read_to_string(path.join(run_dir::PORTS))) {
            settings.ports = ports.split(' ').filter_map(|port| port.parse().ok()).collect();
        }
        Ok(Some(dir))
    }

    fn open(path: &Path) -> io::Result<Self> {
        let plan = match &*fs::read_to_string(path.join(run_dir::PLAN))? {
            "" => Plan::default(),
            token => token.parse().map_err(io::Error::other)?,
        };
        let durations = fs::read_to_string(path.join(run_dir::DURATIONS)).unwrap_or_default();
        let mut durations =
            durations.split(' ').filter_map(|millis| millis.parse().ok()).map(Duration::from_millis);
        let mut cluster = 0;
        loop {
            match File::create_new(path.join(run_dir::journal(cluster))) {
                Err(error) if error.kind() == io::ErrorKind::AlreadyExists => cluster += 1,
                journal => {
                    return Ok(Self {
                        path: path.to_owned(),
                        cluster,
                        journal: journal?,
                        on_entry: None,
                        plan,
                        enlargement: None,
                        fault_duration: durations.next().unwrap_or(run_dir::DEFAULT_FAULT_DURATION),
                        startup: durations.next().unwrap_or_default(),
                        lag: durations.next().unwrap_or_default(),
                        has_service_on_main_listener: path.join(run_dir::SERVICE_ON_MAIN_LISTENER).exists(),
                    });
                }
            }
        }
    }

    /// Returns the path for the cluster's recording.
    pub(crate) fn recording(&self) -> PathBuf {
        self.path.join(run_dir::recording(self.cluster))
    }

    /// Returns the current process of the service whose clients connect to a listener.
    pub(super) fn service_at(&self, listener: &str) -> Option<ServiceProcess> {
        let text = fs::read_to_string(self.path.join(run_dir::SERVICE_STARTS)).ok()?;
        let mut processes = Vec::new();
        for (index, line) in text.lines().enumerate() {
            let (starts, name) = line.split_once(' ').unwrap_or((line, ""));
            let process = ServiceProcess { name: name.to_owned(), starts: starts.parse().ok()? };
            if listener == run_dir::service_listener(index) {
                return Some(process);
            }
            processes.push(process);
        }
        if !self.has_service_on_main_listener || listener == run_dir::TEST_LISTENER {
            return None;
        }
        if processes.len() == 1 {
            return processes.pop();
        }
        // Services that share an address count as one, and are killed together.
        let starts = processes.iter().map(|process| process.starts).min()?;
        Some(ServiceProcess { name: String::new(), starts })
    }

    /// Reports that a fault could not be carried out. Returns whether that succeeded.
    pub(super) fn report_inapplicable(&self, error: &dyn std::fmt::Display) -> bool {
        fs::write(self.path.join(run_dir::INAPPLICABLE), error.to_string()).is_ok()
    }

    pub(super) fn has_service(&self) -> bool {
        self.path.join(run_dir::SERVICE_STARTS).exists()
    }

    /// Appends an entry with one unbuffered write, so that it survives if the process is killed.
    pub(super) fn append(&mut self, entry: &Entry) {
        if let Err(error) = self.journal.write_all(format!("{entry}\n").as_bytes()) {
            tracing::error!(%error, "cannot write the exploration's journal");
        }
        if let Some(on_entry) = self.on_entry {
            on_entry();
        }
    }
}
