//! What an exploration has not tried, and the notes about what it has compared and inferred.

use std::time::Duration;

use klamm_server::plan::{Action, Api, Sighting};
use klamm_sorted::SortedSet;

use crate::discovery::{Test, Untried};
use crate::ignored_clients::{IgnoredClients, Subject};
use crate::options::{OptionStyle, Options};
use crate::search::Results;
use crate::text::{self, count};

/// The default of `message.timeout.ms` in librdkafka, the longest timeout of a send in any client.
const SEND_TIMEOUT: Duration = Duration::from_mins(5);

/// Returns a sentence for each kind of fault that was left out, with the option that tries it.
pub(crate) fn not_tried(options: &Options, tests: &[Test], cancellation: &str) -> Vec<String> {
    let mut sentences = Vec::new();
    for test in tests {
        // A scenario without a verdict is a gap instead.
        for Untried { plan, reason } in
            test.untried.iter().filter(|untried| untried.plan.scenario().is_none())
        {
            sentences.push(format!("Left out: {}, because {reason}.", text::label(test, plan)));
        }
        sentences.extend(test.omitted_traffic.iter().chain(&test.scenarios.omissions).cloned());
    }
    if options.selection.has_only_scenarios() {
        sentences
            .push("Only scenarios ran; --faults default adds crashes, failovers and outages.".to_owned());
    } else {
        sentences.extend(no_failed_send(options, tests));
        sentences.extend(no_crash(options).map(str::to_owned));
        sentences.extend(no_failover(options, tests));
        sentences.extend(no_long_outage(options, tests));
    }
    sentences.extend(ignored_clients(options, tests));
    let idle = tests
        .iter()
        .filter(|test| test.trials.is_empty() && test.skipped.is_empty() && test.untried.is_empty());
    if let Some(places) = places(idle).filter(|_| options.shard.1 == 1) {
        let all = options.style.with_value("--faults", "all");
        sentences.push(format!("No selected fault applies to the requests{places}; {all} has more."));
    }
    let equivalent = tests.iter().map(|test| test.equivalent).sum();
    if equivalent > 0 {
        let faults = count(equivalent, "fault");
        sentences.push(format!(
            "Left out: {faults} that had no effect in a cheaper test; --each-test tries them."
        ));
    }
    let skipped = tests.iter().map(|test| test.skipped.len()).sum();
    if skipped > 0 {
        sentences.push(format!("Left out: {}, because {cancellation}.", count(skipped, "fault")));
    }
    sentences
}

/// Returns sentences about the requests of the first run that belong to no explored test.
pub(crate) fn outside_tests(results: &Results) -> Vec<String> {
    let mut sentences = Vec::new();
    if !results.skipped_tests.is_empty() {
        let tests = text::shorten(results.skipped_tests.clone()).join(", ");
        sentences
            .push(format!("No fault in the tests that have Kafka traffic, but skip themselves: {tests}."));
    }
    if results.stray_requests > 0 {
        sentences.push(format!(
            "No fault at {} of the first run, such as a late commit, that no test sends when it runs alone.",
            count(results.stray_requests, "request")
        ));
    }
    sentences
}

/// Returns a sentence that lists the excluded clients. A pattern can match too many.
fn ignored_clients(options: &Options, tests: &[Test]) -> Option<String> {
    let mut clients = SortedSet::new();
    for test in tests {
        let sightings = &test.reference.journal.sightings;
        let ignored = IgnoredClients::new(&options.selection.ignored_clients, sightings);
        for Sighting { point, .. } in sightings.iter().filter(|sighting| ignored.sent(&sighting.point)) {
            if point.api.is_for_registry() {
                clients.insert(point.describe());
            } else if let Subject { role: Some(role), topic: Some(topic), client, .. } =
                Subject::of_point(point)
            {
                clients.insert(role.describe(&client, &topic));
            }
        }
    }
    let clients = text::shorten(Vec::from_iter(clients));
    let option = options.style.name("--ignore-client");
    (!clients.is_empty()).then(|| format!("Excluded by {option}: {}.", clients.join("; ")))
}

fn has_sends(options: &Options, tests: &[Test]) -> bool {
    let is_send = |sighting: &Sighting| sighting.point.api == Api::Produce;
    tests.iter().any(|test| included(options, test).into_iter().any(is_send))
}

fn no_failed_send(options: &Options, tests: &[Test]) -> Option<String> {
    if !has_sends(options, tests) || options.selection.actions.contains(Action::NonRetriableError) {
        return None;
    }
    Some(format!(
        "No send was rejected for good, so an unchecked result goes unnoticed; add non-retriable-error to {}.",
        options.style.name("--faults")
    ))
}

fn no_crash(options: &Options) -> Option<&'static str> {
    let selection = &options.selection;
    if options.style == OptionStyle::Methods {
        return Some(
            "The application never crashed, so a commit before processing goes unnoticed; only the command \
             klamm explore can kill one.",
        );
    }
    if !selection.has_service {
        return Some(
            "The application never crashed, so a commit before processing goes unnoticed; klamm can kill one \
             that it starts with --service COMMAND.",
        );
    }
    let has_crashes =
        [Action::CrashBefore, Action::CrashAfter].map(|action| selection.actions.contains(action));
    (has_crashes == [false; 2]).then_some(
        "The service was not killed at its requests; add crash-before and crash-after to --faults.",
    )
}

