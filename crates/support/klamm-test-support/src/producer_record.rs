//! The argument and the result of `Cluster::produce`.

/// A key or a value. Bytes are sent as they are. Text is encoded if the cluster's Schema Registry
/// has the subject `TOPIC-key` or `TOPIC-value`: as JSON, or else as one string.
pub trait Payload {
    /// Whether the type is text.
    const IS_TEXT: bool;

    /// Returns the bytes, which are UTF-8 for text.
    fn to_bytes(&self) -> Vec<u8>;
}

macro_rules! payloads {
    ($is_text:literal: $($type:ty),*) => {$(
        impl Payload for $type {
            const IS_TEXT: bool = $is_text;

            fn to_bytes(&self) -> Vec<u8> {
                self[..].to_owned().into()
            }
        }
    )*};
}

payloads!(true: str, String, Box<str>, std::borrow::Cow<'_, str>);
payloads!(false: [u8], Vec<u8>, Box<[u8]>, std::borrow::Cow<'_, [u8]>, bytes::Bytes);

impl<const N: usize> Payload for [u8; N] {
    const IS_TEXT: bool = false;

    fn to_bytes(&self) -> Vec<u8> {
        self.to_vec()
    }
}

impl<T: Payload + ?Sized> Payload for &T {
    const IS_TEXT: bool = T::IS_TEXT;

    fn to_bytes(&self) -> Vec<u8> {
        T::to_bytes(self)
    }
}

/// A record to produce. A [`Payload`], such as a string or a byte vector, converts to a record with
/// that value.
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
    /// Whether the key is text, to which a schema applies.
    pub is_key_text: bool,
    /// Whether the value is text, to which a schema applies.
    pub is_value_text: bool,
    /// The subject of the value's schema, if it is not `TOPIC-value`.
    pub subject: Option<String>,
    /// The version of the value's schema, if it is not the latest.
    pub version: Option<u32>,
}

impl ProducerRecord {
    /// Creates a record with a value.
    pub fn new<T: Payload>(value: T) -> Self {
        Self { value: Some(value.to_bytes()), is_value_text: T::IS_TEXT, ..Self::default() }
    }

    /// Creates a record with a key and a null value.
    pub fn tombstone(key: impl Payload) -> Self {
        Self::default().key(key)
    }

    /// Sets the key.
    pub fn key<T: Payload>(mut self, key: T) -> Self {
        self.key = Some(key.to_bytes());
        self.is_key_text = T::IS_TEXT;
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

    /// Encodes the value with a schema of this subject instead of `TOPIC-value`.
    pub fn subject(mut self, subject: impl Into<String>) -> Self {
        self.subject = Some(subject.into());
        self
    }

    /// Encodes the value with this version of its subject instead of the latest.
    pub const fn version(mut self, version: u32) -> Self {
        self.version = Some(version);
        self
    }
}

impl<T: Payload> From<T> for ProducerRecord {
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
