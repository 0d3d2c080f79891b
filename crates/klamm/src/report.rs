//! The failure report: an HTML file with the cluster's history, which opens at the moment when the
//! test failed.

use std::collections::VecDeque;
use std::io;
use std::panic::{AssertUnwindSafe, Location, catch_unwind};

use klamm_report::{ActionLog, Page, ReducedReport, RunPosition, SourceLine, TestReport};
use klamm_server::{NoRecording, Server};
use klamm_test_support::{last_panic, panic_location, source_code};
use parking_lot::Mutex;

/// The maximum number of actions to keep. It exceeds the number that a report shows.
const MAX_ACTIONS: usize = 10_000;

/// The report to write for a cluster if its test fails.
#[derive(Debug)]
pub(crate) struct Report {
    file: klamm_test_support::Report,
    actions: Mutex<VecDeque<Action>>,
}

/// A call with which the test controlled the cluster.
#[derive(Debug)]
pub(crate) struct Action {
    pub(crate) description: String,
    pub(crate) location: &'static Location<'static>,
    pub(crate) start: RunPosition,
    pub(crate) end: RunPosition,
}

fn source_line(file: &str, line: u32) -> SourceLine {
    SourceLine::new(file, line, source_code(file, line).as_deref())
}

impl Report {
    /// Creates the report for a cluster started by the current thread's test.
    pub(crate) fn for_current_test() -> Self {
        Self { file: klamm_test_support::Report::for_current_test(), actions: Mutex::default() }
    }

    /// Adds an action of the test.
    pub(crate) fn push(&self, action: Action) {
        let mut actions = self.actions.lock();
        if actions.len() == MAX_ACTIONS {
            actions.pop_front();
        }
        actions.push_back(action);
    }

    /// Discards the actions, after the cluster has been reset.
    pub(crate) fn clear(&self) {
        self.actions.lock().clear();
    }

    /// Writes the report and prints its path. Errors are only printed, so that they do not hide the
    /// test's own failure. `failure_message` is the reason for the failure if the test has not
    /// panicked yet.
    pub(crate) fn write(&self, server: &Server, failure_message: Option<String>) {
        let failure_message = failure_message.or_else(last_panic);
        // A second panic that unwinds out of a destructor aborts the process.
        let _ = catch_unwind(AssertUnwindSafe(|| match self.save(server, failure_message.as_deref()) {
            Ok(line) => eprintln!("klamm: {line}"),
            Err(error) => eprintln!("klamm: failed to write the cluster report: {error}"),
        }));
    }

    fn save(&self, server: &Server, failure_message: Option<&str>) -> io::Result<String> {
        let recording = match server.recording() {
            Ok(recording) => recording,
            Err(reason) => {
                let file = self.file.write_file(
                    "html",
                    self.render_text_report(server, failure_message, reason).as_bytes(),
                )?;
                return Ok(format!("the cluster's final state was written to {}", file.display()));
            }
        };
        let mut actions = ActionLog::default();
        for Action { description, location, start, end } in &*self.actions.lock() {
            actions.push(description, Some(source_line(location.file(), location.line())), *start, *end);
        }
        let source = failure_message.and_then(panic_location).map(|(file, line)| source_line(file, line));
        let schemas = klamm_server::report_schemas(&recording);
        let report = TestReport::new(self.file.test_name(), &recording)
            .with_failure(failure_message, source.as_ref())
            .with_schemas(schemas.as_deref())
            .with_actions(&actions)
            .with_since(server.findings_start().0);
        match Page::load().and_then(|page| page.render_report(&report)) {
            Ok(page) => {
                let file = self.file.write_file("html", page.as_bytes())?;
                Ok(format!("the cluster report was written to {}; open it in a browser", file.display()))
            }
            Err(error) => {
                let file = self.file.write_file("klamm", &recording)?;
                Ok(format!("to view the cluster's history, run: klamm view {} ({error})", file.display()))
            }
        }
    }

    /// Renders a text-only report, for when no recording is available.
    fn render_text_report(
        &self,
        server: &Server,
        failure_message: Option<&str>,
        reason: NoRecording,
    ) -> String {
        let reason = match reason {
            NoRecording::TooLarge => {
                format!(
                    "{reason}; use Cluster::builder().record(FILE) to record a run of any length for \
                     klamm replay"
                )
            }
            _ => reason.to_string(),
        };
        let state = &server.inspect(|world| world.status().to_string());
        let (name, events) = (self.file.test_name(), &server.known_events());
        ReducedReport { name, failure_message, state, events, reason: &reason }.render()
    }
}
