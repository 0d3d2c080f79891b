//! Findings about log directories that have failed, are nearly full, or are unevenly used.

use super::{Area, Finding, RuleContext, Severity, Subject, bytes, count, list};
use crate::doctor::observed::{Broker, Directory};

fn subject(broker: &Broker, directory: &Directory, detail: String) -> Subject {
    Subject::new(format!("{} of broker {}", directory.path, broker.id), detail)
}

/// Returns the command that describes the log directories of the given brokers.
fn describe(context: RuleContext<'_>, mut ids: Vec<i32>) -> String {
    ids.dedup();
    let ids = ids.iter().map(ToString::to_string).collect::<Vec<_>>().join(",");
    context.tool("kafka-log-dirs").raw_args("--describe").option("--broker-list", ids).text()
}

/// Returns the directories that match `predicate` with their brokers, and also those brokers' ids.
fn select<'a>(
    context: RuleContext<'a>,
    predicate: impl Fn(&Broker, &Directory) -> bool,
) -> (Vec<i32>, Vec<(&'a Broker, &'a Directory)>) {
    let all = context
        .observed
        .brokers
        .iter()
        .flat_map(|broker| broker.directories.iter().map(move |dir| (broker, dir)));
    let found: Vec<_> = all.filter(|(broker, directory)| predicate(broker, directory)).collect();
    (found.iter().map(|(broker, _)| broker.id).collect(), found)
}

pub(super) fn failed(context: RuleContext<'_>) -> Option<Finding> {
    let (ids, failed) = select(context, |_, directory| directory.error.is_some());
    failed.first()?;
    let reason = |directory: &Directory| directory.error.clone().unwrap_or_default();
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
        impact: "The broker has taken the directory and all its replicas offline. The affected partitions \
             depend on their other replicas until it is restored.",
        since: None,
        subjects: failed.iter().map(|(broker, dir)| subject(broker, dir, reason(dir))).collect(),
        advice:
            "The broker's log has the I/O error. Correct it, for example by freeing space, restoring the \
             permissions or replacing the disk, and restart the broker."
                .to_owned(),
        commands: vec![describe(context, ids)],
        fallback: None,
    })
}

pub(super) fn nearly_full(context: RuleContext<'_>) -> Option<Finding> {
    let used = |directory: &Directory| {
        let (total, usable) = directory.total.zip(directory.usable)?;
        (total > 0).then(|| 100.0 * (1.0 - usable as f64 / total as f64))
    };
    let (ids, full) =
        select(context, |_, dir| used(dir).is_some_and(|used| used > context.thresholds.disk_percent as f64));
    if full.is_empty() {
        return None;
    }
    let detail = |directory: &Directory| {
        let free = bytes(directory.usable.unwrap_or(0));
        format!("{:.0}% used, {free} free", used(directory).unwrap_or(0.0))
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
        impact: "When a disk is full, the broker takes the directory offline, and shuts down if it was \
             the last one.",
        since: None,
        subjects: full.iter().map(|(broker, dir)| subject(broker, dir, detail(dir))).collect(),
        advice: "If Kafka's logs take the space, reduce the retention of the largest topics (retention.ms, \
             retention.bytes). Otherwise remove other files, or give the broker a larger disk."
            .to_owned(),
        commands: vec![describe(context, ids)],
        fallback: None,
    })
}

/// Detects unevenly used directories. A broker balances them by replica count, regardless of size.
pub(super) fn uneven(context: RuleContext<'_>) -> Option<Finding> {
    let skewed = |broker: &&Broker| {
        let sizes = broker.directories.iter().filter(|dir| dir.error.is_none()).map(|dir| dir.size);
        context.thresholds.is_size_skewed(sizes)
    };
    let brokers: Vec<_> = context.observed.brokers.iter().filter(skewed).collect();
    if brokers.is_empty() {
        return None;
    }
    let sizes = |broker: &&Broker| {
        let size = |dir: &Directory| format!("{} {}", dir.path, bytes(dir.size));
        Subject::new(
            format!("broker {}", broker.id),
            list(broker.directories.iter().filter(|dir| dir.error.is_none()).map(size)),
        )
    };
    Some(Finding {
        kind: "log-dirs-differ",
        severity: Severity::Notice,
        area: Area::Storage,
        title: format!("{} with unevenly used log directories", count(brokers.len(), "broker")),
        impact: "One disk takes more load, and fills up long before the others.",
        since: None,
        subjects: brokers.iter().map(sizes).collect(),
        advice: "Move large replicas to another directory, using kafka-reassign-partitions.sh with \
             log_dirs in the plan."
            .to_owned(),
        commands: vec![describe(context, brokers.iter().map(|broker| broker.id).collect())],
        fallback: None,
    })
}
