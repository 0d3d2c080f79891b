//! Reads a replica's log from the broker's disk record by record, for inspection from outside the
//! cluster.

use std::ops::{ControlFlow, Range};

use bytes::Bytes;
use klamm_common::TopicPartition;
use klamm_log::{AbortedTxn, EpochEntry, FetchIsolation, Log, LogConfig, OffsetLookup, ReadError};
pub use klamm_types::state::{LogRecord, RecordHeader};
use klamm_wire::StrBytes;
use klamm_wire::record::batch::{BatchHeader, BatchIter};
use klamm_wire::record::inspect::DECOMPRESSED_LIMIT;
use klamm_wire::record::record::{Record, Records};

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

/// Returns whether a batch belongs to an aborted transaction, or is its marker.
fn is_aborted(batch: &BatchHeader, aborted: &[AbortedTxn]) -> bool {
    batch.is_transactional()
        && aborted.iter().any(|transaction| {
            transaction.producer_id == batch.producer_id
                && (transaction.first_offset..=transaction.last_offset).contains(&batch.base_offset)
        })
}

/// Returns whether a batch below the last stable offset is neither a marker nor aborted.
fn is_committed_data(batch: &BatchHeader, aborted: &[AbortedTxn]) -> bool {
    !batch.is_control() && !is_aborted(batch, aborted)
}

fn log_record(
    partition: i32,
    offset: i64,
    batch: &BatchHeader,
    records: &Records,
    record: &Record<'_>,
) -> LogRecord {
    let share = |bytes: Option<&[u8]>| bytes.map(|bytes| records.bytes().slice_ref(bytes));
    let headers = record.headers.iter().map(|header| RecordHeader {
        key: String::from_utf8_lossy(header.key).into_owned(),
        value: share(header.value),
    });
    LogRecord {
        partition,
        offset,
        leader_epoch: batch.partition_leader_epoch,
        control: batch.is_control(),
        key: share(record.key),
        value: share(record.value),
        timestamp: match batch.is_log_append_time() {
            true => batch.max_timestamp,
            false => batch.base_timestamp.wrapping_add(record.timestamp_delta),
        },
        is_log_append_time: batch.is_log_append_time(),
        headers: headers.collect(),
        decoded: None,
    }
}

impl Broker {
    /// Returns a partition's entire log, or `None` if this broker does not host it. This reads and
    /// decodes every record, so it is meant for debugging and checks, not for the request path.
    pub fn stored_log(&self, topic: &str, partition: i32) -> Option<StoredLog> {
        self.stored_log_from(topic, partition, i64::MIN)
    }

    /// Like `stored_log`, but returns only the records from offset `first` onwards.
    pub fn stored_log_from(&self, topic: &str, partition: i32, first: i64) -> Option<StoredLog> {
        let log = self.log_by_name(topic, partition)?;
        let mut stored = StoredLog { records: Vec::new(), epochs: log.leader_epochs().entries().to_vec() };
        self.visit_records(log, first, |offset, batch, records, record| {
            stored.records.push(StoredRecord {
                offset,
                leader_epoch: batch.partition_leader_epoch,
                producer_id: batch.producer_id,
                control: batch.is_control(),
                key: record.key.map(|key| records.bytes().slice_ref(key)),
                value: record.value.map(|value| records.bytes().slice_ref(value)),
            });
            ControlFlow::Continue(())
        });
        Some(stored)
    }

    /// Returns the offset at which the records of a leader epoch and the earlier ones end in a
    /// partition's log.
    pub fn end_of_epoch(&self, partition: &TopicPartition, epoch: i32) -> Option<i64> {
        let log = self.log_by_name(&partition.topic, partition.partition)?;
        let later = log.leader_epochs().entries().iter().find(|entry| entry.epoch > epoch);
        Some(later.map_or_else(|| log.log_end_offset(), |entry| entry.start_offset))
    }

    /// Returns at most `limit` records of a partition from offset `first` onwards, or `None` if
    /// this broker does not host it.
    pub fn records(&self, topic: &str, partition: i32, first: i64, limit: usize) -> Option<Vec<LogRecord>> {
        let mut found = Vec::new();
        self.visit_records(self.log_by_name(topic, partition)?, first, |offset, batch, records, record| {
            if found.len() == limit {
                return ControlFlow::Break(());
            }
            found.push(log_record(partition, offset, batch, records, &record));
            ControlFlow::Continue(())
        });
        Some(found)
    }

    /// Like [`Broker::records`], but returns what a `read_committed` consumer would: the records
    /// below the last stable offset, without markers and aborted transactions. Also returns `None`
    /// if the transaction index cannot be read.
    pub fn committed_records(
        &self,
        topic: &str,
        partition: i32,
        first: i64,
        limit: usize,
    ) -> Option<Vec<LogRecord>> {
        let (log, disk) = (self.log_by_name(topic, partition)?, &*self.components.services.storage.disk);
        let end = log.last_stable_offset();
        let aborted = log.aborted_transactions(disk, first.max(log.log_start_offset()), end).ok()?;
        let mut found = Vec::new();
        self.visit_records(log, first, |offset, batch, records, record| {
            if offset >= end || found.len() == limit {
                return ControlFlow::Break(());
            }
            if is_committed_data(batch, &aborted) {
                found.push(log_record(partition, offset, batch, records, &record));
            }
            ControlFlow::Continue(())
        });
        Some(found)
    }

