//! The error type for rejected group requests.

use klamm_wire::{ErrorCode, StrBytes};

/// An error code with an optional message (Kafka's `ApiError`).
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct ApiError {
    pub(crate) error: ErrorCode,
    /// Kafka's message for this case; `None` stands for the error code's default message.
    pub(crate) message: Option<StrBytes>,
}

impl ApiError {
    pub(crate) fn new(error: ErrorCode, message: impl Into<String>) -> Self {
        Self { error, message: Some(StrBytes::from_string(message.into())) }
    }

    /// Returns the message, or the error code's default message if there is none.
    pub(crate) fn message_or_default(self) -> Option<StrBytes> {
        self.message.or_else(|| self.error.message().map(StrBytes::from_static_str))
    }
}

impl From<ErrorCode> for ApiError {
    fn from(error: ErrorCode) -> Self {
        Self { error, message: None }
    }
}
