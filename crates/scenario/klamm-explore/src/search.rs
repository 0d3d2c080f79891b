//! The loop of an exploration: plans the faults of all tests, and tries them in order.

use std::sync::{Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use klamm_server::plan::{Plan, Step};
use klamm_sorted::{DynSort as _, SortedSet};

use crate::discovery::{self, Discovered, Test, Unexplored, Untried};
use crate::executor::{Executor, Halt};
use crate::forking::passed_in_fork;
use crate::options::{OptionStyle, Options};
use crate::plans;
use crate::priority::Priorities;
use crate::run::Run;
use crate::runner::{Error, Event, Runner};
use crate::scenario;
use crate::selection::Equivalence;
use crate::traffic;
use crate::trial::{Experiment, Knowledge, Trial};
use crate::verdict::Verdict;
use crate::workspace::Workspace;

/// The least number of faults that are tried before the traffics, which need runs without faults.
const FAULTS_BEFORE_TRAFFIC: usize = 2;

/// The results of an exploration.
#[derive(Debug)]
pub struct Results {
    pub tests: Vec<Test>,
    pub unexplored: Vec<Unexplored>,
    /// A clause that states why plans were skipped, if any were.
    pub cancellation: &'static str,
    pub duration: Duration,
    /// The sum of the durations of all runs, if they were in virtual time.
    pub virtual_duration: Option<Duration>,
    /// The ids of the tests that skipped themselves after they had written or read records.
    pub(crate) skipped_tests: Vec<String>,
    /// The number of requests without records that no test sent when it ran alone.
    pub(crate) stray_requests: usize,
    /// The run of everything, if its tests were rerun alone.
    pub(crate) first_run: Option<Run>,
    /// The result of [`Runner::notes`].
    pub(crate) notes: Vec<String>,
}

/// A plan that waits for its run.
struct Planned {
    /// The index of its test.
    test: usize,
    plan: Plan,
    is_own: bool,
    /// The number of runs that must pass.
    runs: usize,
    /// The plan's position among those of its test.
    rank: usize,
    /// Identifies the same fault in other tests, if its result may be shared with them.
    equivalence: Option<Equivalence>,
}

impl AsRef<Plan> for Planned {
    fn as_ref(&self) -> &Plan {
        &self.plan
    }
}

/// What the trials of all tests share.
struct Search<'a> {
    executor: Executor<'a>,
    /// What each test's trials have established.
    knowledge: Vec<Mutex<Knowledge>>,
    /// The faults that had no effect in some test.
    harmless: Mutex<SortedSet<Equivalence>>,
}

/// Explores the tests of a runner. The recordings of failed runs are in `workspace`.
///
/// # Errors
///
/// Returns an error if the tests fail without faults, if no fault applies to them, or if the runner
/// returns one.
pub fn explore(options: &Options, runner: &dyn Runner, workspace: &Workspace) -> Result<Results, Error> {
    let started = runner.real_time();
    let executor = Executor::new(options, runner, workspace);
    let Discovered { mut tests, unexplored, skipped_tests, stray_requests, first_run } =
        discovery::discover(&executor)?;
    let mut queue = single_faults(options, &tests, runner.is_virtual())?;
    let scenarios = tests.first().map(|service| scenario::select(&executor, service)).transpose()?;
    let knowledge = tests.iter().map(|_| Mutex::default()).collect();
    let search = Search { executor, knowledge, harmless: Mutex::default() };
    for limit in runner.speed_limits() {
        runner.report(Event::Phase(&limit));
    }
    runner.report(Event::Phase("exploring faults"));
    let mut provisional = Vec::new();
    for depth in 1..=options.depth {
        runner.report(Event::Planned(queue.len()));
        queue.dyn_sort_by_key(|planned| {
            (planned.is_own, planned.rank, tests[planned.test].reference.result.duration)
        });
        let earlier_trials: Vec<_> = tests.iter().map(|test| test.trials.len()).collect();
        if depth == 1 && options.selection.is_service_alone() && !options.selection.has_only_scenarios() {
            search.try_by_yield(&mut tests, std::mem::take(&mut queue))?;
        }
        while !queue.is_empty() {
            let batch = next_batch(&mut queue, &tests);
            provisional.extend(search.try_all(&mut tests, batch)?);
        }
        if depth < options.depth {
            for (index, test) in tests.iter().enumerate() {
                for (rank, plan) in extensions(options, test, earlier_trials[index]).into_iter().enumerate() {
                    queue.push(Planned {
                        test: index,
                        plan,
                        is_own: false,
                        runs: 1,
                        rank,
                        equivalence: None,
                    });
                }
            }
        }
    }
    if let Some(scenarios) = scenarios.filter(|_| options.selection.has_scenarios) {
        scenario::try_all(&search.executor, &mut tests[0], scenarios)?;
    }
    if !search.executor.forking.is_allowed() {
        search.repeat_without_forks(&mut tests, provisional)?;
    }
    for (test, knowledge) in tests.iter_mut().zip(search.knowledge) {
        test.failed_control = knowledge.into_inner().unwrap_or_else(PoisonError::into_inner).failed_control;
    }
    Ok(Results {
        tests,
        unexplored,
        cancellation: search.executor.cancellation(),
        duration: runner.real_time() - started,
        virtual_duration: search.executor.virtual_duration(),
        skipped_tests,
        stray_requests,
        first_run,
        notes: runner.notes().into_iter().chain(search.executor.forking.note()).collect(),
    })
}

