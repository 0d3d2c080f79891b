//! A run with a fault: feeds the records around it, and waits for as long as the verdict needs.

use std::time::Duration;

use crate::service::{Expectation, Watch};
use klamm_server::plan::application::Limits;
use klamm_server::plan::{Action, Api, Plan, Traffic};

use super::session::{Session, Stop};
use super::status::{Part, STEPS};
use super::{Startup, pacer};

/// The interval for checking whether a service that is starting has used up its time.
const STARTUP_INTERVAL: Duration = Duration::from_secs(1);
/// The time between two steps of the input that klamm feeds during a scenario.
const SCENARIO_PACE: Duration = Duration::from_millis(250);

pub(super) fn run(
    session: &mut Session<'_>,
    startup: Option<Startup<'_>>,
    plan: &Plan,
    traffic: Option<&Traffic>,
    expectation: &Expectation,
) -> Result<(), Stop> {
    let first_fault = plan.0.first().filter(|step| step.point.api != Api::Start).map(|step| step.action);
    let mut attempt = Attempt { session, startup, plan, first_fault, expectation };
    match traffic {
        Some(traffic) => attempt.run_with_traffic(traffic),
        None if plan.scenario().is_some() => attempt.run_scenario(),
        None => attempt.run_in_parts(),
    }
}

struct Attempt<'a, 'session, 'startup> {
    session: &'a mut Session<'session>,
    /// The permit to start, which is released when the services have started.
    startup: Option<Startup<'startup>>,
    plan: &'a Plan,
    /// The plan's first fault, unless it precedes the start of the services.
    first_fault: Option<Action>,
    expectation: &'a Expectation,
}

/// A point in the startup of the services.
#[derive(Clone, Copy)]
enum Milestone {
    /// They fetch from the same partitions as without faults, and the first record can be fed.
    Started,
    /// The command of `--feed` has succeeded, or the fault has fired before it could.
    AcceptedInput,
    /// They fetch from the input.
    Listening,
}

