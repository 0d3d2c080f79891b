//! The error to put in an error response.

use crate::{ApiError, StrBytes};

/// An error with its numeric code. Depending on the API, Kafka sends either the error's own message
/// or the code's default message.
pub(super) struct ResponseError {
    /// The numeric error code.
    pub(super) code: i16,
    pub(super) error: ApiError,
}

impl ResponseError {
    /// Returns the error's own message, if it has one (`ApiError.message`).
    pub(super) fn message(&self) -> Option<StrBytes> {
        self.error.message.clone()
    }

    /// Returns the code's default message, ignoring the error's own (`Errors.message`).
    pub(super) fn default_message(&self) -> Option<StrBytes> {
        self.error.code.message().map(StrBytes::from_static_str)
    }
}
