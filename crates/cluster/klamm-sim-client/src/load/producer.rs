//! A load producer. It sends numbered records to one topic, retries failures and records what was
//! acknowledged.
//!
//! An idempotent producer assigns sequence numbers as the Java client does. If a partition's
//! sequence has a gap, the producer bumps its epoch locally and restarts that sequence at 0
//! (KIP-360, `TransactionManager.canRetry`, `handleFailedBatch` and `maybeResolveSequences`).

use std::collections::VecDeque;
use std::ops::Range;
use std::time::Duration;

use klamm_common::{Timestamp, TopicPartition};
use klamm_wire::{ApiKey, ErrorCode, Request, Response, StrBytes};

use super::leaders::Leaders;
use super::observation::{Observation, Observations, RecordId};
use crate::address::ClientId;
use crate::ctx::{ClientCtx, DELIVERY_TIMEOUT, RETRY_BACKOFF};
use crate::rules::produce::{self, Produce};
use crate::rules::{ProducerIdAndEpoch, Sequences, errors, transaction};

const PRODUCE_VERSION: i16 = 11;
const INIT_VERSION: i16 = 4;
/// Maximum number of queued or in-flight batches per partition. Equals the in-flight limit of an
/// idempotent producer.
const MAX_UNACKED: usize = 5;

/// The configuration of a load producer.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct ProducerSpec {
    /// The topic, which must exist.
    pub topic: StrBytes,
    /// `acks`: 0, 1 or -1.
    pub acks: i16,
    /// `enable.idempotence`.
    pub idempotent: bool,
    /// The total number of records to produce.
    pub records: u64,
    /// The number of records per batch.
    pub batch: u32,
    /// The interval between batches.
    pub interval: Duration,
    /// `max.in.flight.requests.per.connection`, applied per partition.
    pub in_flight: usize,
}

/// Records that a broker acknowledged.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Acknowledged {
    /// The partition index.
    pub partition: i32,
    /// The offset of the first record, or -1 if the broker returned none.
    pub base_offset: i64,
    /// The values, which are consecutive numbers.
    pub values: Range<u64>,
}

/// The results of a load producer.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct ProducerReport {
    /// The acknowledged batches, in the order of their acknowledgements.
    pub acknowledged: Vec<Acknowledged>,
    /// The number of acknowledged records.
    pub records: u64,
    /// The number of records that failed with a non-retriable error.
    pub failed: u64,
    /// The number of records that expired after `delivery.timeout.ms`.
    pub expired: u64,
    /// The number of batch retries.
    pub retries: u64,
}

#[derive(Debug, Clone)]
pub(crate) struct Producer {
    client: ClientId,
    spec: ProducerSpec,
    leaders: Leaders,
    id_and_epoch: Option<ProducerIdAndEpoch>,
    init_in_flight: Option<i32>,
    init_retry_at: Timestamp,
    partitions: Vec<Partition>,
    next_value: u64,
    next_batch_at: Timestamp,
    next_partition: usize,
    report: ProducerReport,
    pub(crate) observations: Observations,
    /// The time and record count of each expiry within the last `delivery.timeout.ms`.
    expired: VecDeque<(Timestamp, u64)>,
}

/// The batches of one partition. Batches with a sequence number precede those without.
#[derive(Debug, Clone, Default)]
struct Partition {
    unacked: VecDeque<Batch>,
    sequences: Sequences,
    /// Whether the sequence has a gap, which requires an epoch bump.
    has_gap: bool,
    retry_at: Timestamp,
}

#[derive(Debug, Clone)]
struct Batch {
    values: Range<u64>,
    /// The base sequence, assigned on the first send.
    sequence: Option<i32>,
    /// Whether the sequence was reassigned for a later epoch since the last send.
    renumbered: bool,
    /// The correlation id of the in-flight request.
    in_flight: Option<i32>,
    sent_before: bool,
    created_at: Timestamp,
}

impl Batch {
    const fn records(&self) -> u64 {
        self.values.end - self.values.start
    }
}

impl Partition {
    fn has_sequenced_batches(&self) -> bool {
        self.unacked.front().is_some_and(|batch| batch.sequence.is_some())
    }

    /// Assigns the next sequence number to a batch that is about to be sent for the first time.
    fn assign_sequence(&mut self, at: usize) {
        let batch = &mut self.unacked[at];
        batch.sequence = Some(self.sequences.take(batch.records() as i32));
    }

    /// Restarts the sequence at 0 and renumbers the batches that were already sent
    /// (`TxnPartitionEntry.startSequencesAtBeginning`).
    fn restart_sequences(&mut self, id_and_epoch: Option<ProducerIdAndEpoch>) {
        self.sequences = Sequences::new(id_and_epoch);
        let numbered = self.unacked.iter().take_while(|batch| batch.sequence.is_some()).count();
        for at in 0..numbered {
            self.assign_sequence(at);
            self.unacked[at].renumbered = true;
        }
    }

