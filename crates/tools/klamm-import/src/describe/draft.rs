//! Builds the scenario, runs it, and keeps the steps and expectations that pass.

use std::time::Duration;

use anyhow::{Context as _, anyhow, bail, ensure};
use klamm_common::NodeId;
use klamm_common::config::validate_static_broker_config;
use klamm_scenario::syntax::MAX_LEN;
use klamm_scenario::{Line, OpenError, Scenario, Value, run_analyzed};
use klamm_sorted::SortedMap;
use klamm_wire::KafkaVersion;
use klamm_world::controller_ids;

use super::steps::{lose_quorum, steps};
use super::{Description, Partition, Topic, nodes};
use crate::{Notes, check_topic_config};

const MAX_PARTITIONS: i64 = 5000;
/// The time for which the state must last. It includes the first check of the leaders' balance.
const STABLE_FOR: Duration = Duration::from_secs(10);

/// A scenario that has been seen to pass.
#[derive(Debug)]
pub struct GeneratedScenario {
    pub text: String,
    /// What was assumed or could not be reproduced. The text starts with these as comments.
    pub notes: Vec<String>,
    /// The parts of the cluster that the scenario does not reproduce.
    pub omissions: Vec<&'static str>,
    /// The number of partitions whose leader and ISR the scenario reaches and expects.
    pub reproduced: usize,
    /// The number of partitions in the description.
    pub described: usize,
}

struct Draft {
    release: KafkaVersion,
    header: Vec<Line>,
    steps: Vec<Line>,
    /// The expected leader and ISR of each partition.
    states: Vec<Line>,
    /// The expected eligible leader replicas.
    elrs: Vec<Line>,
    /// For each broker, the number of partitions in which it is the first replica.
    first_replicas: SortedMap<i32, usize>,
    notes: Notes,
}

/// The controllers of a scenario.
struct Quorum {
    controllers: Vec<i32>,
    /// The broker of each combined controller.
    hosts: Vec<i32>,
}

impl Description {
    /// Returns a scenario for this cluster.
    ///
    /// # Errors
    ///
    /// Returns an error if the cluster is too large for a scenario, or cannot be created.
    pub fn to_scenario(&self) -> anyhow::Result<GeneratedScenario> {
        let total: i64 = self.topics.values().map(|topic| i64::from(partition_count(topic))).sum();
        ensure!(
            total <= MAX_PARTITIONS,
            "it has {total} partitions, and the limit is {MAX_PARTITIONS}; select topics with --topic"
        );
        let described = self.partitions().count();
        // Only with eligible leader replicas does the last replica leave the ISR.
        let has_elr = self.partitions().any(|partition| partition.elr.is_some());
        let [likely, other] = if has_elr {
            [KafkaVersion::NEWEST, KafkaVersion::V3_9]
        } else {
            [KafkaVersion::V3_9, KafkaVersion::NEWEST]
        };
        let mut best = Draft::new(self, self.release.unwrap_or(likely)).verified()?;
        if best.states.len() < described && self.release.is_none() {
            let alternative = Draft::new(self, other).verified()?;
            if alternative.states.len() > best.states.len() {
                best = alternative;
            }
        }
        let text = best.render();
        if let Some(failed) =
            run_analyzed("scenario", &text).map_err(|error| anyhow!("{error}"))?.failed_steps.first()
        {
            bail!("the scenario fails: {}: {}", failed.failure.subject, failed.failure.actual);
        }
        Ok(GeneratedScenario {
            text,
            notes: best.notes.lines(),
            omissions: best.notes.omissions.iter().copied().collect(),
            reproduced: best.states.len(),
            described,
        })
    }
}

impl Draft {
    fn new(description: &Description, release: KafkaVersion) -> Self {
        let title =
            Line::new("scenario").arg("CLUSTER").prop("title", "the cluster reaches its described state");
        let header = vec![title, Line::new("versions").arg(release.to_string())];
        let mut draft = Self {
            release,
            header,
            steps: Vec::new(),
            states: Vec::new(),
            elrs: Vec::new(),
            first_replicas: description.brokers().into_iter().map(|broker| (broker, 0)).collect(),
            notes: description.notes.clone(),
        };
        if description.running.is_none() {
            draft.notes.add(
                "The output does not show racks, controllers, server properties or brokers without replicas.",
            );
        }
        if description.release.is_none() {
            draft.notes.add(format!("The release is unknown, and Kafka {release} is assumed."));
        }
        for partition in description.partitions() {
            *draft.first_replicas.entry(partition.replicas[0]).or_default() += 1;
        }
        let Quorum { controllers, hosts } = draft.add_cluster(description);
        draft.add_config(description);
        let brokers = description.brokers();
        for (name, topic) in &description.topics {
            draft.add_topic(name, topic);
            for (index, partition) in &topic.partitions {
                let name = format!("{name}-{index}");
                let mut named =
                    partition.leader.iter().chain(&partition.isr).chain(partition.elr.iter().flatten());
                if named.all(|id| brokers.contains(id)) {
                    draft.expect(&name, partition);
                } else {
                    draft.notes.omit("the state of some partitions").list(
                        "Not reproduced, because the leader or an in-sync broker is not a replica",
                        name,
                    );
                }
            }
        }
        if !draft.steps.is_empty() {
            draft.steps.push(Line::new("advance").arg(STABLE_FOR));
        }
        draft.steps.extend(steps(description, &mut draft.notes));
        draft.steps.extend(lose_quorum(description, &controllers, &hosts));
        draft.steps.push(Line::new("advance").arg(STABLE_FOR));
        draft
    }

