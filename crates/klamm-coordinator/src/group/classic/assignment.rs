//! Parses the assignments that the leader of a classic group computes.

use bytes::{Buf as _, Bytes};
use klamm_common::TopicPartition;
use klamm_wire::StrBytes;

/// Returns the partitions in a classic consumer's assignment (`ConsumerProtocolAssignment`, whose
/// layout is the same in every version). Returns an empty list if the bytes are not an assignment.
pub fn assigned_partitions(assignment: &Bytes) -> Vec<TopicPartition> {
    let mut partitions = Vec::new();
    // Stop at the first malformed field and keep the partitions parsed so far.
    let _ = read(assignment.clone(), &mut partitions);
    partitions
}

fn read(mut rest: Bytes, partitions: &mut Vec<TopicPartition>) -> Option<()> {
    rest.try_get_i16().ok()?;
    for _ in 0..rest.try_get_i32().ok()? {
        let length = usize::try_from(rest.try_get_i16().ok()?).ok().filter(|length| *length <= rest.len())?;
        let topic = StrBytes::try_from(rest.split_to(length)).ok()?;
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
