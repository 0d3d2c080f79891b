//! The result of an analysis, and its text forms.

use std::fmt;

use klamm_common::trace::phrases::List;
use klamm_sorted::DynSort as _;

use crate::account::finding_lines;
use crate::faults::FiredFault;
use crate::finding::{Finding, FindingKind, Guarantee, Severity};
use crate::text::{abridge, count};

/// The maximum number of lines about faults in a summary.
const SUMMARY_FAULTS: usize = 3;

/// The findings of a run, and the faults that fired in it.
#[derive(Debug, Clone, PartialEq, Eq)]
#[cfg_attr(feature = "serialize", derive(serde::Serialize))]
#[cfg_attr(feature = "json", derive(serde::Deserialize, schemars::JsonSchema))]
#[non_exhaustive]
pub struct Analysis {
    /// The findings, ordered by descending severity and then by time. Those that only restate a
    /// fault come after its consequences.
    pub findings: Vec<Finding>,
    /// The faults that fired, including crashes and shutdowns of nodes, ordered by time.
    pub faults: Vec<FiredFault>,
    /// The reason why findings may be missing, if there is one.
    pub incomplete: Option<String>,
    /// The possible causes of a failed test, with the most likely first. These are the findings,
    /// the rejected requests, and guesses that healthy runs can have too.
    #[cfg_attr(feature = "json", serde(default))]
    pub diagnoses: Vec<Finding>,
    /// A line each about the topics, the groups and the clients, and the explanations of the
    /// clients that are stuck.
    #[cfg_attr(feature = "json", serde(default))]
    pub facts: Vec<String>,
}

impl Analysis {
    /// Iterates over the findings with this severity or a higher one.
    pub fn at_least(&self, severity: Severity) -> impl Iterator<Item = &Finding> {
        self.findings.iter().filter(move |finding| finding.severity >= severity)
    }

    /// Iterates over the findings that break the claimed guarantee or a weaker one.
    pub fn breaking(&self, claimed: Guarantee) -> impl Iterator<Item = &Finding> {
        self.findings.iter().filter(move |finding| finding.breaks.is_some_and(|broken| broken <= claimed))
    }

    /// Returns the text of a failed assertion if the analysis is incomplete, or has findings above
    /// a note that are not `allowed`.
    pub fn violations(&self, allowed: &[FindingKind]) -> Option<String> {
        let unexpected = self.at_least(Severity::Warning).filter(|finding| !allowed.contains(&finding.kind));
        let unexpected = Vec::from_iter(unexpected);
        (!unexpected.is_empty() || self.incomplete.is_some()).then(|| self.summarize(&unexpected))
    }

    /// Returns about ten lines for a failure message: the first finding in full, the headlines of
    /// the next ones, and the faults. Notes about configuration are omitted. The result is empty if
    /// there is nothing to report.
    pub fn summary(&self) -> String {
        self.summarize(&Vec::from_iter(
            self.findings.iter().filter(|finding| !finding.kind.is_configuration()),
        ))
    }

    fn summarize(&self, findings: &[&Finding]) -> String {
        let mut lines = finding_lines(findings, "see findings()");
        lines.extend(self.incomplete_line());
        lines.extend(self.fault_lines(findings.first().copied()));
        lines.join("\n")
    }

    /// Returns a line for each call that has injected a fault. It has the cause of `finding` even
    /// if many others fired before it.
    pub(crate) fn fault_lines(&self, finding: Option<&Finding>) -> Vec<String> {
        // One call can stop several nodes, immediately or one after the other.
        let is_same_call = |earlier: &FiredFault, later: &FiredFault| {
            let is_stop = |fault: &FiredFault| fault.id.is_none() || fault.completes_stop;
            is_stop(later) && (is_stop(earlier) || earlier.at_ms == later.at_ms)
        };
        let cause = finding.and_then(|finding| finding.fault.as_ref());
        let mut calls = Vec::from_iter(self.faults.chunk_by(is_same_call));
        let omitted = calls.len().saturating_sub(SUMMARY_FAULTS);
        calls.dyn_sort_by_key(|faults| cause.is_none_or(|cause| !faults.contains(cause)));
        calls.truncate(SUMMARY_FAULTS);
        calls.dyn_sort_by_key(|faults| faults[0].event);
        let mut lines = Vec::from_iter(calls.into_iter().map(describe_call));
        lines.extend((omitted > 0).then(|| format!("and {}", count(omitted, "more fault"))));
        lines
    }

    pub(crate) fn incomplete_line(&self) -> Option<String> {
        self.incomplete.as_ref().map(|reason| format!("the findings are incomplete: {reason}"))
    }
}

/// Formats a fault, and the stops of nodes that follow it. An injected fault describes its own
/// stops.
fn describe_call(faults: &[FiredFault]) -> String {
    let first = &faults[0];
    let stops = faults[1..]
        .iter()
        .filter(|stop| stop.id.is_none() && (first.id.is_none() || stop.at_ms > first.at_ms));
    let mut clauses = vec![first.to_string()];
    clauses.extend(stops.map(|stop| stop.description.clone()));
    List(&abridge(clauses)).to_string()
}

/// Formats all findings and faults.
impl fmt::Display for Analysis {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let mut lines: Vec<_> = self.findings.iter().map(ToString::to_string).collect();
        lines.extend(self.incomplete_line());
        if lines.is_empty() {
            lines.push("no findings".to_owned());
        }
        lines.extend(self.faults.iter().map(ToString::to_string));
        f.write_str(&lines.join("\n"))
    }
}
