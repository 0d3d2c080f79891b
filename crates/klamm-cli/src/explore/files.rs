//! The reports of failed runs.

use std::path::PathBuf;

use klamm_diagnosis::report::TestReport;
use klamm_explore::{Files, Options, Run, Sentence, Summary, Verdict};
use klamm_server::plan::Plan;
use klamm_sorted::SortedMap;
use klamm_test_support::Report;

use super::{Arguments, reproduce};
use crate::run::report;
use crate::secrets;

/// The maximum number of reports for each kind of failure that does not fail the exploration.
const MAX_OTHER_REPORTS: usize = 3;

/// Writes each run's files once, and numbers them.
pub(super) struct Reports<'a> {
    arguments: &'a Arguments,
    /// The start of every file's name.
    pub(super) prefix: String,
    pub(super) is_enabled: bool,
    /// Whether the commands that reproduce failures get `--real-time`.
    pub(super) needs_real_time: bool,
    /// The files by the recording that they were written from.
    written: SortedMap<Option<PathBuf>, Files>,
    counts: SortedMap<&'static str, usize>,
}

impl<'a> Reports<'a> {
    pub(super) fn new(arguments: &'a Arguments, options: &Options) -> Self {
        let name = arguments.name.as_deref().unwrap_or("explore");
        let prefix = match options.shard {
            (index, 2..) => format!("{name} shard{}", index + 1),
            _ => name.to_owned(),
        };
        // Inside a test, the same setting applies as for the test's other reports.
        let is_enabled = if arguments.runner.is_some() {
            klamm_test_support::is_enabled(None)
        } else {
            report::is_enabled()
        };
        Self {
            arguments,
            prefix,
            is_enabled,
            needs_real_time: false,
            written: SortedMap::new(),
            counts: SortedMap::new(),
        }
    }

    /// Gives each failure its files and the command that reproduces it.
    pub(super) fn attach(&mut self, summary: &mut Summary<'_>) {
        for failure in &mut summary.failures {
            let (test, trial) = failure.trials[0];
            if self.arguments.runner.is_none() {
                let as_configured = test.as_configured && !self.arguments.as_configured;
                let real_time = self.needs_real_time.then(|| "--real-time".into());
                let given = real_time.into_iter().chain(secrets::own_arguments());
                failure.command =
                    Some(reproduce::command(&trial.plan, test.id.as_deref(), as_configured, given));
            }
            let kind = match failure.verdict {
                Verdict::Failed => "",
                Verdict::OwnClient => "test ",
                Verdict::Flaky => "flaky ",
                verdict if verdict.is_accepted() => "accepted ",
                _ => "undecided ",
            };
            if !self.written.contains_key(&trial.run.recording) {
                let count = self.counts.entry(kind).or_default();
                *count += 1;
                if failure.verdict.exit_code() != 0 || *count <= MAX_OTHER_REPORTS {
                    let name = format!("{kind}{count}");
                    let files = self.write(&name, test.name(), &trial.plan, &failure.explanation, &trial.run);
                    self.written.insert(trial.run.recording.clone(), files);
                }
            }
            failure.files = self.written.get(&trial.run.recording).cloned().unwrap_or_default();
        }
    }

    /// Writes the report and the output of a run that did not pass. `name` ends the files' names.
    pub(super) fn write(
        &self,
        name: &str,
        test: Option<&str>,
        plan: &Plan,
        explanation: &[Sentence],
        run: &Run,
    ) -> Files {
        let mut files = Files::default();
        if !self.is_enabled && report::is_enabled() {
            files.error = Some("set KLAMM_REPORT=1 to get one".to_owned());
        }
        if let Some(recording) = run.recording.as_ref().filter(|_| self.is_enabled) {
            let title =
                format!("{} under {plan}", test.map_or_else(|| self.arguments.title(), str::to_owned));
            let (failure, token) = (Sentence::join(explanation), plan.to_string());
            // A replay writes no overview.
            let overview =
                self.arguments.replay.is_none().then(|| Report::named(&self.prefix).file_name("html"));
            let mut write = |report: &Report| {
                if !run.result.output.is_empty() {
                    files.output = Some(report.write_file("log", run.result.output.as_bytes())?);
                }
                let run_dir = recording.parent().unwrap_or(recording);
                let recording = std::fs::read(recording)?;
                let actions = klamm_explore::supervisor::exploration::read_service_log(run_dir, &recording);
                let contents = TestReport::new(&title, &recording)
                    .with_token(&token)
                    .with_actions(&actions)
                    .with_failure(Some(&failure), None)
                    .with_exploration_file(overview.as_deref());
                report::save(report, contents, &recording)
            };
            match write(&Report::named(&format!("{} {name}", self.prefix))) {
                Ok(saved) => files.report = Some(saved.file),
                Err(error) => files.error = Some(format!("{error:#}")),
            }
        }
        files
    }
}
