//! The results of an exploration as an HTML page: its failures, and a row for each fault.

use std::path::{Path, PathBuf};

use klamm_diagnosis::report::{Page, StartData};
use klamm_explore::{Failure, Summary, Verdict, text};
use klamm_test_support::Report;
use serde_json::{Value, json};

use super::files::Reports;

/// Writes the overview into the directory of the failures' reports. `data` is the output of
/// `--json`. Returns `None` if reports are disabled.
pub(super) fn write(
    reports: &Reports<'_>,
    title: &str,
    summary: &Summary<'_>,
    mut data: Value,
) -> anyhow::Result<Option<PathBuf>> {
    if !reports.is_enabled {
        return Ok(None);
    }
    for list in ["failures", "undecided", "accepted", "caused_by_test", "flaky"] {
        for failure in data[list].as_array_mut().into_iter().flatten() {
            for link in ["report", "output"] {
                let name = failure[link].as_str().and_then(|file| Path::new(file).file_name());
                failure[link] = json!(name.map(|name| name.to_string_lossy()));
            }
        }
    }
    for (index, (_, trial)) in summary.trials().enumerate() {
        let has_trial =
            |failure: &Failure<'_>| failure.trials.iter().any(|(_, other)| std::ptr::eq(*other, trial));
        data["runs"][index]["failure"] = json!(summary.failures_with(Verdict::is_failed).position(has_trial));
        let report = summary.failures.iter().find(|failure| has_trial(failure));
        let report = report.and_then(|failure| failure.files.report.as_ref()?.file_name());
        if trial.verdict == Verdict::NeverFired {
            let run = &mut data["runs"][index];
            run["faults"] = trial.plan.0.iter().map(|step| step.describe(None)).collect();
            run["ending"] =
                json!(format!("it never fired, because {}", trial.run.unfired_reason(&trial.plan)));
        }
        data["runs"][index]["report"] = json!(report.map(|name| name.to_string_lossy()));
    }
    let skipped = summary.tests.iter().flat_map(|test| {
        test.skipped.iter().map(|plan| {
            let faults = Vec::from_iter(plan.0.iter().map(|step| step.describe(None)));
            json!({ "token": plan.to_string(), "test": test.name(), "faults": faults })
        })
    });
    data["skipped"] = skipped.collect();
    // The overview lists the side effects as the first warnings.
    let mut warnings = Vec::new();
    for effect in data["side_effects"].as_array().into_iter().flatten() {
        warnings.push(json!({ "finding": { "message": effect["message"] }, "tokens": effect["tokens"] }));
    }
    warnings.extend(data["warnings"].as_array().into_iter().flatten().cloned());
    data["warnings"] = json!(warnings);
    data["command"] = json!(title);
    data["headline"] =
        json!({ "verdict": text::verdict_phrase(summary), "coverage": text::coverage_phrase(summary) });
    let page = Page::load()?.render(&StartData::Exploration { exploration: &data });
    Ok(Some(Report::named(&reports.prefix).write_file("html", page.as_bytes())?))
}
