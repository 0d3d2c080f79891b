//! A consumer without a group. It reads every partition of one topic from the beginning and records
//! what it reads.

use std::collections::BTreeMap;

use klamm_common::{NodeId, Timestamp, TopicPartition};
use klamm_sorted::SortedMap;
use klamm_wire::{ApiKey, ErrorCode, FetchPartition, Response, StrBytes};

use super::leaders::Leaders;
use super::observation::{Observation, Observations, RecordId};
use super::read_key;
use crate::ctx::{ClientCtx, RETRY_BACKOFF};
use crate::rules::fetch::{self, FetchConfig, FetchedBatch};

/// The configuration of a load consumer.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct ConsumerSpec {
    /// The topic to consume.
    pub topic: StrBytes,
    /// `fetch.max.wait.ms`.
    pub max_wait_ms: i32,
    /// Whether `isolation.level` is `read_committed`.
    pub read_committed: bool,
}

/// The results of a load consumer.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct ConsumerReport {
    /// The consumed records of each partition, in offset order.
    pub records: BTreeMap<i32, Vec<SeenRecord>>,
    /// Protocol violations that the consumer observed: an offset at or above the high watermark, or
    /// a corrupt batch.
    pub contradictions: Vec<String>,
    /// The number of `OFFSET_OUT_OF_RANGE` errors received.
    pub resets: u64,
}

impl ConsumerReport {
    /// Returns the record consumed at an offset of a partition.
    pub fn at(&self, partition: i32, offset: i64) -> Option<SeenRecord> {
        let records = self.records.get(&partition)?;
        let index = records.binary_search_by_key(&offset, |record| record.offset).ok()?;
        Some(records[index])
    }
}

/// A record that a load consumer has read.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct SeenRecord {
    /// The record's offset.
    pub offset: i64,
    /// The id of the client that produced the record, taken from its key.
    pub producer: u32,
    /// The record's number within that client's records, taken from its value.
    pub number: u64,
}

#[derive(Debug, Clone)]
pub(crate) struct Consumer {
    spec: ConsumerSpec,
    leaders: Leaders,
    partitions: Vec<Partition>,
    /// The destination broker of each in-flight fetch, by correlation id. At most one per broker.
    fetching: SortedMap<i32, NodeId>,
    report: ConsumerReport,
    pub(crate) observations: Observations,
}

#[derive(Debug, Clone, Copy, Default)]
struct Partition {
    position: i64,
    retry_at: Timestamp,
}

impl Consumer {
    pub(crate) fn new(spec: ConsumerSpec) -> Self {
        Self {
            leaders: Leaders::new(spec.topic.clone()),
            spec,
            partitions: Vec::new(),
            fetching: SortedMap::new(),
            report: ConsumerReport::default(),
            observations: Observations::default(),
        }
    }

    pub(crate) fn keep_observations(&mut self) {
        self.observations.start(Observation::Consumer { read_committed: self.spec.read_committed });
    }

    pub(crate) const fn report(&self) -> &ConsumerReport {
        &self.report
    }

    pub(crate) fn next_deadlines(&self) -> impl Iterator<Item = Timestamp> {
        let retries = self.partitions.iter().map(|partition| partition.retry_at);
        self.leaders.next_deadline().into_iter().chain(retries)
    }

    pub(crate) fn poll(&mut self, ctx: &mut ClientCtx<'_>) {
        self.leaders.poll(ctx);
        self.partitions.resize_with(self.leaders.partitions(), Partition::default);
        for broker in ctx.brokers {
            if self.fetching.values().all(|fetching| fetching != broker) {
                self.fetch(ctx, *broker);
            }
        }
    }

    pub(crate) fn on_response(
        &mut self,
        ctx: &ClientCtx<'_>,
        correlation_id: i32,
        response: Option<Response>,
    ) {
        if self.leaders.on_response(ctx, correlation_id, response.as_ref()) {
            return;
        }
        let Some(broker) = self.fetching.remove(&correlation_id) else { return };
        let Some(Response::Fetch(response)) = response else {
            self.retry_all_of(ctx.now, broker);
            return;
        };
        if response.error_code != ErrorCode::None {
            self.retry_all_of(ctx.now, broker);
        }
        for partition in response.topics.into_iter().flat_map(|topic| topic.partitions) {
            let Ok(index) = usize::try_from(partition.partition) else { continue };
            if index >= self.partitions.len() {
                continue;
            }
            match partition.error_code {
                ErrorCode::None => self.read(ctx.now, index, &partition),
                ErrorCode::OffsetOutOfRange => {
                    self.report.resets += 1;
                    // Skip to the log start offset if the broker returned one; otherwise retry from
                    // the current position.
                    let position = &mut self.partitions[index].position;
                    *position = (*position).max(partition.log_start_offset);
                    self.retry(ctx.now, index);
                }
                _ => self.retry(ctx.now, index),
            }
        }
    }

