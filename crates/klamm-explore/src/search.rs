//! The loop of an exploration: plans the faults of all tests, and tries them in order.

use std::collections::BTreeSet;
use std::sync::{Mutex, PoisonError};
use std::time::{Duration, Instant};

use klamm_points::{Plan, Step};

use crate::class;
use crate::discovery::{self, Test, Unexplored};
use crate::options::Options;
use crate::run::{Executor, Halt, Outcome, Run, Setup};
use crate::runner::{Error, Event, Runner};
use crate::selection::Equivalence;
use crate::trial::{Judge, Knowledge, Trial, Verdict};
use crate::workspace::Workspace;

/// The results of an exploration.
#[derive(Debug)]
pub struct Results {
    pub tests: Vec<Test>,
    pub unexplored: Vec<Unexplored>,
    /// A clause that states why plans were skipped, if any were.
    pub cancellation: &'static str,
    pub duration: Duration,
    /// The result of [`Runner::notes`].
    pub(crate) notes: Vec<String>,
}

/// A plan that waits for its run.
struct Planned {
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

/// Explores the tests of a runner. The recordings of failed runs are in `workspace`.
///
/// # Errors
///
/// Returns an error if the tests fail without faults, if no fault applies to them, or if the runner
/// returns one.
pub fn explore(options: &Options, runner: &dyn Runner, workspace: &Workspace) -> Result<Results, Error> {
    let started = Instant::now();
    let executor = Executor::new(options, runner, workspace);
    let (mut tests, unexplored) = discovery::discover(&executor)?;
    let mut queue = single_faults(options, &tests)?;
    let knowledge: Vec<Mutex<Knowledge>> = tests.iter().map(|_| Mutex::default()).collect();
    runner.report(Event::Phase("exploring faults"));
    let harmless = Mutex::default();
    for depth in 1..=options.depth {
        runner.report(Event::Planned(queue.len()));
        queue.sort_by_key(|planned| {
            (planned.is_own, planned.rank, tests[planned.test].reference.result.duration)
        });
        let first_new: Vec<_> = tests.iter().map(|test| test.trials.len()).collect();
        while !queue.is_empty() {
            let batch = next_batch(&mut queue, &tests);
            try_all(&executor, &mut tests, &knowledge, &harmless, batch)?;
        }
        for (index, test) in tests.iter().enumerate().filter(|_| depth < options.depth) {
            let plans = extensions(options, test, first_new[index]).into_iter().enumerate();
            queue.extend(plans.map(|(rank, plan)| Planned {
                test: index,
                plan,
                is_own: false,
                runs: 1,
                rank,
                equivalence: None,
            }));
        }
    }
    for (test, knowledge) in tests.iter_mut().zip(knowledge) {
        test.failed_control = knowledge.into_inner().unwrap_or_else(PoisonError::into_inner).failed_control;
    }
    Ok(Results {
        tests,
        unexplored,
        cancellation: executor.cancellation(),
        duration: started.elapsed(),
        notes: runner.notes(),
    })
}

/// Runs everything, or one test, with the faults of a token.
///
/// A test that fails on an enlarged cluster even without faults runs again as it is configured.
///
/// # Errors
///
/// Returns an error if the run is interrupted, or if the runner returns one.
pub fn replay(
    options: &Options,
    runner: &dyn Runner,
    workspace: &Workspace,
    test: Option<&str>,
    plan: &Plan,
) -> Result<Run, Error> {
    let executor = Executor::new(options, runner, workspace);
    let mut setup = Setup { test, ..discovery::first_setup(&executor) };
    if runner.needs_reference() {
        setup.startup =
            discovery::discover(&executor)?.0.first().map_or(setup.startup, |test| test.setup(0).startup);
    }
    let run = executor.run(setup, plan).and_then(|run| {
        if run.outcome == Outcome::Passed || !run.journal.is_enlarged || run.result.class.is_some() {
            return Ok(run);
        }
        runner.report(Event::Phase("checking that the test passes on three brokers without faults"));
        if executor.run(setup, &Plan::default())?.outcome == Outcome::Passed {
            return Ok(run);
        }
        runner.report(Event::Phase("it does not, so the cluster is left as it is configured"));
        executor.run(Setup { as_configured: true, ..setup }, plan)
    });
    run.map_err(|halt| match halt {
        Halt::Cancelled => Error::new("the replay was interrupted"),
        Halt::Error(error) => error,
    })
}

/// Returns the plans with one fault that belong to this shard.
fn single_faults(options: &Options, tests: &[Test]) -> Result<Vec<Planned>, Error> {
    let (mut queue, mut has_candidates) = (Vec::new(), false);
    let is_shared = !options.each_test && !options.selection.is_exhaustive;
    for (index, test) in tests.iter().enumerate() {
        let sightings = &test.reference.journal.sightings;
        let mut candidates =
            options.selection.candidates(sightings, |sighting| test.own_clients.sent(sighting));
        has_candidates |= candidates.iter().any(|candidate| !candidate.is_own);
        if candidates.is_empty() && !options.selection.has_service {
            candidates = options.selection.candidates(&test.reference.journal.connections, |_| false);
        }
        let (shard, shards) = options.shard;
        candidates
            .retain(|candidate| candidate.shard(test.id.as_deref().unwrap_or_default(), shards) == shard);
        queue.extend(candidates.into_iter().enumerate().map(|(rank, candidate)| Planned {
            test: index,
            equivalence: is_shared.then(|| candidate.equivalence()),
            is_own: candidate.is_own,
            runs: candidate.runs,
            plan: Plan(vec![candidate.step]),
            rank,
        }));
    }
    if has_candidates || tests.is_empty() {
        return Ok(queue);
    }
    let fallback = tests.iter().find_map(|test| test.enlarged_ending.as_ref());
    let fallback =
        fallback.map(|ending| format!("; no failover is possible, because with three replicas {ending}"));
    let own = tests.iter().find_map(|test| test.own_clients.descriptions.first());
    let own = own.map(|client| format!("; {client}, was taken for the test's own"));
    Err(Error::new(format!(
        "no selected fault applies to the application's requests; check --faults and --ignore-client, and \
         that a --service connects to KLAMM_BOOTSTRAP_SERVERS{}{}",
        fallback.unwrap_or_default(),
        own.unwrap_or_default()
    )))
}

/// Takes the plans to try next: one for each test in which no fault has fired, or else all.
fn next_batch(queue: &mut Vec<Planned>, tests: &[Test]) -> Vec<Planned> {
    let mut served = BTreeSet::new();
    let is_first = |planned: &mut Planned| {
        tests.len() > 1 && !tests[planned.test].is_reached() && served.insert(planned.test)
    };
    let first: Vec<_> = queue.extract_if(.., is_first).collect();
    if first.is_empty() { std::mem::take(queue) } else { first }
}

/// Tries the plans in parallel, and adds their results to their tests. Skips those that were
/// `harmless` in another test.
fn try_all(
    executor: &Executor<'_>,
    tests: &mut [Test],
    knowledge: &[Mutex<Knowledge>],
    harmless: &Mutex<BTreeSet<Equivalence>>,
    queue: Vec<Planned>,
) -> Result<(), Error> {
    let harmless = || harmless.lock().unwrap_or_else(PoisonError::into_inner);
    let trials = executor.map(&queue, |Planned { test, plan, is_own, runs, equivalence, .. }, worker| {
        let (test, knowledge) = (&tests[*test], &knowledge[*test]);
        if test.is_reached() && equivalence.as_ref().is_some_and(|key| harmless().contains(key)) {
            executor.runner.report(Event::Dropped);
            return Ok(None);
        }
        let trial = Judge { executor, test, knowledge, worker }.try_plan(plan, *is_own, *runs)?;
        // A fault that left a finding is not harmless: a test with other assertions may notice it.
        if trial.verdict == Verdict::Passed
            && class::new_findings(&trial.run, &test.reference).next().is_none()
        {
            harmless().extend(equivalence.clone());
        }
        executor.runner.report(Event::Tried(test, &trial));
        Ok(Some(trial))
    })?;
    for (Planned { test, plan, .. }, trial) in queue.into_iter().zip(trials) {
        let test = &mut tests[test];
        match trial {
            None => test.skipped.push(plan),
            Some(None) => test.equivalent += 1,
            // Plans for different partitions can end as the same plan.
            Some(Some(trial))
                if test
                    .trials
                    .iter()
                    .any(|known| known.plan == trial.plan && known.verdict == trial.verdict) => {}
            Some(Some(trial)) => test.trials.push(trial),
        }
    }
    Ok(())
}

/// Returns the plans that add one step to a passing trial from `first_new` on. The step's point
/// occurred after the trial's faults, so it can be part of the recovery.
fn extensions(options: &Options, test: &Test, first_new: usize) -> Vec<Plan> {
    let is_like =
        |step: &Step, other: &Step| step.action == other.action && step.point.resembles(&other.point);
    // A step that fails alone would fail in every combination, and the test's clients get no more.
    let is_settled =
        |trial: &&Trial| trial.planned.0.len() == 1 && (trial.diagnosis().is_some() || trial.is_own);
    let settled: Vec<_> = test.trials.iter().filter(is_settled).flat_map(|trial| &trial.planned.0).collect();
    let mut ranked: Vec<(usize, Plan)> = Vec::new();
    for trial in
        test.trials[first_new..].iter().filter(|trial| trial.verdict == Verdict::Passed && !trial.is_own)
    {
        let mut steps = options.selection.steps(trial.run.journal.since_fault());
        steps.retain(|step| !settled.iter().any(|settled| is_like(settled, step)));
        for (rank, step) in steps.into_iter().enumerate() {
            let plan = Plan(trial.plan.0.iter().cloned().chain([step]).collect());
            let is_equivalent = |(_, known): &(usize, Plan)| {
                known.0.iter().zip(&plan.0).all(|(known, step)| is_like(known, step))
            };
            if options.selection.is_exhaustive || !ranked.iter().any(is_equivalent) {
                ranked.push((rank, plan));
            }
        }
    }
    ranked.sort_by_key(|(rank, _)| *rank);
    ranked.into_iter().map(|(_, plan)| plan).collect()
}
