//! A producer that sends records when a step requests it.

mod load;
mod questions;

use std::time::Duration;

use klamm_node::{NodeId, Timestamp, TopicPartition};
use klamm_sorted::{SortedMap, SortedSet};
use klamm_wire::ErrorCode;

use self::load::Load;
use self::questions::Heard;
use super::ask;
use super::told::Told;
use super::txn;
use crate::step::{ProducerSpec, Send, TransactionalSpec};
use crate::theatre::{Answer, Ticket, Wire};

/// The result of a batch.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct Outcome {
    /// The error name: `NONE` for success, `DISCONNECTED` if the connection was lost.
    pub(crate) error: String,
    /// The offset of the first record, or -1 if the broker returned none.
    pub(crate) offset: i64,
    /// The throttle time in the response.
    pub(crate) throttle_ms: i32,
}

#[derive(Debug)]
pub(crate) struct Producer {
    spec: ProducerSpec,
    client: u32,
    /// Producer id and epoch.
    identity: Option<(i64, i16)>,
    sequences: SortedMap<TopicPartition, i32>,
    batches: Vec<Batch>,
    /// The background load.
    load: Load,
    /// The in-flight requests of expired batches, each with its request deadline.
    late: Vec<(Ticket, Timestamp)>,
    /// The brokers whose last request timed out.
    silent: SortedSet<NodeId>,
    /// The results that have not been reported yet.
    told: Told,
    /// The `acks=0` requests, tracked to detect a closed connection.
    unanswered: Vec<Ticket>,
    /// The number of times that a broker closed a connection instead of responding.
    disconnects: u64,
    /// The throttle time of the response being handled.
    throttle_ms: i32,
    pub(super) txn: Transactions,
}

/// A producer's transaction state.
#[derive(Debug, Default)]
pub(super) struct Transactions {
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
}

impl Transactions {
    /// Resets the state after a transaction has ended.
    pub(super) fn start_anew(&mut self) {
        self.open = false;
        self.used = false;
        self.added.clear();
        self.groups.clear();
    }
}

#[derive(Debug)]
struct Batch {
    to: TopicPartition,
    records: Vec<String>,
    acks: i16,
    /// Overrides the destination broker, regardless of the leader.
    broker: Option<NodeId>,
    key: Option<String>,
    age_ms: i64,
    tombstone: bool,
    /// The producer id, epoch and base sequence, once the batch has been sent.
    sequence: Option<(i64, i16, i32)>,
    /// Overrides for the sequence and the producer epoch.
    forged: (Option<i32>, Option<i16>),
    transactional: bool,
    /// Whether the batch belongs to the background load.
    is_load: bool,
    retries: u32,
    delivered_by: Timestamp,
    /// The destination of the last request, and the deadline of a discovery request.
    asked: Option<NodeId>,
    patience: Timestamp,
    state: State,
}

#[derive(Debug)]
enum State {
    /// Waiting until this time.
    Waiting(Timestamp),
    /// Waiting for InitProducerId from the broker at this index.
    Identifying(Ticket, usize),
    /// Waiting for FindCoordinator from the broker at this index.
    Finding(Ticket, usize),
    /// Waiting for AddPartitionsToTxn.
    Adding(Ticket),
    /// Waiting for Metadata from the broker at this index.
    Locating(Ticket, usize),
    /// Waiting for the Produce response until the given deadline.
    Asked(Ticket, Timestamp),
    Done(Outcome),
}

impl Producer {
    pub(crate) fn new(client: u32, spec: ProducerSpec) -> Self {
        Self {
            spec,
            client,
            identity: None,
            sequences: SortedMap::new(),
            batches: Vec::new(),
            load: Load::default(),
            late: Vec::new(),
            silent: SortedSet::new(),
            told: Told::default(),
            unanswered: Vec::new(),
            disconnects: 0,
            throttle_ms: 0,
            txn: Transactions::default(),
        }
    }

    pub(crate) const fn spec(&self) -> &ProducerSpec {
        &self.spec
    }

    pub(crate) fn send(&mut self, send: &Send, now: Timestamp) {
        let batches: Vec<Vec<String>> = if send.one_batch {
            vec![send.records.clone()]
        } else {
            send.records.iter().map(|record| vec![record.clone()]).collect()
        };
        self.txn.used |= self.txn.open;
        for records in batches {
            self.batches.push(Batch {
                acks: send.acks.unwrap_or(self.spec.acks),
                broker: send.broker,
                key: send.key.clone(),
                age_ms: send.age_ms,
                tombstone: send.tombstone,
                forged: (send.sequence, send.epoch),
                transactional: self.txn.open,
                ..self.plain(send.to.clone(), records, now)
            });
        }
    }

