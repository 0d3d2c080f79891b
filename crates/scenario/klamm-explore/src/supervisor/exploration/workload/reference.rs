//! A run without faults, which shows how the service normally behaves.

use std::time::Duration;

use crate::service::{OBSERVED, Refusal, ServiceState, Timing};
use klamm_server::plan::application::{Application, Limits, Signs, Start};
use klamm_server::plan::matches_glob;
use klamm_server::records::record::now;

use super::Startup;
use super::session::{Session, Stop};
use super::status::Part;
use crate::supervisor::exploration::service::Service;

/// The interval for checking whether a service still uses the CPU to start.
const STARTUP_INTERVAL: Duration = Duration::from_secs(2);
/// The silence after which a service that has written and committed is taken to be done.
const SHORT_SILENCE: Duration = Duration::from_secs(2);
/// The same for one that has not, if nothing shows that it will.
const LONG_SILENCE: Duration = Duration::from_secs(12);
/// The longest interval of a timer for commits or flushes that klamm waits for, with a margin.
const MAX_INTERVAL: Duration = Duration::from_secs(35);
/// The default of `max.poll.interval.ms`, within which a consumer must process a batch.
const MAX_BATCH_TIME: Duration = Duration::from_mins(5);
/// The time without progress on the input after which a service that keeps writing is taken to be
/// done.
const MAX_PART_TIME: Duration = Duration::from_secs(60);

/// Feeds all records, and adds the service's timing to the session's state.
pub(super) fn run(session: &mut Session<'_>, startup: Option<Startup<'_>>) -> Result<(), Stop> {
    let settings = session.settings;
    if settings.feed.is_none() {
        wait_until_listening(session)?;
    }
    let (listens, mut startup_time) = (session.is_listening(), session.state.elapsed);
    if settings.feed.is_some() || settings.service.len() > 1 {
        // No request shows that a service which only produces has started, or that a later stage
        // has not. One that starts at the end of its topic must not miss a record.
        let time = Limits::EXPLORE.join.min(settings.startup_limit.duration);
        wait_for_start(session, &Limits { join: time, ..settings.limits }, |_| Signs::Idle)?;
        session.state.listened = session.fetched_partitions();
        startup_time = session.state.elapsed.saturating_sub(time).max(startup_time);
    }
    session.observe_initial_state()?;
    if settings.feed.is_some() {
        let started = session.state.elapsed;
        wait_until_accepting(session)?;
        startup_time += session.state.elapsed - started;
    }
    drop(startup);
    let first_lag = feed_and_wait(session, Part::Before)?;
    let first_part_end_ms = now().unsigned_abs();
    let lag = feed_and_wait(session, Part::After)? + first_lag;
    session.check_observed()?;
    if session.state.output.get(OBSERVED).is_some_and(|observed| observed.records.is_empty()) {
        return Err(Stop::Unusable(
            "--observe printed nothing new after the service had read the records; check the command, and remove \
             the output of earlier runs with --setup COMMAND"
                .to_owned(),
        ));
    }
    let sightings = &session.deployment.journal.sightings;
    if settings.feed.is_some() && sightings.is_empty() {
        return Err(Stop::Unusable(format!(
            "the command of --feed succeeded for every line, but the service wrote no record in {:.0} s without faults",
            session.state.elapsed.as_secs_f64()
        )));
    }
    session.state.timing = Timing { listens, startup: startup_time, lag, first_part_end_ms };
    Ok(())
}

