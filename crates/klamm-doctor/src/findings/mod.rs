//! The diagnostic rules. Each is a function in the file for its area.

mod balance;
mod brokers;
mod controllers;
mod durability;
mod groups;
mod partitions;
mod placement;
mod storage;
mod transactions;

use std::fmt::{self, Display};

use crate::observed::Observed;
use crate::shell::Tool;
use crate::thresholds::Thresholds;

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
    pub meaning: &'static str,
    /// The start of the problem in milliseconds since the Unix epoch, if the cluster reports it.
    pub since: Option<i64>,
    /// The affected objects.
    pub subjects: Vec<Subject>,
    /// The recommended fix.
    pub advice: String,
    /// Shell commands that use Kafka's tools to fix or investigate the problem.
    pub commands: Vec<String>,
    /// A fallback, for when the recommended fix is not possible.
    pub otherwise: Option<Otherwise>,
}

/// A fallback fix that has a cost.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Otherwise {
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
struct Case<'a> {
    seen: &'a Observed,
    limits: &'a Thresholds,
}

impl Case<'_> {
    /// Starts a command line for one of Kafka's tools, aimed at this cluster.
    fn tool(&self, name: &str) -> Tool {
        Tool::new(name, &self.seen.bootstrap)
    }
}

/// All rules. Findings of equal severity are reported in this order.
const RULES: &[fn(Case<'_>) -> Option<Finding>] = &[
    brokers::unreachable,
    partitions::without_leader,
    partitions::below_minimum,
    controllers::silent,
    storage::failed,
    transactions::hanging,
    brokers::absent,
    partitions::under_replicated,
    durability::one_replica,
    durability::all_needed,
    controllers::late,
    storage::nearly_full,
    groups::behind,
    groups::standing_still,
    groups::rebalancing,
    groups::abandoned,
    transactions::long,
    partitions::unpreferred,
    durability::one_is_enough,
    durability::one_broker,
    groups::empty,
    balance::leaders,
    balance::sizes,
    storage::uneven,
];

/// Returns all findings for a cluster, most severe first.
pub fn findings(seen: &Observed, limits: &Thresholds) -> Vec<Finding> {
    let case = Case { seen, limits };
    let mut findings: Vec<_> = RULES.iter().filter_map(|rule| rule(case)).collect();
    findings.sort_by_key(|finding| finding.severity);
    findings
}

/// Formats a count, as in `1 group` or `3 groups`.
fn count(number: usize, thing: &str) -> String {
    if number == 1 { format!("1 {thing}") } else { format!("{number} {thing}s") }
}

/// Formats a list, as in `1, 2 and 3`.
fn list(things: impl IntoIterator<Item = impl Display>) -> String {
    let things: Vec<_> = things.into_iter().map(|thing| thing.to_string()).collect();
    match things.split_last() {
        Some((last, rest)) if !rest.is_empty() => format!("{} and {last}", rest.join(", ")),
        Some((last, _)) => last.clone(),
        None => "none".to_owned(),
    }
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
