//! Decodes the subscriptions and assignments in classic groups (`ConsumerProtocol`).
//!
//! Group members write these bytes, and brokers do not validate them. No memory is therefore
//! reserved for the counts that they contain.

use bytes::Buf as _;
use klamm_wire::consumer_protocol::{array, string};

/// The protocol type of groups whose members are consumers. Other groups, such as those of Kafka
/// Connect and Schema Registry, have their own formats.
pub const CONSUMER_PROTOCOL_TYPE: &str = "consumer";

/// Returns the topics of a member's assignment with their partitions, or `None` if the bytes are
/// not an assignment. A member that has not received an assignment has no partitions.
pub fn assigned_partitions(mut bytes: &[u8]) -> Option<Vec<(String, Vec<i32>)>> {
    if bytes.is_empty() {
        return Some(Vec::new());
    }
    // All versions start with the same fields.
    bytes.try_get_i16().ok()?;
    array(&mut bytes, |bytes| Some((topic(bytes)?, array(bytes, |bytes| bytes.try_get_i32().ok())?)))
}

/// Returns the topics of a member's subscription, or `None` if the bytes are not a subscription.
pub fn subscribed_topics(mut bytes: &[u8]) -> Option<Vec<String>> {
    bytes.try_get_i16().ok()?;
    array(&mut bytes, topic)
}

fn topic(bytes: &mut &[u8]) -> Option<String> {
    /// The maximum length of a topic name. Callers copy the name for each partition.
    const MAX_LEN: usize = 249;
    string(bytes).filter(|name| name.len() <= MAX_LEN).map(|name| name.to_string())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn decodes_assignment_and_subscription() {
        let assignment = b"\0\x03\0\0\0\x01\0\x01t\0\0\0\x02\0\0\0\0\0\0\0\x02\xff\xff\xff\xff";
        assert_eq!(assigned_partitions(assignment), Some(vec![("t".to_owned(), vec![0, 2])]));
        assert_eq!(assigned_partitions(b""), Some(vec![]));
        assert_eq!(subscribed_topics(b"\0\0\0\0\0\x02\0\x01a\0\x01b"), Some(vec!["a".into(), "b".into()]));
    }

    #[test]
    fn other_formats_and_huge_counts_are_rejected() {
        let inputs: [&[u8]; 4] = [
            br#"{"error":0,"master":"sr-1"}"#,
            b"\0\0\x7f\xff\xff\xff",
            b"\0\0\xff\xff\xff\xff",
            b"\0\0\0\0\0\x02\0\x01t\x7f\xff\xff\xff",
        ];
        for bytes in inputs {
            assert_eq!((assigned_partitions(bytes), subscribed_topics(bytes)), (None, None), "{bytes:?}");
        }
    }
}
