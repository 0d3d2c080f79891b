//! Runs scenario files.

use std::path::Path;
use std::process::{Command, Stdio};

use crate::binary;
use crate::error::Error;

/// The exit code for a file that is unreadable or invalid.
const EXIT_INVALID: i32 = 2;

/// Runs a scenario file in simulated time, on a cluster of its own, with `klamm scenario run`.
///
/// # Errors
///
/// Returns [`Error::NoBinary`] if the klamm binary is not found. Returns [`Error::Failed`] if the
/// file is unreadable or invalid, or with the run's output if an expectation fails.
pub fn run_scenario(file: impl AsRef<Path>) -> Result<(), Error> {
    let program = binary::find()?;
    let mut command = Command::new(&program);
    command.args(["scenario", "run", "--"]).arg(file.as_ref()).stdin(Stdio::null());
    let run = command
        .output()
        .map_err(|error| Error::Start(format!("cannot start {}: {error}", program.display())))?;
    let output = String::from_utf8_lossy(&[run.stdout, run.stderr].concat()).into_owned();
    if run.status.code() == Some(EXIT_INVALID) {
        return Err(Error::invalid_scenario(output.trim_end()));
    }
    if !run.status.success() {
        return Err(Error::Failed(output.trim_end().to_owned()));
    }
    eprint!("{output}");
    Ok(())
}
