//! The fields of the subscriptions and assignments of classic consumers (Kafka's
//! `ConsumerProtocol`). The functions that parse return `None` for malformed data.

use bytes::{Buf, BufMut, BytesMut};

use crate::StrBytes;

/// Parses an array. It does not preallocate, because the length is untrusted.
pub fn array<B: Buf, T>(bytes: &mut B, read: impl Fn(&mut B) -> Option<T>) -> Option<Vec<T>> {
    let count = usize::try_from(bytes.try_get_i32().ok()?).ok()?;
    let mut elements = Vec::new();
    for _ in 0..count {
        elements.push(read(bytes)?);
    }
    Some(elements)
}

pub fn string(bytes: &mut impl Buf) -> Option<StrBytes> {
    nullable_string(bytes)?
}

/// Parses a nullable string, and returns `Some(None)` if it is null. The string is a copy, so it
/// does not keep the buffer alive.
pub fn nullable_string(bytes: &mut impl Buf) -> Option<Option<StrBytes>> {
    let length = bytes.try_get_i16().ok()?;
    let Ok(length) = usize::try_from(length) else { return (length == -1).then_some(None) };
    if bytes.remaining() < length {
        return None;
    }
    let text = String::from_utf8(bytes.copy_to_bytes(length).to_vec()).ok()?;
    Some(Some(text.into()))
}

/// Parses a topic's name and partitions.
pub fn topic_partitions(bytes: &mut impl Buf) -> Option<(StrBytes, Vec<i32>)> {
    let topic = string(bytes)?;
    let partitions = array(bytes, |bytes| bytes.try_get_i32().ok())?;
    Some((topic, partitions))
}

/// Skips the user data and returns its length.
pub fn skip_user_data(bytes: &mut impl Buf) -> Option<usize> {
    let length = usize::try_from(bytes.try_get_i32().ok()?).unwrap_or(0);
    if bytes.remaining() < length {
        return None;
    }
    bytes.advance(length);
    Some(length)
}

/// Writes the length of an array.
pub fn put_length(out: &mut BytesMut, length: usize) {
    out.put_i32(i32::try_from(length).unwrap_or(i32::MAX));
}

pub fn put_string(out: &mut BytesMut, text: &str) {
    out.put_i16(i16::try_from(text.len()).unwrap_or(i16::MAX));
    out.put_slice(text.as_bytes());
}

/// Writes an array of topics with their partitions.
pub fn put_topic_partitions(out: &mut BytesMut, topics: &[(StrBytes, Vec<i32>)]) {
    put_length(out, topics.len());
    for (topic, partitions) in topics {
        put_string(out, topic);
        put_length(out, partitions.len());
        for partition in partitions {
            out.put_i32(*partition);
        }
    }
}
