//! Incremental runs for the studio: a script resumes from a checkpoint of an earlier script with
//! the same first steps, instead of starting over.

use std::ops::Range;
use std::rc::Rc;
use std::time::Duration;

use super::checkpoints::{Checkpoints, PausedRun, ScriptRun};
use super::{LineIndex, Options, Runner, SimulatedBackend, setup_failure};
use crate::backend::Transport as _;
use crate::error::ScenarioErrors;
use crate::plan;
use crate::report::{Report, TimelineEntry};
use crate::syntax::parse;

/// The simulated time after which the end of a step gets a checkpoint.
const CHECKPOINT_INTERVAL: Duration = Duration::from_secs(20);

/// A runner for successive versions of a script, with the same results as [`run`](crate::run()).
#[derive(Default)]
pub struct IncrementalRunner {
    checkpoints: Checkpoints,
}

/// The reports of a script, without the entries that the caller already has.
#[derive(Debug, Default)]
pub struct PartialReports {
    /// The report of each run.
    pub reports: Vec<Report>,
    /// The number of entries that are omitted at the start of each report.
    pub omitted: Vec<usize>,
}

/// A run after the requested steps, or after the step that failed.
pub(super) struct Progress {
    pub(super) paused: PausedRun,
    /// The entries of the requested steps, and of a step that failed.
    pub(super) entries: Vec<TimelineEntry>,
    pub(super) setup_error: Option<String>,
}

impl IncrementalRunner {
    /// Runs a script once for each Kafka version and variant that it lists. The reports omit the
    /// first entries that are identical in the reports of the script `base`.
    ///
    /// # Errors
    ///
    /// Returns all errors in the script or in `base`. In that case nothing was run.
    pub fn run(
        &mut self,
        name: &str,
        text: &str,
        base: Option<&str>,
        options: Options,
    ) -> Result<PartialReports, ScenarioErrors> {
        let mut plan = plan::plan(name, text, &parse(name, text)?)?;
        let mut base_runs = Vec::new();
        if let Some(base) = base {
            for run in plan::plan(name, base, &parse(name, base)?)?.runs {
                base_runs.push(ScriptRun::new(base, run, options));
            }
        }
        let mut partial = PartialReports::default();
        for (index, run) in std::mem::take(&mut plan.runs).into_iter().enumerate() {
            let (seed, _) = options.seed_and_link_delay(&run);
            let mut report = Report::new(name, &plan, &run, seed);
            let script = ScriptRun::new(text, run, options);
            let known = base_runs.get(index).and_then(|base| base.common_steps(&script)).unwrap_or(0);
            let Progress { mut paused, entries, setup_error } =
                self.resume(text, script, known..usize::MAX, &mut |_| {});
            partial.omitted.push(paused.steps - entries.len());
            report.entries = entries;
            if let Some(message) = setup_error {
                report.entries.push(paused.runner.create_entry(None, vec![setup_failure(message)]));
            }
            paused.runner.finish_run(&mut report);
            partial.reports.push(report);
        }
        Ok(partial)
    }

    /// Runs a script to the end of `wanted`, and keeps the entries and messages of those steps.
    /// Calls `prepare` before the first of them.
    pub(super) fn resume(
        &mut self,
        text: &str,
        script: ScriptRun,
        wanted: Range<usize>,
        prepare: &mut dyn FnMut(&mut SimulatedBackend),
    ) -> Progress {
        let script = Rc::new(script);
        let mut entries = Vec::new();
        let mut paused = if let Some(paused) = self.checkpoints.restore(&script, wanted.start) {
            paused
        } else {
            let (seed, link_delay) = script.options.seed_and_link_delay(&script.run);
            let backend = SimulatedBackend::new(&script.run.cluster, seed, link_delay);
            let runner = Runner { experiments: script.options.experiments, ..Runner::new(backend) };
            let mut paused = PausedRun { runner, steps: 0 };
            paused.runner.backend.capture_messages();
            if let Err(message) = paused.runner.set_up(&script.run) {
                return Progress { paused, entries, setup_error: Some(message) };
            }
            paused.runner.backend.take_captured_messages();
            self.checkpoints.save(&script, &paused);
            paused
        };
        let end = wanted.end.min(script.run.steps.len());
        let mut saved_at = paused.runner.backend.now();
        let lines = LineIndex::new(text);
        for at in paused.steps..end {
            if at == wanted.start {
                prepare(&mut paused.runner.backend);
            }
            paused.steps += 1;
            let entry: TimelineEntry = paused.runner.run_planned(&lines, &script.run.steps[at]);
            let has_failed: bool = !entry.failures.is_empty();
            entries.push(entry);
            if has_failed {
                break;
            }
            if at < wanted.start {
                entries.clear();
                paused.runner.backend.take_captured_messages();
            }
            // The next script usually replaces the last step, or adds steps after it.
            let is_near_end = end - paused.steps <= 1;
            let now = paused.runner.backend.now();
            if is_near_end || now.since(saved_at) >= CHECKPOINT_INTERVAL {
                self.checkpoints.save(&script, &paused);
                saved_at = now;
            }
        }
        Progress { paused, entries, setup_error: None }
    }
}
