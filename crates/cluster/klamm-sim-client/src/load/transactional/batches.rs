//! The batches of one transaction, and sending them to their partitions.

use klamm_common::{Timestamp, TopicPartition};
use klamm_sorted::SortedSet;
use klamm_wire::{ApiKey, ErrorCode, Response};

use super::{Transactional, TransactionalSpec};
use crate::ctx::{ClientCtx, DELIVERY_TIMEOUT, RETRY_BACKOFF};
use crate::load::{Observation, RecordId};
use crate::rules::produce::{self, Produce};
use crate::rules::{self, errors};

#[derive(Debug, Clone)]
pub(super) struct Transaction {
    pub(super) number: u64,
    /// Whether to commit (`true`) or abort.
    pub(super) commit: bool,
    /// Whether an EndTxn request to commit was sent.
    pub(super) commit_requested: bool,
    /// The input partition and its next offset.
    pub(super) read: Option<(i32, i64)>,
    /// Whether a failure left a sequence gap. If so, the transaction can only be aborted.
    pub(super) failed: bool,
    /// The partitions that were added with AddPartitionsToTxn.
    pub(super) added: SortedSet<i32>,
    /// Whether the group was added with AddOffsetsToTxn.
    pub(super) added_group: bool,
    batches: Vec<Batch>,
}

#[derive(Debug, Clone)]
struct Batch {
    partition: i32,
    numbers: Vec<u64>,
    created_at: Timestamp,
    /// The earliest time to send the batch.
    due: Timestamp,
    sequence: Option<i32>,
    in_flight: Option<i32>,
    written: bool,
    /// Whether the batch will not be sent again, regardless of whether it was written.
    abandoned: bool,
}

impl Batch {
    /// Returns `true` if the batch still has to be written.
    const fn is_pending(&self) -> bool {
        !self.written && !self.abandoned
    }
}

impl Transaction {
    pub(super) fn new(
        number: u64,
        commit: bool,
        numbers: &[u64],
        read: Option<(i32, i64)>,
        spec: &TransactionalSpec,
        partitions: usize,
        now: Timestamp,
    ) -> Self {
        let chunks = numbers.chunks(spec.batch.max(1) as usize).enumerate();
        let batches = chunks.map(|(i, numbers)| {
            let created_at = now + spec.interval.saturating_mul(u32::try_from(i).unwrap_or(u32::MAX));
            Batch {
                partition: ((number as usize).wrapping_add(i) % partitions.max(1)) as i32,
                numbers: numbers.to_vec(),
                created_at,
                due: created_at,
                sequence: None,
                in_flight: None,
                written: false,
                abandoned: false,
            }
        });
        Self {
            number,
            commit,
            commit_requested: false,
            read,
            failed: false,
            added: SortedSet::new(),
            added_group: false,
            batches: batches.collect(),
        }
    }

    pub(super) fn records(&self) -> u64 {
        self.batches.iter().map(|batch| batch.numbers.len() as u64).sum()
    }

    pub(super) fn deadlines(&self) -> impl Iterator<Item = Timestamp> {
        let open = self.batches.iter().filter(|batch| batch.is_pending());
        open.flat_map(|batch| [batch.due, batch.created_at + DELIVERY_TIMEOUT])
    }

    /// Abandons the batches created at or before `at` that are not known to be written, and with
    /// them those that were never sent (`Sender.failExpiredBatches`,
    /// `RecordAccumulator.abortUndrainedBatches`). The transaction can then only be aborted
    /// (`TransactionManager.maybeTransitionToErrorState`). Returns the number of expired records.
    pub(super) fn expire(&mut self, at: Timestamp) -> u64 {
        let mut records = 0;
        for batch in self.batches.iter_mut().filter(|batch| batch.is_pending() && batch.created_at <= at) {
            batch.abandoned = true;
            batch.in_flight = None;
            records += batch.numbers.len() as u64;
        }
        if records > 0 {
            self.failed = true;
            for batch in self.batches.iter_mut().filter(|batch| batch.sequence.is_none()) {
                batch.abandoned = true;
            }
        }
        records
    }

    /// Returns `true` if every batch is written or abandoned. A sent batch is retried until its
    /// outcome is known, even if the transaction will be aborted
    /// (`Sender.maybeSendAndPollTransactionalRequest`).
    pub(super) fn is_settled(&self) -> bool {
        !self.batches.iter().any(Batch::is_pending)
    }

    /// Returns `true` if every batch was sent at least once.
    pub(super) fn all_sent(&self) -> bool {
        self.batches.iter().all(|batch| batch.sequence.is_some())
    }

    /// Returns `true` if the coordinator may know about this transaction.
    pub(super) fn is_known_to_coordinator(&self, v2: bool) -> bool {
        if v2 { self.batches.iter().any(|batch| batch.sequence.is_some()) } else { !self.added.is_empty() }
    }

    /// Returns the partitions that have a batch due and are not yet added to the transaction.
    pub(super) fn partitions_to_add(&self, now: Timestamp) -> Vec<i32> {
        let due = self.batches.iter().filter(|batch| batch.due <= now && !batch.abandoned);
        let due = due.map(|batch| batch.partition);
        let new: SortedSet<i32> = due.filter(|partition| !self.added.contains(partition)).collect();
        new.into_iter().collect()
    }
}

