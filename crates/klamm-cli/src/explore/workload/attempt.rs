//! A run with a fault: feeds the records around it, and decides whether the service has caught up.

use std::time::{Duration, Instant};

use klamm_explore::{Class, Ending, TestResult};
use klamm_points::{Action, Api, Plan};

use super::Startup;
use super::output::{Difference, Expected};
use super::reference::Reference;
use super::session::{JOIN_TIME, Session, Silence, Stop};
use super::status::{InputPartition, STEPS};

/// The time that a client waits before it reconnects or retries, with a margin.
const BACKOFF: Duration = Duration::from_secs(12);
/// The default of `request.timeout.ms`.
const REQUEST_TIMEOUT: Duration = Duration::from_secs(30);
/// The default of `metadata.max.age.ms`.
const METADATA_MAX_AGE: Duration = Duration::from_mins(5);
/// The silence after a complete output, in which duplicates may still arrive.
const LINGER: Duration = Duration::from_secs(1);

pub(super) fn run(
    session: &mut Session<'_>,
    startup: Option<Startup<'_>>,
    plan: &Plan,
    reference: &Reference,
    expected: &Expected,
) -> Result<TestResult, Stop> {
    let has_fired = |session: &Session<'_>| !session.deployment.journal.fired.is_empty();
    let first = plan.0.first().filter(|step| step.point.api != Api::Start).map(|step| step.action);
    if let Some(stuck) = wait_until_listening(session, startup, reference)? {
        return Ok(stuck);
    }
    session.observe_initial_state();
    reference.check_reset(session)?;

    // The records that are in a topic when it is deleted are lost through no fault of the service.
    let deletes = first == Some(Action::RecreateTopic);
    session.feed(0, |session, _| (!deletes || !has_fired(session)).then_some(true))?;
    let fed = Instant::now();
    session.wait_until(|session| {
        first.is_none() || has_fired(session) || fed.elapsed() > reference.lag + BACKOFF
    })?;
    if !deletes {
        let (fired, spacing) = (Instant::now(), session.fault_duration / u32::try_from(STEPS).unwrap_or(1));
        session.feed(1, |session, step| {
            Some(!session.deployment.has_active_fault() || fired.elapsed() >= spacing * step)
        })?;
    }
    session.wait_until(|session| !session.deployment.has_active_fault())?;
    if deletes
        && has_fired(session)
        && let Some(stuck) = wait_until_listening(session, None, reference)?
    {
        return Ok(stuck);
    }
    session.observe();
    let missing_before = expected.compare(&session.output).missing.len();
    session.feed(2, |_, _| Some(true))?;
    judge(session, reference, expected, missing_before)
}

/// Waits until the service fetches from the empty partitions. One that starts at the end would skip
/// earlier records. Returns the result of the run if it never does.
fn wait_until_listening(
    session: &mut Session<'_>,
    mut startup: Option<Startup<'_>>,
    reference: &Reference,
) -> Result<Option<TestResult>, Stop> {
    let mut silence = Silence::new();
    loop {
        session.tick()?;
        let (journal, is_active) = (&session.deployment.journal, session.deployment.has_active_fault());
        let silent = silence.update((is_active, journal.startup), &session.status);
        startup = startup.filter(|_| journal.fired.is_empty() && session.elapsed() < reference.startup * 2);
        // A fault at the first Fetch request gets records although other partitions have no reader
        // yet.
        let has_reader = journal
            .fired
            .last()
            .is_some_and(|step| step.point.api == Api::Fetch && !step.action.changes_topic());
        let is_ready = if reference.listens {
            session.is_listening()
        } else {
            journal.startup.is_some() && silent > JOIN_TIME
        };
        if has_reader || (is_ready && !is_active) {
            return Ok(None);
        }
        if session.is_overdue() || (!is_active && silent > allowed_silence(session, reference)) {
            return Ok(Some(failed(Class::Stuck, stuck(session, "did not start to fetch", silent))));
        }
    }
}

