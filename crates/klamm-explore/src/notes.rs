//! The notes of a summary: what was inferred, and what limited the exploration.

use std::collections::BTreeSet;
use std::time::Duration;

use klamm_points::{Action, Api};

use crate::discovery::Test;
use crate::options::Options;
use crate::text::{self, count};

/// The defaults of the clients' timeouts, in seconds.
const TIMEOUTS: [(&str, u64); 3] = [
    ("the request timeout (30 s)", 30),
    ("Java's delivery timeout (2 min)", 120),
    ("librdkafka's delivery timeout (5 min)", 300),
];

/// Returns a note that names the timeouts which the lasting faults did not exceed.
fn unexceeded_timeouts(duration: Duration, tests: &[Test]) -> Option<String> {
    let trials = tests.iter().flat_map(|test| &test.trials);
    trials.flat_map(|trial| &trial.run.journal.fired).find(|step| step.action.is_lasting())?;
    let session = tests.iter().map(|test| test.reference.journal.session_timeout).max()?.as_secs();
    let name = format!("the session timeout ({session} s)");
    let longer = [(&*name, session)]
        .into_iter()
        .chain(TIMEOUTS)
        .filter(|(_, seconds)| Duration::from_secs(*seconds) >= duration);
    let names = match &Vec::from_iter(longer.map(|(name, _)| name))[..] {
        [] => return None,
        [only] => (*only).to_owned(),
        [others @ .., last] => format!("{} or {last}", others.join(", ")),
    };
    let seconds = duration.as_secs_f64();
    Some(format!("Outages lasted {seconds} s, which does not exceed {names}; see --fault-duration."))
}

pub(crate) fn notes(options: &Options, tests: &[Test], cancellation: &str) -> Vec<String> {
    let mut notes = Vec::from_iter(unexceeded_timeouts(options.fault_duration, tests));
    let place = |test: &Test| test.name().map(|name| format!(" in {name}")).unwrap_or_default();
    let among = |others: usize| {
        if others == 0 { String::new() } else { format!(" (and in {})", count(others, "other test")) }
    };
    if tests.iter().any(|test| test.reference.journal.is_enlarged) {
        notes.push("The cluster had three brokers and three replicas, as in production; --as-configured turns that off.".to_owned());
    }
    let mut fallbacks = tests.iter().filter_map(|test| Some((test, test.enlarged_ending.as_ref()?)));
    if let Some((test, ending)) = fallbacks.next() {
        let (place, others) = (place(test), among(fallbacks.count()));
        notes.push(format!("The cluster was left as configured{place}{others}, because with three brokers and three replicas {ending}"));
    }
    let used = tests.iter().flat_map(|test| &test.reference.journal.sightings);
    let single = used.filter(|seen| {
        options.selection.includes(seen)
            && matches!(seen.point.api, Api::Produce | Api::Fetch)
            && !seen.traits.is_replicated
    });
    let topics = Vec::from_iter(single.map(|seen| seen.point.topic.text.clone()).collect::<BTreeSet<_>>());
    if !topics.is_empty() && options.selection.actions.contains(Action::Failover) {
        notes.push(format!(
            "Failover was not explored for topics with one replica: {}.",
            text::shorten(topics).join(", ")
        ));
    }
    let mut inferred = tests.iter().filter(|test| !test.own_clients.descriptions.is_empty());
    if let Some(test) = inferred.next() {
        let clients = text::shorten(test.own_clients.descriptions.iter().cloned().collect()).join("; ");
        let (place, others) = (place(test), among(inferred.count()));
        notes.push(format!("Taken for the test's own clients{place}{others}: {clients}. Any --ignore-client replaces this inference."));
    }
    for test in tests.iter().filter(|test| test.members.len() > 1) {
        let scope = test.id.as_deref().unwrap_or("the whole command");
        notes.push(format!(
            "{} ran together as {scope}, because one does not work alone.",
            count(test.members.len(), "test")
        ));
    }
    let mut idle = tests.iter().filter(|test| test.trials.is_empty() && test.skipped.is_empty());
    if let Some(test) = idle.next().filter(|_| options.shard.1 == 1) {
        notes.push(format!(
            "No selected fault applies to the requests{}{}.",
            place(test),
            among(idle.count())
        ));
    }
    let equivalent = tests.iter().map(|test| test.equivalent).sum();
    if equivalent > 0 {
        let faults = count(equivalent, "fault");
        notes.push(format!(
            "Left out: {faults} that had no effect in a cheaper test; --each-test tries them."
        ));
    }
    let skipped = tests.iter().map(|test| test.skipped.len()).sum();
    if skipped > 0 {
        notes.push(format!("Not tried: {}, because {cancellation}.", count(skipped, "fault")));
    }
    let mut runs = tests
        .iter()
        .flat_map(|test| [&test.reference].into_iter().chain(test.trials.iter().map(|trial| &trial.run)));
    if let Some(reason) = runs.find_map(|run| run.incomplete.as_ref()) {
        notes.push(format!("Findings may be missing: {reason}"));
    }
    notes
}