fn no_failover(options: &Options, tests: &[Test]) -> Option<String> {
    if !options.selection.actions.contains(Action::Failover) {
        return Some(format!("No leader failed over; add failover to {}.", options.style.name("--faults")));
    }
    let (mut topics, mut affected) = (SortedSet::new(), Vec::new());
    for test in tests {
        let mut single = included(options, test);
        single
            .retain(|seen| matches!(seen.point.api, Api::Produce | Api::Fetch) && !seen.traits.is_replicated);
        topics.extend(single.iter().map(|seen| seen.point.topic.text.clone()));
        affected.extend((!single.is_empty()).then_some(test));
    }
    let remedy = if affected.iter().any(|test| test.enlarged_ending.is_some()) {
        "Make the test pass with three brokers and three replicas."
    } else if options.as_configured {
        &format!("Remove {}.", options.style.name("--as-configured"))
    } else {
        "Give them three replicas."
    };
    let (places, topics) = (places(affected.into_iter())?, text::shorten(Vec::from_iter(topics)).join(", "));
    Some(format!("No leader failed over{places} for the topics with one replica: {topics}. {remedy}"))
}

fn no_long_outage(options: &Options, tests: &[Test]) -> Option<String> {
    let mut fired = tests.iter().flat_map(|test| &test.trials).flat_map(|trial| &trial.run.journal.fired);
    let has_long_duration = fired
        .any(|step| step.action.is_lasting() && step.action.duration(options.fault_duration) > SEND_TIMEOUT);
    if has_long_duration || options.selection.actions.has_long() {
        return None;
    }
    let limit = if has_sends(options, tests) {
        "the timeout of a send, by default 2 min in Java and 5 min in librdkafka"
    } else {
        "max.poll.interval.ms, by default 5 min"
    };
    Some(format!("No outage was made to outlast {limit}; add long to {}.", options.style.name("--faults")))
}

/// Returns sentences about what was compared, changed and inferred.
pub(crate) fn notes(options: &Options, tests: &[Test]) -> Vec<String> {
    let mut notes = Vec::new();
    for expectation in tests.iter().filter_map(|test| test.expectation.as_ref()) {
        notes.extend(expectation.output.notes.iter().cloned());
        if expectation.output.is_empty() {
            notes.push(
                "No output was compared, so klamm checked only that the service read every record."
                    .to_owned(),
            );
        }
    }
    notes.extend(tests.iter().flat_map(|test| test.scenarios.notes.iter().cloned()));
    if options.scenario_runs > 1 {
        notes.push(format!("Each scenario ran {} times.", options.scenario_runs));
    }
    if tests.iter().any(|test| test.reference.journal.is_enlarged) && !options.selection.has_only_scenarios()
    {
        notes.push(format!(
            "The cluster had three brokers and three replicas, as in production; {} turns that off.",
            options.style.name("--as-configured")
        ));
    }
    let fallbacks = || tests.iter().filter(|test| test.enlarged_ending.is_some());
    let ending = fallbacks().find_map(|test| test.enlarged_ending.as_ref());
    if let Some((places, ending)) = places(fallbacks()).zip(ending) {
        notes.push(format!(
            "The cluster was left as configured{places}, because with three brokers and three replicas {ending}"
        ));
    }
    let inferred: Vec<_> = tests.iter().filter(|test| !test.own_clients.descriptions().is_empty()).collect();
    if let Some((first, places)) = inferred.first().zip(places(inferred.iter().copied())) {
        let clients = text::shorten(first.own_clients.descriptions()).join("; ");
        notes.push(format!(
            "Taken for the test's own clients{places}: {clients}. To replace a guess, name such a client with {}.",
            options.style.name("--ignore-client")
        ));
    }
    for test in tests.iter().filter(|test| test.members.len() > 1) {
        let (members, scope) =
            (count(test.members.len(), "test"), test.id.as_deref().unwrap_or("the whole command"));
        notes.push(format!("{members} ran together as {scope}, because one does not work alone."));
    }
    let trials = tests.iter().flat_map(|test| &test.trials).map(|trial| &trial.run);
    let mut runs = tests.iter().map(|test| &test.reference).chain(trials);
    if let Some(reason) = runs.find_map(|run| run.incomplete.as_ref()) {
        notes.push(format!("Findings may be missing: {reason}"));
    }
    notes
}

/// Returns a test's requests that may get faults.
fn included<'a>(options: &Options, test: &'a Test) -> Vec<&'a Sighting> {
    let sightings = &test.reference.journal.sightings;
    options.selection.included(sightings, sightings)
}

/// Returns a phrase such as " in A (and in 2 other tests)", or `None` if there are no tests.
fn places<'a>(mut tests: impl Iterator<Item = &'a Test>) -> Option<String> {
    let first = tests.next()?.place();
    Some(match tests.count() {
        0 => first,
        others => format!("{first} (and in {})", count(others, "other test")),
    })
}
