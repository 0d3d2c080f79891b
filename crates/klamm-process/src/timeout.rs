//! The timeout of a call to the control API.

use std::time::Duration;

use crate::{Error, ErrorKind};

const VARIABLE: &str = "KLAMM_TIMEOUT_SECONDS";
const DEFAULT: Duration = Duration::from_secs(60);
const MAX_SECONDS: u64 = 86_400;

/// Returns the timeout that the environment sets, or the default.
pub(crate) fn from_environment() -> Result<Duration, Error> {
    let Some(given) = std::env::var_os(VARIABLE).filter(|given| !given.is_empty()) else {
        return Ok(DEFAULT);
    };
    let given = given.to_string_lossy();
    let seconds = given.parse().ok().filter(|seconds| (1..=MAX_SECONDS).contains(seconds));
    seconds.map(Duration::from_secs).ok_or_else(|| {
        Error::new(
            ErrorKind::StartFailed,
            format!("{VARIABLE} is set to \"{given}\"; expected a whole number from 1 to {MAX_SECONDS}"),
        )
    })
}

/// Returns the error for a call that timed out.
pub(crate) fn error(timeout: Duration) -> Error {
    let seconds = timeout.as_secs();
    Error::new(
        ErrorKind::Stopped,
        format!("the cluster did not respond within {seconds} s (set {VARIABLE} to wait longer)"),
    )
}
