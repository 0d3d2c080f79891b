//! Findings about groups that are lagging, stalled, blocked, rebalancing repeatedly, or empty.

use std::cmp::Reverse;
use std::fmt::{Display, Write as _};

use klamm_common::state::{GroupState, GroupType};
use klamm_sorted::{DynSort as _, SortedMap, SortedSet};

use super::offsets::missed;
use super::{Area, Fallback, Finding, RuleContext, Severity, Subject, count, list, records};
use crate::doctor::observed::{Backlog, Group, GroupPosition, MARKER_LAG, PartitionId, PositionStatus};
use crate::doctor::shell::ToolCommand;

/// Maximum number of groups or partitions for which a command is suggested.
pub(super) const MAX_COMMANDS: usize = 3;
/// The rate from which a lag grows or shrinks, in records per second.
const MIN_GROWTH: f64 = 0.05;
/// Kafka's default of `max.message.bytes`.
const DEFAULT_MAX_MESSAGE_BYTES: i64 = 1_048_588;

/// Returns the Kafka tool for the group's type.
pub(super) fn tool(context: RuleContext<'_>, group: &Group) -> ToolCommand {
    context.tool(match group.group_type() {
        Some(GroupType::Share) => "kafka-share-groups",
        Some(GroupType::Streams) => "kafka-streams-groups",
        _ => "kafka-consumer-groups",
    })
}

/// Starts the command that applies `action` to one partition of a group.
pub(super) fn partition_command(
    context: RuleContext<'_>,
    group: &Group,
    action: &str,
    partition: &PartitionId,
) -> ToolCommand {
    let option = if group.group_type() == Some(GroupType::Streams) { "--input-topic" } else { "--topic" };
    let command = tool(context, group).raw_args(action).option("--group", &group.name);
    command.option(option, format!("{}:{}", partition.topic, partition.index))
}

/// Returns the commands that describe the first few groups. Adjacent duplicates are ignored.
pub(super) fn describe_subjects(context: RuleContext<'_>, mut groups: Vec<&Group>) -> Vec<String> {
    groups.dedup_by(|a, b| a.name == b.name);
    let command =
        |group: &&Group| tool(context, group).raw_args("--describe").option("--group", &group.name).text();
    groups.iter().take(MAX_COMMANDS).map(command).collect()
}

pub(super) fn subject(group: &Group, partition: &PartitionId, detail: impl Display) -> Subject {
    Subject::new(format!("{} in {partition}", group.name), detail)
}

/// Returns a group's position in a partition in every sample, or `None` if any sample lacks it.
pub(super) fn history<'a>(
    context: RuleContext<'a>,
    group: &Group,
    partition: &PartitionId,
) -> Option<Vec<&'a GroupPosition>> {
    context.observed.groups.iter().map(|sample| sample.group(&group.name)?.positions.get(partition)).collect()
}

/// Describes a group's lag, as in `12 records behind, growing by 3.5/s`.
fn lag_subject(context: RuleContext<'_>, group: &Group) -> Subject {
    let is_exact = group.lag().is_some() && !context.observed.has_hidden_topics;
    let lag = format!("{}{}", if is_exact { "" } else { "at least " }, records(group.known_lag()));
    let detail = match context.observed.growth(group, None) {
        Some(growth) if growth >= MIN_GROWTH => format!("{lag} behind, growing by {growth:.1}/s"),
        Some(growth) if growth <= -MIN_GROWTH => format!("{lag} behind, shrinking by {:.1}/s", -growth),
        _ => format!("{lag} behind"),
    };
    Subject::new(&group.name, detail)
}

fn is_empty_group(group: &Group) -> bool {
    group.group_state() == Some(GroupState::Empty)
}