    fn retry_all_of(&mut self, now: Timestamp, broker: NodeId) {
        for index in 0..self.partitions.len() {
            if self.leaders.of(index) == Some(broker) {
                self.retry(now, index);
            }
        }
        self.leaders.refresh(now);
    }

    fn retry(&mut self, now: Timestamp, partition: usize) {
        self.partitions[partition].retry_at = now + RETRY_BACKOFF;
        self.leaders.refresh(now);
    }

    /// Fetches all partitions that a broker leads.
    fn fetch(&mut self, ctx: &mut ClientCtx<'_>, broker: NodeId) {
        let partitions: Vec<_> = self
            .partitions
            .iter()
            .enumerate()
            .filter(|(index, partition)| {
                self.leaders.of(*index) == Some(broker) && partition.retry_at <= ctx.now
            })
            .map(|(index, partition)| {
                let index = i32::try_from(index).unwrap_or(i32::MAX);
                fetch::partition(index, partition.position, fetch::MAX_PARTITION_BYTES)
            })
            .collect();
        if partitions.is_empty() {
            return;
        }
        let request = FetchConfig::new(self.spec.max_wait_ms, self.spec.read_committed)
            .request(vec![fetch::topic(&self.spec.topic, partitions)]);
        let correlation_id = ctx.send_request(broker, ApiKey::Fetch, fetch::TOPIC_NAME_VERSION, request);
        self.fetching.insert(correlation_id, broker);
    }

    fn read(&mut self, now: Timestamp, index: usize, response: &FetchPartition) {
        let mut records = Vec::new();
        for fetched in fetch::batches(response, self.spec.read_committed) {
            let fetched = fetched.map_err(|error| error.to_string());
            if let Err(error) =
                fetched.and_then(|fetched| self.read_batch(index, response, &fetched, &mut records))
            {
                self.report.contradictions.push(format!("partition {}: {error}", response.partition));
            }
        }
        if !records.is_empty() {
            let partition = TopicPartition::new(self.spec.topic.clone(), response.partition);
            self.observations.add(now, || Observation::Polled { partition, records });
        }
    }

    fn read_batch(
        &mut self,
        index: usize,
        response: &FetchPartition,
        fetched: &FetchedBatch,
        polled: &mut Vec<(i64, RecordId)>,
    ) -> Result<(), String> {
        if !fetched.batch.crc_holds() {
            return Err(format!(
                "the batch at offset {} has an invalid CRC",
                fetched.batch.header.base_offset
            ));
        }
        let seen = self.report.records.entry(response.partition).or_default();
        let position = &mut self.partitions[index].position;
        let (high_watermark, mut uncommitted) = (response.high_watermark, None);
        let read = fetched.for_each_record(*position, |offset, record| {
            if uncommitted.is_some() {
                return;
            }
            *position = offset + 1;
            let client = record.key.and_then(|key| Some(u32::from_be_bytes(*key.first_chunk()?)));
            let value = record.value.and_then(|value| Some(u64::from_be_bytes(value.try_into().ok()?)));
            if offset >= high_watermark {
                uncommitted = Some(offset);
            } else if let (true, Some(producer), Some(number)) = (fetched.is_visible, client, value) {
                seen.push(SeenRecord { offset, producer, number });
                let transaction = record.key.and_then(read_key).map(|(_, transaction, _)| transaction);
                polled.push((offset, RecordId { producer, transaction, number }));
            }
        });
        match uncommitted {
            Some(offset) => {
                Err(format!("offset {offset} was returned although the high watermark is {high_watermark}"))
            }
            None => {
                read.map_err(|error| error.to_string())?;
                // Compaction can remove a batch's last records, or all of them
                // (`CompletedFetch.nextFetchedRecord`).
                *position = fetched.batch.header.next_offset().max(*position);
                Ok(())
            }
        }
    }
}
