//! Static checks for steps that are impossible at their position in the file.

use klamm_common::breakpoint::BreakpointKind;
use klamm_common::{NodeId, TopicPartition};
use klamm_sorted::SortedSet;
use klamm_world::Fault;
use klamm_world::fault::{ClusterFault, NetworkFault, NodeFault};

use super::Planner;
use super::values::LineValues;
use crate::error::ScenarioError;
use crate::line::{Line, Span};
use crate::step::{Placement, TopicSpec};

/// Returns every topic that is created anywhere in `lines`.
pub(super) fn created_topics(lines: &[Line]) -> SortedSet<String> {
    let mut found = SortedSet::new();
    for line in lines.iter().filter(|line| !line.keyword.starts_with("expect")) {
        if matches!(line.keyword.as_str(), "topic" | "create-topic" | "metadata") {
            found.insert(line.text(0));
        }
        found.extend(created_topics(&line.block));
    }
    found
}

impl Planner<'_> {
    /// Records the replicas of a topic that has a manual assignment.
    pub(super) fn record_placement(&mut self, topic: &TopicSpec) {
        self.names.replicas.retain(|partition, _| *partition.topic != *topic.name);
        let Placement::Manual(partitions) = &topic.placement else { return };
        for (at, replicas) in (0..).zip(partitions) {
            let partition = TopicPartition::new(topic.name.clone(), at);
            self.names.replicas.insert(partition, replicas.iter().copied().collect());
        }
    }

    /// Records a reassignment: the target brokers may have a replica from now on.
    pub(super) fn record_reassignment(&mut self, partition: &TopicPartition, to: &[NodeId]) {
        if let Some(replicas) = self.names.replicas.get_mut(partition) {
            replicas.extend(to);
        }
    }

    /// Returns `true` if a broker may have a replica of the partition. Otherwise reports an error.
    pub(super) fn check_may_host(&mut self, node: NodeId, partition: &TopicPartition, span: Span) -> bool {
        if self.names.controllers.contains(&node) {
            self.report_error(
                format!("node {node} is a controller and has no replica of {partition}"),
                span,
                "expected a broker",
            );
            return false;
        }
        let Some(replicas) = self.names.replicas.get(partition).filter(|replicas| !replicas.contains(&node))
        else {
            return true;
        };
        let known: Vec<_> = replicas.iter().map(ToString::to_string).collect();
        self.diagnostics.push(
            ScenarioError::new(format!("broker {node} has no replica of {partition}"), span, "not a replica")
                .help(format!("the replicas are on brokers {}", known.join(", "))),
        );
        false
    }

    /// Reports an error if no controller is running.
    pub(super) fn require_controller(&mut self, line: &Line) {
        if self.names.controllers.iter().all(|node| self.names.down.contains(node)) {
            let first = self.names.controllers.first().map_or(100, |node| node.0);
            self.diagnostics.push(
                ScenarioError::new(
                    format!("`{}` requires a running controller", line.keyword),
                    line.span,
                    "invalid at this point",
                )
                .help(format!("start one first with `start {first}`")),
            );
        }
    }

    /// Reports an error if the group has no members.
    pub(super) fn require_members(&mut self, line: &Line, group: &str) {
        if self.names.active_groups.contains(group) || self.names.has_application {
            return;
        }
        let consumer = self.names.group_of.iter().find(|(_, of)| *of == group).map(|(name, _)| name.clone());
        let diagnostic = ScenarioError::new(
            format!("group `{group}` has no members at this point"),
            line.span,
            "invalid at this point",
        );
        self.diagnostics.push(match consumer {
            Some(consumer) => diagnostic
                .help(format!("join it first with `subscribe {consumer} TOPIC` and `poll {consumer}`")),
            None => diagnostic,
        });
    }

    /// Reports an error if no group coordinator exists yet, because there is then nothing to move.
    pub(super) fn require_coordinators(&mut self, line: &Line) {
        if !self.names.has_coordinators {
            self.diagnostics.push(
                ScenarioError::new("there is no group coordinator yet", line.span, "invalid at this point")
                    .help("coordinators are created when a consumer with a group first polls or commits"),
            );
        }
    }

    /// Records that a consumer has used its group.
    pub(super) fn record_group_use(&mut self, client: &str, joins: bool) {
        if let Some(group) = self.names.group_of.get(client) {
            self.names.has_coordinators = true;
            if joins {
                self.names.active_groups.insert(group.clone());
            }
        }
    }

    /// Checks that a topic is internal or is created somewhere in the file.
    pub(super) fn check_topic_is_created(&mut self, topic: &str, span: Span) {
        if !self.names.all_topics.contains(topic) && !topic.starts_with("__") && !self.names.has_application {
            let diagnostic =
                ScenarioError::new(format!("topic `{topic}` is never created"), span, "unknown topic");
            self.diagnostics
                .push(diagnostic.suggest(topic, self.names.all_topics.iter().map(String::as_str)));
        }
    }

    /// Checks that the breakpoint exists on this kind of node (broker or controller).
    pub(super) fn check_reaches_breakpoint(&mut self, node: NodeId, at: BreakpointKind, span: Span) {
        let is_controller = self.names.controllers.contains(&node);
        if is_controller != (at == BreakpointKind::AfterMetadataAppendBeforeReplication) {
            let role = if is_controller { "a controller" } else { "a broker" };
            self.report_error(
                format!("{role} never reaches the breakpoint `{}`", at.name()),
                span,
                "it would never be hit",
            );
        }
    }
}

/// Returns `true` if a fault stays active until it is healed or exhausted.
pub(super) const fn is_lasting(fault: &Fault) -> bool {
    match fault {
        Fault::Node { fault, .. } => matches!(
            fault,
            NodeFault::Slow { .. }
                | NodeFault::WallClock { .. }
                | NodeFault::Drift { .. }
                | NodeFault::Fence
                | NodeFault::Certificate { .. }
        ),
        Fault::Network(fault) => !matches!(fault, NetworkFault::Reset { .. }),
        Fault::Cluster(fault) => matches!(fault, ClusterFault::HoldIsr { .. }),
        Fault::Request(_)
        | Fault::Disk { .. }
        | Fault::Breakpoint(_)
        | Fault::SchemaRegistry(_)
        | Fault::BrokersDown
        | Fault::Freeze
        | Fault::FreezeReplica { .. }
        | Fault::DiskCapacity { .. }
        | Fault::NotEnoughReplicas { .. }
        | Fault::ExpireCredentials
        | Fault::RemoveLeader { .. }
        | Fault::StaleMetadata { .. }
        | Fault::LimitApiVersion { .. } => true,
        _ => fault.trigger().is_some(),
    }
}
