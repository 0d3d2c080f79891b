//! Runs a test once with the faults of a token.

use klamm_server::plan::Plan;

use crate::discovery::Test;
use crate::executor::{Executor, Halt, Setup};
use crate::explanation::Sentence;
use crate::options::Options;
use crate::run::Run;
use crate::runner::{Ending, Error, Event, Runner, TestCase};
use crate::scenario::{self, Scenarios};
use crate::verdict::{Declarations, decide_alone};
use crate::workspace::Workspace;
use crate::{discovery, explanation, traffic};

/// The result of a replay.
#[derive(Debug)]
pub struct Replay {
    pub run: Run,
    /// 0 if the run would pass an exploration without any further run, and 1 if not. It is 2
    /// instead of 0 if a service's output cannot be compared, or a scenario or a recording is
    /// incomplete.
    pub exit_code: u8,
    /// Sentences that lead from the faults to the run's ending.
    pub explanation: Vec<Sentence>,
}

/// Runs everything, or one test, with the faults of a token.
///
/// # Errors
///
/// Returns an error if the run is interrupted, or if the runner returns one.
pub fn replay(
    options: &Options,
    runner: &dyn Runner,
    workspace: &Workspace,
    id: Option<&str>,
    plan: &Plan,
) -> Result<Replay, Error> {
    let executor = Executor::new(options, runner, workspace);
    let result = if options.selection.is_service_alone() {
        replay_service(&executor, plan)
    } else {
        replay_test(&executor, id, plan).map(|run| conclude(run, options))
    };
    result.map_err(|halt| match halt {
        Halt::Cancelled => Error::new("the replay was interrupted"),
        Halt::Error(error) => error,
    })
}

fn conclude(mut run: Run, options: &Options) -> Replay {
    if run.class.is_none() {
        run.discard_files();
    }
    // The user has chosen this fault, so it does not matter whose client it hits.
    run.evidence.looks_like_own_client = false;
    let has_failed = decide_alone(&run.evidence, &Declarations::of(options)).verdict.exit_code() != 0;
    let mut explanation = explanation::of_run(&run, run.class, None);
    explanation.extend(run.suggestions.iter().map(ToString::to_string).map(Sentence::Statement));
    let gap = run.unchecked_guarantee(options).filter(|_| !has_failed);
    let exit_code = if gap.is_some() { 2 } else { has_failed.into() };
    explanation.extend(gap.map(Sentence::Statement));
    Replay { run, exit_code, explanation }
}

fn replay_service(executor: &Executor<'_>, plan: &Plan) -> Result<Replay, Halt> {
    let mut test = discovery::run_everything(executor)?;
    if plan.scenario().is_some() {
        test = prepare_scenario(executor, &test, plan)?;
    }
    let mut replay = conclude(executor.run(test.setup(0), plan)?, executor.options);
    if let Some(traffic) = plan.traffic().filter(|_| replay.exit_code == 1)
        && let Err(reason) = traffic::control(executor, &test, traffic, 0)?
    {
        replay.exit_code = 2;
        let statement = format!("A failure under {} proves nothing, because {reason}.", traffic.describe());
        replay.explanation.push(Sentence::Statement(statement));
    }
    let gaps = test.expectation.map(|expectation| expectation.output.gaps).unwrap_or_default();
    if replay.exit_code == 0 && (!gaps.is_empty() || replay.run.evidence.is_unfinished) {
        replay.exit_code = 2;
    }
    replay.explanation.extend(gaps.into_iter().map(Sentence::Statement));
    Ok(replay)
}

/// Finds the scenario of a token, and runs its records without faults.
fn prepare_scenario(executor: &Executor<'_>, service: &Test, plan: &Plan) -> Result<Test, Halt> {
    let Scenarios { fitting, unfit, .. } = scenario::select(executor, service)?;
    let reason = match fitting.iter().find(|scenario| Some(&scenario.id) == plan.scenario()) {
        Some(scenario) => match scenario::prepare(executor, scenario, 0)? {
            Ok(test) => return Ok(test),
            Err(reason) => reason,
        },
        None => match unfit.into_iter().find(|untried| untried.plan == *plan) {
            Some(untried) => untried.reason,
            None => "no --scenario has that id and variant, and fits the service".to_owned(),
        },
    };
    Err(Error::new(format!("cannot replay {plan}, because {reason}")).into())
}

/// Runs a test without faults too, but only if its result could depend on that.
fn replay_test(executor: &Executor<'_>, id: Option<&str>, plan: &Plan) -> Result<Run, Halt> {
    let setup = Setup { id, ..Setup::first(executor.options) };
    let mut run = executor.run_and_keep_files(setup, plan)?;
    let needs_reference = if run.result.ending == Ending::Passed {
        run.class.is_some() || run.result.tests.iter().any(|case| case.is_skipped && is_selected(case, id))
    } else {
        run.journal.is_enlarged
    };
    if !needs_reference {
        return Ok(run);
    }
    executor.runner.report(Event::Phase("comparing with a run without faults"));
    let test = discovery::run_without_faults(executor, setup)?;
    if test.enlarged_ending.is_some() {
        let phase = "the test does not pass on three brokers, so the cluster is left as it is configured";
        executor.runner.report(Event::Phase(phase));
        return executor.run(Setup { limit: setup.limit, ..test.setup(0) }, plan);
    }
    run.assess(plan, test.setup(0), executor.options);
    Ok(run)
}

/// Returns whether a test is part of the one with this id. Jest reports all others as skipped.
fn is_selected(case: &TestCase, id: Option<&str>) -> bool {
    id.is_none_or(|id| case.id == id || case.parents.iter().any(|parent| parent == id))
}
