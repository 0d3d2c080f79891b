//! The failure report that a failing test writes.

use std::panic::{AssertUnwindSafe, catch_unwind};

use klamm_test_support::{ENABLE_REPORT_HINT, Report};
use tinyjson::JsonValue;

use crate::api::Api;
use crate::error::Error;
use crate::json::object;

/// The maximum length of the failure message, in characters. Some assertions print whole data sets.
const MAX_MESSAGE_CHARS: usize = 20_000;

/// Prints the findings, writes the report and prints its path. Errors are only printed, so that
/// they do not hide the test's own failure. `failure_message` is the reason for the failure if the
/// test has not panicked yet.
pub(crate) fn write(api: &Api, report: Option<&Report>, failure_message: Option<String>) {
    crate::findings::print_summary(api, report.is_none().then_some(ENABLE_REPORT_HINT));
    let Some(report) = report else { return };
    let failure_message = failure_message.or_else(klamm_test_support::last_panic);
    // A second panic that unwinds out of a destructor aborts the process.
    let _ = catch_unwind(AssertUnwindSafe(|| match save(api, report, failure_message) {
        Ok(line) => eprintln!("klamm: {line}"),
        Err(error) => eprintln!("klamm: failed to write the cluster report: {error}"),
    }));
}

fn save(api: &Api, report: &Report, failure_message: Option<String>) -> Result<String, String> {
    let failed_at = failure_message.as_deref().and_then(klamm_test_support::panic_location);
    let failure_message = failure_message
        .as_ref()
        .map(|failure_message| failure_message.chars().take(MAX_MESSAGE_CHARS).collect::<String>());
    let failure_message = failure_message.map_or(JsonValue::Null, JsonValue::from);
    let body = object([("name", report.test_name().to_owned().into()), ("said", failure_message)]);
    let file =
        |extension, bytes: &[u8]| report.write_file(extension, bytes).map_err(|error| error.to_string());
    match api.report(body, failed_at) {
        Ok(page) => {
            let file = file("html", &page)?;
            Ok(format!("the cluster report was written to {}; open it in a browser", file.display()))
        }
        Err(Error::Refused { name, .. }) if name == "PAGE_MISSING" => {
            let recording = api.download("/v1/report/recording");
            let file = file("klamm", &recording.map_err(|error| error.to_string())?)?;
            Ok(format!("to view the cluster's history, run: klamm view {}", file.display()))
        }
        Err(error) => Err(error.to_string()),
    }
}
