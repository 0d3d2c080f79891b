//! Finds the tests with Kafka traffic, and the smallest way to rerun each.

use std::collections::BTreeSet;
use std::time::Duration;

use klamm_points::Plan;

use crate::own_clients::OwnClients;
use crate::run::{Executor, Halt, Outcome, Run, Setup, one_line};
use crate::runner::{Error, Event, TestCase};
use crate::trial::Trial;

/// The time limit of the first run, whose normal duration is unknown.
const FIRST_LIMIT: Duration = Duration::from_mins(10);
/// The part of a later run's time limit that allows for clients' backoffs and heartbeat intervals.
const RECOVERY_TIME: Duration = Duration::from_secs(30);
/// The part that allows for a slower machine, as a multiple of the duration without faults.
const SLOWDOWN: u32 = 5;

/// What is rerun for a fault: one test, a group of tests that depend on each other, or everything.
#[derive(Debug)]
pub struct Test {
    /// The id that the runner selects it by, or `None` for everything.
    pub id: Option<String>,
    /// The ids of its tests with Kafka traffic, if the runner reports tests.
    pub members: Vec<String>,
    /// The run without faults, whose requests are the points.
    pub reference: Run,
    /// How the test ended on three brokers with three replicas, if it did not pass there.
    pub enlarged_ending: Option<String>,
    /// Whether its clusters keep their configured numbers of brokers and replicas.
    pub as_configured: bool,
    pub trials: Vec<Trial>,
    /// The plans that were cancelled.
    pub skipped: Vec<Plan>,
    /// A later run without faults that did not pass.
    pub failed_control: Option<Run>,
    /// The number of plans that were left out, because an equivalent one passed in another test.
    pub(crate) equivalent: usize,
    pub(crate) own_clients: OwnClients,
    /// The names that the first run did not have. Later runs can share a process, and so the names
    /// that it generated when it started.
    pub(crate) generated_names: BTreeSet<String>,
}

/// A test with Kafka traffic that got no faults.
#[derive(Debug)]
pub struct Unexplored {
    pub id: String,
    /// A clause that states why.
    pub reason: String,
    /// Whether the exploration ended before the test's turn.
    pub(crate) was_cancelled: bool,
}

impl Test {
    /// Returns the id of the test or the group, if it is known.
    pub fn name(&self) -> Option<&str> {
        self.id.as_deref().or(match &self.members[..] {
            [only] => Some(only),
            _ => None,
        })
    }

    /// Returns whether a fault has fired in the test.
    pub(crate) fn is_reached(&self) -> bool {
        self.trials.iter().any(|trial| trial.run.has_fired(&trial.plan))
    }

    pub(crate) fn setup(&self, worker: usize) -> Setup<'_> {
        let limit = derived_limit(&self.reference);
        let startup = self.reference.journal.startup.unwrap_or_default();
        Setup {
            test: self.id.as_deref(),
            as_configured: self.as_configured,
            limit,
            startup,
            is_alone: false,
            worker,
        }
    }
}

fn derived_limit(run: &Run) -> Duration {
    RECOVERY_TIME + run.result.duration * SLOWDOWN
}

