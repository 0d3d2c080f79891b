//! Decides when a test's wait for requests or for a fault ends. The caller has the clock.

use std::time::Duration;

use klamm_world::FaultInfo;

use crate::history::{RequestFilter, RequestListError, SentRequest, list_requests};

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

    /// Returns the time until the next poll. It grows, because a poll can replay the whole run.
    pub fn backoff(self, elapsed: Duration) -> Duration {
        let backoff = (elapsed / 8).clamp(Duration::from_millis(10), Duration::from_millis(250));
        backoff.min(self.timeout.saturating_sub(elapsed))
    }

    /// Returns the matching requests, or `None` if the wait continues. `elapsed` is the time that
    /// the caller had waited when it took the recording.
    ///
    /// # Errors
    ///
    /// Returns an error after the timeout, or if [`list_requests`] does.
    pub fn poll_requests(
        self,
        recording: &[u8],
        filter: &RequestFilter,
        elapsed: Duration,
    ) -> Result<Option<Vec<SentRequest>>, RequestListError> {
        let requests = list_requests(recording, filter)?;
        if requests.len() as u64 >= self.count {
            return Ok(Some(requests));
        }
        if elapsed < self.timeout {
            return Ok(None);
        }
        Err(RequestListError::Timeout(format!(
            "expected {} within {:?}, but the clients sent {}; the filter matches {filter}",
            counted(self.count, "request"),
            self.timeout,
            requests.len()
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
        fault: &FaultInfo,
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
            fault.spec.describe(),
            counted(self.count, "time"),
            self.timeout,
            if fault.armed { "" } else { "; the fault is no longer armed" }
        ))
    }
}

fn counted(count: u64, noun: &str) -> String {
    format!("{count} {noun}{}", if count == 1 { "" } else { "s" })
}