    fn add_cluster(&mut self, description: &Description) -> Quorum {
        let (brokers, voters) = (Vec::from_iter(description.brokers()), &description.voters);
        let mut cluster = Line::new("cluster").prop("broker-ids", nodes(&brokers));
        let is_dedicated = brokers.iter().all(|broker| !voters.contains(broker));
        let (mut count, mut hosts): (u16, Vec<i32>) = (1, Vec::new());
        match voters.len() {
            0 | 1 if is_dedicated => {}
            3 if is_dedicated => (count, cluster) = (3, cluster.prop("controllers", 3)),
            voting @ 1..=5 if voters.iter().eq(brokers.iter().take(voting)) => {
                (count, hosts) = (voting as u16, voters.iter().copied().collect());
                cluster = cluster.prop("combined", true).prop("controllers", i32::from(count));
            }
            voting => self
                .notes
                .omit("the controllers")
                .add(format!("One dedicated controller replaces the quorum of {voting}.")),
        }
        for (id, rack) in description.running.iter().flatten() {
            if let Some(rack) = rack {
                cluster = cluster.child(Line::new("broker").arg(*id).prop("rack", rack));
            }
        }
        if let Some(running) = description.running.as_ref().filter(|_| !cluster.block.is_empty()) {
            for broker in brokers.iter().filter(|broker| !running.contains_key(*broker)) {
                self.notes
                    .omit("some racks")
                    .list("The racks of these brokers are unknown, because they are down", broker);
            }
        }
        self.header.push(cluster);
        let ids =
            controller_ids(&Vec::from_iter(brokers.iter().copied().map(NodeId)), count).unwrap_or_default();
        Quorum { controllers: ids.iter().map(|id| id.0).collect(), hosts }
    }

    fn add_config(&mut self, description: &Description) {
        let mut config = description.config.clone();
        let would_move = |partition: &Partition| {
            let preferred = partition.replicas[0];
            partition.isr.contains(&preferred) && partition.leader.is_some_and(|leader| leader != preferred)
        };
        if description.partitions().any(would_move) {
            self.notes.add("Leader balancing is off, so that the leaders stay where they were observed.");
            config.insert("auto.leader.rebalance.enable".to_owned(), "false".to_owned());
        }
        for (key, text) in &config {
            match validate_static_broker_config(self.release, key, text) {
                Ok(()) => self.header.push(Line::new("config").prop(key, value(text))),
                Err(_) => self
                    .notes
                    .omit("some server properties")
                    .list("These server properties are not supported", key),
            }
        }
    }

    fn add_topic(&mut self, name: &str, topic: &Topic) {
        // A new topic has the same number of replicas in each partition.
        let Some(smallest) = topic.partitions.values().min_by_key(|partition| partition.replicas.len())
        else {
            return self
                .notes
                .omit("some topics")
                .list("These topics are omitted, because none of their partitions is described", name);
        };
        let mut line = Line::new("topic").arg(name);
        for (key, text) in &topic.config {
            match check_topic_config(self.release, key, text) {
                Ok(()) => line = line.prop(key, value(text)),
                Err(_) => self
                    .notes
                    .omit("some topic settings")
                    .list(&format!("{key}={text} is not supported, and is omitted from these topics"), name),
            }
        }
        for index in 0..partition_count(topic) {
            let replicas: &[i32] = &match topic.partitions.get(&index) {
                Some(partition) => partition.replicas.clone(),
                None => {
                    self.notes.list(
                        "These partitions are not described, and are spread evenly over the brokers",
                        format!("{name}-{index}"),
                    );
                    self.even_replicas(smallest.replicas.len())
                }
            };
            line = line.child(
                Line::new("partition")
                    .arg(index)
                    .prop("replicas", nodes(&replicas[..smallest.replicas.len()])),
            );
            if replicas.len() > smallest.replicas.len() {
                self.steps
                    .push(Line::new("reassign").arg(format!("{name}-{index}")).prop("to", nodes(replicas)));
            }
        }
        self.header.push(line);
    }

