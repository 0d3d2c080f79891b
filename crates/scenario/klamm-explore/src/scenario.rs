//! Tries scenarios as faults of a service without a test.
//!
//! A scenario has its own cluster and its own choice of records. So it gets two runs without faults
//! of its own, which feed its records without playing its steps. Scenarios share those runs if
//! their clusters and their records are equal.

use std::sync::{Arc, Mutex, PoisonError};

use klamm_server::plan::{Plan, ScenarioId, Step};
use klamm_sorted::{SortedMap, SortedSet};

use crate::class::Class;
use crate::discovery::{Test, Untried};
use crate::executor::{Executor, Halt, Setup};
use crate::run::Run;
use crate::runner::{Ending, Error, Event};
use crate::service::{Expectation, Input, ServiceState};
use crate::trial::{Experiment, Trial};

/// One variant of a scenario, adapted to a service.
#[derive(Debug, Clone)]
pub struct Scenario {
    pub id: ScenarioId,
    /// A number that it shares with the scenarios that have the same cluster and records.
    pub setup: usize,
    /// What the runner needs to build its cluster and to play it.
    pub definition: String,
    /// The number of records that a run can write to the service's inputs.
    pub records: usize,
    /// The indexes of the tombstones and undecodable records among those.
    pub special_records: Vec<usize>,
}

/// The scenarios that the user has selected.
#[derive(Debug, Default)]
pub struct Scenarios {
    pub fitting: Vec<Scenario>,
    /// Those that the user has named, but that cannot test the service.
    pub unfit: Vec<Untried>,
    /// Sentences about those that do not fit, and that the user has not named.
    pub omissions: Vec<String>,
    /// Sentences about how they were adapted.
    pub notes: Vec<String>,
}

/// A scenario, and the indexes of the records that its runs without faults are fed.
#[derive(Debug, Clone)]
pub(crate) struct Feed {
    pub(crate) scenario: Scenario,
    pub(crate) records: Vec<usize>,
}

/// What the scenarios add to the summary.
#[derive(Debug, Default)]
pub(crate) struct Remarks {
    pub(crate) gaps: Vec<String>,
    pub(crate) omissions: Vec<String>,
    pub(crate) notes: Vec<String>,
}

/// A clause that states why a scenario has no runs to compare with.
type Unusable = String;

/// What two runs without faults have shown.
#[derive(Debug, Clone)]
struct Reference {
    run: Run,
    expectation: Expectation,
}

/// The result of those runs. A worker locks it while it executes them.
type SharedReference = Arc<Mutex<Option<Result<Reference, Unusable>>>>;

/// The runs without faults so far, by [`Scenario::setup`] and [`Feed::records`].
#[derive(Debug, Default)]
pub(crate) struct References(Mutex<SortedMap<(usize, Vec<usize>), SharedReference>>);

impl References {
    fn of(&self, feed: &Feed) -> SharedReference {
        let mut all = self.0.lock().unwrap_or_else(PoisonError::into_inner);
        all.entry((feed.scenario.setup, feed.records.clone())).or_default().clone()
    }
}

impl Scenario {
    fn plan(&self) -> Plan {
        Plan(vec![Step::of_scenario(self.id.clone())])
    }
}

/// Returns the scenarios for a service that has run without faults.
pub(crate) fn select(executor: &Executor<'_>, service: &Test) -> Result<Scenarios, Error> {
    service.expectation.as_ref().map_or_else(|| Ok(Scenarios::default()), |it| executor.runner.scenarios(it))
}

/// Tries the scenarios of this shard, and adds their results to the service's.
pub(crate) fn try_all(
    executor: &Executor<'_>,
    service: &mut Test,
    scenarios: Scenarios,
) -> Result<(), Error> {
    let Scenarios { fitting, mut unfit, omissions, notes } = scenarios;
    let (shard, shards) = executor.options.shard;
    let own = Vec::from_iter(fitting.into_iter().skip(shard.into()).step_by(shards.max(1).into()));
    service.scenarios = Remarks { gaps: Vec::new(), omissions, notes };
    executor.runner.report(Event::Planned(own.len()));
    let results = executor.map(&own, |scenario, worker| try_one(executor, service, scenario, worker))?;
    for (scenario, result) in own.iter().zip(results) {
        match result {
            None => service.skipped.push(scenario.plan()),
            Some(Err(reason)) => unfit.push(Untried { plan: scenario.plan(), reason }),
            Some(Ok((trial, test))) => add_trial(service, trial, &test),
        }
    }
    for Untried { plan, reason } in &unfit {
        service.scenarios.gaps.push(format!("{plan} has no verdict, because {reason}."));
    }
    service.untried.append(&mut unfit);
    Ok(())
}

fn add_trial(service: &mut Test, trial: Trial, test: &Test) {
    let gaps_of = |test: &Test| test.expectation.iter().flat_map(|it| it.output.gaps.clone()).collect();
    let (known, own): (SortedSet<String>, SortedSet<String>) = (gaps_of(service), gaps_of(test));
    let (remarks, plan) = (&mut service.scenarios, &trial.plan);
    remarks.gaps.extend(own.difference(&known).map(|gap| format!("In {plan}: {gap}")));
    if let Some(reason) = trial.unfinished.as_ref().filter(|_| trial.verdict.exit_code() == 0) {
        remarks.gaps.push(format!("{plan} is incomplete, because {reason}."));
    }
    let notes = trial.run.scenario().into_iter().flat_map(|state| &state.notes);
    remarks.notes.extend(notes.map(|note| format!("In {plan}, {note}.")));
    service.trials.push(trial);
}

