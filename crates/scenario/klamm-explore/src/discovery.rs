//! Finds the tests with Kafka traffic, and the smallest way to rerun each.
//!
//! Every request of the first run ends up in a [`Test`], or in what the summary counts as not
//! explored.

use std::time::Duration;

use klamm_server::plan::{Api, Plan, Traffic};
use klamm_sorted::{SortedMap, SortedSet};

use crate::attribution::{Attribution, Request};
use crate::executor::{Executor, Halt, Setup};
use crate::own_clients::OwnClients;
use crate::run::Run;
use crate::runner::{Ending, Error, Event, TestCase};
use crate::scenario::{Feed, Remarks};
use crate::service::Expectation;
use crate::side_effect::SideEffect;
use crate::text::one_line;
use crate::trial::Trial;

/// The part of a later run's time limit that allows for clients' backoffs and heartbeat intervals.
const RECOVERY_TIME: Duration = Duration::from_secs(30);
/// The part that allows for a slower machine, as a multiple of the duration without faults.
const SLOWDOWN: u32 = 5;

/// What is rerun for a fault: one test, a group of tests that depend on each other, or everything.
#[derive(Debug, Default)]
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
    pub untried: Vec<Untried>,
    /// Sentences about the traffic that was left out.
    pub(crate) omitted_traffic: SortedSet<String>,
    /// The traffics whose run without faults was cancelled, so that no fault was planned for them.
    pub(crate) skipped_traffic: Vec<Traffic>,
    /// The side effects that each traffic has without faults.
    pub(crate) usual_effects: SortedMap<Traffic, Vec<SideEffect>>,
    /// A later run without faults that did not pass.
    pub failed_control: Option<Run>,
    /// The number of plans that were left out, because an equivalent one passed in another test.
    pub(crate) equivalent: usize,
    pub(crate) own_clients: OwnClients,
    /// The names that the first run did not have. Later runs can share a process, and so the names
    /// that it generated when it started.
    pub(crate) generated_names: SortedSet<String>,
    /// What a service without a test must do in every run.
    pub(crate) expectation: Option<Expectation>,
    /// The scenario and the records of the runs without faults, if they are a scenario's.
    pub(crate) feed: Option<Feed>,
    pub(crate) scenarios: Remarks,
}

/// A plan that could not be applied, or whose traffic allows no conclusion.
#[derive(Debug)]
pub struct Untried {
    pub plan: Plan,
    /// A clause that states why.
    pub reason: String,
}

/// A test with Kafka traffic that got no faults, although it should have.
#[derive(Debug)]
pub struct Unexplored {
    pub id: String,
    /// A clause that states why.
    pub reason: String,
    /// Whether the exploration ended before the test's turn.
    pub(crate) was_cancelled: bool,
}

/// The result of [`discover`].
#[derive(Debug, Default)]
pub(crate) struct Discovered {
    pub(crate) tests: Vec<Test>,
    pub(crate) unexplored: Vec<Unexplored>,
    /// The ids of the tests that skipped themselves after they had written or read records.
    pub(crate) skipped_tests: Vec<String>,
    /// The number of requests without records that no test sent when it ran alone.
    pub(crate) stray_requests: usize,
    /// The run of everything, if its tests were rerun alone.
    pub(crate) first_run: Option<Run>,
}

impl Test {
    /// Returns the id of the test or the group, if it is known.
    pub fn name(&self) -> Option<&str> {
        self.id.as_deref().or(match &self.members[..] {
            [only] => Some(only),
            _ => None,
        })
    }

    /// Returns " in NAME" if the test has a name.
    pub(crate) fn place(&self) -> String {
        self.name().map(|name| format!(" in {name}")).unwrap_or_default()
    }

    /// Returns whether a fault has fired in the test.
    pub(crate) fn is_reached(&self) -> bool {
        self.trials.iter().any(|trial| trial.fired_runs > 0)
    }

    /// Returns whether the budget or an interrupt has left out faults.
    pub(crate) const fn is_cut_short(&self) -> bool {
        !self.skipped.is_empty() || !self.skipped_traffic.is_empty()
    }

