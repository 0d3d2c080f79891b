//! Parses the subscriptions and assignments of the members of a classic group.

use bytes::{Buf as _, Bytes};
use klamm_common::TopicPartition;
use klamm_wire::StrBytes;
use klamm_wire::consumer_protocol::{array, skip_user_data, string};

/// Returns the partitions in a classic consumer's assignment (`ConsumerProtocolAssignment`, whose
/// layout is the same in every version). Returns an empty list if the bytes are not an assignment.
pub fn assigned_partitions(assignment: &Bytes) -> Vec<TopicPartition> {
    let mut partitions = Vec::new();
    let mut rest = assignment.clone();
    // Stop at the first malformed field and keep the partitions parsed so far.
    let _ = rest.try_get_i16().ok().and_then(|_version| read(rest, &mut partitions));
    partitions
}

/// Returns the partitions that a joining consumer keeps during a cooperative rebalance (KIP-429).
/// Returns an empty list if the bytes are not a `ConsumerProtocolSubscription`.
pub fn owned_partitions(subscription: &Bytes) -> Vec<TopicPartition> {
    let mut partitions = Vec::new();
    let mut rest = subscription.clone();
    // Version 0 ends before the partitions.
    let _ = subscription_topics(&mut rest).and_then(|_| read(rest, &mut partitions));
    partitions
}

/// Parses the topics from a `ConsumerProtocolSubscription`, or returns `None` if it is malformed.
/// It is always read as version 0, which is a prefix of every version. Advances `bytes` past
/// that prefix.
pub fn subscription_topics(bytes: &mut Bytes) -> Option<Vec<StrBytes>> {
    let version = bytes.try_get_i16().ok()?;
    if version < 0 {
        return None;
    }
    let topics = array(bytes, string)?;
    skip_user_data(bytes)?;
    Some(topics)
}

fn read(mut rest: Bytes, partitions: &mut Vec<TopicPartition>) -> Option<()> {
    for _ in 0..rest.try_get_i32().ok()? {
        let topic = string(&mut rest)?;
        for _ in 0..rest.try_get_i32().ok()? {
            partitions.push(TopicPartition::new(topic.clone(), rest.try_get_i32().ok()?));
        }
    }
    Some(())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn parses_partitions_from_assignment() {
        let bytes =
            Bytes::from_static(b"\0\x03\0\0\0\x01\0\x01t\0\0\0\x02\0\0\0\0\0\0\0\x02\xff\xff\xff\xff");
        let t = |partition| TopicPartition::new(StrBytes::from_static_str("t"), partition);
        assert_eq!(assigned_partitions(&bytes), [t(0), t(2)]);
        assert_eq!(
            assigned_partitions(&bytes.slice(..17)),
            [t(0)],
            "partitions before the truncation are kept"
        );
        assert!(assigned_partitions(&Bytes::from_static(b"anything else")).is_empty());
        assert!(assigned_partitions(&Bytes::new()).is_empty());
    }
}
