//! The results of an exploration as an HTML page: fault points against outcomes.

use std::ffi::OsString;
use std::path::{Path, PathBuf};

use klamm_explore::{Plan, Search, Step};
use klamm_studio_assets::{Page, StartData};
use serde_json::{Value, json};

use super::json;
use super::summary::Summary;
use crate::run::report::{self, Saved};

/// Writes the overview into the directory of the failures' reports. Returns `None` if reports are
/// disabled.
pub(super) fn write(
    command: &[OsString],
    search: &Search,
    summary: &Summary<'_>,
) -> anyhow::Result<Option<PathBuf>> {
    if !report::is_enabled() {
        return Ok(None);
    }
    let command = Vec::from_iter(command.iter().map(|word| word.to_string_lossy())).join(" ");
    let page = Page::load()?.render(&StartData::Exploration { exploration: &data(&command, summary) });
    let save = |report: &klamm_test_report::Report| {
        Ok(Saved { file: report.write_file("html", page.as_bytes())?, no_html: None })
    };
    let name = match search.shard {
        (index, 2..) => format!("explore shard{}", index + 1),
        _ => "explore".to_owned(),
    };
    Ok(Some(report::named(&name, save)?.file))
}

/// Returns the output of `--json`, with the parts of each token and with relative links.
fn data(command: &str, summary: &Summary<'_>) -> Value {
    let mut data = json::render(summary);
    let file_name = |file: &Option<PathBuf>| {
        json!(file.as_deref().and_then(Path::file_name).map(|name| name.to_string_lossy()))
    };
    for (index, failure) in summary.failures.iter().enumerate() {
        data["failures"][index]["report"] = file_name(&failure.files.report);
        data["failures"][index]["output"] = file_name(&failure.files.output);
    }
    let plans = summary.results.trials.iter().map(|trial| &trial.plan).chain(&summary.results.skipped);
    let steps = |plan: &Plan| (plan.to_string(), Value::from_iter(plan.0.iter().map(step)));
    data["steps"] = plans.map(steps).collect();
    data["command"] = json!(command);
    data["flaky_control"] = json!(summary.results.failed_control.as_ref().map(|run| &run.detail.ending));
    data
}

fn step(Step { action, point, .. }: &Step) -> Value {
    json!({
        "action": action.name(),
        "api": format!("{:?}", point.api),
        "client": point.client,
        "group": point.group,
        "topic": point.topic,
        "partition": point.partition,
        "position": point.position,
    })
}
