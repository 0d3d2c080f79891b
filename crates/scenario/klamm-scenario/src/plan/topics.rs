//! Plans topic creation, replica placement and partitioning by key.

use klamm_common::TopicPartition;

use super::Planner;
use super::values::LineValues;
use crate::error::ScenarioError;
use crate::line::Line;
use crate::step::{AdminOp, Placement, TopicSpec};

/// `num.partitions`: the partition count of an auto-created topic.
const NUM_PARTITIONS: i32 = 1;

impl Planner<'_> {
    pub(super) fn topic(&mut self, line: &Line) -> Option<TopicSpec> {
        let name = line.text(0);
        let expects_error = line.prop_text("error").is_some_and(|error| error != "NONE");
        if self.names.topics.contains_key(&name) && !expects_error {
            self.report_error(format!("topic `{name}` already exists"), line.span, "duplicate name");
            return None;
        }
        let placement = self.placement(line)?;
        let topic = TopicSpec {
            name,
            placement,
            configs: line.configs(),
            api_version: line.prop_int("api-version").and_then(|version| i16::try_from(version).ok()),
        };
        if !expects_error {
            self.topic_configs(line);
            self.check_replication_factor(line);
            self.names.topics.insert(topic.name.clone(), topic.partitions());
            self.record_placement(&topic);
        }
        Some(topic)
    }

    /// Rejects a replication factor above the broker count. Skipped if the line expects the
    /// controller's error.
    pub(super) fn check_replication_factor(&mut self, line: &Line) {
        let Some(value) = line.get("replication-factor") else { return };
        let brokers = self.names.brokers.len();
        let factor = line.prop_int("replication-factor").and_then(|factor| usize::try_from(factor).ok());
        if factor.is_none_or(|factor| factor < 1 || factor > brokers) {
            let message =
                format!("the replication factor must be between 1 and {brokers}, the number of brokers");
            self.report_error(message, value.span, "out of range");
        }
    }

    pub(super) fn placement(&mut self, line: &Line) -> Option<Placement> {
        if let Some(factor) = line.prop_int("replication-factor") {
            let partitions = line.prop_int("partitions").unwrap_or(1);
            let both = line
                .get("replicas")
                .map(|value| value.span)
                .or_else(|| line.block.first().map(|child| child.span));
            if let Some(span) = both {
                self.report_error(
                    "an explicit replica assignment cannot be combined with `replication-factor`",
                    span,
                    "remove this or `replication-factor`",
                );
            }
            return Some(Placement::Controller {
                partitions: i32::try_from(partitions).ok()?,
                replication_factor: i16::try_from(factor).ok()?,
            });
        }
        if line.block.is_empty() {
            let replicas = self
                .brokers_prop(line, "replicas")
                .unwrap_or_else(|| self.names.brokers.iter().copied().collect());
            let partitions = line.prop_int("partitions").unwrap_or(1);
            let Some(partitions) =
                usize::try_from(partitions).ok().filter(|count| (1..=10_000).contains(count))
            else {
                self.report_error("`partitions` must be between 1 and 10000", line.span, "out of range");
                return None;
            };
            if replicas.is_empty() {
                self.report_error("a partition requires at least one replica", line.span, "no replicas");
                return None;
            }
            // The symbol table has the topic name and the replicas of each partition.
            let size = line.text(0).len() + 2 * size_of_val(&replicas[..]);
            return self
                .reserve(partitions, size, line.span)
                .then(|| Placement::Manual(vec![replicas; partitions]));
        }
        let mut all = Vec::new();
        for (at, child) in line.block.iter().enumerate() {
            let replicas = self.brokers_prop(child, "replicas").unwrap_or_default();
            if child.text(0) != at.to_string() {
                self.report_error(
                    format!("expected partition {at}"),
                    child.span,
                    "partitions must be listed in order, starting at 0",
                );
            }
            if replicas.is_empty() {
                self.report_error(
                    "a partition requires at least one replica",
                    child.span,
                    "for example: replicas=\"1,2\"",
                );
            }
            all.push(replicas);
        }
        Some(Placement::Manual(all))
    }

    /// Returns the partition for a key in the scenario's only topic, using the partition count at
    /// this line.
    pub(super) fn partition_of_key(&mut self, line: &Line, key: &str) -> Option<TopicPartition> {
        let mut topics = self.names.topics.iter();
        let (Some((topic, count)), None) = (topics.next(), topics.next()) else {
            self.diagnostics.push(
                ScenarioError::new(
                    "cannot determine the topic for this key",
                    line.span,
                    "this file does not have exactly one topic",
                )
                .help("name the partition, for example to=t-0"),
            );
            return None;
        };
        let partitions = usize::try_from(*count).unwrap_or_default();
        let index = klamm_wire::partition_for_key(key.as_bytes(), partitions);
        Some(TopicPartition::new(topic.clone(), i32::try_from(index).ok()?))
    }

    /// Plans a Metadata request. A topic that it auto-creates is declared for later lines.
    pub(super) fn metadata(&mut self, line: &Line) -> AdminOp {
        let topic = line.text(0);
        let create = line.prop_flag("create").unwrap_or(false);
        if create {
            self.names.topics.entry(topic.clone()).or_insert(NUM_PARTITIONS);
        }
        AdminOp::Metadata { topic, create, broker: self.broker_prop(line, "broker") }
    }
}
