//! The errors of changes to a running cluster, such as a new topic or a record.

use std::fmt::Display;
use std::time::Duration;

use klamm_types::{Error, ErrorKind};
use klamm_wire::ErrorCode;

/// A change that is in progress.
#[derive(Debug)]
pub(crate) struct Change {
    /// The start of each error's message, such as `cannot create topic orders`.
    context: String,
    deadline: Duration,
}

/// A change that a node has rejected.
#[derive(Debug, thiserror::Error)]
#[error("{message}")]
struct Rejection {
    message: String,
    source: ErrorCode,
}

impl Change {
    pub(crate) const fn new(context: String, deadline: Duration) -> Self {
        Self { context, deadline }
    }

    pub(crate) fn error(&self, kind: ErrorKind, reason: impl Display) -> Error {
        Error::new(kind, format!("{}: {reason}", self.context))
    }

    pub(crate) fn timeout(&self, reason: impl Display) -> Error {
        Error::Timeout { after: self.deadline, state: format!("{}: {reason}", self.context) }
    }

    /// Returns the error for a response with an error code, which becomes its source.
    pub(crate) fn rejected(&self, code: ErrorCode, reason: impl Display) -> Error {
        let kind = match code {
            ErrorCode::RequestTimedOut => return self.timeout(reason),
            ErrorCode::UnknownTopicOrPartition | ErrorCode::ResourceNotFound => ErrorKind::NotFound,
            _ => ErrorKind::Rejected,
        };
        Error::new(kind, Rejection { message: format!("{}: {reason}", self.context), source: code })
    }

    /// Returns the error for a request that got no response of its API.
    pub(crate) fn no_response(&self) -> Error {
        self.error(ErrorKind::Unavailable, "the broker went down")
    }
}

/// Returns the error code in a response.
pub(crate) fn error_code(code: i16) -> ErrorCode {
    ErrorCode::from_code(code).unwrap_or(ErrorCode::UnknownServerError)
}
