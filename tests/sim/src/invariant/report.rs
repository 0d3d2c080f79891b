//! The checker's findings: violations and expected losses.

use std::fmt;

use klamm_common::Timestamp;
use klamm_sorted::SortedSet;

use super::exemption::{Exemption, InStrict};
use super::rules::INVARIANTS;

/// The point at which an invariant is checked.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum When {
    /// After every event that affects the invariant's subject.
    Event,
    /// Every few simulated seconds, and at the end of the run.
    Checkpoint,
    /// After the faults have healed and the recovery time has passed.
    Healed,
}

/// A property that the cluster must satisfy.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Invariant {
    /// The id, such as `S1` or `K5`.
    pub id: &'static str,
    /// The name, such as `LogMatching`.
    pub name: &'static str,
    /// A description of the property.
    pub statement: &'static str,
    pub when: When,
}

/// A violation of an invariant.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Violation {
    pub invariant: Invariant,
    /// The time at which it was detected.
    pub at: Timestamp,
    /// The affected partition, node or group.
    pub subject: String,
    /// A description of what was observed.
    pub detail: String,
}

/// A data loss that Kafka's guarantees allow.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct ExpectedLoss {
    /// The time at which it was detected.
    pub at: Timestamp,
    /// The affected partition, node or group.
    pub subject: String,
    /// A description of the lost data.
    pub detail: String,
    /// The reason why Kafka's guarantees did not apply.
    pub cause: String,
}

impl fmt::Display for Violation {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Invariant { id, name, statement, .. } = self.invariant;
        write!(
            f,
            "{id} {name} violated at {} for {}: {}\n  {id}: {statement}",
            self.at, self.subject, self.detail
        )
    }
}

impl fmt::Display for ExpectedLoss {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{} expected loss in {}: {} ({})", self.at, self.subject, self.detail, self.cause)
    }
}

/// A collection of findings. Each invariant is reported at most once per subject.
#[derive(Debug, Clone, Default)]
pub(crate) struct Report {
    pub(crate) at: Timestamp,
    pub(crate) violations: Vec<Violation>,
    pub(crate) losses: Vec<ExpectedLoss>,
    /// The exemptions that were used.
    pub(crate) exemptions: SortedSet<Exemption>,
    /// Whether losses are violations, as are the exemptions that are not [`InStrict::Counted`].
    pub(crate) is_strict: bool,
    seen: SortedSet<(&'static str, String)>,
}

impl Report {
    /// Returns an empty report with the same rules, for checks whose result may be discarded.
    pub(crate) fn scratch(&self) -> Self {
        Self { at: self.at, is_strict: self.is_strict, ..Self::default() }
    }

    /// Reports a violation.
    pub(crate) fn violation(&mut self, invariant: Invariant, subject: &dyn fmt::Display, detail: String) {
        let subject = subject.to_string();
        if self.seen.insert((invariant.id, subject.clone())) {
            self.violations.push(Violation { invariant, at: self.at, subject, detail });
        }
    }

    /// Adds the violations and exemptions of another report, with the current time.
    pub(crate) fn add(&mut self, other: Self) {
        for Violation { invariant, subject, detail, .. } in other.violations {
            self.violation(invariant, &subject, detail);
        }
        self.exemptions.extend(other.exemptions);
    }

    /// Records that `subject` passes a check only because of an exemption.
    pub(crate) fn exempt(&mut self, exemption: Exemption, subject: &dyn fmt::Display) {
        if !self.is_strict || matches!(exemption.info().in_strict, InStrict::Counted) {
            self.exemptions.insert(exemption);
        } else {
            let detail = format!("a strict run does not allow {} ({exemption})", exemption.info().cause);
            self.violation(first_relaxed(exemption), subject, detail);
        }
    }

    /// Runs a check. If it fails and there is an exemption, records that instead of the violations.
    pub(crate) fn check_unless(&mut self, exemption: Option<Exemption>, check: impl FnOnce(&mut Self)) {
        let Some(exemption) = exemption else { return check(self) };
        let mut scratch = self.scratch();
        check(&mut scratch);
        if let Some(violation) = scratch.violations.first() {
            self.exempt(exemption, &violation.subject);
        }
    }

    /// Reports an expected loss.
    pub(crate) fn loss(&mut self, exemption: Exemption, subject: &dyn fmt::Display, detail: String) {
        let cause = exemption.info().cause.to_owned();
        if self.is_strict {
            return self.violation(first_relaxed(exemption), subject, format!("{detail}, after {cause}"));
        }
        self.exemptions.insert(exemption);
        self.losses.push(ExpectedLoss { at: self.at, subject: subject.to_string(), detail, cause });
    }

    /// Reports an expected loss if there is a `cause` for one, and a violation otherwise.
    pub(crate) fn violation_unless(
        &mut self,
        cause: Option<Exemption>,
        invariant: Invariant,
        subject: &dyn fmt::Display,
        detail: String,
    ) {
        match cause {
            None => self.violation(invariant, subject, detail),
            Some(cause) if self.is_strict => {
                self.violation(invariant, subject, format!("{detail}, after {}", cause.info().cause));
            }
            Some(cause) => {
                if self.seen.insert((invariant.id, format!("{subject} {detail}"))) {
                    self.loss(cause, subject, format!("{} {detail}", invariant.id));
                }
            }
        }
    }
}

fn first_relaxed(exemption: Exemption) -> Invariant {
    let id = exemption.info().relaxes[0];
    *INVARIANTS.iter().find(|invariant| invariant.id == id).expect("exemptions name existing invariants")
}

#[cfg(test)]
mod tests {
    use super::*;

    fn violated(is_strict: bool, add: impl FnOnce(&mut Report)) -> (Vec<&'static str>, usize) {
        let mut report = Report { is_strict, ..Report::default() };
        add(&mut report);
        (report.violations.iter().map(|violation| violation.invariant.id).collect(), report.exemptions.len())
    }

    #[test]
    fn strict_report_accepts_only_counted_exemptions_and_no_loss() {
        let exempt = |exemption| move |report: &mut Report| report.exempt(exemption, &"t-0");
        assert_eq!(violated(false, exempt(Exemption::DiscardedIsrProposal)), (vec![], 1));
        assert_eq!(violated(true, exempt(Exemption::DiscardedIsrProposal)), (vec!["S4"], 0));
        assert_eq!(violated(true, exempt(Exemption::NoLeaderCandidate)), (vec!["L1"], 0));
        assert_eq!(violated(true, exempt(Exemption::RemovedByStaleLeader)), (vec![], 1));
        let loss = |report: &mut Report| report.loss(Exemption::RemovedByStaleLeader, &"t-0", String::new());
        assert_eq!(violated(false, loss), (vec![], 1));
        assert_eq!(violated(true, loss), (vec!["S22"], 0));
    }
}
