//! The records of `__share_group_state` (`ShareCoordinatorRecordHelpers`, `…Serde`). Kafka's tools
//! can read them.

use bytes::Bytes;
use klamm_common::Rejection;
use klamm_wire::RecordBatch;
use klamm_wire::internal::share::{
    ShareRecordKey, ShareSnapshotKey, ShareSnapshotValue, ShareUpdateKey, ShareUpdateValue,
    share_snapshot_value, share_update_value,
};
use klamm_wire::internal::{Schema, SchemaError};
use klamm_wire::record::builder::BatchBuilder;
use klamm_wire::record::compress::Compression;

use super::state::{ShareState, StateBatch};
use crate::record::{decode_batch, encoding_failed};
use crate::share_coordinator::key::SharePartitionKey;

/// The version of the snapshot and update values.
const VERSION: i16 = 0;

/// A change to a share-partition's state.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) enum Change {
    /// The complete state.
    Snapshot(ShareState),
    /// An incremental update, without the state epoch or timestamps.
    Update(ShareState),
    /// The state is deleted.
    Tombstone,
}

#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct Record {
    pub(crate) key: SharePartitionKey,
    pub(crate) change: Change,
}

/// Encodes records as one batch at offset 0.
pub(crate) fn encode(
    records: &[Record],
    wall_ms: i64,
    compression: Compression,
) -> Result<RecordBatch, Rejection> {
    let mut batch = BatchBuilder::new().compression(compression, None);
    for record in records {
        let (key, value) = encode_record(record).map_err(encoding_failed)?;
        batch.push(wall_ms, Some(&key), value.as_deref(), &[]);
    }
    batch.build().map_err(encoding_failed)
}

fn encode_record(Record { key, change }: &Record) -> Result<(Bytes, Option<Bytes>), SchemaError> {
    let (group_id, topic_id, partition) = (key.group.clone(), key.topic_id, key.partition);
    Ok(match change {
        Change::Snapshot(state) => {
            let batches = state.batches.iter().map(|batch| share_snapshot_value::StateBatch {
                first_offset: batch.first,
                last_offset: batch.last,
                delivery_state: batch.state,
                delivery_count: batch.count,
            });
            let value = ShareSnapshotValue {
                snapshot_epoch: state.snapshot_epoch,
                state_epoch: state.state_epoch,
                leader_epoch: state.leader_epoch,
                start_offset: state.start_offset,
                delivery_complete_count: state.delivery_complete_count,
                create_timestamp: state.create_timestamp,
                write_timestamp: state.write_timestamp,
                state_batches: batches.collect(),
            };
            let key = ShareRecordKey::from(ShareSnapshotKey { group_id, topic_id, partition });
            (key.encode()?, Some(value.to_versioned_bytes(VERSION)?))
        }
        Change::Update(state) => {
            let batches = state.batches.iter().map(|batch| share_update_value::StateBatch {
                first_offset: batch.first,
                last_offset: batch.last,
                delivery_state: batch.state,
                delivery_count: batch.count,
            });
            let value = ShareUpdateValue {
                snapshot_epoch: state.snapshot_epoch,
                leader_epoch: state.leader_epoch,
                start_offset: state.start_offset,
                delivery_complete_count: state.delivery_complete_count,
                state_batches: batches.collect(),
            };
            let key = ShareRecordKey::from(ShareUpdateKey { group_id, topic_id, partition });
            (key.encode()?, Some(value.to_versioned_bytes(VERSION)?))
        }
        Change::Tombstone => {
            let key = ShareRecordKey::from(ShareSnapshotKey { group_id, topic_id, partition });
            (key.encode()?, None)
        }
    })
}

/// Decodes the records of a batch, with their offsets. Malformed records are skipped, as when Kafka
/// loads a log.
pub(crate) fn decode(batch: &RecordBatch) -> Vec<(i64, Record)> {
    decode_batch(batch, decode_record)
}

fn decode_record(key: &Bytes, value: Option<&Bytes>) -> Option<Record> {
    match ShareRecordKey::decode(key).ok()? {
        ShareRecordKey::ShareSnapshot(ShareSnapshotKey { group_id, topic_id, partition }) => {
            let change = match value {
                None => Change::Tombstone,
                Some(bytes) => Change::Snapshot(snapshot(bytes)?),
            };
            Some(Record { key: SharePartitionKey::new(&group_id, topic_id, partition), change })
        }
        ShareRecordKey::ShareUpdate(ShareUpdateKey { group_id, topic_id, partition }) => {
            let change = Change::Update(update(value?)?);
            Some(Record { key: SharePartitionKey::new(&group_id, topic_id, partition), change })
        }
        _ => None,
    }
}

fn snapshot(bytes: &Bytes) -> Option<ShareState> {
    let (value, _) = ShareSnapshotValue::from_versioned_bytes(bytes).ok()?;
    let batches = value.state_batches.iter().map(|batch| StateBatch {
        first: batch.first_offset,
        last: batch.last_offset,
        state: batch.delivery_state,
        count: batch.delivery_count,
    });
    Some(ShareState {
        snapshot_epoch: value.snapshot_epoch,
        state_epoch: value.state_epoch,
        leader_epoch: value.leader_epoch,
        start_offset: value.start_offset,
        delivery_complete_count: value.delivery_complete_count,
        create_timestamp: value.create_timestamp,
        write_timestamp: value.write_timestamp,
        batches: batches.collect(),
    })
}

fn update(bytes: &Bytes) -> Option<ShareState> {
    let (value, _) = ShareUpdateValue::from_versioned_bytes(bytes).ok()?;
    let batches = value.state_batches.iter().map(|batch| StateBatch {
        first: batch.first_offset,
        last: batch.last_offset,
        state: batch.delivery_state,
        count: batch.delivery_count,
    });
    Some(ShareState {
        snapshot_epoch: value.snapshot_epoch,
        leader_epoch: value.leader_epoch,
        start_offset: value.start_offset,
        delivery_complete_count: value.delivery_complete_count,
        batches: batches.collect(),
        ..ShareState::default()
    })
}
