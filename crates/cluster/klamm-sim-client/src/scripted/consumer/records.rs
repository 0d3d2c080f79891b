//! Decodes the records of a Fetch response for a consumer (`CompletedFetch`).

use std::collections::VecDeque;

use bytes::Bytes;
use klamm_common::TopicPartition;
use klamm_wire::{FetchPartition, RecordError};

use super::subscription_state::Position;
use crate::rules::fetch::{self, FetchedBatch};
use crate::scripted::op::ConsumedRecord;

/// Returns the visible records from `position` on, and the position after them.
///
/// # Errors
///
/// Returns a description of the problem if the data is corrupt.
pub(super) fn read(
    name: &TopicPartition,
    response: &FetchPartition,
    position: Position,
    read_committed: bool,
) -> Result<(VecDeque<ConsumedRecord>, Position), String> {
    let (mut records, mut next_position) = (VecDeque::new(), position);
    for fetched in fetch::batches(response, read_committed) {
        let fetched = fetched.map_err(|error| error.to_string())?;
        let batch = &fetched.batch;
        if !batch.crc_holds() {
            return Err(format!("the batch at offset {} has an invalid CRC", batch.header.base_offset));
        }
        if fetched.is_visible {
            push_records(name, &fetched, position.offset, &mut records).map_err(|error| error.to_string())?;
        }
        if batch.header.next_offset() > next_position.offset {
            next_position.offset = batch.header.next_offset();
            next_position.epoch = Some(batch.header.partition_leader_epoch).filter(|epoch| *epoch >= 0);
        }
    }
    Ok((records, next_position))
}

fn push_records(
    name: &TopicPartition,
    fetched: &FetchedBatch,
    from: i64,
    to: &mut VecDeque<ConsumedRecord>,
) -> Result<(), RecordError> {
    let header = &fetched.batch.header;
    fetched.for_each_record(from, |offset, record| {
        let timestamp = if header.is_log_append_time() {
            header.max_timestamp
        } else {
            header.base_timestamp.wrapping_add(record.timestamp_delta)
        };
        to.push_back(ConsumedRecord {
            partition: name.clone(),
            offset,
            leader_epoch: header.partition_leader_epoch,
            timestamp,
            key: record.key.map(Bytes::copy_from_slice),
            value: record.value.map(Bytes::copy_from_slice),
        });
    })
}
