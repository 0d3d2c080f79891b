//! Background loads: records that a producer sends at a fixed rate, independently of the steps.

use klamm_common::{Timestamp, TopicPartition};
use klamm_sorted::DynSort as _;
use klamm_wire::Uuid;

use super::stalls::Stalls;
use super::{Batch, Producer, State};
use crate::SuppliedRecords;
use crate::report::{ClientOutcome, ClientResult, Failure, LoadSummary, Operation};
use crate::run::result_lines::count_records;
use crate::run::step_error::StepError;
use crate::run::time;
use crate::step::LoadSpec;

/// Maximum number of pending records in a load.
const MAX_PENDING: usize = 100;
/// Maximum total `size` of the records of a load, which stay in memory.
const MAX_MIB: usize = 256;

/// A producer's background load and its results.
#[derive(Debug, Clone, Default)]
pub(super) struct Load {
    /// The running load, if any.
    running: Option<RunningLoad>,
    /// The id of the topic when the load started, if it is known.
    topic_id: Option<Uuid>,
    /// The number of records sent so far.
    sent: u64,
    /// The suffix of the next record's name.
    next_number: u64,
    /// The total `size` of the records sent so far.
    bytes: usize,
    /// The partition, offset (or -1) and value of each acknowledged record.
    acknowledged: Vec<(TopicPartition, i64, String)>,
    failed: u64,
    /// The number of records per result since the last report.
    results: Vec<(StepError, usize)>,
    /// Whether the last successful record was sent with `acks=0`.
    is_unacknowledged: bool,
    /// The number of records that were skipped because too many were pending.
    unsent: u64,
    /// The value of `unsent` at the last report.
    reported_unsent: u64,
    stalls: Stalls,
    /// Whether a load has ended early, because it has used all of its supplied contents.
    has_run_out: bool,
}

#[derive(Debug, Clone)]
struct RunningLoad {
    spec: LoadSpec,
    next: Timestamp,
    until: Option<Timestamp>,
    /// The index of the next record's partition among those of the load.
    turn: i32,
}

impl Load {
    /// Returns the time at which the next record is due.
    pub(super) fn next_at(&self) -> Option<Timestamp> {
        self.running.as_ref().map(|running| running.next)
    }

    /// Returns the record that is due, if any. Without `room`, its time slot is skipped.
    fn next(
        &mut self,
        now: Timestamp,
        room: bool,
        supplied: &SuppliedRecords,
    ) -> Option<(TopicPartition, String)> {
        self.running.take_if(|running| running.until.is_some_and(|until| running.next >= until));
        let has_run_out = |running: &mut RunningLoad| {
            running.next <= now && running.spec.end.is_some_and(|end| self.next_number >= end)
        };
        if self.running.take_if(has_run_out).is_some() {
            self.has_run_out = true;
        }
        let running = self.running.as_mut().filter(|running| running.next <= now)?;
        if !room {
            let every: u128 = running.spec.every.as_nanos();
            let mut due: u128 = now.since(running.next).as_nanos() / every + 1;
            if let Some(until) = running.until {
                due = due.min(until.since(running.next).as_nanos().div_ceil(every));
            }
            self.unsent += u64::try_from(due).unwrap_or_default();
            running.next = now + running.spec.every;
            return None;
        }
        running.next += running.spec.every;
        let value = format!("{}{}", running.spec.prefix, self.next_number);
        self.next_number += 1;
        self.sent += 1;
        let mut to = running.spec.to.clone();
        to.partition += running.turn;
        let to = supplied.get(&to.topic, &value).map_or(to, |record| record.partition.clone());
        running.turn = (running.turn + 1) % running.spec.partitions;
        self.stalls.on_queued(&to, now);
        Some((to, value))
    }

    /// Records the result of a batch.
    pub(super) fn record_result(
        &mut self,
        to: &TopicPartition,
        records: &[String],
        error: &StepError,
        offset: i64,
        now: Timestamp,
    ) {
        self.stalls.on_result(to, error.is_none(), now);
        match self.results.iter_mut().find(|(earlier, _)| earlier == error) {
            Some((_, count)) => *count += records.len(),
            None => self.results.push((error.clone(), records.len())),
        }
        if !error.is_none() {
            self.failed += records.len() as u64;
            return;
        }
        self.is_unacknowledged = offset < 0;
        let offsets = (0..).map(|at| if offset < 0 { offset } else { offset + at });
        let acknowledged = records.iter().zip(offsets);
        self.acknowledged.extend(acknowledged.map(|(value, offset)| (to.clone(), offset, value.clone())));
    }

    /// Takes a summary of the results since the last call.
    pub(super) fn take_results(&mut self, client: &str) -> Option<ClientResult> {
        let mut results = std::mem::take(&mut self.results);
        results.dyn_sort_by_key(|(error, _)| error.to_string());
        let describe = |(error, count): &(StepError, usize)| {
            let outcome = match (error.is_none(), self.is_unacknowledged) {
                (true, false) => "acknowledged".to_owned(),
                (true, true) => "sent without acknowledgment".to_owned(),
                (false, _) => format!("failed with {error}"),
            };
            format!("{} {outcome}", count_records(*count))
        };
        let summary = results.iter().map(describe).collect::<Vec<_>>().join(", ");
        let error = results.iter().map(|(error, _)| error).find(|error| !error.is_none());
        let outcome = ClientOutcome::new(client, Operation::Load, &summary);
        let outcome = Some(outcome.with_error(error.unwrap_or(&StepError::NONE)));
        (!results.is_empty()).then(|| ClientResult { text: format!("{client}'s load: {summary}"), outcome })
    }

