//! Identifiers of nodes, connections and partitions.

pub use klamm_types::{ConnectionId, NodeId, TopicPartition};
use klamm_wire::{StrBytes, Uuid};

/// A partition, identified by topic id and index. Unlike a name, the id changes when a topic is
/// deleted and recreated.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct TopicIdPartition {
    pub topic_id: Uuid,
    pub partition: i32,
}

/// Formats a UUID as Kafka does: URL-safe base64 without padding (`Uuid.toString`).
pub fn uuid_text(id: Uuid) -> StrBytes {
    StrBytes::from(klamm_wire::encode_uuid(id))
}

/// Returns `true` if Kafka itself writes a topic. A user's topic can start with `__` too.
pub fn is_internal_topic(topic: &str) -> bool {
    matches!(
        topic,
        "__consumer_offsets" | "__transaction_state" | "__share_group_state" | "__cluster_metadata"
    )
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn uuid_is_formatted_like_kafka() {
        let id = Uuid::from_u128(0x0123_4567_89ab_cdef_fedc_ba98_7654_3210);
        assert_eq!(&*uuid_text(id), "ASNFZ4mrze_-3LqYdlQyEA");
    }
}
