//! Reads the batches of the internal topics without a coordinator.

use klamm_wire::{RecordBatch, StrBytes};

use crate::{group, share_coordinator, transaction};

/// Returns the number of records in a batch that the topic's coordinator would skip when it loads
/// its log. Any other topic has none.
pub fn undecodable_records(topic: &str, batch: &RecordBatch) -> usize {
    let decoded = match topic {
        _ if batch.header.is_control() => return 0,
        "__consumer_offsets" => group::records::decode(batch).len(),
        "__transaction_state" => transaction::records::decode(batch).len(),
        "__share_group_state" => share_coordinator::records::decode(batch).len(),
        _ => return 0,
    };
    usize::try_from(batch.header.records_count).unwrap_or(0).saturating_sub(decoded)
}

/// Returns the producer ids and their transactional ids in a batch of `__transaction_state`.
pub fn transactional_ids(batch: &RecordBatch) -> Vec<(i64, StrBytes)> {
    let mut ids = Vec::new();
    for (id, metadata) in transaction::records::decode(batch) {
        ids.extend(metadata.map(|metadata| (metadata.producer_id, id)));
    }
    ids
}
