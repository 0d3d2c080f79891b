//! Incremental runs for the editor: if the new script extends the previous one, the run resumes
//! from its last step instead of starting over.

use std::time::Duration;

use super::{Options, Runner, Stage, not_up};
use crate::error::Mistakes;
use crate::plan::{self, Run};
use crate::report::Report;
use crate::syntax::parse;
use crate::theatre::Wire as _;

/// Runs successive versions of a script, with the same reports as [`run`](crate::run()).
#[derive(Default)]
pub struct Rehearsal {
    text: String,
    options: Options,
    takes: Vec<Take>,
    reports: Vec<Report>,
}

/// A run of the previous script, paused after its last step.
struct Take {
    run: Run,
    runner: Runner<Stage>,
    /// The number of steps that have run.
    steps: usize,
    /// Whether the last step passed, so that more can follow.
    goes_on: bool,
    /// Whether the captured messages of the last step are still available.
    has_messages: bool,
}

impl Rehearsal {
    /// Runs a script once for each Kafka version and variant that it lists. Returns `true` if every
    /// run resumed from the previous script.
    ///
    /// # Errors
    ///
    /// Returns all errors in the script. In that case nothing was run, and the previous runs are
    /// kept.
    pub fn run(&mut self, name: &str, text: &str, options: Options) -> Result<bool, Mistakes> {
        let scenario = parse(name, text)?;
        let plan = plan::plan(name, text, &scenario)?;
        let last = std::mem::take(self);
        // If the script is an extension, the unchanged steps keep their line numbers.
        let begins_so = options == last.options && text.starts_with(last.text.trim_end());
        let mut old = last.takes.into_iter().zip(last.reports);
        let mut went_on = true;
        for run in &plan.runs {
            let (seed, slower) = options.draw(run);
            let mut report = Report::new(name, &plan, run, seed);
            let mut take = match old.next().filter(|(take, _)| begins_so && take.leads_to(run)) {
                Some((take, told)) => {
                    report.rows = told.rows;
                    // Drop the entries after the last step; they are generated again.
                    report.rows.truncate(take.steps);
                    take
                }
                None => {
                    went_on = false;
                    Take::begin(run, Stage::new(&run.cluster, seed, slower), text, &mut report)
                }
            };
            take.play(run, text, &mut report);
            self.takes.push(take);
            self.reports.push(report);
        }
        self.text = text.to_owned();
        self.options = options;
        Ok(went_on)
    }

    /// Returns the reports of the last script.
    pub fn reports(&self) -> &[Report] {
        &self.reports
    }

    /// Returns `true` if this script and these options were the last to run.
    pub fn has(&self, text: &str, options: Options) -> bool {
        self.text == text && self.options == options
    }

    /// Returns the backend of a run, with the captured messages of its last step, and the time
    /// elapsed since its first step. Returns `None` if `step` is not the last step, or on a
    /// repeated call. Both indexes are 0-based.
    pub fn after(&mut self, run: usize, step: usize) -> Option<(&mut Stage, Duration)> {
        let take = self.takes.get_mut(run).filter(|take| take.has_messages && take.steps == step + 1)?;
        take.has_messages = false;
        let passed = take.runner.stage.now().since(take.runner.began);
        Some((&mut take.runner.stage, passed))
    }
}

impl Take {
    fn begin(run: &Run, mut stage: Stage, text: &str, report: &mut Report) -> Self {
        stage.watch_network();
        let mut runner = Runner::new(stage);
        let is_up = runner.set_up(run);
        if let Err(message) = &is_up {
            report.rows.push(runner.row(text, None, vec![not_up(message.clone())]));
        }
        let run = Run { steps: Vec::new(), ..run.clone() };
        Self { run, runner, steps: 0, goes_on: is_up.is_ok(), has_messages: false }
    }

    /// Returns `true` if `run` is this run with additional steps.
    fn leads_to(&self, run: &Run) -> bool {
        let Run { version, variant, cluster, topics, users, steps } = &self.run;
        self.goes_on
            && (version, variant, cluster) == (&run.version, &run.variant, &run.cluster)
            && (topics, users) == (&run.topics, &run.users)
            && run.steps.starts_with(steps)
    }

    /// Runs the steps that are new.
    fn play(&mut self, run: &Run, text: &str, report: &mut Report) {
        for step in run.steps.iter().skip(self.steps) {
            if !self.goes_on {
                break;
            }
            self.runner.stage.take_flights();
            self.goes_on = self.runner.steps(text, std::slice::from_ref(step), &mut report.rows);
            self.steps += 1;
            self.has_messages = true;
        }
        self.run = run.clone();
        self.runner.conclude(text, self.goes_on, report);
    }
}
