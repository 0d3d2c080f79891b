//! Findings about partitions that are offline, under min ISR, under-replicated, or not led by the
//! preferred replica.

use klamm_sorted::{SortedMap, SortedSet};

use super::brokers::{IF_RUNNING, START_BROKER};
use super::{Area, Fallback, Finding, RuleContext, Severity, Subject, count, list};
use crate::doctor::observed::{Partition, PartitionId, Topic};

fn id(topic: &Topic, partition: &Partition) -> PartitionId {
    PartitionId { topic: topic.name.clone(), index: partition.index }
}

/// Formats alternatives, as in `1 or 2`.
fn either(ids: &[i32]) -> String {
    let ids: Vec<_> = ids.iter().map(ToString::to_string).collect();
    ids.join(" or ")
}

/// Returns the replicas that are out of the ISR of any of the partitions.
fn missing<'a>(partitions: impl Iterator<Item = &'a Partition>) -> SortedSet<i32> {
    let missing = |partition: &'a Partition| {
        partition.replicas.iter().filter(|id| !partition.isr.contains(id)).copied()
    };
    partitions.flat_map(missing).collect()
}

/// Whether the replicas that a leaderless partition waits for have all acknowledged records.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Completeness {
    Complete,
    MayLackRecords,
    Unknown,
}

fn leader_candidates(partition: &Partition) -> (Completeness, &[i32]) {
    match (&partition.eligible[..], &partition.last_known_leader[..]) {
        ([], []) => (Completeness::Unknown, &partition.replicas),
        ([], last_leader) => (Completeness::MayLackRecords, last_leader),
        (eligible, _) => (Completeness::Complete, eligible),
    }
}

/// Returns the advice on which brokers bring the leaderless partitions back.
fn restart_advice<'a>(context: RuleContext<'_>, partitions: impl Iterator<Item = &'a Partition>) -> String {
    let (mut stopped, mut running) = (SortedMap::<_, SortedSet<i32>>::new(), SortedSet::new());
    for (completeness, brokers) in partitions.map(leader_candidates) {
        for id in brokers {
            if context.observed.offline_brokers.contains(id) {
                stopped.entry(completeness).or_default().insert(*id);
            } else if completeness != Completeness::Unknown {
                running.insert(*id);
            }
        }
    }
    let sentence = |(completeness, brokers): (Completeness, SortedSet<i32>)| {
        let reason = match (completeness, brokers.len()) {
            (Completeness::Complete, 1) => "it has all acknowledged records",
            (Completeness::Complete, _) => {
                "each partition's listed brokers have all its acknowledged records"
            }
            (Completeness::MayLackRecords, _) => {
                "it was the last leader, but may have lost records in a crash"
            }
            (Completeness::Unknown, _) => "it is unknown which replica has all acknowledged records",
        };
        format!("Start broker {} on its host: {reason}.", list(brokers))
    };
    let mut advice: Vec<_> = stopped.into_iter().map(sentence).collect();
    if !advice.is_empty() {
        advice.push(IF_RUNNING.to_owned());
    }
    if !running.is_empty() {
        advice.push(format!(
            "Broker {} is running but is not elected: check its log directories.",
            list(running)
        ));
    }
    if advice.is_empty() {
        advice.push("The brokers of all replicas are running: check their log directories.".to_owned());
    }
    advice.join(" ")
}

pub(super) fn without_leader(context: RuleContext<'_>) -> Option<Finding> {
    let partitions: Vec<_> =
        context.observed.partitions().filter(|(_, partition)| partition.leader.is_none()).collect();
    partitions.first()?;
    let subject = |(topic, partition): &(&Topic, &Partition)| {
        let (completeness, brokers) = leader_candidates(partition);
        let caveat = match completeness {
            Completeness::Complete => "",
            Completeness::MayLackRecords => ", which may have lost records",
            Completeness::Unknown => "; the last in-sync replica is unknown",
        };
        Subject::new(id(topic, partition), format!("waiting for broker {}{caveat}", either(brokers)))
    };
    // An unclean election needs a second replica, and it must be known which broker it replaces.
    let other = partitions.iter().find(|(_, partition)| {
        partition.replicas.len() > 1 && leader_candidates(partition).0 != Completeness::Unknown
    });
    let unclean_election = |(topic, partition): &(&Topic, &Partition)| Fallback {
        when: "Only if the broker is permanently lost, run an unclean leader election, which loses records"
            .to_owned(),
        command: context
            .tool("kafka-leader-election")
            .raw_args("--election-type unclean")
            .option("--topic", &topic.name)
            .option("--partition", partition.index)
            .text(),
    };
    Some(Finding {
        kind: "no-leader",
        severity: Severity::Critical,
        area: Area::Partitions,
        title: format!("{} without a leader", count(partitions.len(), "partition")),
        impact: "These partitions are offline: clients cannot produce to them or consume from them.",
        since: None,
        subjects: partitions.iter().map(subject).collect(),
        advice: restart_advice(context, partitions.iter().map(|(_, partition)| *partition)),
        commands: vec![START_BROKER.to_owned()],
        fallback: other.map(unclean_election),
    })
}

