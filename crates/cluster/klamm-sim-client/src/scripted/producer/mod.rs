//! A scripted producer that follows the rules of the Java client (`Sender`, `RecordAccumulator`,
//! `TransactionManager`).
//!
//! Each [`SendOp`] is one batch in its own request. The batch is sent to the leader in the
//! metadata, or to the broker that it is addressed to, as soon as the connection is ready and below
//! its in-flight limit. A retriable error is retried after a backoff, or immediately if a new
//! leader is known. A non-retriable error, or any error after the delivery timeout, fails the
//! batch.

mod batch;
mod order;
mod outcome;
mod producer_id;

use std::collections::VecDeque;

use klamm_common::{NodeId, Timestamp, TopicPartition};
use klamm_sorted::{DynSort as _, SortedMap};
use klamm_wire::{ApiKey, ErrorCode};

use self::batch::Batch;
use self::order::{has_sequenced, must_wait};
use self::producer_id::ProducerIdState;
use super::base::ClientBase;
use super::error::ClientError;
use super::history::HistoryEvent;
use super::op::{OpId, OpValue, Produced, SendOp};
use super::settings::ScriptedProducerSpec;
use crate::ctx::{ClientCtx, ClientResponse};
use crate::rules::{ProducerIdAndEpoch, Sequences, millis};

const VERSION: i16 = 13;

#[derive(Debug, Clone)]
pub(super) struct Producer {
    spec: ScriptedProducerSpec,
    producer_id: ProducerIdState,
    queues: SortedMap<TopicPartition, Queue>,
    /// In-flight batches, by correlation id.
    in_flight: SortedMap<i32, InFlight>,
    flushes: Vec<OpId>,
    /// The fatal error that stopped the producer.
    fatal: Option<ClientError>,
}

#[derive(Debug, Clone, Default)]
struct Queue {
    /// The batches to send. Retries are at the front.
    waiting: VecDeque<Batch>,
    sequences: Sequences,
}

#[derive(Debug, Clone)]
struct InFlight {
    partition: TopicPartition,
    to: NodeId,
    batch: Batch,
}

impl Producer {
    pub(super) fn new(spec: ScriptedProducerSpec) -> Self {
        Self {
            spec,
            producer_id: ProducerIdState::default(),
            queues: SortedMap::new(),
            in_flight: SortedMap::new(),
            flushes: Vec::new(),
            fatal: None,
        }
    }

    pub(super) fn send(&mut self, ctx: &mut ClientCtx<'_>, base: &mut ClientBase, op: OpId, send: SendOp) {
        let SendOp { partition, records, to } = send;
        if let Some(config_error) = self.spec.contradiction() {
            return ctx.reject(op, config_error);
        }
        if records.is_empty() {
            return ctx.reject(op, "a batch must contain at least one record");
        }
        base.metadata.add_topic(&partition.topic);
        let batch = Batch {
            op,
            records: records.into(),
            wall: ctx.wall.millis(),
            to,
            submitted_at: ctx.now,
            created_at: None,
            attempts: 0,
            last_attempt_at: ctx.now,
            not_before: Timestamp::ZERO,
            in_retry: false,
            sequence: None,
            sequence_was_reset: false,
            leader_epoch: -1,
            attempts_at_leader_change: 0,
            maybe_appended: false,
            done: false,
        };
        let (acks, idempotent) = (self.spec.acks, self.spec.idempotent);
        let records = batch.records.clone();
        ctx.record_event(
            Some(op),
            HistoryEvent::SendAsked { partition: partition.clone(), acks, idempotent, records },
        );
        match &self.fatal {
            Some(fatal) => fail(ctx, &partition, &batch, fatal.clone()),
            None => self.queues.entry(partition).or_default().waiting.push_back(batch),
        }
    }

    pub(super) fn flush(&mut self, ctx: &mut ClientCtx<'_>, op: OpId) {
        self.flushes.push(op);
        self.complete_flushes(ctx);
    }

    /// Makes as much progress as is possible now (`Sender.runOnce`, repeated until idle).
    pub(super) fn poll(&mut self, ctx: &mut ClientCtx<'_>, base: &mut ClientBase) {
        if self.fatal.is_none() {
            self.wait_on_metadata(ctx, base);
            loop {
                self.resolve_sequences();
                self.bump_epoch();
                if self.spec.idempotent && !self.queues.is_empty() {
                    self.producer_id.poll(ctx, base);
                }
                let sent = self.drain(ctx, base);
                if !self.expire(ctx) && !sent {
                    break;
                }
            }
        }
        self.complete_flushes(ctx);
    }

