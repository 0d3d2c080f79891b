//! The evidence of a failed test: the findings, and an HTML file with the cluster's history.

use std::collections::VecDeque;
use std::io;
use std::panic::Location;
use std::path::PathBuf;
use std::sync::Arc;

use klamm_common::secrets::Redactor;
use klamm_common::{EventId, TraceEvent};
use klamm_diagnosis::report::{ActionLog, Page, ReducedReport, RunPosition, SourceLine, TestReport};
use klamm_server::{NoRecording, Server, seed_hint};
use klamm_test_support::{Evidence, Monitor, Report, ReportMode, panic_location, source_code};
use parking_lot::Mutex;

use crate::findings::analysis;

/// The maximum number of actions to keep. It exceeds the number that a report shows.
const MAX_ACTIONS: usize = 10_000;
/// The maximum number of events to keep for a report without a recording.
const MAX_EVENTS: usize = 1 << 16;
/// The size of the largest recording that is analyzed although its test may have passed.
const MAX_SPECULATIVE_ANALYSIS: usize = 256 << 10;

/// A call with which the test controlled the cluster.
#[derive(Debug, Clone)]
struct Action {
    description: String,
    location: &'static Location<'static>,
    start: RunPosition,
    end: RunPosition,
}

/// The history of a running cluster.
#[derive(Debug)]
pub(crate) struct LiveHistory {
    pub(crate) server: Arc<Server>,
    pub(crate) monitor: Arc<Monitor>,
    /// Whether a report may need the test's actions.
    keeps_actions: bool,
    actions: Mutex<VecDeque<Action>>,
    /// The latest events of a cluster without a recording. The server may return each only once.
    events: Mutex<Vec<TraceEvent>>,
}

impl LiveHistory {
    pub(crate) fn new(server: &Arc<Server>, monitor: Arc<Monitor>, mode: ReportMode) -> Arc<Self> {
        Arc::new(Self {
            server: Arc::clone(server),
            monitor,
            keeps_actions: mode == ReportMode::Html,
            actions: Mutex::default(),
            events: Mutex::default(),
        })
    }

    /// Returns the server's position, if a report may need it.
    fn position(&self) -> Option<RunPosition> {
        let is_needed = self.keeps_actions && self.server.stop_reason().is_none();
        let events = is_needed.then(|| self.server.inspect(|world| world.trace().recorded()))?;
        Some((self.server.elapsed(), events))
    }

    fn log(&self, description: String, location: &'static Location<'static>, start: Option<RunPosition>) {
        if let (Some(start), Some(end)) = (start, self.position()) {
            let mut actions = self.actions.lock();
            if actions.len() == MAX_ACTIONS {
                actions.pop_front();
            }
            actions.push_back(Action { description, location, start, end });
        }
    }

    /// Runs an action of the test, and adds it to the report with the caller's source line.
    #[track_caller]
    pub(crate) fn act<T>(&self, description: String, action: impl FnOnce() -> T) -> T {
        let start = self.position();
        let result = action();
        self.log(description, Location::caller(), start);
        result
    }

    /// Like [`LiveHistory::act`]. An `async fn` cannot track its caller.
    #[track_caller]
    pub(crate) fn act_async<T>(
        &self,
        description: String,
        action: impl Future<Output = T>,
    ) -> impl Future<Output = T> {
        let location = Location::caller();
        async move {
            let start = self.position();
            let result = self.monitor.call(format!("`{}`", Redactor::new().text(&description)), action).await;
            self.log(description, location, start);
            result
        }
    }

    fn snapshot(&self) -> History {
        let mut history = History {
            recording: self.server.recording(),
            since: self.server.findings_start(),
            seed: self.server.seed(),
            secrets: self.server.secrets(),
            actions: self.actions.lock().clone(),
            state: String::new(),
            events: Vec::new(),
        };
        if history.recording.is_err() {
            history.state = self.server.inspect(|world| world.status().to_string());
            let mut events = self.events.lock();
            let latest = events.last().map(|event| event.id);
            events.extend(self.server.known_events().into_iter().filter(|event| Some(event.id) > latest));
            let surplus = events.len().saturating_sub(MAX_EVENTS);
            events.drain(..surplus);
            history.events.clone_from(&events);
        }
        history
    }
}

