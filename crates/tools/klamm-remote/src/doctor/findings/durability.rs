//! Findings about topics that would not tolerate a broker failure.

use klamm_sorted::SortedMap;
use serde_json::json;

use super::reassignment::execute;
use super::{Area, Finding, RuleContext, Severity, Subject, count};
use crate::doctor::observed::Topic;
use klamm_common::shell::quote;

/// The recommended replication factor, which is the one of Kafka's internal topics.
const RECOMMENDED_REPLICAS: usize = 3;
/// Maximum number of topics for which a command is suggested.
const MAX_COMMANDS: usize = 3;

fn replicas(topic: &Topic) -> usize {
    topic.partitions.iter().map(|partition| partition.replicas.len()).min().unwrap_or(0)
}

/// Returns a command that adds replicas to a topic's partitions, on the brokers with the fewest
/// replicas.
fn reassign(context: RuleContext<'_>, topic: &Topic, replica_count: &mut SortedMap<i32, usize>) -> String {
    let mut partitions = Vec::new();
    for partition in &topic.partitions {
        let mut replicas = partition.replicas.clone();
        while replicas.len() < RECOMMENDED_REPLICAS.min(replica_count.len()) {
            let others = replica_count.iter_mut().filter(|(id, _)| !replicas.contains(id));
            let Some((id, replica_count)) = others.min_by_key(|(_, replica_count)| **replica_count) else {
                break;
            };
            *replica_count += 1;
            replicas.push(*id);
        }
        partitions.push(json!({ "topic": topic.name, "partition": partition.index, "replicas": replicas }));
    }
    let plan = json!({ "version": 1, "partitions": partitions }).to_string();
    format!("echo {} > plan.json && {}", quote(&plan), execute(context))
}

pub(super) fn one_replica(context: RuleContext<'_>) -> Option<Finding> {
    if context.observed.brokers.len() + context.observed.offline_brokers.len() < 2 {
        return None;
    }
    let topics: Vec<_> = context.observed.topics.iter().filter(|topic| replicas(topic) == 1).collect();
    if topics.is_empty() {
        return None;
    }
    let mut replica_count: SortedMap<i32, usize> =
        context.observed.brokers.iter().map(|broker| (broker.id, 0)).collect();
    for id in context.observed.partitions().flat_map(|(_, partition)| &partition.replicas) {
        replica_count.entry(*id).and_modify(|replica_count| *replica_count += 1);
    }
    let commands =
        topics.iter().take(MAX_COMMANDS).map(|topic| reassign(context, topic, &mut replica_count)).collect();
    Some(Finding {
        kind: "one-replica",
        severity: Severity::Warning,
        area: Area::Durability,
        title: format!("{} with replication factor 1", count(topics.len(), "topic")),
        impact: "These topics are unavailable while their broker is down, and their data is lost if its \
             disk fails.",
        since: None,
        subjects: topics
            .iter()
            .map(|topic| Subject::new(&topic.name, count(topic.partitions.len(), "partition")))
            .collect(),
        advice: "Increase the replication factor, one topic at a time.".to_owned(),
        commands,
        fallback: None,
    })
}

fn minimum(context: RuleContext<'_>, topics: &[&Topic]) -> Vec<String> {
    let command = |topic: &&Topic| {
        // Tolerate one offline replica, and require two copies if there are three replicas.
        let minimum = replicas(topic).saturating_sub(1).clamp(1, 2);
        let alter = context.tool("kafka-configs").raw_args("--alter --entity-type topics");
        let alter = alter.option("--entity-name", &topic.name);
        alter.option("--add-config", format!("min.insync.replicas={minimum}")).text()
    };
    topics.iter().take(MAX_COMMANDS).map(command).collect()
}

fn min_isr_subject(topic: &&Topic) -> Subject {
    let (minimum, replicas) = (topic.min_isr.unwrap_or(1), replicas(topic));
    Subject::new(&topic.name, format!("min.insync.replicas={minimum}, {}", count(replicas, "replica")))
}

pub(super) fn min_isr_too_high(context: RuleContext<'_>) -> Option<Finding> {
    let brokers = context.observed.brokers.len() + context.observed.offline_brokers.len();
    let needs_all_replicas = |topic: &&Topic| {
        let replicas = replicas(topic);
        // Exempt internal topics that already have a replica on every broker.
        let is_exempt = topic.is_internal && replicas == brokers;
        replicas > 1 && !is_exempt && topic.min_isr.is_some_and(|minimum| minimum >= replicas)
    };
    let topics: Vec<_> = context.observed.topics.iter().filter(needs_all_replicas).collect();
    if topics.is_empty() {
        return None;
    }
    Some(Finding {
        kind: "min-isr-too-high",
        severity: Severity::Warning,
        area: Area::Durability,
        title: format!(
            "{} with min.insync.replicas at or above the replication factor",
            count(topics.len(), "topic")
        ),
        impact: "If a single broker stops, even for a rolling restart, acks=all writes are rejected.",
        since: None,
        subjects: topics.iter().map(min_isr_subject).collect(),
        advice: "Lower min.insync.replicas so that one replica can be offline. With two replicas, prefer \
             adding a third to acknowledging writes that have only one copy."
            .to_owned(),
        commands: minimum(context, &topics),
        fallback: None,
    })
}

pub(super) fn min_isr_too_low(context: RuleContext<'_>) -> Option<Finding> {
    let has_min_isr_one = |topic: &&Topic| {
        !topic.is_internal && replicas(topic) >= RECOMMENDED_REPLICAS && topic.min_isr == Some(1)
    };
    let topics: Vec<_> = context.observed.topics.iter().filter(has_min_isr_one).collect();
    if topics.is_empty() {
        return None;
    }
    Some(Finding {
        kind: "min-isr-too-low",
        severity: Severity::Notice,
        area: Area::Durability,
        title: format!("{} with min.insync.replicas=1", count(topics.len(), "topic")),
        impact: "If the followers are offline, an acks=all write is acknowledged with only one copy, and \
             is lost if the leader fails.",
        since: None,
        subjects: topics.iter().map(min_isr_subject).collect(),
        advice: "Set min.insync.replicas=2 to prefer durability over availability.".to_owned(),
        commands: minimum(context, &topics),
        fallback: None,
    })
}

pub(super) fn one_broker(context: RuleContext<'_>) -> Option<Finding> {
    let [broker] = &context.observed.brokers[..] else { return None };
    if !context.observed.offline_brokers.is_empty() {
        return None;
    }
    Some(Finding {
        kind: "one-broker",
        severity: Severity::Notice,
        area: Area::Durability,
        title: "The cluster has only one broker".to_owned(),
        impact: "The cluster is unavailable while that broker is down, and its data is lost if the disks fail.",
        since: None,
        subjects: vec![Subject::new(format!("broker {}", broker.id), &broker.address)],
        advice: "This is fine if the data is expendable. Otherwise, add brokers and increase the \
             replication factor of the topics."
            .to_owned(),
        commands: Vec::new(),
        fallback: None,
    })
}
