//! What `klamm run` and `klamm explore` share about virtual time.

use std::time::Instant;

use klamm_virtual_time::Unavailable;

/// The error for `--real-time` in a process that is already in virtual time.
pub const CANNOT_LEAVE: &str =
    "--real-time cannot leave the virtual time of an outer klamm; run this command on its own";

/// Returns whether this process is in virtual time.
pub fn is_entered() -> bool {
    klamm_virtual_time::skipped().is_some()
}

/// Returns the time on the user's clock.
pub fn real_now() -> Instant {
    // The supervisor does not skip between these two calls, because this thread runs.
    let now = Instant::now();
    now.checked_sub(klamm_virtual_time::skipped().unwrap_or_default()).unwrap_or(now)
}

/// Returns a clause that states why klamm runs in real time.
pub fn describe(reason: &Unavailable) -> String {
    format!("virtual time is unavailable: {reason}")
}
