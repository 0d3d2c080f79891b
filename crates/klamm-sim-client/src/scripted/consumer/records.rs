//! Decodes the records of a Fetch response for a consumer (`CompletedFetch`).

use std::collections::VecDeque;

use bytes::Bytes;
use klamm_common::TopicPartition;
use klamm_wire::{FetchPartition, RecordBatch};

use super::subscription_state::Position;
use crate::aborted::AbortedTxnFilter;
use crate::scripted::op::ConsumedRecord;

/// Maximum decompressed size of a batch, in bytes.
const MAX_DECOMPRESSED_BYTES: usize = 64 << 20;

/// Returns the visible records from `position` on, and the position after them.
///
/// # Errors
///
/// Returns a description of the problem if the data is corrupt.
pub(super) fn read(
    name: &TopicPartition,
    response: FetchPartition,
    position: Position,
    read_committed: bool,
) -> Result<(VecDeque<ConsumedRecord>, Position), String> {
    let mut filter = AbortedTxnFilter::new(response.aborted_transactions.unwrap_or_default());
    let mut rest: Bytes = match response.records.len() {
        1 => response.records[0].clone(),
        _ => response.records.concat().into(),
    };
    let (mut records, mut next_position) = (VecDeque::new(), position);
    while !rest.is_empty() {
        // A partial batch at the end of a response is fetched again in full.
        let Some(batch) = RecordBatch::read(&rest).map_err(|error| error.to_string())? else { break };
        rest = rest.slice(batch.size()..);
        if !batch.crc_holds() {
            return Err(format!("the batch at {} has a wrong CRC", batch.header.base_offset));
        }
        let hidden = read_committed && filter.should_skip(&batch)?;
        if !batch.header.is_control() && !hidden {
            push_records(name, &batch, position.offset, &mut records)?;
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
    batch: &RecordBatch,
    from: i64,
    to: &mut VecDeque<ConsumedRecord>,
) -> Result<(), String> {
    let records = batch.records(MAX_DECOMPRESSED_BYTES).map_err(|error| error.to_string())?;
    let header = &batch.header;
    for record in &records {
        let record = record.map_err(|error| error.to_string())?;
        let offset = header.base_offset + i64::from(record.offset_delta);
        if offset < from {
            continue;
        }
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
    }
    Ok(())
}
