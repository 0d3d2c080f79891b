//! Background loads: records that a producer sends at a fixed rate, independently of the steps.

use std::fmt::Write as _;

use klamm_node::{Timestamp, TopicPartition};
use klamm_sorted::SortedMap;
use klamm_wire::ErrorCode;

use super::{Batch, Producer, State};
use crate::step::LoadSpec;

/// Maximum number of pending records in a load.
const MOST: usize = 100;

/// A producer's background load and its results.
#[derive(Debug, Default)]
pub(super) struct Load {
    /// The running load, if any.
    going: Option<Going>,
    /// The number of records sent so far, which is the suffix of the next record's name.
    sent: u64,
    /// The partition, offset (or -1) and value of each acknowledged record.
    acknowledged: Vec<(TopicPartition, i64, String)>,
    failed: u64,
    /// The number of records per result since the last report.
    told: SortedMap<String, u64>,
}

#[derive(Debug)]
struct Going {
    spec: LoadSpec,
    next: Timestamp,
    until: Option<Timestamp>,
}

impl Load {
    /// Returns the time at which the next record is due.
    pub(super) fn next_at(&self) -> Option<Timestamp> {
        self.going.as_ref().map(|going| going.next)
    }

    /// Returns the record that is due, if any. Without `room`, its time slot is skipped.
    fn next(&mut self, now: Timestamp, room: bool) -> Option<(TopicPartition, String)> {
        self.going.take_if(|going| going.until.is_some_and(|until| going.next >= until));
        let going = self.going.as_mut().filter(|going| going.next <= now)?;
        if !room {
            going.next = now + going.spec.every;
            return None;
        }
        going.next += going.spec.every;
        let value = format!("{}{}", going.spec.prefix, self.sent);
        self.sent += 1;
        Some((going.spec.to.clone(), value))
    }

    /// Records the result of a batch.
    pub(super) fn ended(&mut self, to: &TopicPartition, records: &[String], error: &str, offset: i64) {
        *self.told.entry(error.to_owned()).or_default() += records.len() as u64;
        if error != ErrorCode::None.name() {
            self.failed += records.len() as u64;
            return;
        }
        let offsets = (0..).map(|at| if offset < 0 { offset } else { offset + at });
        let acknowledged = records.iter().zip(offsets);
        self.acknowledged.extend(acknowledged.map(|(value, offset)| (to.clone(), offset, value.clone())));
    }

    /// Takes a summary of the results since the last call.
    pub(super) fn take_told(&mut self, client: &str) -> Option<String> {
        let told = std::mem::take(&mut self.told);
        let mut line = format!("{client}'s load:");
        for (at, (error, count)) in told.iter().enumerate() {
            let comma = if at == 0 { "" } else { "," };
            // Writing to a `String` cannot fail.
            let _ = write!(line, "{comma} {count} {error}");
        }
        (!told.is_empty()).then_some(line)
    }
}

impl Producer {
    /// Starts the load, or replaces the running one.
    pub(crate) fn begin_load(&mut self, spec: &LoadSpec, now: Timestamp) {
        let until = spec.during.map(|during| now + during);
        self.load.going = Some(Going { spec: spec.clone(), next: now, until });
    }

    /// Stops the load.
    pub(crate) fn end_load(&mut self) {
        self.load.going = None;
    }

    /// Returns the number of load records that have no result yet.
    pub(crate) fn load_under_way(&self) -> usize {
        let under_way = |batch: &&Batch| batch.is_load && !matches!(batch.state, State::Done(_));
        self.batches.iter().filter(under_way).count()
    }

    /// Returns the partition, offset (or -1) and value of each acknowledged load record.
    pub(crate) fn load_acknowledged(&self) -> &[(TopicPartition, i64, String)] {
        &self.load.acknowledged
    }

    /// Returns the number of load records that failed.
    pub(crate) const fn load_failed(&self) -> u64 {
        self.load.failed
    }

    /// Queues all load records that are due, unless too many are pending. This mimics `send` with a
    /// full buffer.
    pub(super) fn send_load(&mut self, now: Timestamp) {
        if self.load.next_at().is_none_or(|at| at > now) {
            return;
        }
        let mut under_way = self.load_under_way();
        while let Some((to, value)) = self.load.next(now, under_way < MOST) {
            let batch = Batch { is_load: true, ..self.plain(to, vec![value], now) };
            self.batches.push(batch);
            under_way += 1;
        }
    }
}