    /// Creates a batch with the producer's default settings.
    fn plain(&self, to: TopicPartition, records: Vec<String>, now: Timestamp) -> Batch {
        Batch {
            to,
            records,
            acks: self.spec.acks,
            broker: None,
            key: None,
            age_ms: 0,
            tombstone: false,
            sequence: None,
            forged: (None, None),
            transactional: false,
            is_load: false,
            retries: 0,
            delivered_by: now + self.spec.delivery_timeout,
            asked: None,
            patience: now,
            state: State::Waiting(now),
        }
    }

    /// Returns the result of the batch that contains this record, and the record's index in it.
    /// `None` while the batch is pending.
    pub(crate) fn outcome(&self, record: &str) -> Option<(&Outcome, usize)> {
        self.batches.iter().filter(|batch| !batch.is_load).find_map(|batch| {
            let at = batch.records.iter().position(|other| other == record)?;
            match &batch.state {
                State::Done(outcome) => Some((outcome, at)),
                _ => None,
            }
        })
    }

    /// Returns the records that have no result yet.
    pub(crate) fn pending(&self) -> Vec<String> {
        let named = self.batches.iter().filter(|batch| !batch.is_load);
        let pending = named.filter(|batch| !matches!(batch.state, State::Done(_)));
        pending.flat_map(|batch| batch.records.clone()).collect()
    }

    /// Returns the number of times that a broker closed a connection instead of responding.
    pub(crate) const fn disconnects(&self) -> u64 {
        self.disconnects
    }

    /// Takes the report lines since the last call.
    pub(crate) fn take_told(&mut self) -> Vec<String> {
        let mut told = std::mem::take(&mut self.told).finish(&self.spec.name);
        told.extend(self.load.take_told(&self.spec.name));
        told
    }

    /// Makes as much progress as is possible now.
    pub(crate) fn go_on(&mut self, wire: &mut impl Wire) {
        self.send_load(wire.now());
        for at in 0..self.batches.len() {
            while self.batch(at, wire) {}
        }
        self.batches.retain(|batch| !(batch.is_load && matches!(batch.state, State::Done(_))));
        self.late.retain(|(ticket, until)| {
            let answered = wire.answer(*ticket).is_some();
            if !answered && *until <= wire.now() {
                wire.give_up(*ticket);
            }
            !answered && *until > wire.now()
        });
        self.unanswered.retain(|ticket| match wire.answer(*ticket) {
            None => true,
            Some(answer) => {
                if matches!(answer, Answer::Closed) {
                    self.disconnects += 1;
                    self.told.line(&self.spec.name, "is disconnected by the broker".to_owned());
                }
                false
            }
        });
    }

    /// Returns the time of the next timer.
    pub(crate) fn next_deadline(&self) -> Option<Timestamp> {
        let deadlines = self.batches.iter().filter_map(|batch| match &batch.state {
            State::Waiting(at) => Some((*at).min(batch.delivered_by)),
            State::Asked(_, until) => Some((*until).min(batch.delivered_by)),
            State::Identifying(..) | State::Finding(..) | State::Adding(_) | State::Locating(..) => {
                Some(Self::patience(batch))
            }
            State::Done(_) => None,
        });
        let late = self.late.iter().map(|(_, until)| *until);
        deadlines.chain(late).chain(self.load.next_at()).min()
    }

