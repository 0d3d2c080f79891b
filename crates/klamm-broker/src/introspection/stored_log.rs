//! Reads a replica's log from the broker's disk record by record, for inspection from outside the
//! cluster.

use bytes::Bytes;
use klamm_common::TopicPartition;
use klamm_log::{EpochEntry, FetchIsolation};
use klamm_wire::StrBytes;
use klamm_wire::record::batch::BatchIter;
use klamm_wire::record::inspect::DECOMPRESSED_LIMIT;

use crate::broker::Broker;

/// The maximum number of bytes per read.
const CHUNK: usize = 1 << 20;

/// The contents of a replica's log.
#[derive(Debug, Clone, PartialEq, Eq, Default)]
pub struct StoredLog {
    /// All records in offset order, up to the first one that cannot be read.
    pub records: Vec<StoredRecord>,
    /// The entries of the leader epoch cache.
    pub epochs: Vec<EpochEntry>,
}

/// A record in a log.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct StoredRecord {
    /// The record's offset.
    pub offset: i64,
    /// The leader epoch of the record's batch.
    pub leader_epoch: i32,
    /// The producer ID, or -1 if there is none.
    pub producer_id: i64,
    /// Whether this is a control record (a transaction marker).
    pub control: bool,
    /// The key, if there is one.
    pub key: Option<Bytes>,
    /// The value, or `None` for a tombstone.
    pub value: Option<Bytes>,
}

impl Broker {
    /// Returns a partition's entire log, or `None` if this broker does not host it. This reads and
    /// decodes every record, so it is meant for debugging and checks, not for the request path.
    pub fn stored_log(&self, topic: &str, partition: i32) -> Option<StoredLog> {
        self.stored_log_from(topic, partition, i64::MIN)
    }

    /// Like `stored_log`, but returns only the records from offset `first` onwards.
    pub fn stored_log_from(&self, topic: &str, partition: i32, first: i64) -> Option<StoredLog> {
        let name = TopicPartition::new(StrBytes::from_string(topic.to_owned()), partition);
        let log = &self.components.replica_manager.replicas.by_name(&name)?.log;
        let mut stored = StoredLog { records: Vec::new(), epochs: log.leader_epochs().entries().to_vec() };
        let first = first.max(log.log_start_offset());
        let mut offset = first;
        while offset < log.log_end_offset() {
            let read = log.read(
                &*self.components.services.storage.disk,
                offset,
                CHUNK,
                FetchIsolation::LogEnd,
                true,
            );
            let Ok(read) = read else { break };
            let from = offset;
            for batch in BatchIter::new(read.records.concat().into()) {
                let Ok(batch) = batch else { return Some(stored) };
                offset = batch.header.next_offset();
                let Ok(records) = batch.records(DECOMPRESSED_LIMIT) else { return Some(stored) };
                for record in &records {
                    let Ok(record) = record else { return Some(stored) };
                    let at = batch.header.base_offset + i64::from(record.offset_delta);
                    if at < first {
                        continue;
                    }
                    stored.records.push(StoredRecord {
                        offset: at,
                        leader_epoch: batch.header.partition_leader_epoch,
                        producer_id: batch.header.producer_id,
                        control: batch.header.is_control(),
                        key: record.key.map(|key| records.bytes().slice_ref(key)),
                        value: record.value.map(|value| records.bytes().slice_ref(value)),
                    });
                }
            }
            if offset == from {
                break;
            }
        }
        Some(stored)
    }
}
