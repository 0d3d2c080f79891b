//! Error reporting and exit codes.

use std::process::ExitCode;

pub(crate) use klamm_explore::supervisor::UsageError;

use crate::output::ClosedStdout;

/// Prints an error as one line on stderr and returns the exit code: 0 for success and for
/// [`ClosedStdout`], 2 for a [`UsageError`], 1 otherwise.
pub(crate) fn report(result: anyhow::Result<()>) -> ExitCode {
    let Err(error) = result else { return ExitCode::SUCCESS };
    if error.is::<ClosedStdout>() {
        return ExitCode::SUCCESS;
    }
    print(&error);
    if error.is::<UsageError>() { ExitCode::from(2) } else { ExitCode::FAILURE }
}

/// Prints an error as one line on stderr, unless it is [`ClosedStdout`].
pub(crate) fn print(error: &anyhow::Error) {
    if !error.is::<ClosedStdout>() {
        let line = format!("{error:#}").split_whitespace().collect::<Vec<_>>().join(" ");
        crate::output::warn(&line);
    }
}

/// Calls `action` on every item, continuing after failures.
///
/// # Errors
///
/// Returns the last error. Earlier errors are printed.
pub(crate) fn for_each_reporting<T>(
    items: impl IntoIterator<Item = T>,
    mut action: impl FnMut(T) -> anyhow::Result<()>,
) -> anyhow::Result<()> {
    let mut result = Ok(());
    for item in items {
        if let Err(error) = action(item)
            && let Err(earlier) = std::mem::replace(&mut result, Err(error))
        {
            print(&earlier);
        }
    }
    result
}
