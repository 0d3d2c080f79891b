//! Findings about groups that are lagging, stalled, rebalancing repeatedly, or empty.

use super::{Area, Case, Finding, Severity, Subject, count};
use crate::observed::{Group, PartitionId, Place};
use crate::shell::Tool;

/// Maximum number of groups for which a command is suggested.
const COMMANDS: usize = 3;
/// A lag of one is ignored: the last record may be a transaction marker, which consumers never
/// receive.
const MARKER: i64 = 1;

/// Returns the Kafka tool for the group's type.
fn tool(case: Case<'_>, group: &Group) -> Tool {
    case.tool(match group.kind.as_str() {
        "share" => "kafka-share-groups",
        "streams" => "kafka-streams-groups",
        _ => "kafka-consumer-groups",
    })
}

fn describe(case: Case<'_>, groups: &[&Group]) -> Vec<String> {
    let command = |group: &&Group| tool(case, group).words("--describe").with("--group", &group.name).text();
    groups.iter().take(COMMANDS).map(command).collect()
}

/// Describes a group's lag, as in `12 records behind, growing by 3.5/s`.
fn behind_by(case: Case<'_>, group: &Group) -> String {
    let lag = count(usize::try_from(group.lag().unwrap_or(0)).unwrap_or(0), "record");
    match case.seen.growth(group, None) {
        Some(growth) if growth >= 0.05 => format!("{lag} behind, growing by {growth:.1}/s"),
        Some(growth) if growth <= -0.05 => format!("{lag} behind, shrinking by {:.1}/s", -growth),
        _ => format!("{lag} behind"),
    }
}

fn has_nobody(group: &Group) -> bool {
    group.state == "Empty"
}

pub(super) fn behind(case: Case<'_>) -> Option<Finding> {
    let limit = i64::try_from(case.limits.lag_records).unwrap_or(i64::MAX);
    let far = |group: &&Group| !has_nobody(group) && group.lag().is_some_and(|lag| lag > limit);
    let mut groups: Vec<_> = case.seen.groups_now().iter().filter(far).collect();
    groups.sort_by_key(|group| -group.lag().unwrap_or(0));
    if groups.is_empty() {
        return None;
    }
    Some(Finding {
        kind: "group-behind",
        severity: Severity::Warning,
        area: Area::Groups,
        title: format!("{} with high lag", count(groups.len(), "group")),
        meaning: "Records are processed late, and are missed if retention deletes them before they are consumed.",
        since: None,
        subjects: groups.iter().map(|group| Subject::new(&group.name, behind_by(case, group))).collect(),
        advice: "Add consumers, up to one per partition, or make the consumers faster.".to_owned(),
        commands: describe(case, &groups),
        otherwise: None,
    })
}

/// Returns the partitions of a non-empty group that had lag and the same committed offset in every
/// sample.
fn stuck<'a>(case: Case<'a>, group: &'a Group) -> Vec<(&'a PartitionId, &'a Place)> {
    let looks = &case.seen.groups;
    if looks.len() < 2 || group.members.is_empty() {
        return Vec::new();
    }
    let stands = |(partition, place): &(&PartitionId, &Place)| {
        place.committed.is_some()
            && looks.iter().all(|look| {
                let then = look.groups.iter().find(|then| then.name == group.name);
                let then = then.and_then(|then| then.positions.get(partition));
                then.is_some_and(|then| {
                    then.committed == place.committed && then.lag.is_some_and(|lag| lag > MARKER)
                })
            })
    };
    group.positions.iter().filter(stands).collect()
}

pub(super) fn standing_still(case: Case<'_>) -> Option<Finding> {
    let (mut subjects, mut commands) = (Vec::new(), Vec::new());
    for group in case.seen.groups_now() {
        for (partition, place) in stuck(case, group) {
            let (at, lag) = (place.committed.unwrap_or(0), place.lag.unwrap_or(0));
            let who = place.member.as_ref().map_or_else(String::new, |who| format!(", assigned to {who}"));
            let detail = format!("stuck at offset {at} with lag {lag}{who}");
            subjects.push(Subject::new(format!("{} in {partition}", group.name), detail));
            if matches!(group.kind.as_str(), "classic" | "consumer") {
                let reset = tool(case, group).words("--reset-offsets").with("--group", &group.name);
                let reset = reset.with("--topic", format!("{}:{}", partition.topic, partition.index));
                commands.push(reset.words("--shift-by 1 --execute").text());
            }
        }
    }
    if subjects.is_empty() {
        return None;
    }
    commands.truncate(COMMANDS);
    Some(Finding {
        kind: "group-stands-still",
        severity: Severity::Warning,
        area: Area::Groups,
        title: format!("Consumers are stalled on {}", count(subjects.len(), "partition")),
        meaning: "The groups have members and unread records, but commit no progress: a consumer is hung, \
             or keeps failing on the same record.",
        since: None,
        subjects,
        advice: "Check the log of the assigned consumer. If it cannot process a record, stop the group, \
             skip the record with the command below, and restart the group."
            .to_owned(),
        commands,
        otherwise: None,
    })
}

