//! Explores a service without a test under a backlog and under a steady flow.
//!
//! Each traffic first runs without faults. That control shows whether its output can be compared,
//! and `points.rs` chooses the faults from its timeline.

mod points;
#[cfg(test)]
mod tests;

use klamm_server::plan::{Action, Api, Plan, Sighting, Stage, Step, Traffic};
use klamm_sorted::{SortedMap, SortedSet};

use self::points::Choice;
use crate::discovery::{Test, Untried};
use crate::executor::{Executor, Halt, Setup};
use crate::run::Run;
use crate::runner::Error;
use crate::selection::Selection;
use crate::service::{Expectation, Rhythm, Timeline};
use crate::side_effect::SideEffect;
use crate::verdict::Verdict;

/// The number of records for each partition with which one can be overtaken and followed.
const BACKLOG_PER_PARTITION: usize = 3;

/// The result of [`plan`].
#[derive(Debug, Default)]
pub(crate) struct Planned {
    pub(crate) plans: Vec<Plan>,
    /// Sentences about the traffic that was left out.
    pub(crate) omissions: SortedSet<String>,
    /// The traffics whose control was cancelled.
    pub(crate) cancelled: Vec<Traffic>,
    /// The side effects that each traffic has without faults.
    pub(crate) usual_effects: SortedMap<Traffic, Vec<SideEffect>>,
}

/// The traffics that have had a second control, each with the reason why that failed, if it did.
pub(crate) type SecondControls = SortedMap<Traffic, Option<String>>;

struct Planner<'a> {
    selection: &'a Selection,
    expectation: &'a Expectation,
    /// The stages, and whether each commits.
    stages: SortedMap<Stage, bool>,
    /// The stages that have committed clearly ahead of their output.
    exposed: SortedSet<Stage>,
    /// The timed backlogs that are left to try for each stage, unless it is exposed.
    timed_backlogs: SortedMap<Stage, std::vec::IntoIter<Traffic>>,
    /// The stages that finish records out of order, and commit on a timer.
    concurrent: SortedSet<Stage>,
    planned: Planned,
}

/// Runs the controls, and returns the plans for this shard.
pub(crate) fn plan(executor: &Executor<'_>, test: &Test) -> Result<Planned, Error> {
    let selection = &executor.options.selection;
    let is_selected = points::ACTIONS.into_iter().any(|action| selection.actions.contains(action));
    let Some(expectation) = test.expectation.as_ref().filter(|_| is_selected) else {
        return Ok(Planned::default());
    };
    let mut planner = Planner {
        selection,
        expectation,
        stages: stages(selection, &test.reference.journal.sightings),
        exposed: SortedSet::new(),
        timed_backlogs: SortedMap::new(),
        concurrent: SortedSet::new(),
        planned: Planned::default(),
    };
    // The points depend on a control's timing, so one shard gets all of them.
    let (shard, shards) = executor.options.shard;
    let mut traffics: Vec<_> =
        planner.traffics().into_iter().skip(shard.into()).step_by(shards.max(1).into()).collect();
    while !traffics.is_empty() {
        let controls = executor.map(&traffics, |traffic, worker| control(executor, test, traffic, worker))?;
        for (traffic, control) in traffics.iter().zip(controls) {
            if control.is_none() {
                planner.planned.cancelled.push(traffic.clone());
            }
            match control.unwrap_or_else(|| Err(executor.cancellation().to_owned())) {
                Ok(run) => planner.add(traffic, &run),
                Err(reason) => {
                    planner.omit(format!("Left out: faults under {}, because {reason}.", traffic.describe()))
                }
            }
        }
        planner.timed_backlogs.retain(|stage, _| !planner.exposed.contains(stage));
        traffics = planner.timed_backlogs.values_mut().filter_map(Iterator::next).collect();
    }
    if !planner.concurrent.is_empty() {
        let subject = "The service finishes records out of order, and commits on a timer. Keeping its workers busy at each commit";
        planner.require(Rhythm::DENSE_RECORDS, subject);
    }
    Ok(planner.planned)
}

