//! One run of the service, and what can be seen of its progress.

use std::fs;
use std::io::Write as _;
use std::time::{Duration, Instant};

use crate::Job;
use crate::service::{OBSERVED, PartitionState, Record, ServiceState, TopicOutput};
use anyhow::Context as _;
use klamm_server::plan::{Api, Point, Sighting};
use klamm_sorted::SortedSet;

use super::feed_command::{FeedCommand, Line};
use super::status::{Part, ScenarioStatus, Status, Target};
use crate::supervisor::exploration::Settings;
use crate::supervisor::exploration::context::Context;
use crate::supervisor::exploration::deployment::Deployment;

/// The least time between two requests for the cluster's status.
const MIN_TICK: Duration = Duration::from_millis(100);
/// The same while klamm times the records by the service's requests.
const PRECISE_TICK: Duration = Duration::from_millis(2);
pub(super) const OBSERVE_INTERVAL: Duration = Duration::from_secs(1);

/// The reason that a run ends without a result.
pub(super) enum Stop {
    Cancelled,
    /// The service cannot be explored, for the reason in this clause.
    Unusable(String),
    /// The fault or the traffic cannot be applied. The run's directory has the reason.
    Inapplicable,
    Broken(anyhow::Error),
}

impl From<anyhow::Error> for Stop {
    fn from(error: anyhow::Error) -> Self {
        Self::Broken(error)
    }
}

pub(super) struct Session<'a> {
    pub(super) deployment: Deployment<'a>,
    /// The state at the last tick.
    pub(super) state: ServiceState,
    pub(super) settings: &'a Settings,
    feed_command: Option<FeedCommand<'a>>,
    started: Instant,
    pub(super) target: Target,
    /// Whether a tick ends as soon as something changes, which takes more CPU time.
    pub(super) is_precise: bool,
    pub(super) has_aborted: bool,
    /// The progress of the steps in a run that plays a scenario, with the lines for all of them.
    pub(super) scenario: Option<ScenarioStatus>,
    /// Whether this is one of the first two runs, in which every record must be writable.
    is_reference: bool,
    /// The number of steps that have been written.
    fed_steps: usize,
    /// The lines that `--observe` printed at the end of the first run.
    earlier_lines: Vec<Record>,
    /// The lines that it printed before this run's first record was fed.
    initial_lines: Vec<Record>,
    observed_at: Option<Instant>,
    /// The error of the last `--observe`.
    observe_error: Option<anyhow::Error>,
}

impl<'a> Session<'a> {
    pub(super) fn start(
        context: &'a Context<'a>,
        job: &'a Job<'a>,
        lines: &'a [Line],
    ) -> anyhow::Result<Self> {
        let earlier_lines = context.learned().first_lines.clone().unwrap_or_default();
        Ok(Self {
            deployment: Deployment::start(context, job, None)?,
            state: ServiceState::default(),
            settings: context.settings,
            feed_command: context.settings.feed.as_deref().map(|script| FeedCommand::new(script, lines)),
            started: Instant::now(),
            target: Target::default(),
            is_precise: false,
            has_aborted: false,
            scenario: None,
            is_reference: job.expectation.is_none(),
            fed_steps: 0,
            earlier_lines,
            initial_lines: Vec::new(),
            observed_at: None,
            observe_error: None,
        })
    }

    /// Supervises the service until something changes or for `limit`, and updates the state.
    pub(super) fn tick(&mut self, limit: Duration) -> Result<(), Stop> {
        let until_overdue =
            self.settings.timeout.map_or(limit, |timeout| timeout.saturating_sub(self.started.elapsed()));
        let started = Instant::now();
        let min_tick = if self.is_precise { PRECISE_TICK } else { MIN_TICK };
        let mut deadline = started + limit.min(until_overdue).max(min_tick);
        while Instant::now() < deadline {
            let for_feed = self.poll_feed_command()?;
            if self.deployment.wait(for_feed.map_or(deadline, |at| at.min(deadline))) {
                deadline = started + min_tick;
            }
            if !self.deployment.poll()? {
                return Err(Stop::Cancelled);
            }
        }
        self.poll_feed_command()?;
        let target = serde_json::to_string(&self.target).context("cannot encode a request to the cluster")?;
        let line = self.deployment.cluster.request(&target)?;
        let status: Status = serde_json::from_str(&line).context("the cluster's status is invalid")?;
        self.apply_status(status)?;
        if self.deployment.is_inapplicable() {
            return Err(Stop::Inapplicable);
        }
        self.apply_journal();
        let state = &mut self.state;
        if let Some(command) = &self.feed_command {
            (state.inputs, state.refusal) = (command.inputs(), command.refusal());
            state.is_fed &= command.is_finished();
        }
        state.is_starting = self.deployment.is_starting();
        state.elapsed = self.started.elapsed();
        state.is_overdue = self.settings.timeout.is_some_and(|timeout| state.elapsed > timeout);
        Ok(())
    }

