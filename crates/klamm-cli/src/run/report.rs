//! The HTML report of a failed command.

use std::path::PathBuf;

use klamm_diagnosis::report::{Page, TestReport};
use klamm_test_support::Report;

use crate::secrets::SECRETS;

/// Returns `true` unless `KLAMM_REPORT` disables reports.
pub(crate) fn is_enabled() -> bool {
    std::env::var_os("KLAMM_REPORT").is_none_or(|value| value.is_empty())
        || klamm_test_support::is_enabled(None)
}

/// Writes the report of `program`. Returns a message with its path, or with the reason why there is
/// no report.
pub(super) fn write(program: &str, failure: &str, recording: anyhow::Result<Vec<u8>>) -> String {
    let name = format!("run {program}");
    let mut command = vec!["klamm".to_owned()];
    command.extend(std::env::args_os().skip(1).map(|word| word.to_string_lossy().into_owned()));
    let saved = recording.and_then(|recording| {
        let contents =
            TestReport::new(&name, &recording).with_failure(Some(failure), None).with_command(&command);
        save(&Report::named(&name), contents, &recording)
    });
    match saved {
        Ok(Saved { file, no_html: None }) => format!("report: {}", file.display()),
        Ok(Saved { file, no_html: Some(reason) }) => {
            format!("recording: {} (no HTML report: {reason})", file.display())
        }
        Err(error) => format!("no report was written: {error:#}"),
    }
}

/// A report's file.
pub(crate) struct Saved {
    pub(crate) file: PathBuf,
    /// The reason that the file is a recording instead of HTML.
    pub(crate) no_html: Option<String>,
}

/// Writes the HTML file or, if that fails, the recording.
pub(crate) fn save(report: &Report, contents: TestReport<'_>, recording: &[u8]) -> anyhow::Result<Saved> {
    let schemas = klamm_server::report_schemas(recording);
    let contents = contents.with_schemas(schemas.as_deref()).with_secrets(&SECRETS);
    match Page::load().and_then(|page| page.render_report(&contents)) {
        Ok(html) => Ok(Saved { file: report.write_file("html", html.as_bytes())?, no_html: None }),
        Err(error) => {
            Ok(Saved { file: report.write_file("klamm", recording)?, no_html: Some(error.to_string()) })
        }
    }
}
