//! An error code with an optional message, as carried by a response (`ApiError`).

use crate::{ErrorCode, StrBytes};

/// The argument of [`error_response`](crate::error_response::error_response).
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct ApiError {
    pub code: ErrorCode,
    /// The error message. It is `None` where Kafka sends none, in which case clients show the
    /// code's default message.
    pub message: Option<StrBytes>,
}

impl From<ErrorCode> for ApiError {
    fn from(code: ErrorCode) -> Self {
        Self { code, message: None }
    }
}