    pub(super) fn next_deadlines(&self) -> impl Iterator<Item = Timestamp> {
        let waiting = self.queues.values().flat_map(|queue| &queue.waiting);
        let in_flight = self.in_flight.values().map(|in_flight| &in_flight.batch).filter(|batch| !batch.done);
        let batches = waiting.chain(in_flight);
        let identity = self.producer_id.next_deadline().filter(|_| self.spec.idempotent);
        batches.flat_map(|batch| [self.deadline(batch), batch.not_before]).chain(identity)
    }

    fn deadline(&self, batch: &Batch) -> Timestamp {
        match batch.created_at {
            Some(created_at) => created_at + self.spec.delivery_timeout,
            None => batch.submitted_at + self.spec.max_block,
        }
    }

    /// Holds each send until its partition is in the metadata (`KafkaProducer.waitOnMetadata`).
    fn wait_on_metadata(&mut self, ctx: &mut ClientCtx<'_>, base: &mut ClientBase) {
        for (partition, queue) in &mut self.queues {
            let known = base.metadata.leader(partition).is_some();
            let fatal = base.metadata.topic_error(&partition.topic).filter(|error| {
                matches!(error, ErrorCode::InvalidTopicException | ErrorCode::TopicAuthorizationFailed)
            });
            queue.waiting.retain_mut(|batch| {
                if batch.created_at.is_some() {
                    return true;
                }
                if known || batch.to.is_some() {
                    batch.created_at = Some(ctx.now);
                } else if let Some(error) = fatal {
                    fail(ctx, partition, batch, ClientError::Broker(error));
                    return false;
                } else {
                    base.metadata.request_update();
                }
                true
            });
        }
    }

    fn bump_epoch(&mut self) {
        for partition in self.producer_id.bump_if_requested() {
            self.start_sequences_at_beginning(&partition);
        }
    }

    /// Renumbers a partition's unacknowledged batches from sequence 0 under the current producer id
    /// and epoch (`TxnPartitionEntry.startSequencesAtBeginning`).
    fn start_sequences_at_beginning(&mut self, partition: &TopicPartition) {
        let identity = self.producer_id.current;
        let Some(queue) = self.queues.get_mut(partition) else { return };
        let unacked = self.in_flight.values_mut().filter(|in_flight| in_flight.partition == *partition);
        let unacked = unacked.map(|in_flight| &mut in_flight.batch).filter(|batch| !batch.done);
        let mut batches: Vec<&mut Batch> =
            unacked.chain(&mut queue.waiting).filter(|batch| batch.sequence.is_some()).collect();
        batches.dyn_sort_by_key(|batch| batch.sequence.map(|(_, sequence)| sequence));
        queue.sequences = Sequences::new(identity);
        for batch in batches {
            let sequence = queue.sequences.take(batch.len());
            // If the epoch is exhausted there is no producer id yet. The new one is filled in when
            // the batch is sent.
            let identity = identity.unwrap_or(ProducerIdAndEpoch::NONE);
            batch.sequence = Some((identity, sequence));
            batch.sequence_was_reset = true;
        }
    }

    /// Resolves partitions whose expired batches have an unknown outcome, once all their other
    /// batches have completed. Either the expired batches were written after all, or the epoch must
    /// be bumped (`TransactionManager.maybeResolveSequences`).
    fn resolve_sequences(&mut self) {
        for (partition, queue) in &mut self.queues {
            if queue.sequences.is_unresolved()
                && !has_sequenced(&self.in_flight, partition, queue)
                && queue.sequences.resolve()
            {
                self.producer_id.request_bump(partition);
            }
        }
    }

    /// Sends all batches that are ready. Returns `true` if any was sent.
    fn drain(&mut self, ctx: &mut ClientCtx<'_>, base: &mut ClientBase) -> bool {
        let mut sent = false;
        let partitions: Vec<_> = self.queues.keys().cloned().collect();
        for partition in partitions {
            while let Some(to) = self.ready_destination(ctx, base, &partition) {
                self.send_first(ctx, base, &partition, to);
                sent = true;
            }
        }
        sent
    }

