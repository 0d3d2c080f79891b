//! Tries one plan in one test: confirms a failure, shrinks it, and determines whose it is.

use std::collections::BTreeSet;
use std::sync::{Mutex, PoisonError};
use std::time::Duration;

use klamm_points::{ANY_PARTITION, Action, Api, Name, Plan, Sighting, Step};

use crate::class::{self, Class, NORMAL_RECOVERY};
use crate::discovery::Test;
use crate::run::{Executor, Halt, Outcome, Run, Setup};
use crate::runner::Event;

/// The number of runs with the fault that decide about a failure that does not always repeat.
const MAX_RUNS: usize = 6;
/// The number of runs after which a single hang counts as flaky. Hangs usually need a race.
const MAX_RUNS_FOR_HANG: usize = 15;
/// The number of runs that must pass if the clients recover in a different order in some of them.
const RUNS_FOR_RACE: usize = 10;

/// The conclusion about a plan.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Verdict {
    Passed,
    /// The faults broke the test.
    Failed(Diagnosis),
    /// The test failed, but not again or not because of the faults.
    Flaky,
    /// The test failed, and the exploration ended before that could be confirmed.
    Unconfirmed,
    /// The test passed without reaching the plan's points.
    NeverFired,
}

/// What is known about a confirmed failure.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Diagnosis {
    pub class: Class,
    pub blame: Blame,
}

/// Whose failure it is.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub enum Blame {
    Application,
    /// The fault hit one of the test's own clients.
    OwnClient,
    /// The test passed, and then its cleanup waited for an admin client.
    AdminCleanup,
    /// The test also fails if the cluster only pauses for this time.
    ShortWait(Duration),
    /// The test gave up before a client could have recovered from a lasting fault.
    ShorterThanFault,
}

/// A plan and its result.
#[derive(Debug)]
pub struct Trial {
    /// The plan, with the order of only those names that can differ between runs.
    pub plan: Plan,
    pub verdict: Verdict,
    /// The last run that supports the verdict.
    pub run: Run,
    /// The number of runs with the faults that failed, and the number in which they fired.
    pub failed_of: (usize, usize),
    /// The number of runs without faults that passed to rule out a flaky test.
    pub controls: usize,
    /// The plan as it was chosen from the run without faults.
    pub(crate) planned: Plan,
    pub(crate) is_own: bool,
}

impl Trial {
    /// Returns the diagnosis if the faults broke the test.
    pub const fn diagnosis(&self) -> Option<Diagnosis> {
        match self.verdict {
            Verdict::Failed(diagnosis) => Some(diagnosis),
            _ => None,
        }
    }
}

/// What the trials of one test have established so far.
#[derive(Debug, Default)]
pub(crate) struct Knowledge {
    passed_controls: usize,
    pub(crate) failed_control: Option<Run>,
    /// The plans that failed repeatedly, without partitions and positions, and their diagnoses.
    confirmed: Vec<(Vec<Step>, Diagnosis)>,
}

/// Decides the verdicts for one test on one worker.
pub(crate) struct Judge<'a> {
    pub(crate) executor: &'a Executor<'a>,
    pub(crate) test: &'a Test,
    pub(crate) knowledge: &'a Mutex<Knowledge>,
    pub(crate) worker: usize,
}

