//! Measures the periods in which none of a load's records for a partition succeeds.

use std::time::Duration;

use klamm_common::{Timestamp, TopicPartition};
use klamm_sorted::SortedMap;

use crate::report::Stall;

/// The waits of a load.
#[derive(Debug, Clone, Default)]
pub(super) struct Stalls {
    /// The partitions for which no record has succeeded since one was queued.
    waits: SortedMap<TopicPartition, Wait>,
    /// The longest wait that has ended, in the whole run and since the last report.
    longest: Option<Period>,
    longest_unreported: Option<Period>,
    /// The time of the last report.
    reported_at: Timestamp,
}

#[derive(Debug, Clone)]
struct Wait {
    from: Timestamp,
    /// The number of records without a result.
    pending: usize,
    /// The time of the latest failure.
    failed_at: Timestamp,
}

/// A wait up to some time.
#[derive(Debug, Clone)]
pub(super) struct Period {
    pub(super) partition: TopicPartition,
    from: Timestamp,
    until: Timestamp,
    pub(super) is_ongoing: bool,
}

impl Period {
    pub(super) fn duration(&self) -> Duration {
        self.until.since(self.from)
    }

    /// Replaces `longest` if this period is a stall, and is longer.
    fn keep_if_longest(&self, longest: &mut Option<Self>) {
        if self.duration() >= Stall::MIN_DURATION
            && Some(self.duration()) > longest.as_ref().map(Self::duration)
        {
            *longest = Some(self.clone());
        }
    }
}

impl Wait {
    /// Returns the wait so far. Without pending records, it lasts until the latest failure.
    fn period(&self, partition: &TopicPartition, now: Timestamp) -> Period {
        let is_ongoing: bool = self.pending > 0;
        let until: Timestamp = if is_ongoing { now } else { self.failed_at };
        Period { partition: partition.clone(), from: self.from, until, is_ongoing }
    }
}

impl Stalls {
    /// Ends the waits without pending records, because the time between two loads is no stall.
    pub(super) fn on_load_started(&mut self, now: Timestamp) {
        for (partition, wait) in self.waits.take_if(|_, wait| wait.pending == 0) {
            wait.period(&partition, now).keep_if_longest(&mut self.longest);
        }
    }

    pub(super) fn on_queued(&mut self, partition: &TopicPartition, now: Timestamp) {
        self.waits
            .entry(partition.clone())
            .or_insert(Wait { from: now, pending: 0, failed_at: now })
            .pending += 1;
    }

    pub(super) fn on_result(&mut self, partition: &TopicPartition, is_success: bool, now: Timestamp) {
        let Some(wait) = self.waits.get_mut(partition) else { return };
        wait.pending -= 1;
        if !is_success {
            wait.failed_at = now;
            return;
        }
        let period = Period { partition: partition.clone(), from: wait.from, until: now, is_ongoing: false };
        period.keep_if_longest(&mut self.longest);
        period.keep_if_longest(&mut self.longest_unreported);
        wait.from = now;
        if wait.pending == 0 {
            self.waits.remove(partition);
        }
    }

    /// Takes the longest stall that has ended or grown since the last call.
    pub(super) fn take_unreported(&mut self, now: Timestamp) -> Option<Period> {
        let mut longest: Option<Period> = self.longest_unreported.take();
        for (partition, wait) in &self.waits {
            let period: Period = wait.period(partition, now);
            if period.until > self.reported_at {
                period.keep_if_longest(&mut longest);
            }
        }
        self.reported_at = now;
        longest
    }

    /// Returns the longest stall of a run that started at `started_at`.
    pub(super) fn longest(&self, started_at: Timestamp, now: Timestamp) -> Option<Stall> {
        let mut longest: Option<Period> = self.longest.clone();
        for (partition, wait) in &self.waits {
            wait.period(partition, now).keep_if_longest(&mut longest);
        }
        longest.map(|period| Stall {
            from: period.from.since(started_at),
            duration: period.duration(),
            is_ongoing: period.is_ongoing,
            partition: period.partition,
        })
    }
}