    /// Removes the oldest batch if it was created at or before `at`.
    fn expire(&mut self, at: Timestamp) -> Option<Batch> {
        let batch = self.unacked.pop_front_if(|batch| batch.created_at <= at)?;
        if let Some(sequence) = batch.sequence {
            self.sequences.mark_unresolved(sequence, batch.records() as i32);
        }
        Some(batch)
    }

    /// Checks whether expired batches left a sequence gap, once no sent batch is pending.
    fn resolve(&mut self) {
        self.has_gap |= !self.has_sequenced_batches() && self.sequences.resolve();
    }

    /// Handles `OUT_OF_ORDER_SEQUENCE_NUMBER` for a batch.
    fn out_of_order(&mut self, at: usize) {
        let batch = &self.unacked[at];
        self.has_gap |=
            batch.sequence.is_some_and(|sequence| self.sequences.is_gap(sequence, batch.renumbered));
    }
}

impl Producer {
    pub(crate) fn new(client: ClientId, spec: ProducerSpec) -> Self {
        Self {
            client,
            leaders: Leaders::new(spec.topic.clone()),
            spec,
            id_and_epoch: None,
            init_in_flight: None,
            init_retry_at: Timestamp::ZERO,
            partitions: Vec::new(),
            next_value: 0,
            next_batch_at: Timestamp::ZERO,
            next_partition: 0,
            report: ProducerReport::default(),
            observations: Observations::default(),
            expired: VecDeque::new(),
        }
    }

    pub(crate) fn keep_observations(&mut self) {
        self.observations.start(Observation::Producer {
            acks_all: self.spec.acks == -1,
            idempotent: self.spec.idempotent,
        });
    }

    pub(crate) const fn report(&self) -> &ProducerReport {
        &self.report
    }

    /// Returns the number of pending records created before `at`, plus the records that expired
    /// after `at`.
    pub(crate) fn undecided_since(&self, at: Timestamp) -> u64 {
        let batches = self.partitions.iter().flat_map(|partition| &partition.unacked);
        let waiting: u64 = batches.filter(|batch| batch.created_at < at).map(Batch::records).sum();
        let expired = self.expired.iter().filter(|(when, _)| *when > at).map(|(_, records)| records);
        waiting + expired.sum::<u64>()
    }

    pub(crate) fn next_deadlines(&self) -> impl Iterator<Item = Timestamp> {
        let retries = self.partitions.iter().map(|partition| partition.retry_at);
        let oldest = self.partitions.iter().filter_map(|partition| partition.unacked.front());
        self.leaders
            .next_deadline()
            .into_iter()
            .chain(retries)
            .chain(oldest.map(|batch| batch.created_at + DELIVERY_TIMEOUT))
            .chain([self.init_retry_at, self.next_batch_at])
    }