/// Runs a traffic without faults. The inner error is a clause that states why its output cannot be
/// compared.
pub(crate) fn control(
    executor: &Executor<'_>,
    test: &Test,
    traffic: &Traffic,
    worker: usize,
) -> Result<Result<Run, String>, Halt> {
    let run = executor.run(Setup { traffic: Some(traffic), ..test.setup(worker) }, &Plan::default())?;
    Ok(match (&run.inapplicable, run.class) {
        (Some(reason), _) => Err(reason.clone()),
        (None, Some(_)) => Err(format!(
            "that traffic changes the result even without faults: {}",
            run.ending.trim_end_matches('.')
        )),
        (None, None) => Ok(run),
    })
}

/// Returns whether a run has a side effect because of its traffic alone. `--require-same` does not
/// apply then, because a failed control would end the search for losses under that traffic.
pub(crate) fn is_usual_effect(effect: &SideEffect, plan: &Plan, setup: Setup<'_>) -> bool {
    let Some(traffic) = plan.traffic() else { return setup.traffic.is_some() };
    let usual_effects = setup.test.and_then(|test| test.usual_effects.get(traffic));
    usual_effects.into_iter().flatten().any(|usual| usual.key() == effect.key())
}

/// Reports a side effect of a traffic itself as such, and removes it from the trials under it.
pub(crate) fn attribute_usual_effects(test: &mut Test) {
    let mut reported = SortedSet::new();
    for (traffic, effects) in &test.usual_effects {
        for usual in effects {
            for trial in test.trials.iter_mut().filter(|trial| trial.plan.traffic() == Some(traffic)) {
                trial.side_effects.retain(|effect| effect.key() != usual.key());
            }
            if reported.insert(usual.key()) {
                test.omitted_traffic.insert(format!(
                    "Left out: whether faults cause {} under {}, because that traffic does so even without faults: {}.",
                    usual.kind.noun(),
                    traffic.describe(),
                    usual.clause.trim_end_matches('.')
                ));
            }
        }
    }
}

/// Counts the trials under a traffic as not tried, unless they have a conclusive result. A failure
/// needs a second control, because the first may have had the usual output by coincidence.
pub(crate) fn withdraw_unproven(
    executor: &Executor<'_>,
    test: &mut Test,
    problems: &mut SecondControls,
) -> Result<(), Error> {
    let failed = test.trials.iter().filter(|trial| trial.verdict.is_failed());
    let traffics: SortedSet<Traffic> = failed.filter_map(|trial| trial.plan.traffic().cloned()).collect();
    let traffics = Vec::from_iter(traffics.into_iter().filter(|traffic| !problems.contains_key(traffic)));
    let results =
        executor.map(&traffics, |traffic, worker| Ok(control(executor, test, traffic, worker)?.err()))?;
    problems.extend(traffics.into_iter().zip(results.into_iter().map(Option::flatten)));
    for trial in std::mem::take(&mut test.trials) {
        let ending = trial.run.ending.trim_end_matches('.');
        let reason = match trial.plan.traffic() {
            None => None,
            Some(_) if trial.verdict == Verdict::NeverFired => Some(trial.run.unfired_reason(&trial.plan)),
            Some(_) if !trial.run.evidence.has_fired => {
                Some(format!("its traffic changed the result before it fired: {ending}"))
            }
            Some(_) if trial.verdict.is_undecided() => {
                Some(format!("no further run confirmed that {ending}"))
            }
            Some(_) if trial.run.result.service.as_ref().is_some_and(|state| state.is_overdue) => {
                Some("--timeout ended its run".to_owned())
            }
            Some(traffic) => problems.get(traffic).cloned().flatten(),
        };
        match reason {
            Some(reason) => test.untried.push(Untried { plan: trial.plan, reason }),
            None => test.trials.push(trial),
        }
    }
    Ok(())
}

