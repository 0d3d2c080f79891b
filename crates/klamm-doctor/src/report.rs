//! The JSON report.

use std::collections::BTreeMap;

use serde_json::{Value, json};

use crate::findings::Finding;
use crate::observed::Observed;
use crate::score::Score;

/// Returns the report as one JSON object. docs/guides/doctor.md describes its fields.
pub fn report(seen: &Observed, findings: &[Finding], score: &Score) -> Value {
    let lost: BTreeMap<_, _> = score.lost.iter().map(|(area, lost)| (area.to_string(), lost)).collect();
    let gaps: Vec<_> = seen.gaps.iter().map(|gap| json!({ "what": gap.what, "why": gap.why })).collect();
    json!({
        "cluster": seen.cluster_id,
        "level": score.level.to_string(),
        "score": score.points,
        "lost": lost,
        "findings": findings.iter().map(finding).collect::<Vec<_>>(),
        "not_looked_at": gaps,
    })
}

fn finding(finding: &Finding) -> Value {
    let subject =
        |subject: &crate::findings::Subject| json!({ "name": subject.name, "detail": subject.detail });
    let otherwise =
        finding.otherwise.as_ref().map(|other| json!({ "when": other.when, "command": other.command }));
    json!({
        "kind": finding.kind,
        "severity": finding.severity.to_string(),
        "area": finding.area.to_string(),
        "title": finding.title,
        "meaning": finding.meaning,
        "since": finding.since,
        "subjects": finding.subjects.iter().map(subject).collect::<Vec<_>>(),
        "advice": finding.advice,
        "commands": finding.commands,
        "otherwise": otherwise,
    })
}