    /// Returns the broker that a partition's first batch can be sent to now, if any
    /// (`RecordAccumulator.drainBatchesForOneNode`).
    fn ready_destination(
        &mut self,
        ctx: &mut ClientCtx<'_>,
        base: &mut ClientBase,
        partition: &TopicPartition,
    ) -> Option<NodeId> {
        let unacked = self.in_flight.values().filter(|in_flight| in_flight.partition == *partition).count();
        let queue = self.queues.get_mut(partition)?;
        let first = queue.waiting.front_mut()?;
        first.created_at?;
        let known = base.metadata.leader(partition);
        first.maybe_update_leader_epoch(known.map_or(-1, |known| known.epoch));
        let leader = first.to.or_else(|| known?.leader);
        let Some(to) = leader else {
            base.metadata.request_update();
            return None;
        };
        if first.not_before > ctx.now && !first.has_new_leader() {
            return None;
        }
        if self.spec.max_in_flight == 1 && unacked > 0 {
            return None;
        }
        if self.spec.idempotent && must_wait(&self.producer_id, &self.in_flight, partition, queue) {
            return None;
        }
        if !base.network.ready(ctx, to) {
            return None;
        }
        let on_connection = self.in_flight.values().filter(|in_flight| in_flight.to == to).count();
        (on_connection < self.spec.max_in_flight).then_some(to)
    }

    fn send_first(
        &mut self,
        ctx: &mut ClientCtx<'_>,
        base: &ClientBase,
        partition: &TopicPartition,
        to: NodeId,
    ) {
        let Some(queue) = self.queues.get_mut(partition) else { return };
        let Some(mut batch) = queue.waiting.pop_front() else { return };
        if let Some(identity) = self.producer_id.current.filter(|_| self.spec.idempotent) {
            match &mut batch.sequence {
                Some((known, _)) if known.id < 0 => *known = identity,
                Some(_) => {}
                None => {
                    if queue.sequences.producer() != Some(identity) {
                        queue.sequences = Sequences::new(Some(identity));
                    }
                    batch.sequence = Some((identity, queue.sequences.take(batch.len())));
                }
            }
        }
        // The batch is sent with its current sequence (`ProducerBatch.close`).
        batch.sequence_was_reset = false;
        batch.attempts += 1;
        batch.last_attempt_at = ctx.now;
        ctx.record_event(
            Some(batch.op),
            HistoryEvent::Sent {
                partition: partition.clone(),
                to,
                records: batch.records.len(),
                attempt: batch.attempts,
                producer: batch.sequence.map(|(identity, sequence)| (identity.id, identity.epoch, sequence)),
            },
        );
        let topic_id = base.metadata.topic_id(&partition.topic);
        // Use the topic id once it is in the metadata (KIP-516), as `ProduceRequest.builder` does.
        let max_version = if topic_id.is_nil() { VERSION - 1 } else { VERSION };
        let version = base.network.version(to, ApiKey::Produce, max_version);
        let acks = self.spec.acks;
        let timeout_ms = millis(base.settings.request_timeout);
        let request = batch.request(partition, topic_id, version, acks, timeout_ms);
        if acks == 0 {
            ctx.send_without_response(to, ApiKey::Produce, version, request);
            succeed(ctx, partition, &batch, acks, None, -1);
            return;
        }
        let timeout = base.settings.request_timeout;
        let correlation_id = ctx.send_with_timeout(to, ApiKey::Produce, version, request, timeout);
        self.in_flight.insert(correlation_id, InFlight { partition: partition.clone(), to, batch });
    }

