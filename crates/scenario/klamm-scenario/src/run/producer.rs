//! A producer that sends records when a step requests it.

mod discovery;
mod java_defaults;
mod load;
mod record_events;
mod record_results;
mod stalls;

use std::collections::VecDeque;
use std::sync::Arc;
use std::time::Duration;

use klamm_common::{NodeId, Timestamp, TopicPartition};
use klamm_sim_client::rules::produce::Produce;
use klamm_sim_client::rules::{ProducerIdAndEpoch, Sequences, millis};
use klamm_sorted::{SortedMap, SortedSet};
use klamm_wire::{ErrorCode, Uuid};

use self::discovery::{DiscoveryPoll, Lookup};
use self::java_defaults::LeaderCache;
use self::load::Load;
use self::record_results::Progress;
use super::acknowledged::RecordEvent;
use super::clients::Client;
use super::requests;
use super::result_lines::ResultLines;
use super::step_error::StepError;
use super::txn;
use crate::backend::{RequestOutcome, Ticket, Transport};
use crate::report::{ClientResult, RecordResult};
use crate::step::{ProducerSpec, Send, TransactionalSpec};
use crate::{RecordContent, SuppliedRecords};

/// The result of a batch.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct Outcome {
    pub(crate) error: StepError,
    /// The offset of the first record, or -1 if the broker returned none.
    pub(crate) offset: i64,
    /// The throttle time in the response.
    pub(crate) throttle_ms: i32,
}

#[derive(Debug, Clone)]
pub(crate) struct Producer {
    spec: ProducerSpec,
    supplied: Arc<SuppliedRecords>,
    client: u32,
    id_and_epoch: Option<ProducerIdAndEpoch>,
    sequences: SortedMap<TopicPartition, Sequences>,
    /// The batches that had no result after the latest poll, oldest first.
    batches: VecDeque<Batch>,
    /// The other batches, except for the load's, by the index of their first record.
    completed: SortedMap<usize, Batch>,
    /// The latest send of each record name.
    named: SortedMap<String, RecordPosition>,
    /// The background load.
    load: Load,
    /// The in-flight requests of expired batches, each with its request deadline.
    expired_requests: Vec<(Ticket, Timestamp)>,
    /// The brokers whose last request timed out.
    unresponsive: SortedSet<NodeId>,
    /// The results that have not been reported yet.
    results: ResultLines,
    /// The `acks=0` requests, tracked to detect a closed connection.
    unacked_requests: Vec<Ticket>,
    /// The number of times that a broker closed a connection instead of responding.
    disconnects: u64,
    /// The throttle time of the response being handled.
    throttle_ms: i32,
    pub(super) txn: TransactionState,
    /// The events that the runner has not taken yet.
    record_events: Vec<RecordEvent>,
    /// The acknowledgements in the open transaction, which count once it has committed.
    uncommitted: Vec<RecordEvent>,
    leaders: LeaderCache,
    /// The time of the latest poll.
    polled_at: Timestamp,
    /// The number of records that have been queued.
    record_count: usize,
    /// The final results that have not been reported yet.
    record_results: Vec<RecordResult>,
    /// The errors after which it has given up on a batch.
    final_errors: Vec<StepError>,
}

/// A producer's transaction state.
#[derive(Debug, Clone, Default)]
pub(super) struct TransactionState {
    /// The transaction coordinator, if known.
    pub(super) coordinator: Option<NodeId>,
    /// Whether a transaction is open.
    pub(super) open: bool,
    /// Whether the transaction has any records or offsets.
    pub(super) used: bool,
    /// The partitions added with AddPartitionsToTxn (transaction version 1).
    pub(super) added: SortedSet<TopicPartition>,
    /// The groups added with AddOffsetsToTxn (transaction version 1).
    pub(super) groups: SortedSet<String>,
    /// Whether a batch in the transaction failed, leaving a sequence gap.
    pub(super) failed: bool,
    /// The number of requests to a coordinator that have timed out in the current step.
    pub(super) timeouts: u32,
}

