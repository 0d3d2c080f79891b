//! The endpoints that analyze the cluster's run.

use klamm_diagnosis::{Analysis, FindingKind, analyze_since};
use klamm_server::{NoRecording, seed_hint};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::error::ApiError;
use crate::route::{Route, get, query_json};

/// The selection of findings.
#[derive(Debug, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
struct FindingsQuery {
    /// The kinds of findings that are not violations, separated by commas.
    allow: Option<String>,
    /// Whether to omit what happened before the last `POST /v1/steps/end` that passed, in earlier
    /// tests.
    current_test: Option<bool>,
}

/// The findings of the run so far.
#[derive(Debug, Serialize, JsonSchema)]
struct Findings {
    #[serde(flatten)]
    analysis: Analysis,
    /// All findings and faults as text.
    text: String,
    /// About ten lines with the first findings and faults. Empty if there is nothing to report.
    summary: String,
    /// The lines that a failed test prints: what is proven, what the test did, at most one guess,
    /// and the seed.
    explanation: String,
    /// The message of a failed assertion, if the findings are incomplete, or include a warning or
    /// an error that is not allowed.
    violations: Option<String>,
}

/// The point up to which findings have been cleared.
#[derive(Debug, Serialize, JsonSchema)]
struct ClearedFindings {
    /// The id of the latest trace event.
    event: u64,
}

pub(super) fn routes() -> Vec<Route> {
    let clear = get(
        ("POST", "/v1/findings/clear"),
        "clearFindings",
        "Omits the findings and faults so far from later responses.",
        |hosted, _| {
            let server = hosted.server();
            server.clear_findings();
            Ok(ClearedFindings { event: server.findings_start().0 })
        },
    );
    let findings = query_json(
        ("GET", "/v1/findings"),
        "findings",
        "Returns what happened to the clients' records, such as lost, duplicated, skipped and \
         redelivered ones, and the faults that fired. Requires `klamm serve --report`.",
        |hosted, _, FindingsQuery { allow, current_test }| {
            let allowed = allow.iter().flat_map(|kinds| kinds.split(',')).filter(|kind| !kind.is_empty());
            let allowed: Result<Vec<FindingKind>, _> = allowed.map(str::parse).collect();
            let allowed = allowed.map_err(|error| ApiError::invalid(error.to_string()))?;
            let seed_hint = seed_hint(hosted.server().seed());
            let recording = hosted.server().recording().map_err(|reason| unavailable(reason, &seed_hint))?;
            let mut since = hosted.server().findings_start();
            if current_test == Some(true) {
                since = since.max(hosted.session_start());
            }
            let analysis = analyze_since(&recording[..], since)
                .map_err(|error| ApiError::conflict("RECORDING_FAILED", error.to_string()))?;
            let (text, summary) = (analysis.to_string(), analysis.summary());
            let explanation = format!("{}\n{seed_hint}", analysis.explanation()).trim_start().to_owned();
            Ok(Findings { text, summary, explanation, violations: analysis.violations(&allowed), analysis })
        },
    );
    vec![findings, clear]
}

/// Returns the error that a failed test prints in place of the explanation.
fn unavailable(reason: NoRecording, seed_hint: &str) -> ApiError {
    let (name, advice) = match reason {
        NoRecording::Off => ("REPORT_OFF", "; unset KLAMM_REPORT, or pass --report to klamm serve"),
        NoRecording::OldData => ("FINDINGS_UNAVAILABLE", ""),
        NoRecording::TooLarge => ("FINDINGS_UNAVAILABLE", "; record to a file, and run klamm findings FILE"),
    };
    ApiError::conflict(name, format!("findings are unavailable: {reason}{advice}; {seed_hint}"))
}
