//! Endpoints for the failure report, an HTML file that replays the cluster's history.

use klamm_page::Start;
use klamm_server::NotKept;
use schemars::JsonSchema;
use serde::Deserialize;

use crate::refusal::Refusal;
use crate::route::{Answer, Nothing, Reply, Route, body, query};
use crate::served::Served;

/// The details to show in a report.
#[derive(Debug, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
struct NewReport {
    /// The name of the test.
    name: String,
    /// The test's failure message.
    said: Option<String>,
}

/// Returns the in-memory recording of the cluster's run so far.
fn recording(served: &Served) -> Result<Vec<u8>, Refusal> {
    served.server().recording().map_err(|why| match why {
        NotKept::Off => Refusal::impossible(
            "REPORT_OFF",
            format!("{why}; enable it with klamm serve --http PORT --report"),
        ),
        NotKept::OldData => Refusal::impossible("REPORT_OFF", why.to_string()),
        NotKept::TooLarge => Refusal::impossible(
            "REPORT_TOO_LARGE",
            format!("{why}; use klamm serve --record FILE to record a run of any length"),
        ),
    })
}

pub(super) fn routes() -> Vec<Route> {
    vec![
        body(
            ("POST", "/v1/report"),
            "report",
            "Returns a self-contained HTML report of the cluster's history, which also works offline. \
             Requires `klamm serve --report`.",
            None,
            Answer::Page,
            |served, _, NewReport { name, said }| {
                let recording = recording(served)?;
                let start = Start::Recorded { name: &name, recording: &recording, said: said.as_deref() };
                let page = klamm_page::page(&start)
                    .map_err(|missing| Refusal::impossible("PAGE_MISSING", missing.to_string()))?;
                Ok(Reply::Text("text/html; charset=utf-8", page))
            },
        ),
        query(
            ("GET", "/v1/report/recording"),
            "reportRecording",
            "Downloads the recording that the report is based on, as a file for `klamm view`, `klamm \
             replay` and `klamm trace`.",
            Answer::File,
            |served, _, Nothing {}: Nothing| Ok(Reply::Bytes(recording(served)?)),
        ),
    ]
}
