//! The result of an analysis, and its text forms.

use std::fmt;

use klamm_sorted::DynSort as _;

use crate::faults::FiredFault;
use crate::finding::{Finding, FindingKind, Guarantee, Severity};
use crate::text::count;

/// The maximum number of findings in a summary.
const SUMMARY_FINDINGS: usize = 3;
/// The maximum number of faults in a summary.
const SUMMARY_FAULTS: usize = 3;
const SEE_FINDINGS: &str = "see findings()";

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
    /// and further notes that healthy runs can have too.
    #[cfg_attr(feature = "json", serde(default))]
    pub diagnoses: Vec<Finding>,
    /// A line each about the clients, the topics and the groups, if no diagnosis is a likely cause.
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
        let unexpected = Vec::from_iter(unexpected.cloned());
        (!unexpected.is_empty() || self.incomplete.is_some())
            .then(|| self.summarize(&unexpected, &[], SEE_FINDINGS))
    }

    /// Returns about ten lines for a failure message: the first finding in full, the headlines of
    /// the next ones, and the faults. Notes about configuration are omitted. The result is empty if
    /// there is nothing to report.
    pub fn summary(&self) -> String {
        self.summarize(&self.findings, &[], SEE_FINDINGS)
    }

    /// Like [`Analysis::summary`], with the diagnoses and the facts. A failed test prints this.
    ///
    /// Without a likely cause, the facts come first. What healthy runs have too is then stated as
    /// one more fact, without a cause or a fix.
    pub fn explanation(&self) -> String {
        self.summarize(&self.diagnoses, &self.facts, "see the HTML report")
    }

    fn summarize(&self, findings: &[Finding], facts: &[String], more: &str) -> String {
        let mut findings: Vec<_> =
            findings.iter().filter(|finding| !finding.kind.is_configuration()).collect();
        let mut lines = facts.to_vec();
        if !facts.is_empty() {
            let mut weak: Vec<_> = findings.extract_if(.., |finding| finding.is_weak).collect();
            weak.dedup_by_key(|finding| finding.kind);
            lines.extend(
                weak.iter().take(SUMMARY_FINDINGS).map(|finding| format!("also: {}", finding.message)),
            );
        }
        for (index, finding) in findings.iter().take(SUMMARY_FINDINGS).enumerate() {
            lines.push(if index == 0 { finding.to_string() } else { finding.headline() });
        }
        if findings.len() > SUMMARY_FINDINGS {
            lines.push(format!("and {} more; {more}", findings.len() - SUMMARY_FINDINGS));
        }
        lines.extend(self.incomplete_line());
        // The fault that caused the first finding is listed even if many others fired before it.
        let cause = findings.first().and_then(|finding| finding.fault.as_ref());
        let mut faults: Vec<_> = self.faults.iter().collect();
        faults.dyn_sort_by_key(|fault| Some(*fault) != cause);
        faults.truncate(SUMMARY_FAULTS);
        faults.dyn_sort_by_key(|fault| fault.event);
        lines.extend(faults.iter().map(ToString::to_string));
        if self.faults.len() > SUMMARY_FAULTS {
            lines.push(format!("and {}", count(self.faults.len() - SUMMARY_FAULTS, "more fault")));
        }
        lines.join("\n")
    }

    fn incomplete_line(&self) -> Option<String> {
        self.incomplete.as_ref().map(|reason| format!("the findings are incomplete: {reason}"))
    }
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
