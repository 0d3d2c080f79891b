//! Plans the `cluster` line of a header.

use std::time::Duration;

use klamm_common::{LegacyBehaviors, NodeId};
use klamm_sorted::{DynSort as _, SortedMap};
use klamm_wire::KafkaVersion;
use klamm_world::{CombinedNodes, WorldSettings, controller_ids};

use super::Planner;
use super::values::LineValues as _;
use crate::line::Line;
use crate::syntax::validate::parse_nodes;

const MAX_BROKERS: usize = 99;
/// The highest broker id that leaves ids for all other nodes.
const MAX_BROKER_ID: i32 = i32::MAX - 200;

/// The topology and configuration of a scenario's cluster.
#[derive(Debug, Clone, PartialEq)]
pub struct ClusterSpec {
    /// The brokers' ids, in ascending order.
    pub brokers: Vec<NodeId>,
    /// The controllers' ids.
    pub controllers: Vec<NodeId>,
    /// The controllers that run in the process of a broker.
    pub combined: CombinedNodes,
    /// The seed given in the file.
    pub seed: u64,
    /// The latency of each message between nodes.
    pub latency: Duration,
    /// The maximum random addition to the latency.
    pub jitter: Duration,
    /// The racks of the brokers that have one.
    pub racks: SortedMap<NodeId, String>,
    /// Server properties of every node.
    pub configs: SortedMap<String, String>,
    /// The Kafka version to emulate.
    pub release: KafkaVersion,
    /// The enabled legacy behaviors.
    pub legacy: LegacyBehaviors,
    /// The arguments of `legacy-behavior`, which have been applied to [`Self::legacy`].
    pub legacy_switches: Vec<String>,
    /// Whether the cluster has a SASL listener in addition to the plaintext one.
    pub sasl_listener: bool,
}

impl Default for ClusterSpec {
    fn default() -> Self {
        Self {
            brokers: (1..=3).map(NodeId).collect(),
            combined: CombinedNodes::default(),
            controllers: vec![NodeId(WorldSettings::FIRST_CONTROLLER)],
            seed: 0,
            latency: Duration::ZERO,
            jitter: Duration::ZERO,
            racks: SortedMap::new(),
            configs: SortedMap::new(),
            release: KafkaVersion::NEWEST,
            legacy: LegacyBehaviors::NEWEST,
            legacy_switches: Vec::new(),
            sasl_listener: false,
        }
    }
}

impl Planner<'_> {
    pub(super) fn set_nodes(&mut self) {
        self.names.brokers = self.run.cluster.brokers.iter().copied().collect();
        self.names.controllers = self.run.cluster.controllers.iter().copied().collect();
        self.names.combined = self.run.cluster.combined.clone();
    }

    pub(super) fn cluster(&mut self, line: &Line) {
        if let Some(brokers) = self.broker_ids(line) {
            self.run.cluster.brokers = brokers;
        }
        self.set_controllers(line);
        self.set_nodes();
        let cluster = &mut self.run.cluster;
        cluster.seed =
            line.prop_int("seed").and_then(|seed| u64::try_from(seed).ok()).unwrap_or(cluster.seed);
        cluster.latency = line.prop_time("latency").unwrap_or(cluster.latency);
        cluster.jitter = line.prop_time("jitter").unwrap_or(cluster.jitter);
        for child in &line.block {
            let Some(node) = self.broker(child, 0) else { continue };
            if let Some(rack) = child.prop_text("rack") {
                self.run.cluster.racks.insert(node, rack);
            }
        }
    }

    /// Returns the brokers that a line lists or counts. What it omits stays as it is.
    fn broker_ids(&mut self, line: &Line) -> Option<Vec<NodeId>> {
        let count = self.number_between(line, "brokers", 1, MAX_BROKERS as i32);
        let first = self.number_between(line, "first-broker", 0, MAX_BROKER_ID);
        let current: &[NodeId] = &self.run.cluster.brokers;
        let in_block: Vec<i32> = line.block.iter().filter_map(|broker| broker.text(0).parse().ok()).collect();
        let mut ids: Vec<i32> = if let Some(id) = line.prop_int("broker-ids") {
            vec![i32::try_from(id).unwrap_or(i32::MAX)]
        } else if let Some(list) = line.prop_text("broker-ids") {
            parse_nodes(&list)?
        } else if count.is_some() || first.is_some() {
            let first = first.unwrap_or(current[0].0);
            return Some(
                (first..).take(count.map_or(current.len(), |count| count as usize)).map(NodeId).collect(),
            );
        } else if in_block.iter().any(|id| !current.contains(&NodeId(*id))) {
            in_block
        } else {
            return None;
        };
        ids.dyn_sort();
        let problem = if first.is_some() || count.is_some_and(|count| count as usize != ids.len()) {
            "`broker-ids` replaces `brokers` and `first-broker`".to_owned()
        } else if !(1..=MAX_BROKERS).contains(&ids.len()) {
            format!("a cluster must have between 1 and {MAX_BROKERS} brokers")
        } else if let Some(pair) = ids.windows(2).find(|pair| pair[0] == pair[1]) {
            format!("broker {} is listed twice", pair[0])
        } else if ids.iter().any(|id| !(0..=MAX_BROKER_ID).contains(id)) {
            format!("a broker id must be between 0 and {MAX_BROKER_ID}")
        } else {
            return Some(ids.into_iter().map(NodeId).collect());
        };
        self.report_error(
            problem,
            line.get("broker-ids").map_or(line.span, |value| value.span),
            "invalid ids",
        );
        None
    }

    fn set_controllers(&mut self, line: &Line) {
        let cluster = &self.run.cluster;
        let was_combined = cluster.combined != CombinedNodes::default();
        let is_combined = line.prop_flag("combined").unwrap_or(was_combined);
        let previous = if was_combined { 1 } else { cluster.controllers.len() as u16 };
        let count: u16 = if is_combined {
            let most = CombinedNodes::MAX_VOTERS.min(cluster.brokers.len() as u16);
            self.number_between(line, "controllers", 1, most.into()).map_or(most, |count| count as u16)
        } else {
            match (line.prop_int("controllers"), line.get("controllers")) {
                (Some(count @ (1 | 3)), _) => count as u16,
                (Some(count), Some(value)) => {
                    self.report_error(
                        "a cluster must have 1 or 3 controllers",
                        value.span,
                        format!("found {count}"),
                    );
                    previous
                }
                _ => previous,
            }
        };
        let cluster = &mut self.run.cluster;
        cluster.controllers = controller_ids(&cluster.brokers, count).unwrap_or_default();
        let hosts: &[NodeId] = if is_combined { &cluster.brokers } else { &[] };
        cluster.combined = CombinedNodes::new(hosts, &cluster.controllers);
    }

    /// Returns a property, or reports that it is out of range.
    fn number_between(&mut self, line: &Line, name: &str, min: i32, max: i32) -> Option<i32> {
        let given = line.prop_int(name)?;
        let number = i32::try_from(given).ok().filter(|number| (min..=max).contains(number));
        if number.is_none() {
            self.report_error(
                format!("`{name}` must be between {min} and {max}"),
                line.get(name)?.span,
                format!("found {given}"),
            );
        }
        number
    }
}
