//! The HTML report of `klamm scenario run --html`.

use klamm_scenario::report::{html, json};
use klamm_scenario::{Report, syntax};
use klamm_studio_assets::{PageError, StartData};

use super::{NamedText, Run};
use crate::errors::UsageError;

/// Renders the HTML report for the runs of `files`.
pub(super) fn render(run: &Run, files: &[NamedText], reports: &[Report]) -> Result<String, UsageError> {
    let json;
    let start = match files {
        // Embed the source only if it contains no passwords.
        [(name, text)] if run.is_reproducible_from_source() && !syntax::has_secrets(text) => {
            StartData::Text { name, text }
        }
        _ => {
            json = json::render(reports).to_string();
            StartData::Reports { reports: &json }
        }
    };
    match klamm_studio_assets::page(&start) {
        Ok(page) => Ok(page),
        // A build with only a Rust toolchain does not include the studio, so fall back to the basic
        // report.
        Err(PageError::NotEmbedded) => Ok(html::render(reports)),
        Err(missing) => Err(UsageError(missing.to_string())),
    }
}

impl Run {
    /// Returns whether the file alone determines the run, so that the HTML report can reproduce it.
    const fn is_reproducible_from_source(&self) -> bool {
        self.seed.is_none() && self.repeat == 1 && !self.live && self.bootstrap.is_none()
    }
}
