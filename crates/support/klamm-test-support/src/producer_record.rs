//! The argument and the result of `Cluster::produce`.

/// A record to produce. A string or a byte vector converts to a record with that value.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
#[non_exhaustive]
#[must_use]
pub struct ProducerRecord {
    /// The key, if there is one.
    pub key: Option<Vec<u8>>,
    /// The value, or `None` for a tombstone.
    pub value: Option<Vec<u8>>,
    /// The headers' keys and values, in order.
    pub headers: Vec<(String, Vec<u8>)>,
    /// The partition. By default, the key selects it as in the Java client, and records without a
    /// key are spread over all partitions.
    pub partition: Option<i32>,
}

impl ProducerRecord {
    /// Creates a record with a value.
    pub fn new(value: impl AsRef<[u8]>) -> Self {
        Self { value: Some(value.as_ref().to_vec()), ..Self::default() }
    }

    /// Creates a record with a key and a null value.
    pub fn tombstone(key: impl AsRef<[u8]>) -> Self {
        Self::default().key(key)
    }

    /// Sets the key.
    pub fn key(mut self, key: impl AsRef<[u8]>) -> Self {
        self.key = Some(key.as_ref().to_vec());
        self
    }

    /// Adds a header.
    pub fn header(mut self, key: impl Into<String>, value: impl AsRef<[u8]>) -> Self {
        self.headers.push((key.into(), value.as_ref().to_vec()));
        self
    }

    /// Sets the partition.
    pub const fn partition(mut self, partition: i32) -> Self {
        self.partition = Some(partition);
        self
    }
}

impl<T: AsRef<[u8]>> From<T> for ProducerRecord {
    fn from(value: T) -> Self {
        Self::new(value)
    }
}

/// The position of a produced record.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
#[non_exhaustive]
pub struct RecordMetadata {
    /// The partition.
    pub partition: i32,
    /// The offset.
    pub offset: i64,
}

impl RecordMetadata {
    pub const fn new(partition: i32, offset: i64) -> Self {
        Self { partition, offset }
    }
}