/// Waits until the services are ready, and returns whether they are.
fn wait_for_start(
    session: &mut Session<'_>,
    limits: &Limits,
    signs: impl Fn(&Session<'_>) -> Signs,
) -> Result<bool, Stop> {
    let mut application = Application::new(session.state.observation());
    loop {
        match application.start(session.state.observation(), signs(session), limits) {
            Start::Ready => return Ok(true),
            Start::Waiting(limit) if !session.state.is_overdue => {
                session.tick(STARTUP_INTERVAL.min(limit))?
            }
            Start::Waiting(_) | Start::TimedOut => break,
        }
        check_running(session)?;
    }
    // A service that has exited since the last poll only looked idle.
    if !session.deployment.poll()? {
        return Err(Stop::Cancelled);
    }
    check_running(session)?;
    Ok(false)
}

/// Returns a phrase for the time that a wait for the start has taken, and the limit that ended it.
fn end_of_wait(session: &Session<'_>) -> String {
    let option = if session.state.is_overdue { "--timeout" } else { session.settings.startup_limit.option };
    format!("in {:.0} s, when {option} ended the wait", session.state.elapsed.as_secs_f64())
}

fn not_connected(session: &Session<'_>) -> Stop {
    Stop::Unusable(format!(
        "the service did not connect {}; pass KLAMM_BOOTSTRAP_SERVERS to it, set the variable that it reads with \
         --export NAME, or use --port 9092 for a fixed address",
        end_of_wait(session)
    ))
}

fn wait_until_listening(session: &mut Session<'_>) -> Result<(), Stop> {
    wait_for_start(session, &session.settings.limits, |session| match session.state.has_connected {
        false => Signs::Missing,
        true if session.is_listening() => Signs::Ready,
        true => Signs::Idle,
    })?;
    if session.state.has_connected { Ok(()) } else { Err(not_connected(session)) }
}

/// Feeds the first record through the command of `--feed`, until that succeeds.
fn wait_until_accepting(session: &mut Session<'_>) -> Result<(), Stop> {
    session.feed_step()?;
    let signs =
        |session: &Session<'_>| if session.state.inputs.is_empty() { Signs::Missing } else { Signs::Ready };
    if wait_for_start(session, &session.settings.limits, signs)? {
        return Ok(());
    }
    check_accepted(&session.state, &end_of_wait(session))
}

/// Feeds the records up to the end of a part, and returns the time that the service needs for them.
fn feed_and_wait(session: &mut Session<'_>, part: Part) -> Result<Duration, Stop> {
    let (started, earlier_output) = (session.state.elapsed, session.state.output.clone());
    session.feed(part)?;
    let (mut application, mut last_progress) = (Application::new(session.state.observation()), None);
    let mut wait = Duration::ZERO;
    let (mut handled, mut handled_at) = (0, started);
    loop {
        session.tick_and_observe(wait)?;
        check_running(session)?;
        let state = &session.state;
        let progress = Some(progress(session));
        let has_progressed = std::mem::replace(&mut last_progress, progress) != progress;
        let silent = application.silence(state.observation(), has_progressed);
        let has_written = output_size(state) > 0 && state.output != earlier_output;
        // No commit shows that a service has handled what a feed command gave it.
        let may_have_more = session.settings.feed.is_some() && output_size(state) < state.inputs.len();
        let is_done = session.has_fed_target() && has_written && is_committed(state) && !may_have_more;
        // A feed command that writes to a file or a database succeeds before the service has
        // started.
        let may_be_starting =
            session.settings.feed.is_some() && part == Part::Before && output_size(state) == 0;
        let limit = match (is_done, may_be_starting) {
            (true, _) => SHORT_SILENCE,
            (false, true) => LONG_SILENCE.max(session.settings.startup_limit.duration),
            (false, false) => LONG_SILENCE,
        };
        let limit = limit.max(time_for_outstanding_work(session, has_written, part));
        if handled < handled_input(session) {
            (handled, handled_at) = (handled_input(session), state.elapsed);
        }
        let is_endless = state.elapsed - handled_at > MAX_PART_TIME.max(limit) && !may_be_starting;
        let taken = state.elapsed - started;
        if silent >= limit || is_endless || state.is_overdue {
            check_accepted(state, "without faults")?;
            if part == Part::After && !state.has_connected {
                return Err(not_connected(session));
            }
            check_read(state)?;
            return Ok(taken.saturating_sub(silent));
        }
        wait = limit.saturating_sub(silent);
    }
}

/// Returns the silence that timers and slow workers explain, given what the service has yet to do.
fn time_for_outstanding_work(session: &Session<'_>, has_written: bool, part: Part) -> Duration {
    let (state, settings) = (&session.state, session.settings);
    if !state.has_connected || state.refusal.is_some() {
        return Duration::ZERO;
    }
    let assigned =
        || state.partitions.iter().filter(|partition| partition.end > 0 && partition.assigned_groups > 0);
    let awaits_commit = assigned().any(|partition| partition.finished_groups() < partition.assigned_groups);
    let has_output =
        settings.observe.is_some() || !settings.ignore_topic.iter().any(|pattern| pattern == "*");
    let awaits_output = has_output && !has_written;
    // A filter writes fewer records too, so this is worth a wait only if waiting is cheap.
    let may_have_buffer = compared_sizes(session).iter().any(|size| *size < state.inputs.len())
        || assigned().any(|partition| !partition.is_input);
    let is_virtual = klamm_virtual_time::skipped().is_some_and(|skipped| !skipped.is_zero());
    if awaits_commit && (awaits_output || may_have_buffer) {
        if is_virtual { MAX_BATCH_TIME } else { MAX_INTERVAL * 2 }
    } else if awaits_output {
        // A record can wait in a buffer, and then in a worker.
        MAX_INTERVAL * 2
    } else if awaits_commit || (may_have_buffer && is_virtual && part == Part::After) {
        MAX_INTERVAL
    } else {
        Duration::ZERO
    }
}

/// Returns the number of records in each output that the user does not ignore.
fn compared_sizes(session: &Session<'_>) -> Vec<usize> {
    let mut sizes = Vec::new();
    for (name, topic) in &session.state.output {
        if name == OBSERVED
            || !session.settings.ignore_topic.iter().any(|pattern| matches_glob(pattern, name))
        {
            sizes.push(topic.records.len());
        }
    }
    sizes
}

/// Like [`progress`], but stops growing even if the service never stops writing.
fn handled_input(session: &Session<'_>) -> i64 {
    let state = &session.state;
    let written: usize = compared_sizes(session).into_iter().map(|size| size.min(state.inputs.len())).sum();
    let inputs = state.partitions.iter().filter(|partition| partition.is_input);
    i64::try_from(written).unwrap_or(0) + inputs.flat_map(|partition| &partition.committed).sum::<i64>()
}

/// Returns a number that changes when the service fetches, commits or writes further records.
fn progress(session: &Session<'_>) -> i64 {
    let (state, written) = (&session.state, compared_sizes(session).iter().sum::<usize>());
    let mut sum = i64::try_from(state.inputs.len() + written).unwrap_or(0);
    for partition in &state.partitions {
        sum += partition.position + partition.committed.iter().sum::<i64>();
    }
    sum
}

fn output_size(state: &ServiceState) -> usize {
    state.output.values().map(|topic| topic.records.len()).sum()
}

/// Returns whether the input is committed, and every group has committed what is assigned to it.
fn is_committed(state: &ServiceState) -> bool {
    let mut with_records = state.partitions.iter().filter(|partition| partition.end > 0);
    with_records.all(|partition| {
        partition.finished_groups() >= partition.assigned_groups.max(partition.is_input.into())
    })
}

/// Fails if the command of `--feed` has not succeeded for a line. `when` is an adverbial phrase.
fn check_accepted(state: &ServiceState, when: &str) -> Result<(), Stop> {
    match &state.refusal {
        None => Ok(()),
        Some(Refusal { place, failure }) => Err(Stop::Unusable(format!(
            "the service did not accept {place} {when}. The command of --feed {failure}"
        ))),
    }
}

fn check_read(state: &ServiceState) -> Result<(), Stop> {
    match state.partitions.iter().find(|partition| partition.is_input && partition.position < partition.end) {
        None => Ok(()),
        Some(unread) => Err(Stop::Unusable(format!(
            "the service did not read {}-{} from offset {} without faults; if it only produces, pass \
             --records FILE without a topic, and --feed COMMAND to give it each line",
            unread.topic, unread.index, unread.position
        ))),
    }
}

fn check_running(session: &Session<'_>) -> Result<(), Stop> {
    match session.deployment.services.iter().find_map(Service::failure) {
        None => Ok(()),
        Some(failure) => Err(Stop::Unusable(failure.without_faults())),
    }
}