    /// Returns the time at which the command of `--feed` must be polled again.
    fn poll_feed_command(&mut self) -> anyhow::Result<Option<Instant>> {
        let Some(command) = &mut self.feed_command else { return Ok(None) };
        command.poll(&self.deployment, &self.target)?;
        Ok(command.next_poll())
    }

    /// Like [`Self::tick`], and also follows the output of `--observe`.
    pub(super) fn tick_and_observe(&mut self, limit: Duration) -> Result<(), Stop> {
        self.tick(if self.settings.observe.is_some() { limit.min(OBSERVE_INTERVAL) } else { limit })?;
        self.observe();
        Ok(())
    }

    fn apply_status(&mut self, status: Status) -> anyhow::Result<()> {
        if let Some(error) = status.error {
            return if self.is_reference {
                Err(anyhow::Error::msg(error))
            } else {
                self.deployment.report_inapplicable(&error)
            };
        }
        let state = &mut self.state;
        if let Some(inputs) = status.inputs {
            state.inputs = inputs;
        }
        if let Some(mut output) = status.output {
            output.extend(state.output.remove_entry(OBSERVED));
            state.output = output;
        }
        self.fed_steps = status.steps;
        self.has_aborted = status.has_aborted;
        state.is_fed = status.steps == Part::After.end() && !status.partitions.is_empty();
        state.is_rebalancing = status.is_rebalancing;
        state.partitions = status.partitions;
        state.groups = status.groups;
        status.scenario.map_or(Ok(()), |scenario| self.apply_scenario(scenario))
    }

    fn apply_scenario(&mut self, mut scenario: ScenarioStatus) -> anyhow::Result<()> {
        if self.deployment.shows_output()? {
            // A closed pipe must not change the exit code.
            let _ = std::io::stderr().write_all(std::mem::take(&mut scenario.timeline).as_bytes());
        }
        if let Some(outage) = &scenario.outage {
            self.deployment
                .report_inapplicable(&format!("{outage} after its last step; end it with a recovery"))?;
        }
        self.state.is_fed &= scenario.result.is_some();
        self.state.scenario = scenario.result.take();
        scenario.timeline.insert_str(0, &self.scenario.take().unwrap_or_default().timeline);
        self.scenario = Some(scenario);
        Ok(())
    }

    fn apply_journal(&mut self) {
        let (state, journal) = (&mut self.state, &self.deployment.journal);
        state.has_connected = journal.startup.is_some();
        let restarted = self.deployment.services.iter().filter(|service| service.first.has_exited());
        state.restarted = restarted.map(|service| service.name.to_owned()).collect();
        state.session_timeout = journal.session_timeout;
        state.has_active_fault = self.deployment.has_active_fault();
        state.last_outage = journal.lengths.last().copied().unwrap_or_default();
        state.has_changed_topic = journal.fired.iter().any(|step| step.action.changes_topic())
            || self.scenario.as_ref().is_some_and(|scenario| scenario.creates_partitions);
        for partition in &mut state.partitions {
            let offsets = fetch_offsets(&journal.sightings, partition);
            // An offset past the end of an input is from before the topic was created again.
            let fetched = offsets.last().filter(|offset| !partition.is_input || **offset <= partition.end);
            // The journal lacks a consumer's return to offsets that a scenario has truncated.
            if self.scenario.is_none() {
                partition.position = fetched.max(partition.committed.iter().max()).copied().unwrap_or(0);
            }
            partition.reader = reader(&journal.sightings, partition).unwrap_or_default();
            partition.is_skipped =
                !offsets.is_empty() && offsets.iter().all(|offset| *offset >= partition.end);
        }
    }

    /// Ticks until a condition is met, `limit` has passed or the run is overdue.
    pub(super) fn wait_until(
        &mut self,
        limit: Duration,
        mut condition: impl FnMut(&Self) -> bool,
    ) -> Result<(), Stop> {
        let end = self.state.elapsed + limit;
        while !condition(self) && self.state.elapsed < end && !self.state.is_overdue {
            self.tick(end.saturating_sub(self.state.elapsed))?;
        }
        Ok(())
    }

    /// Feeds the records up to the end of a part, a step at a time.
    pub(super) fn feed(&mut self, part: Part) -> Result<(), Stop> {
        while !self.has_requested(part) {
            self.feed_step()?;
        }
        Ok(())
    }

    pub(super) fn feed_step(&mut self) -> Result<(), Stop> {
        self.target.steps += 1;
        self.tick(Duration::ZERO)
    }

