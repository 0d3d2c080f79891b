//! The classes of failures, and the evidence for each.

use std::collections::BTreeMap;
use std::fmt;
use std::str::FromStr;
use std::time::Duration;

use klamm_findings::{Finding, FindingKind, Guarantee};
use klamm_points::Api;
use klamm_wire::ErrorCode;

use crate::run::{Outcome, Run};
use crate::runner::{Ending, Error};

/// The time within which a client that handles a fault has usually recovered.
pub(crate) const NORMAL_RECOVERY: Duration = Duration::from_secs(5);

/// What went wrong in a failed run, from the most serious.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub enum Class {
    /// Records were lost, skipped or dropped.
    Lost,
    /// The application hung, or did not recover.
    Stuck,
    /// Records were written or delivered twice, or out of order.
    Duplicate,
    /// An error reached the caller, or nothing else explains the failure.
    Error,
}

impl Class {
    /// All classes, from the most serious.
    pub const ALL: [Self; 4] = [Self::Lost, Self::Stuck, Self::Duplicate, Self::Error];

    /// Returns the class of a run that did not pass. `reference` is the run without faults.
    pub(crate) fn of(run: &Run, reference: &Run) -> Self {
        if let Some(class) = run.result.class {
            return class;
        }
        let has = |wanted: fn(&Finding) -> bool| new_findings(run, reference).any(wanted);
        let has_duplicates = has(|finding| finding.breaks == Some(Guarantee::ExactlyOnce));
        let is_behind = is_behind(run, reference, &[Api::Produce, Api::Fetch])
            || (!has_duplicates
                && (is_behind(run, reference, &[Api::OffsetCommit])
                    || has(|finding| finding.kind == FindingKind::LagLeft)));
        // A test that gives up although all work was done may have lost its own connection.
        let is_stuck = match run.outcome {
            Outcome::TimedOut => is_behind || !has_duplicates,
            _ => is_behind && run.since_fault >= NORMAL_RECOVERY,
        };
        if has_lost_records(run, reference) {
            Self::Lost
        } else if reports_error(run) {
            Self::Error
        } else if has(|finding| finding.kind == FindingKind::RecordNotRetried) {
            Self::Lost
        } else if is_stuck || has(|finding| finding.kind == FindingKind::ConsumerStuck) {
            Self::Stuck
        } else if has_duplicates || (run.may_have_redelivered && !reference.may_have_redelivered) {
            Self::Duplicate
        } else {
            Self::Error
        }
    }

    /// Returns whether a finding is evidence for this class, so that its fix applies.
    pub(crate) fn is_shown_by(self, finding: &Finding) -> bool {
        match self {
            Self::Lost => finding.breaks == Some(Guarantee::AtLeastOnce),
            Self::Duplicate => finding.breaks == Some(Guarantee::ExactlyOnce),
            Self::Stuck => finding.breaks.is_none(),
            Self::Error => matches!(finding.kind, FindingKind::LagLeft | FindingKind::ProducerFenced),
        }
    }

    /// Returns the name in options, baseline files and JSON.
    pub const fn name(self) -> &'static str {
        match self {
            Self::Lost => "lost",
            Self::Stuck => "stuck",
            Self::Duplicate => "duplicate",
            Self::Error => "error",
        }
    }
}

impl fmt::Display for Class {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(self.name())
    }
}

impl FromStr for Class {
    type Err = Error;

    fn from_str(text: &str) -> Result<Self, Error> {
        Self::ALL.into_iter().find(|class| class.name() == text).ok_or_else(|| {
            Error::new(format!(
                "unknown class {text:?}; the classes are {}",
                Self::ALL.map(Self::name).join(", ")
            ))
        })
    }
}

/// Returns the findings that a fault explains, or whose kind the run without faults does not have.
pub(crate) fn new_findings<'a>(run: &'a Run, reference: &'a Run) -> impl Iterator<Item = &'a Finding> {
    let is_usual = |finding: &Finding| reference.findings.iter().any(|usual| usual.kind == finding.kind);
    run.findings.iter().filter(move |finding| finding.fault.is_some() || !is_usual(finding))
}

/// Returns whether the recording proves a loss that no client was told about.
pub(crate) fn has_lost_records(run: &Run, reference: &Run) -> bool {
    new_findings(run, reference)
        .any(|finding| matches!(finding.kind, FindingKind::RecordLost | FindingKind::RecordsSkipped))
}

/// Returns whether one of these APIs reached fewer records than in the run without faults.
fn is_behind(run: &Run, reference: &Run, apis: &[Api]) -> bool {
    let total = |run: &Run, api: Api| -> i64 {
        let mut ends = BTreeMap::new();
        for sighting in run.journal.sightings.iter().filter(|sighting| sighting.point.api == api) {
            let end = ends.entry(sighting.point.stream()).or_default();
            *end = (sighting.last + i64::from(api == Api::Produce)).max(*end);
        }
        ends.values().sum()
    };
    apis.iter().any(|&api| total(run, api) < total(reference, api))
}

/// Returns whether the test failed with an error, instead of an unmet expectation or wait.
pub(crate) fn reports_error(run: &Run) -> bool {
    matches!(&run.result.ending, Ending::Failed(message) if is_error(message))
}

/// A broker cannot know whether a client passed an error on, so the runner's message decides.
fn is_error(message: &str) -> bool {
    let error_codes: Vec<_> = message
        .split(|character: char| !character.is_ascii_alphanumeric() && character != '_')
        .filter_map(ErrorCode::from_name)
        .filter(|code| !matches!(code, ErrorCode::None | ErrorCode::RequestTimedOut))
        .collect();
    let mut text = message.to_lowercase();
    for of_runner in ["assertionerror", "assertionfailederror", "error: expect"] {
        text = text.replace(of_runner, "");
    }
    // A name such as `INVALID_SESSION_TIMEOUT` does not mean that a wait ended.
    for code in &error_codes {
        text = text.replace(&code.name().to_lowercase(), "");
    }
    let has = |words: &[&str]| words.iter().any(|word| text.contains(word));
    (!error_codes.is_empty() || has(&["error", "exception", "panic", "kafka server:", "kafka:"]))
        && !has(&["timeout", "timed out", "deadline"])
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn errors_are_distinguished_from_assertions_and_waits() {
        for (message, expected) in [
            ("aiokafka.errors.UnknownMemberIdError: [Error 25]", true),
            ("Received unexpected error: kafka server: The provided member is not known", true),
            ("AssertionError: assert [KafkaError{code=INVALID_RECORD}] == []", true),
            ("cannot produce to t-0: SASL_AUTHENTICATION_FAILED", true),
            ("cannot produce to t-0: REQUEST_TIMED_OUT", false),
            ("cannot join g: INVALID_SESSION_TIMEOUT", true),
            ("timed out after 3 s; last response: NOT_LEADER_OR_FOLLOWER", false),
            ("expected ORDER_SHIPPED, but found NONE", false),
            ("org.opentest4j.AssertionFailedError: expected: <3> but was: <2>", false),
            ("Error: expect(received).toHaveLength(expected)", false),
            ("org.awaitility.core.ConditionTimeoutException: not fulfilled", false),
        ] {
            assert_eq!(is_error(message), expected, "{message}");
        }
    }
}
