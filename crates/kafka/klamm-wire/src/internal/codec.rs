//! Kafka's encoding of message fields, used by the schemas that `cargo xtask codegen` generates in
//! the sibling modules and in [`messages`](crate::messages).
//!
//! Decoding is bounded by the input's size: no memory is reserved based on a count, and vectors
//! grow as their elements are read.

use std::ops::RangeInclusive;

use bytes::{Buf, BufMut, Bytes, BytesMut};
use kafka_protocol::messages::{BrokerId, GroupId, ProducerId, TopicName, TransactionalId};
use kafka_protocol::protocol::buf::ByteBuf;
use uuid::Uuid;

use crate::StrBytes;
use crate::record::varint;

/// The initial buffer capacity for a coordinator's record or key. Most contain only a few names and
/// numbers.
pub(crate) const RECORD: usize = 64;

/// An error from encoding or decoding a value with a schema.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum SchemaError {
    /// The schema does not have this version.
    #[error("{name} does not support version {version}")]
    UnsupportedVersion {
        /// The schema's name.
        name: &'static str,
        /// The requested version.
        version: i16,
    },
    /// A field that cannot be ignored is set, but the version does not have it.
    #[error("{field} is set, but version {version} does not support it")]
    NotInVersion {
        /// The field, as `Schema.field`.
        field: &'static str,
        /// The requested version.
        version: i16,
    },
    /// The schema has this tagged field only in other versions.
    #[error("version {version} has no field with tag {tag}")]
    TagNotInVersion {
        tag: u32,
        /// The version being decoded.
        version: i16,
    },
    /// The input ends within a value, or a length or count exceeds the remaining bytes.
    #[error("unexpected end of data")]
    TooShort,
    /// Bytes remain after the last field.
    #[error("{0} trailing bytes after the last field")]
    TrailingBytes(usize),
    /// A field is null although the schema forbids it, or a length is below -1.
    #[error("invalid length {0}")]
    InvalidLength(i64),
    /// A varint is too long.
    #[error("invalid varint")]
    InvalidVarint,
    /// A string is not valid UTF-8.
    #[error("a string is not UTF-8")]
    NotUtf8,
    /// A key or record has an unknown type.
    #[error("unknown record type {0}")]
    UnknownType(i16),
    /// A metadata record has an unknown frame version.
    #[error("unknown frame version {0}")]
    UnknownFrame(u32),
}

/// A versioned message.
pub trait Schema: Field + Default {
    /// Kafka's name for the message.
    const NAME: &'static str;
    /// The supported versions.
    const VERSIONS: RangeInclusive<i16>;
    /// The first flexible version (KIP-482), or `i16::MAX` if there is none.
    const FIRST_FLEXIBLE: i16;

    /// Encodes the value in `version`.
    fn encode<B: BufMut>(&self, version: i16, out: &mut B) -> Result<(), SchemaError> {
        Self::check(version)?;
        self.write(out, Form { version, flexible: version >= Self::FIRST_FLEXIBLE })
    }

    /// Decodes a value in `version` from the front of `bytes`, and leaves the remaining bytes.
    fn decode(version: i16, bytes: &mut Bytes) -> Result<Self, SchemaError> {
        Self::check(version)?;
        Self::read(bytes, Form { version, flexible: version >= Self::FIRST_FLEXIBLE })
    }

    /// Encodes the version followed by the value (`MessageUtil.toVersionPrefixedBytes`), which is
    /// the format of values in `__consumer_offsets` and `__transaction_state`.
    fn to_versioned_bytes(&self, version: i16) -> Result<Bytes, SchemaError> {
        let mut out = BytesMut::with_capacity(RECORD);
        out.put_i16(version);
        self.encode(version, &mut out)?;
        Ok(out.freeze())
    }

    /// Decodes the output of [`Schema::to_versioned_bytes`]. Returns the value and its version.
    fn from_versioned_bytes(bytes: &Bytes) -> Result<(Self, i16), SchemaError> {
        let mut bytes = bytes.clone();
        let version = bytes.try_get_i16().map_err(|_| SchemaError::TooShort)?;
        let value = Self::decode(version, &mut bytes)?;
        no_more(&bytes)?;
        Ok((value, version))
    }