fn try_one(
    executor: &Executor<'_>,
    service: &Test,
    scenario: &Scenario,
    worker: usize,
) -> Result<Result<(Trial, Test), Unusable>, Halt> {
    let plan = scenario.plan();
    executor.runner.report(Event::Trying(service, &plan));
    let result = match prepare(executor, scenario, worker)? {
        Ok(test) => {
            let experiment = Experiment { executor, test: &test, knowledge: &Mutex::default(), worker };
            let trial = experiment.try_plan(&plan, false, 1)?;
            trial.run.inapplicable.clone().map_or(Ok((trial, test)), Err)
        }
        Err(reason) => Err(reason),
    };
    executor.runner.report(match &result {
        Ok((trial, _)) => Event::Tried(service, &plan, trial),
        Err(_) => Event::Dropped,
    });
    Ok(result)
}

/// Runs a scenario's records without faults.
///
/// A tombstone or an undecodable record can cost the service other records even then. The expected
/// output is therefore the one without them, if the service stops at them or writes less.
pub(crate) fn prepare(
    executor: &Executor<'_>,
    scenario: &Scenario,
    worker: usize,
) -> Result<Result<Test, Unusable>, Halt> {
    let mut records = Vec::from_iter(0..scenario.records);
    let with_all = learn(executor, Feed { scenario: scenario.clone(), records: records.clone() }, worker)?;
    records.retain(|index| !scenario.special_records.contains(index));
    if scenario.special_records.is_empty() || records.is_empty() {
        return Ok(with_all);
    }
    let ordinary = learn(executor, Feed { scenario: scenario.clone(), records }, worker)?;
    Ok(match (with_all, ordinary) {
        (Ok(with_all), Ok(ordinary)) if falls_short(&with_all, &ordinary) => Ok(ordinary),
        (Ok(test), _) | (Err(_), Ok(test)) => Ok(test),
        (Err(_), Err(reason)) => Err(reason),
    })
}

/// Returns whether the service does less in one scenario's runs without faults than in the other's.
fn falls_short(test: &Test, other: &Test) -> bool {
    let (Some(own), Some(other)) = (&test.expectation, &other.expectation) else { return false };
    let count = |state: &ServiceState, name: &String| state.output.get(name).map_or(0, |it| it.records.len());
    // A tombstone deletes a record of a compacted topic on purpose.
    let mut topics = other.states[1].output.iter().filter(|(_, topic)| !topic.is_compacted);
    (other.commits() && !own.commits())
        || topics.any(|(name, topic)| count(&own.states[1], name) < topic.records.len())
}

/// Returns the test for some of a scenario's records.
fn learn(executor: &Executor<'_>, feed: Feed, worker: usize) -> Result<Result<Test, Unusable>, Halt> {
    let shared = executor.references.of(&feed);
    let mut shared = shared.lock().unwrap_or_else(PoisonError::into_inner);
    let reference = match &*shared {
        Some(known) => known.clone(),
        None => shared.insert(run_twice(executor, &feed, worker)?).clone(),
    };
    Ok(reference.map(|Reference { run, expectation }| Test {
        reference: run,
        expectation: Some(expectation),
        as_configured: true,
        feed: Some(feed),
        ..Test::default()
    }))
}

/// Runs the service twice on a scenario's cluster, with some of its records and without its steps.
fn run_twice(
    executor: &Executor<'_>,
    feed: &Feed,
    worker: usize,
) -> Result<Result<Reference, Unusable>, Halt> {
    let setup = Setup { as_configured: true, feed: Some(feed), worker, ..Setup::first(executor.options) };
    let mut runs: Vec<Run> = Vec::new();
    for _ in 0..2 {
        let run = executor.run(setup, &Plan::default())?;
        if let Ending::Failed(problem) = &run.result.ending {
            return Ok(Err(problem.clone()));
        }
        runs.push(run);
    }
    let [Some(first), Some(second)] = [&runs[0].result.service, &runs[1].result.service] else {
        return Ok(Err(runs.into_iter().find_map(|run| run.inapplicable).unwrap_or_default()));
    };
    let expectation = Expectation::learn(first, second, executor.options);
    Ok(Ok(Reference { run: runs.swap_remove(1), expectation }))
}

/// Compares a failed run of a scenario with runs that are fed exactly the records that have reached
/// the service in it.
///
/// That is unnecessary if the input of a missing record is known. But a total, for example, depends
/// on every record.
pub(crate) fn reassess(
    executor: &Executor<'_>,
    setup: Setup<'_>,
    plan: &Plan,
    run: &mut Run,
) -> Result<(), Halt> {
    let (Some(feed), Some(state)) = (setup.feed, &mut run.result.service) else { return Ok(()) };
    let Some(delivered) = state.scenario.as_ref().map(|scenario| scenario.delivered.clone()) else {
        return Ok(());
    };
    let has_same_input = delivered.iter().copied().eq(0..feed.records.len());
    let has_difference = run.evidence.service.as_ref().is_some_and(|service| {
        service.has_missing_record || service.has_changed_record || service.has_duplicate
    });
    let has_repeated_input = delivered.windows(2).any(|pair| pair[0] == pair[1]);
    let is_explained = run.symptoms.missing_inputs.iter().any(Option::is_some)
        || (run.class == Some(Class::Duplicate) && !has_repeated_input);
    if has_same_input || !has_difference || is_explained {
        return Ok(());
    }
    let records = delivered.iter().map(|position| feed.records[*position]).collect();
    match learn(executor, Feed { scenario: feed.scenario.clone(), records }, setup.worker)? {
        Ok(test) => {
            let inputs: Vec<Input> =
                delivered.iter().map(|position| state.inputs[*position].clone()).collect();
            state.inputs = inputs;
            run.assess(plan, test.setup(setup.worker), executor.options);
        }
        Err(reason) => run.inapplicable = Some(reason),
    }
    Ok(())
}
