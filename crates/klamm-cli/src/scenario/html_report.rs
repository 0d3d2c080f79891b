//! The HTML report of `klamm scenario run --html`.

use klamm_report::{Page, StartData};
use klamm_scenario::report::json;
use klamm_scenario::{Report, syntax};

use super::{NamedText, Run};
use crate::errors::UsageError;

/// Renders the HTML report for the runs of `files`.
pub(super) fn render(run: &Run, files: &[NamedText], reports: &[Report]) -> Result<String, UsageError> {
    let page = Page::load().map_err(|error| UsageError(error.to_string()))?;
    Ok(match files {
        // The engine runs the source again. It is embedded only if it contains no passwords.
        [(name, text)]
            if page.has_engine() && run.is_reproducible_from_source() && !syntax::has_secrets(text) =>
        {
            page.render(&StartData::Text { name, text })
        }
        _ => page.render(&StartData::Reports { reports: &json::render(reports) }),
    })
}

impl Run {
    /// Returns whether the file alone determines the run, so that the HTML report can reproduce it.
    const fn is_reproducible_from_source(&self) -> bool {
        self.seed.is_none() && self.repeat == 1 && !self.live && self.bootstrap.is_none()
    }
}