/// Returns the setup of a run of everything, about which nothing is known yet.
pub(crate) const fn first_setup(executor: &Executor<'_>) -> Setup<'static> {
    Setup {
        test: None,
        as_configured: executor.options.as_configured,
        limit: FIRST_LIMIT,
        startup: Duration::ZERO,
        is_alone: false,
        worker: 0,
    }
}

/// Runs a test without faults. If it fails on an enlarged cluster, runs it as it is configured.
fn without_faults(executor: &Executor<'_>, mut setup: Setup<'_>) -> Result<Test, Halt> {
    let (mut reference, mut enlarged_ending) = (executor.run(setup, &Plan::default())?, None);
    while executor.runner.needs_reference() {
        reference = executor.run(setup, &Plan::default())?;
    }
    if let Some(until_ms) = reference.result.points_until_ms {
        reference.journal.sightings.retain(|sighting| sighting.at_ms <= until_ms);
    }
    let has_failed = reference.outcome != Outcome::Passed || reference.result.service_failure.is_some();
    if has_failed && reference.journal.is_enlarged {
        (setup.as_configured, enlarged_ending) = (true, Some(reference.ending));
        reference = executor.run(setup, &Plan::default())?;
    }
    Ok(Test {
        id: setup.test.map(str::to_owned),
        members: Vec::new(),
        own_clients: OwnClients::infer(&reference, &executor.options.selection),
        reference,
        enlarged_ending,
        as_configured: setup.as_configured,
        trials: Vec::new(),
        skipped: Vec::new(),
        failed_control: None,
        equivalent: 0,
        generated_names: BTreeSet::new(),
    })
}

/// Runs everything once, and then each test with Kafka traffic alone.
pub(crate) fn discover(executor: &Executor<'_>) -> Result<(Vec<Test>, Vec<Unexplored>), Error> {
    let subject = if executor.options.selection.is_service_alone() { "service" } else { "tests" };
    executor.runner.report(Event::Phase(&format!("running the {subject} without faults")));
    let mut whole = without_faults(executor, first_setup(executor)).map_err(|halt| match halt {
        Halt::Cancelled => Error::new(format!(
            "no fault was tested, because {} in the run without faults",
            executor.cancellation()
        )),
        Halt::Error(error) => error,
    })?;
    let cases = std::mem::take(&mut whole.reference.result.tests);
    check_first_run(
        &whole.reference,
        executor.options.each_test && cases.iter().any(|case| case.failure.is_some()),
    )?;
    let journal = &whole.reference.journal;
    let requests = journal.points().map(|sighting| (sighting.at_ms, sighting.has_records()));
    let requests: Vec<_> = requests.chain(journal.activity.iter().map(|at_ms| (*at_ms, true))).collect();
    let senders: Vec<_> = requests.iter().map(|(at_ms, _)| senders(&cases, *at_ms)).collect();
    let mut has_traffic = vec![false; cases.len()];
    senders.iter().flatten().for_each(|index| has_traffic[*index] = true);
    let mut discovery = Discovery {
        executor,
        cases: &cases,
        tests: Vec::new(),
        only_connecting: Vec::new(),
        unexplored: Vec::new(),
    };
    let mut pending = Vec::new();
    for (index, case) in cases.iter().enumerate().filter(|(index, _)| has_traffic[*index]) {
        match &case.failure {
            Some(message) => {
                discovery.leave_out(index, format!("it failed without faults: {}", one_line(message)), false)
            }
            None => pending.push(index),
        }
    }
    let mut in_whole = pending.clone();
    if cases.len() > 1 && !pending.is_empty() {
        let seconds = whole.reference.result.duration.as_secs_f64();
        let phase = format!("they took {seconds:.1} s; running {} of them alone", pending.len());
        executor.runner.report(Event::Phase(&phase));
        // A late commit or an idle fetch can belong to an earlier test, but records cannot.
        let required = senders.iter().zip(requests).filter(|(_, (_, has_records))| *has_records);
        let required: BTreeSet<_> = required.map(|(senders, _)| &senders[..]).collect();
        in_whole = discovery.isolate(&pending, &required, derived_limit(&whole.reference))?;
        let first_names = names(&whole.reference);
        for test in &mut discovery.tests {
            test.generated_names = &names(&test.reference) - &first_names;
        }
    }
    if whole.reference.outcome != Outcome::Passed {
        for index in in_whole {
            discovery.leave_out(
                index,
                "it passes only with other tests, of which one fails".to_owned(),
                false,
            );
        }
    } else if !in_whole.is_empty() || (discovery.tests.is_empty() && discovery.unexplored.is_empty()) {
        if !discovery.tests.is_empty() {
            let mut senders = senders.iter();
            let is_needed = |senders: &Vec<usize>| senders.iter().any(|index| in_whole.contains(index));
            whole.reference.journal.sightings.retain(|_| senders.next().is_some_and(is_needed));
        }
        whole.members = in_whole.iter().map(|index| cases[*index].id.clone()).collect();
        discovery.tests.push(whole);
    }
    for test in discovery.only_connecting {
        if !discovery.tests.iter().any(|known| known.members.iter().any(|id| test.members.contains(id))) {
            discovery.tests.push(test);
        }
    }
    Ok((discovery.tests, discovery.unexplored))
}

fn names(run: &Run) -> BTreeSet<String> {
    run.journal
        .sightings
        .iter()
        .flat_map(|sighting| sighting.point.names())
        .map(|name| name.text.clone())
        .collect()
}

fn check_first_run(run: &Run, may_fail: bool) -> Result<(), Error> {
    if run.outcome == Outcome::TimedOut {
        let message =
            format!("the test must pass without faults, but {}; --timeout sets the limit", run.ending);
        return Err(run.error(message));
    }
    if run.outcome != Outcome::Passed && !may_fail {
        return Err(run.error(format!("the test must pass without faults, but {}", run.ending)));
    }
    if let Some(failure) = &run.result.service_failure {
        return Err(run.error(format!("the service must keep running without faults, but it {failure}")));
    }
    if run.journal.sightings.is_empty() {
        let remedy = match run.result.hosted_clusters {
            0 => "check that its clients connect to its cluster",
            _ => {
                "connect its clients to KLAMM_BOOTSTRAP_SERVERS, or set the variable that they read with --export NAME"
            }
        };
        return Err(Error::new(format!(
            "no fault was tested, because the test neither produced nor consumed on a klamm cluster; {remedy}"
        )));
    }
    Ok(())
}

/// Returns the indexes of the tests that may have sent a request: those that were running, or else
/// the next one, whose class may have been setting up.
fn senders(cases: &[TestCase], at_ms: u64) -> Vec<usize> {
    let all = 0..cases.len();
    let is_running = |index: &usize| (cases[*index].started_ms..=cases[*index].ended_ms).contains(&at_ms);
    let mut running: Vec<_> = all.clone().filter(is_running).collect();
    if running.is_empty() {
        let later = all.filter(|index| cases[*index].started_ms > at_ms);
        running.extend(later.min_by_key(|index| cases[*index].started_ms));
    }
    running
}

struct Discovery<'a> {
    executor: &'a Executor<'a>,
    cases: &'a [TestCase],
    tests: Vec<Test>,
    /// The tests whose clients only connect when they run alone.
    only_connecting: Vec<Test>,
    unexplored: Vec<Unexplored>,
}

