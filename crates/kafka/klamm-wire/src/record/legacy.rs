//! Detects message sets with magic v0 and v1, and rejects them as Kafka 4 does.
//!
//! Kafka 4 removed the protocol versions that carried them (KIP-896), so no valid request contains
//! one.

use crate::ErrorCode;
use crate::record::error::RecordError;

/// The position of the magic byte, which is the same in v2 batches and older messages
/// (`Records.MAGIC_OFFSET`).
pub const MAGIC_OFFSET: usize = 16;
/// The smallest valid length field in any format, which is that of a v0 message without key or
/// value (`LegacyRecord.RECORD_OVERHEAD_V0`).
pub const MIN_LENGTH: i32 = 14;

/// Returns the magic of the batch or message at the front of `bytes`, or `None` if they are too
/// short.
pub fn magic_of(bytes: &[u8]) -> Option<i8> {
    bytes.get(MAGIC_OFFSET).map(|&magic| magic as i8)
}

/// Returns the error for a message set whose magic is not 2.
pub fn unsupported_magic_error(magic: i8) -> RecordError {
    match magic {
        0 | 1 => RecordError::new(
            ErrorCode::UnsupportedForMessageFormat,
            format!("message format v{magic} is not supported; only record batches (magic 2) are"),
        ),
        _ => RecordError::corrupt(format!("invalid magic {magic} in record batch")),
    }
}