    #[doc(hidden)]
    fn check(version: i16) -> Result<(), SchemaError> {
        if Self::VERSIONS.contains(&version) {
            return Ok(());
        }
        Err(SchemaError::UnsupportedVersion { name: Self::NAME, version })
    }
}

/// The encoding context: the message version, and whether it is flexible (compact lengths and
/// tagged fields).
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Form {
    pub version: i16,
    /// Whether lengths are compact and tagged fields follow each struct.
    pub flexible: bool,
}

/// A type that a schema field can have.
pub trait Field: Sized {
    /// Appends the value to `out`.
    fn write<B: BufMut>(&self, out: &mut B, form: Form) -> Result<(), SchemaError>;
    /// Reads a value from the front of `bytes`.
    fn read(bytes: &mut Bytes, form: Form) -> Result<Self, SchemaError>;
}

/// Returns an error if any bytes remain.
pub(crate) const fn no_more(bytes: &Bytes) -> Result<(), SchemaError> {
    match bytes.len() {
        0 => Ok(()),
        len => Err(SchemaError::TrailingBytes(len)),
    }
}

macro_rules! numbers {
    ($($ty:ty: $put:ident, $get:ident;)*) => {$(
        impl Field for $ty {
            fn write<B: BufMut>(&self, out: &mut B, _: Form) -> Result<(), SchemaError> {
                out.$put(*self);
                Ok(())
            }

            fn read(bytes: &mut Bytes, _: Form) -> Result<Self, SchemaError> {
                bytes.$get().map_err(|_| SchemaError::TooShort)
            }
        }
    )*};
}

numbers! {
    i8: put_i8, try_get_i8;
    i16: put_i16, try_get_i16;
    u16: put_u16, try_get_u16;
    i32: put_i32, try_get_i32;
    u32: put_u32, try_get_u32;
    i64: put_i64, try_get_i64;
    f64: put_f64, try_get_f64;
}

impl Field for bool {
    fn write<B: BufMut>(&self, out: &mut B, form: Form) -> Result<(), SchemaError> {
        i8::from(*self).write(out, form)
    }

    fn read(bytes: &mut Bytes, form: Form) -> Result<Self, SchemaError> {
        Ok(i8::read(bytes, form)? != 0)
    }
}

impl Field for Uuid {
    fn write<B: BufMut>(&self, out: &mut B, _: Form) -> Result<(), SchemaError> {
        out.put_slice(self.as_bytes());
        Ok(())
    }

    fn read(bytes: &mut Bytes, _: Form) -> Result<Self, SchemaError> {
        bytes.try_get_u128().map(Self::from_u128).map_err(|_| SchemaError::TooShort)
    }
}

impl Field for Option<StrBytes> {
    fn write<B: BufMut>(&self, out: &mut B, form: Form) -> Result<(), SchemaError> {
        write_string(self.as_ref(), out, form)
    }

    fn read(bytes: &mut Bytes, form: Form) -> Result<Self, SchemaError> {
        let len = if form.flexible { read_compact(bytes)? } else { i64::from(i16::read(bytes, form)?) };
        let Some(text) = take(bytes, len)? else { return Ok(None) };
        StrBytes::from_utf8(text).map(Some).map_err(|_| SchemaError::NotUtf8)
    }
}

impl Field for StrBytes {
    fn write<B: BufMut>(&self, out: &mut B, form: Form) -> Result<(), SchemaError> {
        write_string(Some(self), out, form)
    }

    fn read(bytes: &mut Bytes, form: Form) -> Result<Self, SchemaError> {
        Option::read(bytes, form)?.ok_or(SchemaError::InvalidLength(-1))
    }
}

