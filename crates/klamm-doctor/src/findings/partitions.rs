//! Findings about partitions that are offline, under min ISR, under-replicated, or not led by the
//! preferred replica.

use std::collections::BTreeSet;

use super::brokers::START;
use super::{Area, Case, Finding, Otherwise, Severity, Subject, count, list};
use crate::observed::{Partition, PartitionId, Topic};

fn id(topic: &Topic, partition: &Partition) -> PartitionId {
    PartitionId { topic: topic.name.clone(), index: partition.index }
}

/// Formats alternatives, as in `1 or 2`.
fn either(ids: Vec<i32>) -> String {
    let ids: Vec<_> = ids.iter().map(ToString::to_string).collect();
    ids.join(" or ")
}

/// Returns the replicas that are out of the ISR of any of the partitions.
fn missing<'a>(partitions: impl Iterator<Item = &'a Partition>) -> BTreeSet<i32> {
    let missing = |partition: &'a Partition| {
        partition.replicas.iter().filter(|id| !partition.isr.contains(id)).copied()
    };
    partitions.flat_map(missing).collect()
}

pub(super) fn without_leader(case: Case<'_>) -> Option<Finding> {
    let partitions: Vec<_> =
        case.seen.partitions().filter(|(_, partition)| partition.leader.is_none()).collect();
    partitions.first()?;
    // If the eligible leader replicas are unknown, any replica may have all the records.
    let last = |partition: &'_ Partition| match &partition.eligible[..] {
        [] => partition.replicas.clone(),
        eligible => eligible.to_vec(),
    };
    let subject = |(topic, partition): &(&Topic, &Partition)| {
        Subject::new(id(topic, partition), format!("waiting for broker {}", either(last(partition))))
    };
    let wanted: BTreeSet<i32> = partitions.iter().flat_map(|(_, partition)| last(partition)).collect();
    // An unclean election needs a second replica.
    let other = partitions.iter().find(|(_, partition)| partition.replicas.len() > 1);
    let force = |(topic, partition): &(&Topic, &Partition)| Otherwise {
        when: "Only if the broker is permanently lost, run an unclean leader election, which loses records"
            .to_owned(),
        command: case
            .tool("kafka-leader-election")
            .words("--election-type unclean")
            .with("--topic", &topic.name)
            .with("--partition", partition.index)
            .text(),
    };
    Some(Finding {
        kind: "no-leader",
        severity: Severity::Critical,
        area: Area::Partitions,
        title: format!("{} without a leader", count(partitions.len(), "partition")),
        meaning: "These partitions are offline: clients cannot produce to them or consume from them.",
        since: None,
        subjects: partitions.iter().map(subject).collect(),
        advice: format!("Start broker {} on its host: it has all acknowledged records.", list(wanted)),
        commands: vec![START.to_owned()],
        otherwise: other.map(force),
    })
}

/// Returns the advice and commands for out-of-sync replicas.
fn catch_up(case: Case<'_>, partitions: &[(&Topic, &Partition)]) -> (String, Vec<String>) {
    let missing = missing(partitions.iter().map(|(_, partition)| *partition));
    let (away, slow): (Vec<i32>, Vec<i32>) =
        missing.into_iter().partition(|id| case.seen.absent.contains(id));
    let mut advice = Vec::new();
    let mut commands = Vec::new();
    if !away.is_empty() {
        advice.push(format!("Start broker {} on its host.", list(away)));
        commands.push(START.to_owned());
    }
    if !slow.is_empty() {
        advice.push(format!(
            "Broker {} is running but lagging: check its log, disks and network, and restart it if \
             its replica fetchers have stopped.",
            list(slow)
        ));
        commands.push(case.tool("kafka-topics").words("--describe --under-replicated-partitions").text());
    }
    (advice.join(" "), commands)
}

fn in_sync((topic, partition): &(&Topic, &Partition)) -> Subject {
    let (isr, missing) = (list(&partition.isr), list(missing(std::iter::once(*partition))));
    Subject::new(id(topic, partition), format!("ISR: {isr}; out of sync: {missing}"))
}

pub(super) fn below_minimum(case: Case<'_>) -> Option<Finding> {
    let below = |(topic, partition): &(&Topic, &Partition)| {
        partition.leader.is_some() && partition.isr.len() < partition.needed(topic)
    };
    let partitions: Vec<_> = case.seen.partitions().filter(below).collect();
    if partitions.is_empty() {
        return None;
    }
    let (advice, commands) = catch_up(case, &partitions);
    Some(Finding {
        kind: "below-min-isr",
        severity: Severity::Critical,
        area: Area::Partitions,
        title: format!(
            "{} with fewer in-sync replicas than min.insync.replicas",
            count(partitions.len(), "partition")
        ),
        meaning: "Writes with acks=all are rejected with NOT_ENOUGH_REPLICAS.",
        since: None,
        subjects: partitions.iter().map(in_sync).collect(),
        advice,
        commands,
        otherwise: None,
    })
}

pub(super) fn under_replicated(case: Case<'_>) -> Option<Finding> {
    let under = |(topic, partition): &(&Topic, &Partition)| {
        partition.leader.is_some()
            && partition.isr.len() < partition.replicas.len()
            && partition.isr.len() >= partition.needed(topic)
    };
    let partitions: Vec<_> = case.seen.partitions().filter(under).collect();
    if partitions.is_empty() {
        return None;
    }
    let (advice, commands) = catch_up(case, &partitions);
    Some(Finding {
        kind: "under-replicated",
        severity: Severity::Warning,
        area: Area::Partitions,
        title: count(partitions.len(), "under-replicated partition"),
        meaning: "These partitions have fewer copies than they should. Another failure may block producers \
             or lose data.",
        since: None,
        subjects: partitions.iter().map(in_sync).collect(),
        advice,
        commands,
        otherwise: None,
    })
}

pub(super) fn unpreferred(case: Case<'_>) -> Option<Finding> {
    let unpreferred = |(_, partition): &(&Topic, &Partition)| {
        let preferred = partition.replicas.first();
        // An out-of-sync preferred replica cannot lead, and is reported by another finding.
        partition.leader.is_some()
            && partition.leader.as_ref() != preferred
            && preferred.is_some_and(|preferred| partition.isr.contains(preferred))
    };
    let partitions: Vec<_> = case.seen.partitions().filter(unpreferred).collect();
    let (topic, first) = partitions.first()?;
    let subject = |(topic, partition): &(&Topic, &Partition)| {
        let (leader, preferred) = (partition.leader.unwrap_or(-1), partition.replicas[0]);
        Subject::new(id(topic, partition), format!("led by {leader} instead of {preferred}"))
    };
    let elect = case.tool("kafka-leader-election").words("--election-type preferred");
    let elect = match partitions.len() {
        1 => elect.with("--topic", &topic.name).with("--partition", first.index),
        _ => elect.words("--all-topic-partitions"),
    };
    Some(Finding {
        kind: "unpreferred-leader",
        severity: Severity::Notice,
        area: Area::Partitions,
        title: format!("{} not led by the preferred replica", count(partitions.len(), "partition")),
        meaning: "Leadership is unbalanced. Kafka moves it back to the preferred replicas every few \
             minutes, unless auto.leader.rebalance.enable is false.",
        since: None,
        subjects: partitions.iter().map(subject).collect(),
        advice: "Wait, or run a preferred leader election now.".to_owned(),
        commands: vec![elect.text()],
        otherwise: None,
    })
}
