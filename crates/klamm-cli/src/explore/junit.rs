//! The results of an exploration as JUnit XML, with one test case for each plan.

use klamm_explore::{Plan, Trial, Verdict};

use super::execution::Detail;
use super::summary::{self, Summary};
use super::text;
use crate::output::sanitize;

pub(super) fn render(summary: &Summary<'_>) -> String {
    let (trials, skipped) = (&summary.results.trials, &summary.results.skipped);
    let tried =
        trials.iter().map(|it| case(&it.plan, it.run.detail.duration.as_secs_f64(), &result(summary, it)));
    let untried = skipped.iter().map(|plan| case(plan, 0.0, &skip("the budget ended")));
    let tests = trials.len() + skipped.len();
    let failures = trials.iter().filter(|trial| trial.is_failure()).count();
    format!(
        "<?xml version=\"1.0\" encoding=\"UTF-8\"?>\n<testsuites>\n<testsuite name=\"klamm explore\" \
         tests=\"{tests}\" failures=\"{failures}\" errors=\"0\" skipped=\"{}\" time=\"{:.3}\">\n{}</testsuite>\n\
         </testsuites>\n",
        tests - failures - summary.count(Verdict::Passed),
        summary.duration.as_secs_f64(),
        tried.chain(untried).collect::<String>()
    )
}

fn case(plan: &Plan, seconds: f64, result: &str) -> String {
    format!(
        "<testcase classname=\"klamm.explore\" name=\"{plan}\" time=\"{seconds:.3}\">{result}</testcase>\n"
    )
}

fn result(summary: &Summary<'_>, trial: &Trial<Detail>) -> String {
    let ending = &trial.run.detail.ending;
    match trial.verdict {
        Verdict::Passed => String::new(),
        Verdict::Flaky => skip(&format!("flaky: {ending}")),
        Verdict::NeverFired => skip(&format!("never fired: {}", summary::unfired_reason(&trial.run))),
        Verdict::Failed | Verdict::TimedOut => {
            let group =
                summary.failures.iter().find(|it| it.trials.iter().any(|other| other.plan == trial.plan));
            let lines: Vec<_> =
                group.into_iter().flat_map(text::describe).map(|line| escape(&line)).collect();
            format!("<failure message=\"{}\">{}</failure>", escape(ending), lines.join("\n"))
        }
    }
}

fn skip(reason: &str) -> String {
    format!("<skipped message=\"{}\"/>", escape(reason))
}

/// Escapes text for an element or an attribute. XML allows neither control characters nor U+FFFE
/// and U+FFFF.
fn escape(text: &str) -> String {
    let text = sanitize(text).replace(['\u{fffe}', '\u{ffff}'], "\u{fffd}");
    text.replace('&', "&amp;").replace('<', "&lt;").replace('>', "&gt;").replace('"', "&quot;")
}
