//! One run of the service, and what can be seen of its progress.

use std::fs;
use std::time::{Duration, Instant};

use anyhow::Context as _;
use klamm_explore::Job;
use klamm_points::{Api, Sighting};

use super::output::OBSERVED;
use super::status::{InputPartition, Output, Record, STEPS, Status};
use crate::explore::deployment::{Context, Deployment};

/// The interval for supervising the service, and for requesting the cluster's status.
const POLL_INTERVAL: Duration = Duration::from_millis(20);
const POLLS_PER_STATUS: usize = 5;
const OBSERVE_INTERVAL: Duration = Duration::from_secs(1);
/// The time in which a connected service starts to fetch, unless it first waits for records.
pub(super) const JOIN_TIME: Duration = Duration::from_secs(20);
/// The default of `max.poll.interval.ms`, for which a rebalance waits for a member.
const REBALANCE_TIMEOUT: Duration = Duration::from_mins(5);

/// The reason that a run ends without a verdict.
pub(super) enum Stop {
    Cancelled,
    /// The service cannot be explored, for the reason in this clause.
    Unusable(String),
    Broken(anyhow::Error),
}

impl From<anyhow::Error> for Stop {
    fn from(error: anyhow::Error) -> Self {
        Self::Broken(error)
    }
}

pub(super) struct Session<'a> {
    pub(super) deployment: Deployment<'a>,
    observe: Option<&'a str>,
    timeout: Option<Duration>,
    pub(super) fault_duration: Duration,
    started: Instant,
    /// The number of steps to feed.
    target: usize,
    /// The last status, without its output and its inputs.
    pub(super) status: Status,
    pub(super) inputs: Vec<(String, Record)>,
    pub(super) output: Output,
    /// The lines that `--observe` printed before the first record was fed.
    pub(super) initial_lines: Vec<String>,
    /// The time of the last `--observe`, and its error if it failed.
    observed: Option<(Instant, Option<anyhow::Error>)>,
}

impl<'a> Session<'a> {
    pub(super) fn start(context: &'a Context<'a>, job: &'a Job<'a>) -> anyhow::Result<Self> {
        Ok(Self {
            deployment: Deployment::start(context, job, None)?,
            observe: context.arguments.observe.as_deref(),
            timeout: context.arguments.timeout,
            fault_duration: context.arguments.fault_duration(),
            started: Instant::now(),
            target: 0,
            status: Status::default(),
            inputs: Vec::new(),
            output: Output::new(),
            initial_lines: Vec::new(),
            observed: None,
        })
    }

    pub(super) fn elapsed(&self) -> Duration {
        self.started.elapsed()
    }

    /// Returns whether the run has exceeded `--timeout`.
    pub(super) fn is_overdue(&self) -> bool {
        self.timeout.is_some_and(|timeout| self.elapsed() > timeout)
    }

    /// Supervises the service for a tenth of a second, and updates the status.
    pub(super) fn tick(&mut self) -> Result<(), Stop> {
        for _ in 0..POLLS_PER_STATUS {
            std::thread::sleep(POLL_INTERVAL);
            if !self.deployment.poll()? {
                return Err(Stop::Cancelled);
            }
        }
        let line = self.deployment.cluster.request(&self.target.to_string())?;
        self.status = serde_json::from_str(&line).context("the cluster's status is invalid")?;
        if let Some(error) = self.status.error.take() {
            return Err(anyhow::Error::msg(error).into());
        }
        if let Some(inputs) = self.status.inputs.take() {
            self.inputs = inputs;
        }
        if let Some(mut output) = self.status.output.take() {
            output.extend(self.output.remove_entry(OBSERVED));
            self.output = output;
        }
        Ok(())
    }

    /// Ticks until a condition is met or the run is overdue.
    pub(super) fn wait_until(&mut self, mut condition: impl FnMut(&Self) -> bool) -> Result<(), Stop> {
        while !condition(self) && !self.is_overdue() {
            self.tick()?;
        }
        Ok(())
    }

    /// Feeds the records up to the end of a part, from 0, a step at a time. `may_continue` gets the
    /// step within the part, and returns `None` to leave the remaining ones to the next part.
    pub(super) fn feed(
        &mut self,
        part: usize,
        mut may_continue: impl FnMut(&Self, u32) -> Option<bool>,
    ) -> Result<(), Stop> {
        while self.target < (part + 1) * STEPS {
            match may_continue(self, u32::try_from(self.target.saturating_sub(part * STEPS)).unwrap_or(0)) {
                None => break,
                Some(is_due) => self.target += usize::from(is_due || self.is_overdue()),
            }
            self.tick()?;
        }
        Ok(())
    }

    /// Runs `--observe` before any record is fed. Its table may not exist yet, so it may fail.
    pub(super) fn observe_initial_state(&mut self) {
        self.initial_lines = self.observe.and_then(|script| self.lines_of(script).ok()).unwrap_or_default();
    }

