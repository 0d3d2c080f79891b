//! Confirms the failures of forked runs in fresh processes.
//!
//! pytest forks for each run to save the time of its imports. The forks share everything outside
//! their memory, such as a module's temporary directory, so one run can break the later ones.

#[cfg(test)]
mod tests;

use std::sync::{Mutex, MutexGuard, OnceLock, PoisonError};

use klamm_server::plan::Plan;

use crate::class::Class;
use crate::executor::Halt;
use crate::run::Run;
use crate::text::one_line;
use crate::trial::Trial;
use crate::verdict::{MAX_RUNS, MAX_RUNS_FOR_HANG};

/// What the runs of an exploration have shown about forking.
pub(crate) struct Forking {
    /// The failures that have occurred in a fresh process.
    confirmed: Mutex<Vec<Failure>>,
    /// The sentence about the first failure that no fresh process has repeated.
    disagreement: OnceLock<String>,
}

#[derive(PartialEq, Eq)]
struct Failure {
    test: String,
    plan: Plan,
    class: Option<Class>,
    ending: String,
}

impl Failure {
    fn new(test: &str, plan: &Plan, run: &Run) -> Self {
        Self { test: test.to_owned(), plan: plan.clone(), class: run.class, ending: run.ending.clone() }
    }
}

impl Forking {
    pub(crate) const fn new() -> Self {
        Self { confirmed: Mutex::new(Vec::new()), disagreement: OnceLock::new() }
    }

    pub(crate) fn is_allowed(&self) -> bool {
        self.disagreement.get().is_none()
    }

    /// Returns the reason that forking has stopped, for the summary.
    pub(crate) fn note(&self) -> Option<String> {
        self.disagreement.get().cloned()
    }

    /// Returns the run that counts: `run` itself, or a fresh run if `run` is a fork that failed in
    /// a new way. Stops forking if no fresh run fails as seriously.
    pub(crate) fn confirm(
        &self,
        test: &str,
        plan: &Plan,
        mut run: Run,
        run_fresh: &dyn Fn() -> Result<Run, Halt>,
    ) -> Result<Run, Halt> {
        // A loss in the cluster's recording is proof, and may need a race that does not repeat.
        let is_in_doubt = run.result.is_forked && !run.evidence.has_lost_record;
        let Some(class) = failure_class(&run).filter(|_| is_in_doubt) else { return Ok(run) };
        if self.confirmed().contains(&Failure::new(test, plan, &run)) {
            return Ok(run);
        }
        // An intermittent failure gets as many chances to repeat as the verdict would give it.
        let mut attempts = match class {
            _ if plan.0.is_empty() => 1,
            Class::Stuck => MAX_RUNS_FOR_HANG - 1,
            _ => MAX_RUNS - 1,
        };
        loop {
            let mut fresh = match run_fresh() {
                // The end of the budget must not hide a failure under a fault.
                Err(Halt::Cancelled) if !plan.0.is_empty() => return Ok(run),
                result => result?,
            };
            attempts -= 1;
            let fresh_class = fresh.class.or_else(|| failure_class(&fresh));
            if fresh_class.is_some_and(|fresh_class| fresh_class <= class) {
                self.confirmed().push(Failure::new(test, plan, &fresh));
            } else if attempts == 0 {
                self.disagreement.get_or_init(|| describe(test, plan, &run));
            } else {
                fresh.discard_files();
                continue;
            }
            run.discard_files();
            return Ok(fresh);
        }
    }

    fn confirmed(&self) -> MutexGuard<'_, Vec<Failure>> {
        self.confirmed.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

/// Returns whether a trial's verdict is invalid once forking has stopped. State from an earlier run
/// can also make a test pass, or miss its fault.
pub(crate) const fn passed_in_fork(trial: &Trial) -> bool {
    trial.run.result.is_forked && !trial.run.evidence.has_failed && trial.verdict.exit_code() == 0
}

/// Returns the class of a run in which the test failed, timed out or skipped itself.
fn failure_class(run: &Run) -> Option<Class> {
    (run.evidence.has_failed || run.executed_tests() == 0).then(|| run.class.unwrap_or(Class::Error))
}

fn describe(test: &str, plan: &Plan, forked: &Run) -> String {
    let faults = if plan.0.is_empty() { "without faults".to_owned() } else { format!("under {plan}") };
    let ending = if forked.evidence.has_failed { &forked.ending } else { "the test skipped itself" };
    format!(
        "klamm stopped forking pytest and started a fresh process for each run, because {test} failed {faults} \
         only in a fork ({}). Either the test is flaky, or a module or a session hook has state that does not \
         survive a run. Move such state into a fixture for a faster exploration.",
        one_line(ending)
    )
}
