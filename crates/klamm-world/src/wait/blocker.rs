//! The facts that keep a wait from succeeding, and their descriptions.

use std::ops::Range;

use klamm_common::TopicPartition;
use klamm_common::trace::phrases::{List, count, offsets};
use klamm_sorted::SortedSet;
use klamm_wire::StrBytes;

use crate::clients::Attribution;
use crate::{Fact, Question, World, is_internal_topic};

/// The maximum number of blockers or names in a message.
const MAX_LISTED: usize = 10;

/// A fact that keeps a wait from succeeding.
pub enum Blocker {
    NoTopic(String),
    NoLeader(TopicPartition),
    StaleHighWatermark(TopicPartition),
    Unreadable(TopicPartition),
    /// The number of committed records. It is partial if some partitions cannot be read.
    RecordCount {
        total: usize,
        is_partial: bool,
    },
    Uncommitted {
        partition: TopicPartition,
        offsets: Range<i64>,
    },
    NoGroup(StrBytes),
    NoCoordinator(StrBytes),
    NoMembers(StrBytes),
    Rebalancing(StrBytes),
    NotSubscribed {
        subscribed: SortedSet<StrBytes>,
    },
    Unassigned(TopicPartition),
    NotConsuming {
        partition: TopicPartition,
        member: StrBytes,
        client_id: StrBytes,
        attribution: Attribution,
    },
    /// None of the group's topics exists.
    NoPartitions {
        subscribed: SortedSet<StrBytes>,
    },
    Lag {
        partition: TopicPartition,
        committed: Option<i64>,
        records: usize,
    },
    CommittedPastEnd {
        partition: TopicPartition,
        committed: i64,
        log_end: i64,
    },
    /// Records above the high watermark, the last of which is acknowledged.
    Unreplicated {
        partition: TopicPartition,
        records: usize,
    },
    Committing {
        partition: TopicPartition,
        transactional_id: StrBytes,
    },
}

/// Returns a line for each blocker, followed by the world's explanation of its cause.
pub fn describe_blockers(world: &World, blockers: &[Blocker]) -> String {
    let mut lines = Vec::new();
    for blocker in blockers.iter().take(MAX_LISTED) {
        lines.push(format!("  {}", blocker.describe(world)));
        let explanation = blocker.question().and_then(|question| world.why(&question));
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
pub fn describe_stall(world: &World, group: &StrBytes, blockers: &[Blocker]) -> Option<String> {
    let question = Question::Group(group.clone());
    if blockers.iter().any(|blocker| blocker.question().as_ref() == Some(&question)) {
        return None;
    }
    // A fault of the coordinator holds up a group without members only if a client has met it.
    let is_empty = blockers.iter().any(|blocker| matches!(blocker, Blocker::NoMembers(_)));
    let is_relevant = |fact: &Fact| match fact {
        Fact::Rejected { .. } | Fact::NoResponse { .. } | Fact::Waits { .. } => true,
        Fact::QuotaExceeded { .. } | Fact::Evicted { .. } => true,
        _ => fact.is_trouble() && !is_empty,
    };
    let explanation = world.why(&question).filter(|it| it.facts().any(is_relevant))?;
    Some(explanation.reasons.iter().fold(String::new(), |lines, reason| lines + "\n    " + &reason.sentence))
}

impl Blocker {
    fn describe(&self, world: &World) -> String {
        match self {
            Self::NoTopic(topic) => {
                let topics = world.topics().into_keys().filter(|topic| !is_internal_topic(topic));
                format!("topic {topic} does not exist; {}", existing("topics", topics.collect()))
            }
            Self::NoLeader(partition) => format!("{partition} has no running leader"),
            Self::StaleHighWatermark(partition) => {
                format!("the high watermark of the new leader of {partition} may hide acknowledged records")
            }
            Self::Unreadable(partition) => format!("the leader of {partition} cannot read its log"),
            Self::RecordCount { total, is_partial: false } => {
                format!("it has {}", count(*total, "committed record"))
            }
            Self::RecordCount { total, is_partial: true } => {
                format!("its readable partitions have {}", count(*total, "committed record"))
            }
            Self::Uncommitted { partition, offsets: range } => {
                format!("{partition} has uncommitted records at {}", offsets(range.start, range.end))
            }
            Self::NoGroup(group) => {
                format!(
                    "group {group} does not exist; {}",
                    existing("groups", world.groups().into_keys().collect())
                )
            }
            Self::NoCoordinator(group) => format!("group {group} has no running coordinator"),
            Self::NoMembers(group) => format!("group {group} has no members"),
            Self::Rebalancing(group) => format!("group {group} is not stable"),
            Self::NotSubscribed { subscribed } => {
                format!("its members do not subscribe to the topic; their topics are {}", names(subscribed))
            }
            Self::Unassigned(partition) => format!("{partition} is not assigned to a member"),
            Self::NotConsuming { partition, member, attribution, .. } => {
                format!("{partition} is assigned to member {member}, which {}", member_state(*attribution))
            }
            Self::NoPartitions { subscribed } if subscribed.is_empty() => {
                "it has no subscription and no committed offsets".to_owned()
            }
            Self::NoPartitions { subscribed } => format!("none of its topics exists: {}", names(subscribed)),
            Self::Lag { partition, committed: None, records } => {
                format!("{partition} has {}, and no committed offset", count(*records, "record"))
            }
            Self::Lag { partition, committed: Some(offset), records } => {
                format!(
                    "{partition} has {} at or after the committed offset {offset}",
                    count(*records, "record")
                )
            }
            Self::CommittedPastEnd { partition, committed, log_end } => {
                format!(
                    "the committed offset {committed} of {partition} is above the log end offset {log_end}"
                )
            }
            Self::Unreplicated { partition, records } => {
                format!("{partition} has {} above its high watermark", count(*records, "record"))
            }
            Self::Committing { partition, transactional_id } => {
                format!(
                    "transaction {transactional_id} has committed, but its records in {partition} are not visible yet"
                )
            }
        }
    }

    fn question(&self) -> Option<Question> {
        match self {
            Self::NoLeader(partition) => Some(Question::Leader(partition.clone())),
            Self::StaleHighWatermark(partition) | Self::Unreplicated { partition, .. } => {
                Some(Question::HighWatermark(partition.clone()))
            }
            Self::Uncommitted { partition, .. } | Self::Committing { partition, .. } => {
                Some(Question::Consume { partition: partition.clone(), offset: None, read_committed: true })
            }
            Self::NoCoordinator(group) | Self::Rebalancing(group) => Some(Question::Group(group.clone())),
            _ => None,
        }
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