/// Returns whether a group with members has read up to a transaction that stayed open in every
/// sample. In a single sample, the lag must also be high.
pub(super) fn is_blocked(
    context: RuleContext<'_>,
    group: &Group,
    partition: &PartitionId,
    position: &GroupPosition,
) -> bool {
    let Some(log) = position.log.filter(|_| position.status != PositionStatus::Unknown) else { return false };
    let distance = log.last_stable - position.committed.unwrap_or(log.start);
    let stayed_open = |earlier: &&GroupPosition| {
        earlier.log.is_some_and(|earlier| {
            earlier.last_stable == log.last_stable && earlier.last_stable < earlier.end
        })
    };
    group.has_members()
        && ((0..=MARKER_LAG).contains(&distance) || distance > 0 && position.backlog == Backlog::Invisible)
        && (context.observed.groups.len() > 1 || log.end - log.last_stable > context.max_lag())
        && history(context, group, partition).is_some_and(|history| history.iter().all(stayed_open))
}

pub(super) fn blocked(context: RuleContext<'_>) -> Option<Finding> {
    let (mut subjects, mut commands) = (Vec::new(), Vec::new());
    for group in context.observed.latest_groups() {
        for (partition, position) in group.consumed() {
            let Some(log) = position.log.filter(|_| is_blocked(context, group, partition, position)) else {
                continue;
            };
            let (start, waiting) = (log.last_stable, records(log.end - log.last_stable));
            subjects.push(subject(
                group,
                partition,
                format!("a transaction is open at offset {start}, {waiting} waiting"),
            ));
            let producers = context.tool("kafka-transactions").raw_args("describe-producers");
            commands.push(
                producers.option("--topic", &partition.topic).option("--partition", partition.index).text(),
            );
        }
    }
    subjects.first()?;
    commands.dyn_sort();
    commands.dedup();
    commands.truncate(MAX_COMMANDS);
    Some(Finding {
        kind: "group-blocked",
        severity: Severity::Warning,
        area: Area::Groups,
        title: format!(
            "Consumers are waiting for an open transaction on {}",
            count(subjects.len(), "partition")
        ),
        impact: "Consumers with isolation.level=read_committed cannot read past the transaction's first \
             record until it completes.",
        since: None,
        subjects,
        advice: "Find the producer with the command below, and have it commit or abort. Do not move the \
             group's offset: that would skip the transaction's records."
            .to_owned(),
        commands,
        fallback: None,
    })
}

/// Returns whether a member has a backlog in several partitions, so that a new one could take some.
fn has_overloaded_member(group: &Group) -> bool {
    let behind =
        group.consumed().filter(|(_, position)| position.visible_lag().is_some_and(|lag| lag > MARKER_LAG));
    let owners: Vec<_> = behind.filter_map(|(_, position)| position.member.as_ref()).collect();
    SortedSet::from_iter(&owners).len() < owners.len()
}

/// Returns a sentence for each way in which groups are behind.
fn lag_advice(context: RuleContext<'_>, groups: &[&Group]) -> String {
    let mut names: SortedMap<&str, Vec<&str>> = SortedMap::new();
    for group in groups {
        let advice = if group.consumed().any(|(id, position)| is_stalled(context, group, id, position)) {
            "some consumers commit nothing, so check their logs first"
        } else if context.observed.growth(group, None).is_some_and(|growth| growth <= -MIN_GROWTH) {
            "the lag is shrinking, so act only if that is too slow"
        } else if has_overloaded_member(group) {
            "if the lag does not shrink, add consumers, up to one per partition, or make them faster"
        } else {
            "if the lag does not shrink, make the consumers faster, because none is behind in several partitions"
        };
        names.entry(advice).or_default().push(&group.name);
    }
    Vec::from_iter(names.into_iter().map(|(advice, names)| format!("For {}: {advice}.", list(names))))
        .join(" ")
}

pub(super) fn lagging(context: RuleContext<'_>) -> Option<Finding> {
    let has_high_lag = |group: &&Group| {
        let readable = group.consumed().filter(|(id, position)| !is_blocked(context, group, id, position));
        !is_empty_group(group)
            && readable.filter_map(|(_, position)| position.visible_lag()).fold(0, i64::saturating_add)
                > context.max_lag()
    };
    let mut groups: Vec<_> = context.observed.latest_groups().iter().filter(has_high_lag).collect();
    groups.dyn_sort_by_key(|group| Reverse(group.known_lag()));
    groups.first()?;
    Some(Finding {
        kind: "group-behind",
        severity: Severity::Warning,
        area: Area::Groups,
        title: format!("{} with high lag", count(groups.len(), "group")),
        impact: "Records are processed late, and are missed if retention deletes them before they are consumed.",
        since: None,
        subjects: groups.iter().map(|group| lag_subject(context, group)).collect(),
        advice: lag_advice(context, &groups),
        commands: describe_subjects(context, groups),
        fallback: None,
    })
}