impl TransactionState {
    /// Resets the state after a transaction has ended.
    pub(super) fn reset(&mut self) {
        self.open = false;
        self.used = false;
        self.added.clear();
        self.groups.clear();
    }
}

#[derive(Debug, Clone, Copy)]
struct RecordPosition {
    /// The index of the batch's first record among all records of the producer.
    batch: usize,
    /// The record's index in its batch.
    in_batch: usize,
}

#[derive(Debug, Clone)]
struct Batch {
    to: TopicPartition,
    /// The topic's id when the batch was queued, if it is known.
    topic_id: Option<Uuid>,
    records: Vec<String>,
    acks: i16,
    /// Overrides the destination broker, regardless of the leader.
    broker: Option<NodeId>,
    key: Option<String>,
    age_ms: i64,
    tombstone: bool,
    /// The size in bytes to which each record is padded.
    size: usize,
    /// The producer id, epoch and base sequence, once the batch has been sent.
    sequence: Option<(ProducerIdAndEpoch, i32)>,
    /// Overrides for the sequence and the producer epoch.
    overrides: (Option<i32>, Option<i16>),
    transactional: bool,
    /// Whether the batch belongs to the background load.
    is_load: bool,
    retries: u32,
    /// The records' timestamp in each Produce request so far.
    attempts: Vec<i64>,
    created: Timestamp,
    delivery_deadline: Timestamp,
    /// The destination of the last request, and the deadline of a discovery request.
    last_broker: Option<NodeId>,
    request_deadline: Timestamp,
    /// The index after the last record of its step, or 0 if it was queued alone.
    step_end: usize,
    state: State,
    progress: Progress,
}

impl Batch {
    /// Returns the contents of one of its records. The value is the name, unless one is supplied.
    fn content(&self, name: &str, supplied: &SuppliedRecords) -> RecordContent {
        match supplied.get(&self.to.topic, name).filter(|_| !self.tombstone) {
            Some(record) => record.content.clone(),
            None => RecordContent {
                key: self.key.clone().map(String::into_bytes),
                value: (!self.tombstone).then(|| name.into()),
                headers: Vec::new(),
            },
        }
    }

    /// Returns `true` if the batch waits for a broker's response, and not only for a timer.
    const fn is_in_flight(&self) -> bool {
        !matches!(self.state, State::Waiting(_) | State::Done(_))
    }
}

#[derive(Debug, Clone)]
enum State {
    /// Waiting until this time.
    Waiting(Timestamp),
    /// Waiting for the response to a lookup from the broker at this index.
    AwaitingLookup {
        lookup: Lookup,
        ticket: Ticket,
        broker_index: usize,
    },
    /// Waiting for AddPartitionsToTxn.
    AwaitingAddPartition(Ticket),
    /// Waiting for the Produce response until the given deadline.
    AwaitingProduce(Ticket, Timestamp),
    Done(Outcome),
}

impl Client for Producer {
    fn is_idle(&self) -> bool {
        self.next_deadline().is_none() && self.unacked_requests.is_empty()
    }

    fn resume(&mut self, polled_at: Timestamp) {
        self.polled_at = polled_at;
    }
}

impl Producer {
    pub(crate) fn new(client: u32, spec: ProducerSpec, supplied: Arc<SuppliedRecords>) -> Self {
        Self {
            spec,
            supplied,
            client,
            id_and_epoch: None,
            sequences: SortedMap::new(),
            batches: VecDeque::new(),
            completed: SortedMap::new(),
            named: SortedMap::new(),
            load: Load::default(),
            expired_requests: Vec::new(),
            unresponsive: SortedSet::new(),
            results: ResultLines::default(),
            unacked_requests: Vec::new(),
            disconnects: 0,
            throttle_ms: 0,
            txn: TransactionState::default(),
            record_events: Vec::new(),
            uncommitted: Vec::new(),
            leaders: LeaderCache::default(),
            polled_at: Timestamp::ZERO,
            record_count: 0,
            record_results: Vec::new(),
            final_errors: Vec::new(),
        }
    }

