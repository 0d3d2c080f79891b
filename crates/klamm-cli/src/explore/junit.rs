//! The results of an exploration as JUnit XML, with one test case for each plan.

use std::path::Path;

use anyhow::Context as _;
use klamm_explore::{Summary, Test, Trial, Verdict, text};

use crate::output::printable;

/// The start of the file, up to the attributes that vary.
const START: &str =
    "<?xml version=\"1.0\" encoding=\"UTF-8\"?>\n<testsuites>\n<testsuite name=\"klamm explore\"";

/// Checks that the results may be written to `file`.
pub(super) fn check_file(file: &Path) -> anyhow::Result<()> {
    klamm_server::check_replaceable(file, "a JUnit XML report", |start| start.starts_with(START.as_bytes()))
        .with_context(|| format!("--junit: cannot write {}", file.display()))
}

pub(super) fn render(summary: &Summary<'_>) -> String {
    let tried = summary.trials().map(|(test, trial)| {
        case(
            test.name(),
            &trial.plan.to_string(),
            trial.run.real_duration.as_secs_f64(),
            &(result(summary, trial) + &side_effects(trial)),
        )
    });
    let untried = |test: &Test| {
        Vec::from_iter(
            test.skipped
                .iter()
                .map(|plan| case(test.name(), &plan.to_string(), 0.0, &skip("it was not tried"))),
        )
    };
    let gaps = &summary.coverage.gaps;
    let errors =
        gaps.iter().map(|gap| case(None, "coverage", 0.0, &format!("<error message=\"{}\"/>", escape(gap))));
    let cases: String = tried.chain(summary.tests.iter().flat_map(untried)).chain(errors).collect();
    let passed = summary.trials().filter(|(_, trial)| trial.verdict == Verdict::Passed).count();
    let (failures, undecided) = (summary.count(Verdict::is_failed), summary.count(Verdict::is_undecided));
    let planned = summary.coverage.planned;
    format!(
        "{START} tests=\"{}\" failures=\"{failures}\" errors=\"{}\" skipped=\"{}\" time=\"{:.3}\">\n{cases}</testsuite>\n\
         </testsuites>\n",
        planned + gaps.len(),
        undecided + gaps.len(),
        planned - failures - undecided - passed,
        summary.duration.as_secs_f64(),
    )
}

fn case(test: Option<&str>, name: &str, seconds: f64, result: &str) -> String {
    let class = escape(test.unwrap_or("klamm.explore"));
    format!("<testcase classname=\"{class}\" name=\"{name}\" time=\"{seconds:.3}\">{result}</testcase>\n")
}

fn result(summary: &Summary<'_>, trial: &Trial) -> String {
    let ending = &trial.run.ending;
    let failure = summary
        .failures
        .iter()
        .find(|failure| failure.trials.iter().any(|(_, other)| std::ptr::eq(*other, trial)));
    let Some(failure) = failure else {
        return match trial.verdict {
            Verdict::Passed => String::new(),
            _ => skip(&format!("never fired: {}", trial.run.unfired_reason(&trial.plan))),
        };
    };
    match (failure.verdict, &failure.acceptance) {
        (_, Some(reason)) => skip(&format!("accepted ({reason}): {ending}")),
        (Verdict::Flaky, _) => skip(&format!("flaky: {ending}")),
        (Verdict::OwnClient, _) => skip(&format!("caused by the test: {ending}")),
        (verdict, _) => {
            let element = if verdict.is_failed() { "failure" } else { "error" };
            let lines = Vec::from_iter(text::describe(failure).iter().map(|line| escape(&line.to_string())))
                .join("\n");
            format!(
                "<{element} message=\"{}\" type=\"{}\">{lines}</{element}>",
                escape(ending),
                failure.class
            )
        }
    }
}

fn side_effects(trial: &Trial) -> String {
    let lines = Vec::from_iter(trial.side_effects.iter().map(|effect| escape(&effect.sentence())));
    if lines.is_empty() { String::new() } else { format!("<system-out>{}</system-out>", lines.join("\n")) }
}

fn skip(reason: &str) -> String {
    format!("<skipped message=\"{}\"/>", escape(reason))
}

/// Escapes text for an element or an attribute. XML allows neither control characters nor U+FFFE
/// and U+FFFF.
fn escape(text: &str) -> String {
    let text = printable(text).replace(['\u{fffe}', '\u{ffff}'], "\u{fffd}");
    text.replace('&', "&amp;").replace('<', "&lt;").replace('>', "&gt;").replace('"', "&quot;")
}
