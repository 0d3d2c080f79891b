//! The results of an exploration as text.

use std::path::Path;

use klamm_findings::Finding;

use crate::class::{self, Class};
use crate::discovery::Test;
use crate::run::Run;
use crate::summary::{Failure, Files, Status, Summary, Warning};
use crate::trial::{Blame, Trial, Verdict};

/// The maximum number of entries in a list.
const MAX_LISTED: usize = 5;
/// The maximum number of findings that explain one failure.
const MAX_FINDINGS: usize = 2;

/// Returns the first line, which states the verdict and the coverage.
pub fn headline(summary: &Summary<'_>) -> String {
    let (coverage, fired) = (&summary.coverage, count(summary.coverage.fired, "fault"));
    let verdict = match (summary.exit_code(), summary.count(&Status::Flaky)) {
        (1, _) => format!("FAILED under {} of {fired}", summary.count(&Status::New)),
        (2, _) => "INCOMPLETE".to_owned(),
        _ if coverage.planned == 0 => "No fault was planned here".to_owned(),
        (_, 0) if summary.tests.iter().any(|test| !test.skipped.is_empty()) => {
            format!("PARTIAL: no failure under {fired}")
        }
        (_, 0) => format!("PASSED under {fired}"),
        (_, flaky) => format!("FLAKY: {} failed without a confirmed cause", count(flaky, "run")),
    };
    let apart = summary
        .failures
        .iter()
        .filter(|failure| matches!(failure.status, Status::Accepted(_) | Status::OfTest));
    let apart = match apart.map(|failure| failure.trials.len()).sum() {
        0 => String::new(),
        trials => format!(", not counting {} listed apart", count(trials, "failure")),
    };
    let tests = match coverage.tests {
        0 => String::new(),
        tests => format!(", in {} of {tests} tests with Kafka traffic", coverage.reached),
    };
    format!(
        "{verdict}{apart} ({} of {} planned faults fired{tests}; {:.1} s)",
        coverage.fired,
        coverage.planned,
        summary.duration.as_secs_f64()
    )
}

/// Returns the lines of the summary.
pub fn render(summary: &Summary<'_>) -> Vec<String> {
    let mut lines = vec![headline(summary)];
    let new = summary.failures.iter().filter(|failure| failure.status == Status::New);
    let mut previous = None;
    for (number, failure) in (1..).zip(new) {
        if previous.replace(failure.class) != Some(failure.class) {
            lines.push(String::new());
            lines.extend(heading(failure.class).lines().map(str::to_owned));
        }
        lines.push(String::new());
        let first = format!("{number}. ");
        let prefixes = [first.clone()].into_iter().chain(std::iter::repeat(" ".repeat(first.len())));
        lines.extend(prefixes.zip(describe(failure)).map(|(prefix, line)| prefix + &line));
    }
    let apart = |wanted: fn(&Status) -> bool| {
        let failures = summary.failures.iter().filter(|failure| wanted(&failure.status));
        shorten(failures.map(briefly).collect())
    };
    let unfired = summary.trials().filter(|(_, trial)| trial.verdict == Verdict::NeverFired);
    let unfired =
        unfired.map(|(test, trial)| format!("{}: {}", label(test, trial), trial.run.unfired_reason()));
    for (heading, entries) in [
        ("Not covered:", shorten(summary.coverage.gaps.clone())),
        ("Accepted:", apart(|status| matches!(status, Status::Accepted(_)))),
        ("Caused by the test, not the application:", apart(|status| *status == Status::OfTest)),
        (
            "Flaky (the failure did not repeat, or the fault did not cause it):",
            apart(|status| *status == Status::Flaky),
        ),
        ("Warnings from runs that passed:", summary.warnings.iter().map(warning).collect()),
        ("Never fired:", shorten(unfired.collect())),
        ("Stale entries of the baseline file, which no failure needs:", summary.stale.clone()),
        ("Notes:", summary.notes.clone()),
    ] {
        if !entries.is_empty() {
            lines.extend([String::new(), heading.to_owned()]);
            lines.extend(entries.iter().flat_map(|entry| entry.lines()).map(|line| format!("  {line}")));
        }
    }
    lines
}

const fn heading(class: Class) -> &'static str {
    match class {
        Class::Lost => "Lost records:",
        Class::Stuck => "Stuck (a hang, or no recovery):",
        Class::Duplicate => {
            "Duplicate or reordered records:\n\
             Kafka permits these with at-least-once delivery. Decide whether the application must handle a\n\
             record only once. If it need not, pass --allow duplicate."
        }
        Class::Error => {
            "Errors that reached the caller:\n\
             Kafka returns these errors in normal operation. Decide whether the application must recover, or\n\
             whether its caller retries or restarts it. In that case, pass --allow error."
        }
    }
}

/// Returns the lines that describe a failure.
pub fn describe(failure: &Failure<'_>) -> Vec<String> {
    let mut lines = failure.explanation.clone();
    let mut add = |label: &str, entries: Vec<String>| {
        let labels = [label].into_iter().chain(std::iter::repeat(""));
        lines.extend(labels.zip(shorten(entries)).map(|(label, entry)| format!("{label:10} {entry}")));
    };
    add("Test:", Vec::from_iter(failure.trials[0].0.name().map(str::to_owned)));
    let (first_test, first) = failure.trials[0];
    let other = |(test, trial): &(&Test, &Trial)| {
        let label = if std::ptr::eq(*test, first_test) { trial.plan.to_string() } else { label(test, trial) };
        if trial.run.ending == first.run.ending { label } else { format!("{label}: {}", trial.run.ending) }
    };
    add("Also with:", failure.trials[1..].iter().map(other).collect());
    add("Reproduce:", Vec::from_iter(failure.command.clone()));
    add("In a test:", Vec::from_iter(failure.snippet.clone()));
    add("Baseline:", failure.baseline_entries.iter().map(|entry| format!("{entry} # REASON")).collect());
    lines.extend(files(&failure.files));
    lines
}

