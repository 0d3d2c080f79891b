//! Describes what keeps a wait from succeeding.

use klamm_common::trace::phrases::{List, count, offsets};
use klamm_history::Attribution;
use klamm_history::wait::Blocker;
use klamm_sorted::SortedSet;
use klamm_wire::StrBytes;
use klamm_world::{World, is_internal_topic};

use super::{Explain as _, Fact, Question};

/// The maximum number of blockers or names in a message.
const MAX_LISTED: usize = 10;

/// Describes the blockers of a wait, and what holds up the `group` that it waits for.
pub fn describe_wait(world: &World, blockers: &[Blocker], group: Option<&StrBytes>) -> String {
    let mut lines = describe_blockers(world, blockers);
    lines.extend(group.and_then(|group| describe_stall(world, group, blockers)));
    lines
}

/// Returns a line for each blocker, followed by the world's explanation of its cause.
pub fn describe_blockers(world: &World, blockers: &[Blocker]) -> String {
    let mut lines = Vec::new();
    for blocker in blockers.iter().take(MAX_LISTED) {
        lines.push(format!("  {}", describe(blocker, world)));
        let explanation = question(blocker).and_then(|question| world.why(&question));
        for reason in explanation.into_iter().flat_map(|explanation| explanation.reasons) {
            lines.push(format!("    {}", reason.sentence));
        }
    }
    if blockers.len() > MAX_LISTED {
        lines.push(format!("  and {}", count(blockers.len() - MAX_LISTED, "more partition")));
    }
    for blocker in blockers {
        if let Blocker::NotConsuming { client_id, attribution: Attribution::Ambiguous { .. }, .. } = blocker {
            lines.push(format!(
                "A Fetch request names no group, so klamm cannot tell apart the consumers with the client.id \
                 {:?}. Give each consumer its own client.id.",
                &**client_id
            ));
            break;
        }
    }
    lines.join("\n")
}

/// Returns the lines about what holds up a group's members, unless the `blockers` have explained
/// the group or nothing does.
fn describe_stall(world: &World, group: &StrBytes, blockers: &[Blocker]) -> Option<String> {
    let about_group = Question::Group(group.clone());
    if blockers.iter().any(|blocker| question(blocker).as_ref() == Some(&about_group)) {
        return None;
    }
    // A fault of the coordinator holds up a group without members only if a client has met it.
    let is_empty = blockers.iter().any(|blocker| matches!(blocker, Blocker::NoMembers(_)));
    let is_relevant = |fact: &Fact| match fact {
        Fact::Rejected { .. } | Fact::NoResponse { .. } | Fact::Waits { .. } => true,
        Fact::QuotaExceeded { .. } | Fact::Evicted { .. } => true,
        _ => fact.is_trouble() && !is_empty,
    };
    let explanation = world.why(&about_group).filter(|it| it.facts().any(is_relevant))?;
    Some(explanation.reasons.iter().fold(String::new(), |lines, reason| lines + "\n    " + &reason.sentence))
}

fn describe(blocker: &Blocker, world: &World) -> String {
    match blocker {
        Blocker::NoTopic(topic) => {
            let topics = world.topics().into_keys().filter(|topic| !is_internal_topic(topic));
            format!("topic {topic} does not exist; {}", existing("topics", topics.collect()))
        }
        Blocker::NoLeader(partition) => format!("{partition} has no running leader"),
        Blocker::StaleHighWatermark(partition) => {
            format!("the high watermark of the new leader of {partition} may hide acknowledged records")
        }
        Blocker::Unreadable(partition) => format!("the leader of {partition} cannot read its log"),
        Blocker::RecordCount { total, is_partial: false } => {
            format!("it has {}", count(*total, "committed record"))
        }
        Blocker::RecordCount { total, is_partial: true } => {
            format!("its readable partitions have {}", count(*total, "committed record"))
        }
        Blocker::Uncommitted { partition, offsets: range } => {
            format!("{partition} has uncommitted records at {}", offsets(range.start, range.end))
        }
        Blocker::NoGroup(group) => {
            format!(
                "group {group} does not exist; {}",
                existing("groups", world.groups().into_keys().collect())
            )
        }
        Blocker::NoCoordinator(group) => format!("group {group} has no running coordinator"),
        Blocker::NoMembers(group) => format!("group {group} has no members"),
        Blocker::Rebalancing(group) => format!("group {group} is not stable"),
        Blocker::NotSubscribed { subscribed } => {
            format!("its members do not subscribe to the topic; their topics are {}", names(subscribed))
        }
        Blocker::Unassigned(partition) => format!("{partition} is not assigned to a member"),
        Blocker::NotConsuming { partition, member, attribution, .. } => {
            format!("{partition} is assigned to member {member}, which {}", member_state(*attribution))
        }
        Blocker::NoPartitions { subscribed } if subscribed.is_empty() => {
            "it has no subscription and no committed offsets".to_owned()
        }
        Blocker::NoPartitions { subscribed } => format!("none of its topics exists: {}", names(subscribed)),
        Blocker::Lag { partition, committed: None, records } => {
            format!("{partition} has {}, and no committed offset", count(*records, "record"))
        }
        Blocker::Lag { partition, committed: Some(offset), records } => {
            format!("{partition} has {} at or after the committed offset {offset}", count(*records, "record"))
        }
        Blocker::CommittedPastEnd { partition, committed, log_end } => {
            format!("the committed offset {committed} of {partition} is above the log end offset {log_end}")
        }
        Blocker::Unreplicated { partition, records } => {
            format!("{partition} has {} above its high watermark", count(*records, "record"))
        }
        Blocker::Committing { partition, transactional_id } => {
            format!(
                "transaction {transactional_id} has committed, but its records in {partition} are not visible yet"
            )
        }
    }
}

fn question(blocker: &Blocker) -> Option<Question> {
    match blocker {
        Blocker::NoLeader(partition) => Some(Question::Leader(partition.clone())),
        Blocker::StaleHighWatermark(partition) | Blocker::Unreplicated { partition, .. } => {
            Some(Question::HighWatermark(partition.clone()))
        }
        Blocker::Uncommitted { partition, .. } | Blocker::Committing { partition, .. } => {
            Some(Question::Consume { partition: partition.clone(), offset: None, read_committed: true })
        }
        Blocker::NoCoordinator(group) | Blocker::Rebalancing(group) => Some(Question::Group(group.clone())),
        _ => None,
    }
}

fn member_state(attribution: Attribution) -> String {
    match attribution {
        Attribution::Consuming => "is consuming it".to_owned(),
        Attribution::Disconnected => "is not connected to its coordinator".to_owned(),
        Attribution::NotFetching => "has not fetched it yet; check that the consumer polls".to_owned(),
        Attribution::OutOfRange(offset) => {
            format!("has to reset its position, because offset {offset} is out of range")
        }
        Attribution::Ambiguous { is_offset_fetched: true } => {
            "may not be the consumer that fetches it".to_owned()
        }
        Attribution::Ambiguous { is_offset_fetched: false } => {
            "has not requested its committed offset, and may not be the consumer that fetches it".to_owned()
        }
    }
}

fn names(names: &SortedSet<StrBytes>) -> String {
    List(&Vec::from_iter(names)).to_string()
}

/// Lists the topics or groups that exist.
fn existing(noun: &str, mut names: Vec<StrBytes>) -> String {
    if names.is_empty() {
        return format!("the cluster has no {noun}");
    }
    if names.len() > MAX_LISTED {
        let omitted = names.split_off(MAX_LISTED).len();
        names.push(format!("{omitted} more").into());
    }
    format!("the {noun} are {}", List(&names))
}
