//! Findings about groups that are lagging, stalled, rebalancing repeatedly, or empty.

use super::{Area, Finding, RuleContext, Severity, Subject, count};
use crate::observed::{Group, GroupPosition, PartitionId};
use crate::shell::ToolCommand;

/// Maximum number of groups for which a command is suggested.
const MAX_COMMANDS: usize = 3;
/// A lag of one is ignored: the last record may be a transaction marker, which consumers never
/// receive.
const MARKER_LAG: i64 = 1;

/// Returns the Kafka tool for the group's type.
fn tool(context: RuleContext<'_>, group: &Group) -> ToolCommand {
    context.tool(match group.kind.as_str() {
        "share" => "kafka-share-groups",
        "streams" => "kafka-streams-groups",
        _ => "kafka-consumer-groups",
    })
}

fn describe(context: RuleContext<'_>, groups: &[&Group]) -> Vec<String> {
    let command =
        |group: &&Group| tool(context, group).raw_args("--describe").option("--group", &group.name).text();
    groups.iter().take(MAX_COMMANDS).map(command).collect()
}

/// Describes a group's lag, as in `12 records behind, growing by 3.5/s`.
fn describe_lag(context: RuleContext<'_>, group: &Group) -> String {
    let lag = count(usize::try_from(group.lag().unwrap_or(0)).unwrap_or(0), "record");
    match context.observed.growth(group, None) {
        Some(growth) if growth >= 0.05 => format!("{lag} behind, growing by {growth:.1}/s"),
        Some(growth) if growth <= -0.05 => format!("{lag} behind, shrinking by {:.1}/s", -growth),
        _ => format!("{lag} behind"),
    }
}

fn is_empty_group(group: &Group) -> bool {
    group.state == "Empty"
}

pub(super) fn lagging(context: RuleContext<'_>) -> Option<Finding> {
    let limit = i64::try_from(context.thresholds.lag_records).unwrap_or(i64::MAX);
    let has_high_lag = |group: &&Group| !is_empty_group(group) && group.lag().is_some_and(|lag| lag > limit);
    let mut groups: Vec<_> = context.observed.latest_groups().iter().filter(has_high_lag).collect();
    groups.sort_by_key(|group| -group.lag().unwrap_or(0));
    if groups.is_empty() {
        return None;
    }
    Some(Finding {
        kind: "group-behind",
        severity: Severity::Warning,
        area: Area::Groups,
        title: format!("{} with high lag", count(groups.len(), "group")),
        impact: "Records are processed late, and are missed if retention deletes them before they are consumed.",
        since: None,
        subjects: groups
            .iter()
            .map(|group| Subject::new(&group.name, describe_lag(context, group)))
            .collect(),
        advice: "Add consumers, up to one per partition, or make the consumers faster.".to_owned(),
        commands: describe(context, &groups),
        fallback: None,
    })
}

/// Returns the partitions of a non-empty group that had lag and the same committed offset in every
/// sample.
fn stalled_partitions<'a>(
    context: RuleContext<'a>,
    group: &'a Group,
) -> Vec<(&'a PartitionId, &'a GroupPosition)> {
    let samples = &context.observed.groups;
    if samples.len() < 2 || group.members.is_empty() {
        return Vec::new();
    }
    let is_stalled = |(partition, position): &(&PartitionId, &GroupPosition)| {
        position.committed.is_some()
            && samples.iter().all(|sample| {
                let earlier = sample.groups.iter().find(|earlier| earlier.name == group.name);
                let earlier = earlier.and_then(|earlier| earlier.positions.get(partition));
                earlier.is_some_and(|earlier| {
                    earlier.committed == position.committed && earlier.lag.is_some_and(|lag| lag > MARKER_LAG)
                })
            })
    };
    group.positions.iter().filter(is_stalled).collect()
}

pub(super) fn stalled(context: RuleContext<'_>) -> Option<Finding> {
    let (mut subjects, mut commands) = (Vec::new(), Vec::new());
    for group in context.observed.latest_groups() {
        for (partition, position) in stalled_partitions(context, group) {
            let (at, lag) = (position.committed.unwrap_or(0), position.lag.unwrap_or(0));
            let member =
                position.member.as_ref().map_or_else(String::new, |member| format!(", assigned to {member}"));
            let detail = format!("stuck at offset {at} with lag {lag}{member}");
            subjects.push(Subject::new(format!("{} in {partition}", group.name), detail));
            if matches!(group.kind.as_str(), "classic" | "consumer") {
                let reset = tool(context, group).raw_args("--reset-offsets").option("--group", &group.name);
                let reset = reset.option("--topic", format!("{}:{}", partition.topic, partition.index));
                commands.push(reset.raw_args("--shift-by 1 --execute").text());
            }
        }
    }
    if subjects.is_empty() {
        return None;
    }
    commands.truncate(MAX_COMMANDS);
    Some(Finding {
        kind: "group-stands-still",
        severity: Severity::Warning,
        area: Area::Groups,
        title: format!("Consumers are stalled on {}", count(subjects.len(), "partition")),
        impact: "The groups have members and unread records, but commit no progress: a consumer is hung, \
             or keeps failing on the same record.",
        since: None,
        subjects,
        advice: "Check the log of the assigned consumer. If it cannot process a record, stop the group, \
             skip the record with the command below, and restart the group."
            .to_owned(),
        commands,
        fallback: None,
    })
}

