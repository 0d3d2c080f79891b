//! The files through which `klamm explore` passes a plan to a cluster and reads its journal.

use std::fs::{self, File};
use std::io::{self, Write as _};
use std::path::{Path, PathBuf};

use klamm_explore::{Entry, Plan, run_dir};

use crate::config::settings::StartError;

/// A cluster's files in the directory of one explored run.
#[derive(Debug)]
pub(crate) struct RunDir {
    path: PathBuf,
    /// The cluster's number in the run.
    cluster: usize,
    journal: File,
    pub(super) plan: Plan,
}

impl RunDir {
    /// Opens the directory that the environment names, if it names one.
    pub(crate) fn from_env() -> Result<Option<Self>, StartError> {
        let Some(path) = std::env::var_os(run_dir::VARIABLE).filter(|path| !path.is_empty()) else {
            return Ok(None);
        };
        Self::open(Path::new(&path)).map(Some).map_err(|error| {
            StartError::Settings(format!(
                "cannot use {}={}: {error}; only klamm explore should set this variable",
                run_dir::VARIABLE,
                path.display()
            ))
        })
    }

    fn open(path: &Path) -> io::Result<Self> {
        let plan = match &*fs::read_to_string(path.join(run_dir::PLAN))? {
            "" => Plan::default(),
            token => token.parse().map_err(io::Error::other)?,
        };
        let mut cluster = 0;
        loop {
            match File::create_new(path.join(run_dir::journal(cluster))) {
                Err(error) if error.kind() == io::ErrorKind::AlreadyExists => cluster += 1,
                journal => return Ok(Self { path: path.to_owned(), cluster, journal: journal?, plan }),
            }
        }
    }

    /// Returns the path for the cluster's recording.
    pub(crate) fn recording(&self) -> PathBuf {
        self.path.join(run_dir::recording(self.cluster))
    }

    /// Returns a value that changes whenever the service is started, or `None` if there is no
    /// service.
    pub(super) fn service_starts(&self) -> Option<Vec<u8>> {
        fs::read(self.path.join(run_dir::SERVICE_STARTS)).ok()
    }

    pub(super) fn has_service(&self) -> bool {
        self.service_starts().is_some()
    }

    /// Appends an entry with one unbuffered write, so that it survives if the process is killed.
    pub(super) fn append(&mut self, entry: &Entry) {
        if let Err(error) = self.journal.write_all(format!("{entry}\n").as_bytes()) {
            tracing::error!(%error, "cannot write the exploration's journal");
        }
    }
}