/// Implements `Field` for `kafka-protocol`'s newtypes, such as `TopicName`.
macro_rules! named {
    ($($name:ident)*) => {$(
        impl Field for $name {
            fn write<B: BufMut>(&self, out: &mut B, form: Form) -> Result<(), SchemaError> {
                self.0.write(out, form)
            }

            fn read(bytes: &mut Bytes, form: Form) -> Result<Self, SchemaError> {
                Field::read(bytes, form).map(Self)
            }
        }
    )*};
}

named!(BrokerId GroupId ProducerId TopicName TransactionalId);

/// Like [`named`], for nullable fields.
macro_rules! named_or_null {
    ($($name:ident)*) => {$(
        impl Field for Option<$name> {
            fn write<B: BufMut>(&self, out: &mut B, form: Form) -> Result<(), SchemaError> {
                write_string(self.as_ref().map(|name| &name.0), out, form)
            }

            fn read(bytes: &mut Bytes, form: Form) -> Result<Self, SchemaError> {
                Ok(Option::<StrBytes>::read(bytes, form)?.map($name))
            }
        }
    )*};
}

named_or_null!(GroupId TopicName TransactionalId);

impl Field for Option<Bytes> {
    fn write<B: BufMut>(&self, out: &mut B, form: Form) -> Result<(), SchemaError> {
        write_bytes(self.as_ref(), out, form)
    }

    fn read(bytes: &mut Bytes, form: Form) -> Result<Self, SchemaError> {
        let len = read_length(bytes, form)?;
        take(bytes, len)
    }
}

impl Field for Bytes {
    fn write<B: BufMut>(&self, out: &mut B, form: Form) -> Result<(), SchemaError> {
        write_bytes(Some(self), out, form)
    }

    fn read(bytes: &mut Bytes, form: Form) -> Result<Self, SchemaError> {
        Option::read(bytes, form)?.ok_or(SchemaError::InvalidLength(-1))
    }
}

impl<T: Field> Field for Option<Vec<T>> {
    fn write<B: BufMut>(&self, out: &mut B, form: Form) -> Result<(), SchemaError> {
        write_array(self.as_deref(), out, form)
    }

    fn read(bytes: &mut Bytes, form: Form) -> Result<Self, SchemaError> {
        let Some(count) = read_count(bytes, form)? else { return Ok(None) };
        // Reserve no more than pushing the first element would.
        let mut elements = Vec::with_capacity(count.min(4));
        for _ in 0..count {
            elements.push(T::read(bytes, form)?);
        }
        Ok(Some(elements))
    }
}

impl<T: Field> Field for Vec<T> {
    fn write<B: BufMut>(&self, out: &mut B, form: Form) -> Result<(), SchemaError> {
        write_array(Some(self), out, form)
    }

    fn read(bytes: &mut Bytes, form: Form) -> Result<Self, SchemaError> {
        Option::read(bytes, form)?.ok_or(SchemaError::InvalidLength(-1))
    }
}

fn write_string<B: BufMut>(text: Option<&StrBytes>, out: &mut B, form: Form) -> Result<(), SchemaError> {
    if form.flexible {
        write_compact(text.map(|text| text.len()), out)?;
    } else {
        let len = text.map_or(Ok(-1), |text| i16::try_from(text.len()));
        out.put_i16(len.map_err(|_| too_long(text.map_or(0, |text| text.len())))?);
    }
    out.put_slice(text.map_or(&[], |text| text.as_bytes()));
    Ok(())
}

fn write_bytes<B: BufMut>(bytes: Option<&Bytes>, out: &mut B, form: Form) -> Result<(), SchemaError> {
    write_length(bytes.map(Bytes::len), out, form)?;
    out.put_slice(bytes.map_or(&[], |bytes| bytes));
    Ok(())
}

fn write_array<T: Field, B: BufMut>(
    elements: Option<&[T]>,
    out: &mut B,
    form: Form,
) -> Result<(), SchemaError> {
    let Some(elements) = elements else { return write_length(None, out, form) };
    write_length(Some(elements.len()), out, form)?;
    for element in elements {
        element.write(out, form)?;
    }
    Ok(())
}

