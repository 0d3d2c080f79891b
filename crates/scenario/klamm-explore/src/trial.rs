//! Tries one plan in one test: executes the runs that the verdict needs, and shrinks a failure.

use std::sync::{Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use klamm_server::plan::{Action, Api, Plan, Step};
use klamm_sorted::SortedSet;
use klamm_wire::ErrorCode;

use crate::class::Class;
use crate::discovery::Test;
use crate::evidence::names_error;
use crate::executor::{Executor, Halt, Setup};
use crate::run::Run;
use crate::runner::Event;
use crate::side_effect::{self, SideEffect};
use crate::verdict::{Conclusion, Decision, Declarations, Facts, Rerun, Verdict, decide};
use crate::{baseline, plans, text};

/// The number of runs that must pass if the clients recover in a different order in some of them.
const RUNS_FOR_RACE: usize = 10;

/// A plan and its result.
#[derive(Debug)]
pub struct Trial {
    /// The plan, with the order of only those names that can differ between runs.
    pub plan: Plan,
    pub verdict: Verdict,
    /// What went wrong, unless every run passed.
    pub class: Option<Class>,
    /// The run that shows the verdict best.
    pub run: Run,
    /// The side effects in all runs, from the most serious.
    pub side_effects: Vec<SideEffect>,
    /// The number of runs in which the faults fired.
    pub fired_runs: usize,
    /// The number of those that failed.
    pub failed_runs: usize,
    /// A clause that states why a run of a scenario did not reach its end.
    pub unfinished: Option<String>,
    /// The number of runs without faults that passed to rule out a flaky test.
    pub(crate) controls: usize,
    /// The length of the pause that replaced the fault in a control run.
    pub(crate) pause: Duration,
    /// The plan as it was chosen from the run without faults.
    pub(crate) planned: Plan,
    /// Whether the plan was ranked last, because its client looks like the test's.
    pub(crate) is_own: bool,
}

/// What the trials of one test have established so far.
#[derive(Debug, Default)]
pub(crate) struct Knowledge {
    passed_controls: usize,
    pub(crate) failed_control: Option<Run>,
    confirmed: Vec<Confirmed>,
}

/// A failure that has repeated.
#[derive(Debug)]
struct Confirmed {
    /// The steps, without partitions and positions.
    steps: Vec<Step>,
    class: Class,
}

/// Tries plans in one test on one worker.
pub(crate) struct Experiment<'a> {
    pub(crate) executor: &'a Executor<'a>,
    pub(crate) test: &'a Test,
    pub(crate) knowledge: &'a Mutex<Knowledge>,
    pub(crate) worker: usize,
}

/// A trial that has no verdict yet.
struct Progress {
    /// The plan with which the trial started.
    planned: Plan,
    /// The plan with its corrections.
    plan: Plan,
    /// The runs whose evidence is in `facts`.
    runs: Vec<Run>,
    facts: Facts,
    pause: Duration,
}

impl Progress {
    fn add(&mut self, run: Run) {
        self.facts.runs.push(run.evidence.clone());
        self.runs.push(run);
    }

    fn fired_runs(&self) -> usize {
        self.runs.iter().filter(|run| run.evidence.has_fired).count()
    }

    fn failed_runs(&self) -> usize {
        let classes = || self.runs.iter().filter(|run| run.evidence.has_fired).filter_map(|run| run.class);
        // Most scenarios cause duplicates, which say nothing about how often records are lost.
        let counts_only_severe = self.plan.scenario().is_some() && classes().any(Class::is_severe);
        classes().filter(|class| class.is_severe() || !counts_only_severe).count()
    }
}