impl Judge<'_> {
    /// Runs the test with a plan until it has passed `runs` times, or more often if those runs show
    /// a race. A failure gets as many runs as its verdict needs.
    pub(crate) fn try_plan(&self, planned: &Plan, is_own: bool, mut runs: usize) -> Result<Trial, Halt> {
        let (mut plan, setup) = (planned.clone(), self.test.setup(self.worker));
        let mut run = self.run(setup, &mut plan)?;
        let mut fired = usize::from(run.has_fired(&plan));
        while run.outcome == Outcome::Passed && (1..runs).contains(&fired) {
            match self.run(setup, &mut plan) {
                Ok(next) if next.has_fired(&plan) => {
                    if recovery(&next) != recovery(&run) {
                        runs = RUNS_FOR_RACE;
                    }
                    (run, fired) = (next, fired + 1);
                }
                Ok(_) | Err(Halt::Cancelled) => break,
                Err(error) => return Err(error),
            }
        }
        let verdict = match (run.outcome, fired > 0) {
            (Outcome::Passed, true) => Verdict::Passed,
            (Outcome::Passed, false) => Verdict::NeverFired,
            (_, true) => Verdict::Unconfirmed,
            (_, false) => Verdict::Flaky,
        };
        let failed_of = (usize::from(verdict == Verdict::Unconfirmed), fired);
        let mut trial =
            Trial { plan, verdict, run, failed_of, controls: 0, planned: planned.clone(), is_own };
        if verdict == Verdict::Unconfirmed
            && let Err(Halt::Error(error)) = self.confirm(&mut trial)
        {
            return Err(error.into());
        }
        omit_stable_orders(&mut trial.plan, &trial.run, self.test);
        Ok(trial)
    }

    fn knowledge(&self) -> std::sync::MutexGuard<'_, Knowledge> {
        self.knowledge.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Runs a plan. If that shows that the plan misses its request, corrects it and runs it again.
    fn run(&self, setup: Setup<'_>, plan: &mut Plan) -> Result<Run, Halt> {
        loop {
            let run = self.executor.run(setup, plan)?;
            // Each correction removes something from the plan, so the loop ends.
            if !pin_confused_names(plan, &run, &self.test.reference) && !use_any_partition(plan, &run) {
                return Ok(run);
            }
        }
    }

    fn confirm(&self, trial: &mut Trial) -> Result<(), Halt> {
        let reference = &self.test.reference;
        let diagnosis = self.diagnose(trial);
        let is_proven = match trial.run.result.class {
            Some(class) => class != Class::Stuck,
            None => trial.run.breaks_guarantee || class::has_lost_records(&trial.run, reference),
        };
        if is_proven || diagnosis.blame == Blame::AdminCleanup {
            // The recording or the output is proof, whether or not another run repeats it. A hang
            // in the test's cleanup fails nothing, so it is not worth another time limit.
            trial.verdict = Verdict::Failed(diagnosis);
            return self.shrink(trial, self.test.setup(self.worker));
        }
        let classes: Vec<_> = trial.planned.0.iter().map(Step::class).collect();
        let is_same = |(known, earlier): &&(Vec<Step>, Diagnosis)| {
            *known == classes && earlier.class == diagnosis.class
        };
        if let Some((_, earlier)) = self.knowledge().confirmed.iter().find(is_same) {
            trial.verdict = Verdict::Failed(*earlier);
            return Ok(());
        }
        let setup = self.test.setup(self.worker);
        let max_runs = if diagnosis.class == Class::Stuck { MAX_RUNS_FOR_HANG } else { MAX_RUNS };
        for repetition in 1..max_runs {
            self.executor.runner.report(Event::Confirming(self.test, trial));
            // A busy machine can look like a hang, so the run that could decide gets all of it.
            let is_alone =
                diagnosis.class == Class::Stuck && repetition == 1 && trial.run.result.class.is_none();
            let limit = if is_alone { setup.limit * 2 } else { setup.limit };
            let run = self.run(Setup { is_alone, limit, ..setup }, &mut trial.plan)?;
            trial.failed_of.1 += usize::from(run.has_fired(&trial.plan));
            if run.is_broken_by(&trial.plan) && !run.result.is_in_admin_cleanup {
                (trial.run, trial.failed_of.0) = (run, trial.failed_of.0 + 1);
            }
            if trial.failed_of == (2, 2) || (trial.failed_of.0 > 1 && repetition + 1 >= MAX_RUNS) {
                break;
            }
        }
        let (failed, runs) = trial.failed_of;
        let controls = if failed == runs { 1 } else { runs };
        if failed < 2 || !self.passes_without_faults(controls, setup)? {
            trial.verdict = Verdict::Flaky;
            return Ok(());
        }
        trial.controls = controls;
        let mut diagnosis = self.diagnose(trial);
        if diagnosis.blame == Blame::Application {
            diagnosis.blame = self.check_wait(trial, diagnosis.class, setup)?;
        }
        trial.verdict = Verdict::Failed(diagnosis);
        self.knowledge().confirmed.push((classes, diagnosis));
        self.shrink(trial, setup)
    }

    fn diagnose(&self, Trial { run, is_own, .. }: &Trial) -> Diagnosis {
        let class = Class::of(run, &self.test.reference);
        if run.result.is_in_admin_cleanup && class != Class::Lost && !run.breaks_guarantee {
            return Diagnosis { class, blame: Blame::AdminCleanup };
        }
        // A broker that crashes at one client's request also affects the others, so the findings
        // outrank the point. Duplicate input, however, causes the application's duplicates.
        let evidence =
            class::new_findings(run, &self.test.reference).filter(|finding| class.is_shown_by(finding));
        let (own, others): (Vec<_>, Vec<_>) =
            evidence.partition(|finding| self.test.own_clients.is_subject_of(finding, run));
        let is_own = match others.is_empty() {
            true => *is_own || !own.is_empty(),
            false => *is_own && class != Class::Lost,
        };
        Diagnosis { class, blame: if is_own { Blame::OwnClient } else { Blame::Application } }
    }

    /// Returns whether the test has passed this many further runs without faults, and failed none.
    fn passes_without_faults(&self, runs: usize, setup: Setup<'_>) -> Result<bool, Halt> {
        loop {
            match &*self.knowledge() {
                Knowledge { failed_control: Some(_), .. } => return Ok(false),
                Knowledge { passed_controls, .. } if *passed_controls >= runs => return Ok(true),
                Knowledge { .. } => {}
            }
            let run = self.executor.run(setup, &Plan::default())?;
            match run.outcome {
                Outcome::Passed => self.knowledge().passed_controls += 1,
                _ => self.knowledge().failed_control = Some(run),
            }
        }
    }

    /// Replaces the last fault with a pause as long as the test waited after it, up to a normal
    /// recovery. If the test fails then too, it gives no client the time to recover.
    fn check_wait(&self, trial: &Trial, class: Class, setup: Setup<'_>) -> Result<Blame, Halt> {
        let may_be_wait = |run: &Run| {
            run.outcome == Outcome::Failed && run.result.class.is_none() && !class::reports_error(run)
        };
        let mut plan = trial.plan.clone();
        let Some(last) = plan.0.last_mut() else { return Ok(Blame::Application) };
        if !matches!(class, Class::Stuck | Class::Error) || !may_be_wait(&trial.run) || last.action.inserts()
        {
            return Ok(Blame::Application);
        }
        if last.action.is_lasting() {
            let journal = &trial.run.journal;
            let length = journal.lengths.last().filter(|_| !journal.has_active_fault());
            let has_waited = length.is_some_and(|length| trial.run.since_fault >= *length + NORMAL_RECOVERY);
            return Ok(if has_waited { Blame::Application } else { Blame::ShorterThanFault });
        }
        let pause = trial.run.since_fault.min(NORMAL_RECOVERY);
        last.action = Action::Delay { millis: u32::try_from(pause.as_millis()).unwrap_or(u32::MAX) };
        let run = self.run(setup, &mut plan)?;
        Ok(if run.has_fired(&plan) && may_be_wait(&run) {
            Blame::ShortWait(pause)
        } else {
            Blame::Application
        })
    }

    /// Removes the steps that a failure does not need. The last step is needed, because the plan
    /// passed without it.
    fn shrink(&self, trial: &mut Trial, setup: Setup<'_>) -> Result<(), Halt> {
        for index in (0..trial.plan.0.len() - 1).rev() {
            let mut smaller = trial.plan.clone();
            smaller.0.remove(index);
            if self.executor.run(setup, &smaller)?.is_broken_by(&smaller) {
                let confirmed = self.executor.run(setup, &smaller)?;
                if confirmed.is_broken_by(&smaller) {
                    (trial.plan, trial.run) = (smaller, confirmed);
                }
            }
        }
        Ok(())
    }
}