impl Transactional {
    /// Sends the next batch of each partition, in order.
    pub(super) fn send_batches(&mut self, ctx: &mut ClientCtx<'_>) {
        let Some(mut transaction) = self.transaction.take() else { return };
        let mut busy = SortedSet::new();
        let read = transaction.read.map_or(-1, |(partition, _)| partition);
        for batch in transaction.batches.iter_mut().filter(|batch| batch.is_pending()) {
            if !busy.insert(batch.partition) || batch.in_flight.is_some() || batch.due > ctx.now {
                continue;
            }
            let added = self.spec.v2 || transaction.added.contains(&batch.partition);
            let leader =
                usize::try_from(batch.partition).ok().and_then(|index| self.output_leaders.of(index));
            let (true, Some(leader), Some(identity)) = (added, leader, self.id_and_epoch) else { continue };
            if batch.sequence.is_none() {
                self.observations.add(ctx.now, || Observation::Send {
                    partition: TopicPartition::new(self.spec.topic.clone(), batch.partition),
                    records: RecordId::of_batch(
                        self.client.0,
                        Some(transaction.number),
                        batch.numbers.clone(),
                    ),
                });
            }
            let sequences = self.sequences.entry(batch.partition).or_default();
            let sequence = *batch.sequence.get_or_insert_with(|| sequences.take(batch.numbers.len() as i32));
            let mut key = [0; 16];
            key[..4].copy_from_slice(&self.client.0.to_be_bytes());
            key[4..12].copy_from_slice(&transaction.number.to_be_bytes());
            key[12..].copy_from_slice(&read.to_be_bytes());
            let produce = Produce {
                sequence: Some((identity, sequence)),
                transactional_id: Some(self.spec.id.clone()),
                ..Produce::new(TopicPartition::new(self.spec.topic.clone(), batch.partition), -1)
            };
            let request = produce.request(|builder| {
                for number in &batch.numbers {
                    builder.push(ctx.wall.millis(), Some(&key), Some(&number.to_be_bytes()), &[]);
                }
            });
            let version = rules::transaction::version(ApiKey::Produce, self.spec.v2);
            batch.in_flight = Some(ctx.send_request(leader, ApiKey::Produce, version, request));
        }
        self.transaction = Some(transaction);
    }

    pub(super) fn on_produce_response(
        &mut self,
        now: Timestamp,
        correlation_id: i32,
        response: Option<&Response>,
    ) {
        let Some(transaction) = &mut self.transaction else { return };
        let batch = transaction.batches.iter_mut().find(|batch| batch.in_flight == Some(correlation_id));
        let Some(batch) = batch else { return };
        batch.in_flight = None;
        let error = response.map(|response| {
            errors::for_code(produce::partition_response(response).map_or(-1, |it| it.error_code))
        });
        match error {
            Some(error) if errors::is_acknowledgement(error) => {
                batch.written = true;
                self.phase_started_at = now;
                self.observations.add(now, || Observation::Acknowledged {
                    base_offset: response
                        .and_then(produce::partition_response)
                        .map_or(-1, |partition| partition.base_offset),
                    records: RecordId::of_batch(
                        self.client.0,
                        Some(transaction.number),
                        batch.numbers.clone(),
                    ),
                });
            }
            Some(error) if errors::is_fencing(error) => self.on_fenced(now),
            Some(ErrorCode::OutOfOrderSequenceNumber) if self.spec.hasty => {
                batch.due = now + RETRY_BACKOFF;
            }
            Some(error) if !error.is_retriable() => self.abort(now),
            _ => {
                batch.due = now + RETRY_BACKOFF;
                self.output_leaders.refresh(now);
            }
        }
    }
}

/// Parses the key of a record written by a transactional load producer into the client id, the
/// transaction number and the input partition (or -1). Returns `None` for any other key.
pub fn read_key(key: &[u8]) -> Option<(u32, u64, i32)> {
    let key: &[u8; 16] = key.try_into().ok()?;
    let (client, rest) = key.split_first_chunk::<4>()?;
    let (number, rest) = rest.split_first_chunk::<8>()?;
    let read = rest.first_chunk::<4>()?;
    Some((u32::from_be_bytes(*client), u64::from_be_bytes(*number), i32::from_be_bytes(*read)))
}

#[cfg(test)]
mod tests {
    use std::time::Duration;

    use super::*;

    /// Returns a transaction with three batches of two records, one second apart, in three
    /// partitions. The first two were sent.
    fn transaction() -> Transaction {
        let spec = TransactionalSpec {
            id: "id".into(),
            topic: "t".into(),
            reads: None,
            timeout: Duration::from_secs(60),
            transactions: 1,
            batches: 3,
            batch: 2,
            interval: Duration::from_secs(1),
            aborts: 0,
            rest: Duration::ZERO,
            v2: true,
            hasty: false,
        };
        let mut open = Transaction::new(0, true, &[0, 1, 2, 3, 4, 5], None, &spec, 3, Timestamp::ZERO);
        for batch in &mut open.batches[..2] {
            (batch.sequence, batch.in_flight) = (Some(0), Some(7));
        }
        open
    }

    #[test]
    fn expired_batch_makes_transaction_abort_only() {
        let second = |seconds| Timestamp::ZERO + Duration::from_secs(seconds);
        let mut open = transaction();
        assert!(open.deadlines().any(|at| at == Timestamp::ZERO + DELIVERY_TIMEOUT));
        open.batches[0].written = true;
        assert_eq!((open.expire(second(0)), open.failed), (0, false), "a written batch does not expire");
        open.batches[0].written = false;
        assert_eq!((open.expire(second(0)), open.failed), (2, true));
        assert!(!open.is_settled(), "the outcome of the second batch is unknown");
        assert!(
            open.partitions_to_add(second(9)).iter().all(|partition| *partition != 2),
            "the third batch was never sent"
        );
        assert_eq!(open.expire(second(0)), 0, "once");
        let mut written = open.clone();
        written.batches[1].written = true;
        assert!(written.is_settled() && written.is_known_to_coordinator(true));
        assert_eq!(open.expire(second(1)), 2);
        assert!(open.is_settled());
    }
}