impl Experiment<'_> {
    /// Runs the test with a plan until it has a verdict. It must pass `required_passes` times, or
    /// more often if those runs show a race.
    pub(crate) fn try_plan(
        &self,
        planned: &Plan,
        is_own: bool,
        required_passes: usize,
    ) -> Result<Trial, Halt> {
        let mut trial = self.reach_verdict(planned, required_passes)?;
        // The last step is needed, because the plan passed without it.
        let mut steps = planned.clone();
        for index in (0..planned.0.len() - 1).rev() {
            if trial.verdict.exit_code() == 0 {
                break;
            }
            let mut fewer = steps.clone();
            fewer.0.remove(index);
            match self.reach_verdict(&fewer, 1) {
                Ok(smaller) if can_replace(&smaller, &trial) => (steps, trial) = (fewer, smaller),
                Ok(_) | Err(Halt::Cancelled) => {}
                Err(error) => return Err(error),
            }
        }
        Ok(Trial { planned: planned.clone(), is_own, ..trial })
    }

    fn reach_verdict(&self, planned: &Plan, required_passes: usize) -> Result<Trial, Halt> {
        let only_inserts = planned.0.last().is_some_and(|step| step.action.inserts());
        let required_runs = planned.scenario().map_or(1, |_| self.executor.options.scenario_runs);
        let mut progress = Progress {
            planned: planned.clone(),
            plan: planned.clone(),
            runs: Vec::new(),
            facts: Facts { required_passes, required_runs, only_inserts, ..Facts::default() },
            pause: Duration::ZERO,
        };
        loop {
            self.recall(planned, &mut progress.facts);
            match decide(&progress.facts, &self.declarations(&progress)) {
                Decision::Done(conclusion) => return Ok(self.conclude(planned, progress, conclusion)),
                Decision::Wait(_) => unreachable!("no run is in progress"),
                Decision::Rerun(rerun) => match self.rerun(rerun, &mut progress) {
                    Err(Halt::Cancelled) if !progress.runs.is_empty() => progress.facts.is_cancelled = true,
                    result => result?,
                },
            }
        }
    }

    fn knowledge(&self) -> MutexGuard<'_, Knowledge> {
        self.knowledge.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Adds what the test's other trials have established.
    fn recall(&self, planned: &Plan, facts: &mut Facts) {
        let (knowledge, steps) = (self.knowledge(), step_classes(planned));
        facts.passes_without_faults = knowledge.passed_controls;
        facts.fails_without_faults = knowledge.failed_control.is_some();
        let same_fault = knowledge.confirmed.iter().filter(|confirmed| confirmed.steps == steps);
        facts.confirmed_classes = same_fault.map(|confirmed| confirmed.class).collect();
    }

    fn declarations(&self, progress: &Progress) -> Declarations {
        let options = self.executor.options;
        let mut declarations = Declarations::of(options);
        if let Some(run) = progress.runs.last() {
            let plan = plans::without_stable_orders(&progress.plan, run, self.test);
            declarations.baseline = options.baseline.classes(&baseline::key(self.test, &plan));
        }
        declarations
    }

    fn conclude(&self, planned: &Plan, mut progress: Progress, conclusion: Conclusion) -> Trial {
        let Conclusion { verdict, class, run } = conclusion;
        let (fired_runs, failed_runs) = (progress.fired_runs(), progress.failed_runs());
        let is_repeated = verdict == Verdict::Failed && failed_runs > 1;
        if let Some(class) = class.filter(|_| is_repeated) {
            self.knowledge().confirmed.push(Confirmed { steps: step_classes(planned), class });
        }
        let side_effects = side_effect::of_runs(&progress.runs);
        let unfinished = progress.runs.iter().find_map(|run| run.scenario()?.unfinished.clone());
        let run = progress.runs.swap_remove(run);
        Trial {
            plan: plans::without_stable_orders(&progress.plan, &run, self.test),
            verdict,
            class,
            run,
            side_effects,
            fired_runs,
            failed_runs,
            unfinished,
            controls: if is_repeated { progress.facts.passes_without_faults } else { 0 },
            pause: progress.pause,
            planned: planned.clone(),
            is_own: false,
        }
    }

    /// Executes the run that the verdict needs, and adds its facts.
    fn rerun(&self, rerun: Rerun, progress: &mut Progress) -> Result<(), Halt> {
        let setup = self.test.setup(self.worker);
        match rerun {
            Rerun::WithFault => self.run_with_fault(setup, progress),
            Rerun::WithFaultAlone => {
                self.run_with_fault(Setup { is_alone: true, limit: setup.limit * 2, ..setup }, progress)
            }
            Rerun::WithoutFaults => {
                let run = self.executor.run(setup, &Plan::default())?;
                match run.class {
                    None => self.knowledge().passed_controls += 1,
                    Some(_) => self.knowledge().failed_control = Some(run),
                }
                Ok(())
            }
            Rerun::WithPause(length) => {
                let millis = u32::try_from(length.as_millis()).unwrap_or(u32::MAX);
                let run = self.run_control(Action::Delay { millis }, progress)?;
                progress.facts.fails_with_pause = Some(run.evidence.has_failed);
                progress.pause = length;
                Ok(())
            }
            Rerun::WithOtherError => {
                progress.facts.reports_broker_error = Some(self.reports_other_error(progress)?);
                Ok(())
            }
        }
    }

    fn run_with_fault(&self, setup: Setup<'_>, progress: &mut Progress) -> Result<(), Halt> {
        let (fired, failed) = (progress.fired_runs(), progress.failed_runs());
        if failed > 0 {
            let label = text::label(self.test, &progress.plan);
            let activity = format!("repeating {label}, which failed in {failed} of {fired} runs");
            self.executor.runner.report(Event::Confirming(self.test, &progress.planned, &activity));
        }
        let mut plan = progress.plan.clone();
        let run = self.run_until_hit(setup, &mut plan, progress);
        progress.plan = plan;
        let run = run?;
        let is_race = progress.runs.last().is_some_and(|previous| recovery(previous) != recovery(&run));
        if is_race && progress.plan.scenario().is_none() {
            progress.facts.required_passes = RUNS_FOR_RACE;
        }
        progress.add(run);
        Ok(())
    }

    /// Runs a plan. If that shows that the plan misses its request, corrects it and runs it again.
    /// A loss in such a run still counts.
    fn run_until_hit(&self, setup: Setup<'_>, plan: &mut Plan, progress: &mut Progress) -> Result<Run, Halt> {
        loop {
            let run = self.executor.run(setup, plan)?;
            if !plans::correct(plan, &run, &self.test.reference) {
                return Ok(run);
            }
            if run.class.is_some_and(Class::is_severe) {
                progress.add(run);
            }
        }
    }

    /// Runs the plan with another action instead of its last one. A recorded loss still counts.
    fn run_control(&self, action: Action, progress: &mut Progress) -> Result<Run, Halt> {
        let mut plan = progress.plan.clone();
        if let Some(last) = plan.0.last_mut() {
            last.action = action;
            if let (Api::Start, Some(first)) = (last.point.api, self.test.reference.journal.sightings.first())
            {
                last.point = first.point.clone();
            }
        }
        loop {
            let run = self.executor.run(self.test.setup(self.worker), &plan)?;
            if run.evidence.has_lost_record {
                progress.add(run.clone());
            }
            if !plans::correct(&mut plan, &run, &self.test.reference) {
                return Ok(run);
            }
        }
    }

    /// Returns whether the test's failure names another error if the broker returns that one. An
    /// assertion that merely mentions an error's name cannot do that.
    fn reports_other_error(&self, progress: &mut Progress) -> Result<bool, Halt> {
        let is_at_produce = progress.plan.0.last().is_some_and(|step| step.point.api == Api::Produce);
        let is_always_named = progress.runs.iter().any(|run| names_error(run, ErrorCode::InvalidTimestamp));
        if !is_at_produce || is_always_named {
            return Ok(false);
        }
        let control = self.run_control(Action::OtherError, progress)?;
        Ok(names_error(&control, ErrorCode::InvalidTimestamp))
    }
}

/// Returns whether a trial with fewer steps shows at least the same failure.
fn can_replace(smaller: &Trial, trial: &Trial) -> bool {
    let is_as_serious = smaller.class.is_some() && smaller.class <= trial.class;
    is_as_serious && (smaller.verdict <= trial.verdict || smaller.verdict == Verdict::Accepted)
}

fn step_classes(plan: &Plan) -> Vec<Step> {
    plan.0.iter().map(Step::class).collect()
}

/// A kind of request that is the same in every run, even if its names are generated.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
struct RequestKind {
    api: Api,
    name_orders: [Option<u32>; 3],
}

/// Returns the kinds of requests that followed the last fault, in the order of their first use.
fn recovery(run: &Run) -> Vec<RequestKind> {
    let (mut kinds, mut known) = (Vec::new(), SortedSet::new());
    for sighting in run.journal.since_fault() {
        let point = &sighting.point;
        let kind = RequestKind { api: point.api, name_orders: point.names().map(|name| name.order) };
        if known.insert(kind) {
            kinds.push(kind);
        }
    }
    kinds
}
