//! The record format of `__transaction_state` (Kafka's `TransactionLog`). Kafka's tools can read
//! it: `kafka-dump-log --transaction-log-decoder`.

use bytes::Bytes;
use klamm_common::state::TransactionState;
use klamm_common::{Rejection, TopicPartition};
use klamm_sorted::{SortedMap, SortedSet};
use klamm_wire::internal::txn::{
    PartitionsSchema, TransactionLogKey, TransactionLogValue, TransactionRecordKey,
};
use klamm_wire::internal::{Schema, SchemaError};
use klamm_wire::record::builder::BatchBuilder;
use klamm_wire::{RecordBatch, StrBytes};

use super::metadata::{NO_PRODUCER_EPOCH, TxnTransitMetadata};
use super::version::TransactionVersion;
use crate::owned::to_owned_str;
use crate::record::{decode_batch, encoding_failed};

/// Encodes the new state of a transactional id as one batch, in the record version for the
/// cluster's `transaction.version`.
pub(crate) fn encode(
    transactional_id: &StrBytes,
    transit: &TxnTransitMetadata,
    version: TransactionVersion,
    wall_ms: i64,
) -> Result<RecordBatch, Rejection> {
    let encoded = encode_key(transactional_id)
        .and_then(|key| Ok((key, value(transit).to_versioned_bytes(version.log_value_version())?)));
    let (key, value) = encoded.map_err(encoding_failed)?;
    let mut batch = BatchBuilder::new();
    batch.push(wall_ms, Some(&key), Some(&value), &[]);
    batch.build().map_err(encoding_failed)
}

/// Encodes tombstones as one batch.
pub(crate) fn encode_tombstones(
    transactional_ids: &[StrBytes],
    wall_ms: i64,
) -> Result<RecordBatch, Rejection> {
    let mut batch = BatchBuilder::new();
    for id in transactional_ids {
        let key = encode_key(id).map_err(encoding_failed)?;
        batch.push(wall_ms, Some(&key), None, &[]);
    }
    batch.build().map_err(encoding_failed)
}

fn encode_key(transactional_id: &StrBytes) -> Result<Bytes, SchemaError> {
    let key = TransactionLogKey { transactional_id: transactional_id.clone() };
    TransactionRecordKey::from(key).encode()
}

fn value(transit: &TxnTransitMetadata) -> TransactionLogValue {
    let mut topics: SortedMap<&StrBytes, Vec<i32>> = SortedMap::new();
    for partition in &transit.partitions {
        topics.entry(&partition.topic).or_default().push(partition.partition);
    }
    let topics = topics
        .into_iter()
        .map(|(topic, partition_ids)| PartitionsSchema { topic: topic.clone(), partition_ids })
        .collect();
    TransactionLogValue {
        producer_id: transit.producer_id,
        previous_producer_id: transit.prev_producer_id,
        next_producer_id: transit.next_producer_id,
        producer_epoch: transit.producer_epoch,
        transaction_timeout_ms: transit.timeout_ms,
        transaction_status: transit.state.id(),
        transaction_partitions: (transit.state != TransactionState::Empty).then_some(topics),
        transaction_last_update_timestamp_ms: transit.last_update_ms,
        transaction_start_timestamp_ms: transit.start_ms,
        client_transaction_version: transit.client_version.level(),
        ..TransactionLogValue::default()
    }
}

/// Decodes a batch into owned transactional ids and their metadata, which is `None` for a
/// tombstone. Unknown record types, newer versions and markers are skipped, as when Kafka loads a
/// log.
pub(crate) fn decode(batch: &RecordBatch) -> Vec<(StrBytes, Option<TxnTransitMetadata>)> {
    let records = decode_batch(batch, |key, value| {
        let Ok(TransactionRecordKey::TransactionLog(key)) = TransactionRecordKey::decode(key) else {
            return None;
        };
        let transit = match value {
            None => None,
            Some(value) => Some(transit(value)?),
        };
        Some((to_owned_str(&key.transactional_id), transit))
    });
    records.into_iter().map(|(_, record)| record).collect()
}

fn transit(bytes: &Bytes) -> Option<TxnTransitMetadata> {
    let (value, _) = TransactionLogValue::from_versioned_bytes(bytes).ok()?;
    let state = TransactionState::from_id(value.transaction_status)?;
    let mut partitions = SortedSet::new();
    if state != TransactionState::Empty {
        for topic in value.transaction_partitions.into_iter().flatten() {
            let name = to_owned_str(&topic.topic);
            let ids = topic.partition_ids.into_iter();
            partitions.extend(ids.map(|id| TopicPartition::new(name.clone(), id)));
        }
    }
    Some(TxnTransitMetadata {
        state,
        producer_id: value.producer_id,
        prev_producer_id: value.previous_producer_id,
        next_producer_id: value.next_producer_id,
        producer_epoch: value.producer_epoch,
        last_producer_epoch: NO_PRODUCER_EPOCH,
        timeout_ms: value.transaction_timeout_ms,
        partitions,
        start_ms: value.transaction_start_timestamp_ms,
        last_update_ms: value.transaction_last_update_timestamp_ms,
        client_version: TransactionVersion::from_level(value.client_transaction_version),
    })
}
