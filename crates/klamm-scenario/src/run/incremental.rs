//! Incremental runs for the editor: if the new script extends the previous one, the run resumes
//! from its last step instead of starting over.

use std::time::Duration;

use super::{Options, Runner, SimulatedBackend, setup_failure};
use crate::backend::Transport as _;
use crate::error::ScenarioErrors;
use crate::plan::{self, Run};
use crate::report::Report;
use crate::syntax::parse;

/// Runs successive versions of a script, with the same reports as [`run`](crate::run()).
#[derive(Default)]
pub struct IncrementalRunner {
    text: String,
    options: Options,
    checkpoints: Vec<Checkpoint>,
    reports: Vec<Report>,
}

/// A run of the previous script, paused after its last step.
struct Checkpoint {
    run: Run,
    runner: Runner<SimulatedBackend>,
    /// The number of steps that have run.
    steps: usize,
    /// Whether the last step passed, so that more can follow.
    can_continue: bool,
    /// Whether the captured messages of the last step are still available.
    has_messages: bool,
}

impl IncrementalRunner {
    /// Runs a script once for each Kafka version and variant that it lists. Returns `true` if every
    /// run resumed from the previous script.
    ///
    /// # Errors
    ///
    /// Returns all errors in the script. In that case nothing was run, and the previous runs are
    /// kept.
    pub fn run(&mut self, name: &str, text: &str, options: Options) -> Result<bool, ScenarioErrors> {
        let scenario = parse(name, text)?;
        let plan = plan::plan(name, text, &scenario)?;
        let last = std::mem::take(self);
        // If the script is an extension, the unchanged steps keep their line numbers.
        let is_extension = options == last.options && text.starts_with(last.text.trim_end());
        let mut old = last.checkpoints.into_iter().zip(last.reports);
        let mut resumed = true;
        for run in &plan.runs {
            let (seed, link_delay) = options.seed_and_link_delay(run);
            let mut report = Report::new(name, &plan, run, seed);
            let mut checkpoint =
                match old.next().filter(|(checkpoint, _)| is_extension && checkpoint.is_prefix_of(run)) {
                    Some((checkpoint, previous_report)) => {
                        report.entries = previous_report.entries;
                        // Drop the entries after the last step; they are generated again.
                        report.entries.truncate(checkpoint.steps);
                        checkpoint
                    }
                    None => {
                        resumed = false;
                        Checkpoint::start(
                            run,
                            SimulatedBackend::new(&run.cluster, seed, link_delay),
                            text,
                            &mut report,
                        )
                    }
                };
            checkpoint.run_new_steps(run, text, &mut report);
            self.checkpoints.push(checkpoint);
            self.reports.push(report);
        }
        self.text = text.to_owned();
        self.options = options;
        Ok(resumed)
    }

    /// Returns the reports of the last script.
    pub fn reports(&self) -> &[Report] {
        &self.reports
    }

    /// Returns `true` if this script and these options were the last to run.
    pub fn is_current(&self, text: &str, options: Options) -> bool {
        self.text == text && self.options == options
    }

    /// Returns the backend of a run, with the captured messages of its last step, and the time
    /// elapsed since its first step. Returns `None` if `step` is not the last step, or on a
    /// repeated call. Both indexes are 0-based.
    pub fn backend_after(&mut self, run: usize, step: usize) -> Option<(&mut SimulatedBackend, Duration)> {
        let checkpoint = self
            .checkpoints
            .get_mut(run)
            .filter(|checkpoint| checkpoint.has_messages && checkpoint.steps == step + 1)?;
        checkpoint.has_messages = false;
        let elapsed = checkpoint.runner.backend.now().since(checkpoint.runner.started_at);
        Some((&mut checkpoint.runner.backend, elapsed))
    }
}

impl Checkpoint {
    fn start(run: &Run, mut backend: SimulatedBackend, text: &str, report: &mut Report) -> Self {
        backend.capture_messages();
        let mut runner = Runner::new(backend);
        let is_up = runner.set_up(run);
        if let Err(message) = &is_up {
            report.entries.push(runner.create_entry(text, None, vec![setup_failure(message.clone())]));
        }
        let run = Run { steps: Vec::new(), ..run.clone() };
        Self { run, runner, steps: 0, can_continue: is_up.is_ok(), has_messages: false }
    }

    /// Returns `true` if `run` is this run with additional steps.
    fn is_prefix_of(&self, run: &Run) -> bool {
        let Run { version, variant, cluster, topics, users, steps } = &self.run;
        self.can_continue
            && (version, variant, cluster) == (&run.version, &run.variant, &run.cluster)
            && (topics, users) == (&run.topics, &run.users)
            && run.steps.starts_with(steps)
    }

    /// Runs the steps that are new.
    fn run_new_steps(&mut self, run: &Run, text: &str, report: &mut Report) {
        for step in run.steps.iter().skip(self.steps) {
            if !self.can_continue {
                break;
            }
            self.runner.backend.take_captured_messages();
            self.can_continue = self.runner.steps(text, std::slice::from_ref(step), &mut report.entries);
            self.steps += 1;
            self.has_messages = true;
        }
        self.run = run.clone();
        self.runner.finish_run(text, self.can_continue, report);
    }
}
