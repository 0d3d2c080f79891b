//! What producers have written into the batches of the leaders' logs.

use std::collections::BTreeMap;

use klamm_common::TopicPartition;
use klamm_wire::record::control::EndTxnMarker;
use klamm_wire::record::inspect::DECOMPRESSED_LIMIT;
use klamm_wire::{BatchIter, RecordBatch, partition_for_key};
use klamm_world::World;
use serde::Serialize;

/// The number of offsets at the end of a log that are read.
const MAX_OFFSETS: i64 = 32;
/// A partition count that leaves the non-negative hash of a key unchanged.
const ALL_HASHES: usize = 1 << 31;

#[derive(Debug, Serialize)]
pub(in crate::playback) struct WrittenRecord {
    partition: String,
    offset: i64,
    epoch: i32,
    /// `None` for a producer that is not idempotent.
    producer_epoch: Option<i16>,
    sequence: Option<i32>,
    key: Option<Key>,
    /// `None` outside a transaction.
    transaction: Option<Transaction>,
}

#[derive(Debug, Serialize)]
struct Key {
    text: String,
    /// The hash from which a producer selects the partition.
    hash: usize,
}

/// The state of a record's transaction, according to the producer's next marker.
#[derive(Debug, Clone, Copy, Serialize)]
#[serde(rename_all = "lowercase")]
enum Transaction {
    Open,
    Committed,
    Aborted,
}

/// Returns the latest records of each partition, newest first.
pub(super) fn read(world: &World, partitions: &[TopicPartition]) -> Vec<WrittenRecord> {
    let mut written: Vec<WrittenRecord> = Vec::new();
    for name in partitions {
        let mut next_markers: BTreeMap<i64, Transaction> = BTreeMap::new();
        for batch in latest_batches(world, name).unwrap_or_default().iter().rev() {
            let header = &batch.header;
            let Ok(records) = batch.records(DECOMPRESSED_LIMIT) else { continue };
            let records: Vec<_> = records.iter().map_while(Result::ok).collect();
            for record in records.iter().rev() {
                let key = record.key.filter(|_| !header.is_control());
                if header.is_control()
                    && let Some(marker) =
                        EndTxnMarker::read(record.key.unwrap_or_default(), record.value.unwrap_or_default())
                {
                    let outcome =
                        if marker.committed { Transaction::Committed } else { Transaction::Aborted };
                    next_markers.insert(header.producer_id, outcome);
                }
                let transaction = next_markers.get(&header.producer_id).copied().unwrap_or(Transaction::Open);
                written.push(WrittenRecord {
                    partition: name.to_string(),
                    offset: header.base_offset + i64::from(record.offset_delta),
                    epoch: header.partition_leader_epoch,
                    producer_epoch: (header.producer_id >= 0).then_some(header.producer_epoch),
                    sequence: (header.base_sequence >= 0)
                        .then(|| header.base_sequence.wrapping_add(record.offset_delta) & i32::MAX),
                    key: key.map(|key| Key {
                        text: String::from_utf8_lossy(key).into_owned(),
                        hash: partition_for_key(key, ALL_HASHES),
                    }),
                    transaction: header.is_transactional().then_some(transaction),
                });
            }
        }
    }
    written
}

/// Returns `None` if the partition has no running leader.
fn latest_batches(world: &World, name: &TopicPartition) -> Option<Vec<RecordBatch>> {
    let leader = world.last_known_partition(name)?.leader?;
    let view = world.replica_view(leader, name)?;
    let first = view.log_start.max(view.log_end - MAX_OFFSETS);
    let chunks = world.batches(leader, (&name.topic, name.partition), first, DECOMPRESSED_LIMIT)?.ok()?;
    Some(chunks.into_iter().flat_map(BatchIter::new).map_while(Result::ok).collect())
}
