//! Endpoints for the failure report, an HTML file with the cluster's history.

use klamm_diagnosis::report::{Page, ReducedReport, SourceLine, TestReport};
use klamm_server::NoRecording;
use schemars::JsonSchema;
use serde::Deserialize;

use crate::error::ApiError;
use crate::hosted::HostedCluster;
use crate::route::{NoFields, Reply, ResponseFormat, Route, body, query};

/// The details to show in a report.
#[derive(Debug, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
struct NewReport {
    /// The name of the test.
    name: String,
    /// The failure message of the test.
    message: Option<String>,
    /// The words of the command that runs the test again.
    command: Option<Vec<String>>,
}

/// Describes why the cluster has no recording, and how to get one.
fn no_recording(reason: NoRecording) -> (&'static str, String) {
    match reason {
        NoRecording::Off => {
            ("REPORT_OFF", format!("{reason}; enable it with klamm serve --http PORT --report"))
        }
        NoRecording::OldData => ("REPORT_OFF", reason.to_string()),
        NoRecording::TooLarge => (
            "REPORT_TOO_LARGE",
            format!("{reason}; use klamm serve --record FILE to record a run of any length"),
        ),
    }
}

fn conflict(reason: NoRecording) -> ApiError {
    let (name, message) = no_recording(reason);
    ApiError::conflict(name, message)
}

/// Returns the HTML report. It has only text if the recording has grown too large.
fn render(
    hosted: &HostedCluster,
    name: &str,
    failure_message: Option<&str>,
    source: Option<&SourceLine>,
    command: &[String],
) -> Result<String, ApiError> {
    let server = hosted.server();
    let mut secrets = server.secrets();
    let recording = match server.recording() {
        Ok(recording) => recording,
        Err(reason @ NoRecording::TooLarge) => {
            let state = &server.inspect(|world| world.status().to_string());
            secrets.learn_command(command);
            let redacted = failure_message.map(|message| secrets.text(message));
            let failure_message = redacted.as_deref();
            let (events, reason) = (&server.known_events(), &no_recording(reason).1);
            return Ok(
                ReducedReport { name, failure_message, seed: server.seed(), state, events, reason }.render()
            );
        }
        Err(reason) => return Err(conflict(reason)),
    };
    let actions = hosted.actions();
    let schemas = klamm_server::report_schemas(&recording);
    let report = TestReport::new(name, &recording)
        .with_failure(failure_message, source)
        .with_schemas(schemas.as_deref())
        .with_command(command)
        .with_secrets(&secrets)
        .with_actions(&actions)
        .with_since(hosted.session_start().max(server.findings_start()).0);
    let html = Page::load().and_then(|page| page.render_report(&report));
    html.map_err(|error| ApiError::conflict("PAGE_MISSING", error.to_string()))
}

pub(super) fn routes() -> Vec<Route> {
    vec![
        body(
            ("POST", "/v1/report"),
            "report",
            "Returns a self-contained HTML report of the cluster's history, which also works offline. \
             Requires `klamm serve --report`.",
            None,
            ResponseFormat::Html,
            |hosted, request, NewReport { name, message, command }| {
                let page = render(
                    hosted,
                    &name,
                    message.as_deref(),
                    request.source.as_ref(),
                    &command.unwrap_or_default(),
                )?;
                Ok(Reply::Text("text/html; charset=utf-8", page))
            },
        ),
        query(
            ("GET", "/v1/report/recording"),
            "reportRecording",
            "Downloads the recording that the report is based on, as a file for `klamm view`, `klamm \
             replay` and `klamm trace`.",
            ResponseFormat::File,
            |hosted, _, NoFields {}: NoFields| {
                Ok(Reply::Bytes(hosted.server().recording().map_err(conflict)?))
            },
        ),
    ]
}
