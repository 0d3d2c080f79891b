//! The HTML report of a failed command.

use klamm_studio_assets::{PageError, StartData};
use klamm_test_report::Report;

/// Returns `true` unless `KLAMM_REPORT` disables reports.
pub(super) fn is_enabled() -> bool {
    std::env::var_os("KLAMM_REPORT").is_none_or(|value| value.is_empty())
        || klamm_test_report::is_enabled(None)
}

/// Writes the report of `program`. Returns a message with its path, or with the reason why there is
/// no report.
pub(super) fn write(program: &str, failure: &str, recording: anyhow::Result<Vec<u8>>) -> String {
    let written = recording.and_then(|recording| {
        std::thread::scope(|scope| {
            // A `Report` takes its name from the current thread, as a Rust test does.
            let thread = std::thread::Builder::new().name(format!("run {program}"));
            let writer =
                thread.spawn_scoped(scope, || save(&Report::for_current_test(), failure, &recording))?;
            writer.join().unwrap_or_else(|panic| std::panic::resume_unwind(panic))
        })
    });
    written.unwrap_or_else(|error| format!("no report was written: {error:#}"))
}

/// Writes the HTML file or, if the web UI is not available, the recording.
fn save(report: &Report, failure: &str, recording: &[u8]) -> anyhow::Result<String> {
    let start = StartData::Recorded { name: report.test_name(), recording, failure_message: Some(failure) };
    match klamm_studio_assets::page(&start) {
        Ok(html) => Ok(format!("report: {}", report.write_file("html", html.as_bytes())?.display())),
        Err(missing) => {
            let file = report.write_file("klamm", recording)?;
            let reason = match missing {
                PageError::NotEmbedded => "this klamm was built without the web UI".to_owned(),
                _ => missing.to_string(),
            };
            Ok(format!("recording: {} (no HTML report: {reason})", file.display()))
        }
    }
}
