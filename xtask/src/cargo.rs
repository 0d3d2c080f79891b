//! Runs Cargo and other programs.

use std::process::Command;

use anyhow::{Context as _, ensure};
pub(crate) use klamm_tests::workspace::cargo;

/// Runs a command, and includes it in the error if it fails.
pub(crate) fn call(command: &mut Command) -> anyhow::Result<()> {
    let program = command.get_program().to_string_lossy().into_owned();
    let status = command.status().with_context(|| program.clone())?;
    let arguments: Vec<_> = command.get_args().map(|argument| argument.to_string_lossy()).collect();
    ensure!(status.success(), "{program} {} failed with {status}", arguments.join(" "));
    Ok(())
}
