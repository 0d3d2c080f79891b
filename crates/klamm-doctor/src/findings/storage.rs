//! Findings about log directories that have failed, are nearly full, or are unevenly used.

use super::{Area, Case, Finding, Severity, Subject, bytes, count, list};
use crate::observed::{Broker, Directory};

fn subject(broker: &Broker, directory: &Directory, detail: String) -> Subject {
    Subject::new(format!("{} of broker {}", directory.path, broker.id), detail)
}

/// Returns the command that describes the log directories of the given brokers.
fn describe(case: Case<'_>, mut ids: Vec<i32>) -> String {
    ids.dedup();
    let ids = ids.iter().map(ToString::to_string).collect::<Vec<_>>().join(",");
    case.tool("kafka-log-dirs").words("--describe").with("--broker-list", ids).text()
}

/// Returns the directories that match `predicate` with their brokers, and also those brokers' ids.
fn select<'a>(
    case: Case<'a>,
    is: impl Fn(&Broker, &Directory) -> bool,
) -> (Vec<i32>, Vec<(&'a Broker, &'a Directory)>) {
    let all =
        case.seen.brokers.iter().flat_map(|broker| broker.directories.iter().map(move |one| (broker, one)));
    let found: Vec<_> = all.filter(|(broker, directory)| is(broker, directory)).collect();
    (found.iter().map(|(broker, _)| broker.id).collect(), found)
}

pub(super) fn failed(case: Case<'_>) -> Option<Finding> {
    let (ids, failed) = select(case, |_, directory| directory.error.is_some());
    failed.first()?;
    let why = |directory: &Directory| directory.error.clone().unwrap_or_default();
    Some(Finding {
        kind: "log-dir-failed",
        severity: Severity::Critical,
        area: Area::Storage,
        title: format!(
            "{} failed",
            match failed.len() {
                1 => "1 log directory".to_owned(),
                number => format!("{number} log directories"),
            }
        ),
        meaning: "The broker has taken the directory and all its replicas offline. The affected partitions \
             depend on their other replicas until it is restored.",
        since: None,
        subjects: failed.iter().map(|(broker, one)| subject(broker, one, why(one))).collect(),
        advice: "Repair or replace the disk, check that the broker has write permission, and restart the \
             broker."
            .to_owned(),
        commands: vec![describe(case, ids)],
        otherwise: None,
    })
}

pub(super) fn nearly_full(case: Case<'_>) -> Option<Finding> {
    let used = |directory: &Directory| {
        let (total, usable) = directory.total.zip(directory.usable)?;
        (total > 0).then(|| 100.0 * (1.0 - usable as f64 / total as f64))
    };
    let (ids, full) =
        select(case, |_, one| used(one).is_some_and(|used| used > case.limits.disk_percent as f64));
    if full.is_empty() {
        return None;
    }
    let detail = |directory: &Directory| {
        let left = bytes(directory.usable.unwrap_or(0));
        format!("{:.0}% used, {left} free", used(directory).unwrap_or(0.0))
    };
    Some(Finding {
        kind: "disk-full",
        severity: Severity::Warning,
        area: Area::Storage,
        title: format!(
            "{} nearly full",
            match full.len() {
                1 => "1 log directory is".to_owned(),
                number => format!("{number} log directories are"),
            }
        ),
        meaning: "When a disk is full, the broker takes the directory offline, and shuts down if it was \
             the last one.",
        since: None,
        subjects: full.iter().map(|(broker, one)| subject(broker, one, detail(one))).collect(),
        advice: "Find the largest topics and reduce their retention (retention.ms, retention.bytes), or \
             give the broker a larger disk."
            .to_owned(),
        commands: vec![describe(case, ids)],
        otherwise: None,
    })
}

/// Detects unevenly used directories. A broker balances them by replica count, regardless of size.
pub(super) fn uneven(case: Case<'_>) -> Option<Finding> {
    let skewed = |broker: &&Broker| {
        let sizes = broker.directories.iter().filter(|one| one.error.is_none()).map(|one| one.size);
        case.limits.is_size_skewed(sizes)
    };
    let brokers: Vec<_> = case.seen.brokers.iter().filter(skewed).collect();
    if brokers.is_empty() {
        return None;
    }
    let sizes = |broker: &&Broker| {
        let size = |one: &Directory| format!("{} {}", one.path, bytes(one.size));
        Subject::new(format!("broker {}", broker.id), list(broker.directories.iter().map(size)))
    };
    Some(Finding {
        kind: "log-dirs-differ",
        severity: Severity::Notice,
        area: Area::Storage,
        title: format!("{} with unevenly used log directories", count(brokers.len(), "broker")),
        meaning: "One disk takes more load, and fills up long before the others.",
        since: None,
        subjects: brokers.iter().map(sizes).collect(),
        advice: "Move large replicas to another directory, using kafka-reassign-partitions.sh with \
             log_dirs in the plan."
            .to_owned(),
        commands: vec![describe(case, brokers.iter().map(|broker| broker.id).collect())],
        otherwise: None,
    })
}
