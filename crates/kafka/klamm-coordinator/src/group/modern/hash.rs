//! The metadata hash that detects changes to a group's subscribed topics (KIP-1101; Kafka's
//! `Utils.computeGroupHash`, `computeTopicHash`).

use klamm_sorted::DynSort as _;
use klamm_wire::StrBytes;
use twox_hash::XxHash3_64;

use crate::host::Host;

/// The version of the hash (`TOPIC_HASH_MAGIC_BYTE`).
const TOPIC_HASH_MAGIC: u8 = 0;

/// Hashes a topic's id, name, partitions and replica racks. Returns `None` if the topic does not
/// exist.
pub(crate) fn topic_hash(name: &StrBytes, host: &dyn Host) -> Option<i64> {
    let topic = host.topic(name)?;
    let mut bytes = vec![TOPIC_HASH_MAGIC];
    let (most, least) = topic.id.as_u64_pair();
    bytes.extend(most.to_le_bytes());
    bytes.extend(least.to_le_bytes());
    put_string(&mut bytes, name);
    bytes.extend(topic.partitions.to_le_bytes());
    for partition in 0..topic.partitions {
        bytes.extend(partition.to_le_bytes());
        let mut racks = host.partition_racks(name, partition);
        racks.dyn_sort();
        for rack in racks {
            bytes.extend(utf16_length(&rack).to_le_bytes());
            put_string(&mut bytes, &rack);
        }
    }
    Some(XxHash3_64::oneshot(&bytes) as i64)
}

/// Combines topic hashes, which must be ordered by topic name. Returns 0 if there are none.
pub(crate) fn group_hash(topics: impl Iterator<Item = i64>) -> i64 {
    let bytes: Vec<u8> = topics.flat_map(i64::to_le_bytes).collect();
    if bytes.is_empty() { 0 } else { XxHash3_64::oneshot(&bytes) as i64 }
}

/// Appends the UTF-16 code units and then their count, like hash4j's `putString`.
fn put_string(bytes: &mut Vec<u8>, text: &str) {
    bytes.extend(text.encode_utf16().flat_map(u16::to_le_bytes));
    bytes.extend(utf16_length(text).to_le_bytes());
}

fn utf16_length(text: &str) -> i32 {
    i32::try_from(text.encode_utf16().count()).unwrap_or(i32::MAX)
}