    /// Returns consecutive brokers, starting with the one that is the first replica least often.
    fn even_replicas(&mut self, count: usize) -> Vec<i32> {
        let least =
            self.first_replicas.iter_mut().enumerate().min_by_key(|(_, (_, partitions))| **partitions);
        let Some((first, (_, partitions))) = least else { return Vec::new() };
        *partitions += 1;
        self.first_replicas.keys().copied().cycle().skip(first).take(count).collect()
    }

    fn expect(&mut self, name: &str, partition: &Partition) {
        let line = Line::new("partition").arg(name);
        if partition.is_reassigning {
            self.notes.omit("the reassignments in progress").list(
                "These partitions have the replicas of their reassignment, but it is not in progress",
                name,
            );
        }
        if let Some(elr) = partition.elr.as_ref().filter(|elr| !elr.is_empty()) {
            self.elrs.push(line.clone().prop("elr", nodes(elr)));
        }
        let leader = partition.leader.map_or_else(|| "none".into(), Value::from);
        self.states.push(line.prop("leader", leader).prop("isr", nodes(&partition.isr)));
    }

    /// Runs the draft, and turns each step and expectation that fails into a note.
    fn verified(mut self) -> anyhow::Result<Self> {
        let mut text = to_kdl(&self.header);
        let mut line: usize = text.lines().count();
        text += &to_kdl(&self.steps);
        for expectation in self.states.iter().chain(&self.elrs) {
            text.extend(["expect { ", &expectation.head(), "; }\n"]);
        }
        ensure!(
            text.len() <= MAX_LEN,
            "its scenario exceeds {} MiB; select topics with --topic",
            MAX_LEN >> 20
        );
        let run = run_analyzed("scenario", &text)
            .map_err(|error| describe_error(&error, &text))
            .context("klamm cannot create this cluster")?;
        for (lines, part) in [
            (&mut self.steps, "some steps"),
            (&mut self.states, "the state of some partitions"),
            (&mut self.elrs, "some eligible leader replicas"),
        ] {
            lines.retain(|step| {
                line += 1;
                let Some(failed) = run.failed_steps.iter().find(|failed| failed.line == line) else {
                    return true;
                };
                self.notes.omit(part).add(format!(
                    "Not reproduced: `{}`. In the run, {}: {}.",
                    step.head(),
                    failed.failure.subject,
                    failed.failure.actual
                ));
                false
            });
        }
        Ok(self)
    }

    fn render(&self) -> String {
        let mut text = String::new();
        for note in self.notes.lines() {
            // Text from the input must not end the comment.
            text.extend(["// ", &note.replace(|character: char| !character.is_ascii(), "?"), "\n"]);
        }
        text.extend([&to_kdl(&self.header), "\n", &to_kdl(&self.steps)]);
        let expect = self.states.iter().chain(&self.elrs).cloned().fold(Line::new("expect"), Line::child);
        if !expect.block.is_empty() {
            text += &to_kdl(&[expect]);
        }
        text
    }
}

fn partition_count(topic: &Topic) -> i32 {
    topic.partitions.keys().map(|index| index.saturating_add(1)).fold(topic.partition_count, i32::max)
}

fn to_kdl(lines: &[Line]) -> String {
    Scenario { lines: lines.to_vec() }.to_kdl()
}

/// Returns a setting's value with its type, so that it needs no quotes.
fn value(text: &str) -> Value {
    match (text.parse::<i64>(), text.parse::<bool>()) {
        (Ok(number), _) => number.into(),
        (_, Ok(flag)) => flag.into(),
        _ => text.into(),
    }
}

/// Describes why the scenario `text` cannot run. The user never sees that text, so an invalid
/// line is quoted.
fn describe_error(error: &OpenError, text: &str) -> anyhow::Error {
    if let OpenError::Invalid(errors) = error
        && let Some((line, _, first)) = errors.with_locations().next()
    {
        // A line in a block needs the line that opens it, which names the topic.
        let lines = Vec::from_iter(text.lines().take(line));
        let start = lines.iter().rposition(|line| !line.starts_with(' ')).unwrap_or(0);
        let opening = if start + 1 < line { format!("{} … ", lines[start]) } else { String::new() };
        return anyhow!("{first}, in `{opening}{}`", lines.last().unwrap_or(&"").trim());
    }
    anyhow!("{error}")
}
