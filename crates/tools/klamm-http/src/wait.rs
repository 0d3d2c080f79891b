//! Polls on behalf of a request that waits.

use std::time::{Duration, Instant};

use klamm_diagnosis::report::Wait;
use klamm_scenario::syntax;
use klamm_server::Server;

use crate::error::ApiError;
use crate::hosted::cluster_dead_error;
use crate::request::ApiRequest;

const DEFAULT_TIMEOUT: &str = "30s";

/// Creates a wait from a request's query parameters.
pub(crate) fn parse(count: u64, timeout: Option<&str>) -> Result<Wait, ApiError> {
    Ok(Wait::new(count, self::timeout(timeout)?))
}

/// Parses the `timeout` parameter of a wait.
pub(crate) fn timeout(timeout: Option<&str>) -> Result<Duration, ApiError> {
    let timeout = timeout.unwrap_or(DEFAULT_TIMEOUT);
    syntax::time(timeout.trim()).ok_or_else(|| {
        ApiError::invalid(format!(
            "invalid timeout {timeout:?}; expected a number with a unit, such as 10s or 250ms"
        ))
    })
}

/// Calls `poll` with the elapsed time until it has a result, or the client disconnects.
pub(crate) fn run<T>(
    wait: Wait,
    request: &ApiRequest,
    poll: impl Fn(Duration) -> Result<Option<T>, ApiError>,
) -> Result<T, ApiError> {
    let start = Instant::now();
    loop {
        if let Some(result) = poll(start.elapsed())? {
            return Ok(result);
        }
        if request.is_disconnected() {
            return Err(cancelled_error());
        }
        std::thread::sleep(wait.backoff(start.elapsed()));
    }
}

/// Returns an error if the cluster has stopped or was reset during a wait.
pub(crate) fn check_running(server: &Server) -> Result<(), ApiError> {
    server.stop_reason().map_or(Ok(()), |reason| Err(cluster_dead_error(&reason)))
}

pub(crate) fn cancelled_error() -> ApiError {
    ApiError::invalid("the wait was cancelled because the client disconnected")
}

pub(crate) fn timeout_error(message: String) -> ApiError {
    ApiError::conflict("TIMEOUT", message)
}

/// Adds to the error of a read how to get the records below the high watermark instead.
pub(crate) fn with_alternative(mut error: ApiError, alternative: &str) -> ApiError {
    error.message = format!("{}\nTo read only the replicated records, {alternative}.", error.message);
    error
}