    pub(crate) const fn spec(&self) -> &ProducerSpec {
        &self.spec
    }

    pub(crate) fn send(&mut self, send: &Send, topic_id: Option<Uuid>, now: Timestamp) {
        let batches: Vec<Vec<String>> = if send.one_batch {
            vec![send.records.clone()]
        } else {
            send.records.iter().map(|record| vec![record.clone()]).collect()
        };
        self.txn.used |= self.txn.open;
        let step_end = self.record_count + send.records.len();
        for records in batches {
            self.enqueue(Batch {
                step_end,
                topic_id,
                acks: send.acks.unwrap_or(self.spec.acks),
                broker: send.broker,
                key: send.key.clone(),
                age_ms: send.age_ms,
                tombstone: send.tombstone,
                size: send.size,
                overrides: (send.sequence, send.epoch),
                transactional: self.txn.open,
                ..self.default_batch(send.to.clone(), records, now)
            });
        }
    }

    /// Creates a batch with the producer's default settings.
    fn default_batch(&self, to: TopicPartition, records: Vec<String>, now: Timestamp) -> Batch {
        Batch {
            to,
            topic_id: None,
            records,
            acks: self.spec.acks,
            broker: None,
            key: None,
            age_ms: 0,
            tombstone: false,
            size: 0,
            sequence: None,
            overrides: (None, None),
            transactional: false,
            is_load: false,
            retries: 0,
            attempts: Vec::new(),
            created: now,
            delivery_deadline: now + self.spec.delivery_timeout,
            last_broker: None,
            request_deadline: now,
            step_end: 0,
            state: State::Waiting(now),
            progress: Progress::default(),
        }
    }

    /// Returns the result of the last batch with this record, and the record's index in it.
    /// `None` while the batch is pending.
    pub(crate) fn outcome(&self, record: &str) -> Option<(&Outcome, usize)> {
        let batch = self.batch_with(record)?;
        let State::Done(outcome) = &batch.state else { return None };
        Some((outcome, self.named.get(record)?.in_batch))
    }

    fn batch_with(&self, record: &str) -> Option<&Batch> {
        let index: usize = self.named.get(record)?.batch;
        match self.batches.binary_search_by_key(&index, |batch| batch.progress.index) {
            Ok(pending) => Some(&self.batches[pending]),
            Err(_) => self.completed.get(&index),
        }
    }

    /// Queues a new batch for each of these earlier records.
    pub(crate) fn resend(&mut self, records: &[String], now: Timestamp) {
        self.txn.used |= self.txn.open;
        for record in records {
            let Some(earlier) = self.batch_with(record) else { continue };
            self.enqueue(Batch {
                topic_id: earlier.topic_id,
                acks: earlier.acks,
                key: earlier.key.clone(),
                tombstone: earlier.tombstone,
                size: earlier.size,
                transactional: self.txn.open,
                ..self.default_batch(earlier.to.clone(), vec![record.clone()], now)
            });
        }
    }

    /// Returns the records with a value that were sent to a partition with `acks=0`.
    pub(super) fn sent_without_acks(&self, partition: &TopicPartition) -> Vec<String> {
        let mut records = Vec::new();
        for batch in self.completed.values() {
            if batch.to == *partition
                && batch.acks == 0
                && !batch.tombstone
                && matches!(&batch.state, State::Done(outcome) if outcome.error.is_none())
            {
                records.extend(batch.records.iter().cloned());
            }
        }
        records
    }

    /// Returns the records that have no result yet.
    pub(crate) fn pending(&self) -> Vec<String> {
        let named = self.batches.iter().filter(|batch| !batch.is_load);
        let pending = named.filter(|batch| !matches!(batch.state, State::Done(_)));
        pending.flat_map(|batch| batch.records.clone()).collect()
    }