/// Returns the plans with one fault that belong to this shard.
fn single_faults(options: &Options, tests: &[Test], is_virtual: bool) -> Result<Vec<Planned>, Error> {
    let (mut queue, mut has_candidates) = (Vec::new(), false);
    let selection = if is_virtual { options.selection.in_virtual_time() } else { options.selection.clone() };
    let (shard, shards) = options.shard;
    let is_shared = !options.each_test && !selection.is_exhaustive;
    for (index, test) in tests.iter().enumerate() {
        let (journal, id) = (&test.reference.journal, test.id.as_deref().unwrap_or_default());
        let mut candidates = selection.candidates(&journal.sightings, &journal.sightings, &test.own_clients);
        has_candidates |= candidates.iter().any(|candidate| !candidate.is_own);
        if candidates.is_empty() && !selection.has_service {
            candidates = selection.candidates(&journal.connections, &journal.sightings, &test.own_clients);
        }
        candidates.retain(|candidate| candidate.shard(id, shards) == shard);
        for (rank, candidate) in candidates.into_iter().enumerate() {
            queue.push(Planned {
                test: index,
                equivalence: is_shared.then(|| candidate.equivalence()),
                is_own: candidate.is_own,
                runs: candidate.runs,
                plan: Plan(vec![candidate.step]),
                rank,
            });
        }
    }
    if has_candidates || tests.is_empty() || selection.has_only_scenarios() {
        Ok(queue)
    } else {
        Err(no_fault_applies(options, tests))
    }
}

fn no_fault_applies(options: &Options, tests: &[Test]) -> Error {
    let suspects = match options.style {
        OptionStyle::Flags => {
            "--faults and --ignore-client, and that a --service connects to KLAMM_BOOTSTRAP_SERVERS"
        }
        OptionStyle::Methods => ".faults() and .ignore_client()",
    };
    let mut message = format!("no selected fault applies to the application's requests; check {suspects}");
    if let Some(ending) = tests.iter().find_map(|test| test.enlarged_ending.as_ref()) {
        message += &format!("; no failover is possible, because with three replicas {ending}");
    }
    if let Some(client) = tests.iter().find_map(|test| test.own_clients.descriptions().pop()) {
        message += &format!("; {client} was taken for the test's own");
    }
    Error::new(message)
}

/// Takes the plans to try next: one for each test in which no fault has fired, or else all.
fn next_batch(queue: &mut Vec<Planned>, tests: &[Test]) -> Vec<Planned> {
    let mut served = SortedSet::new();
    let is_first = |planned: &mut Planned| {
        tests.len() > 1 && !tests[planned.test].is_reached() && served.insert(planned.test)
    };
    let first: Vec<_> = queue.extract_if(.., is_first).collect();
    if first.is_empty() { std::mem::take(queue) } else { first }
}

