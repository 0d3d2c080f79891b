//! Prints the findings and writes the report of one test's use of one cluster.

use std::path::PathBuf;
use std::sync::{Arc, Mutex};
use std::{fs, thread};

use crate::harness::is_test_thread;
use crate::{ENABLE_REPORT_HINT, Report, ReportMode, lock};

/// The line that ends the summary of a test whose result is not known yet.
const RETURN_TYPE_HINT: &str =
    "if no HTML report follows, use #[klamm::test] or return klamm::TestResult, and set KLAMM_REPORT=1";

/// The history of a running or stopped cluster.
pub trait Evidence: Send + Sync {
    /// Returns the findings and the seed, or nothing if the cluster has no recording. If
    /// `is_speculative`, the test may have passed, and a slow analysis should be omitted.
    fn summary(&self, is_speculative: bool) -> String;

    /// Writes the report of a failure, and returns its path.
    ///
    /// # Errors
    ///
    /// Returns the reason why there is no report.
    fn write_report(&self, report: &Report, failure_message: &str) -> Result<PathBuf, String>;

    /// Returns the history up to now, in a form that does not need the cluster.
    fn freeze(self: Arc<Self>) -> Arc<dyn Evidence>;

    /// Returns `true` if the current thread has locked the cluster, so that no other can read it.
    fn is_locked(&self) -> bool {
        false
    }
}

/// One test's use of one cluster. It can report several times, and does not repeat its output.
pub(crate) struct Usage {
    /// Whether the user is a thread of the test harness.
    pub(crate) is_by_test: bool,
    report: Option<Report>,
    state: Mutex<State>,
}

struct State {
    evidence: Arc<dyn Evidence>,
    is_shared: bool,
    failure: Option<String>,
    file: Option<PathBuf>,
    printed: Vec<String>,
}

impl Usage {
    pub(crate) fn new(mode: ReportMode, evidence: Arc<dyn Evidence>) -> Self {
        let state = State { evidence, is_shared: false, failure: None, file: None, printed: Vec::new() };
        let report = (mode == ReportMode::Html).then(Report::for_current_test);
        Self { is_by_test: is_test_thread(), report, state: Mutex::new(state) }
    }

    /// Returns whether the cluster probably outlives the test.
    pub(crate) fn is_shared(&self) -> bool {
        lock(&self.state).is_shared
    }

    pub(crate) fn set_shared(&self) {
        lock(&self.state).is_shared = true;
    }

    /// Returns the message of the latest failure that was reported.
    pub(crate) fn failure(&self) -> Option<String> {
        lock(&self.state).failure.clone()
    }

    pub(crate) fn set_evidence(&self, evidence: Arc<dyn Evidence>) {
        lock(&self.state).evidence = evidence;
    }

    /// Detaches the evidence from the cluster.
    pub(crate) fn freeze(&self) {
        self.set_evidence(self.evidence().freeze());
    }

    pub(crate) fn print_summary(&self) {
        self.print_summary_and_hint(false, if self.report.is_none() { ENABLE_REPORT_HINT } else { "" });
    }

    /// Prints the summary of a test that may be returning an error of its own type. If the test
    /// passes, the harness discards this output.
    pub(crate) fn print_speculative_summary(&self) {
        self.print_summary_and_hint(true, RETURN_TYPE_HINT);
    }

    fn print_summary_and_hint(&self, is_speculative: bool, hint: &str) {
        let summary = self.read(|evidence| evidence.summary(is_speculative)).unwrap_or_default();
        if !summary.is_empty() {
            self.print(&summary);
            self.print(hint);
        }
    }

    /// Writes the report, if reports are enabled, and prints its path. Errors are only printed, so
    /// that they do not hide the test's own failure.
    pub(crate) fn write_report(&self, message: &str, note: Option<&str>) {
        lock(&self.state).failure = Some(message.to_owned());
        self.print(note.unwrap_or_default());
        let Some(report) = &self.report else { return };
        let message = note.map_or_else(|| message.to_owned(), |note| format!("klamm: {note}\n{message}"));
        match self.read(|evidence| evidence.write_report(report, &message)) {
            Some(Ok(file)) => {
                let path = file.display();
                if file.extension().is_some_and(|extension| extension == "html") {
                    self.print(&format!("the cluster report was written to {path}; open it in a browser"));
                } else {
                    self.print(&format!("to view the cluster's history, run: klamm view {path}"));
                }
                lock(&self.state).file = Some(file);
            }
            Some(Err(error)) => self.print(&format!("failed to write the cluster report: {error}")),
            None => {}
        }
    }

    /// Deletes the report of a failure that the test has handled.
    pub(crate) fn discard_report(&self) {
        if let Some(file) = lock(&self.state).file.take() {
            // The test may have moved the file, and a leftover one does no harm.
            let _ = fs::remove_file(file);
        }
    }

    fn evidence(&self) -> Arc<dyn Evidence> {
        Arc::clone(&lock(&self.state).evidence)
    }

    /// Reads the evidence on another thread, because a panic in a panic hook aborts the process.
    fn read<T: Send>(&self, read: impl FnOnce(&dyn Evidence) -> T + Send) -> Option<T> {
        let evidence = self.evidence();
        if evidence.is_locked() {
            return None;
        }
        thread::scope(|scope| {
            thread::Builder::new().spawn_scoped(scope, || read(&*evidence)).ok()?.join().ok()
        })
    }

    fn print(&self, text: &str) {
        let mut state = lock(&self.state);
        if state.printed.iter().any(|printed| printed == text) {
            return;
        }
        state.printed.push(text.to_owned());
        drop(state);
        for line in text.lines() {
            eprintln!("klamm: {line}");
        }
    }
}