    /// Returns `true` if a record that is not the load's waits for a broker's response.
    pub(super) fn has_sent_records_in_flight(&self) -> bool {
        self.batches.iter().any(|batch| !batch.is_load && batch.is_in_flight())
    }

    /// Returns the partitions of the records that have no result yet, including the load's.
    pub(super) fn pending_partitions(&self) -> SortedSet<TopicPartition> {
        let pending = self.batches.iter().filter(|batch| !matches!(batch.state, State::Done(_)));
        pending.map(|batch| batch.to.clone()).collect()
    }

    /// Returns the time at which the oldest batch without a result was sent.
    pub(super) fn oldest_pending(&self) -> Option<Timestamp> {
        let pending = self.batches.iter().filter(|batch| !matches!(batch.state, State::Done(_)));
        pending.map(|batch| batch.created).min()
    }

    /// Returns `true` if the producer is idempotent, and has not received its id yet.
    pub(super) const fn needs_producer_id(&self) -> bool {
        self.spec.idempotent && self.id_and_epoch.is_none()
    }

    /// Returns the number of times that a broker closed a connection instead of responding.
    pub(crate) const fn disconnects(&self) -> u64 {
        self.disconnects
    }

    /// Takes the report lines since the last call.
    pub(crate) fn take_results(&mut self, now: Timestamp) -> Vec<ClientResult> {
        let mut results = std::mem::take(&mut self.results).finish(&self.spec.name);
        results.extend(self.load.take_results(&self.spec.name));
        results.extend(self.load.take_delays(&self.spec.name, now));
        results
    }

    /// Makes as much progress as is possible now.
    pub(crate) fn poll(&mut self, transport: &mut impl Transport) {
        self.polled_at = transport.now();
        self.send_load(transport.now());
        let mut at = 0;
        while at < self.batches.len() {
            while self.advance_batch(at, transport) {}
            if !matches!(self.batches[at].state, State::Done(_)) {
                at = self.next_unblocked(at);
            } else if let Some(batch) = self.batches.remove(at).filter(|batch| !batch.is_load) {
                self.completed.insert(batch.progress.index, batch);
            }
        }
        self.expired_requests.retain(|(ticket, until)| {
            let is_complete = transport.poll_response(*ticket).is_some();
            if !is_complete && *until <= transport.now() {
                self.leaders.expire();
                transport.cancel(*ticket);
            }
            !is_complete && *until > transport.now()
        });
        self.unacked_requests.retain(|ticket| match transport.poll_response(*ticket) {
            None => true,
            Some(reply) => {
                if matches!(reply, RequestOutcome::Disconnected) {
                    self.disconnects += 1;
                    self.leaders.expire();
                    self.results.line(&self.spec.name, "is disconnected by the broker".to_owned());
                }
                false
            }
        });
    }

    /// Returns the position of the next batch after `at` that can make progress. The batches of a
    /// step wait for the first one that has not been sent, and expire together with it.
    fn next_unblocked(&self, at: usize) -> usize {
        let batch = &self.batches[at];
        let is_queued = matches!(batch.state, State::Waiting(since) if since == batch.created);
        if !is_queued || !batch.attempts.is_empty() {
            return at + 1;
        }
        self.batches.partition_point(|other| other.progress.index < batch.step_end).max(at + 1)
    }

    /// Returns the time of the next timer.
    pub(crate) fn next_deadline(&self) -> Option<Timestamp> {
        let exists = |at: &usize| *at < self.batches.len();
        let unblocked =
            std::iter::successors(Some(0).filter(exists), |at| Some(self.next_unblocked(*at)).filter(exists));
        let deadlines = unblocked.map(|at| &self.batches[at]).filter_map(|batch| match &batch.state {
            // The batch waits for earlier ones. Its past backoff would hide their timers.
            State::Waiting(at) if self.spec.java_defaults && *at <= self.polled_at => {
                Some(batch.delivery_deadline)
            }
            State::Waiting(at) => Some((*at).min(batch.delivery_deadline)),
            State::AwaitingProduce(_, until) => Some((*until).min(batch.delivery_deadline)),
            State::AwaitingLookup { .. } | State::AwaitingAddPartition(_) => {
                Some(Self::discovery_deadline(batch))
            }
            State::Done(_) => None,
        });
        let expired_requests = self.expired_requests.iter().map(|(_, until)| *until);
        deadlines.chain(expired_requests).chain(self.load.next_at()).min()
    }

