//! Findings about uneven load across brokers.

use klamm_sorted::{DynSort as _, SortedMap};

use super::reassignment::reassignment_commands;
use super::{Area, Finding, RuleContext, Severity, Subject, bytes, count};
use crate::doctor::observed::Partition;

const ADVICE: &str = "Reassign partitions: the first command generates a plan, and the second executes it.";

fn reassign_all_topics(context: RuleContext<'_>) -> Vec<String> {
    reassignment_commands(context, context.observed.topics.iter().filter(|topic| !topic.is_internal)).into()
}

/// Returns the number of partitions for which `select` returns each broker.
fn count_by_broker(context: RuleContext<'_>, select: fn(&Partition) -> Option<i32>) -> SortedMap<i32, i64> {
    let mut counts: SortedMap<i32, i64> =
        context.observed.brokers.iter().map(|broker| (broker.id, 0)).collect();
    for broker in context.observed.partitions().filter_map(|(_, partition)| select(partition)) {
        *counts.entry(broker).or_default() += 1;
    }
    counts
}

pub(super) fn leaders(context: RuleContext<'_>) -> Option<Finding> {
    let leader_count = count_by_broker(context, |partition| partition.leader);
    if context.observed.has_hidden_topics
        || !context.thresholds.is_leader_skewed(leader_count.values().copied())
    {
        return None;
    }
    let mut subjects: Vec<_> = leader_count.into_iter().collect();
    subjects.dyn_sort_by_key(|(id, leader_count)| (-leader_count, *id));
    let subject = |(id, leader_count): (i32, i64)| {
        let leader_count = usize::try_from(leader_count).unwrap_or(0);
        Subject::new(format!("broker {id}"), format!("leads {}", count(leader_count, "partition")))
    };
    let preferred_count = count_by_broker(context, |partition| partition.replicas.first().copied());
    let (advice, mut commands) = if context.thresholds.is_leader_skewed(preferred_count.into_values()) {
        let advice = format!(
            "{ADVICE} Once the reassignment has finished, the third runs a preferred leader election."
        );
        (advice, reassign_all_topics(context))
    } else {
        let advice = "The preferred replicas are evenly distributed. Once they are in sync, run a preferred leader election.";
        (advice.to_owned(), Vec::new())
    };
    let elect =
        context.tool("kafka-leader-election").raw_args("--election-type preferred --all-topic-partitions");
    commands.push(elect.text());
    Some(Finding {
        kind: "leaders-uneven",
        severity: Severity::Notice,
        area: Area::Balance,
        title: "Partition leadership is unevenly distributed across brokers".to_owned(),
        impact: "Clients produce to and fetch from leaders, so some brokers are busy while others are idle.",
        since: None,
        subjects: subjects.into_iter().map(subject).collect(),
        advice,
        commands,
        fallback: None,
    })
}

pub(super) fn sizes(context: RuleContext<'_>) -> Option<Finding> {
    // Skip brokers whose size is unknown, instead of counting them as empty.
    let brokers = context.observed.brokers.iter();
    let mut brokers: Vec<_> = brokers.filter_map(|broker| Some((broker.id, broker.size()?))).collect();
    if !context.thresholds.is_size_skewed(brokers.iter().map(|(_, size)| *size)) {
        return None;
    }
    brokers.dyn_sort_by_key(|(id, size)| (std::cmp::Reverse(*size), *id));
    Some(Finding {
        kind: "sizes-uneven",
        severity: Severity::Notice,
        area: Area::Balance,
        title: "Data is unevenly distributed across brokers".to_owned(),
        impact: "The brokers with the most data fill their disks first, and take the longest to recover.",
        since: None,
        subjects: brokers
            .iter()
            .map(|(id, size)| Subject::new(format!("broker {id}"), bytes(*size)))
            .collect(),
        advice: ADVICE.to_owned(),
        commands: reassign_all_topics(context),
        fallback: None,
    })
}
