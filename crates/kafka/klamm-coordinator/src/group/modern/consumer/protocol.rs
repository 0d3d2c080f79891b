//! The subscription and assignment formats of classic consumers (Kafka's `ConsumerProtocol`). Newer
//! versions only append fields, so an unknown version is parsed as the latest known one.

use bytes::{Buf, BufMut, Bytes, BytesMut};
use klamm_wire::StrBytes;

use crate::owned::to_owned_str;

/// The latest version of both schemas.
const LATEST_VERSION: i16 = 3;

/// A consumer's subscription.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(super) struct Subscription {
    /// The schema version.
    pub(super) version: i16,
    pub(super) topics: Vec<StrBytes>,
    /// The owned partitions, since version 1.
    pub(super) owned: Vec<(StrBytes, Vec<i32>)>,
    /// The consumer's rack, since version 3.
    pub(super) rack_id: Option<StrBytes>,
}

/// A consumer's assignment.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(super) struct Assignment {
    pub(super) partitions: Vec<(StrBytes, Vec<i32>)>,
    /// Whether a custom assignor added user data.
    pub(super) has_user_data: bool,
}

/// Parses a subscription, or returns `None` if it is malformed.
pub(super) fn subscription(mut bytes: Bytes) -> Option<Subscription> {
    let version = bytes.try_get_i16().ok().filter(|version| *version >= 0)?;
    let known = version.min(LATEST_VERSION);
    let topics = array(&mut bytes, string)?;
    skip_user_data(&mut bytes)?;
    let owned = if known >= 1 { array(&mut bytes, topic_partitions)? } else { Vec::new() };
    if known >= 2 {
        bytes.try_get_i32().ok()?;
    }
    let rack_id = if known >= 3 { nullable_string(&mut bytes)? } else { None };
    Some(Subscription { version, topics, owned, rack_id })
}

/// Parses an assignment, or returns `None` if it is malformed.
pub(super) fn assignment(mut bytes: Bytes) -> Option<Assignment> {
    bytes.try_get_i16().ok().filter(|version| *version >= 0)?;
    let partitions = array(&mut bytes, topic_partitions)?;
    let has_user_data = skip_user_data(&mut bytes)? > 0;
    Some(Assignment { partitions, has_user_data })
}

/// Serializes an assignment for a consumer whose subscription has this version.
pub(super) fn write_assignment(version: i16, partitions: &[(StrBytes, Vec<i32>)]) -> Bytes {
    let mut out = BytesMut::new();
    let length = |length: usize| i32::try_from(length).unwrap_or(i32::MAX);
    out.put_i16(version.min(LATEST_VERSION));
    out.put_i32(length(partitions.len()));
    for (topic, partitions) in partitions {
        out.put_i16(i16::try_from(topic.len()).unwrap_or(i16::MAX));
        out.put_slice(topic.as_bytes());
        out.put_i32(length(partitions.len()));
        for partition in partitions {
            out.put_i32(*partition);
        }
    }
    // Null user data.
    out.put_i32(-1);
    out.freeze()
}

/// Parses an array. It does not preallocate, because the length is untrusted.
fn array<T>(bytes: &mut Bytes, read: impl Fn(&mut Bytes) -> Option<T>) -> Option<Vec<T>> {
    let count = usize::try_from(bytes.try_get_i32().ok()?).ok()?;
    let mut elements = Vec::new();
    for _ in 0..count {
        elements.push(read(bytes)?);
    }
    Some(elements)
}

fn string(bytes: &mut Bytes) -> Option<StrBytes> {
    nullable_string(bytes)?
}

/// Parses a nullable string. Returns `None` if it is malformed and `Some(None)` if it is null.
fn nullable_string(bytes: &mut Bytes) -> Option<Option<StrBytes>> {
    let length = bytes.try_get_i16().ok()?;
    let Ok(length) = usize::try_from(length) else { return (length == -1).then_some(None) };
    if bytes.remaining() < length {
        return None;
    }
    StrBytes::from_utf8(bytes.split_to(length)).ok().map(|text| Some(to_owned_str(&text)))
}

fn topic_partitions(bytes: &mut Bytes) -> Option<(StrBytes, Vec<i32>)> {
    let topic = string(bytes)?;
    let partitions = array(bytes, |bytes| bytes.try_get_i32().ok())?;
    Some((topic, partitions))
}

/// Skips the user data and returns its length.
fn skip_user_data(bytes: &mut Bytes) -> Option<usize> {
    let length = usize::try_from(bytes.try_get_i32().ok()?).unwrap_or(0);
    if bytes.remaining() < length {
        return None;
    }
    bytes.advance(length);
    Some(length)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn assignment_round_trips_and_rejects_truncation() {
        let partitions = vec![(StrBytes::from_static_str("t"), vec![0, 3]), (StrBytes::default(), vec![])];
        let written = write_assignment(1, &partitions);
        let read = assignment(written.clone()).unwrap();
        assert_eq!(read, Assignment { partitions, has_user_data: false });
        for end in 0..written.len() {
            assert_eq!(assignment(written.slice(..end)), None, "the first {end} bytes");
        }
    }

    #[test]
    fn array_length_beyond_buffer_is_malformed() {
        let mut bytes = BytesMut::new();
        bytes.put_i16(0);
        bytes.put_i32(i32::MAX);
        assert_eq!(subscription(bytes.freeze()), None);
    }
}
