//! The error types of log operations.

use klamm_wire::ErrorCode;

use crate::disk::DiskError;

/// A storage failure. The log directory should go offline.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
#[non_exhaustive]
pub enum LogError {
    /// A disk operation failed.
    #[error(transparent)]
    Disk(#[from] DiskError),
    /// A file is corrupt and cannot be rebuilt.
    #[error("{path}: {message}")]
    Corrupt { path: String, message: String },
    /// The caller passed an invalid argument, such as a negative offset.
    #[error("{0}")]
    Invalid(String),
}

impl LogError {
    /// Returns the error code for the response: `KAFKA_STORAGE_ERROR`, or `UNKNOWN_SERVER_ERROR`
    /// for an invalid argument.
    pub const fn code(&self) -> ErrorCode {
        match self {
            Self::Disk(_) | Self::Corrupt { .. } => ErrorCode::KafkaStorageError,
            Self::Invalid(_) => ErrorCode::UnknownServerError,
        }
    }
}

/// A validation error for one batch or record of a Produce request (`ProduceResponse.RecordError`,
/// version 8 and later).
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct RecordError {
    /// The index of the record among the partition's records in the request.
    pub batch_index: i32,
    pub message: String,
}

/// The invalid records of a batch, as a Produce response reports them
/// (`RecordValidationException`).
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct InvalidRecords {
    /// The `error_message` of the response.
    pub message: String,
    pub errors: Vec<RecordError>,
}

/// The error of a failed append.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
#[error("{code}: {message}")]
pub struct AppendError {
    /// The error code for the response.
    pub code: ErrorCode,
    /// The reason, as a clause with the values that were compared. It does not name the partition.
    pub message: String,
    /// The invalid records, if known.
    pub invalid_records: Option<Box<InvalidRecords>>,
    /// The underlying storage failure, if any. If set, the log directory should go offline.
    pub storage: Option<Box<LogError>>,
}

impl AppendError {
    /// Creates an error that has no invalid records and no storage failure.
    pub fn new(code: ErrorCode, message: impl Into<String>) -> Self {
        Self { code, message: message.into(), invalid_records: None, storage: None }
    }
}

impl From<LogError> for AppendError {
    fn from(error: LogError) -> Self {
        Self { storage: Some(Box::new(error.clone())), ..Self::new(error.code(), error.to_string()) }
    }
}

impl From<DiskError> for AppendError {
    fn from(error: DiskError) -> Self {
        LogError::from(error).into()
    }
}

/// The error of a failed read.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum ReadError {
    /// The offset is before the log start offset or after the log end offset.
    #[error("offset {offset} is out of range {log_start_offset}..={log_end_offset}")]
    OffsetOutOfRange {
        /// The requested offset.
        offset: i64,
        log_start_offset: i64,
        log_end_offset: i64,
    },
    /// A record exceeds `max.decompressed.message.bytes`.
    #[error("Invalid record size: {size} exceeds the configured maximum record size of {limit}.")]
    RecordTooLarge {
        /// The record size in bytes.
        size: u32,
        /// The limit, in bytes.
        limit: u32,
    },
    /// The storage failed.
    #[error(transparent)]
    Log(#[from] LogError),
}

impl From<DiskError> for ReadError {
    fn from(error: DiskError) -> Self {
        Self::Log(error.into())
    }
}

impl ReadError {
    /// Returns the error code for the response.
    pub const fn code(&self) -> ErrorCode {
        match self {
            Self::OffsetOutOfRange { .. } => ErrorCode::OffsetOutOfRange,
            Self::RecordTooLarge { .. } => ErrorCode::InvalidRecord,
            Self::Log(error) => error.code(),
        }
    }
}
