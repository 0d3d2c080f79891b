//! The findings of a cluster's run, and assertions about them.

use std::fmt;

use klamm_types::findings::UnknownName;
pub use klamm_types::findings::{FindingKind, Guarantee, Severity};
use tinyjson::JsonValue;

use crate::cluster::Cluster;
use crate::json::Json as _;
use crate::{Error, ErrorKind, or_panic};

/// The findings of a run, and the faults that fired in it. `Display` formats all of them.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Analysis {
    /// The findings, ordered by descending severity and then by time. Those that only restate a
    /// fault come after its consequences.
    pub findings: Vec<Finding>,
    /// The faults that fired, including crashes and shutdowns of nodes, ordered by time.
    pub faults: Vec<FiredFault>,
    /// The reason why findings may be missing, if there is one.
    pub incomplete: Option<String>,
    text: String,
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
}

impl fmt::Display for Analysis {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.text)
    }
}

/// Something that happened to an application's records, consumers or transactions.
#[derive(Debug, Clone, PartialEq, Eq)]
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
    /// The fault that caused it, if one is known.
    pub fault: Option<FiredFault>,
    /// The usual fix.
    pub fix: String,
}

/// An injected fault that fired, or a crash, power loss or shutdown of a node.
#[derive(Debug, Clone, PartialEq, Eq)]
#[non_exhaustive]
pub struct FiredFault {
    /// The id of an injected fault. A crash, power loss or shutdown has none.
    pub id: Option<u32>,
    /// A description of the fault.
    pub description: String,
    /// The number of times that it fired.
    pub fired: u64,
    /// The cluster time at which it first fired, in milliseconds.
    pub at_ms: i64,
    /// The id of the trace event of its first firing.
    pub event: u64,
}

fn text(value: &JsonValue, field: &str) -> Option<String> {
    value.at(field).as_text().map(str::to_owned)
}

fn named<T: std::str::FromStr<Err = UnknownName>>(value: &JsonValue) -> Result<T, Error> {
    let unknown = |error| {
        Error::new(ErrorKind::InvalidInput, format!("update klamm-process, because a finding has an {error}"))
    };
    value.string_or_empty().parse().map_err(unknown)
}

impl Finding {
    fn read(value: &JsonValue) -> Result<Self, Error> {
        let optional = |field| Some(value.at(field)).filter(|value| !value.is_null());
        Ok(Self {
            kind: named(value.at("kind"))?,
            severity: named(value.at("severity"))?,
            breaks: optional("breaks").map(named).transpose()?,
            client: text(value, "client"),
            group: text(value, "group"),
            transactional_id: text(value, "transactional_id"),
            topic: text(value, "topic"),
            partition: value.at("partition").integer(),
            offsets: value.at("offsets").elements().iter().filter_map(|offset| offset.number()).collect(),
            count: value.at("count").integer().unwrap_or_default(),
            at_ms: value.at("at_ms").integer().unwrap_or_default(),
            event: value.at("event").integer().unwrap_or_default(),
            record: text(value, "record"),
            message: value.at("message").string_or_empty(),
            cause: text(value, "cause"),
            fault: optional("fault").map(FiredFault::read),
            fix: value.at("fix").string_or_empty(),
        })
    }
}

impl FiredFault {
    fn read(value: &JsonValue) -> Self {
        Self {
            id: value.at("id").integer(),
            description: value.at("description").string_or_empty(),
            fired: value.at("fired").integer().unwrap_or_default(),
            at_ms: value.at("at_ms").integer().unwrap_or_default(),
            event: value.at("event").integer().unwrap_or_default(),
        }
    }
}

/// # Findings
impl Cluster {
    /// Returns what has happened to the clients' records since the cluster started, such as lost,
    /// duplicated, skipped and redelivered ones, and the faults that fired.
    ///
    /// # Errors
    ///
    /// Returns an error if there is no recording, because reports are explicitly
    /// disabled, the clients sent more than 32 MiB, or the data directory was not empty.
    pub fn findings(&self) -> Result<Analysis, Error> {
        let response = self.handle().api.get("/v1/findings")?;
        Ok(Analysis {
            findings: response
                .at("findings")
                .elements()
                .iter()
                .map(Finding::read)
                .collect::<Result<_, _>>()?,
            faults: response.at("faults").elements().iter().map(FiredFault::read).collect(),
            incomplete: text(&response, "incomplete"),
            text: response.at("text").string_or_empty(),
        })
    }

    /// Omits the findings and faults so far from later results. Call this before each test on a
    /// shared cluster.
    ///
    /// # Panics
    ///
    /// Panics if the request fails.
    #[track_caller]
    pub fn clear_findings(&self) {
        or_panic(self.handle().api.post("/v1/findings/clear"));
    }

    /// Asserts that no finding is a warning or an error.
    ///
    /// # Panics
    ///
    /// Panics if there is such a finding, or if the findings are incomplete or unavailable.
    #[track_caller]
    pub fn assert_no_findings(&self) {
        self.assert_no_findings_except(&[]);
    }

    /// Like [`Cluster::assert_no_findings`], but ignores the `allowed` kinds.
    #[track_caller]
    pub fn assert_no_findings_except(&self, allowed: &[FindingKind]) {
        let allowed: Vec<_> = allowed.iter().map(|kind| kind.name()).collect();
        let response = or_panic(self.handle().api.get(&format!("/v1/findings?allow={}", allowed.join(","))));
        if let Some(violations) = response.at("violations").as_text() {
            panic!("unexpected findings:\n{violations}");
        }
    }
}
