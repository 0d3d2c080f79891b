//! A finding, and the enums that classify it.

use std::fmt;

use klamm_common::TopicPartition;
use klamm_sorted::SortedSet;
pub use klamm_types::findings::{FindingKind, Guarantee, Severity, UnknownName};
use klamm_wire::ErrorCode;

use crate::cause::Cause;
use crate::diagnoses::Rank;
use crate::faults::FiredFault;
use crate::fix::Fix;
use crate::logs::{Entry, hash_of};
use crate::schemas::Schemas;
use crate::text::printable;
use klamm_history::Moment;

/// The maximum number of offsets that a finding lists.
const MAX_OFFSETS: usize = 100;

/// Something that happened to an application's records, consumers or transactions.
#[derive(Debug, Clone, PartialEq, Eq)]
#[cfg_attr(feature = "serialize", derive(serde::Serialize))]
#[cfg_attr(feature = "json", derive(serde::Deserialize, schemars::JsonSchema))]
#[non_exhaustive]
pub struct Finding {
    /// The kind of the finding.
    pub kind: FindingKind,
    /// The severity. It can differ between findings of the same kind.
    pub severity: Severity,
    /// The weakest guarantee that is broken, if any. A note breaks none.
    pub breaks: Option<Guarantee>,
    /// The `client.id` of the affected client.
    pub client: Option<String>,
    /// The consumer group.
    pub group: Option<String>,
    /// The transactional id.
    pub transactional_id: Option<String>,
    /// The topic.
    pub topic: Option<String>,
    /// The partition index.
    pub partition: Option<i32>,
    /// The affected offsets in ascending order, limited to the first 100.
    pub offsets: Vec<i64>,
    /// The number of records or occurrences that the finding covers.
    pub count: u64,
    /// The cluster time of the first occurrence, in milliseconds.
    pub at_ms: i64,
    /// The id of the latest trace event at the first occurrence.
    pub event: u64,
    /// An excerpt of the first affected record.
    pub record: Option<String>,
    /// A description of what happened.
    pub message: String,
    /// A description of why it happened.
    pub cause: Option<String>,
    /// The same as data. Most diagnoses have none, because their kind is the possible cause.
    #[cfg_attr(feature = "json", serde(default))]
    pub cause_detail: Option<Cause>,
    /// The fault that caused it, if one is known.
    pub fault: Option<FiredFault>,
    /// The usual fix. It is empty if the evidence does not show that one applies.
    pub fix: String,
    #[cfg_attr(feature = "serialize", serde(skip))]
    pub(crate) failed_send: Option<FailedSend>,
    /// How well it explains a failure. Only a diagnosis has been ranked.
    #[cfg_attr(feature = "serialize", serde(skip))]
    pub(crate) rank: Rank,
    /// Whether its cause is the explanation of its client, which the facts have too.
    #[cfg_attr(feature = "serialize", serde(skip))]
    pub(crate) is_explained: bool,
    /// The hashes of the affected records' values.
    #[cfg_attr(feature = "serialize", serde(skip))]
    pub(crate) values: Vec<Option<u64>>,
    /// The affected offsets that follow those in `offsets`. The HTML report marks them too.
    #[cfg_attr(feature = "serialize", serde(skip))]
    pub(crate) further_offsets: Vec<i64>,
}

/// The last attempt to send records that were never written.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct FailedSend {
    /// The broker's error, or `None` if the producer received no response.
    pub error: Option<ErrorCode>,
    /// Whether the producer has given up: the error is not retriable, or it wrote later records.
    /// Otherwise it may have been closed during its backoff.
    pub is_final: bool,
}

impl Finding {
    pub(crate) fn new(
        kind: FindingKind,
        severity: Severity,
        at: Moment,
        message: &str,
        fix: Option<Fix>,
    ) -> Self {
        Self {
            kind,
            severity,
            breaks: kind.breaks().filter(|_| severity > Severity::Note),
            client: None,
            group: None,
            transactional_id: None,
            topic: None,
            partition: None,
            offsets: Vec::new(),
            count: 1,
            at_ms: at.time.as_millis(),
            event: at.event,
            record: None,
            message: printable(message),
            cause: None,
            cause_detail: None,
            fault: None,
            fix: fix.map(Fix::text).unwrap_or_default().to_owned(),
            failed_send: None,
            rank: Rank::default(),
            is_explained: false,
            values: Vec::new(),
            further_offsets: Vec::new(),
        }
    }

    pub(crate) fn with_client(self, client: &str) -> Self {
        Self { client: Some(client.to_owned()), ..self }
    }

