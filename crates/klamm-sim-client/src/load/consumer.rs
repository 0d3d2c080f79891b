//! A consumer without a group. It reads every partition of one topic from the beginning and records
//! what it reads.

use std::collections::BTreeMap;

use bytes::Bytes;
use klamm_common::{NodeId, Timestamp};
use klamm_wire::messages::fetch_request::{FetchPartition, FetchTopic};
use klamm_wire::messages::{BrokerId, FetchRequest, TopicName};
use klamm_wire::{ApiKey, ErrorCode, RecordBatch, Request, Response, StrBytes};

use super::leaders::Leaders;
use crate::aborted::AbortedTxnFilter;
use crate::ctx::{ClientCtx, RETRY_BACKOFF};

const FETCH_VERSION: i16 = 12;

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
    fetching: BTreeMap<i32, NodeId>,
    report: ConsumerReport,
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
            fetching: BTreeMap::new(),
            report: ConsumerReport::default(),
        }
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
                ErrorCode::None => {
                    let aborted = AbortedTxnFilter::new(partition.aborted_transactions.unwrap_or_default());
                    self.read(index, join(partition.records), partition.high_watermark, aborted);
                }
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
                FetchPartition::default()
                    .with_partition(i32::try_from(index).unwrap_or(i32::MAX))
                    .with_current_leader_epoch(-1)
                    .with_last_fetched_epoch(-1)
                    .with_log_start_offset(-1)
                    .with_fetch_offset(partition.position)
                    .with_partition_max_bytes(1 << 20)
            })
            .collect();
        if partitions.is_empty() {
            return;
        }
        let topic =
            FetchTopic::default().with_topic(TopicName(self.spec.topic.clone())).with_partitions(partitions);
        let request = FetchRequest::default()
            .with_replica_id(BrokerId(-1))
            .with_max_wait_ms(self.spec.max_wait_ms)
            .with_min_bytes(1)
            .with_max_bytes(50 << 20)
            .with_isolation_level(self.spec.read_committed.into())
            .with_session_id(0)
            .with_session_epoch(-1)
            .with_topics(vec![topic]);
        let correlation_id = ctx.send_request(broker, ApiKey::Fetch, FETCH_VERSION, Request::Fetch(request));
        self.fetching.insert(correlation_id, broker);
    }

    fn read(&mut self, index: usize, mut rest: Bytes, high_watermark: i64, mut aborted: AbortedTxnFilter) {
        let partition = i32::try_from(index).unwrap_or(i32::MAX);
        while !rest.is_empty() {
            let batch = match RecordBatch::read(&rest) {
                Ok(Some(batch)) => batch,
                // A partial batch at the end of a response is fetched again in full.
                Ok(None) => return,
                Err(error) => {
                    self.report_violation(format!("partition {partition}: {error}"));
                    return;
                }
            };
            rest = rest.slice(batch.size()..);
            let hidden = if self.spec.read_committed { aborted.should_skip(&batch) } else { Ok(false) };
            let read =
                hidden.and_then(|hidden| self.read_batch(index, partition, &batch, high_watermark, hidden));
            if let Err(error) = read {
                self.report_violation(format!("partition {partition}: {error}"));
            }
        }
    }

    fn read_batch(
        &mut self,
        index: usize,
        partition: i32,
        batch: &RecordBatch,
        high_watermark: i64,
        hidden: bool,
    ) -> Result<(), String> {
        if !batch.crc_holds() {
            return Err(format!("the batch at offset {} has an invalid CRC", batch.header.base_offset));
        }
        let records = batch.records(64 << 20).map_err(|error| error.to_string())?;
        let seen = self.report.records.entry(partition).or_default();
        for record in &records {
            let record = record.map_err(|error| error.to_string())?;
            let offset = batch.header.base_offset + i64::from(record.offset_delta);
            let position = &mut self.partitions[index].position;
            if offset < *position {
                continue;
            }
            *position = offset + 1;
            if offset >= high_watermark {
                return Err(format!(
                    "offset {offset} was returned although the high watermark is {high_watermark}"
                ));
            }
            if hidden || batch.header.is_control() {
                continue;
            }
            let client = record.key.and_then(|key| Some(u32::from_be_bytes(*key.first_chunk()?)));
            let value = record.value.and_then(|value| Some(u64::from_be_bytes(value.try_into().ok()?)));
            let (Some(producer), Some(number)) = (client, value) else { continue };
            seen.push(SeenRecord { offset, producer, number });
        }
        Ok(())
    }

    fn report_violation(&mut self, message: String) {
        self.report.contradictions.push(message);
    }
}

/// Concatenates the record slices of a response, as they would arrive over a socket.
fn join(mut slices: Vec<Bytes>) -> Bytes {
    if slices.len() == 1 {
        return slices.remove(0);
    }
    slices.concat().into()
}