    /// Advances a batch by one state. Returns `false` if it is waiting or complete.
    fn advance_batch(&mut self, at: usize, transport: &mut impl Transport) -> bool {
        let now = transport.now();
        let batch = &self.batches[at];
        match &batch.state {
            State::Done(_) => false,
            _ if batch.delivery_deadline <= now => {
                // The request stays in flight until `request.timeout.ms` expires
                // (`Sender.failExpiredBatches`).
                if let State::AwaitingProduce(ticket, until) = batch.state {
                    self.expired_requests.push((ticket, until));
                }
                self.complete(at, ErrorCode::RequestTimedOut.into(), -1);
                false
            }
            State::Waiting(until) => {
                *until <= now && !self.is_blocked(at) && self.send_next_request(at, transport)
            }
            &State::AwaitingLookup { lookup, ticket, broker_index } => {
                match self.poll_discovery(at, ticket, transport) {
                    DiscoveryPoll::Pending => false,
                    DiscoveryPoll::Ready(RequestOutcome::Response(response)) => match lookup {
                        Lookup::ProducerId => self.on_init_producer_id(at, &response, transport),
                        Lookup::Coordinator => self.on_find_coordinator(at, &response, transport),
                        Lookup::Metadata => self.on_metadata(at, &response, transport),
                    },
                    DiscoveryPoll::Ready(_) => self.send_lookup(at, lookup, broker_index + 1, transport),
                    DiscoveryPoll::TimedOut => self.send_lookup(at, lookup, 0, transport),
                }
            }
            State::AwaitingAddPartition(ticket) => {
                let ticket = *ticket;
                match self.poll_discovery(at, ticket, transport) {
                    DiscoveryPoll::Pending => false,
                    DiscoveryPoll::Ready(reply) => self.on_add_partition(at, &reply, transport),
                    DiscoveryPoll::TimedOut => {
                        self.on_add_partition(at, &RequestOutcome::Disconnected, transport)
                    }
                }
            }
            State::AwaitingProduce(ticket, until) => {
                let (ticket, until) = (*ticket, *until);
                match transport.poll_response(ticket) {
                    Some(reply) => self.on_produce_response(at, &reply, now),
                    None if until <= now => {
                        transport.cancel(ticket);
                        self.unresponsive.extend(self.batches[at].last_broker);
                        self.retry_or_fail(at, StepError::Disconnected, true, now)
                    }
                    None => false,
                }
            }
        }
    }

    fn send_next_request(&mut self, at: usize, transport: &mut impl Transport) -> bool {
        if self.spec.idempotent && self.id_and_epoch.is_none() {
            if self.spec.transactional.is_some() {
                // Kafka's producer rejects a send before `initTransactions`.
                return self.retry_or_fail(at, StepError::IllegalState, false, transport.now());
            }
            return self.send_lookup(at, Lookup::ProducerId, 0, transport);
        }
        let batch = &self.batches[at];
        if batch.transactional && !self.uses_transaction_v2() && !self.txn.added.contains(&batch.to) {
            return match self.txn.coordinator {
                Some(coordinator) => self.send_add_partition(at, coordinator, transport),
                None => self.send_lookup(at, Lookup::Coordinator, 0, transport),
            };
        }
        match batch.broker.or_else(|| self.leaders.get(&batch.to, transport.now())) {
            Some(broker) => self.produce(at, broker, transport),
            None => self.send_lookup(at, Lookup::Metadata, 0, transport),
        }
    }

    /// Returns the client number.
    pub(super) const fn client(&self) -> u32 {
        self.client
    }

