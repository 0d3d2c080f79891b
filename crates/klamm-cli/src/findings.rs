//! `klamm findings`: prints the findings of a recording.

use std::path::PathBuf;
use std::process::ExitCode;

use klamm_diagnosis::{FindingKind, analyze, analyze_since};

use crate::errors::UsageError;
use crate::help::HelpLayout as _;
use crate::{output, recording_file};

/// Print what happened to the records in a recording: losses, duplicates, redeliveries and more
///
/// Exits with 0 if there is nothing above a note, 1 if there is a warning or an error or the
/// findings are incomplete, and 2 if the file cannot be read.
#[derive(clap::Args)]
#[command(examples = &[
    "klamm findings run.rec",
    "klamm findings run.rec --allow records-redelivered",
])]
pub(crate) struct Arguments {
    /// A failed test's HTML report, or a recording from `--record FILE`
    file: PathBuf,
    /// Do not exit with 1 for findings of this kind, such as records-redelivered; can be repeated
    #[arg(long, value_name = "KIND")]
    allow: Vec<FindingKind>,
    /// Print the findings as one line of JSON
    #[arg(long)]
    json: bool,
}

pub(crate) fn run(Arguments { file, allow, json }: &Arguments) -> anyhow::Result<ExitCode> {
    let recording = recording_file::open(file)?;
    let analysis = analyze_since(recording.reader, recording.since)
        .map_err(|error| UsageError(format!("cannot analyze the recording {}: {error}", file.display())))?;
    output::line(&if *json { serde_json::to_string(&analysis)? } else { analysis.to_string() })?;
    Ok(if analysis.violations(allow).is_some() { ExitCode::FAILURE } else { ExitCode::SUCCESS })
}

/// Returns the account of a command's failure, or the reason why there is none.
pub(crate) fn summary(recording: &anyhow::Result<Vec<u8>>) -> String {
    match recording.as_deref().map(analyze) {
        Ok(Ok(analysis)) => analysis.explanation(),
        Ok(Err(error)) => format!("findings are unavailable: {error}"),
        Err(error) => format!("findings are unavailable: {error:#}"),
    }
}