    pub(crate) fn with_group(self, group: Option<&str>) -> Self {
        Self { group: group.map(str::to_owned), ..self }
    }

    pub(crate) fn with_partition(self, partition: &TopicPartition) -> Self {
        Self { topic: Some(partition.topic.to_string()), partition: Some(partition.partition), ..self }
    }

    pub(crate) fn with_count(self, count: usize) -> Self {
        Self { count: count as u64, ..self }
    }

    /// Sets the offsets, the count and the excerpt from records that are sorted by offset.
    pub(crate) fn with_records(self, records: &[&Entry], schemas: &Schemas) -> Self {
        let topic = self.topic.as_deref().unwrap_or_default();
        Self {
            offsets: records.iter().map(|record| record.offset).take(MAX_OFFSETS).collect(),
            further_offsets: records.iter().map(|record| record.offset).skip(MAX_OFFSETS).collect(),
            record: records.first().map(|record| record.content.excerpt(schemas, topic)),
            values: records.iter().map(|record| record.content.value).collect(),
            ..self.with_count(records.len())
        }
    }

    pub(crate) fn with_cause(self, cause: Cause, fault: Option<FiredFault>) -> Self {
        Self { cause: Some(printable(&cause.to_string())), cause_detail: Some(cause), fault, ..self }
    }

    /// Sets the evidence for a diagnosis.
    pub(crate) fn with_evidence(self, cause: &str, fault: Option<FiredFault>) -> Self {
        Self { cause: Some(printable(cause)), fault, ..self }
    }

    /// Returns `true` if this describes an injected fault instead of the application's reaction.
    pub fn restates_fault(&self) -> bool {
        use FindingKind::{CommitRejected, MemberEvicted, TransactionLeftOpen};
        self.fault.is_some() && matches!(self.kind, MemberEvicted | CommitRejected | TransactionLeftOpen)
    }

    /// Returns how a send failed, for a `record-not-retried` finding that the application may not
    /// know of. This is for explorations, and is not serialized.
    pub const fn failed_send(&self) -> Option<FailedSend> {
        self.failed_send
    }

    /// Returns `true` for a diagnosis that most healthy runs have too. This is for
    /// explorations and reports, and is not serialized.
    pub fn is_weak(&self) -> bool {
        self.rank >= Rank::Weak && !self.is_proven()
    }

    /// Returns `true` if a node has rejected a connection or a request.
    pub(crate) const fn is_rejection(&self) -> bool {
        use FindingKind::{AuthenticationFailed, HandshakeFailed, RequestRejected};
        matches!(self.kind, AuthenticationFailed | HandshakeFailed | RequestRejected)
    }

    /// Returns `true` for something that a healthy run does not have.
    pub(crate) fn is_proven(&self) -> bool {
        self.severity > Severity::Note || self.is_rejection()
    }

    /// Returns `true` if the records were never written, and this was their last error.
    pub(crate) fn unwritten_because(&self, error: ErrorCode) -> bool {
        let Some(Cause::SendFailed { attempt } | Cause::SendFailedAfterCommit { attempt, .. }) =
            &self.cause_detail
        else {
            return false;
        };
        attempt.error.as_deref() == Some(error.name())
    }

    /// Returns how many of the affected records have one of these values. A deserialized finding
    /// has none.
    pub fn count_values(&self, values: &[&[u8]]) -> u64 {
        let hashes: SortedSet<_> = values.iter().map(|value| hash_of(Some(value))).collect();
        self.values.iter().filter(|hash| hashes.contains(hash)).count() as u64
    }

    /// Returns the first line of the finding's text.
    pub(crate) fn headline(&self) -> String {
        format!("{}[{}]: {}", self.severity, self.kind, self.message)
    }

    /// Returns the indented lines for the record, the cause and the fix, each after a line break.
    pub(crate) fn details(&self) -> String {
        let mut lines = String::new();
        if let Some(record) = &self.record {
            lines += &format!("\n  record: {record}");
        }
        if let Some(cause) = &self.cause {
            lines += &format!("\n  cause: {cause}");
            let is_fault_named = self.is_explained
                || matches!(self.kind, FindingKind::ConsumerStopped | FindingKind::ProducerStopped);
            if let Some(fault) = self.fault.as_ref().filter(|_| !is_fault_named) {
                lines += &format!(" ({})", fault.label());
            }
        }
        if !self.fix.is_empty() {
            lines += &format!("\n  fix: {}", self.fix);
        }
        lines
    }
}

/// Formats the finding as a headline and indented lines for the record, the cause and the fix.
impl fmt::Display for Finding {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}{}", self.headline(), self.details())
    }
}
