//! The account of a failed test: what is proven, what the test did, and at most one guess.

use klamm_sorted::SortedSet;

use crate::analysis::Analysis;
use crate::diagnoses::Rank;
use crate::finding::{Finding, FindingKind};

/// The maximum number of proven findings and rejections in an account or a summary.
const MAX_FINDINGS: usize = 3;

/// Formats the first finding in full, and the next ones without their records and fixes. `more`
/// refers to the others.
pub(crate) fn finding_lines(findings: &[&Finding], more: &str) -> Vec<String> {
    let mut lines = Vec::new();
    for (index, finding) in findings.iter().take(MAX_FINDINGS).enumerate() {
        let is_complete = index == 0 || finding.is_rejection();
        lines.push(if is_complete { finding.to_string() } else { finding.headline() });
    }
    if findings.len() > MAX_FINDINGS {
        lines.push(format!("and {} more; {more}", findings.len() - MAX_FINDINGS));
    }
    lines
}

impl Analysis {
    /// Returns the lines that a failed test prints, in this order:
    ///
    /// 1. The warnings and errors, and the requests that were rejected for good.
    /// 2. The [`facts`](Self::facts) and the faults.
    /// 3. At most one guess. It has a fix only if its cause is proven.
    pub fn explanation(&self) -> String {
        let (proven, guess) = (self.proven(), self.guess());
        let mut lines = finding_lines(&proven, "see the HTML report");
        lines.extend(self.incomplete_line());
        lines.extend(self.facts.iter().cloned());
        if proven.is_empty() && guess.is_none() {
            let note = self.diagnoses.iter().find(|finding| finding.rank == Rank::Weak);
            lines.extend(note.map(|finding| format!("also: {}", finding.message)));
        }
        lines.extend(self.fault_lines(proven.first().copied().or(guess.as_ref())));
        lines.extend(
            guess.map(|guess| format!("guess[{}]: {}{}", guess.kind, guess.message, guess.details())),
        );
        lines.join("\n")
    }

    /// Returns the warnings, the errors and the rejections.
    pub(crate) fn proven(&self) -> Vec<&Finding> {
        self.diagnoses.iter().filter(|finding| finding.is_proven()).collect()
    }

    /// Returns the note that most likely is the cause of a failure.
    pub(crate) fn guess(&self) -> Option<Finding> {
        let proven = self.proven();
        let first = proven.first().copied();
        let stated = SortedSet::from_iter(proven.iter().map(|it| (it.kind, &it.group, &it.topic)));
        let worst = if first.is_some() { Rank::Likely } else { Rank::Possible };
        let is_candidate = |finding: &&Finding| {
            let is_stated = stated.contains(&(finding.kind, &finding.group, &finding.topic));
            !is_stated && !finding.is_explained && finding.rank <= worst
        };
        let mut guess = self.diagnoses.iter().find(is_candidate)?.clone();
        // Only an exploration can confirm these causes, because it has a run without the fault.
        let is_unproven =
            matches!(guess.kind, FindingKind::ConsumerStopped | FindingKind::PollIntervalExceeded);
        if is_unproven || first.is_some_and(|first| first.fix == guess.fix) {
            guess.fix.clear();
        }
        guess.record.take_if(|_| first.is_some());
        Some(guess)
    }
}
