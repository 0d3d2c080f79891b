//! A run with a fault: feeds the records around it, and waits for as long as the verdict needs.

use std::time::Duration;

use klamm_explore::service::{Expectation, Timing, Watch};
use klamm_explore_plan::{Action, Api, Plan, Traffic};

use super::session::{JOIN_TIME, Session, Stop};
use super::status::STEPS;
use super::{Startup, pacer};

/// The interval for checking whether a service that is starting has used up its time.
const STARTUP_INTERVAL: Duration = Duration::from_secs(1);

pub(super) fn run(
    session: &mut Session<'_>,
    mut startup: Option<Startup<'_>>,
    plan: &Plan,
    traffic: Option<&Traffic>,
    expectation: &Expectation,
) -> Result<(), Stop> {
    let first = plan.0.first().filter(|step| step.point.api != Api::Start).map(|step| step.action);
    let has_feed_command = session.arguments.feed.is_some();
    let is_started = |session: &Session<'_>| {
        session.fetched_partitions().is_superset(&expectation.listened)
            && (has_feed_command || is_ready(session, &expectation.timing))
    };
    let deletes = first.map(Action::base) == Some(Action::RecreateTopic);
    // A fetch session does not repeat an offset that stays the same, so a service can listen to a
    // recreated topic without a sign of it. Only the next records show whether it is stuck.
    let may_listen_unseen = |session: &Session<'_>| deletes && session.has_fired();
    session.is_precise = traffic.is_some();
    let has_started = wait_for_start(session, &mut startup, expectation, is_started)?;
    if !has_started && !may_listen_unseen(session) {
        return Ok(());
    }
    session.observe_initial_state()?;
    if let Some(traffic) = traffic {
        drop(startup);
        pacer::feed(session, traffic, expectation, plan.0.is_empty())?;
        session.is_precise = false;
        return wait_for_verdict(session, expectation);
    }

    // The records that are in a topic when it is deleted are lost through no fault of the service.
    session.feed(0, |session, _| (!deletes || !session.has_fired()).then_some(Duration::ZERO))?;
    let has_accepted =
        |session: &Session<'_>| !has_feed_command || session.has_fired() || !session.state.inputs.is_empty();
    if !has_accepted(session) && !wait_for_start(session, &mut startup, expectation, has_accepted)? {
        return Ok(());
    }
    drop(startup);
    session.wait_until(expectation.reaction_time(), |session| first.is_none() || session.has_fired())?;
    let usual_duration = session.arguments.fault_duration();
    let duration = first.map_or(usual_duration, |action| action.duration(usual_duration));
    if !deletes {
        let (fired, spacing) = (session.state.elapsed, duration / u32::try_from(STEPS).unwrap_or(1));
        session.feed(1, |Session { state, .. }, step| {
            let due = if state.has_active_fault { fired + spacing * step } else { Duration::ZERO };
            Some(due.saturating_sub(state.elapsed))
        })?;
    }
    while session.state.has_active_fault && !session.state.is_overdue {
        session.tick(duration)?;
    }
    if has_started && may_listen_unseen(session) {
        wait_for_start(session, &mut None, expectation, |session| is_ready(session, &expectation.timing))?;
    }

    session.observe();
    session.state.earlier_output = Some(session.state.output.clone());
    session.feed(2, |_, _| Some(Duration::ZERO))?;
    wait_for_verdict(session, expectation)?;
    match plan.0.first().filter(|step| step.action == Action::AbortedRecord) {
        Some(step) => feed_aborted_copy(session, &step.point.topic.text, expectation),
        None => Ok(()),
    }
}

/// Writes an aborted record, and waits for any output that it causes. It comes last so that the
/// other records keep their offsets, which the output may contain.
fn feed_aborted_copy(session: &mut Session<'_>, topic: &str, expectation: &Expectation) -> Result<(), Stop> {
    // The service need not commit the aborted record or its marker.
    let (partitions, was_overdue) = (session.state.partitions.clone(), session.state.is_overdue);
    session.target.aborted = Some(topic.to_owned());
    while !session.has_aborted && !session.state.is_overdue {
        session.tick(expectation.reaction_time())?;
    }
    session.wait_until(expectation.reaction_time(), |_| false)?;
    if session.state.is_overdue && !was_overdue {
        session.deployment.report_inapplicable("--timeout ended the wait for the service's reaction")?;
    }
    session.observe_now();
    session.state.partitions = partitions;
    session.check_observed()
}

fn wait_for_verdict(session: &mut Session<'_>, expectation: &Expectation) -> Result<(), Stop> {
    let (mut watch, mut wait) = (Watch::new(expectation, &session.state), Some(Duration::ZERO));
    while let Some(limit) = wait {
        session.tick_and_observe(limit)?;
        wait = watch.update(&mut session.state);
    }
    session.check_observed()
}

/// Waits until the services have started far enough to meet a condition. Returns `false` if they
/// never do.
fn wait_for_start(
    session: &mut Session<'_>,
    startup: &mut Option<Startup<'_>>,
    expectation: &Expectation,
    condition: impl Fn(&Session<'_>) -> bool,
) -> Result<bool, Stop> {
    let (mut watch, mut wait) = (Watch::new(expectation, &session.state), Some(Duration::ZERO));
    while let Some(limit) = wait {
        let depends_on_time = startup.is_some() || !expectation.timing.listens;
        session.tick(if depends_on_time { limit.min(STARTUP_INTERVAL) } else { limit })?;
        if session.has_fired() || session.state.elapsed >= expectation.timing.startup * 2 {
            drop(startup.take());
        }
        // A service can need longer to start than it did without faults, as on a busy machine.
        let startup_left = session.arguments.startup_limit().duration.checked_sub(session.state.elapsed);
        let may_be_starting = !session.has_fired() && !session.state.is_overdue;
        wait = watch.update(&mut session.state).or_else(|| startup_left.filter(|_| may_be_starting));
        if condition(session) {
            return Ok(true);
        }
    }
    Ok(false)
}

/// Returns whether the service fetches from the empty input. One that starts at the end would skip
/// earlier records.
fn is_ready(session: &Session<'_>, timing: &Timing) -> bool {
    let state = &session.state;
    // A fault at the first Fetch request gets records although other partitions have no reader yet.
    let last_fault = session.deployment.journal.fired.last();
    let has_reader =
        last_fault.is_some_and(|step| step.point.api == Api::Fetch && !step.action.changes_topic());
    let is_listening = if timing.listens {
        session.is_listening()
    } else {
        state.has_connected && state.silence > JOIN_TIME
    };
    has_reader || (is_listening && !state.has_active_fault)
}