/// Returns the kinds of requests that followed the last fault, in the order of their first use.
fn recovery(run: &Run) -> Vec<(Api, [Option<u32>; 3])> {
    let kind = |seen: &Sighting| (seen.point.api, seen.point.names().map(|name| name.order));
    let mut known = BTreeSet::new();
    run.journal.since_fault().iter().map(kind).filter(|kind| known.insert(*kind)).collect()
}

/// Returns whether a run has a client, a group or a topic with this text. `kind` is an index into
/// [`klamm_points::Point::names`].
fn has_name(run: &Run, kind: usize, name: &Name) -> bool {
    run.journal.sightings.iter().any(|sighting| sighting.point.names()[kind].text == name.text)
}

/// Removes the order of each name for which the run hit another name of the run without faults.
/// Those names are not generated, and their clients raced. Returns whether the plan changed.
fn pin_confused_names(plan: &mut Plan, run: &Run, reference: &Run) -> bool {
    let mut has_changed = false;
    for (step, fired) in plan.0.iter_mut().zip(&run.journal.fired) {
        for (kind, (wanted, hit)) in step.point.names_mut().into_iter().zip(fired.point.names()).enumerate() {
            if wanted.text != hit.text && has_name(reference, kind, hit) {
                has_changed |= wanted.order.take().is_some();
            }
        }
    }
    has_changed
}

/// Moves the unfired step to any partition, if the run sent its kind of request to another one.
/// Producers spread records without a key at random. Returns whether the plan changed.
fn use_any_partition(plan: &mut Plan, run: &Run) -> bool {
    let Some(Step { point, .. }) = plan.0.get_mut(run.journal.fired.len()) else { return false };
    let is_elsewhere =
        |seen: &Sighting| point.resembles(&seen.point) && seen.point.partition != point.partition;
    let has_moved = point.partition != ANY_PARTITION && run.journal.since_fault().iter().any(is_elsewhere);
    if has_moved {
        point.partition = ANY_PARTITION;
    }
    has_moved
}

/// Removes the order of the names that all runs have in common, which keeps tokens readable. A
/// client id can still differ on another host, so its order stays unless the offset replaces it.
fn omit_stable_orders(plan: &mut Plan, run: &Run, test: &Test) {
    for Step { point, .. } in &mut plan.0 {
        let kept = usize::from(matches!(point.api, Api::Fetch | Api::JoinGroup | Api::EndTxn));
        for (kind, name) in point.names_mut().into_iter().enumerate().skip(kept) {
            if has_name(run, kind, name)
                && has_name(&test.reference, kind, name)
                && !test.generated_names.contains(&name.text)
            {
                name.order = None;
            }
        }
    }
}