/// Returns the number of samples in which the group was rebalancing, or had rebalanced since the
/// previous sample.
fn rebalances(case: Case<'_>, name: &str) -> u64 {
    let looks = case.seen.groups.iter();
    let seen: Vec<_> = looks.filter_map(|look| look.groups.iter().find(|group| group.name == name)).collect();
    let moved = |pair: &&[&Group]| pair[1].is_rebalancing() || pair[0].generation != pair[1].generation;
    seen.windows(2).filter(moved).count() as u64
}

pub(super) fn rebalancing(case: Case<'_>) -> Option<Finding> {
    let groups = case.seen.groups_now().iter().filter(|group| !group.members.is_empty());
    let groups: Vec<_> =
        groups.filter(|group| rebalances(case, &group.name) >= case.limits.rebalances).collect();
    if groups.is_empty() {
        return None;
    }
    let looks = case.seen.groups.len() - 1;
    let subject = |group: &&Group| {
        let detail =
            format!("{}, rebalanced in {} of {looks} samples", group.state, rebalances(case, &group.name));
        Subject::new(&group.name, detail)
    };
    Some(Finding {
        kind: "group-rebalances",
        severity: Severity::Warning,
        area: Area::Groups,
        title: format!("{} rebalancing repeatedly", count(groups.len(), "group")),
        meaning: "Partitions are not consumed while they are being reassigned, and records may be \
             processed twice.",
        since: None,
        subjects: groups.iter().map(subject).collect(),
        advice: "Members keep joining and leaving, or exceed max.poll.interval.ms between polls. Lower \
             max.poll.records, or raise max.poll.interval.ms."
            .to_owned(),
        commands: describe(case, &groups),
        otherwise: None,
    })
}

fn delete(case: Case<'_>, groups: &[&Group]) -> Vec<String> {
    let command = |group: &&Group| tool(case, group).words("--delete").with("--group", &group.name).text();
    groups.iter().take(COMMANDS).map(command).collect()
}

pub(super) fn abandoned(case: Case<'_>) -> Option<Finding> {
    let waits = |group: &&Group| has_nobody(group) && group.lag().is_some_and(|lag| lag > MARKER);
    let mut groups: Vec<_> = case.seen.groups_now().iter().filter(waits).collect();
    groups.sort_by_key(|group| -group.lag().unwrap_or(0));
    if groups.is_empty() {
        return None;
    }
    Some(Finding {
        kind: "group-abandoned",
        severity: Severity::Warning,
        area: Area::Groups,
        title: format!("{} with lag but no members", count(groups.len(), "group")),
        meaning: "Nothing is consuming for these groups: a service is down, or has been retired.",
        since: None,
        subjects: groups.iter().map(|group| Subject::new(&group.name, behind_by(case, group))).collect(),
        advice: "Start the consumers. If a group is no longer needed, delete it, which also deletes its \
             committed offsets."
            .to_owned(),
        commands: delete(case, &groups),
        otherwise: None,
    })
}

pub(super) fn empty(case: Case<'_>) -> Option<Finding> {
    let rests = |group: &&Group| has_nobody(group) && group.lag().unwrap_or(0) <= MARKER;
    let groups: Vec<_> = case.seen.groups_now().iter().filter(rests).collect();
    if groups.is_empty() {
        return None;
    }
    Some(Finding {
        kind: "group-empty",
        severity: Severity::Notice,
        area: Area::Groups,
        title: format!("{} without members", count(groups.len(), "group")),
        meaning: "These groups have no lag, but nothing will consume new records.",
        since: None,
        subjects: groups.iter().map(|group| Subject::new(&group.name, &group.kind)).collect(),
        advice: "No action is needed unless the consumers should be running. If a group is no longer \
             needed, delete it."
            .to_owned(),
        commands: delete(case, &groups),
        otherwise: None,
    })
}
