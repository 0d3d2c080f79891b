//! Recompresses records with their topic's codec (`compression.type`). This is the only expensive
//! part of an append, so it can be done in advance without blocking other requests.

use crate::record::batch::{BatchHeader, RecordBatch};
use crate::record::compress::{Compression, compress};
use crate::record::error::RecordError;

/// A compression codec and level.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Codec {
    pub compression: Compression,
    /// The compression level, if the codec has levels.
    pub level: Option<i32>,
}

/// The target codec for each batch of a Produce request, by topic and then by partition, in the
/// request's order. It is `None` if the batch can stay as it is.
pub type Codecs = Vec<Vec<Option<Codec>>>;

/// A batch that was recompressed in advance.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Recompressed {
    /// The codec that was used. If the topic's codec has changed since, the batch must be
    /// recompressed again.
    pub codec: Codec,
    /// The recompressed batch, or the error from recompressing it.
    pub batch: Result<RecordBatch, RecordError>,
}

/// Recompresses a batch with another codec. The producer, sequence, offsets, flags and timestamps
/// are preserved.
///
/// # Errors
///
/// Returns an error if the records expand beyond `limit` bytes or the compressed data is invalid.
pub fn recompress(batch: &RecordBatch, codec: Codec, limit: usize) -> Result<RecordBatch, RecordError> {
    if batch.header.compression() == Some(codec.compression) {
        return Ok(batch.clone());
    }
    let records = batch.records(limit)?;
    let body = compress(codec.compression, records.bytes(), codec.level)?;
    let attributes = (batch.header.attributes & !BatchHeader::COMPRESSION_MASK) | codec.compression.id();
    Ok(RecordBatch::seal(BatchHeader { attributes, ..batch.header }, body))
}
