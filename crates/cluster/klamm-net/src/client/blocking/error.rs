//! The errors of requests, and which of them are retriable.

use std::fmt::{self, Display};

use klamm_wire::ErrorCode;

use crate::client::ConnectionError;

/// An error code in a response.
#[derive(Debug, thiserror::Error)]
struct BrokerError {
    code: i16,
    message: Option<String>,
}

impl Display for BrokerError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match (ErrorCode::from_code(self.code), &self.message) {
            (Some(code), Some(message)) => write!(f, "{message} ({code})"),
            (Some(code), None) => write!(f, "{code}"),
            (None, _) => write!(f, "unknown error code {}", self.code),
        }
    }
}

/// A failure without an error code that may go away, such as a partition without a leader.
#[derive(Debug, thiserror::Error)]
#[error("{0}")]
pub(super) struct Transient(pub(super) String);

/// Converts a response's error code to a `Result`.
///
/// # Errors
///
/// Unless the code is `NONE`, returns Kafka's name for it, with the broker's message if there is
/// one.
pub fn check_error(code: i16, message: Option<&str>) -> anyhow::Result<()> {
    if code == ErrorCode::None.code() {
        return Ok(());
    }
    let message = message.filter(|message| !message.is_empty()).map(str::to_owned);
    Err(BrokerError { code, message }.into())
}

/// Returns the error code if the error comes from [`check_error`].
pub fn error_code(error: &anyhow::Error) -> Option<ErrorCode> {
    ErrorCode::from_code(error.downcast_ref::<BrokerError>()?.code)
}

/// Describes an error with its context. If the broker sent a message, omits the error code.
pub fn describe_without_code(error: &anyhow::Error) -> String {
    let mut parts: Vec<String> = Vec::new();
    for cause in error.chain() {
        let message = cause.downcast_ref::<BrokerError>().and_then(|error| error.message.clone());
        parts.push(message.unwrap_or_else(|| cause.to_string()));
    }
    parts.join(": ")
}

/// Returns whether the same request may succeed later, or on another broker.
pub fn is_retriable(error: &anyhow::Error) -> bool {
    use ConnectionError::{Closed, Socket, Timeout, Unreachable};
    error_code(error).is_some_and(ErrorCode::is_retriable)
        || error.is::<Transient>()
        || matches!(error.downcast_ref(), Some(Unreachable { .. } | Closed | Timeout(_) | Socket(_)))
}

/// Returns whether the broker did not respond within the request timeout.
pub fn is_timeout(error: &anyhow::Error) -> bool {
    matches!(error.downcast_ref(), Some(ConnectionError::Timeout(_)))
}
