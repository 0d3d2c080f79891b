//! Reads the records of a batch one at a time, as slices and without allocating.

use bytes::Bytes;

use crate::record::error::RecordError;
use crate::record::varint::{read_i32, read_i64};

/// A record that borrows from its batch's decompressed records. Use `Bytes::slice_ref` to turn a
/// slice into shared bytes.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Record<'a> {
    /// The record's attributes, which are currently unused.
    pub attributes: i8,
    /// Offset minus the batch's base offset.
    pub offset_delta: i32,
    /// Timestamp minus the batch's base timestamp, in milliseconds.
    pub timestamp_delta: i64,
    /// The key, if there is one.
    pub key: Option<&'a [u8]>,
    /// The value, or `None` for a tombstone.
    pub value: Option<&'a [u8]>,
    /// The headers, in the order they were written.
    pub headers: Headers<'a>,
    /// The size of the record in bytes, without its length prefix.
    pub size: u32,
}

/// The headers of a record, in order, duplicates included.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Headers<'a> {
    count: i32,
    bytes: &'a [u8],
}

/// A record header. The key is bytes, because although Kafka writes UTF-8, a record with another
/// key is still delivered unchanged.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Header<'a> {
    pub key: &'a [u8],
    pub value: Option<&'a [u8]>,
}

impl<'a> Headers<'a> {
    /// Returns the number of headers.
    pub const fn len(&self) -> usize {
        self.count as usize
    }

    /// Returns `true` if there are no headers.
    pub const fn is_empty(&self) -> bool {
        self.count == 0
    }

    /// Returns the encoded headers, without their count.
    pub const fn as_bytes(&self) -> &'a [u8] {
        self.bytes
    }

    /// Returns an iterator over the headers.
    pub fn iter(&self) -> impl Iterator<Item = Header<'a>> + use<'a> {
        let mut bytes = self.bytes;
        // The structure was validated when the record was read, so `read_header` cannot fail here.
        (0..self.count).map_while(move |_| read_header(&mut bytes))
    }
}

/// The records of one batch, decompressed.
#[derive(Debug, Clone)]
pub struct Records {
    bytes: Bytes,
    count: i32,
}

impl Records {
    /// Wraps `bytes` that contain `count` records.
    pub const fn new(bytes: Bytes, count: i32) -> Self {
        Self { bytes, count }
    }

    /// Returns the bytes that the records borrow from. For example,
    /// `records.bytes().slice_ref(key)` shares a key.
    pub const fn bytes(&self) -> &Bytes {
        &self.bytes
    }

    /// Returns an iterator over the records. It ends after an error, and yields an error if bytes
    /// remain after the last record.
    pub fn iter(&self) -> RecordIter<'_> {
        RecordIter { bytes: &self.bytes, remaining: self.count, checked_end: false }
    }
}

impl<'a> IntoIterator for &'a Records {
    type Item = Result<Record<'a>, RecordError>;
    type IntoIter = RecordIter<'a>;

    fn into_iter(self) -> RecordIter<'a> {
        self.iter()
    }
}

/// An iterator over the records of a batch (`DefaultRecordBatch.RecordIterator`).
#[derive(Debug, Clone)]
pub struct RecordIter<'a> {
    bytes: &'a [u8],
    remaining: i32,
    checked_end: bool,
}

impl<'a> Iterator for RecordIter<'a> {
    type Item = Result<Record<'a>, RecordError>;

    fn next(&mut self) -> Option<Self::Item> {
        if self.remaining <= 0 {
            let first_time = !std::mem::replace(&mut self.checked_end, true);
            if first_time && (self.remaining < 0 || !self.bytes.is_empty()) {
                return Some(Err(self.end_error()));
            }
            return None;
        }
        self.remaining -= 1;
        let record = read_record(&mut self.bytes);
        if record.is_err() {
            self.remaining = 0;
            self.checked_end = true;
        }
        Some(record)
    }
}

impl RecordIter<'_> {
    fn end_error(&self) -> RecordError {
        if self.remaining < 0 {
            return RecordError::invalid(format!("found invalid record count {}", self.remaining));
        }
        RecordError::invalid(format!(
            "{} bytes are left after the last record of the batch",
            self.bytes.len()
        ))
    }
}

/// Reads one record, length prefix included, from the front of `bytes` (`DefaultRecord.readFrom`).
pub fn read_record<'a>(bytes: &mut &'a [u8]) -> Result<Record<'a>, RecordError> {
    let size =
        read_i32(bytes).ok_or_else(|| RecordError::invalid("the batch ends before its last record"))?;
    let mut body = usize::try_from(size).ok().and_then(|size| bytes.split_off(..size)).ok_or_else(|| {
        RecordError::invalid(format!("record size {size} exceeds the remaining {} bytes", bytes.len()))
    })?;
    let record = read_body(&mut body, size as u32)
        .ok_or_else(|| RecordError::invalid("found invalid record structure"))?;
    if !body.is_empty() {
        return Err(RecordError::invalid(format!(
            "record of {size} bytes has {} trailing bytes",
            body.len()
        )));
    }
    Ok(record)
}

fn read_body<'a>(body: &mut &'a [u8], size: u32) -> Option<Record<'a>> {
    let attributes = *body.split_off_first()? as i8;
    let timestamp_delta = read_i64(body)?;
    let offset_delta = read_i32(body)?;
    let key = read_nullable(body)?;
    let value = read_nullable(body)?;
    let count = read_i32(body)?;
    // A header takes at least two bytes, so an excessive count fails once the bytes run out.
    // Nothing is allocated for it.
    if count < 0 {
        return None;
    }
    let headers = *body;
    for _ in 0..count {
        read_header(body)?;
    }
    let bytes = &headers[..headers.len() - body.len()];
    let headers = Headers { count, bytes };
    Some(Record { attributes, offset_delta, timestamp_delta, key, value, headers, size })
}

fn read_header<'a>(bytes: &mut &'a [u8]) -> Option<Header<'a>> {
    let key = read_nullable(bytes)??;
    let value = read_nullable(bytes)?;
    Some(Header { key, value })
}

/// Reads nullable bytes. As in Kafka, any negative length means null (`Utils.readBytes`).
fn read_nullable<'a>(bytes: &mut &'a [u8]) -> Option<Option<&'a [u8]>> {
    let Ok(size) = usize::try_from(read_i32(bytes)?) else { return Some(None) };
    bytes.split_off(..size).map(Some)
}