fn write_length<B: BufMut>(len: Option<usize>, out: &mut B, form: Form) -> Result<(), SchemaError> {
    if form.flexible {
        return write_compact(len, out);
    }
    let encoded = len.map_or(Ok(-1), i32::try_from);
    out.put_i32(encoded.map_err(|_| too_long(len.unwrap_or_default()))?);
    Ok(())
}

fn write_compact(len: Option<usize>, out: &mut impl BufMut) -> Result<(), SchemaError> {
    let encoded = len.map_or(Ok(0), |len| u32::try_from(len + 1));
    varint::write_unsigned(out, encoded.map_err(|_| too_long(len.unwrap_or_default()))?);
    Ok(())
}

const fn too_long(len: usize) -> SchemaError {
    SchemaError::InvalidLength(len as i64)
}

fn read_length(bytes: &mut Bytes, form: Form) -> Result<i64, SchemaError> {
    if form.flexible { read_compact(bytes) } else { Ok(i64::from(i32::read(bytes, form)?)) }
}

/// Reads the number of elements in an array, or `None` if the array is null.
fn read_count(bytes: &mut Bytes, form: Form) -> Result<Option<usize>, SchemaError> {
    let count = match read_length(bytes, form)? {
        -1 => return Ok(None),
        count => usize::try_from(count).map_err(|_| SchemaError::InvalidLength(count))?,
    };
    // Every element takes at least one byte.
    if count > bytes.len() {
        return Err(SchemaError::TooShort);
    }
    Ok(Some(count))
}

fn read_compact(bytes: &mut Bytes) -> Result<i64, SchemaError> {
    Ok(i64::from(read_varint(bytes)?) - 1)
}

fn take(bytes: &mut Bytes, len: i64) -> Result<Option<Bytes>, SchemaError> {
    if len == -1 {
        return Ok(None);
    }
    let len = usize::try_from(len).map_err(|_| SchemaError::InvalidLength(len))?;
    if len > bytes.len() {
        return Err(SchemaError::TooShort);
    }
    Ok(Some(bytes.split_to(len)))
}

/// Reads an unsigned varint.
pub(crate) fn read_varint(bytes: &mut Bytes) -> Result<u32, SchemaError> {
    let mut rest = &bytes[..];
    let value = varint::read_unsigned(&mut rest).ok_or(SchemaError::InvalidVarint)?;
    let taken = bytes.len() - rest.len();
    bytes.advance(taken);
    Ok(value)
}

/// A writer for tagged fields. Tags must be added in ascending order.
#[derive(Debug, Default)]
pub(crate) struct TagWriter {
    count: u32,
    fields: BytesMut,
}

impl TagWriter {
    /// Adds a field.
    pub(crate) fn put(&mut self, tag: u32, value: &impl Field, form: Form) -> Result<(), SchemaError> {
        let mut field = BytesMut::with_capacity(RECORD);
        value.write(&mut field, form)?;
        self.count += 1;
        // The tag and the length are varints of at most five bytes each.
        self.fields.reserve(10 + field.len());
        varint::write_unsigned(&mut self.fields, tag);
        let len = u32::try_from(field.len()).map_err(|_| too_long(field.len()))?;
        varint::write_unsigned(&mut self.fields, len);
        self.fields.put_slice(&field);
        Ok(())
    }

    /// Appends the tagged fields to `out`.
    pub(crate) fn finish(self, out: &mut impl BufMut) {
        varint::write_unsigned(out, self.count);
        out.put_slice(&self.fields);
    }
}

/// Reads tagged fields and passes each to `field`, which returns `Ok(false)` for an unknown tag.
/// Unknown fields are skipped.
pub(crate) fn read_tags(
    bytes: &mut Bytes,
    mut field: impl FnMut(u32, &mut Bytes) -> Result<bool, SchemaError>,
) -> Result<(), SchemaError> {
    read_each_tag(bytes, &mut field)
}

