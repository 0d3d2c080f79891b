//! Runs scenario files.

use std::path::Path;
use std::process::{Command, Stdio};

use crate::api::Api;
use crate::cluster::Cluster;
use crate::{Error, ErrorKind, binary};

/// The exit code for a file that is unreadable or invalid.
const EXIT_INVALID: i32 = 2;

/// Runs a scenario file in simulated time, on a cluster of its own, with `klamm scenario run`.
///
/// # Errors
///
/// Returns an error if the klamm binary is not found. Returns an error if the
/// file is unreadable or invalid, or with the run's output if an expectation fails.
pub fn run_scenario(file: impl AsRef<Path>) -> Result<(), Error> {
    let program = binary::find()?;
    let mut command = Command::new(&program);
    command.args(["scenario", "run", "--"]).arg(file.as_ref()).stdin(Stdio::null());
    let run = command.output().map_err(|error| {
        Error::new(ErrorKind::StartFailed, format!("cannot start {}: {error}", program.display()))
    })?;
    let output = String::from_utf8_lossy(&[run.stdout, run.stderr].concat()).into_owned();
    if run.status.code() == Some(EXIT_INVALID) {
        return Err(Error::new(ErrorKind::InvalidInput, format!("invalid scenario:\n{}", output.trim_end())));
    }
    if !run.status.success() {
        return Err(Error::new(ErrorKind::ExpectationFailed, output.trim_end().to_owned()));
    }
    eprint!("{output}");
    Ok(())
}

/// # Scenarios
impl Cluster {
    /// Plays the steps of [`Builder::scenario`](crate::Builder::scenario), once the scenario's
    /// `application` is ready.
    ///
    /// Unlike in [`Cluster::run`], `advance` waits instead of moving the cluster's clock, so the
    /// test's clients keep sending heartbeats. In virtual time, that wait is skipped.
    ///
    /// # Errors
    ///
    /// Returns an error if a step fails, and an error if the cluster has no
    /// scenario or the application does not become ready.
    #[track_caller]
    pub fn play_scenario(&self) -> impl Future<Output = Result<(), Error>> + use<> {
        self.handle().api.spawn(Api::play_scenario)
    }
}