impl Evidence for LiveHistory {
    fn summary(&self, is_speculative: bool) -> String {
        self.snapshot().summary(is_speculative)
    }

    fn write_report(&self, report: &Report, failure_message: &str) -> Result<PathBuf, String> {
        self.snapshot().write_report(report, failure_message)
    }

    fn freeze(self: Arc<Self>) -> Arc<dyn Evidence> {
        Arc::new(self.snapshot())
    }

    fn is_locked(&self) -> bool {
        self.server.is_locked_by_this_thread()
    }
}

/// The history of a cluster up to one moment.
struct History {
    recording: Result<Vec<u8>, NoRecording>,
    since: EventId,
    seed: u64,
    secrets: Redactor,
    actions: VecDeque<Action>,
    /// The final state and the latest events, if there is no recording.
    state: String,
    events: Vec<TraceEvent>,
}

impl Evidence for History {
    fn summary(&self, is_speculative: bool) -> String {
        let findings = match &self.recording {
            Err(NoRecording::Off) => return String::new(),
            Ok(recording) if is_speculative && recording.len() > MAX_SPECULATIVE_ANALYSIS => String::new(),
            recording => match analysis(recording, self.since) {
                Ok(analysis) => analysis.explanation(),
                Err(error) => error.to_string(),
            },
        };
        format!("{findings}\n{}", seed_hint(self.seed)).trim_start().to_owned()
    }

    fn write_report(&self, report: &Report, failure_message: &str) -> Result<PathBuf, String> {
        let written = match &self.recording {
            Ok(recording) => self.write_full_report(report, failure_message, recording),
            Err(reason) => self.write_text_report(report, failure_message, *reason),
        };
        written.map_err(|error| error.to_string())
    }

    fn freeze(self: Arc<Self>) -> Arc<dyn Evidence> {
        self
    }
}

impl History {
    fn write_full_report(&self, report: &Report, message: &str, recording: &[u8]) -> io::Result<PathBuf> {
        let mut actions = ActionLog::default();
        for Action { description, location, start, end } in &self.actions {
            actions.push(description, Some(source_line(location.file(), location.line())), *start, *end);
        }
        let source = panic_location(message).map(|(file, line)| source_line(file, line));
        let contents = TestReport::new(report.test_name(), recording)
            .with_failure(Some(message), source.as_ref())
            .with_command(report.rerun_command())
            .with_secrets(&self.secrets)
            .with_actions(&actions)
            .with_since(self.since.0);
        save(report, contents, recording)
    }

    fn write_text_report(&self, report: &Report, message: &str, reason: NoRecording) -> io::Result<PathBuf> {
        let advice = match reason {
            NoRecording::TooLarge => {
                "; use Cluster::builder().record(FILE) to record a run of any length for klamm replay"
            }
            _ => "",
        };
        let contents = ReducedReport {
            name: report.test_name(),
            failure_message: Some(&self.secrets.text(message)),
            seed: self.seed,
            state: &self.state,
            events: &self.events,
            reason: &format!("{reason}{advice}"),
        };
        report.write_file("html", contents.render().as_bytes())
    }
}

fn source_line(file: &str, line: u32) -> SourceLine {
    SourceLine::new(file, line, source_code(file, line).as_deref())
}

/// Writes the HTML report or, if that cannot be rendered, the recording. Returns the file's path.
pub(crate) fn save(report: &Report, contents: TestReport<'_>, recording: &[u8]) -> io::Result<PathBuf> {
    let schemas = klamm_server::report_schemas(recording);
    match Page::load().and_then(|page| page.render_report(&contents.with_schemas(schemas.as_deref()))) {
        Ok(page) => report.write_file("html", page.as_bytes()),
        Err(error) => {
            eprintln!("klamm: writing the recording instead of an HTML report: {error}");
            report.write_file("klamm", recording)
        }
    }
}