/// Reads a nullable struct in a tagged field. Its presence marker is a varint that is 0 for null,
/// unlike the -1 of an untagged struct.
pub(crate) fn read_tagged_struct<T: Field>(bytes: &mut Bytes, form: Form) -> Result<Option<T>, SchemaError> {
    Ok(if i8::read(bytes, form)? > 0 { Some(T::read(bytes, form)?) } else { None })
}

/// The non-generic loop of [`read_tags`]. Hundreds of schemas call it, and a generic version would
/// be compiled for each of them.
fn read_each_tag(
    bytes: &mut Bytes,
    field: &mut dyn FnMut(u32, &mut Bytes) -> Result<bool, SchemaError>,
) -> Result<(), SchemaError> {
    for _ in 0..read_varint(bytes)? {
        let tag = read_varint(bytes)?;
        let len = i64::from(read_varint(bytes)?);
        let mut value = take(bytes, len)?.unwrap_or_default();
        if field(tag, &mut value)? {
            no_more(&value)?;
        }
    }
    Ok(())
}

/// Reads a message from the front of `bytes`, for
/// [`Decodable`](kafka_protocol::protocol::Decodable).
pub(crate) fn decode_front<M: Schema>(bytes: &mut impl ByteBuf, version: i16) -> Result<M, SchemaError> {
    let mut rest = bytes.peek_bytes(0..bytes.remaining());
    let message = M::decode(version, &mut rest)?;
    bytes.advance(bytes.remaining() - rest.len());
    Ok(message)
}

/// Implements `kafka-protocol`'s message traits for a schema, so that callers can use it like one
/// of that crate's messages.
macro_rules! message {
    ($message:ty, $header:expr, tagged from $tagged:expr) => {
        impl kafka_protocol::protocol::Message for $message {
            const VERSIONS: kafka_protocol::protocol::VersionRange = kafka_protocol::protocol::VersionRange {
                min: *<Self as Schema>::VERSIONS.start(),
                max: *<Self as Schema>::VERSIONS.end(),
            };
            const DEPRECATED_VERSIONS: Option<kafka_protocol::protocol::VersionRange> = None;
        }

        impl kafka_protocol::protocol::Encodable for $message {
            fn encode<B: kafka_protocol::protocol::buf::ByteBufMut>(
                &self,
                out: &mut B,
                version: i16,
            ) -> anyhow::Result<()> {
                Ok(Schema::encode(self, version, out)?)
            }

            fn compute_size(&self, version: i16) -> anyhow::Result<usize> {
                let mut out = bytes::BytesMut::new();
                Schema::encode(self, version, &mut out)?;
                Ok(out.len())
            }
        }

        impl kafka_protocol::protocol::Decodable for $message {
            fn decode<B: kafka_protocol::protocol::buf::ByteBuf>(
                bytes: &mut B,
                version: i16,
            ) -> anyhow::Result<Self> {
                Ok(crate::internal::codec::decode_front(bytes, version)?)
            }
        }

        impl kafka_protocol::protocol::HeaderVersion for $message {
            fn header_version(version: i16) -> i16 {
                i16::from(version >= $tagged) + $header
            }
        }
    };
}

/// Implements the traits for a request, given its API key and response type.
macro_rules! request {
    ($request:ty = $key:literal => $response:ty) => {
        crate::internal::codec::message!($request, 1, tagged from <$request as Schema>::FIRST_FLEXIBLE);

        impl kafka_protocol::protocol::Request for $request {
            const KEY: i16 = $key;
            type Response = $response;
        }
    };
}

/// Implements the traits for a response. ApiVersions responses have a non-flexible header in every
/// version, because a client reads them before it knows which versions the broker supports.
macro_rules! response {
    (ApiVersionsResponse) => {
        crate::internal::codec::message!(ApiVersionsResponse, 0, tagged from i16::MAX);
    };
    ($response:ty) => {
        crate::internal::codec::message!($response, 0, tagged from <$response as Schema>::FIRST_FLEXIBLE);
    };
}

pub(crate) use {message, request, response};