    /// Fails the batches that were not delivered in time. Returns `true` if there were any. A
    /// producer that is waiting for its producer id skips this check
    /// (`Sender.maybeSendAndPollTransactionalRequest`).
    fn expire(&mut self, ctx: &mut ClientCtx<'_>) -> bool {
        let mut expired = Vec::new();
        let now = ctx.now;
        let (delivery, block) = (self.spec.delivery_timeout, self.spec.max_block);
        let checks_delivery_timeout = !self.spec.idempotent || self.producer_id.current.is_some();
        let is_expired = |batch: &Batch| match batch.created_at {
            Some(created_at) => checks_delivery_timeout && created_at + delivery <= now,
            None => batch.submitted_at + block <= now,
        };
        for (partition, queue) in &mut self.queues {
            // Only the front can be expired: batches are queued in submission order, or were in
            // flight before.
            while let Some(batch) = queue.waiting.pop_front_if(|batch| is_expired(batch)) {
                expired.push((partition.clone(), batch));
            }
        }
        for in_flight in self.in_flight.values_mut().filter(|in_flight| !in_flight.batch.done) {
            if is_expired(&in_flight.batch) {
                in_flight.batch.done = true;
                in_flight.batch.maybe_appended = true;
                expired.push((in_flight.partition.clone(), in_flight.batch.clone()));
            }
        }
        let any = !expired.is_empty();
        for (partition, batch) in expired {
            let error = match batch.created_at {
                Some(_) => ClientError::DeliveryTimedOut,
                None => ClientError::MetadataTimedOut,
            };
            fail(ctx, &partition, &batch, error);
            if batch.in_retry
                && let Some((_, sequence)) = batch.sequence
                && let Some(queue) = self.queues.get_mut(&partition)
            {
                queue.sequences.mark_unresolved(sequence, batch.len());
            }
        }
        any
    }

    fn complete_flushes(&mut self, ctx: &mut ClientCtx<'_>) {
        let pending = self.queues.values().flat_map(|queue| &queue.waiting);
        let in_flight = self.in_flight.values().map(|in_flight| &in_flight.batch).filter(|batch| !batch.done);
        let oldest = pending.chain(in_flight).map(|batch| batch.op).min();
        self.flushes.retain(|flush| {
            let waits = oldest.is_some_and(|oldest| oldest < *flush);
            if !waits {
                ctx.complete(*flush, Ok(OpValue::Done));
            }
            waits
        });
    }

    pub(super) fn on_response(
        &mut self,
        ctx: &mut ClientCtx<'_>,
        base: &mut ClientBase,
        correlation_id: i32,
        response: &ClientResponse,
    ) {
        if let Some(result) = self.producer_id.on_response(ctx, base, correlation_id, response) {
            if let Err(error) = result {
                self.transition_to_fatal_error(ctx, &error);
            }
            return;
        }
        if let Some(in_flight) = self.in_flight.remove(&correlation_id) {
            self.complete(ctx, base, in_flight, response);
        }
    }

    /// Fails all queued batches. Returns `true` if there were any.
    pub(super) fn fail_pending(&mut self, ctx: &mut ClientCtx<'_>, error: &ClientError) -> bool {
        let mut any = false;
        for (partition, queue) in &mut self.queues {
            for batch in queue.waiting.drain(..) {
                fail(ctx, partition, &batch, error.clone());
                any = true;
            }
        }
        any
    }

    /// Fails all current and future batches (`TransactionManager.transitionToFatalError`).
    fn transition_to_fatal_error(&mut self, ctx: &mut ClientCtx<'_>, error: &ClientError) {
        self.fail_pending(ctx, error);
        for InFlight { partition, batch, .. } in self.in_flight.values_mut().filter(|it| !it.batch.done) {
            batch.done = true;
            batch.maybe_appended = true;
            fail(ctx, partition, batch, error.clone());
        }
        self.fatal = Some(error.clone());
    }
}

fn succeed(
    ctx: &mut ClientCtx<'_>,
    partition: &TopicPartition,
    batch: &Batch,
    acks: i16,
    base_offset: Option<i64>,
    log_append_time: i64,
) {
    let timestamp = if log_append_time >= 0 { log_append_time } else { batch.timestamp() };
    let records = batch.records.len();
    ctx.record_event(
        Some(batch.op),
        HistoryEvent::Acked { partition: partition.clone(), acks, base_offset, records, timestamp },
    );
    let partition = partition.clone();
    let produced = Produced { partition, base_offset, timestamp, attempts: batch.attempts };
    ctx.complete(batch.op, Ok(OpValue::Produced(produced)));
}

fn fail(ctx: &mut ClientCtx<'_>, partition: &TopicPartition, batch: &Batch, error: ClientError) {
    ctx.record_event(
        Some(batch.op),
        HistoryEvent::SendFailed {
            partition: partition.clone(),
            error: error.clone(),
            maybe_appended: batch.maybe_appended,
        },
    );
    ctx.complete(batch.op, Err(error));
}