/// Returns the number of samples in which the group was rebalancing, or had rebalanced since the
/// previous sample.
fn rebalances(context: RuleContext<'_>, name: &str) -> u64 {
    let samples = context.observed.groups.iter();
    let history: Vec<_> =
        samples.filter_map(|sample| sample.groups.iter().find(|group| group.name == name)).collect();
    let rebalanced = |pair: &&[&Group]| pair[1].is_rebalancing() || pair[0].generation != pair[1].generation;
    history.windows(2).filter(rebalanced).count() as u64
}

pub(super) fn rebalancing(context: RuleContext<'_>) -> Option<Finding> {
    let groups = context.observed.latest_groups().iter().filter(|group| !group.members.is_empty());
    let groups: Vec<_> =
        groups.filter(|group| rebalances(context, &group.name) >= context.thresholds.rebalances).collect();
    if groups.is_empty() {
        return None;
    }
    let samples = context.observed.groups.len() - 1;
    let subject = |group: &&Group| {
        let detail = format!(
            "{}, rebalanced in {} of {samples} samples",
            group.state,
            rebalances(context, &group.name)
        );
        Subject::new(&group.name, detail)
    };
    Some(Finding {
        kind: "group-rebalances",
        severity: Severity::Warning,
        area: Area::Groups,
        title: format!("{} rebalancing repeatedly", count(groups.len(), "group")),
        impact: "Partitions are not consumed while they are being reassigned, and records may be \
             processed twice.",
        since: None,
        subjects: groups.iter().map(subject).collect(),
        advice: "Members keep joining and leaving, or exceed max.poll.interval.ms between polls. Lower \
             max.poll.records, or raise max.poll.interval.ms."
            .to_owned(),
        commands: describe(context, &groups),
        fallback: None,
    })
}

fn delete(context: RuleContext<'_>, groups: &[&Group]) -> Vec<String> {
    let command =
        |group: &&Group| tool(context, group).raw_args("--delete").option("--group", &group.name).text();
    groups.iter().take(MAX_COMMANDS).map(command).collect()
}

pub(super) fn abandoned(context: RuleContext<'_>) -> Option<Finding> {
    let has_lag = |group: &&Group| is_empty_group(group) && group.lag().is_some_and(|lag| lag > MARKER_LAG);
    let mut groups: Vec<_> = context.observed.latest_groups().iter().filter(has_lag).collect();
    groups.sort_by_key(|group| -group.lag().unwrap_or(0));
    if groups.is_empty() {
        return None;
    }
    Some(Finding {
        kind: "group-abandoned",
        severity: Severity::Warning,
        area: Area::Groups,
        title: format!("{} with lag but no members", count(groups.len(), "group")),
        impact: "Nothing is consuming for these groups: a service is down, or has been retired.",
        since: None,
        subjects: groups
            .iter()
            .map(|group| Subject::new(&group.name, describe_lag(context, group)))
            .collect(),
        advice: "Start the consumers. If a group is no longer needed, delete it, which also deletes its \
             committed offsets."
            .to_owned(),
        commands: delete(context, &groups),
        fallback: None,
    })
}

pub(super) fn empty(context: RuleContext<'_>) -> Option<Finding> {
    let is_idle = |group: &&Group| is_empty_group(group) && group.lag().unwrap_or(0) <= MARKER_LAG;
    let groups: Vec<_> = context.observed.latest_groups().iter().filter(is_idle).collect();
    if groups.is_empty() {
        return None;
    }
    Some(Finding {
        kind: "group-empty",
        severity: Severity::Notice,
        area: Area::Groups,
        title: format!("{} without members", count(groups.len(), "group")),
        impact: "These groups have no lag, but nothing will consume new records.",
        since: None,
        subjects: groups.iter().map(|group| Subject::new(&group.name, &group.kind)).collect(),
        advice: "No action is needed unless the consumers should be running. If a group is no longer \
             needed, delete it."
            .to_owned(),
        commands: delete(context, &groups),
        fallback: None,
    })
}
