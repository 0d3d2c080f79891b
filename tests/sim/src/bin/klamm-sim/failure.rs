//! The ways in which a run can fail.

use std::panic::{AssertUnwindSafe, catch_unwind};

use klamm_sim::Outcome;

/// The reason why a run failed.
pub(super) enum Failure {
    /// An invariant was violated.
    Violation(Outcome),
    /// The cluster, a client or the checker panicked with this message.
    Panic(String),
}

/// Calls `f`, and returns the message if it panics. Runs share no state, so a panic cannot affect
/// later ones.
pub(super) fn catch_panic<T>(f: impl FnOnce() -> T) -> Result<T, String> {
    catch_unwind(AssertUnwindSafe(f)).map_err(|payload| {
        let message = payload.downcast_ref::<String>().map(String::as_str);
        message.or_else(|| payload.downcast_ref::<&str>().copied()).unwrap_or("no message").to_owned()
    })
}