    /// Returns whether all steps of a part have been requested. Their records may not be written
    /// yet.
    pub(super) const fn has_requested(&self, part: Part) -> bool {
        self.target.steps >= part.end()
    }

    /// Runs `--observe` before any record is fed. Its table may not exist yet, so it may fail, but
    /// it must not show the output of another run.
    pub(super) fn observe_initial_state(&mut self) -> Result<(), Stop> {
        self.initial_lines = self
            .settings
            .observe
            .as_deref()
            .and_then(|script| self.lines_of(script).ok())
            .unwrap_or_default();
        match self.earlier_lines.iter().find(|line| self.initial_lines.contains(line)) {
            None => Ok(()),
            Some(line) => Err(Stop::Broken(anyhow::anyhow!(
                "--observe printed {:?} before any record was fed, so it shows the output of another run; \
                 remove that with --setup COMMAND, or keep the data under KLAMM_RUN_DIR",
                line.value.as_deref().unwrap_or_default()
            ))),
        }
    }

    /// Runs `--observe` unless it has just run, and keeps the lines that are new.
    pub(super) fn observe(&mut self) {
        if self.observed_at.is_none_or(|at| at.elapsed() >= OBSERVE_INTERVAL) {
            self.observe_now();
        }
    }

    /// Like [`Self::observe`], even if the command has just run.
    pub(super) fn observe_now(&mut self) {
        let Some(script) = self.settings.observe.as_deref() else { return };
        match self.lines_of(script) {
            Ok(mut records) => {
                for initial in &self.initial_lines {
                    if let Some(index) = records.iter().position(|line| line == initial) {
                        records.remove(index);
                    }
                }
                self.state.output.insert(OBSERVED.to_owned(), TopicOutput { records, is_compacted: false });
                self.observe_error = None;
            }
            Err(error) => self.observe_error = Some(error),
        }
        self.observed_at = Some(Instant::now());
    }

    /// Returns the error of the last `--observe`, without which a verdict has no basis.
    pub(super) fn check_observed(&mut self) -> Result<(), Stop> {
        self.observe_error.take().map_or(Ok(()), |error| Err(error.into()))
    }

    fn lines_of(&self, script: &str) -> anyhow::Result<Vec<Record>> {
        let bytes = fs::read(self.deployment.run("--observe", script)?)?;
        let text = String::from_utf8_lossy(&bytes);
        let lines = text.lines().map(str::trim).filter(|line| !line.is_empty());
        Ok(lines.map(|line| Record { value: Some(line.to_owned()), ..Record::default() }).collect())
    }

    pub(super) const fn has_fired(&self) -> bool {
        !self.deployment.journal.fired.is_empty()
    }

    /// Returns whether every record that was to be fed so far is in a partition that has a leader.
    pub(super) fn has_fed_target(&self) -> bool {
        self.fed_steps == self.target.steps
            && !self.state.partitions.is_empty()
            && self.feed_command.as_ref().is_none_or(|command| command.has_fed(&self.target))
    }

    /// Returns the names of the partitions that a service has fetched.
    pub(super) fn fetched_partitions(&self) -> SortedSet<String> {
        let sightings = &self.deployment.journal.sightings;
        let partitions = self.state.partitions.iter();
        partitions
            .filter(|partition| fetches(sightings, partition).next().is_some())
            .map(|partition| format!("{}-{}", partition.topic, partition.index))
            .collect()
    }

    /// Returns whether the service has fetched the start of each input since the last fault.
    pub(super) fn is_listening(&self) -> bool {
        let sightings = self.deployment.journal.since_fault();
        let mut inputs = self.state.partitions.iter().filter(|partition| partition.is_input).peekable();
        inputs.peek().is_some() && inputs.all(|partition| fetch_offsets(sightings, partition).contains(&0))
    }
}

fn fetches<'a>(sightings: &'a [Sighting], partition: &'a PartitionState) -> impl Iterator<Item = &'a Point> {
    sightings.iter().map(|sighting| &sighting.point).filter(|point| {
        point.api == Api::Fetch && point.topic.text == partition.topic && point.partition == partition.index
    })
}

/// Returns the offsets at which a service has fetched from a partition, in order.
fn fetch_offsets(sightings: &[Sighting], partition: &PartitionState) -> Vec<i64> {
    fetches(sightings, partition).map(|point| point.position).collect()
}

/// Returns the name of the only service that has fetched from a partition.
fn reader(sightings: &[Sighting], partition: &PartitionState) -> Option<String> {
    let mut names = SortedSet::from_iter(fetches(sightings, partition).map(|point| &point.service));
    names.pop_first().filter(|_| names.is_empty()).cloned()
}
