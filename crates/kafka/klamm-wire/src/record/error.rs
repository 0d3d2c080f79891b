//! The error for invalid records.

use crate::ErrorCode;

/// An error from validating or decoding records: the error code to respond with, and a
/// human-readable message.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
#[error("{code}: {message}")]
pub struct RecordError {
    /// The error code, such as `CORRUPT_MESSAGE`, `INVALID_RECORD`,
    /// `UNSUPPORTED_FOR_MESSAGE_FORMAT` or `UNSUPPORTED_COMPRESSION_TYPE`.
    pub code: ErrorCode,
    /// A description of the problem and of the affected batch.
    pub message: String,
}

impl RecordError {
    /// Creates an error with any code.
    pub fn new(code: ErrorCode, message: impl Into<String>) -> Self {
        Self { code, message: message.into() }
    }

    /// Creates a `CORRUPT_MESSAGE` error, for an invalid size or checksum.
    pub fn corrupt(message: impl Into<String>) -> Self {
        Self::new(ErrorCode::CorruptMessage, message)
    }

    /// Creates an `INVALID_RECORD` error, for well-formed bytes that violate a rule.
    pub fn invalid(message: impl Into<String>) -> Self {
        Self::new(ErrorCode::InvalidRecord, message)
    }
}
