//! Creates the errors that several calls return.

use std::fmt::Display;
use std::time::Duration;

use crate::{Error, ErrorKind};

/// Creates the timeout of a wait. `expected` continues the word "expected".
pub(crate) fn timeout_error(expected: &str, after: Duration, actual: impl Display) -> Error {
    Error::Timeout { after, state: format!("expected {expected} within {after:?}, but:\n{actual}") }
}

pub(crate) fn invalid_input(reason: impl Display) -> Error {
    Error::new(ErrorKind::InvalidInput, reason.to_string())
}

pub(crate) fn failed_expectation(message: impl Into<String>) -> Error {
    Error::new(ErrorKind::ExpectationFailed, message.into())
}