    pub(crate) fn poll(&mut self, ctx: &mut ClientCtx<'_>) {
        self.leaders.poll(ctx);
        self.init_producer_id(ctx);
        self.partitions.resize_with(self.leaders.partitions(), Partition::default);
        self.expire(ctx.now);
        self.maybe_bump_epoch(ctx.now);
        self.create_batches(ctx.now);
        for partition in 0..self.partitions.len() {
            self.send(ctx, partition);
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
        if self.init_in_flight == Some(correlation_id) {
            self.init_in_flight = None;
            self.init_retry_at = ctx.now + RETRY_BACKOFF;
            self.id_and_epoch = response.as_ref().and_then(transaction::assigned_producer);
            return;
        }
        let partition = response.as_ref().and_then(produce::partition_response);
        let error = partition.map(|partition| errors::for_code(partition.error_code));
        let base_offset = partition.map_or(-1, |partition| partition.base_offset);
        self.on_produce_response(ctx, correlation_id, error, base_offset);
    }

    fn init_producer_id(&mut self, ctx: &mut ClientCtx<'_>) {
        if !self.spec.idempotent
            || self.id_and_epoch.is_some()
            || self.init_in_flight.is_some()
            || self.init_retry_at > ctx.now
        {
            return;
        }
        let Some(broker) = ctx.random_broker() else { return };
        let request = transaction::init_idempotent_producer();
        self.init_in_flight = Some(ctx.send_request(broker, ApiKey::InitProducerId, INIT_VERSION, request));
    }

    /// Expires the batches that are older than `delivery.timeout.ms`.
    fn expire(&mut self, now: Timestamp) {
        let Some(at) = now.0.checked_sub(DELIVERY_TIMEOUT.as_nanos() as u64).map(Timestamp) else { return };
        for partition in &mut self.partitions {
            while let Some(batch) = partition.expire(at) {
                self.report.expired += batch.records();
                self.expired.push_back((now, batch.records()));
            }
            partition.resolve();
        }
        while self.expired.pop_front_if(|(when, _)| *when <= at).is_some() {}
    }

    /// Bumps the epoch if a partition has a sequence gap. Other partitions keep the old epoch until
    /// their sent batches have completed.
    fn maybe_bump_epoch(&mut self, now: Timestamp) {
        if !self.partitions.iter().any(|partition| partition.has_gap) {
            return;
        }
        self.observations.add(now, || Observation::EpochBumped);
        // When the epoch is exhausted, a new producer id is requested.
        self.id_and_epoch = self.id_and_epoch.and_then(ProducerIdAndEpoch::bumped);
        for partition in self.partitions.iter_mut().filter(|partition| partition.has_gap) {
            partition.has_gap = false;
            partition.restart_sequences(self.id_and_epoch);
        }
    }

    fn create_batches(&mut self, now: Timestamp) {
        while self.next_value < self.spec.records && self.next_batch_at <= now && !self.partitions.is_empty()
        {
            let count = self.partitions.len();
            let free = (0..count)
                .map(|i| (self.next_partition + i) % count)
                .find(|partition| self.partitions[*partition].unacked.len() < MAX_UNACKED);
            let Some(index) = free else { return };
            self.next_partition = (index + 1) % count;
            let size = u64::from(self.spec.batch.max(1)).min(self.spec.records - self.next_value);
            let values = self.next_value..self.next_value + size;
            self.next_value = values.end;
            self.next_batch_at = now + self.spec.interval;
            self.observations.add(now, || Observation::Send {
                partition: TopicPartition::new(self.spec.topic.clone(), index as i32),
                records: RecordId::of_batch(self.client.0, None, values.clone()),
            });
            let partition = &mut self.partitions[index];
            partition.unacked.push_back(Batch {
                values,
                sequence: None,
                renumbered: false,
                in_flight: None,
                sent_before: false,
                created_at: now,
            });
        }
    }

    /// Sends a partition's batches in order. A batch never overtakes an earlier one that needs a
    /// retry.
    fn send(&mut self, ctx: &mut ClientCtx<'_>, index: usize) {
        if self.spec.idempotent && self.id_and_epoch.is_none() {
            return;
        }
        let Some(leader) = self.leaders.of(index) else { return };
        let partition = &mut self.partitions[index];
        if partition.retry_at > ctx.now {
            return;
        }
        let in_flight = partition.unacked.iter().filter(|batch| batch.in_flight.is_some()).count();
        let mut room = self.spec.in_flight.clamp(1, MAX_UNACKED).saturating_sub(in_flight);
        let mut at = 0;
        while room > 0 && at < partition.unacked.len() {
            if partition.unacked[at].in_flight.is_some() {
                at += 1;
                continue;
            }
            if let Some(current) = self.id_and_epoch {
                let producer = partition.sequences.producer();
                let has_sequenced_batches = partition.has_sequenced_batches();
                match partition.unacked[at].sequence {
                    Some(_) if at > 0 => return,
                    Some(_) if producer.is_none() => partition.restart_sequences(self.id_and_epoch),
                    Some(_) => {}
                    None if partition.sequences.blocks_new_batch(current, has_sequenced_batches) => return,
                    None => {
                        if producer != self.id_and_epoch {
                            partition.restart_sequences(self.id_and_epoch);
                        }
                        partition.assign_sequence(at);
                    }
                }
            } else if partition.unacked.range(at..).any(|batch| batch.in_flight.is_some()) {
                return;
            }
            let id_and_epoch = partition.sequences.producer();
            let batch = &mut partition.unacked[at];
            self.report.retries += u64::from(batch.sent_before);
            (batch.sent_before, batch.renumbered) = (true, false);
            let request =
                produce_request(&self.spec, self.client, id_and_epoch, index, batch, ctx.wall.millis());
            if self.spec.acks == 0 {
                ctx.send_without_response(leader, ApiKey::Produce, PRODUCE_VERSION, request);
                if let Some(batch) = partition.unacked.remove(at) {
                    self.report.records += batch.records();
                }
            } else {
                batch.in_flight = Some(ctx.send_request(leader, ApiKey::Produce, PRODUCE_VERSION, request));
                at += 1;
            }
            room -= 1;
        }
    }

    /// Handles a Produce response. `error` is `None` if the connection was lost.
    fn on_produce_response(
        &mut self,
        ctx: &ClientCtx<'_>,
        correlation_id: i32,
        error: Option<ErrorCode>,
        base_offset: i64,
    ) {
        let found = self.partitions.iter_mut().enumerate().find_map(|(index, partition)| {
            let at = partition.unacked.iter().position(|batch| batch.in_flight == Some(correlation_id))?;
            Some((index, partition, at))
        });
        let Some((index, partition, at)) = found else { return };
        let batch = &partition.unacked[at];
        let (values, records) = (batch.values.clone(), batch.records());
        match error {
            Some(error) if errors::is_acknowledgement(error) => {
                if let Some(sequence) = batch.sequence {
                    partition.sequences.on_acknowledged(sequence, records as i32);
                }
                partition.unacked.remove(at);
                partition.retry_at = Timestamp::ZERO;
                self.report.records += records;
                let partition = i32::try_from(index).unwrap_or(i32::MAX);
                self.observations.add(ctx.now, || Observation::Acknowledged {
                    base_offset,
                    records: RecordId::of_batch(self.client.0, None, values.clone()),
                });
                self.report.acknowledged.push(Acknowledged { partition, base_offset, values });
            }
            Some(error) if !error.is_retriable() && error != ErrorCode::OutOfOrderSequenceNumber => {
                partition.has_gap |= batch.sequence.is_some();
                partition.unacked.remove(at);
                self.report.failed += records;
            }
            _ => {
                if error == Some(ErrorCode::OutOfOrderSequenceNumber) {
                    partition.out_of_order(at);
                }
                partition.unacked[at].in_flight = None;
                partition.retry_at = ctx.now + RETRY_BACKOFF;
                self.leaders.refresh(ctx.now);
            }
        }
    }
}

fn produce_request(
    spec: &ProducerSpec,
    client: ClientId,
    id_and_epoch: Option<ProducerIdAndEpoch>,
    partition: usize,
    batch: &Batch,
    wall: i64,
) -> Request {
    let partition = TopicPartition::new(spec.topic.clone(), i32::try_from(partition).unwrap_or(i32::MAX));
    let produce =
        Produce { sequence: id_and_epoch.zip(batch.sequence), ..Produce::new(partition, spec.acks) };
    produce.request(|builder| {
        for value in batch.values.clone() {
            builder.push(wall, Some(&client.0.to_be_bytes()), Some(&value.to_be_bytes()), &[]);
        }
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    const FIRST: Option<ProducerIdAndEpoch> = Some(ProducerIdAndEpoch { id: 7, epoch: 0 });
    const SECOND: Option<ProducerIdAndEpoch> = Some(ProducerIdAndEpoch { id: 7, epoch: 1 });

    /// Returns five batches of two records each. The first three were sent in the first epoch.
    fn partition() -> Partition {
        let batch = |number: u64| Batch {
            values: number * 2..number * 2 + 2,
            sequence: None,
            renumbered: false,
            in_flight: None,
            sent_before: false,
            created_at: Timestamp(number),
        };
        let mut partition = Partition { unacked: (0..5).map(batch).collect(), ..Partition::default() };
        partition.restart_sequences(FIRST);
        (0..3).for_each(|at| partition.assign_sequence(at));
        partition
    }

    fn sequences(partition: &Partition) -> Vec<Option<i32>> {
        partition.unacked.iter().map(|batch| batch.sequence).collect()
    }

    #[test]
    fn out_of_order_error_on_next_batch_indicates_gap() {
        let mut partition = partition();
        partition.out_of_order(1);
        assert!(!partition.has_gap, "the previous batch failed and will be retried");
        partition.out_of_order(0);
        assert!(partition.has_gap);
        partition.has_gap = false;
        partition.restart_sequences(SECOND);
        assert_eq!(sequences(&partition), [Some(0), Some(2), Some(4), None, None]);
        partition.out_of_order(0);
        assert!(!partition.has_gap, "the response refers to the batch's sequence in the first epoch");
        partition.unacked[0].renumbered = false;
        partition.out_of_order(0);
        assert!(partition.has_gap);
    }

    #[test]
    fn expired_batch_leaves_gap_unless_later_batches_are_written() {
        let mut partition = partition();
        assert_eq!(partition.expire(Timestamp(0)).map(|batch| batch.values), Some(0..2));
        assert!(partition.expire(Timestamp(0)).is_none());
        partition.out_of_order(1);
        assert!(!partition.has_gap, "the second batch is sent first");
        partition.resolve();
        assert!(partition.sequences.is_unresolved(), "other batches are still pending");
        let mut written = partition.clone();
        written.unacked.drain(..2);
        written.sequences.on_acknowledged(4, 2);
        written.resolve();
        assert_eq!((written.sequences.is_unresolved(), written.has_gap), (false, false));
        partition.out_of_order(0);
        assert!(partition.has_gap, "the batch after the expired one is rejected");
    }

    #[test]
    fn epoch_is_bumped_when_all_batches_expire() {
        let mut partition = partition();
        while partition.expire(Timestamp(4)).is_some() {}
        partition.resolve();
        assert_eq!((partition.sequences.is_unresolved(), partition.has_gap), (false, true));
    }
}