    /// Takes a line about the longest stall and the unsent records since the last call.
    pub(super) fn take_delays(&mut self, client: &str, now: Timestamp) -> Option<ClientResult> {
        let mut parts: Vec<String> = Vec::new();
        if let Some(stall) = self.stalls.take_unreported(now) {
            let so_far: &str = if stall.is_ongoing { " so far" } else { "" };
            parts.push(format!("stalled on {} for {}{so_far}", stall.partition, time(stall.duration())));
        }
        let unsent: u64 = self.unsent - std::mem::replace(&mut self.reported_unsent, self.unsent);
        if unsent > 0 {
            let records: String = count_records(usize::try_from(unsent).unwrap_or(usize::MAX));
            parts.push(format!("{records} not sent while {MAX_PENDING} were pending"));
        }
        (!parts.is_empty()).then(|| format!("{client}'s load: {}", parts.join(", ")).into())
    }
}

impl Producer {
    /// Starts the load, or replaces the running one.
    pub(crate) fn start_load(&mut self, spec: &LoadSpec, topic_id: Option<Uuid>, now: Timestamp) {
        self.load.topic_id = topic_id;
        self.load.next_number = self.load.next_number.max(spec.first);
        self.load.stalls.on_load_started(now);
        let until = spec.during.map(|during| now + during);
        self.load.running = Some(RunningLoad { spec: spec.clone(), next: now, until, turn: 0 });
    }

    /// Stops the load.
    pub(crate) fn end_load(&mut self) {
        self.load.running = None;
    }

    /// Returns the time at which the load ends by itself, which is [`Timestamp::MAX`] without
    /// `during`. Returns `None` if no load is running.
    pub(crate) fn load_end(&self) -> Option<Timestamp> {
        self.load.running.as_ref().map(|running| running.until.unwrap_or(Timestamp::MAX))
    }

    /// Returns the time at which the load's next record is due.
    pub(crate) fn next_load_record_at(&self) -> Option<Timestamp> {
        self.load.next_at()
    }

    /// Returns `true` if a load record waits for a broker's response.
    pub(crate) fn has_load_in_flight(&self) -> bool {
        self.batches.iter().any(|batch| batch.is_load && batch.is_in_flight())
    }

    /// Returns the number of load records that have no result yet.
    pub(crate) fn pending_load_records(&self) -> usize {
        let pending = |batch: &&Batch| batch.is_load && !matches!(batch.state, State::Done(_));
        self.batches.iter().filter(pending).count()
    }

    /// Returns the partition, offset (or -1) and value of each acknowledged load record.
    pub(crate) fn load_acknowledged(&self) -> &[(TopicPartition, i64, String)] {
        &self.load.acknowledged
    }

    /// Returns the number of records that its loads have sent, if one has run out of contents.
    pub(crate) fn load_cut_short_at(&self) -> Option<u64> {
        self.load.has_run_out.then_some(self.load.sent)
    }

    /// Returns the number of load records that failed.
    pub(crate) const fn load_failed(&self) -> u64 {
        self.load.failed
    }

    /// Returns the results of the producer's loads, or `None` if it has had none.
    pub(crate) fn load_summary(&self, started_at: Timestamp, now: Timestamp) -> Option<LoadSummary> {
        let Load { sent, unsent, failed, ref stalls, .. } = self.load;
        (sent > 0).then(|| LoadSummary {
            producer: self.spec.name.clone(),
            scheduled: sent + unsent,
            unsent,
            failed,
            longest_stall: stalls.longest(started_at, now),
        })
    }

    /// Queues all load records that are due, unless too many are pending. This mimics `send` with a
    /// full buffer.
    pub(super) fn send_load(&mut self, now: Timestamp) {
        if self.load.next_at().is_none_or(|at| at > now) {
            return;
        }
        let mut pending = self.pending_load_records();
        let size = self.load.running.as_ref().map_or(0, |running| running.spec.size);
        while let Some((to, value)) = self.load.next(now, pending < MAX_PENDING, &self.supplied) {
            let batch = Batch {
                is_load: true,
                size,
                topic_id: self.load.topic_id,
                ..self.default_batch(to, vec![value], now)
            };
            self.enqueue(batch);
            pending += 1;
            self.load.bytes += size;
            if self.load.bytes > MAX_MIB << 20 {
                self.end_load();
            }
        }
    }

    /// Returns a failure, once, if the load has stopped at its size limit.
    pub(crate) fn take_load_failure(&mut self) -> Option<Failure> {
        if self.load.bytes <= MAX_MIB << 20 {
            return None;
        }
        self.load.bytes = 0;
        Some(Failure::new(
            format!("{}'s load", self.spec.name),
            format!("at most {MAX_MIB} MiB of records"),
            "it stopped at this limit; lower `size`, or raise `every`",
        ))
    }
}
