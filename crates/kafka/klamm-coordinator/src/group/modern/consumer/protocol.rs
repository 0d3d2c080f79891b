//! The subscription and assignment formats of classic consumers (Kafka's `ConsumerProtocol`). Newer
//! versions only append fields, so an unknown version is parsed as the latest known one.

use bytes::{Buf, BufMut, Bytes, BytesMut};
use klamm_wire::StrBytes;
use klamm_wire::consumer_protocol::{
    array, nullable_string, put_topic_partitions, skip_user_data, string, topic_partitions,
};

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
    out.put_i16(version.min(LATEST_VERSION));
    put_topic_partitions(&mut out, partitions);
    // Null user data.
    out.put_i32(-1);
    out.freeze()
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
