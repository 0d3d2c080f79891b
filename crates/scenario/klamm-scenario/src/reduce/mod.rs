//! Reduces a finding in a recording to a short scenario that has the same finding.
//!
//! - `cluster.rs` replays the recording for its settings, its faults and the admin requests.
//! - `faults.rs` and `clients.rs` translate the faults and the clients' operations into steps, and
//!   `endings.rs` the ways in which a consumer loses its partition.
//! - `draft.rs` is the scenario under construction, and `trial.rs` runs it.
//! - `shrink.rs` removes what the finding does not need.

mod clients;
mod cluster;
mod draft;
mod endings;
mod faults;
mod shrink;
mod trial;

use klamm_common::{EventId, TopicPartition};
use klamm_diagnosis::activity::Activity;
use klamm_diagnosis::{Cause, Departure, Finding, FindingKind};
use klamm_world::recording::RecordingError;

use crate::reduce::clients::Variant;
use crate::reduce::cluster::Cluster;
use crate::reduce::trial::Trials;

/// The numbers of routine operations to keep around each other event, for successive drafts.
const CONTEXTS: [usize; 3] = [1, 4, 32];

/// One way to translate a recording into drafts.
#[derive(Debug, Clone, Copy)]
struct Strategy {
    /// The scenario's seed, which places the coordinators.
    seed: i64,
    /// Whether the drafts omit the incidental faults, except for the finding's cause.
    omits_incidental_faults: bool,
    /// See [`Variant::is_simplified`].
    is_simplified: bool,
}

/// The strategies, in the order in which they are tried.
const STRATEGIES: [Strategy; 4] = [
    Strategy { seed: 0, omits_incidental_faults: true, is_simplified: false },
    Strategy { seed: 1, omits_incidental_faults: false, is_simplified: false },
    Strategy { seed: 2, omits_incidental_faults: true, is_simplified: true },
    Strategy { seed: 3, omits_incidental_faults: false, is_simplified: true },
];

/// The reason that there is no scenario.
#[derive(Debug, thiserror::Error)]
pub enum ReduceError {
    /// The recording is invalid.
    #[error(transparent)]
    Recording(#[from] RecordingError),
    /// The translated steps do not have the finding with the same cause.
    #[error("{0}")]
    NotRepeated(String),
}

/// A recording that has been analyzed.
#[derive(Debug)]
pub struct Reducer<'a> {
    recording: &'a [u8],
    activity: Activity,
}

impl<'a> Reducer<'a> {
    /// Analyzes a recording. The findings before the trace event `since` belong to earlier tests.
    ///
    /// # Errors
    ///
    /// Returns an error if the recording is invalid.
    pub fn new(recording: &'a [u8], since: EventId) -> Result<Self, RecordingError> {
        Ok(Self { recording, activity: Activity::replay(recording, since)? })
    }

    /// Returns the findings of lost, duplicated, skipped and redelivered records, by severity.
    pub fn findings(&self) -> Vec<&Finding> {
        self.activity.analysis.findings.iter().filter(|finding| keyword_of(finding.kind).is_some()).collect()
    }

    /// Returns the reason that findings may be missing, if there is one.
    pub fn incomplete(&self) -> Option<&str> {
        self.activity.analysis.incomplete.as_deref()
    }

    /// Returns the text of a scenario that passes, and that has the finding with the same cause.
    ///
    /// # Errors
    ///
    /// Returns the reason if no such scenario was found.
    pub fn reduce(&self, finding: &Finding) -> Result<String, ReduceError> {
        if let Some(departure @ (Departure::LeftWithoutReason | Departure::Unknown)) =
            finding.cause_detail.as_ref().and_then(Cause::departure)
        {
            return Err(ReduceError::NotRepeated(format!(
                "the recording does not show why the consumer lost its partition: {departure}"
            )));
        }
        let partition = TopicPartition::new(
            finding.topic.clone().unwrap_or_default(),
            finding.partition.unwrap_or_default(),
        );
        let mut operations = self.activity.operations(finding, &partition);
        let end = clients::end_of(finding, &operations);
        operations.retain(|operation| operation.at.time <= end);
        let cluster = Cluster::replay(self.recording, finding, &partition, end, &mut operations)?;
        let resets_to_latest = self.activity.resets_to_latest(finding, &partition);
        let mut trials = Trials::new(finding);
        for strategy in STRATEGIES {
            let mut previous_len = 0;
            for context in CONTEXTS {
                let variant = Variant { context, resets_to_latest, is_simplified: strategy.is_simplified };
                let mut draft = clients::translate(&cluster, &operations, variant);
                let has_more_steps = draft.steps.len() != previous_len;
                if !has_more_steps {
                    continue;
                }
                previous_len = draft.steps.len();
                draft.set_seed(strategy.seed);
                if strategy.omits_incidental_faults {
                    let cause = finding.fault.as_ref().and_then(|fault| fault.id);
                    draft.steps.retain(|step| {
                        step.fault == cause || step.fault.is_none_or(|id| !cluster.incidental.contains(&id))
                    });
                }
                if let Some(repeated) = trials.run(draft) {
                    return shrink::shrink(trials, repeated).map_err(ReduceError::NotRepeated);
                }
            }
        }
        let mut reason = trials.mismatch();
        for omitted in &cluster.omitted {
            reason.push_str("\n  not translated: ");
            reason.push_str(omitted);
        }
        Err(ReduceError::NotRepeated(reason))
    }
}

/// Returns the keyword of the expectation for a kind of finding.
const fn keyword_of(kind: FindingKind) -> Option<&'static str> {
    match kind {
        FindingKind::RecordLost => Some("lost"),
        FindingKind::RecordDuplicated => Some("duplicated"),
        FindingKind::RecordsSkipped => Some("skipped"),
        FindingKind::RecordsRedelivered => Some("redelivered"),
        _ => None,
    }
}