    /// Advances a batch by one state. Returns `false` if it is waiting or complete.
    fn batch(&mut self, at: usize, wire: &mut impl Wire) -> bool {
        let now = wire.now();
        let batch = &self.batches[at];
        match &batch.state {
            State::Done(_) => false,
            _ if batch.delivered_by <= now => {
                // The request stays in flight until `request.timeout.ms` expires
                // (`Sender.failExpiredBatches`).
                if let State::Asked(ticket, until) = batch.state {
                    self.late.push((ticket, until));
                }
                self.done(at, ErrorCode::RequestTimedOut.name().to_owned(), -1);
                false
            }
            State::Waiting(until) => {
                let behind = self.batches[..at]
                    .iter()
                    .any(|before| before.to == batch.to && self.holds_up(before, batch));
                *until <= now && !behind && self.ask(at, wire)
            }
            State::Identifying(ticket, place) => {
                let (ticket, place) = (*ticket, *place);
                match self.hear(at, ticket, wire) {
                    Heard::Nothing => false,
                    Heard::Answer(answer) => self.identified(at, place, &answer, wire),
                    Heard::Silence => self.identify(at, 0, wire),
                }
            }
            State::Finding(ticket, place) => {
                let (ticket, place) = (*ticket, *place);
                match self.hear(at, ticket, wire) {
                    Heard::Nothing => false,
                    Heard::Answer(answer) => self.found(at, place, &answer, wire),
                    Heard::Silence => self.find(at, 0, wire),
                }
            }
            State::Adding(ticket) => {
                let ticket = *ticket;
                match self.hear(at, ticket, wire) {
                    Heard::Nothing => false,
                    Heard::Answer(answer) => self.added(at, &answer, wire),
                    Heard::Silence => self.added(at, &Answer::Closed, wire),
                }
            }
            State::Locating(ticket, place) => {
                let (ticket, place) = (*ticket, *place);
                match self.hear(at, ticket, wire) {
                    Heard::Nothing => false,
                    Heard::Answer(answer) => self.located(at, place, &answer, wire),
                    Heard::Silence => self.locate(at, 0, wire),
                }
            }
            State::Asked(ticket, until) => {
                let (ticket, until) = (*ticket, *until);
                match wire.answer(ticket) {
                    Some(answer) => self.answered(at, &answer, now),
                    None if until <= now => {
                        wire.give_up(ticket);
                        self.silent.extend(self.batches[at].asked);
                        self.failed(at, "DISCONNECTED".to_owned(), true, now)
                    }
                    None => false,
                }
            }
        }
    }

    fn ask(&mut self, at: usize, wire: &mut impl Wire) -> bool {
        if self.spec.idempotent && self.identity.is_none() {
            if self.spec.transactional.is_some() {
                // Kafka's producer rejects a send before `initTransactions`.
                return self.failed(at, "ILLEGAL_STATE".to_owned(), false, wire.now());
            }
            return self.identify(at, 0, wire);
        }
        let batch = &self.batches[at];
        if batch.transactional && !self.leaders_add() && !self.txn.added.contains(&batch.to) {
            return match self.txn.coordinator {
                Some(coordinator) => self.add(at, coordinator, wire),
                None => self.find(at, 0, wire),
            };
        }
        match self.batches[at].broker {
            Some(broker) => self.produce(at, broker, wire),
            None => self.locate(at, 0, wire),
        }
    }

    /// Returns the client number.
    pub(super) const fn client(&self) -> u32 {
        self.client
    }

    /// Returns the producer id and epoch.
    pub(super) const fn identity(&self) -> Option<(i64, i16)> {
        self.identity
    }

    /// Replaces the transaction settings.
    pub(super) fn set_transactional(&mut self, spec: TransactionalSpec) {
        self.spec.transactional = Some(spec);
    }

    /// Sets the producer id and epoch. If they change, the sequences restart.
    pub(super) fn set_identity(&mut self, identity: (i64, i16)) {
        if self.identity != Some(identity) {
            self.sequences.clear();
        }
        self.identity = Some(identity);
    }

    /// Adds a line to the report.
    pub(super) fn tell(&mut self, text: String) {
        self.told.line(&self.spec.name, text);
    }

    fn produce(&mut self, at: usize, broker: NodeId, wire: &mut impl Wire) -> bool {
        let now = wire.now();
        let batch = &mut self.batches[at];
        let (forged_sequence, forged_epoch) = batch.forged;
        let identity = self.identity.filter(|_| self.spec.idempotent).map(|(id, epoch)| {
            if let Some(sequence) = forged_sequence {
                return (id, forged_epoch.unwrap_or(epoch), sequence);
            }
            let next = self.sequences.entry(batch.to.clone()).or_default();
            let (id, epoch, sequence) = *batch.sequence.get_or_insert_with(|| {
                let sequence = *next;
                *next += i32::try_from(batch.records.len()).unwrap_or(i32::MAX);
                (id, epoch, sequence)
            });
            (id, forged_epoch.unwrap_or(epoch), sequence)
        });
        batch.asked = Some(broker);
        let timeout = self.spec.request_timeout;
        let request = ask::produce(&ask::Produce {
            to: &batch.to,
            acks: batch.acks,
            timeout_ms: i32::try_from(timeout.as_millis()).unwrap_or(i32::MAX),
            identity,
            values: &batch.records,
            tombstones: batch.tombstone,
            key: batch.key.as_deref(),
            wall: wire.wall_millis() - batch.age_ms,
            transactional_id: self
                .spec
                .transactional
                .as_ref()
                .filter(|_| batch.transactional)
                .map(|transactional| transactional.id.as_str()),
        });
        let (key, version) = match self.spec.transactional.as_ref().filter(|_| batch.transactional) {
            Some(transactional) => txn::produce_version(transactional),
            None => ask::PRODUCE,
        };
        let ticket = wire.ask(self.client, broker, key, version, request);
        if batch.acks == 0 {
            // There will be no response.
            self.unanswered.push(ticket);
            self.done(at, ErrorCode::None.name().to_owned(), -1);
            return false;
        }
        // The broker responds when its own timeout expires, so the client waits slightly longer.
        self.batches[at].state = State::Asked(ticket, now + timeout + Duration::from_secs(1));
        true
    }