/// Returns the advice and commands for out-of-sync replicas.
fn catch_up(context: RuleContext<'_>, partitions: &[(&Topic, &Partition)]) -> (String, Vec<String>) {
    let missing = missing(partitions.iter().map(|(_, partition)| *partition));
    let (offline, lagging): (Vec<i32>, Vec<i32>) =
        missing.into_iter().partition(|id| context.observed.offline_brokers.contains(id));
    let mut advice = Vec::new();
    let mut commands = Vec::new();
    if !offline.is_empty() {
        advice.push(format!("Start broker {} on its host. {IF_RUNNING}", list(offline)));
        commands.push(START_BROKER.to_owned());
    }
    if !lagging.is_empty() {
        advice.push(format!(
            "Broker {} is running but lagging: check its log, disks and network, and restart it if \
             its replica fetchers have stopped.",
            list(lagging)
        ));
        commands
            .push(context.tool("kafka-topics").raw_args("--describe --under-replicated-partitions").text());
    }
    (advice.join(" "), commands)
}

fn isr_subject((topic, partition): &(&Topic, &Partition)) -> Subject {
    let (isr, missing) = (list(&partition.isr), list(missing(std::iter::once(*partition))));
    Subject::new(id(topic, partition), format!("ISR: {isr}; out of sync: {missing}"))
}

pub(super) fn under_min_isr(context: RuleContext<'_>) -> Option<Finding> {
    let below = |(topic, partition): &(&Topic, &Partition)| {
        partition.leader.is_some()
            && partition.effective_min_isr(topic).is_some_and(|min| partition.isr.len() < min)
    };
    let partitions: Vec<_> = context.observed.partitions().filter(below).collect();
    if partitions.is_empty() {
        return None;
    }
    let (advice, commands) = catch_up(context, &partitions);
    Some(Finding {
        kind: "below-min-isr",
        severity: Severity::Critical,
        area: Area::Partitions,
        title: format!(
            "{} with fewer in-sync replicas than min.insync.replicas",
            count(partitions.len(), "partition")
        ),
        impact: "Writes with acks=all are rejected with NOT_ENOUGH_REPLICAS.",
        since: None,
        subjects: partitions.iter().map(isr_subject).collect(),
        advice,
        commands,
        fallback: None,
    })
}

pub(super) fn under_replicated(context: RuleContext<'_>) -> Option<Finding> {
    let under = |(topic, partition): &(&Topic, &Partition)| {
        partition.leader.is_some()
            && partition.isr.len() < partition.replicas.len()
            && partition.effective_min_isr(topic).is_none_or(|min| partition.isr.len() >= min)
    };
    let partitions: Vec<_> = context.observed.partitions().filter(under).collect();
    if partitions.is_empty() {
        return None;
    }
    let (advice, commands) = catch_up(context, &partitions);
    Some(Finding {
        kind: "under-replicated",
        severity: Severity::Warning,
        area: Area::Partitions,
        title: count(partitions.len(), "under-replicated partition"),
        impact: "These partitions have fewer copies than they should. Another failure may block producers \
             or lose data.",
        since: None,
        subjects: partitions.iter().map(isr_subject).collect(),
        advice,
        commands,
        fallback: None,
    })
}

pub(super) fn non_preferred_leader(context: RuleContext<'_>) -> Option<Finding> {
    let non_preferred_leader = |(_, partition): &(&Topic, &Partition)| {
        let preferred = partition.replicas.first();
        // An out-of-sync preferred replica cannot lead, and is reported by another finding.
        partition.leader.is_some()
            && partition.leader.as_ref() != preferred
            && preferred.is_some_and(|preferred| partition.isr.contains(preferred))
    };
    let partitions: Vec<_> = context.observed.partitions().filter(non_preferred_leader).collect();
    let (topic, first) = partitions.first()?;
    let subject = |(topic, partition): &(&Topic, &Partition)| {
        let (leader, preferred) = (partition.leader.unwrap_or(-1), partition.replicas[0]);
        Subject::new(id(topic, partition), format!("led by {leader} instead of {preferred}"))
    };
    let elect = context.tool("kafka-leader-election").raw_args("--election-type preferred");
    let elect = match partitions.len() {
        1 => elect.option("--topic", &topic.name).option("--partition", first.index),
        _ => elect.raw_args("--all-topic-partitions"),
    };
    Some(Finding {
        kind: "unpreferred-leader",
        severity: Severity::Notice,
        area: Area::Partitions,
        title: format!("{} not led by the preferred replica", count(partitions.len(), "partition")),
        impact: "Leadership is unbalanced. Kafka moves it back to the preferred replicas every few \
             minutes, unless auto.leader.rebalance.enable is false.",
        since: None,
        subjects: partitions.iter().map(subject).collect(),
        advice: "Wait, or run a preferred leader election now.".to_owned(),
        commands: vec![elect.text()],
        fallback: None,
    })
}
