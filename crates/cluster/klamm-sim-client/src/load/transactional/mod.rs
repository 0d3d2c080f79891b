//! A transactional load producer. It writes numbered records in transactions, commits or aborts
//! them, and retries failures. It can also read its records from another topic and commit its
//! position in the transaction (consume-transform-produce).
//!
//! At most one coordinator request is in flight, alongside at most one batch per partition. A
//! fenced producer pauses, then restarts like a new instance: with InitProducerId and no previous
//! state.

mod batches;
mod requests;
mod responses;

use std::collections::{BTreeMap, VecDeque};
use std::time::Duration;

use klamm_common::{NodeId, Rng, Timestamp};
use klamm_sorted::SortedMap;
use klamm_wire::StrBytes;

use self::batches::Transaction;
pub use self::batches::read_key;
use self::requests::PendingRequest;
use super::leaders::Leaders;
use super::observation::{Observation, Observations};
use crate::address::ClientId;
use crate::ctx::{ClientCtx, ClientResponse, DELIVERY_TIMEOUT, RETRY_BACKOFF};
use crate::rules::{ProducerIdAndEpoch, Sequences};

/// The configuration of a transactional load producer.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct TransactionalSpec {
    /// `transactional.id`. Two producers with the same id fence each other.
    pub id: StrBytes,
    /// The output topic, which must exist.
    pub topic: StrBytes,
    /// The input topic, read with `read_committed`. If `None`, the producer generates its records.
    pub reads: Option<StrBytes>,
    /// `transaction.timeout.ms`.
    pub timeout: Duration,
    /// The total number of transactions to start.
    pub transactions: u64,
    /// The maximum number of batches per transaction.
    pub batches: u32,
    /// The maximum number of records per batch.
    pub batch: u32,
    /// The interval between batches, and between transactions.
    pub interval: Duration,
    /// The percentage of transactions that are aborted.
    pub aborts: u32,
    /// How long the producer pauses after it is fenced.
    pub rest: Duration,
    /// Whether to use `transaction.version` 2, in which leaders add their partitions to the
    /// transaction and each transaction has its own epoch (KIP-890).
    pub v2: bool,
    /// Whether to abort without waiting for in-flight batches and then continue with the following
    /// sequence numbers, as older clients did.
    pub hasty: bool,
}

impl TransactionalSpec {
    /// Returns the maximum number of records per transaction.
    fn max_records(&self) -> u64 {
        /// Limits the work done in a single step.
        const MAX_RECORDS: u32 = 10_000;
        u64::from(self.batches.max(1).saturating_mul(self.batch.max(1)).min(MAX_RECORDS))
    }
}

/// The outcome of a transaction, as far as its producer knows.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum TransactionOutcome {
    /// No commit was requested, so the transaction cannot be committed.
    Aborted,
    /// The coordinator confirmed the commit.
    Committed {
        /// The number of records in the transaction.
        records: u64,
    },
    /// A commit was requested, but its result is unknown.
    Unknown {
        /// The number of records in the transaction.
        records: u64,
    },
}

/// The results of a transactional load producer.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct TransactionalReport {
    /// The outcomes of finished transactions, by transaction number.
    pub outcomes: BTreeMap<u64, TransactionOutcome>,
    /// The number of times that the producer was fenced.
    pub fenced: u64,
    /// The number of records that expired after `delivery.timeout.ms`. Their transactions were
    /// aborted.
    pub expired: u64,
}

/// The state of the producer.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Phase {
    /// Requesting a producer id and epoch. With `recover`, the request includes the current ones,
    /// because a sequence has a gap.
    Init { recover: bool },
    /// Between transactions.
    Idle,
    /// Fetching the group's committed offsets for the input topic.
    FetchOffsets,
    /// Fetching input records.
    Read,
    /// Sending batches.
    Send,
    /// Adding the input position to the transaction.
    CommitOffsets,
    /// Committing or aborting the transaction.
    End { commit: bool },
}