    pub(crate) fn setup(&self, worker: usize) -> Setup<'_> {
        Setup {
            id: self.id.as_deref(),
            test: Some(self),
            as_configured: self.as_configured,
            limit: RECOVERY_TIME + self.reference.result.duration * SLOWDOWN,
            is_alone: false,
            traffic: None,
            feed: self.feed.as_ref(),
            worker,
        }
    }

    /// Returns whether the test failed or skipped itself without faults.
    fn is_unusable(&self) -> bool {
        let result = &self.reference.result;
        result.ending != Ending::Passed || (!result.tests.is_empty() && self.reference.executed_tests() == 0)
    }
}

/// Runs a test without faults. If it fails on an enlarged cluster, runs it as it is configured.
pub(crate) fn run_without_faults(executor: &Executor<'_>, mut setup: Setup<'_>) -> Result<Test, Halt> {
    let (mut reference, mut enlarged_ending) = (executor.run(setup, &Plan::default())?, None);
    let has_failed =
        reference.result.ending != Ending::Passed || !reference.result.service_failures.is_empty();
    if has_failed && reference.journal.is_enlarged {
        (setup.as_configured, enlarged_ending) = (true, Some(reference.ending));
        reference = executor.run(setup, &Plan::default())?;
    }
    Ok(Test {
        id: setup.id.map(str::to_owned),
        own_clients: OwnClients::infer(&reference, &executor.options.selection),
        reference,
        enlarged_ending,
        as_configured: setup.as_configured,
        ..Test::default()
    })
}

/// Runs everything without faults, and checks that it can be explored. A service without a test
/// runs twice, which shows what varies in its output.
pub(crate) fn run_everything(executor: &Executor<'_>) -> Result<Test, Halt> {
    let (options, setup) = (executor.options, Setup::first(executor.options));
    let subject = if options.selection.is_service_alone() { "service" } else { "tests" };
    executor.runner.report(Event::Phase(&format!("running the {subject} without faults")));
    let mut whole = run_without_faults(executor, setup)?;
    if let Some(first) = whole.reference.result.service.take() {
        whole = run_without_faults(executor, setup)?;
        let second = whole.reference.result.service.as_ref().unwrap_or(&first);
        let expectation = Expectation::learn(&first, second, options);
        // The other parts of the input must come after the fault.
        whole
            .reference
            .journal
            .sightings
            .retain(|sighting| sighting.at_ms <= expectation.timing.first_part_end_ms);
        whole.expectation = Some(expectation);
    }
    let has_failed_test = whole.reference.result.tests.iter().any(|case| case.failure.is_some());
    check_first_run(&whole.reference, options.each_test && has_failed_test)?;
    Ok(whole)
}

fn check_first_run(run: &Run, may_fail: bool) -> Result<(), Error> {
    let problem = format!("the test must pass without faults, but {}", run.ending);
    match run.result.ending {
        Ending::TimedOut => {
            let advice =
                "--timeout sets the limit, and --service starts a command that is meant to keep running";
            return Err(run.error(format!("{problem}; {advice}")));
        }
        Ending::Failed(_) if !may_fail => return Err(run.error(problem)),
        _ => {}
    }
    if let Some(failure) = run.result.service_failures.first() {
        return Err(run.error(failure.without_faults()));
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

/// Runs everything once, and then each test with Kafka traffic alone.
pub(crate) fn discover(executor: &Executor<'_>) -> Result<Discovered, Error> {
    let mut whole = match run_everything(executor) {
        Ok(whole) => whole,
        Err(Halt::Error(error)) => return Err(error),
        Err(Halt::Cancelled) => {
            let reason = executor.cancellation();
            return Err(Error::new(format!(
                "no fault was tested, because {reason} in the run without faults"
            )));
        }
    };
    let cases = whole.reference.result.tests.clone();
    let executed: Vec<_> = cases.iter().filter(|case| !case.is_skipped).collect();
    if executed.len() <= 1 && executed.iter().all(|case| case.failure.is_none()) {
        whole.members = executed.iter().map(|case| case.id.clone()).collect();
        return Ok(Discovered { tests: vec![whole], ..Discovered::default() });
    }
    let mut discovery = Discovery {
        executor,
        cases: &cases,
        attribution: Attribution::new(&cases, &whole.reference.journal),
        candidates: Vec::new(),
        only_connecting: Vec::new(),
        in_whole: Vec::new(),
        found: Discovered { first_run: Some(whole.reference.clone()), ..Discovered::default() },
    };
    discovery.choose_candidates();
    discovery.isolate(&whole)?;
    discovery.add_remainder(whole);
    Ok(discovery.finish())
}

struct Discovery<'a> {
    executor: &'a Executor<'a>,
    cases: &'a [TestCase],
    attribution: Attribution<'a>,
    /// The tests that passed and may have Kafka traffic.
    candidates: Vec<&'a TestCase>,
    /// The tests whose clients only connect when they run alone.
    only_connecting: Vec<Test>,
    /// The ids of the tests that work only in a run of everything.
    in_whole: Vec<String>,
    found: Discovered,
}

/// A test or a group to run.
struct Scope<'a> {
    id: &'a str,
    parents: &'a [String],
    /// The ids of its candidates.
    members: Vec<String>,
}

