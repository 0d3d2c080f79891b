//! Findings about committed offsets that are out of range, stale or missing.

use super::groups::{MAX_COMMANDS, describe_subjects, history, is_blocked, partition_command, subject, tool};
use super::{Area, Fallback, Finding, RuleContext, Severity, Subject, count, records};
use crate::doctor::observed::{Backlog, Group, GroupPosition, MARKER_LAG, PartitionId, PositionStatus};

/// Returns the positions in subscribed topics, of the groups whose consumers commit offsets.
fn positions(context: RuleContext<'_>) -> impl Iterator<Item = (&Group, &PartitionId, &GroupPosition)> {
    let groups = context.observed.latest_groups().iter().filter(|group| group.commits_offsets());
    groups.flat_map(|group| group.consumed().map(move |(partition, position)| (group, partition, position)))
}

/// Returns the number of offsets that were deleted before the group read them, unless that may have
/// been only a transaction marker.
pub(super) fn missed(position: &GroupPosition) -> Option<i64> {
    Some(position.log?.start - position.committed?).filter(|missed| *missed > MARKER_LAG)
}

/// Returns the command that moves a group to the oldest record of a partition, which skips nothing.
fn reset_to_earliest(context: RuleContext<'_>, group: &Group, partition: &PartitionId) -> String {
    partition_command(context, group, "--reset-offsets", partition).raw_args("--to-earliest --execute").text()
}

pub(super) fn expired(context: RuleContext<'_>) -> Option<Finding> {
    let (mut subjects, mut commands) = (Vec::new(), Vec::new());
    for (group, partition, position) in positions(context) {
        let (Some(missed), Some(committed)) = (missed(position), position.committed) else { continue };
        let (start, missed) = (committed + missed, records(missed));
        let detail =
            format!("committed offset {committed}, but the log starts at {start}: {missed} deleted unread");
        subjects.push(subject(group, partition, detail));
        commands.push(reset_to_earliest(context, group, partition));
    }
    subjects.first()?;
    commands.truncate(MAX_COMMANDS);
    Some(Finding {
        kind: "group-offset-expired",
        severity: Severity::Warning,
        area: Area::Groups,
        title: format!("{} before the start of the log", count(subjects.len(), "committed offset")),
        impact: "Records were deleted before the group committed them. With auto.offset.reset=latest, its \
             consumers also skip the records that remain.",
        since: None,
        subjects,
        advice: "To read the remaining records, stop the group and reset it to the start of the log. If \
             retention deleted the others, raise the topic's retention, or keep the consumers running."
            .to_owned(),
        commands,
        fallback: None,
    })
}

pub(super) fn after_end(context: RuleContext<'_>) -> Option<Finding> {
    let (mut subjects, mut commands) = (Vec::new(), Vec::new());
    for (group, partition, position) in positions(context) {
        let (PositionStatus::AfterEnd, Some(committed), Some(log)) =
            (position.status, position.committed, position.log)
        else {
            continue;
        };
        subjects.push(subject(
            group,
            partition,
            format!("committed offset {committed}, but the log ends at {}", log.end),
        ));
        commands.push(reset_to_earliest(context, group, partition));
    }
    subjects.first()?;
    commands.truncate(MAX_COMMANDS);
    Some(Finding {
        kind: "group-offset-ahead",
        severity: Severity::Warning,
        area: Area::Groups,
        title: format!("{} after the end of the log", count(subjects.len(), "committed offset")),
        impact: "The log was truncated, or the offset comes from another topic or cluster. The lag is \
             unknown, and once the log has grown past the offset, the group skips the records before it.",
        since: None,
        subjects,
        advice: "Stop the group and reset it. The command below skips nothing, but records may be processed \
             twice. If you know when the log was truncated, use --to-datetime instead."
            .to_owned(),
        commands,
        fallback: None,
    })
}

/// Reports partitions with records whose member had no committed offset in any sample.
pub(super) fn never_committed(context: RuleContext<'_>) -> Option<Finding> {
    let (mut subjects, mut groups, mut severity) = (Vec::new(), Vec::new(), Severity::Notice);
    for (group, partition, position) in positions(context) {
        let (Some(member), Some(log)) = (&position.member, position.log) else { continue };
        let Some(history) = history(context, group, partition) else { continue };
        let available = log.end - log.start;
        if history.iter().any(|earlier| earlier.status != PositionStatus::NoCommit)
            || available <= MARKER_LAG
            || position.backlog == Backlog::Invisible
            || is_blocked(context, group, partition, position)
        {
            continue;
        }
        // A consumer that started at the end of an idle partition has had nothing to commit.
        let ends: Vec<_> = history.iter().take(2).filter_map(|earlier| Some(earlier.log?.end)).collect();
        if matches!(ends[..], [first, second] if second > first) || available > context.max_lag() {
            severity = Severity::Warning;
        }
        let detail =
            format!("no committed offset, up to {} unread, assigned to {member}", records(available));
        subjects.push(subject(group, partition, detail));
        groups.push(group);
    }
    subjects.first()?;
    Some(Finding {
        kind: "group-never-commits",
        severity,
        area: Area::Groups,
        title: format!("Consumers have committed no offset on {}", count(subjects.len(), "partition")),
        impact: "The lag is unknown. After a restart or a rebalance, auto.offset.reset decides whether the \
             consumer reads every record again or skips those that it missed.",
        since: None,
        subjects,
        advice: "Check that the consumer processes records and commits. No action is needed if it stores \
             its offsets elsewhere, or started at the end of the log and has received nothing since."
            .to_owned(),
        commands: describe_subjects(context, groups),
        fallback: None,
    })
}

/// Reports the offsets that an active group still has in topics that it no longer subscribes to.
pub(super) fn stale(context: RuleContext<'_>) -> Option<Finding> {
    let mut stale: Vec<(&Group, &str)> = Vec::new();
    for group in context.observed.latest_groups() {
        let left = group.positions.iter().filter(|(_, position)| position.is_unsubscribed);
        stale.extend(left.map(|(partition, _)| (group, partition.topic.as_str())));
    }
    stale.dedup_by(|a, b| a.0.name == b.0.name && a.1 == b.1);
    let (first, topic) = *stale.first()?;
    let subject = |(group, topic): &(&Group, &str)| {
        Subject::new(format!("{} in {topic}", group.name), "no member subscribes to the topic")
    };
    let delete = tool(context, first).raw_args("--delete-offsets").option("--group", &first.name);
    Some(Finding {
        kind: "group-stale-offsets",
        severity: Severity::Notice,
        area: Area::Groups,
        title: format!("Groups have offsets in {} that they no longer consume", count(stale.len(), "topic")),
        impact: "Monitoring tools report a growing lag for these topics. It is not counted in the lag here.",
        since: None,
        subjects: stale.iter().map(subject).collect(),
        advice: "If the group should consume the topic, check its subscription.".to_owned(),
        commands: describe_subjects(context, stale.iter().map(|(group, _)| *group).collect()),
        fallback: Some(Fallback {
            when: "Only if the group will not return to the topic, delete its offsets there".to_owned(),
            command: delete.option("--topic", topic).text(),
        }),
    })
}