impl Attempt<'_, '_, '_> {
    /// Feeds the records as a backlog or a steady flow.
    fn run_with_traffic(&mut self, traffic: &Traffic) -> Result<(), Stop> {
        self.session.is_precise = true;
        if !self.wait_for(Milestone::Started)? && !self.has_recreated_topic() {
            return Ok(());
        }
        self.session.observe_initial_state()?;
        self.startup = None;
        pacer::feed(self.session, traffic, self.expectation, self.plan.0.is_empty())?;
        self.session.is_precise = false;
        self.wait_for_verdict()
    }

    /// Plays a scenario. If its steps write no input, two thirds of the records are spread over the
    /// steps that wait, and the rest follow.
    fn run_scenario(&mut self) -> Result<(), Stop> {
        if !self.wait_for(Milestone::Started)? {
            return Ok(());
        }
        self.session.observe_initial_state()?;
        if self.session.scenario.as_ref().is_some_and(|scenario| scenario.sends_records) {
            self.session.target.steps = Part::After.end();
            self.session.wait_until(self.expectation.reaction_time(), Session::has_fed_target)?;
        } else if self.session.settings.feed.is_some() {
            // A service that only produces shows its start by writing.
            self.session.feed_step()?;
            let has_written = |session: &Session<'_>| !session.deployment.journal.sightings.is_empty();
            self.session.wait_until(
                self.expectation.timing.startup + self.expectation.reaction_time(),
                has_written,
            )?;
        }
        self.startup = None;
        self.play_steps()?;
        if !self.session.has_requested(Part::After) {
            self.session.observe();
            self.session.state.earlier_output = Some(self.session.state.output.clone());
            self.session.feed(Part::After)?;
        }
        self.wait_for_verdict()
    }

    fn play_steps(&mut self) -> Result<(), Stop> {
        let session = &mut *self.session;
        session.target.plays = true;
        session.tick(Duration::ZERO)?;
        let mut due = session.state.elapsed + SCENARIO_PACE;
        while session.state.scenario.is_none() {
            if session.state.is_overdue {
                session.deployment.report_inapplicable("--timeout ended the run before its last step")?;
                return Err(Stop::Inapplicable);
            }
            let share = session.scenario.as_ref().map_or(0, |scenario| {
                (Part::During.end() * scenario.begun_waits).div_ceil(scenario.all_waits.max(1))
            });
            if session.target.steps >= share {
                session.tick(self.expectation.reaction_time())?;
            } else if session.state.elapsed < due {
                session.tick(due - session.state.elapsed)?;
            } else {
                due = session.state.elapsed + SCENARIO_PACE;
                session.feed_step()?;
            }
        }
        Ok(())
    }

    /// Feeds a third of the records before the fault, a third during it and a third after it.
    fn run_in_parts(&mut self) -> Result<(), Stop> {
        let has_started = self.wait_for(Milestone::Started)?;
        if !has_started && !self.has_recreated_topic() {
            return Ok(());
        }
        self.session.observe_initial_state()?;
        self.feed_before_fault()?;
        if !self.has_reached(Milestone::AcceptedInput) && !self.wait_for(Milestone::AcceptedInput)? {
            return Ok(());
        }
        self.startup = None;
        self.feed_during_fault()?;
        if has_started && self.has_recreated_topic() {
            self.wait_for(Milestone::Listening)?;
        }

        self.session.observe();
        self.session.state.earlier_output = Some(self.session.state.output.clone());
        self.session.feed(Part::After)?;
        self.wait_for_verdict()?;
        match self.plan.0.first() {
            Some(step) if step.action == Action::AbortedRecord => {
                self.feed_aborted_copy(&step.point.topic.text)
            }
            _ => Ok(()),
        }
    }

    fn recreates_topic(&self) -> bool {
        self.first_fault.map(Action::base) == Some(Action::RecreateTopic)
    }

    /// Returns whether the fault has deleted and created a topic. A service can listen to the new
    /// topic without a sign of it, because a fetch session does not repeat an offset that stays the
    /// same. Only the next records show whether it is stuck.
    fn has_recreated_topic(&self) -> bool {
        self.recreates_topic() && self.session.has_fired()
    }

    fn feed_before_fault(&mut self) -> Result<(), Stop> {
        // The records that are in a topic when it is deleted are lost through no fault of the
        // service.
        while !self.session.has_requested(Part::Before) && !self.has_recreated_topic() {
            self.session.feed_step()?;
        }
        Ok(())
    }

    /// Waits for the fault, spreads the second part over its duration, and waits for its end.
    fn feed_during_fault(&mut self) -> Result<(), Stop> {
        let mut duration = self.session.settings.fault_duration;
        if let Some(fault) = self.first_fault {
            self.session.wait_until(self.expectation.reaction_time(), Session::has_fired)?;
            duration = fault.duration(duration);
        }
        if !self.recreates_topic() {
            self.spread_second_part(duration)?;
        }
        while self.session.state.has_active_fault && !self.session.state.is_overdue {
            self.session.tick(duration)?;
        }
        Ok(())
    }

    /// Feeds the steps at equal intervals, and the remaining ones immediately if the fault ends
    /// early.
    fn spread_second_part(&mut self, duration: Duration) -> Result<(), Stop> {
        let session = &mut *self.session;
        let interval = duration / u32::try_from(STEPS).unwrap_or(1);
        let mut due = session.state.elapsed;
        while !session.has_requested(Part::During) {
            let delay = due.saturating_sub(session.state.elapsed);
            if delay.is_zero() || !session.state.has_active_fault || session.state.is_overdue {
                session.feed_step()?;
                due += interval;
            } else {
                session.tick(delay)?;
            }
        }
        Ok(())
    }

    /// Writes an aborted record, and waits for any output that it causes. It comes last so that the
    /// other records keep their offsets, which the output may contain.
    fn feed_aborted_copy(&mut self, topic: &str) -> Result<(), Stop> {
        let session = &mut *self.session;
        let reaction_time = self.expectation.reaction_time();
        // The service need not commit the aborted record or its marker.
        let partitions = session.state.partitions.clone();
        let was_overdue = session.state.is_overdue;
        session.target.aborted = Some(topic.to_owned());
        while !session.has_aborted && !session.state.is_overdue {
            session.tick(reaction_time)?;
        }
        session.wait_until(reaction_time, |_| false)?;
        if session.state.is_overdue && !was_overdue {
            session.deployment.report_inapplicable("--timeout ended the wait for the service's reaction")?;
        }
        session.observe_now();
        session.state.partitions = partitions;
        session.check_observed()
    }

    fn wait_for_verdict(&mut self) -> Result<(), Stop> {
        let mut watch = Watch::new(self.expectation, &self.session.state);
        let mut wait = Some(Duration::ZERO);
        while let Some(limit) = wait {
            self.session.tick_and_observe(limit)?;
            wait = watch.update(&mut self.session.state);
        }
        self.session.check_observed()
    }

    /// Waits until the services reach a milestone. Returns `false` if they never do.
    fn wait_for(&mut self, milestone: Milestone) -> Result<bool, Stop> {
        let timing = &self.expectation.timing;
        let mut watch = Watch::new(self.expectation, &self.session.state);
        let mut wait = Some(Duration::ZERO);
        while let Some(limit) = wait {
            let depends_on_time = self.startup.is_some() || !timing.listens;
            self.session.tick(if depends_on_time { limit.min(STARTUP_INTERVAL) } else { limit })?;
            if self.session.has_fired() || self.session.state.elapsed >= timing.startup * 2 {
                self.startup = None;
            }
            let startup_time_left = self.startup_time_left();
            wait = watch.update(&mut self.session.state).or(startup_time_left);
            if self.has_reached(milestone) {
                return Ok(true);
            }
        }
        Ok(false)
    }

    /// Returns the time that the services may still take to start. They can need longer than they
    /// did without faults, as on a busy machine.
    fn startup_time_left(&self) -> Option<Duration> {
        let session = &*self.session;
        if session.has_fired() || session.state.is_overdue {
            return None;
        }
        session.settings.startup_limit.duration.checked_sub(session.state.elapsed)
    }

    fn has_reached(&self, milestone: Milestone) -> bool {
        let session = &*self.session;
        let has_feed_command = session.settings.feed.is_some();
        match milestone {
            Milestone::Started => self.fetches_as_usual() && (has_feed_command || self.is_listening()),
            Milestone::AcceptedInput => {
                !has_feed_command || session.has_fired() || !session.state.inputs.is_empty()
            }
            Milestone::Listening => self.is_listening(),
        }
    }

    /// Returns whether the services fetch the partitions that they do without faults. A scenario's
    /// steps may have yet to create some.
    fn fetches_as_usual(&self) -> bool {
        let (fetched, partitions) = (self.session.fetched_partitions(), &self.session.state.partitions);
        let exists =
            |name: &String| partitions.iter().any(|it| *name == format!("{}-{}", it.topic, it.index));
        let mut missing = self.expectation.listened.difference(&fetched);
        missing.all(|name| self.plan.scenario().is_some() && !exists(name))
    }

    /// Returns whether the service fetches from the empty input. One that starts at the end would
    /// skip earlier records.
    fn is_listening(&self) -> bool {
        let state = &self.session.state;
        // A fault at the first Fetch request gets records although other partitions have no reader
        // yet.
        let last_fault = self.session.deployment.journal.fired.last();
        let has_reader =
            last_fault.is_some_and(|step| step.point.api == Api::Fetch && !step.action.changes_topic());
        let is_listening = if self.expectation.timing.listens {
            self.session.is_listening()
        } else {
            state.has_connected && state.silence > Limits::EXPLORE.join
        };
        has_reader || (is_listening && !state.has_active_fault)
    }
}
