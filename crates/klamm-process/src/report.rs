//! The failure report that a failing test writes.

use std::panic::{AssertUnwindSafe, catch_unwind};

use klamm_failure::Report;
use tinyjson::JsonValue;

use crate::api::Api;
use crate::error::Error;
use crate::json::object;

/// The maximum length of the failure message, in characters. Some assertions print whole data sets.
const LONGEST: usize = 20_000;

/// Writes the report and prints its path. Errors are only printed, so that they do not hide the
/// test's own failure. `failure_message` is the reason for the failure if the test has not panicked
/// yet.
pub(crate) fn leave(api: &Api, report: Option<&Report>, said: Option<String>) {
    let Some(report) = report else { return };
    let said = said.or_else(klamm_failure::last_panic);
    // A second panic that unwinds out of a destructor aborts the process.
    let _ = catch_unwind(AssertUnwindSafe(|| match save(api, report, said) {
        Ok(line) => eprintln!("klamm: {line}"),
        Err(why) => eprintln!("klamm: failed to write the cluster report: {why}"),
    }));
}

fn save(api: &Api, report: &Report, said: Option<String>) -> Result<String, String> {
    let said = said.map(|said| said.chars().take(LONGEST).collect::<String>());
    let said = said.map_or(JsonValue::Null, JsonValue::from);
    let about = object([("name", report.test_name().to_owned().into()), ("said", said)]);
    let file = |ending, bytes: &[u8]| report.write_file(ending, bytes).map_err(|error| error.to_string());
    match api.send("/v1/report", about) {
        Ok(page) => {
            let file = file("html", &page)?;
            Ok(format!("the cluster report was written to {}; open it in a browser", file.display()))
        }
        Err(Error::Refused { name, .. }) if name == "PAGE_MISSING" => {
            let recording = api.file("/v1/report/recording");
            let file = file("klamm", &recording.map_err(|error| error.to_string())?)?;
            Ok(format!("to view the cluster's history, run: klamm view {}", file.display()))
        }
        Err(error) => Err(error.to_string()),
    }
}
