//! The records in a log.

use bytes::Bytes;

use crate::{Error, ErrorKind};

/// A record in a log, with its timestamp and headers.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct LogRecord {
    /// The index of the record's partition.
    pub partition: i32,
    /// The record's offset.
    pub offset: i64,
    /// The leader epoch of the record's batch.
    pub leader_epoch: i32,
    /// Whether this is a control record (a transaction marker).
    pub control: bool,
    /// The key, if there is one.
    pub key: Option<Bytes>,
    /// The value, or `None` for a tombstone.
    pub value: Option<Bytes>,
    /// The timestamp that a consumer sees, in milliseconds since the Unix epoch, or -1.
    pub timestamp: i64,
    /// Whether the broker set the timestamp (`LogAppendTime`) rather than the producer.
    pub is_log_append_time: bool,
    /// The headers, in order, including duplicates.
    pub headers: Vec<RecordHeader>,
    /// The key and the value as the Schema Registry has decoded them, if one has a schema id.
    /// [`Self::decoded_value`] is more convenient.
    pub decoded: Option<Box<DecodedRecord>>,
}

/// The parts of a record that have a schema id.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct DecodedRecord {
    /// The key's JSON, or the reason that it cannot be decoded.
    pub key: Option<Result<String, String>>,
    /// The value's JSON, or the reason that it cannot be decoded.
    pub value: Option<Result<String, String>>,
}

impl LogRecord {
    /// Returns the key as a string, or `None` if it is null or not valid UTF-8.
    pub fn key_str(&self) -> Option<&str> {
        str::from_utf8(self.key.as_deref()?).ok()
    }

    /// Returns the value as a string, or `None` if it is null or not valid UTF-8.
    pub fn value_str(&self) -> Option<&str> {
        str::from_utf8(self.value.as_deref()?).ok()
    }

    /// Returns the value as JSON if it has a schema id of the cluster's Schema Registry, and
    /// otherwise its text. A tombstone is `null`. Parse it with a library such as `serde_json`.
    ///
    /// # Errors
    ///
    /// Returns an error if the value does not match its schema, or is binary and has no schema id.
    pub fn decoded_value(&self) -> Result<&str, Error> {
        self.decode("value", self.value.as_deref(), self.decoded.as_ref().and_then(|own| own.value.as_ref()))
    }

    /// Like [`Self::decoded_value`], for the key.
    ///
    /// # Errors
    ///
    /// See [`Self::decoded_value`].
    pub fn decoded_key(&self) -> Result<&str, Error> {
        self.decode("key", self.key.as_deref(), self.decoded.as_ref().and_then(|own| own.key.as_ref()))
    }

    fn decode<'a>(
        &self,
        field: &str,
        bytes: Option<&'a [u8]>,
        decoded: Option<&'a Result<String, String>>,
    ) -> Result<&'a str, Error> {
        let result = match (decoded, bytes) {
            (Some(decoded), _) => decoded.as_deref().map_err(String::as_str),
            (None, Some(bytes)) => str::from_utf8(bytes).map_err(|_| "it is binary, and has no schema id"),
            (None, None) => Ok("null"),
        };
        result.map_err(|reason| {
            let Self { partition, offset, .. } = self;
            let message =
                format!("cannot decode the {field} at offset {offset} of partition {partition}: {reason}");
            Error::new(ErrorKind::InvalidInput, message)
        })
    }

    /// Returns the value of the last header with this key, as Java's `Headers.lastHeader` does, or
    /// `None` if there is no such header or its value is null.
    pub fn header(&self, key: &str) -> Option<&[u8]> {
        self.headers.iter().rfind(|header| header.key == key)?.value.as_deref()
    }

    /// Like [`Self::header`], but also returns `None` if the value is not valid UTF-8.
    pub fn header_str(&self, key: &str) -> Option<&str> {
        str::from_utf8(self.header(key)?).ok()
    }
}

/// A header of a record.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct RecordHeader {
    /// The key. Invalid UTF-8 is replaced, as in the Java client.
    pub key: String,
    /// The value, if there is one.
    pub value: Option<Bytes>,
}