/// Returns whether a group had lag and the same valid committed offset in every sample.
fn is_stalled(
    context: RuleContext<'_>,
    group: &Group,
    partition: &PartitionId,
    position: &GroupPosition,
) -> bool {
    let is_unchanged = |earlier: &&GroupPosition| {
        earlier.committed == position.committed && earlier.lag.is_some_and(|lag| lag > MARKER_LAG)
    };
    context.observed.groups.len() > 1
        && group.has_members()
        && position.committed.is_some()
        && position.backlog != Backlog::Invisible
        && missed(position).is_none()
        && history(context, group, partition).is_some_and(|history| history.iter().all(is_unchanged))
        && !is_blocked(context, group, partition, position)
}

pub(super) fn stalled(context: RuleContext<'_>) -> Option<Finding> {
    let (mut subjects, mut groups, mut fallback) = (Vec::new(), Vec::new(), None);
    for group in context.observed.latest_groups() {
        for (partition, position) in
            group.consumed().filter(|(id, position)| is_stalled(context, group, id, position))
        {
            let (Some(at), Some(lag)) = (position.committed, position.lag) else { continue };
            let mut detail = format!("stuck at offset {at} with lag {lag}");
            if let Some(member) = &position.member {
                let _ = write!(detail, ", assigned to {member}");
            }
            if let Some(log) = position.log.filter(|log| (at..log.end).contains(&log.last_stable)) {
                let _ = write!(detail, "; a transaction is open at offset {}", log.last_stable);
            } else if position.backlog == Backlog::Unknown && group.commits_offsets() {
                detail.push_str("; the records were not read, so possibly they are all aborted");
            } else if fallback.is_none() && group.commits_offsets() {
                let reset = partition_command(context, group, "--reset-offsets", partition);
                fallback = Some(Fallback {
                    when:
                        "Only if a record can never be processed, stop the group and skip the record, which \
                         loses it"
                            .to_owned(),
                    command: reset.raw_args("--shift-by 1 --execute").text(),
                });
            }
            subjects.push(subject(group, partition, detail));
            groups.push(group);
        }
    }
    subjects.first()?;
    Some(Finding {
        kind: "group-stands-still",
        severity: Severity::Warning,
        area: Area::Groups,
        title: format!("Consumers are stalled on {}", count(subjects.len(), "partition")),
        impact: "The groups have members and unread records, but committed no progress while they were sampled.",
        since: None,
        subjects,
        advice: "Check the log of the assigned consumer, and restart it if it is hung.".to_owned(),
        commands: describe_subjects(context, groups),
        fallback,
    })
}

/// Returns the number of samples in which the group was rebalancing, or had rebalanced since the
/// previous sample.
fn rebalances(context: RuleContext<'_>, name: &str) -> u64 {
    let samples = context.observed.groups.iter().filter_map(|sample| sample.group(name));
    let history: Vec<_> = samples.filter(|group| group.members.is_some()).collect();
    let rebalanced = |pair: &&[&Group]| pair[1].is_rebalancing() || pair[0].generation != pair[1].generation;
    history.windows(2).filter(rebalanced).count() as u64
}

