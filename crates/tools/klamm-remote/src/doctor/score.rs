//! The health score and level of a cluster.

use std::fmt::{self, Display};

use klamm_sorted::{SortedMap, SortedSet};

use crate::doctor::findings::{Area, Finding, Severity};
use crate::doctor::observed::Gap;

/// The overall health of a cluster.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub enum Level {
    /// No action is needed.
    Healthy,
    /// No problem was found, but some checks could not run.
    Incomplete,
    /// The cluster works, but the next failure will cause harm, or a replica or consumer is falling
    /// behind.
    AtRisk,
    /// Requests are failing, or data is at risk.
    Failing,
}

impl Display for Level {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.pad(match self {
            Self::Healthy => "healthy",
            Self::Incomplete => "incomplete",
            Self::AtRisk => "at risk",
            Self::Failing => "failing",
        })
    }
}

#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Score {
    /// From 0 to 100, where 100 means that every check ran and found nothing.
    pub points: u32,
    pub level: Level,
    /// The points deducted for each area.
    pub deducted: SortedMap<Area, u32>,
}

/// Returns the points deducted for a finding.
const fn penalty(severity: Severity) -> u32 {
    match severity {
        Severity::Critical => 40,
        Severity::Warning => 10,
        Severity::Notice => 1,
    }
}

/// Computes the score from the findings. An area with checks that could not run counts like one
/// more warning.
pub fn score(findings: &[Finding], gaps: &[Gap]) -> Score {
    let mut deducted: SortedMap<Area, u32> = Area::ALL.into_iter().map(|area| (area, 0)).collect();
    for finding in findings {
        *deducted.entry(finding.area).or_default() += penalty(finding.severity);
    }
    for area in gaps.iter().map(|gap| gap.area).collect::<SortedSet<_>>() {
        *deducted.entry(area).or_default() += penalty(Severity::Warning);
    }
    let level = match findings.iter().map(|finding| finding.severity).min() {
        Some(Severity::Critical) => Level::Failing,
        Some(Severity::Warning) => Level::AtRisk,
        Some(Severity::Notice) | None if gaps.is_empty() => Level::Healthy,
        Some(Severity::Notice) | None => Level::Incomplete,
    };
    Score { points: 100_u32.saturating_sub(deducted.values().sum()), level, deducted }
}
