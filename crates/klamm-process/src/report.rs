//! The evidence of a failed test: the findings, and an HTML file with the cluster's history.

use std::path::PathBuf;
use std::process::{Command, Stdio};
use std::sync::Arc;

use klamm_test_support::{Evidence, Report};
use tinyjson::JsonValue;

use crate::api::Api;
use crate::binary;
use crate::json::{Json as _, object};
use crate::rejection::message_of;

/// The maximum length of the failure message, in characters. Some assertions print whole data sets.
const MAX_MESSAGE_CHARS: usize = 20_000;

impl Evidence for Api {
    fn summary(&self, _is_speculative: bool) -> String {
        match self.get("/v1/findings") {
            Ok(response) => response.at("explanation").string_or_empty(),
            // Without a response, the process has exited.
            Err(error) => message_of(&error, "FINDINGS_UNAVAILABLE").unwrap_or_default(),
        }
    }

    fn write_report(&self, report: &Report, failure_message: &str) -> Result<PathBuf, String> {
        let command: Vec<JsonValue> = report.rerun_command().iter().cloned().map(JsonValue::from).collect();
        let body = object([
            ("name", report.test_name().to_owned().into()),
            ("message", shorten(failure_message).into()),
            ("command", command.into()),
        ]);
        let written = match self.report(body, klamm_test_support::panic_location(failure_message)) {
            Ok(page) => report.write_file("html", &page),
            Err(error) if message_of(&error, "PAGE_MISSING").is_some() => {
                report.write_file("klamm", &recording(self)?)
            }
            Err(error) => return Err(error.to_string()),
        };
        written.map_err(|error| error.to_string())
    }

    fn freeze(self: Arc<Self>) -> Arc<dyn Evidence> {
        let recording = if self.has_report { recording(&self) } else { Ok(Vec::new()) };
        Arc::new(History { summary: self.summary(true), recording })
    }
}

fn recording(api: &Api) -> Result<Vec<u8>, String> {
    api.download("/v1/report/recording").map_err(|error| error.to_string())
}

fn shorten(failure_message: &str) -> String {
    failure_message.chars().take(MAX_MESSAGE_CHARS).collect()
}

/// The history of a cluster whose process may have exited.
struct History {
    summary: String,
    recording: Result<Vec<u8>, String>,
}

impl Evidence for History {
    fn summary(&self, _is_speculative: bool) -> String {
        self.summary.clone()
    }

    /// Converts the recording with `klamm view`. If that fails, the recording remains.
    fn write_report(&self, report: &Report, failure_message: &str) -> Result<PathBuf, String> {
        let recording =
            report.write_file("klamm", self.recording.as_ref()?).map_err(|error| error.to_string())?;
        let (Ok(program), html) = (binary::find(), recording.with_extension("html")) else {
            return Ok(recording);
        };
        let mut view = Command::new(program);
        view.arg("view").arg(&recording).arg("--output").arg(&html).stdin(Stdio::null());
        view.arg(format!("--test-name={}", report.test_name()));
        view.arg(format!("--test-failure={}", shorten(failure_message)));
        view.args(report.rerun_command().iter().map(|word| format!("--test-command={word}")));
        if !view.output().is_ok_and(|output| output.status.success()) {
            return Ok(recording);
        }
        // The report contains the recording, and a leftover copy does no harm.
        let _ = std::fs::remove_file(recording);
        Ok(html)
    }

    fn freeze(self: Arc<Self>) -> Arc<dyn Evidence> {
        self
    }
}
