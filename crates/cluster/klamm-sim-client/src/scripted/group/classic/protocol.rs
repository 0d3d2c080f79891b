//! The subscriptions and assignments that members exchange through the coordinator
//! (`ConsumerProtocol`, version 3).
//!
//! Both come from other members, so the decoder never preallocates from a declared count.

use bytes::{Buf, BufMut, Bytes, BytesMut};
use klamm_common::TopicPartition;
use klamm_sorted::{SortedMap, SortedSet};
use klamm_wire::StrBytes;
use klamm_wire::consumer_protocol::{put_length, put_string, put_topic_partitions, skip_user_data, string};

const VERSION: i16 = 3;

/// A member's subscribed topics and owned partitions.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub(super) struct Subscription {
    pub(super) topics: Vec<StrBytes>,
    pub(super) owned: SortedSet<TopicPartition>,
    /// The generation in which `owned` was assigned, or -1 if unknown.
    pub(super) generation: i32,
}

impl Subscription {
    pub(super) fn encode(&self) -> Bytes {
        let mut out = BytesMut::new();
        out.put_i16(VERSION);
        put_length(&mut out, self.topics.len());
        for topic in &self.topics {
            put_string(&mut out, topic);
        }
        out.put_i32(-1);
        put_partitions(&mut out, &self.owned);
        out.put_i32(self.generation);
        out.put_i16(-1);
        out.freeze()
    }

    /// Decodes any version. Returns `None` for malformed data.
    pub(super) fn decode(mut bytes: Bytes) -> Option<Self> {
        let version = bytes.try_get_i16().ok()?;
        let mut topics = Vec::new();
        for _ in 0..bytes.try_get_i32().ok()? {
            topics.push(string(&mut bytes)?);
        }
        let mut subscription = Self { topics, owned: SortedSet::new(), generation: -1 };
        skip_user_data(&mut bytes)?;
        if version >= 1 {
            subscription.owned = take_partitions(&mut bytes)?;
        }
        if version >= 2 {
            subscription.generation = bytes.try_get_i32().ok()?;
        }
        Some(subscription)
    }
}

pub(super) fn encode_assignment(partitions: &SortedSet<TopicPartition>) -> Bytes {
    let mut out = BytesMut::new();
    out.put_i16(VERSION);
    put_partitions(&mut out, partitions);
    out.put_i32(-1);
    out.freeze()
}

/// Decodes an assignment. Empty bytes are an empty assignment. Returns `None` for malformed data.
pub(super) fn decode_assignment(mut bytes: Bytes) -> Option<SortedSet<TopicPartition>> {
    if bytes.is_empty() {
        return Some(SortedSet::new());
    }
    bytes.try_get_i16().ok()?;
    take_partitions(&mut bytes)
}

fn put_partitions(out: &mut BytesMut, partitions: &SortedSet<TopicPartition>) {
    let mut by_topic: SortedMap<StrBytes, Vec<i32>> = SortedMap::new();
    for TopicPartition { topic, partition } in partitions {
        by_topic.entry(topic.clone()).or_default().push(*partition);
    }
    put_topic_partitions(out, &Vec::from_iter(by_topic));
}

fn take_partitions(bytes: &mut Bytes) -> Option<SortedSet<TopicPartition>> {
    let mut partitions = SortedSet::new();
    for _ in 0..bytes.try_get_i32().ok()? {
        let topic = string(bytes)?;
        for _ in 0..bytes.try_get_i32().ok()? {
            let partition = bytes.try_get_i32().ok()?;
            partitions.insert(TopicPartition { topic: topic.clone(), partition });
        }
    }
    Some(partitions)
}

#[cfg(test)]
mod tests {
    use super::*;

    fn partitions() -> SortedSet<TopicPartition> {
        [("a", 0), ("a", 2), ("b", 1)].map(|(topic, partition)| TopicPartition::new(topic, partition)).into()
    }

    #[test]
    fn subscription_and_assignment_round_trip() {
        let topics = vec!["a".into(), "b".into()];
        let subscription = Subscription { topics, owned: partitions(), generation: 7 };
        assert_eq!(Subscription::decode(subscription.encode()), Some(subscription));
        assert_eq!(decode_assignment(encode_assignment(&partitions())), Some(partitions()));
        assert_eq!(decode_assignment(Bytes::new()), Some(SortedSet::new()));
    }

    #[test]
    fn version_0_subscription_has_only_topics() {
        let old = Bytes::from_static(b"\0\0\0\0\0\x01\0\x01a\xff\xff\xff\xff");
        let wanted = Subscription { topics: vec!["a".into()], owned: SortedSet::new(), generation: -1 };
        assert_eq!(Subscription::decode(old), Some(wanted));
    }

    #[test]
    fn malformed_data_is_rejected() {
        let whole = Subscription { owned: partitions(), ..Subscription::default() }.encode();
        for len in 0..whole.len() - 6 {
            assert_eq!(Subscription::decode(whole.slice(..len)), None, "{len}");
        }
        assert_eq!(Subscription::decode(Bytes::from_static(b"\0\x03\x7f\xff\xff\xff")), None);
        assert_eq!(decode_assignment(Bytes::from_static(b"\0\x03\x7f\xff\xff\xff")), None);
    }
}
