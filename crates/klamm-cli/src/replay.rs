//! `klamm replay`: replays a recording, prints the final cluster state, and reports whether the
//! replay diverged.

use std::path::{Path, PathBuf};

use klamm_common::Timestamp;
use klamm_server::Extent;
use klamm_world::recording::{Fidelity, RecordingError};

use crate::errors::UsageError;
use crate::help::HelpLayout as _;
use crate::{output, recording_file};

/// Replay a recording (from `klamm serve --record FILE`) and print the final cluster state
///
/// Exits with 0 if the replay matches the recorded run, 1 if it diverges, and 2 if the file cannot
/// be replayed or the runs cannot be compared.
#[derive(clap::Args)]
#[command(examples = &["klamm replay run.rec"])]
pub(crate) struct Arguments {
    /// Recording file, or a failed test's HTML report
    file: PathBuf,
    /// Replay the complete entries of a truncated recording, such as one from a killed process
    #[arg(long)]
    allow_truncated: bool,
}

/// Returns how much of a recording to replay.
pub(crate) const fn extent(allow_truncated: bool) -> Extent {
    if allow_truncated { Extent::CompleteEntries } else { Extent::All }
}

/// Converts a recording error to a usage error, with a hint if one applies.
pub(crate) fn usage_error(file: &Path, error: &RecordingError) -> UsageError {
    let advice = match error {
        RecordingError::CutShort { entry, .. } if *entry > 0 => {
            "; use --allow-truncated to replay its complete entries"
        }
        _ => "",
    };
    UsageError(format!("cannot replay the recording {}: {error}{advice}", file.display()))
}

/// Prints the warnings of a replay to stderr.
pub(crate) fn print_warnings() {
    let warnings =
        tracing_subscriber::fmt().with_max_level(tracing::Level::WARN).with_writer(std::io::stderr);
    warnings.without_time().with_target(false).with_ansi(false).log_internal_errors(false).init();
}

pub(crate) fn run(arguments: &Arguments) -> anyhow::Result<()> {
    print_warnings();
    let file = &arguments.file;
    let mut recording = recording_file::open(file)?.reader;
    let replayed = klamm_server::replay_from(&mut recording, file, extent(arguments.allow_truncated))
        .map_err(|error| usage_error(file, &error))?;
    output::line(replayed.world.status().to_string().trim_end())?;
    let fidelity = match replayed.fidelity {
        Fidelity::Same if replayed.matched_digests == 0 => {
            Fidelity::Unknown { why: "the recording has no digest that can be compared".to_owned() }
        }
        fidelity => fidelity,
    };
    if matches!(fidelity, Fidelity::Unknown { .. }) {
        return Err(UsageError(format!("{}: {fidelity}", file.display())).into());
    }
    check_fidelity(file, &fidelity)
}

/// Returns an error if the replay diverged from the recorded run, and warns on stderr if that
/// cannot be verified.
pub(crate) fn check_fidelity(file: &Path, fidelity: &Fidelity) -> anyhow::Result<()> {
    let name = file.display();
    match fidelity {
        Fidelity::Same => Ok(()),
        Fidelity::Unknown { .. } => {
            eprintln!("klamm: {name}: {fidelity}");
            Ok(())
        }
        Fidelity::Departed { after, by, .. } => {
            // Round up, because times are printed with microsecond precision.
            let to = Timestamp(by.0.next_multiple_of(1_000));
            let hint = format!(
                "Run `klamm trace {name} --from {after} --to {to}` to see the events in that interval"
            );
            Err(anyhow::anyhow!("{name}: {fidelity}. {hint}"))
        }
    }
}