impl Search<'_> {
    /// Tries the faults of a service, which is the only test, and more under a backlog and a steady
    /// flow. One of each productive kind comes first.
    fn try_by_yield(&self, tests: &mut [Test], mut queue: Vec<Planned>) -> Result<(), Error> {
        let executor = &self.executor;
        let mut listing = Vec::from_iter(queue.iter().map(|planned| planned.plan.clone()));
        let mut priorities = Priorities::new();
        self.try_all(tests, priorities.take(&mut queue, executor.jobs().max(FAULTS_BEFORE_TRAFFIC)))?;

        let traffic::Planned { plans, omissions, cancelled, usual_effects } =
            traffic::plan(executor, &tests[0])?;
        tests[0].omitted_traffic = omissions;
        tests[0].skipped_traffic = cancelled;
        tests[0].usual_effects = usual_effects;
        executor.runner.report(Event::Planned(plans.len()));
        for (rank, plan) in plans.into_iter().enumerate() {
            listing.push(plan.clone());
            queue.push(Planned { test: 0, plan, is_own: false, runs: 1, rank, equivalence: None });
        }
        if executor.runner.is_virtual() {
            queue.dyn_sort_by_key(|planned| planned.plan.0[0].action.is_long());
        }

        let mut second_controls = traffic::SecondControls::new();
        for batch in [priorities.take(&mut queue, usize::MAX), queue] {
            self.try_all(tests, batch)?;
            traffic::withdraw_unproven(executor, &mut tests[0], &mut second_controls)?;
        }
        traffic::attribute_usual_effects(&mut tests[0]);
        // The summary describes the first failure of each cause. One without a traffic is simpler.
        tests[0].trials.dyn_sort_by_key(|trial| listing.iter().position(|plan| *plan == trial.planned));
        Ok(())
    }

    /// Tries the plans in parallel, and adds their results to their tests. Returns the plans that
    /// passed in a fork, or were left out because another plan passed.
    fn try_all(&self, tests: &mut [Test], batch: Vec<Planned>) -> Result<Vec<Planned>, Error> {
        let mut provisional = Vec::new();
        let results = self
            .executor
            .map(&batch, |planned, worker| self.try_one(&tests[planned.test], planned, worker))?;
        for (planned, result) in batch.into_iter().zip(results) {
            let test = &mut tests[planned.test];
            let Some(trial) = result else {
                test.skipped.push(planned.plan);
                continue;
            };
            if trial.as_ref().is_none_or(passed_in_fork) {
                provisional.push(planned);
            }
            let Some(trial) = trial else {
                test.equivalent += 1;
                continue;
            };
            if let Some(reason) = trial.run.inapplicable.clone() {
                let plan = plans::without_stable_orders(&trial.plan, &test.reference, test);
                test.untried.push(Untried { plan, reason });
                continue;
            }
            // Plans for different partitions can end as the same plan.
            let is_same = |known: &Trial| {
                known.plan == trial.plan
                    && known.verdict == trial.verdict
                    && known.class == trial.class
                    && known.side_effects.len() >= trial.side_effects.len()
            };
            if !test.trials.iter().any(is_same) {
                test.trials.push(trial);
            }
        }
        Ok(provisional)
    }

    /// Discards the results of the plans that [`Self::try_all`] has returned, and tries them again.
    fn repeat_without_forks(&self, tests: &mut [Test], mut queue: Vec<Planned>) -> Result<(), Error> {
        *self.harmless() = SortedSet::new();
        for test in &mut *tests {
            test.trials.retain(|trial| !passed_in_fork(trial));
            test.equivalent = 0;
        }
        self.executor.runner.report(Event::Planned(queue.len()));
        while !queue.is_empty() {
            let batch = next_batch(&mut queue, tests);
            self.try_all(tests, batch)?;
        }
        Ok(())
    }

    /// Tries a plan, unless it was harmless in another test.
    fn try_one(&self, test: &Test, planned: &Planned, worker: usize) -> Result<Option<Trial>, Halt> {
        let is_harmless = planned.equivalence.as_ref().is_some_and(|key| self.harmless().contains(key));
        if is_harmless && test.is_reached() {
            self.executor.runner.report(Event::Dropped);
            return Ok(None);
        }
        self.executor.runner.report(Event::Trying(test, &planned.plan));
        let experiment =
            Experiment { executor: &self.executor, test, knowledge: &self.knowledge[planned.test], worker };
        let trial = experiment.try_plan(&planned.plan, planned.is_own, planned.runs)?;
        // A fault that left a finding is not harmless: a test with other assertions may notice it.
        if trial.verdict == Verdict::Passed
            && trial.side_effects.is_empty()
            && trial.run.new_warnings().next().is_none()
        {
            self.harmless().extend(planned.equivalence.clone());
        }
        self.executor.runner.report(Event::Tried(test, &planned.plan, &trial));
        Ok(Some(trial))
    }

    fn harmless(&self) -> MutexGuard<'_, SortedSet<Equivalence>> {
        self.harmless.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

/// Returns the plans that add one step to a passing trial from `first_new` on. The step's point
/// occurred after the trial's faults, so it can be part of the recovery.
fn extensions(options: &Options, test: &Test, first_new: usize) -> Vec<Plan> {
    let is_like =
        |step: &Step, other: &Step| step.action == other.action && step.point.resembles(&other.point);
    // A step that fails alone would fail in every combination, and the test's clients get no more.
    let mut settled = Vec::new();
    for trial in test.trials.iter().filter(|trial| trial.plan.traffic().is_none()) {
        let has_failed = trial.class.is_some() && trial.verdict != Verdict::Flaky;
        if let ([step], true) = (&trial.planned.0[..], has_failed || trial.is_own) {
            settled.push(step);
        }
    }
    let mut ranked: Vec<(usize, Plan)> = Vec::new();
    for trial in &test.trials[first_new..] {
        if trial.verdict != Verdict::Passed || trial.is_own || trial.plan.traffic().is_some() {
            continue;
        }
        let mut steps = options.selection.steps(trial.run.journal.since_fault());
        steps.retain(|step| !settled.iter().any(|settled| is_like(settled, step)));
        for (rank, step) in steps.into_iter().enumerate() {
            let mut plan = trial.plan.clone();
            plan.0.push(step);
            let is_equivalent =
                |known: &Plan| known.0.iter().zip(&plan.0).all(|(known, step)| is_like(known, step));
            if options.selection.is_exhaustive || !ranked.iter().any(|(_, known)| is_equivalent(known)) {
                ranked.push((rank, plan));
            }
        }
    }
    ranked.dyn_sort_by_key(|(rank, _)| *rank);
    ranked.into_iter().map(|(_, plan)| plan).collect()
}
