//! The failure report: an HTML file that replays the cluster's history and opens at the moment when
//! the test failed.

use std::io;
use std::panic::{AssertUnwindSafe, catch_unwind};

use klamm_failure::last_panic;
use klamm_node::{EventKind, TraceEvent};
use klamm_page::{Missing, Start};
use klamm_server::{NotKept, Server};

/// The maximum number of events in a text-only report.
const EVENTS: usize = 200;

/// The report to write for a cluster if its test fails.
#[derive(Debug)]
pub(crate) struct Report(klamm_failure::Report);

impl Report {
    /// Creates the report for a cluster started by the current thread's test.
    pub(crate) fn of_this_test() -> Self {
        Self(klamm_failure::Report::of_this_test())
    }

    /// Writes the report and prints its path. Errors are only printed, so that they do not hide the
    /// test's own failure. `failure_message` is the reason for the failure if the test has not
    /// panicked yet.
    pub(crate) fn write(&self, server: &Server, said: Option<String>) {
        let said = said.or_else(last_panic);
        // A second panic that unwinds out of a destructor aborts the process.
        let _ = catch_unwind(AssertUnwindSafe(|| match self.save(server, said.as_deref()) {
            Ok(line) => eprintln!("klamm: {line}"),
            Err(error) => eprintln!("klamm: failed to write the cluster report: {error}"),
        }));
    }

    fn save(&self, server: &Server, said: Option<&str>) -> io::Result<String> {
        let recording = match server.recording() {
            Ok(recording) => recording,
            Err(why) => {
                let file = self.0.file("html", self.in_words(server, said, why).as_bytes())?;
                return Ok(format!("the cluster's final state was written to {}", file.display()));
            }
        };
        match klamm_page::page(&Start::Recorded { name: self.0.test(), recording: &recording, said }) {
            Ok(page) => {
                let file = self.0.file("html", page.as_bytes())?;
                Ok(format!("the cluster report was written to {}; open it in a browser", file.display()))
            }
            Err(missing) => {
                let file = self.0.file("klamm", &recording)?;
                let why = match missing {
                    Missing::NotInside => String::new(),
                    _ => format!(" ({missing})"),
                };
                Ok(format!("to view the cluster's history, run: klamm view {}{why}", file.display()))
            }
        }
    }

    /// Renders a text-only report, for when no recording is available.
    fn in_words(&self, server: &Server, said: Option<&str>, why: NotKept) -> String {
        let why = match why {
            NotKept::TooLarge => {
                format!(
                    "{why}; use Cluster::builder().record(FILE) to record a run of any length for \
                     klamm replay"
                )
            }
            _ => why.to_string(),
        };
        let state = server.look(|world| world.status().to_string());
        let events = server.known_events();
        let notable: Vec<_> = events.iter().filter(|event| is_notable(event)).collect();
        let newest = &notable[notable.len().saturating_sub(EVENTS)..];
        let told: String =
            newest.iter().map(|event| format!("{} {}\n", event.at, event.sentence())).collect();
        let texts = [
            ("Test failure", said.unwrap_or_default()),
            ("Cluster state at the time of the failure", &state),
            ("Latest events, excluding appends and high watermark updates", &told),
            ("Why this report has no replay", &why),
        ];
        let texts: Vec<_> = texts.into_iter().filter(|(_, text)| !text.is_empty()).collect();
        klamm_page::plain(self.0.test(), &texts)
    }
}

const fn is_notable(event: &TraceEvent) -> bool {
    !matches!(event.kind.kind(), EventKind::Appended | EventKind::HighWatermarkMoved)
}
