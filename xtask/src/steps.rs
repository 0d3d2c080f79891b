//! Runs the named steps of a task, and reports their results and durations.

use std::time::Instant;

use anyhow::ensure;
use klamm_tests::process;

use crate::skipped;

/// A named part of a task.
pub(crate) type Step = (&'static str, fn() -> anyhow::Result<()>);

/// Runs a step. Returns its name if it fails, or if the task has been interrupted.
pub(crate) fn run(name: &'static str, step: impl FnOnce() -> anyhow::Result<()>) -> Option<&'static str> {
    if process::is_interrupted() {
        return Some(name);
    }
    let started = Instant::now();
    let result = step();
    match &result {
        Ok(()) => eprintln!("==> {name}: ok after {:.0?}", started.elapsed()),
        Err(error) => eprintln!("==> {name}: FAILED: {error:#}"),
    }
    result.is_err().then_some(name)
}

/// Runs all steps, also after a failure. Returns the names of those that failed.
pub(crate) fn run_all(steps: &[Step]) -> Vec<&'static str> {
    steps.iter().filter_map(|(name, step)| run(name, step)).collect()
}

/// Lists what was skipped, and fails if a step has failed.
pub(crate) fn finish(failed: &[&str]) -> anyhow::Result<()> {
    eprintln!("==> {}", skipped::summary());
    ensure!(failed.is_empty(), "failed: {}", failed.join(", "));
    eprintln!("==> everything that ran passed");
    Ok(())
}