#[derive(Debug, Clone)]
pub(crate) struct Transactional {
    client: ClientId,
    spec: TransactionalSpec,
    output_leaders: Leaders,
    input_leaders: Option<Leaders>,
    coordinator: Option<NodeId>,
    group_coordinator: Option<NodeId>,
    id_and_epoch: Option<ProducerIdAndEpoch>,
    /// The sequence numbers of each partition.
    sequences: SortedMap<i32, Sequences>,
    /// The next input offset for each partition. Empty if the offsets must be fetched.
    positions: SortedMap<i32, i64>,
    /// The input partition to read next.
    input_partition: usize,
    phase: Phase,
    /// The start of the current phase, used to detect a lack of progress.
    phase_started_at: Timestamp,
    /// The time of the next scheduled action.
    next_at: Timestamp,
    retry_at: Timestamp,
    in_flight: Option<(i32, PendingRequest)>,
    transaction: Option<Transaction>,
    next_transaction: u64,
    next_number: u64,
    report: TransactionalReport,
    pub(crate) observations: Observations,
    /// The time and record count of each expiry within the last `delivery.timeout.ms`.
    expired: VecDeque<(Timestamp, u64)>,
}

impl Transactional {
    pub(crate) fn new(client: ClientId, spec: TransactionalSpec) -> Self {
        Self {
            client,
            output_leaders: Leaders::new(spec.topic.clone()),
            input_leaders: spec.reads.clone().map(Leaders::new),
            spec,
            coordinator: None,
            group_coordinator: None,
            id_and_epoch: None,
            sequences: SortedMap::new(),
            positions: SortedMap::new(),
            input_partition: 0,
            phase: Phase::Init { recover: false },
            phase_started_at: Timestamp::ZERO,
            next_at: Timestamp::ZERO,
            retry_at: Timestamp::ZERO,
            in_flight: None,
            transaction: None,
            next_transaction: 0,
            next_number: 0,
            report: TransactionalReport::default(),
            observations: Observations::default(),
            expired: VecDeque::new(),
        }
    }

    pub(crate) const fn transactional_id(&self) -> &StrBytes {
        &self.spec.id
    }

    pub(crate) fn keep_observations(&mut self) {
        self.observations.start(Observation::Producer { acks_all: true, idempotent: true });
    }

    pub(crate) const fn report(&self) -> &TransactionalReport {
        &self.report
    }

    /// Returns the number of records that are undecided since `at`: those of a transaction without
    /// progress (1 if the producer is stuck outside a transaction), plus those that expired after
    /// `at`.
    pub(crate) fn undecided_since(&self, at: Timestamp) -> u64 {
        let expired = self.expired.iter().filter(|(when, _)| *when > at).map(|(_, records)| records);
        let expired = expired.sum::<u64>();
        let is_waiting = matches!(self.phase, Phase::Idle | Phase::Read);
        if is_waiting || self.phase_started_at >= at {
            return expired;
        }
        expired + self.transaction.as_ref().map_or(1, |transaction| transaction.records().max(1))
    }

    pub(crate) fn next_deadlines(&self) -> impl Iterator<Item = Timestamp> {
        let batches = self.transaction.iter().flat_map(Transaction::deadlines);
        let leaders = self.output_leaders.next_deadline().into_iter();
        let leaders = leaders.chain(self.input_leaders.as_ref().and_then(Leaders::next_deadline));
        leaders.chain([self.next_at, self.retry_at]).chain(batches)
    }

    pub(crate) fn poll(&mut self, ctx: &mut ClientCtx<'_>) {
        self.output_leaders.poll(ctx);
        if let Some(from) = &mut self.input_leaders {
            from.poll(ctx);
        }
        if self.output_leaders.partitions() == 0 {
            return;
        }
        if self.phase == Phase::Idle && self.next_at <= ctx.now {
            self.begin_transaction(ctx.now);
        }
        if self.phase == Phase::Send {
            self.expire(ctx.now);
            self.send_batches(ctx);
            self.maybe_finish_sending(ctx.now);
        }
        if self.in_flight.is_none() && self.retry_at <= ctx.now && self.next_at <= ctx.now {
            self.send_next_request(ctx);
        }
    }

    pub(crate) fn on_response(&mut self, ctx: &ClientCtx<'_>, correlation_id: i32, outcome: ClientResponse) {
        let response = if let ClientResponse::Response(response) = outcome { Some(response) } else { None };
        if self.output_leaders.on_response(ctx, correlation_id, response.as_ref()) {
            return;
        }
        if let Some(from) = &mut self.input_leaders
            && from.on_response(ctx, correlation_id, response.as_ref())
        {
            return;
        }
        if let Some((_, in_flight)) = self.in_flight.take_if(|(in_flight, _)| *in_flight == correlation_id) {
            self.on_pending_response(ctx, in_flight, response);
        } else {
            self.on_produce_response(ctx.now, correlation_id, response.as_ref());
        }
    }

    fn enter(&mut self, now: Timestamp, phase: Phase) {
        self.phase = phase;
        self.phase_started_at = now;
        self.retry_at = Timestamp::ZERO;
    }

