//! The diagnostic rules. Each is a function in the file for its area.

mod balance;
mod brokers;
mod controllers;
mod durability;
mod groups;
mod offsets;
mod partitions;
mod reassignment;
mod storage;
mod transactions;

use std::fmt::{self, Display};

use klamm_common::trace::phrases::{List, count};
use klamm_sorted::DynSort as _;

use crate::doctor::observed::Observed;
use crate::doctor::shell::ToolCommand;
use crate::doctor::thresholds::Thresholds;

/// The severity of a finding, most severe first.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub enum Severity {
    /// Requests are failing, or data is at risk, right now.
    Critical,
    /// The next failure will cause harm, or a replica or consumer is falling behind.
    Warning,
    /// Informational. The cluster still counts as healthy.
    Notice,
}

impl Display for Severity {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.pad(match self {
            Self::Critical => "critical",
            Self::Warning => "warning",
            Self::Notice => "notice",
        })
    }
}

/// The part of a cluster that a finding concerns.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub enum Area {
    /// Broker availability and reachability.
    Brokers,
    /// Partition leaders and ISRs.
    Partitions,
    /// Tolerance of future failures.
    Durability,
    Controllers,
    /// Log directories.
    Storage,
    Transactions,
    Groups,
    /// Load distribution across brokers.
    Balance,
}

impl Area {
    /// All areas, in report order.
    pub const ALL: [Self; 8] = [
        Self::Brokers,
        Self::Partitions,
        Self::Durability,
        Self::Controllers,
        Self::Storage,
        Self::Transactions,
        Self::Groups,
        Self::Balance,
    ];
}

impl Display for Area {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.pad(match self {
            Self::Brokers => "brokers",
            Self::Partitions => "partitions",
            Self::Durability => "durability",
            Self::Controllers => "controllers",
            Self::Storage => "storage",
            Self::Transactions => "transactions",
            Self::Groups => "groups",
            Self::Balance => "balance",
        })
    }
}

/// A problem, with all the objects that it affects.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Finding {
    /// A machine-readable identifier, such as `no-leader`.
    pub kind: &'static str,
    pub severity: Severity,
    pub area: Area,
    /// A one-line summary.
    pub title: String,
    /// The effect on the cluster's users.
    pub impact: &'static str,
    /// The start of the problem in milliseconds since the Unix epoch, if the cluster reports it.
    pub since: Option<i64>,
    /// The affected objects.
    pub subjects: Vec<Subject>,
    /// The recommended fix.
    pub advice: String,
    /// Shell commands that use Kafka's tools to fix or investigate the problem.
    pub commands: Vec<String>,
    /// A fallback, for when the recommended fix is not possible.
    pub fallback: Option<Fallback>,
}

/// A fallback fix that has a cost.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Fallback {
    /// A sentence that explains when to use it and what it costs.
    pub when: String,
    pub command: String,
}

/// A partition, broker, topic or group that a finding affects.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Subject {
    pub name: String,
    pub detail: String,
}

impl Subject {
    fn new(name: impl Display, detail: impl Display) -> Self {
        Self { name: name.to_string(), detail: detail.to_string() }
    }
}

/// The input of a rule.
#[derive(Clone, Copy)]
struct RuleContext<'a> {
    observed: &'a Observed,
    thresholds: &'a Thresholds,
}

impl RuleContext<'_> {
    /// Starts a command line for one of Kafka's tools, aimed at this cluster.
    fn tool(&self, name: &str) -> ToolCommand {
        ToolCommand::new(name, self.observed)
    }

    /// Returns the threshold for a group's lag.
    fn max_lag(&self) -> i64 {
        i64::try_from(self.thresholds.lag_records).unwrap_or(i64::MAX)
    }
}

/// All rules. Findings of equal severity are reported in this order.
const RULES: &[fn(RuleContext<'_>) -> Option<Finding>] = &[
    brokers::unreachable,
    partitions::without_leader,
    partitions::under_min_isr,
    controllers::unavailable,
    storage::failed,
    transactions::hanging,
    brokers::offline,
    partitions::under_replicated,
    reassignment::stalled,
    durability::one_replica,
    durability::min_isr_too_high,
    controllers::lagging,
    storage::nearly_full,
    offsets::expired,
    offsets::after_end,
    groups::blocked,
    groups::lagging,
    groups::stalled,
    offsets::never_committed,
    groups::rebalancing,
    groups::abandoned,
    transactions::long_running,
    partitions::non_preferred_leader,
    durability::min_isr_too_low,
    durability::one_broker,
    offsets::stale,
    groups::empty,
    balance::leaders,
    balance::sizes,
    storage::uneven,
];

/// Returns all findings for a cluster, most severe first.
pub fn findings(observed: &Observed, thresholds: &Thresholds) -> Vec<Finding> {
    let context = RuleContext { observed, thresholds };
    let mut findings: Vec<_> = RULES.iter().filter_map(|rule| rule(context)).collect();
    findings.dyn_sort_by_key(|finding| finding.severity);
    findings
}

/// Formats a number of records.
fn records(number: i64) -> String {
    count(usize::try_from(number).unwrap_or(0), "record")
}

/// Formats a list, as in `1, 2 and 3`.
fn list(items: impl IntoIterator<Item = impl Display>) -> String {
    List(&Vec::from_iter(items)).to_string()
}

/// Formats a size with a binary unit.
fn bytes(bytes: i64) -> String {
    const UNITS: [&str; 5] = ["B", "KiB", "MiB", "GiB", "TiB"];
    let (mut value, mut unit) = (bytes as f64, 0);
    while value >= 1024.0 && unit + 1 < UNITS.len() {
        value /= 1024.0;
        unit += 1;
    }
    if unit == 0 { format!("{bytes} B") } else { format!("{value:.1} {}", UNITS[unit]) }
}