/// Describes a failure that does not fail the exploration, in a few lines.
fn briefly(failure: &Failure<'_>) -> String {
    let (test, trial) = failure.trials[0];
    let others = match failure.trials.len() - 1 {
        0 => String::new(),
        others => format!(" and {others} more"),
    };
    let reason = match &failure.status {
        Status::Accepted(reason) => Some(format!("Accepted: {reason}")),
        _ => qualification(trial),
    };
    let first = format!("{}{others} ({}): {}", label(test, trial), failure.class, trial.run.ending);
    let rest = reason.into_iter().chain(files(&failure.files)).map(|line| format!("  {line}"));
    [first].into_iter().chain(rest).collect::<Vec<_>>().join("\n")
}

/// Returns a trial's token and, if it is one of several, its test.
pub fn label(test: &Test, trial: &Trial) -> String {
    test.id.as_ref().map_or_else(|| trial.plan.to_string(), |id| format!("{} in {id}", trial.plan))
}

/// Returns a sentence about whose failure a trial is, or about how often it occurs.
fn qualification(Trial { verdict, failed_of: (failed, runs), controls, .. }: &Trial) -> Option<String> {
    Some(match verdict {
        Verdict::Failed(diagnosis) => match diagnosis.blame {
            Blame::OwnClient => "The fault hit one of the test's own clients.".to_owned(),
            Blame::AdminCleanup => {
                "The test passed, and then its cleanup waited for an admin client.".to_owned()
            }
            Blame::ShortWait(pause) => format!(
                "The test also fails if the cluster only pauses for {:.1} s, so its wait is too short.",
                pause.as_secs_f64()
            ),
            Blame::ShorterThanFault => {
                "The test did not wait until five seconds after the fault's end; see --fault-duration."
                    .to_owned()
            }
            // A failure that the recording proves is not compared with runs without the fault.
            Blame::Application if failed == runs || *controls == 0 => return None,
            Blame::Application => {
                format!("It failed in {failed} of {runs} runs, and in 0 of {controls} without the fault.")
            }
        },
        Verdict::Unconfirmed => "The exploration ended before this was confirmed.".to_owned(),
        _ if *failed == 0 => "It failed before the fault fired.".to_owned(),
        _ => format!("It failed in {failed} of {runs} runs."),
    })
}

/// Returns sentences that lead from a trial's faults to its ending, with the fix for its class.
pub(crate) fn explain_trial(test: &Test, trial: &Trial, class: Class) -> Vec<String> {
    let mut findings: Vec<_> = class::new_findings(&trial.run, &test.reference).collect();
    findings.sort_by_key(|finding| !class.is_shown_by(finding));
    let mut lines = explain(&trial.run, &findings);
    let has_inserted = trial.plan.0.iter().any(|step| step.action.inserts());
    if class == Class::Error && !class::reports_error(&trial.run) && !has_inserted {
        lines.push("The recording shows no lost or duplicated record, so the cause is not known.".to_owned());
    }
    lines.extend(qualification(trial));
    let evidence = findings.first().filter(|finding| class.is_shown_by(finding));
    lines.extend(evidence.map(|finding| format!("Usual fix: {}.", finding.fix)));
    lines
}

/// Returns sentences that lead from a run's faults through these findings to its ending.
pub fn explain(run: &Run, findings: &[&Finding]) -> Vec<String> {
    let mut lines = run.journal.describe_faults();
    lines.extend(findings.iter().take(MAX_FINDINGS).map(|finding| format!("{}.", finding.message)));
    lines.extend(run.result.service_failure.iter().map(|failure| format!("The service {failure}")));
    lines.push(format!("Then {}", run.ending));
    lines
}

fn warning(Warning { finding, plans }: &Warning<'_>) -> String {
    let when = match &plans[..] {
        [] => "Without any fault".to_owned(),
        [plan] => format!("With {plan}"),
        [plan, others @ ..] => format!("With {plan} and {} more", others.len()),
    };
    format!("{}\n  {when}", finding.message)
}

/// Returns the lines that name a run's files.
pub fn files(Files { report, output, error }: &Files) -> impl Iterator<Item = String> + use<> {
    let is_html = |file: &Path| file.extension().is_some_and(|extension| extension == "html");
    let report = report.as_deref().map(|file| match is_html(file) {
        true => format!("Report:    {}", relative(file)),
        false => format!("Recording: {}", relative(file)),
    });
    let output = output.as_deref().map(|file| format!("Output:    {}", relative(file)));
    [report, output, error.as_ref().map(|error| format!("No report was written: {error}"))]
        .into_iter()
        .flatten()
}

/// Returns a path relative to the working directory, if it is inside it.
fn relative(file: &Path) -> String {
    let inside = std::env::current_dir().ok().and_then(|dir| file.strip_prefix(dir).ok());
    inside.unwrap_or(file).display().to_string()
}

pub(crate) fn count(number: usize, noun: &str) -> String {
    if number == 1 { format!("1 {noun}") } else { format!("{number} {noun}s") }
}

pub(crate) fn shorten(mut entries: Vec<String>) -> Vec<String> {
    if entries.len() > MAX_LISTED {
        let rest = entries.drain(MAX_LISTED - 1..).count();
        entries.push(format!("and {rest} more"));
    }
    entries
}