/// Returns the stages whose records klamm can time, and whether each commits.
fn stages(selection: &Selection, sightings: &[Sighting]) -> SortedMap<Stage, bool> {
    let writes = sightings.iter().filter(|sighting| sighting.point.api == Api::Produce);
    let fed: SortedSet<_> =
        writes.map(|sighting| &sighting.point.topic.text).chain(&selection.inputs).collect();
    let mut stages = SortedMap::new();
    for Sighting { point, .. } in selection.included(sightings, sightings) {
        let is_commit = matches!(point.api, Api::OffsetCommit | Api::TxnOffsetCommit);
        if (is_commit || point.api == Api::Fetch) && fed.contains(&point.topic.text) {
            *stages.entry(Stage::of(point)).or_default() |= is_commit;
        }
    }
    stages
}

impl Planner<'_> {
    fn omit(&mut self, sentence: String) {
        self.planned.omissions.insert(sentence);
    }

    /// Notes that `subject` was left out, if there are fewer records than it needs.
    fn require(&mut self, needed: usize, subject: &str) {
        let given = self.expectation.record_count();
        if given < needed {
            self.omit(format!("{subject} needs {needed} records, but --records has {given}."));
        }
    }

    /// Returns the traffics for which there are enough records.
    fn traffics(&mut self) -> Vec<Traffic> {
        if self.stages.is_empty() {
            return Vec::new();
        }
        let partitions = &self.expectation.states[1].partitions;
        let inputs = Vec::from_iter(partitions.iter().filter(|partition| partition.is_input));
        if inputs.iter().all(|partition| usize::try_from(partition.end).unwrap_or(0) < BACKLOG_PER_PARTITION)
        {
            self.require(inputs.len() * BACKLOG_PER_PARTITION, "A backlog in each partition");
        }
        let mut traffics = vec![Traffic::Backlog];
        for (stage, _) in self.stages.clone().into_iter().filter(|(_, commits)| *commits) {
            if self.expectation.record_count() < Rhythm::MIN_RECORDS {
                self.require(Rhythm::RECORDS, "A steady flow");
            } else {
                self.require(Rhythm::RECORDS, "A steady flow that lasts for three commits");
                traffics.push(Traffic::Steady(stage));
            }
        }
        traffics
    }

    /// Adds the plans and the further traffics that follow from a control.
    fn add(&mut self, traffic: &Traffic, control: &Run) {
        self.planned.usual_effects.insert(traffic.clone(), control.side_effects.clone());
        let Some(state) = &control.result.service else { return };
        let sightings = &control.journal.sightings;
        let included = self.selection.included(sightings, sightings);
        for stage in self.stages.keys() {
            if matches!(traffic, Traffic::Steady(target) if target != stage) {
                continue;
            }
            let timeline = Timeline::new(sightings, state, stage, self.expectation);
            for Choice { action, sighting } in
                points::choose(&timeline, traffic, self.selection.is_exhaustive)
            {
                let mut point = sighting.point.clone();
                point.traffic = Some(traffic.clone());
                let plan = Plan(vec![Step { action, point }]);
                let is_wanted = self.selection.actions.contains(action) && included.contains(&sighting);
                if is_wanted && !self.planned.plans.contains(&plan) {
                    self.planned.plans.push(plan);
                }
            }
            if timeline.has_clear_lead() {
                self.exposed.insert(stage.clone());
            } else if *traffic == Traffic::Backlog && self.selection.actions.contains(Action::CrashAfter) {
                let is_concurrent = timeline.has_commit_timer()
                    && self.expectation.output.has_overtaken_record(&state.output, &state.inputs);
                self.concurrent.extend(is_concurrent.then(|| stage.clone()));
                let backlogs = points::timed_backlogs(&timeline, state.traffic_start_ms, is_concurrent);
                self.timed_backlogs.insert(stage.clone(), backlogs.into_iter());
            }
        }
    }
}
