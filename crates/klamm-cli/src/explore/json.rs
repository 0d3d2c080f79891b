//! The results of an exploration as JSON.

use std::path::PathBuf;

use klamm_explore::{
    Blame, Failure, Outcome, Status, Summary, Test, Trial, Unexplored, Verdict, Warning, text,
};
use klamm_findings::Finding;
use serde_json::{Value, json};

pub(super) fn render(summary: &Summary<'_>) -> Value {
    let failures =
        |wanted: fn(&Status) -> bool| summary.failures.iter().filter(move |failure| wanted(&failure.status));
    let skipped = summary.tests.iter().flat_map(|test| &test.skipped);
    let coverage = &summary.coverage;
    json!({
        "exit_code": summary.exit_code(),
        "text": super::join(&text::render(summary)),
        "seconds": summary.duration.as_secs_f64(),
        "coverage": {
            "planned": coverage.planned,
            "fired": coverage.fired,
            "tests": coverage.tests,
            "reached": coverage.reached,
            "gaps": coverage.gaps,
        },
        "runs": Vec::from_iter(summary.trials().map(trial)),
        "skipped": Vec::from_iter(skipped.map(ToString::to_string)),
        "failures": Vec::from_iter(failures(|status| *status == Status::New).map(failure)),
        "accepted": Vec::from_iter(failures(|status| matches!(status, Status::Accepted(_))).map(failure)),
        "caused_by_test": Vec::from_iter(failures(|status| *status == Status::OfTest).map(failure)),
        "flaky": Vec::from_iter(failures(|status| *status == Status::Flaky).map(flaky)),
        "warnings": Vec::from_iter(summary.warnings.iter().map(warning)),
        "stale": summary.stale,
        "notes": summary.notes,
    })
}

/// Returns an element of `tests`.
pub(super) fn test(test: &Test, summary: &Summary<'_>) -> Value {
    let text = super::join(&text::render(summary));
    json!({ "id": test.name(), "members": test.members, "exit_code": summary.exit_code(), "text": text })
}

/// Returns the element of `tests` for a test that got no faults.
pub(super) fn unexplored(Unexplored { id, reason, .. }: &Unexplored) -> Value {
    let text = super::join(&[format!("INCOMPLETE: the test was not explored, because {reason}")]);
    json!({ "id": id, "members": [id], "exit_code": super::NOT_EXPLORED, "text": text })
}

fn trial((test, trial): (&Test, &Trial)) -> Value {
    let Trial { plan, verdict, run, failed_of, .. } = trial;
    let verdict = match verdict {
        Verdict::Passed => "passed",
        Verdict::Failed(_) if run.outcome == Outcome::TimedOut => "timed-out",
        Verdict::Failed(_) => "failed",
        Verdict::Flaky | Verdict::Unconfirmed => "flaky",
        Verdict::NeverFired => "never-fired",
    };
    json!({
        "token": plan.to_string(),
        "test": test.name(),
        "verdict": verdict,
        "class": trial.diagnosis().map(|diagnosis| diagnosis.class.name()),
        "caused_by": trial.diagnosis().map(|diagnosis| match diagnosis.blame {
            Blame::Application => "application",
            Blame::OwnClient | Blame::AdminCleanup => "own-client",
            Blame::ShortWait(_) | Blame::ShorterThanFault => "short-wait",
        }),
        "failed_runs": failed_of.0,
        "fired_runs": failed_of.1,
        "faults": run.journal.describe_faults(),
        "ending": run.ending,
        "findings": Vec::from_iter(run.findings.iter().map(finding)),
        "seconds": run.result.duration.as_secs_f64(),
    })
}

fn failure(failure: &Failure<'_>) -> Value {
    json!({
        "class": failure.class.name(),
        "test": failure.trials[0].0.name(),
        "tokens": Vec::from_iter(failure.trials.iter().map(|(_, trial)| trial.plan.to_string())),
        "explanation": failure.explanation,
        "reproduce": failure.command,
        "snippet": failure.snippet,
        "baseline": failure.baseline_entries,
        "report": path(failure.files.report.as_ref()),
        "output": path(failure.files.output.as_ref()),
    })
}

fn flaky(flaky: &Failure<'_>) -> Value {
    let mut value = failure(flaky);
    value["token"] = value["tokens"][0].clone();
    value
}

fn path(file: Option<&PathBuf>) -> Option<String> {
    file.map(|file| file.display().to_string())
}

fn warning(warning: &Warning<'_>) -> Value {
    json!({ "finding": finding(warning.finding), "tokens": Vec::from_iter(warning.plans.iter().map(ToString::to_string)) })
}

fn finding(finding: &Finding) -> Value {
    json!({ "kind": finding.kind.name(), "client": finding.client, "message": finding.message, "fix": finding.fix })
}