    /// Returns the producer id and epoch.
    pub(super) const fn id_and_epoch(&self) -> Option<ProducerIdAndEpoch> {
        self.id_and_epoch
    }

    /// Replaces the transaction settings.
    pub(super) fn set_transactional(&mut self, spec: TransactionalSpec) {
        self.spec.transactional = Some(spec);
    }

    /// Sets the producer id and epoch. If they change, the sequences restart.
    pub(super) fn set_id_and_epoch(&mut self, id_and_epoch: ProducerIdAndEpoch) {
        if self.id_and_epoch != Some(id_and_epoch) {
            self.sequences.clear();
        }
        self.id_and_epoch = Some(id_and_epoch);
    }

    /// Adds a line to the report.
    pub(super) fn report(&mut self, line: ClientResult) {
        self.results.push(&self.spec.name, line);
    }

    fn produce(&mut self, at: usize, broker: NodeId, transport: &mut impl Transport) -> bool {
        let now = transport.now();
        let batch = &mut self.batches[at];
        let (sequence_override, epoch_override) = batch.overrides;
        let sequence = self.id_and_epoch.filter(|_| self.spec.idempotent).map(|current| {
            let (producer, sequence) = match sequence_override {
                Some(sequence) => (current, sequence),
                None => *batch.sequence.get_or_insert_with(|| {
                    let count = i32::try_from(batch.records.len()).unwrap_or(i32::MAX);
                    (current, self.sequences.entry(batch.to.clone()).or_default().take(count))
                }),
            };
            (txn::with_epoch(producer, epoch_override), sequence)
        });
        batch.last_broker = Some(broker);
        let timeout = self.spec.request_timeout;
        let transactional = self.spec.transactional.as_ref().filter(|_| batch.transactional);
        let produce = Produce {
            timeout_ms: millis(timeout),
            sequence,
            transactional_id: transactional.map(|transactional| transactional.id.clone().into()),
            ..Produce::new(batch.to.clone(), batch.acks)
        };
        let timestamp = transport.wall_millis() - batch.age_ms;
        let request = produce.request(|builder| {
            for name in &batch.records {
                let RecordContent { key, value, mut headers } = batch.content(name, &self.supplied);
                let padding = vec![b'.'; batch.size.saturating_sub(value.as_ref().map_or(0, Vec::len))];
                headers.extend((!padding.is_empty()).then(|| (b"padding".to_vec(), Some(padding))));
                let headers =
                    Vec::from_iter(headers.iter().map(|(name, value)| (&name[..], value.as_deref())));
                builder.push(timestamp, key.as_deref(), value.as_deref(), &headers);
            }
        });
        let (key, version) = match transactional {
            Some(transactional) => txn::produce_version(transactional),
            None => requests::PRODUCE,
        };
        self.batches[at].progress.on_send(transport.send_conditions(self.client, broker));
        let ticket = transport.send(self.client, broker, key, version, request);
        self.on_attempt(at, timestamp);
        if self.batches[at].acks == 0 {
            // There will be no response.
            self.unacked_requests.push(ticket);
            self.complete(at, StepError::NONE, -1);
            return false;
        }
        // The broker responds when its own timeout expires, so the client waits slightly longer.
        self.batches[at].state = State::AwaitingProduce(ticket, now + timeout + Duration::from_secs(1));
        true
    }

    fn on_produce_response(&mut self, at: usize, reply: &RequestOutcome, now: Timestamp) -> bool {
        let RequestOutcome::Response(response) = reply else {
            self.disconnects += 1;
            return self.retry_or_fail(at, StepError::Disconnected, true, now);
        };
        let (code, offset, throttle_ms) = requests::produced(response);
        self.throttle_ms = throttle_ms;
        let acks = self.batches[at].acks;
        self.batches[at].progress.on_response(code, acks);
        match ErrorCode::from_code(code) {
            Some(ErrorCode::None) => {
                self.on_acknowledged(at, offset);
                self.complete(at, StepError::NONE, offset);
                false
            }
            Some(ErrorCode::OutOfOrderSequenceNumber | ErrorCode::UnknownProducerId)
                if self.owns_sequence(&self.batches[at]) =>
            {
                let batch = &self.batches[at];
                // If the sequence was cleared while the batch was in flight, another batch has
                // already revealed the gap.
                if batch.sequence.is_some() && batch.retries < self.spec.retries && !self.may_fill_gap(at) {
                    self.bump_epoch(at);
                }
                self.retry_or_fail(at, StepError::from_code(code), true, now)
            }
            error => self.retry_or_fail(
                at,
                StepError::from_code(code),
                error.is_some_and(ErrorCode::is_retriable),
                now,
            ),
        }
    }