    /// Runs `--observe` unless it has just run, and keeps the lines that are new.
    pub(super) fn observe(&mut self) {
        let is_due = self.observed.as_ref().is_none_or(|(at, _)| at.elapsed() >= OBSERVE_INTERVAL);
        let Some(script) = self.observe.filter(|_| is_due) else { return };
        let result = self.lines_of(script).map(|mut lines| {
            for initial in &self.initial_lines {
                lines.iter().position(|line| line == initial).map(|index| lines.remove(index));
            }
            self.output
                .insert(OBSERVED.to_owned(), lines.into_iter().map(|line| (None, Some(line))).collect());
        });
        self.observed = Some((Instant::now(), result.err()));
    }

    /// Returns the error of the last `--observe`, without which a verdict has no basis.
    pub(super) fn check_observed(&mut self) -> Result<(), Stop> {
        self.observed.take().and_then(|(_, error)| error).map_or(Ok(()), |error| Err(error.into()))
    }

    fn lines_of(&self, script: &str) -> anyhow::Result<Vec<String>> {
        let bytes = fs::read(self.deployment.run("--observe", script)?)?;
        let text = String::from_utf8_lossy(&bytes);
        Ok(text.lines().map(str::trim).filter(|line| !line.is_empty()).map(str::to_owned).collect())
    }

    /// Returns whether every record that was to be fed is in a partition that has a leader.
    pub(super) fn is_fed(&self) -> bool {
        self.status.steps == self.target && !self.status.partitions.is_empty()
    }

    /// Returns the offsets at which the service has fetched from a partition, in order.
    pub(super) fn fetches<'s>(
        sightings: &'s [Sighting],
        partition: &'s InputPartition,
    ) -> impl Iterator<Item = i64> + 's {
        let points = sightings.iter().map(|sighting| &sighting.point).filter(|point| point.api == Api::Fetch);
        points
            .filter(|point| point.topic.text == partition.topic && point.partition == partition.index)
            .map(|point| point.position)
    }

    /// Returns the offset up to which the service has fetched a partition.
    pub(super) fn position(&self, partition: &InputPartition) -> i64 {
        let fetched = Self::fetches(&self.deployment.journal.sightings, partition).last();
        fetched.filter(|offset| *offset <= partition.end).max(partition.committed).unwrap_or(0)
    }

    /// Returns the first partition with records that the service has not fetched.
    pub(super) fn unread(&self) -> Option<&InputPartition> {
        self.status.partitions.iter().find(|partition| self.position(partition) < partition.end)
    }

    /// Returns whether the service has fetched the start of each partition since the last fault.
    pub(super) fn is_listening(&self) -> bool {
        let (sightings, partitions) = (self.deployment.journal.since_fault(), &self.status.partitions);
        !partitions.is_empty()
            && partitions
                .iter()
                .all(|partition| Self::fetches(sightings, partition).any(|offset| offset == 0))
    }

    /// Returns the number of records in the output.
    pub(super) fn output_size(&self) -> usize {
        self.output.values().map(Vec::len).sum()
    }

    /// Returns a value that changes when the service fetches or commits further records.
    pub(super) fn progress(&self) -> i64 {
        self.status
            .partitions
            .iter()
            .map(|partition| self.position(partition) + partition.committed.unwrap_or(0))
            .sum()
    }
}

/// The time for which a value has not changed. Time that a group spends in rebalances does not
/// count, because its members can only wait.
pub(super) struct Silence<T> {
    value: Option<T>,
    updated: Instant,
    silent: Duration,
    rebalancing: Duration,
}

impl<T: PartialEq> Silence<T> {
    pub(super) fn new() -> Self {
        Self { value: None, updated: Instant::now(), silent: Duration::ZERO, rebalancing: Duration::ZERO }
    }

    pub(super) fn update(&mut self, value: T, status: &Status) -> Duration {
        let passed = std::mem::replace(&mut self.updated, Instant::now()).elapsed();
        self.add(value, passed, status.is_rebalancing)
    }

    fn add(&mut self, value: T, passed: Duration, is_rebalancing: bool) -> Duration {
        if self.value.as_ref() != Some(&value) {
            *self = Self { value: Some(value), ..Self::new() };
        } else if is_rebalancing && self.rebalancing < REBALANCE_TIMEOUT {
            self.rebalancing += passed;
        } else {
            self.silent += passed;
        }
        self.silent
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn rebalance_is_not_silence_until_it_exceeds_its_timeout() {
        let mut silence = Silence::new();
        let steps =
            [(1, 9, false), (1, 43, false), (1, 45, true), (1, 255, true), (1, 7, true), (2, 9, false)];
        let silent = steps.map(|(value, seconds, is_rebalancing)| {
            silence.add(value, Duration::from_secs(seconds), is_rebalancing).as_secs()
        });
        assert_eq!(silent, [0, 43, 43, 43, 50, 0]);
    }
}