    /// Starts the next transaction, if any remain.
    fn begin_transaction(&mut self, now: Timestamp) {
        if self.next_transaction >= self.spec.transactions {
            return;
        }
        if let Some(from) = &self.input_leaders {
            let known = self.positions.len();
            if from.partitions() > 0 {
                let phase = if known < from.partitions() { Phase::FetchOffsets } else { Phase::Read };
                self.enter(now, phase);
            }
            return;
        }
        let max_records = self.spec.max_records();
        let numbers = (self.next_number..self.next_number + max_records).collect();
        self.next_number += max_records;
        self.begin_transaction_with(now, numbers, None);
    }

    /// Starts a transaction with the given record numbers. `read` is the input partition that they
    /// came from and its next offset.
    fn begin_transaction_with(&mut self, now: Timestamp, numbers: Vec<u64>, read: Option<(i32, i64)>) {
        let number = self.next_transaction;
        self.next_transaction += 1;
        // Each transaction has its own random stream, so its outcome does not affect the others.
        let mut rng = Rng::stream(u64::from(self.client.0), &format!("transaction {number}"));
        let commit = rng.below(100) >= u64::from(self.spec.aborts);
        let partitions = self.output_leaders.partitions();
        self.transaction =
            Some(Transaction::new(number, commit, &numbers, read, &self.spec, partitions, now));
        self.enter(now, Phase::Send);
    }

    /// Expires the batches that are older than `delivery.timeout.ms`.
    fn expire(&mut self, now: Timestamp) {
        let Some(at) = now.0.checked_sub(DELIVERY_TIMEOUT.as_nanos() as u64).map(Timestamp) else { return };
        while self.expired.pop_front_if(|(when, _)| *when <= at).is_some() {}
        let records = self.transaction.as_mut().map_or(0, |transaction| transaction.expire(at));
        if records > 0 {
            self.report.expired += records;
            self.expired.push_back((now, records));
        }
    }

    /// Leaves the send phase once every batch is written or abandoned. A `hasty` producer that
    /// aborts leaves it once every batch is sent.
    fn maybe_finish_sending(&mut self, now: Timestamp) {
        let Some(transaction) = &self.transaction else { return };
        let is_done = match transaction.commit {
            false if self.spec.hasty => transaction.all_sent(),
            _ => transaction.is_settled(),
        };
        if transaction.failed && (is_done || self.spec.hasty) {
            return self.abort(now);
        }
        if !is_done {
            return;
        }
        let commit = transaction.commit;
        let with_offsets = transaction.read.is_some() && (commit || !self.spec.hasty);
        self.enter(now, if with_offsets { Phase::CommitOffsets } else { Phase::End { commit } });
    }

    /// Records the outcome of the transaction. `committed` is `None` if it is unknown.
    fn finish(&mut self, now: Timestamp, committed: Option<bool>) {
        if let Some(transaction) = self.transaction.take() {
            let records = transaction.records();
            let outcome = match committed {
                Some(true) => TransactionOutcome::Committed { records },
                None if transaction.commit_requested => TransactionOutcome::Unknown { records },
                Some(false) | None => TransactionOutcome::Aborted,
            };
            self.observations.add(now, || Observation::Ended { transaction: transaction.number, outcome });
            self.report.outcomes.insert(transaction.number, outcome);
            match transaction.read {
                Some((partition, next)) if committed == Some(true) => {
                    self.positions.insert(partition, next);
                }
                _ => self.positions.clear(),
            }
        }
        self.next_at = now + self.spec.interval;
        self.enter(now, Phase::Idle);
    }

    /// Marks the transaction as failed and starts to abort it.
    fn abort(&mut self, now: Timestamp) {
        if let Some(transaction) = &mut self.transaction {
            transaction.failed = true;
            self.enter(now, Phase::End { commit: false });
        }
    }

    /// Handles fencing: another instance has the transactional id, or the coordinator bumped the
    /// epoch.
    fn on_fenced(&mut self, now: Timestamp) {
        self.finish(now, None);
        self.report.fenced += 1;
        self.id_and_epoch = None;
        self.sequences.clear();
        self.positions.clear();
        self.in_flight = None;
        self.next_at = now + self.spec.rest;
        self.enter(self.next_at, Phase::Init { recover: false });
    }

    /// Schedules a retry after the backoff.
    fn schedule_retry(&mut self, now: Timestamp) {
        self.retry_at = now + RETRY_BACKOFF;
    }
}
