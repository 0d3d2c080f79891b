//! An error code with an optional message, as carried by a response (`ApiError`).

use crate::{ErrorCode, StrBytes};

/// The error for a request or a part of one.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct ApiError {
    pub code: ErrorCode,
    /// The error message. It is `None` where Kafka sends none, in which case clients show the
    /// code's default message.
    pub message: Option<StrBytes>,
}

impl ApiError {
    /// Creates an error with a custom message.
    pub fn new(code: ErrorCode, message: impl Into<String>) -> Self {
        Self { code, message: Some(StrBytes::from_string(message.into())) }
    }

    /// Creates an error with Kafka's default message for the code ([`ErrorCode::message`]).
    pub fn with_default_message(code: ErrorCode) -> Self {
        Self { code, message: code.message().map(StrBytes::from_static_str) }
    }

    /// Returns the message as a response field.
    pub fn text(&self) -> Option<StrBytes> {
        self.message.clone()
    }
}

impl From<ErrorCode> for ApiError {
    fn from(code: ErrorCode) -> Self {
        Self { code, message: None }
    }
}
