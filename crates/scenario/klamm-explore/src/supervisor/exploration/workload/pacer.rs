//! Feeds a backlog or a steady flow. Times are in milliseconds since the Unix epoch, as in the
//! journal.

use std::time::Duration;

use crate::service::{Expectation, OBSERVED, Rhythm, Timeline};
use klamm_server::plan::{Api, Stage, Traffic};
use klamm_server::records::record::now;

use super::session::{Session, Stop};

/// The least and the greatest time between two runs of `--observe` while output is outstanding.
const MIN_OBSERVE_MS: u64 = 20;
const MAX_OBSERVE_MS: u64 = 1_000;
/// The time for which a flow continues after its fault. Consumers learn of a rebalance from their
/// next heartbeat, by default within three seconds.
const AFTER_FAULT_MS: u64 = 3_500;

struct Pacer<'s, 'a> {
    session: &'s mut Session<'a>,
    expectation: &'s Expectation,
    /// The number of records to feed.
    total: usize,
    /// Whether the times of the lines of `--observe` are needed. Its command delays a kill.
    times_output: bool,
    fed_ms: u64,
    /// The start and the duration of the last `--observe`.
    observed_ms: u64,
    observe_cost_ms: u64,
}

fn now_ms() -> u64 {
    now().unsigned_abs()
}

/// Feeds all records. `is_control` is whether the run has no fault.
pub(super) fn feed(
    session: &mut Session<'_>,
    traffic: &Traffic,
    expectation: &Expectation,
    is_control: bool,
) -> Result<(), Stop> {
    let (records, started_ms) = (expectation.record_count(), now_ms());
    // Without commits, only the output of a later record shows that an earlier one is lost.
    let total = records - usize::from(!expectation.commits());
    let mut pacer = Pacer {
        session,
        expectation,
        total,
        times_output: is_control,
        fed_ms: started_ms,
        observed_ms: started_ms,
        observe_cost_ms: 0,
    };
    match traffic {
        Traffic::Backlog => {}
        Traffic::TimedBacklog(times) => {
            for (held_back, time) in (0..times.len()).rev().zip(times) {
                pacer.wait(started_ms + u64::from(*time), |pacer| pacer.session.has_fired())?;
                pacer.feed_up_to(total.saturating_sub(held_back))?;
            }
        }
        Traffic::Steady(stage) => pacer.feed_flow(stage)?,
    }
    pacer.feed_up_to(total)?;
    pacer.wait_until_handled()?;
    if total < records {
        session.observe_now();
        session.state.earlier_output = Some(session.state.output.clone());
        session.target.records = Some(records);
    }
    session.state.traffic_start_ms = started_ms;
    Ok(())
}

impl Pacer<'_, '_> {
    fn fed(&self) -> usize {
        self.session.target.records.unwrap_or(0)
    }

    fn feed_up_to(&mut self, count: usize) -> Result<(), Stop> {
        if !self.awaits_lines() {
            self.observed_ms = now_ms();
        }
        self.session.target.records = Some(count.min(self.total));
        self.fed_ms = now_ms();
        self.session.tick(Duration::ZERO)
    }

    fn feed_next(&mut self) -> Result<(), Stop> {
        self.feed_up_to(self.fed() + 1)
    }

    fn timeline<'t>(&'t self, stage: &'t Stage) -> Timeline<'t> {
        Timeline::new(
            &self.session.deployment.journal.sightings,
            &self.session.state,
            stage,
            self.expectation,
        )
    }

    /// Returns the time by which the service reacts to what it has got so far.
    fn reaction_deadline(&self) -> u64 {
        let time = self.expectation.reaction_time() + self.expectation.timing.startup;
        now_ms() + u64::try_from(time.as_millis()).unwrap_or(0)
    }

    /// Waits for the stage's first commit after `since_ms`, and returns its time. Returns the
    /// current time at `deadline_ms`, or once the fault has fired.
    fn wait_for_commit(&mut self, stage: &Stage, since_ms: u64, deadline_ms: u64) -> Result<u64, Stop> {
        let commit = |pacer: &Self| pacer.timeline(stage).commit_after(since_ms);
        self.wait(deadline_ms, |pacer| pacer.session.has_fired() || commit(pacer).is_some())?;
        Ok(commit(self).unwrap_or_else(now_ms))
    }

