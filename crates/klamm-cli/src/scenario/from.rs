//! `klamm scenario from`: reduces a finding of a report or a recording to a scenario.

use std::io::Read as _;
use std::num::NonZeroUsize;
use std::path::PathBuf;
use std::process::ExitCode;

use klamm_scenario::reduce::{ReduceError, Reducer};
use klamm_world::recording::RecordingError;

use super::{print_error, print_line};
use crate::errors::UsageError;
use crate::help::HelpLayout as _;
use crate::recording_file;

/// The maximum size of a recording, which is read into memory.
const MAX_MIB: u64 = 256;
/// The maximum number of findings that are listed for `--finding`.
const MAX_LISTED: usize = 20;

/// Print a short scenario that repeats a lost, duplicated, skipped or redelivered record
///
/// The scenario has no record data and no credentials. Exits with 0 if it was printed, 1 if there
/// is no such finding or the scenario does not repeat it, and 2 if the file is invalid.
#[derive(clap::Args)]
#[command(examples = &[
    "klamm scenario from report.html",
    "klamm scenario from run.rec --finding 2",
])]
pub(super) struct Arguments {
    /// HTML report of a failed test, or a recording
    file: PathBuf,
    /// Which of those findings to repeat, counted from 1 in the order of `klamm findings`
    #[arg(long, value_name = "N", default_value = "1")]
    finding: NonZeroUsize,
}

pub(super) fn run(Arguments { file, finding: number }: &Arguments) -> anyhow::Result<ExitCode> {
    let invalid = |error| UsageError(format!("cannot analyze the recording {}: {error}", file.display()));
    let recording = recording_file::open(file)?;
    let mut bytes = Vec::new();
    let len = recording
        .reader
        .take((MAX_MIB << 20) + 1)
        .read_to_end(&mut bytes)
        .map_err(|error| invalid(RecordingError::from(error)))?;
    if len as u64 > MAX_MIB << 20 {
        return Err(UsageError(format!(
            "{} is larger than {MAX_MIB} MiB; record a shorter run",
            file.display()
        ))
        .into());
    }
    let reducer = Reducer::new(&bytes, recording.since).map_err(invalid)?;
    if let Some(reason) = reducer.incomplete() {
        print_error(&format!("the findings are incomplete: {reason}"));
    }
    let findings = reducer.findings();
    if findings.is_empty() {
        print_error(&format!(
            "{} has no lost, duplicated, skipped or redelivered record; `klamm findings` lists its other findings",
            file.display()
        ));
        return Ok(ExitCode::FAILURE);
    }
    if findings.len() > 1 {
        print_error(&format!("the file has {} such findings, and --finding selects one:", findings.len()));
        for (number, finding) in (1..=MAX_LISTED).zip(&findings) {
            eprintln!("  {number}: {}", finding.message);
        }
    }
    let Some(finding) = findings.get(number.get() - 1) else {
        return Err(UsageError(format!(
            "--finding {number} does not exist; the last one is {}",
            findings.len()
        ))
        .into());
    };
    match reducer.reduce(finding) {
        Ok(scenario) => {
            print_line(scenario.trim_end())?;
            Ok(ExitCode::SUCCESS)
        }
        Err(ReduceError::Recording(error)) => Err(invalid(error).into()),
        Err(ReduceError::NotRepeated(reason)) => {
            print_error(&format!(
                "no scenario repeats this finding: {}\n  cause: {}\n  reason: {reason}\n  \
                 `klamm view` shows the recorded run itself",
                finding.message,
                finding.cause.as_deref().unwrap_or_default()
            ));
            Ok(ExitCode::FAILURE)
        }
    }
}