    /// Returns `true` if the producer assigned the batch's sequence and is not transactional.
    const fn owns_sequence(&self, batch: &Batch) -> bool {
        self.spec.idempotent && self.spec.transactional.is_none() && batch.overrides.0.is_none()
    }

    /// Returns `true` if a batch has to wait for earlier ones.
    fn is_blocked(&self, at: usize) -> bool {
        let batch = &self.batches[at];
        self.batches.range(..at).any(|earlier| earlier.to == batch.to && self.blocks(earlier, batch))
            || self.exceeds_in_flight_limit(at)
    }

    /// Returns `true` if a batch blocks a later one for the same partition. Batches are sent in
    /// order, and a batch of a new epoch waits for those of the old one
    /// (`RecordAccumulator.shouldStopDrainBatchesForPartition`).
    fn blocks(&self, earlier: &Batch, batch: &Batch) -> bool {
        match earlier.state {
            State::Done(_) => false,
            State::AwaitingProduce(..) => {
                let of = earlier.sequence.map(|(producer, _)| producer);
                self.owns_sequence(earlier) && self.owns_sequence(batch) && of != self.id_and_epoch
            }
            _ => true,
        }
    }

    /// Bumps the epoch to avoid a sequence gap, and renumbers the pending batches of this batch's
    /// partition (`TransactionManager.bumpIdempotentProducerEpoch`). If the epoch is exhausted, a
    /// new producer id is needed.
    fn bump_epoch(&mut self, at: usize) {
        let to = self.batches[at].to.clone();
        self.id_and_epoch = self.id_and_epoch.and_then(ProducerIdAndEpoch::bumped);
        self.sequences.clear();
        let of_partition = |batch: &&mut Batch| batch.to == to && !matches!(batch.state, State::Done(_));
        for batch in self.batches.iter_mut().filter(of_partition) {
            batch.sequence = None;
        }
    }

    /// Retries the batch if allowed, or else completes it with the error.
    fn retry_or_fail(&mut self, at: usize, error: StepError, retriable: bool, now: Timestamp) -> bool {
        self.leaders.on_error(&error);
        let backoff = self.backoff(at);
        let batch = &mut self.batches[at];
        if retriable && batch.retries < self.spec.retries {
            batch.retries += 1;
            if !batch.is_load {
                self.results.retry(&self.spec.name, &batch.records, &error);
            }
            batch.state = State::Waiting(now + backoff);
            batch.progress.last_error = Some(error);
            return false;
        }
        self.txn.failed |= batch.transactional;
        if batch.sequence.is_some() && self.spec.transactional.is_none() {
            self.bump_epoch(at);
        }
        self.complete(at, error, -1);
        false
    }

    fn complete(&mut self, at: usize, error: StepError, offset: i64) {
        self.on_complete(at, &error, offset);
        let batch = &mut self.batches[at];
        if batch.is_load {
            self.load.record_result(&batch.to, &batch.records, &error, offset, self.polled_at);
        } else {
            self.results.result(&self.spec.name, &batch.records, &error, offset);
        }
        let throttle_ms = std::mem::take(&mut self.throttle_ms);
        if throttle_ms > 0 {
            self.results.line(&self.spec.name, format!("is throttled for {throttle_ms} ms"));
        }
        batch.state = State::Done(Outcome { error, offset, throttle_ms });
    }
}
