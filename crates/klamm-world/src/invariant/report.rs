//! The checker's findings: violations and expected losses.

use std::fmt;

use klamm_common::Timestamp;
use klamm_sorted::SortedSet;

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
    seen: SortedSet<(&'static str, String)>,
}

impl Report {
    /// Reports a violation.
    pub(crate) fn violation(&mut self, invariant: Invariant, subject: &dyn fmt::Display, detail: String) {
        let subject = subject.to_string();
        if self.seen.insert((invariant.id, subject.clone())) {
            self.violations.push(Violation { invariant, at: self.at, subject, detail });
        }
    }

    /// Adds the violations of another report, with the current time.
    pub(crate) fn add(&mut self, other: Self) {
        for Violation { invariant, subject, detail, .. } in other.violations {
            self.violation(invariant, &subject, detail);
        }
    }

    /// Reports an expected loss.
    pub(crate) fn loss(&mut self, subject: &dyn fmt::Display, detail: String, cause: String) {
        self.losses.push(ExpectedLoss { at: self.at, subject: subject.to_string(), detail, cause });
    }

    /// Reports an expected loss if there is a `cause` for one, and a violation otherwise.
    pub(crate) fn violation_unless(
        &mut self,
        cause: Option<String>,
        invariant: Invariant,
        subject: &dyn fmt::Display,
        detail: String,
    ) {
        match cause {
            None => self.violation(invariant, subject, detail),
            Some(cause) => {
                if self.seen.insert((invariant.id, format!("{subject} {detail}"))) {
                    self.loss(subject, format!("{} {detail}", invariant.id), cause);
                }
            }
        }
    }
}