    /// Measures the stage's rhythm with two records, and aims the others at its next commits.
    fn feed_flow(&mut self, stage: &Stage) -> Result<(), Stop> {
        let is_control = std::mem::replace(&mut self.times_output, true);
        let (mut fed_ms, mut commits_ms) = ([0; 2], [0; 2]);
        for (fed, commit) in fed_ms.iter_mut().zip(&mut commits_ms) {
            self.feed_next()?;
            *fed = self.fed_ms;
            *commit = self.wait_for_commit(stage, *fed, self.reaction_deadline())?;
        }
        self.times_output = is_control;
        let rhythm = Rhythm::measure(&self.timeline(stage), fed_ms, commits_ms);
        let mut commit_ms = commits_ms[1];
        self.feed_next()?;
        'cycles: for cycle in rhythm.cycles(self.total) {
            for offset_ms in cycle {
                self.wait(commit_ms + offset_ms, |pacer| pacer.session.has_fired())?;
                if self.session.has_fired() || self.fed() == self.total {
                    break 'cycles;
                }
                self.feed_next()?;
            }
            let halfway_ms = commit_ms + rhythm.interval_ms / 2;
            commit_ms = self.wait_for_commit(stage, halfway_ms, self.reaction_deadline())?;
        }
        let spacing_ms = AFTER_FAULT_MS / (self.total - self.fed()).max(1) as u64;
        while self.fed() < self.total {
            self.feed_next()?;
            self.wait(self.fed_ms + spacing_ms, |_| false)?;
        }
        Ok(())
    }

    /// Waits for the last commits, which the verdict does not require: no later record would make
    /// the service repeat a commit that has failed.
    fn wait_until_handled(&mut self) -> Result<(), Stop> {
        let is_handled = |pacer: &Self| {
            let state = &pacer.session.state;
            state.inputs.len() >= pacer.total
                && pacer.expectation.is_committed(state)
                && !pacer.awaits_lines()
        };
        self.wait(self.reaction_deadline(), |pacer| pacer.session.has_fired() || is_handled(pacer))?;
        if self.session.has_fired() {
            self.session.is_precise = false;
            self.wait(self.reaction_deadline(), is_handled)?;
        }
        Ok(())
    }

    /// Returns whether lines of `--observe` are outstanding, and must be timed.
    fn awaits_lines(&self) -> bool {
        let expected = self.expectation.states[1].output.get(OBSERVED).map_or(0, |lines| lines.records.len());
        let printed = self.session.state.observed_ms.len();
        self.times_output && printed * self.expectation.record_count() < expected * self.fed()
    }

    /// Ticks until a condition is met, or until `deadline_ms`.
    fn wait(&mut self, deadline_ms: u64, condition: impl Fn(&Self) -> bool) -> Result<(), Stop> {
        loop {
            let next_ms = self.observe_if_due(deadline_ms).min(deadline_ms);
            if condition(self) || now_ms() >= deadline_ms || self.session.state.is_overdue {
                return Ok(());
            }
            self.session.tick(Duration::from_millis(next_ms.saturating_sub(now_ms())))?;
        }
    }

    /// Runs `--observe` after each commit, and at growing intervals after each record or line.
    /// Returns the time at which it is due again.
    fn observe_if_due(&mut self, deadline_ms: u64) -> u64 {
        if !self.awaits_lines() {
            return deadline_ms;
        }
        let sightings = self.session.deployment.journal.sightings.iter().rev();
        let has_committed = sightings
            .take_while(|sighting| sighting.at_ms > self.observed_ms)
            .any(|sighting| matches!(sighting.point.api, Api::OffsetCommit | Api::EndTxn));
        let started_ms = now_ms();
        if !has_committed && started_ms + self.observe_cost_ms >= deadline_ms {
            // It would delay the next record.
            return deadline_ms;
        }
        if has_committed || started_ms >= self.next_observation_ms() {
            self.session.observe_now();
            let state = &mut self.session.state;
            let lines = state.output.get(OBSERVED).map_or(0, |lines| lines.records.len());
            state.observed_ms.resize(lines, self.observed_ms.midpoint(started_ms));
            (self.observed_ms, self.observe_cost_ms) = (started_ms, now_ms().saturating_sub(started_ms));
        }
        self.next_observation_ms()
    }

    fn next_observation_ms(&self) -> u64 {
        let event_ms =
            self.session.state.observed_ms.last().map_or(self.fed_ms, |line_ms| self.fed_ms.max(*line_ms));
        let interval_ms =
            (self.observed_ms.saturating_sub(event_ms) / 3).clamp(MIN_OBSERVE_MS, MAX_OBSERVE_MS);
        self.observed_ms + self.observe_cost_ms + interval_ms
    }
}