/// A test or a group to run, with the indexes of its tests that may have Kafka traffic.
struct Scope<'a> {
    id: &'a str,
    parents: &'a [String],
    members: Vec<usize>,
}

impl Discovery<'_> {
    fn leave_out(&mut self, index: usize, reason: String, was_cancelled: bool) {
        self.unexplored.push(Unexplored { id: self.cases[index].id.clone(), reason, was_cancelled });
    }

    /// Runs each of these tests alone, and its groups from the innermost until one passes. Returns
    /// the tests that pass only in a run of everything.
    ///
    /// `required` has the possible senders of some requests. If none of them has traffic alone,
    /// they depend on other tests too.
    fn isolate(
        &mut self,
        candidates: &[usize],
        required: &BTreeSet<&[usize]>,
        limit: Duration,
    ) -> Result<Vec<usize>, Error> {
        let (executor, cases) = (self.executor, self.cases);
        let alone = |index: &usize| Scope {
            id: &cases[*index].id,
            parents: &cases[*index].parents,
            members: vec![*index],
        };
        let (mut scopes, mut in_whole) = (candidates.iter().map(alone).collect::<Vec<_>>(), Vec::new());
        let mut is_silent = vec![false; cases.len()];
        while !scopes.is_empty() {
            let runs = executor.map(&scopes, |scope, worker| {
                without_faults(
                    executor,
                    Setup { test: Some(scope.id), limit, worker, ..first_setup(executor) },
                )
            })?;
            let (mut dependent, mut silent) = (Vec::new(), Vec::new());
            for (scope, test) in scopes.into_iter().zip(runs) {
                scope.members.iter().for_each(|index| is_silent[*index] = false);
                let members = Vec::from_iter(scope.members.iter().map(|index| cases[*index].id.clone()));
                match test {
                    None => {
                        for index in scope.members {
                            self.leave_out(index, executor.cancellation().to_owned(), true);
                        }
                    }
                    Some(test) if test.reference.outcome != Outcome::Passed => dependent.push(scope),
                    Some(test) if test.reference.journal.sightings.is_empty() => {
                        scope.members.iter().for_each(|index| is_silent[*index] = true);
                        silent.push(scope);
                        if !test.reference.journal.connections.is_empty() {
                            self.only_connecting.push(Test { members, ..test });
                        }
                    }
                    Some(test) => {
                        self.tests.retain(|smaller| !smaller.members.iter().any(|id| members.contains(id)));
                        self.tests.push(Test { members, ..test });
                    }
                }
            }
            let unexplained = required.iter().filter(|senders| senders.iter().all(|index| is_silent[*index]));
            let unexplained: Vec<_> = unexplained.flat_map(|senders| *senders).collect();
            silent.retain(|scope| scope.members.iter().any(|index| unexplained.contains(&index)));
            scopes = Vec::new();
            for scope in dependent.into_iter().chain(silent) {
                match scope.parents.split_first() {
                    None => in_whole.extend(scope.members),
                    Some((id, _)) if scopes.iter().any(|known: &Scope<'_>| known.id == id) => {}
                    Some((id, parents)) => {
                        let members =
                            candidates.iter().copied().filter(|index| cases[*index].parents.contains(id));
                        scopes.push(Scope { id, parents, members: members.collect() });
                    }
                }
            }
        }
        in_whole.retain(|index| !self.tests.iter().any(|test| test.members.contains(&cases[*index].id)));
        Ok(in_whole)
    }
}
