//! Serialization common to the records of all coordinators: a version-prefixed key and value,
//! decoded one batch at a time (`CoordinatorRecordSerde`, `CoordinatorLoaderImpl`).

use bytes::Bytes;
use klamm_common::Rejection;
use klamm_wire::internal::{Schema, SchemaError};
use klamm_wire::{ErrorCode, RecordBatch};
use std::fmt::Display;

/// The maximum decompressed size of a batch, in bytes.
const MAX_BATCH_SIZE: usize = 256 * 1024 * 1024;

/// Decodes the records of a batch, with their offsets. Skips markers and records for which `read`
/// returns `None` (another record type or a newer version), as Kafka does when it loads a log.
pub(crate) fn decode_batch<T>(
    batch: &RecordBatch,
    read: impl Fn(&Bytes, Option<&Bytes>) -> Option<T>,
) -> Vec<(i64, T)> {
    if batch.header.is_control() {
        return Vec::new();
    }
    let Ok(records) = batch.records(MAX_BATCH_SIZE) else { return Vec::new() };
    let bytes = records.bytes();
    let mut decoded = Vec::new();
    for record in &records {
        let Ok(record) = record else { break };
        let Some(key) = record.key else { continue };
        let value = record.value.map(|value| bytes.slice_ref(value));
        if let Some(known) = read(&bytes.slice_ref(key), value.as_ref()) {
            decoded.push((batch.header.base_offset + i64::from(record.offset_delta), known));
        }
    }
    decoded
}

/// Serializes a value in version 0. A tombstone stays `None`.
///
/// # Errors
///
/// Returns an error if a field is too long for its schema.
pub(crate) fn write_value<T: Schema>(value: Option<T>) -> Result<Option<Bytes>, SchemaError> {
    value.map(|value| value.to_versioned_bytes(0)).transpose()
}

/// Deserializes a value of any supported version. Returns `Some(None)` for a tombstone and `None`
/// for a malformed value.
pub(crate) fn read_value<T: Schema>(value: Option<&Bytes>) -> Option<Option<T>> {
    match value {
        None => Some(None),
        Some(bytes) => T::from_versioned_bytes(bytes).ok().map(|(value, _)| Some(value)),
    }
}

/// Returns the rejection for a record or a batch that cannot be serialized.
#[cold]
pub(crate) fn encoding_failed(error: impl Display) -> Rejection {
    Rejection::new(ErrorCode::UnknownServerError, format!("a record could not be serialized: {error}"))
}
