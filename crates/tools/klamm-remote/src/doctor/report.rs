//! The JSON report.

use klamm_sorted::SortedMap;
use serde_json::{Value, json};

use crate::doctor::findings::Finding;
use crate::doctor::observed::Observed;
use crate::doctor::score::Score;

/// Returns the report as one JSON object. docs/reference/doctor.md describes its fields.
pub fn report(observed: &Observed, findings: &[Finding], score: &Score) -> Value {
    let lost: SortedMap<_, _> = score.deducted.iter().map(|(area, lost)| (area.to_string(), lost)).collect();
    let gaps: Vec<_> = observed
        .gaps
        .iter()
        .map(|gap| json!({ "area": gap.area.to_string(), "what": gap.what, "why": gap.reason }))
        .collect();
    json!({
        "cluster": observed.cluster_id,
        "level": score.level.to_string(),
        "score": score.points,
        "lost": lost,
        "findings": findings.iter().map(finding).collect::<Vec<_>>(),
        "skipped_checks": gaps,
    })
}

fn finding(finding: &Finding) -> Value {
    let subject = |subject: &crate::doctor::findings::Subject| json!({ "name": subject.name, "detail": subject.detail });
    let fallback =
        finding.fallback.as_ref().map(|other| json!({ "when": other.when, "command": other.command }));
    json!({
        "kind": finding.kind,
        "severity": finding.severity.to_string(),
        "area": finding.area.to_string(),
        "title": finding.title,
        "meaning": finding.impact,
        "since": finding.since,
        "subjects": finding.subjects.iter().map(subject).collect::<Vec<_>>(),
        "advice": finding.advice,
        "commands": finding.commands,
        "alternative": fallback,
    })
}
