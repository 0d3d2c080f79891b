//! The key of share-partition state: group, topic and partition (`SharePartitionKey`).

use klamm_log::checkpoint::{decode_uuid, encode_uuid};
use klamm_wire::{StrBytes, Uuid};

use crate::partition_for;

/// A topic partition as consumed by one share group.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct SharePartitionKey {
    pub group: StrBytes,
    pub topic_id: Uuid,
    pub partition: i32,
}

impl SharePartitionKey {
    /// Creates a key with a copy of the group id, because a slice would keep the request's buffer
    /// alive.
    pub fn new(group: &str, topic_id: Uuid, partition: i32) -> Self {
        Self { group: StrBytes::from_string(group.to_owned()), topic_id, partition }
    }

    /// Parses the format of [`SharePartitionKey::coordinator_key`]. Splits from the right, because
    /// a group id may contain colons.
    pub fn parse(key: &str) -> Option<Self> {
        let mut parts = key.rsplitn(3, ':');
        let (partition, topic_id, group) = (parts.next()?, parts.next()?, parts.next()?);
        if group.trim().is_empty() {
            return None;
        }
        Some(Self::new(group, decode_uuid(topic_id)?, partition.parse().ok()?))
    }

    /// Returns the key for FindCoordinator requests (`asCoordinatorKey`).
    pub fn coordinator_key(&self) -> String {
        format!("{}:{}:{}", self.group, encode_uuid(self.topic_id), self.partition)
    }

    /// Returns the partition of `__share_group_state` that stores this key, given the topic's
    /// partition count.
    pub fn coordinator_partition(&self, partitions: i32) -> i32 {
        partition_for(&self.coordinator_key(), partitions)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn coordinator_key_round_trips() {
        let key =
            SharePartitionKey::new("a:b", Uuid::from_u128(0x0123_4567_89ab_cdef_fedc_ba98_7654_3210), 7);
        assert_eq!(key.coordinator_key(), "a:b:ASNFZ4mrze_-3LqYdlQyEA:7");
        assert_eq!(SharePartitionKey::parse(&key.coordinator_key()), Some(key));
        for invalid in ["", "g", "g:7", ":ASNFZ4mrze_-3LqYdlQyEA:7", "g:x:7", "g:ASNFZ4mrze_-3LqYdlQyEA:x"] {
            assert_eq!(SharePartitionKey::parse(invalid), None, "{invalid}");
        }
    }
}
