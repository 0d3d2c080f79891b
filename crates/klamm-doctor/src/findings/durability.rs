//! Findings about topics that would not tolerate a broker failure.

use std::collections::BTreeMap;

use serde_json::json;

use super::placement::execute;
use super::{Area, Case, Finding, Severity, Subject, count};
use crate::observed::Topic;
use crate::shell::quote;

/// The recommended replication factor, which is the one of Kafka's internal topics.
const REPLICAS: usize = 3;
/// Maximum number of topics for which a command is suggested.
const COMMANDS: usize = 3;

fn replicas(topic: &Topic) -> usize {
    topic.partitions.iter().map(|partition| partition.replicas.len()).min().unwrap_or(0)
}

/// Returns a command that adds replicas to a topic's partitions, on the brokers with the fewest
/// replicas.
fn reassign(case: Case<'_>, topic: &Topic, held: &mut BTreeMap<i32, usize>) -> String {
    let mut partitions = Vec::new();
    for partition in &topic.partitions {
        let mut replicas = partition.replicas.clone();
        while replicas.len() < REPLICAS.min(held.len()) {
            let others = held.iter_mut().filter(|(id, _)| !replicas.contains(id));
            let Some((id, held)) = others.min_by_key(|(_, held)| **held) else { break };
            *held += 1;
            replicas.push(*id);
        }
        partitions.push(json!({ "topic": topic.name, "partition": partition.index, "replicas": replicas }));
    }
    let plan = json!({ "version": 1, "partitions": partitions }).to_string();
    format!("echo {} > plan.json && {}", quote(&plan), execute(case))
}

pub(super) fn one_replica(case: Case<'_>) -> Option<Finding> {
    if case.seen.brokers.len() + case.seen.absent.len() < 2 {
        return None;
    }
    let topics: Vec<_> = case.seen.topics.iter().filter(|topic| replicas(topic) == 1).collect();
    if topics.is_empty() {
        return None;
    }
    let mut held: BTreeMap<i32, usize> = case.seen.brokers.iter().map(|broker| (broker.id, 0)).collect();
    for id in case.seen.partitions().flat_map(|(_, partition)| &partition.replicas) {
        held.entry(*id).and_modify(|held| *held += 1);
    }
    let commands = topics.iter().take(COMMANDS).map(|topic| reassign(case, topic, &mut held)).collect();
    Some(Finding {
        kind: "one-replica",
        severity: Severity::Warning,
        area: Area::Durability,
        title: format!("{} with replication factor 1", count(topics.len(), "topic")),
        meaning: "These topics are unavailable while their broker is down, and their data is lost if its \
             disk fails.",
        since: None,
        subjects: topics
            .iter()
            .map(|topic| Subject::new(&topic.name, count(topic.partitions.len(), "partition")))
            .collect(),
        advice: "Increase the replication factor, one topic at a time.".to_owned(),
        commands,
        otherwise: None,
    })
}

fn minimum(case: Case<'_>, topics: &[&Topic]) -> Vec<String> {
    let command = |topic: &&Topic| {
        // Tolerate one offline replica, and require two copies if there are three replicas.
        let minimum = replicas(topic).saturating_sub(1).clamp(1, 2);
        let alter = case.tool("kafka-configs").words("--alter --entity-type topics");
        let alter = alter.with("--entity-name", &topic.name);
        alter.with("--add-config", format!("min.insync.replicas={minimum}")).text()
    };
    topics.iter().take(COMMANDS).map(command).collect()
}

fn with_minimum(topic: &&Topic) -> Subject {
    let (minimum, replicas) = (topic.min_isr.unwrap_or(1), replicas(topic));
    Subject::new(&topic.name, format!("min.insync.replicas={minimum}, {}", count(replicas, "replica")))
}

pub(super) fn all_needed(case: Case<'_>) -> Option<Finding> {
    let brokers = case.seen.brokers.len() + case.seen.absent.len();
    let all = |topic: &&Topic| {
        let replicas = replicas(topic);
        // Exempt internal topics that already have a replica on every broker.
        let is_forced = topic.is_internal && replicas == brokers;
        replicas > 1 && !is_forced && topic.min_isr.is_some_and(|minimum| minimum >= replicas)
    };
    let topics: Vec<_> = case.seen.topics.iter().filter(all).collect();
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
        meaning: "If a single broker stops, even for a rolling restart, acks=all writes are rejected.",
        since: None,
        subjects: topics.iter().map(with_minimum).collect(),
        advice: "Lower min.insync.replicas so that one replica can be offline. With two replicas, prefer \
             adding a third to acknowledging writes that have only one copy."
            .to_owned(),
        commands: minimum(case, &topics),
        otherwise: None,
    })
}

pub(super) fn one_is_enough(case: Case<'_>) -> Option<Finding> {
    let one = |topic: &&Topic| !topic.is_internal && replicas(topic) >= REPLICAS && topic.min_isr == Some(1);
    let topics: Vec<_> = case.seen.topics.iter().filter(one).collect();
    if topics.is_empty() {
        return None;
    }
    Some(Finding {
        kind: "min-isr-too-low",
        severity: Severity::Notice,
        area: Area::Durability,
        title: format!("{} with min.insync.replicas=1", count(topics.len(), "topic")),
        meaning: "If the followers are offline, an acks=all write is acknowledged with only one copy, and \
             is lost if the leader fails.",
        since: None,
        subjects: topics.iter().map(with_minimum).collect(),
        advice: "Set min.insync.replicas=2 to prefer durability over availability.".to_owned(),
        commands: minimum(case, &topics),
        otherwise: None,
    })
}

pub(super) fn one_broker(case: Case<'_>) -> Option<Finding> {
    let [broker] = &case.seen.brokers[..] else { return None };
    if !case.seen.absent.is_empty() {
        return None;
    }
    Some(Finding {
        kind: "one-broker",
        severity: Severity::Notice,
        area: Area::Durability,
        title: "The cluster has only one broker".to_owned(),
        meaning: "The cluster is unavailable while that broker is down, and its data is lost if the disks fail.",
        since: None,
        subjects: vec![Subject::new(format!("broker {}", broker.id), &broker.address)],
        advice: "This is fine if the data is expendable. Otherwise, add brokers and increase the \
             replication factor of the topics."
            .to_owned(),
        commands: Vec::new(),
        otherwise: None,
    })
}
