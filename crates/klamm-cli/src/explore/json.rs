//! The results of an exploration as JSON.

use std::path::PathBuf;

use klamm_diagnosis::Finding;
use klamm_explore::{
    Class, Ending, Failure, SideEffect, SideEffectGroup, Style, Summary, Test, Trial, Unexplored, Verdict,
    Warning, text,
};
use serde_json::{Value, json};

use klamm_explore::supervisor::exploration::plain;

pub(super) fn render(summary: &Summary<'_>) -> Value {
    let failures = |is_wanted| Vec::from_iter(summary.failures_with(is_wanted).map(failure));
    let skipped = summary.tests.iter().flat_map(|test| &test.skipped);
    let coverage = &summary.coverage;
    json!({
        "exit_code": summary.exit_code(),
        "text": plain(&text::Layout::new(summary).with_problems_first()),
        "seconds": summary.duration.as_secs_f64(),
        "virtual_seconds": summary.virtual_duration.map(|duration| duration.as_secs_f64()),
        "coverage": {
            "planned": coverage.planned,
            "fired": coverage.fired,
            "tests": coverage.tests,
            "reached": coverage.reached,
            "gaps": coverage.gaps,
        },
        "runs": Vec::from_iter(summary.trials().map(|(test, tried)| trial(test, tried, summary.virtual_duration.is_some()))),
        "skipped": Vec::from_iter(skipped.map(ToString::to_string)),
        "never_ran": coverage.never_ran,
        "failures": failures(Verdict::is_failed),
        "undecided": failures(Verdict::is_undecided),
        "accepted": failures(Verdict::is_accepted),
        "caused_by_test": failures(|verdict| verdict == Verdict::OwnClient),
        "flaky": Vec::from_iter(summary.failures_with(|verdict| verdict == Verdict::Flaky).map(flaky)),
        "warnings": Vec::from_iter(summary.warnings.iter().map(warning)),
        "side_effects": Vec::from_iter(summary.side_effects.iter().map(side_effect_group)),
        "stale": summary.stale,
        "not_tried": summary.not_tried,
        "notes": ([&summary.not_tried[..], &summary.notes[..]].concat()),
    })
}

/// Returns an element of `tests`.
pub(super) fn test(test: &Test, summary: &Summary<'_>) -> Value {
    let text = plain(&text::Layout::new(summary).with_problems_first());
    json!({ "id": test.name(), "members": test.members, "exit_code": summary.exit_code(), "text": text })
}

/// Returns the element of `tests` for a test that got no faults.
pub(super) fn unexplored(Unexplored { id, reason, .. }: &Unexplored) -> Value {
    let text = super::join(&[format!("INCOMPLETE: the test was not explored, because {reason}")]);
    json!({ "id": id, "members": [id], "exit_code": super::NOT_EXPLORED, "text": text })
}

fn trial(test: &Test, trial: &Trial, is_virtual: bool) -> Value {
    let Trial { plan, verdict, class, run, failed_runs, fired_runs, .. } = trial;
    let caused_by = match verdict {
        Verdict::Failed | Verdict::MaybeLost | Verdict::MaybeOffset | Verdict::Accepted => {
            Some("application")
        }
        Verdict::OwnClient | Verdict::MaybeOwnClient => Some("own-client"),
        Verdict::ShortWait | Verdict::AcceptedShortWait => Some("short-wait"),
        Verdict::Flaky
        | Verdict::Unrepeated
        | Verdict::Unconfirmed
        | Verdict::NeverFired
        | Verdict::Passed => None,
    };
    let name = match verdict {
        Verdict::Passed => "passed",
        Verdict::NeverFired => "never-fired",
        Verdict::Flaky => "flaky",
        Verdict::OwnClient => "caused-by-test",
        _ if verdict.is_accepted() => "accepted",
        _ if verdict.is_undecided() => "undecided",
        _ if run.result.ending == Ending::TimedOut => "timed-out",
        _ => "failed",
    };
    json!({
        "token": plan.to_string(),
        "test": test.name(),
        "verdict": name,
        "exit_code": verdict.exit_code(),
        "class": class.filter(|_| *verdict != Verdict::Flaky).map(Class::name),
        "caused_by": caused_by,
        "failed_runs": failed_runs,
        "fired_runs": fired_runs,
        "faults": run.journal.describe_faults(),
        "ending": run.ending,
        "side_effects": Vec::from_iter(trial.side_effects.iter().map(side_effect)),
        "findings": Vec::from_iter(run.warnings().map(finding)),
        "seconds": run.real_duration.as_secs_f64(),
        "virtual_seconds": is_virtual.then_some(run.result.duration.as_secs_f64()),
    })
}

fn failure(failure: &Failure<'_>) -> Value {
    let suggestions = failure.suggestions.iter().map(ToString::to_string);
    json!({
        "class": failure.class.name(),
        "test": failure.trials[0].0.name(),
        "tokens": Vec::from_iter(failure.trials.iter().map(|(_, trial)| trial.plan.to_string())),
        "explanation": Vec::from_iter(failure.explanation.iter().map(ToString::to_string).chain(suggestions)),
        "options": Vec::from_iter(failure.suggestions.iter().map(|suggestion| &suggestion.arguments)),
        "reproduce": failure.command,
        "snippet": failure.snippet,
        "baseline": failure.baseline_entries,
        "fix": fix(failure),
        "replaces": failure.replaced_entries,
        "report": path(failure.files.report.as_ref()),
        "output": path(failure.files.output.as_ref()),
    })
}

/// Renders the usual fix without its label, and the index of its sentence in `explanation`.
fn fix(failure: &Failure<'_>) -> Option<Value> {
    let lines = text::sentences(&failure.explanation);
    let index = lines.iter().position(|line| line.style == Style::Fix)?;
    Some(json!({ "index": index, "text": lines[index].text }))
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

fn side_effect(effect: &SideEffect) -> Value {
    json!({ "kind": effect.kind.name(), "message": effect.sentence() })
}

fn side_effect_group(group: &SideEffectGroup<'_>) -> Value {
    let mut value = side_effect(group.effect);
    value["tokens"] = group.plans.iter().map(ToString::to_string).collect();
    value
}

fn finding(finding: &Finding) -> Value {
    json!({ "kind": finding.kind.name(), "client": finding.client, "message": finding.message, "fix": finding.fix })
}