/// Waits until the service has caught up, or has been silent for longer than any backoff explains.
/// `missing_before` is the number of output records that were missing before the last part.
fn judge(
    session: &mut Session<'_>,
    reference: &Reference,
    expected: &Expected,
    missing_before: usize,
) -> Result<TestResult, Stop> {
    let (mut silence, mut furthest, mut compared) = (Silence::new(), 0, None);
    loop {
        session.tick()?;
        session.observe();
        if compared.as_ref().is_none_or(|(output, _)| *output != session.output) {
            compared = Some((session.output.clone(), expected.compare(&session.output)));
        }
        let Some((_, difference)) = &compared else { continue };
        // A service that handles the same records forever makes no progress.
        furthest = session.progress().max(furthest);
        let is_active = session.deployment.has_active_fault();
        let silent = silence
            .update((furthest, difference.missing.len(), is_active, session.status.steps), &session.status);
        let (unread, uncommitted) = (session.unread(), uncommitted(session, reference));
        let is_consumed = session.is_fed() && unread.is_none() && uncommitted.is_none();
        let is_complete = is_consumed && difference.missing.is_empty();
        // Later records have arrived, so only the backoff of a retry can delay the missing ones.
        let is_overtaken = is_consumed && difference.missing.len() < missing_before;
        let limit = match () {
            () if is_complete => LINGER,
            () if is_overtaken => BACKOFF + last_outage(session) + reference.lag,
            () => allowed_silence(session, reference),
        };
        if !session.is_overdue() && (is_active || silent < limit) {
            continue;
        }
        let result = match (unread, uncommitted) {
            _ if is_complete => duplicates(difference),
            (Some(of), _) => {
                let symptom =
                    format!("did not fetch {}-{} from offset {}", of.topic, of.index, session.position(of));
                failed(Class::Stuck, stuck(session, &symptom, silent))
            }
            (None, Some(of)) => {
                let symptom = format!(
                    "did not get past {}-{} offset {}",
                    of.topic,
                    of.index,
                    of.committed.unwrap_or(0)
                );
                failed(Class::Stuck, stuck(session, &symptom, silent))
            }
            // Only a commit or later output shows that the service is done with a record.
            (None, None) if silent >= limit && is_consumed && (reference.commits || is_overtaken) => {
                failed(Class::Lost, difference.describe_missing(&session.inputs, reference.commits))
            }
            (None, None) => failed(Class::Stuck, stuck(session, "did not write all of its output", silent)),
        };
        session.check_observed()?;
        return Ok(TestResult { has_compared_output: !expected.is_empty(), ..result });
    }
}

/// Returns the first partition whose last records the service should have committed, and has not.
///
/// A commit that failed during the fault is repeated only with a later record. A service that has
/// skipped to the end has nothing to commit.
fn uncommitted<'a>(session: &'a Session<'_>, reference: &Reference) -> Option<&'a InputPartition> {
    let has_skipped = |partition: &InputPartition| {
        Session::fetches(&session.deployment.journal.sightings, partition)
            .all(|offset| offset == partition.end)
    };
    let mut late =
        session.status.partitions.iter().filter(|partition| reference.commits && partition.has_late_records);
    late.find(|partition| partition.committed != Some(partition.end) && !has_skipped(partition))
}

/// Returns the length of the last fault, which an exponential backoff can have grown to.
fn last_outage(session: &Session<'_>) -> Duration {
    session.deployment.journal.lengths.last().copied().unwrap_or_default()
}

/// Returns the longest silence that the clients' default timeouts explain.
fn allowed_silence(session: &Session<'_>, reference: &Reference) -> Duration {
    let journal = &session.deployment.journal;
    let has_changed_topic = journal.fired.iter().any(|step| step.action.changes_topic());
    let timeout =
        if has_changed_topic { METADATA_MAX_AGE } else { journal.session_timeout.max(REQUEST_TIMEOUT) };
    timeout + BACKOFF + last_outage(session) + reference.lag + reference.startup
}

fn stuck(session: &Session<'_>, symptom: &str, silent: Duration) -> String {
    let state = if session.deployment.failure_of(0).is_some() { "was restarted" } else { "kept running" };
    let cause = if session.is_overdue() {
        "before --timeout".to_owned()
    } else {
        format!("in {:.0} s", silent.as_secs_f64())
    };
    format!("the service {state}, but {symptom} {cause}.")
}

fn duplicates(difference: &Difference) -> TestResult {
    difference
        .describe_duplicates()
        .map_or_else(TestResult::default, |clause| failed(Class::Duplicate, clause))
}

fn failed(class: Class, clause: String) -> TestResult {
    TestResult { ending: Ending::Failed(clause), class: Some(class), ..TestResult::default() }
}
