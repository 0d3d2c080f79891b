//! Decides when a test's wait for requests or for a fault ends. The caller has the clock.

use std::time::Duration;

use klamm_world::FaultStatus;

use crate::report::history::{RequestFilter, RequestListError, SentRequest, check_list_len, list_requests};

/// A wait for a number of requests, or for a fault to fire a number of times.
#[derive(Debug, Clone, Copy)]
pub struct Wait {
    count: u64,
    timeout: Duration,
}

impl Wait {
    /// Creates a wait. With a `count` of 0, its first poll succeeds.
    pub const fn new(count: u64, timeout: Duration) -> Self {
        Self { count, timeout }
    }

    /// Returns the time until the next poll. It grows, so that a long wait polls rarely.
    pub fn backoff(self, elapsed: Duration) -> Duration {
        let backoff = (elapsed / 8).clamp(Duration::from_millis(10), Duration::from_millis(250));
        backoff.min(self.timeout.saturating_sub(elapsed))
    }

    /// Returns the matching requests, or `None` if the wait continues.
    ///
    /// `sent` is the live cluster's count of those requests, and `elapsed` is the time that the
    /// caller had waited when it read that count. The `recording` is only taken and replayed once
    /// the count is reached.
    ///
    /// # Errors
    ///
    /// Returns an error after the timeout, or if `recording` or [`list_requests`] does.
    pub fn poll_requests(
        self,
        filter: &RequestFilter,
        sent: u64,
        elapsed: Duration,
        recording: impl FnOnce() -> Result<Vec<u8>, RequestListError>,
    ) -> Result<Option<Vec<SentRequest>>, RequestListError> {
        check_list_len(sent)?;
        if sent >= self.count {
            return list_requests(&recording()?, filter).map(Some);
        }
        if elapsed < self.timeout {
            return Ok(None);
        }
        Err(RequestListError::Timeout(format!(
            "expected {} within {:?}, but the clients sent {sent}; the filter matches {filter}",
            counted(self.count, "request"),
            self.timeout,
        )))
    }

    /// Returns whether a fault has fired often enough. `unfired_reason` is the result of
    /// `World::unfired_reason`.
    ///
    /// # Errors
    ///
    /// Returns a message after the timeout.
    pub fn poll_fault(
        self,
        fault: &FaultStatus,
        unfired_reason: Option<&str>,
        elapsed: Duration,
    ) -> Result<bool, String> {
        let has_fired = fault.fired >= self.count;
        if has_fired || elapsed < self.timeout {
            return Ok(has_fired);
        }
        let actual = match (fault.fired, unfired_reason) {
            (0, Some(reason)) => format!("never fired: {reason}"),
            (0, None) => "never fired".to_owned(),
            (fired, _) => format!("fired {}", counted(fired, "time")),
        };
        Err(format!(
            "expected fault {} ({}) to fire {} within {:?}, but it {actual}{}",
            fault.id.0,
            fault.fault,
            counted(self.count, "time"),
            self.timeout,
            if fault.armed { "" } else { "; the fault is no longer armed" }
        ))
    }
}

fn counted(count: u64, noun: &str) -> String {
    format!("{count} {noun}{}", if count == 1 { "" } else { "s" })
}