/// Returns where to find the reason for the rebalances, which no request of an admin client shows.
fn rebalance_advice(context: RuleContext<'_>, groups: &[&Group]) -> String {
    let coordinators = SortedSet::from_iter(groups.iter().map(|group| group.coordinator));
    let mut advice = format!(
        "The samples do not show why. Read the reason for each rebalance in the log of the coordinator, broker {}.",
        list(coordinators)
    );
    let never_completes = |group: &&Group| {
        let mut samples = context.observed.groups.iter().filter_map(|sample| sample.group(&group.name));
        group.group_type() == Some(GroupType::Classic) && samples.all(Group::is_rebalancing)
    };
    let limit = context.observed.topic("__consumer_offsets").and_then(|topic| topic.max_message_bytes);
    if let Some(limit) = limit.filter(|limit| *limit < DEFAULT_MAX_MESSAGE_BYTES)
        && groups.iter().any(never_completes)
    {
        let _ = write!(
            advice,
            " A rebalance completes only if the whole assignment fits in one record of __consumer_offsets, whose \
             max.message.bytes is {limit}, below Kafka's default."
        );
    }
    advice
}

pub(super) fn rebalancing(context: RuleContext<'_>) -> Option<Finding> {
    let groups = context.observed.latest_groups().iter().filter(|group| group.has_members());
    let groups: Vec<_> =
        groups.filter(|group| rebalances(context, &group.name) >= context.thresholds.rebalances).collect();
    groups.first()?;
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
        advice: rebalance_advice(context, &groups),
        commands: describe_subjects(context, groups),
        fallback: None,
    })
}

fn delete(context: RuleContext<'_>, group: &Group) -> Fallback {
    Fallback {
        when: "Only if a group is no longer needed, delete it, which loses its committed offsets".to_owned(),
        command: tool(context, group).raw_args("--delete").option("--group", &group.name).text(),
    }
}

fn has_backlog(group: &Group) -> bool {
    group.positions.values().any(|position| position.visible_lag().is_some_and(|lag| lag > MARKER_LAG))
}

pub(super) fn abandoned(context: RuleContext<'_>) -> Option<Finding> {
    let groups = context.observed.latest_groups().iter();
    let mut groups: Vec<_> = groups.filter(|group| is_empty_group(group) && has_backlog(group)).collect();
    groups.dyn_sort_by_key(|group| Reverse(group.known_lag()));
    Some(Finding {
        kind: "group-abandoned",
        severity: Severity::Warning,
        area: Area::Groups,
        title: format!("{} with lag but no members", count(groups.len(), "group")),
        impact: "No member consumes for these groups: a service is down, has been retired, or assigns its \
             partitions manually.",
        since: None,
        subjects: groups.iter().map(|group| lag_subject(context, group)).collect(),
        advice:
            "If the consumers should be running, check that they are, and that they can join their group."
                .to_owned(),
        fallback: Some(delete(context, groups.first()?)),
        commands: describe_subjects(context, groups),
    })
}

pub(super) fn empty(context: RuleContext<'_>) -> Option<Finding> {
    // The coordinator omits the offsets in topics that the client may not describe.
    if context.observed.has_hidden_topics {
        return None;
    }
    let is_caught_up = |group: &&Group| {
        is_empty_group(group)
            && group.error.is_none()
            && !has_backlog(group)
            && group.positions.values().all(|position| position.lag.is_some() && missed(position).is_none())
    };
    let groups: Vec<_> = context.observed.latest_groups().iter().filter(is_caught_up).collect();
    let subject = |group: &&Group| match group.lag() {
        None => Subject::new(&group.name, "no committed offsets"),
        Some(0) => Subject::new(&group.name, "no lag"),
        Some(lag) if group.positions.values().any(|position| position.backlog == Backlog::Invisible) => {
            Subject::new(
                &group.name,
                format!("lag {lag}, which may be only transaction markers and aborted records"),
            )
        }
        Some(lag) => Subject::new(&group.name, format!("lag {lag}, which may be only transaction markers")),
    };
    Some(Finding {
        kind: "group-empty",
        severity: Severity::Notice,
        area: Area::Groups,
        title: format!("{} without members", count(groups.len(), "group")),
        impact: "These groups have no backlog, but no member will consume new records.",
        since: None,
        subjects: groups.iter().map(subject).collect(),
        advice: "No action is needed unless the consumers should be running.".to_owned(),
        fallback: Some(delete(context, groups.first()?)),
        commands: describe_subjects(context, groups),
    })
}
