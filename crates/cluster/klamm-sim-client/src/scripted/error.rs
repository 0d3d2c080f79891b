//! Errors of scripted client operations.
//!
//! The `Display` strings are recorded in trace events, so changing them breaks the replay of
//! existing recordings.

use klamm_common::TopicPartition;
use klamm_wire::ErrorCode;

/// The reason that an operation failed, as far as the client knows.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum ClientError {
    /// A broker returned this error code.
    #[error("{0}")]
    Broker(ErrorCode),
    /// The connection was lost before the response arrived (`NetworkException`,
    /// `DisconnectException`).
    #[error("disconnected before the response was received")]
    Disconnected,
    /// No response arrived within `request.timeout.ms`.
    #[error("no response within request.timeout.ms")]
    RequestTimedOut,
    /// A batch was not acknowledged within `delivery.timeout.ms`.
    #[error("not acknowledged within delivery.timeout.ms")]
    DeliveryTimedOut,
    /// The topic or partition did not appear in the metadata within `max.block.ms`.
    #[error("not present in metadata after max.block.ms")]
    MetadataTimedOut,
    /// The position is out of range, and `auto.offset.reset` is `none`.
    #[error("offset {offset} of {partition} is out of range, and there is no reset policy")]
    OffsetOutOfRange {
        /// The affected partition.
        partition: TopicPartition,
        /// The consumer's position.
        offset: i64,
    },
    /// The partition has no initial position, and `auto.offset.reset` is `none`
    /// (`NoOffsetForPartitionException`).
    #[error("{partition} has no initial offset, and there is no reset policy")]
    NoOffset {
        /// The affected partition.
        partition: TopicPartition,
    },
    /// The log was truncated below the position, and `auto.offset.reset` is `none`
    /// (`LogTruncationException`, KIP-320).
    #[error(
        "{partition} was truncated below offset {offset}; the logs diverge at {divergent:?} (offset, epoch)"
    )]
    LogTruncation {
        /// The affected partition.
        partition: TopicPartition,
        /// The consumer's position.
        offset: i64,
        /// The offset and epoch at which the logs diverge, if the leader knows them.
        divergent: Option<(i64, i32)>,
    },
    /// A commit failed because the member is no longer part of the group's generation
    /// (`CommitFailedException`).
    #[error("the commit failed: the consumer is no longer a member of the group")]
    CommitFailed {
        /// The coordinator's error code, or `None` if the member failed the commit without sending
        /// it.
        error: Option<ErrorCode>,
    },
    /// A fetch returned corrupt records.
    #[error("{partition}: {what}")]
    Corrupt {
        /// The affected partition.
        partition: TopicPartition,
        /// A description of the corruption.
        what: String,
    },
    /// The client does not support the operation, at least in its current configuration.
    #[error("{0}")]
    Unsupported(String),
    /// The client was stopped.
    #[error("the client was stopped")]
    Stopped,
}

impl ClientError {
    /// Returns the error's name as in Kafka's `Errors`: the broker's error, `NETWORK_EXCEPTION` for
    /// a lost connection, and `REQUEST_TIMED_OUT` for everything that the Java client reports as a
    /// `TimeoutException`. Client-side errors have klamm's own names: `COMMIT_FAILED`,
    /// `NO_OFFSET_FOR_PARTITION`, `LOG_TRUNCATION`, `UNSUPPORTED`, `STOPPED`.
    pub const fn name(&self) -> &'static str {
        match self {
            Self::Broker(code) => code.name(),
            Self::Disconnected => ErrorCode::NetworkException.name(),
            Self::RequestTimedOut | Self::DeliveryTimedOut | Self::MetadataTimedOut => {
                ErrorCode::RequestTimedOut.name()
            }
            Self::OffsetOutOfRange { .. } => ErrorCode::OffsetOutOfRange.name(),
            Self::Corrupt { .. } => ErrorCode::CorruptMessage.name(),
            Self::CommitFailed { error: Some(error) } => error.name(),
            Self::CommitFailed { error: None } => "COMMIT_FAILED",
            Self::NoOffset { .. } => "NO_OFFSET_FOR_PARTITION",
            Self::LogTruncation { .. } => "LOG_TRUNCATION",
            Self::Unsupported(_) => "UNSUPPORTED",
            Self::Stopped => "STOPPED",
        }
    }
}
