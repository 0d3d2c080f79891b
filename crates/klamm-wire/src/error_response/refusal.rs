//! The error to put in an error response.

use crate::{ApiError, StrBytes};

/// An error with its numeric code. Depending on the API, Kafka sends either the error's own message
/// or the code's default message.
pub(super) struct Refusal {
    /// The numeric error code.
    pub(super) code: i16,
    pub(super) error: ApiError,
}

impl Refusal {
    /// Returns the error's own message, if it has one (`ApiError.message`).
    pub(super) fn why(&self) -> Option<StrBytes> {
        self.error.text()
    }

    /// Returns the code's default message, ignoring the error's own (`Errors.message`).
    pub(super) fn meaning(&self) -> Option<StrBytes> {
        self.error.code.message().map(StrBytes::from_static_str)
    }
}
