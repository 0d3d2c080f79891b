//! The rules of Kafka's clients that do not depend on when a request is sent: how requests are
//! built, what their responses mean, and how sequence numbers advance.
//!
//! The load clients, the scripted clients and the scenario runner's clients are all built on this
//! module. Each adds only its own scheduling.

mod aborted;
pub mod errors;
pub mod fetch;
pub mod metadata;
pub mod offsets;
pub mod produce;
mod sequences;
pub mod transaction;

use std::time::Duration;

use klamm_wire::Response;
use klamm_wire::messages::ResponseKind;

pub use self::aborted::AbortedTxnFilter;
pub use self::sequences::{ProducerIdAndEpoch, Sequences};

/// The reason that a simulated consumer sends when it leaves its group after a poll timeout.
pub const POLL_TIMEOUT_REASON: &str = "the time between polls exceeded max.poll.interval.ms";

/// Returns the body of any response but Fetch, which has its own type.
pub fn response_kind(response: &Response) -> Option<&ResponseKind> {
    match response {
        Response::Other(kind) => Some(kind),
        Response::Fetch(_) => None,
    }
}

/// Converts a duration to the milliseconds of a request field, saturating at `i32::MAX`.
pub fn millis(duration: Duration) -> i32 {
    i32::try_from(duration.as_millis()).unwrap_or(i32::MAX)
}