impl<'a> Discovery<'a> {
    fn choose_candidates(&mut self) {
        for index in self.attribution.candidates() {
            let case = &self.cases[index];
            match &case.failure {
                Some(message) => {
                    self.leave_out(&case.id, &format!("it failed without faults: {}", one_line(message)))
                }
                None => self.candidates.push(case),
            }
        }
        self.found.skipped_tests =
            self.attribution.skipped_with_records().into_iter().map(str::to_owned).collect();
    }

    fn leave_out(&mut self, id: &str, reason: &str) {
        self.found.unexplored.push(Unexplored {
            id: id.to_owned(),
            reason: reason.to_owned(),
            was_cancelled: false,
        });
    }

    /// Runs each candidate alone. If it depends on other tests, runs its groups from the innermost.
    fn isolate(&mut self, whole: &Test) -> Result<(), Error> {
        let seconds = whole.reference.real_duration.as_secs_f64();
        let phase = format!("they took {seconds:.1} s; running {} of them alone", self.candidates.len());
        self.executor.runner.report(Event::Phase(&phase));
        let alone = |case: &&'a TestCase| Scope {
            id: &case.id,
            parents: &case.parents,
            members: vec![case.id.clone()],
        };
        let mut scopes: Vec<_> = self.candidates.iter().map(alone).collect();
        while !scopes.is_empty() {
            let dependent = self.run_scopes(scopes, whole)?;
            scopes = self.widen(dependent);
        }
        let first_names = names(&whole.reference);
        for test in &mut self.found.tests {
            test.generated_names = names(&test.reference).difference(&first_names).cloned().collect();
        }
        Ok(())
    }

    /// Runs these scopes without faults, and keeps those with Kafka traffic. Returns those that
    /// depend on other tests: they fail, or they lack records that they had in the first run.
    fn run_scopes(&mut self, scopes: Vec<Scope<'a>>, whole: &Test) -> Result<Vec<Scope<'a>>, Error> {
        let executor = self.executor;
        let setup = Setup { limit: whole.setup(0).limit, ..Setup::first(executor.options) };
        let tests = executor.map(&scopes, |scope, worker| {
            run_without_faults(executor, Setup { id: Some(scope.id), worker, ..setup })
        })?;
        let (mut dependent, mut silent) = (Vec::new(), Vec::new());
        for (scope, test) in scopes.into_iter().zip(tests) {
            let Some(mut test) = test else {
                let reason = executor.cancellation();
                let cancelled = |id| Unexplored { id, reason: reason.to_owned(), was_cancelled: true };
                self.found.unexplored.extend(scope.members.into_iter().map(cancelled));
                continue;
            };
            test.members.clone_from(&scope.members);
            if test.is_unusable() {
                dependent.push(scope);
            } else if test.reference.journal.sightings.is_empty() {
                silent.push(scope);
                if !test.reference.journal.connections.is_empty() {
                    self.only_connecting.push(test);
                }
            } else {
                self.found
                    .tests
                    .retain(|smaller| !smaller.members.iter().any(|id| test.members.contains(id)));
                self.found.tests.push(test);
            }
        }
        // A late commit or an idle fetch can belong to an earlier test, but records cannot.
        let mut orphans = self.uncovered_requests();
        orphans.retain(|request| {
            request.has_records && !dependent.iter().any(|scope| self.attribution.is_from(request, scope.id))
        });
        silent.retain(|scope| orphans.iter().any(|request| self.attribution.is_from(request, scope.id)));
        dependent.append(&mut silent);
        Ok(dependent)
    }

    /// Returns the innermost groups of these scopes. Those without one need a run of everything.
    fn widen(&mut self, scopes: Vec<Scope<'a>>) -> Vec<Scope<'a>> {
        let mut groups: Vec<Scope<'a>> = Vec::new();
        for scope in scopes {
            let Some((id, parents)) = scope.parents.split_first() else {
                self.in_whole.extend(scope.members);
                continue;
            };
            if groups.iter().all(|group| group.id != id) {
                let members = self.candidates.iter().filter(|case| case.parents.contains(id));
                groups.push(Scope { id, parents, members: members.map(|case| case.id.clone()).collect() });
            }
        }
        groups
    }

    /// Returns the requests of the first run that are neither explored nor counted so far.
    fn uncovered_requests(&self) -> Vec<&Request> {
        self.uncovered_indexes().into_iter().map(|index| &self.attribution.requests[index]).collect()
    }

    fn uncovered_indexes(&self) -> Vec<usize> {
        let unexplored = self.found.unexplored.iter().map(|test| &test.id);
        let counted: Vec<&String> = unexplored.chain(&self.found.skipped_tests).collect();
        let mut indexes = self.attribution.uncovered(&self.found.tests);
        indexes.retain(|index| {
            let request = &self.attribution.requests[*index];
            !counted.iter().any(|id| self.attribution.is_from(request, id))
        });
        indexes
    }

    /// Explores the requests that no test sends alone in the run of everything. If none of them has
    /// records, they are only counted.
    fn add_remainder(&mut self, mut whole: Test) {
        let tests = &self.found.tests;
        self.in_whole.retain(|id| !tests.iter().any(|test| test.members.contains(id)));
        let uncovered = self.uncovered_requests();
        let is_needed = !self.in_whole.is_empty()
            || uncovered.iter().any(|request| request.has_records)
            || (tests.is_empty() && self.found.unexplored.is_empty());
        if !is_needed {
            let points = uncovered.iter().filter_map(|request| request.point.as_ref());
            self.found.stray_requests = points.filter(|point| point.api != Api::Metadata).count();
            return;
        }
        if whole.is_unusable() {
            if self.in_whole.is_empty() {
                self.leave_out("The traffic between the tests", "a test fails without faults");
            }
            for id in std::mem::take(&mut self.in_whole) {
                self.leave_out(&id, "it passes only with other tests, of which one fails");
            }
            return;
        }
        let uncovered: SortedSet<usize> = self.uncovered_indexes().into_iter().collect();
        let sightings = std::mem::take(&mut whole.reference.journal.sightings);
        for (index, sighting) in sightings.into_iter().enumerate() {
            let request = &self.attribution.requests[index];
            if uncovered.contains(&index)
                || self.in_whole.iter().any(|id| self.attribution.is_from(request, id))
            {
                whole.reference.journal.sightings.push(sighting);
            }
        }
        whole.members = std::mem::take(&mut self.in_whole);
        self.found.tests.push(whole);
    }

    fn finish(mut self) -> Discovered {
        for test in self.only_connecting {
            let is_known = |known: &Test| known.members.iter().any(|id| test.members.contains(id));
            if !self.found.tests.iter().any(is_known) {
                self.found.tests.push(test);
            }
        }
        self.found
    }
}

fn names(run: &Run) -> SortedSet<String> {
    let names = run.journal.sightings.iter().flat_map(|sighting| sighting.point.names());
    names.map(|name| name.text.clone()).collect()
}
