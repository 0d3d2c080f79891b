//! The error responses of the control API.

use std::fmt;
use std::time::Duration;

use crate::{Error, ErrorKind};

/// The body of an error response.
#[derive(Debug)]
pub(crate) struct Rejection {
    /// The error's name. Kafka's error name is used if there is one.
    pub(crate) name: String,
    pub(crate) message: String,
}

impl Rejection {
    /// Creates the error for a response with this HTTP status.
    pub(crate) fn into_error(self, status: u16, request_timeout: Duration) -> Error {
        let kind = match (self.name.as_str(), status) {
            ("REQUEST_TIMED_OUT", _) => {
                return Error::Timeout { after: request_timeout, state: self.to_string() };
            }
            ("NODE_FAILED", _) => ErrorKind::StartFailed,
            ("CLUSTER_DEAD", _) => ErrorKind::Stopped,
            (
                "NODE_DOWN"
                | "REPORT_OFF"
                | "REPORT_TOO_LARGE"
                | "FINDINGS_UNAVAILABLE"
                | "REQUESTS_UNAVAILABLE",
                _,
            ) => ErrorKind::Unavailable,
            (
                "BROKER_NOT_AVAILABLE"
                | "COORDINATOR_NOT_AVAILABLE"
                | "LEADER_NOT_AVAILABLE"
                | "REPLICA_NOT_AVAILABLE",
                _,
            ) => ErrorKind::Unavailable,
            ("UNKNOWN_TOPIC_OR_PARTITION", _) | (_, 404) => ErrorKind::NotFound,
            (_, 400 | 422) => ErrorKind::InvalidInput,
            _ => ErrorKind::Rejected,
        };
        Error::new(kind, self)
    }
}

/// Returns the message of the response that has caused an error, if it has this name.
pub(crate) fn message_of(error: &Error, name: &str) -> Option<String> {
    let Error::Other { cause, .. } = error else { return None };
    let rejection = cause.downcast_ref::<Rejection>()?;
    (rejection.name == name).then(|| rejection.message.clone())
}

impl fmt::Display for Rejection {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{} ({})", self.message, self.name)
    }
}

impl std::error::Error for Rejection {}