    fn answered(&mut self, at: usize, answer: &Answer, now: Timestamp) -> bool {
        let Answer::Response(response) = answer else {
            self.disconnects += 1;
            return self.failed(at, "DISCONNECTED".to_owned(), true, now);
        };
        let (code, offset, throttle_ms) = ask::produced(response);
        self.throttle_ms = throttle_ms;
        match ErrorCode::from_code(code) {
            Some(ErrorCode::None) => {
                self.done(at, ErrorCode::None.name().to_owned(), offset);
                false
            }
            Some(ErrorCode::OutOfOrderSequenceNumber | ErrorCode::UnknownProducerId)
                if self.counts(&self.batches[at]) =>
            {
                let batch = &self.batches[at];
                // If the sequence was cleared while the batch was in flight, another batch has
                // already revealed the gap.
                if batch.sequence.is_some() && batch.retries < self.spec.retries {
                    self.begin_epoch(at);
                }
                self.failed(at, ask::error_name(code), true, now)
            }
            error => self.failed(at, ask::error_name(code), error.is_some_and(ErrorCode::is_retriable), now),
        }
    }

    /// Returns `true` if the producer assigned the batch's sequence and is not transactional.
    const fn counts(&self, batch: &Batch) -> bool {
        self.spec.idempotent && self.spec.transactional.is_none() && batch.forged.0.is_none()
    }

    /// Returns `true` if a batch blocks a later one for the same partition. Batches are sent in
    /// order, and a batch of a new epoch waits for those of the old one
    /// (`RecordAccumulator.shouldStopDrainBatchesForPartition`).
    fn holds_up(&self, before: &Batch, batch: &Batch) -> bool {
        match before.state {
            State::Done(_) => false,
            State::Asked(..) => {
                let of = before.sequence.map(|(id, epoch, _)| (id, epoch));
                self.counts(before) && self.counts(batch) && of != self.identity
            }
            _ => true,
        }
    }

    /// Bumps the epoch to avoid a sequence gap, and renumbers the pending batches of this batch's
    /// partition (`TransactionManager.bumpIdempotentProducerEpoch`). If the epoch is exhausted, a
    /// new producer id is needed.
    fn begin_epoch(&mut self, at: usize) {
        let to = self.batches[at].to.clone();
        self.identity = self.identity.and_then(|(id, epoch)| Some((id, epoch.checked_add(1)?)));
        self.sequences.clear();
        let of_partition = |batch: &&mut Batch| batch.to == to && !matches!(batch.state, State::Done(_));
        for batch in self.batches.iter_mut().filter(of_partition) {
            batch.sequence = None;
        }
    }

    /// Retries the batch if allowed, or else completes it with the error.
    fn failed(&mut self, at: usize, error: String, retriable: bool, now: Timestamp) -> bool {
        let batch = &mut self.batches[at];
        if retriable && batch.retries < self.spec.retries {
            batch.retries += 1;
            if !batch.is_load {
                let text = format!("{}: {error}, retrying", batch.records.join(" "));
                self.told.line(&self.spec.name, text);
            }
            batch.state = State::Waiting(now + self.spec.retry_backoff);
            return false;
        }
        self.txn.failed |= batch.transactional;
        if batch.sequence.is_some() && self.spec.transactional.is_none() {
            self.begin_epoch(at);
        }
        self.done(at, error, -1);
        false
    }

    fn done(&mut self, at: usize, error: String, offset: i64) {
        let batch = &mut self.batches[at];
        if batch.is_load {
            self.load.ended(&batch.to, &batch.records, &error, offset);
        } else {
            self.told.result(&self.spec.name, &batch.records, &error, offset);
        }
        let throttle_ms = std::mem::take(&mut self.throttle_ms);
        if throttle_ms > 0 {
            self.told.line(&self.spec.name, format!("is throttled for {throttle_ms} ms"));
        }
        batch.state = State::Done(Outcome { error, offset, throttle_ms });
    }
}