    /// Returns the number of [`Broker::committed_records`] from offset `first` onwards. It reads
    /// only the batch headers, except for a batch that starts before `first`.
    pub fn count_committed_records(&self, topic: &str, partition: i32, first: i64) -> Option<usize> {
        let (log, disk) = (self.log_by_name(topic, partition)?, &*self.components.services.storage.disk);
        let (first, end) = (first.max(log.log_start_offset()), log.last_stable_offset());
        if first >= end {
            return Some(0);
        }
        let aborted = log.aborted_transactions(disk, first, end).ok()?;
        let mut count = 0;
        for batch in log.headers(disk, first).ok()? {
            if batch.base_offset >= end || !is_committed_data(&batch, &aborted) {
                continue;
            }
            if batch.base_offset >= first {
                count += usize::try_from(batch.records_count).ok()?;
                continue;
            }
            self.visit_records(log, first, |offset, _, _, _| {
                if offset >= batch.next_offset() {
                    return ControlFlow::Break(());
                }
                count += 1;
                ControlFlow::Continue(())
            });
        }
        Some(count)
    }

    /// Returns the offset after the last record that may have been acknowledged although it is not
    /// replicated, or `None` if this broker does not lead the partition. That is a record without
    /// `acks=all`, or any record of an earlier leader epoch (KIP-207).
    pub fn acknowledged_end(&self, partition: &TopicPartition) -> Option<i64> {
        let state = self.components.replica_manager.replicas.by_name(partition)?.leader_state.as_ref()?;
        Some(state.acknowledged_end.max(state.epoch_start_offset))
    }

    /// Returns the headers of the batches that start before `offsets.end` and end after
    /// `offsets.start`, except for aborted transactions and their markers.
    pub fn unaborted_batches(
        &self,
        partition: &TopicPartition,
        offsets: Range<i64>,
    ) -> Option<Vec<BatchHeader>> {
        let log = self.log_by_name(&partition.topic, partition.partition)?;
        let disk = &*self.components.services.storage.disk;
        let aborted = log.aborted_transactions(disk, offsets.start, offsets.end).ok()?;
        let mut batches = log.headers(disk, offsets.start).ok()?;
        batches.retain(|batch| batch.base_offset < offsets.end && !is_aborted(batch, &aborted));
        Some(batches)
    }

    /// Returns about `max_bytes` of a partition's batches, starting with the one that contains
    /// `first`, or `None` if this broker does not host it.
    pub fn batches(
        &self,
        topic: &str,
        partition: i32,
        first: i64,
        max_bytes: usize,
    ) -> Option<Result<Vec<Bytes>, ReadError>> {
        let (log, disk) = (self.log_by_name(topic, partition)?, &*self.components.services.storage.disk);
        let first = first.clamp(log.log_start_offset(), log.log_end_offset());
        Some(log.read(disk, first, max_bytes, FetchIsolation::LogEnd, true).map(|read| read.records))
    }

    /// Returns the offsets of each batch that fails its CRC check. A batch whose header cannot be
    /// parsed hides the batches after it, so it ends the search.
    pub fn corrupt_batches(&self, name: &TopicPartition) -> Vec<Range<i64>> {
        let mut corrupt = Vec::new();
        let Some(log) = self.log_by_name(&name.topic, name.partition) else { return corrupt };
        let disk = &*self.components.services.storage.disk;
        let (mut offset, end) = (log.log_start_offset(), log.log_end_offset());
        while offset < end {
            let Ok(read) = log.read(disk, offset, CHUNK, FetchIsolation::LogEnd, true) else { break };
            let from = offset;
            for batch in BatchIter::new(read.records.concat().into()) {
                let Ok(batch) = batch else {
                    corrupt.push(offset..offset + 1);
                    return corrupt;
                };
                // The header's offsets may be corrupt too.
                let first = batch.header.base_offset.max(offset).min(end - 1);
                offset = batch.header.next_offset().clamp(first + 1, end);
                if !batch.crc_holds() {
                    corrupt.push(first..offset);
                }
            }
            if offset == from {
                break;
            }
        }
        corrupt
    }

    /// Shows how a read finds an offset. Returns `None` if this broker does not have the offset, or
    /// cannot read its disk.
    pub fn look_up_offset(&self, name: &TopicPartition, offset: i64) -> Option<OffsetLookup> {
        let log = self.log_by_name(&name.topic, name.partition)?;
        log.look_up(&*self.components.services.storage.disk, offset).ok()?
    }

    /// Returns the configuration of a partition's log, or `None` if this broker does not host it.
    pub fn log_config(&self, name: &TopicPartition) -> Option<&LogConfig> {
        Some(self.log_by_name(&name.topic, name.partition)?.config())
    }

    fn log_by_name(&self, topic: &str, partition: i32) -> Option<&Log> {
        let name = TopicPartition::new(StrBytes::from_string(topic.to_owned()), partition);
        Some(&self.components.replica_manager.replicas.by_name(&name)?.log)
    }

    /// Calls `visit` with the offset and batch of each record from offset `first` onwards, up to
    /// the first record that cannot be read.
    fn visit_records(
        &self,
        log: &Log,
        first: i64,
        mut visit: impl FnMut(i64, &BatchHeader, &Records, Record<'_>) -> ControlFlow<()>,
    ) {
        let first = first.max(log.log_start_offset());
        let mut offset = first;
        while offset < log.log_end_offset() {
            let disk = &*self.components.services.storage.disk;
            let Ok(read) = log.read(disk, offset, CHUNK, FetchIsolation::LogEnd, true) else { return };
            let from = offset;
            for batch in BatchIter::new(read.records.concat().into()) {
                let Ok(batch) = batch else { return };
                offset = batch.header.next_offset();
                let Ok(records) = batch.records(DECOMPRESSED_LIMIT) else { return };
                for record in &records {
                    let Ok(record) = record else { return };
                    let at = batch.header.base_offset + i64::from(record.offset_delta);
                    if at >= first && visit(at, &batch.header, &records, record).is_break() {
                        return;
                    }
                }
            }
            if offset == from {
                return;
            }
        }
    }
}
