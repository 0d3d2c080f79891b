//! Translates faults into steps, for a scenario with one partition and one group.

use std::time::Duration;

use crate::syntax::grammar;
use crate::{Line, Value};
use klamm_common::{NodeId, TopicPartition};
use klamm_wire::{ApiKey, StrBytes};
use klamm_world::fault::{
    ClusterFault, CutMode, DiskFault, DiskLocation, DiskScope, Link, LogWork, MessageFilter, NetworkFault,
    NodeFault, Peer, PowerLossPolicy, RequestAction, RequestFault, RequestOrigin,
};
use klamm_world::{Fault, WorldSettings};

use crate::reduce::draft::OptionalProp as _;

/// What the scenario keeps of the recording, and its names there.
#[derive(Debug)]
pub(crate) struct Scope {
    pub(crate) partition: TopicPartition,
    /// Whether the partition was added after the group had subscribed. It is then partition 1.
    pub(crate) is_added: bool,
    pub(crate) group: Option<String>,
    /// The partition that stores the group's offsets, if it has lost a commit. It becomes the only
    /// partition of its topic.
    pub(crate) offsets: Option<TopicPartition>,
    /// The client ids that use the partition.
    pub(crate) clients: Vec<StrBytes>,
    /// The client ids of the group's consumers that had the partition.
    pub(crate) consumers: Vec<StrBytes>,
    pub(crate) brokers: Vec<NodeId>,
    pub(crate) controllers: Vec<NodeId>,
}

/// Returns the scenario's name for a fault.
pub(crate) fn name_of(id: u32) -> String {
    format!("fault{id}")
}

impl Scope {
    /// Returns the scenario's id for a node.
    pub(crate) fn node(&self, node: NodeId) -> i32 {
        let brokers = self.brokers.iter().zip(1..);
        let mut nodes = brokers.chain(self.controllers.iter().zip(WorldSettings::FIRST_CONTROLLER..));
        nodes.find(|(other, _)| **other == node).map_or(node.0, |(_, id)| id)
    }

    /// Returns the scenario's name for a consumer.
    pub(crate) fn consumer(&self, client: &str) -> Option<String> {
        self.consumers.iter().position(|other| **other == *client).map(|index| format!("consumer{index}"))
    }

    pub(crate) fn nodes(&self, nodes: &[NodeId]) -> String {
        nodes.iter().map(|node| self.node(*node).to_string()).collect::<Vec<_>>().join(",")
    }

    pub(crate) fn on_node(&self, keyword: &str, node: NodeId) -> Line {
        Line::new(keyword).arg(self.node(node))
    }

    /// Returns the scenario's name for a partition, if it keeps the partition.
    pub(crate) fn partition(&self, partition: &TopicPartition) -> Option<String> {
        if self.offsets.as_ref() == Some(partition) {
            return Some(format!("{}-0", partition.topic));
        }
        (*partition == self.partition).then(|| self.partition_name())
    }

    pub(crate) fn partition_name(&self) -> String {
        format!("{}-{}", self.partition.topic, u8::from(self.is_added))
    }

    pub(crate) fn on_partition(&self, keyword: &str, partition: &TopicPartition) -> Option<Line> {
        Some(Line::new(keyword).arg(self.partition(partition)?))
    }

    fn on_group(&self, keyword: &str, group: &str) -> Option<Line> {
        (self.group.as_deref() == Some(group)).then(|| Line::new(keyword).arg(group))
    }

    /// Returns the step for a fault, unless it has none or applies to something else.
    pub(crate) fn fault(&self, id: u32, spec: &Fault) -> Option<Line> {
        let line = match spec {
            Fault::Node { node, fault } => self.node_fault(*node, *fault)?,
            Fault::Network(fault) => self.network_fault(fault)?,
            Fault::Disk { node, fault } => self.disk_fault(*node, fault)?,
            Fault::Cluster(fault) => self.cluster_fault(fault)?,
            Fault::Breakpoint(point) if point.partition.as_ref().is_none_or(|it| *it == self.partition) => {
                Line::new("breakpoint")
                    .arg(name_of(id))
                    .arg(point.at.name())
                    .optional("node", point.node.map(|node| self.node(node)))
            }
            Fault::LoseUnreplicatedRecords { partition, .. } => {
                self.on_partition("lose-unreplicated-records", partition)?
            }
            Fault::RebalanceMidBatch { group, .. } => self.on_group("rebalance-mid-batch", group)?,
            Fault::Redeliver { group, records, .. } => {
                self.on_group("redeliver", group)?.prop("records", i64::from(*records))
            }
            Fault::RestartAtNewAddress { node, .. } => self.on_node("restart-at-new-address", *node),
            Fault::AddBroker { node, .. } => self.on_node("add-broker", *node),
            Fault::EndBrokerRole { broker, is_graceful, .. } => {
                self.on_node(if *is_graceful { "begin-stop" } else { "crash" }, *broker)
            }
            Fault::ReplaceDisk { broker, .. } => self.on_node("replace-disk", *broker),
            Fault::BrokersDown => Line::new("brokers-down"),
            Fault::NotEnoughReplicas { topic, .. } if *topic == self.partition.topic => {
                Line::new("not-enough-replicas").arg(&**topic)
            }
            Fault::RemoveLeader { partition, .. } => self.on_partition("remove-leader", partition)?,
            Fault::StaleMetadata { broker, .. } => self.on_node("stale-metadata", *broker),
            Fault::Request(fault) if self.is_selected(spec) => self.request_fault(fault),
            _ => return None,
        };
        let can_be_healed = grammar::keyword(grammar::Scope::Step, &line.keyword)?.prop("as").is_some();
        Some(line.optional("as", can_be_healed.then(|| name_of(id))))
    }

    /// Returns `true` if the filters of a request fault admit the scenario's requests.
    pub(crate) fn is_selected(&self, spec: &Fault) -> bool {
        let Fault::Request(RequestFault { on, .. }) = spec else { return false };
        // For a group's finding, the scenario sends only the records that were written.
        let is_of_producer = on.client_id.as_ref().is_some_and(|client| !self.consumers.contains(client));
        let is_omitted_send = self.group.is_some() && (on.api == Some(ApiKey::Produce) || is_of_producer);
        !is_omitted_send
            && on.topic.as_ref().is_none_or(|topic| *topic == self.partition.topic)
            && on.partition.is_none_or(|index| index == self.partition.partition)
            && on.client_id.as_ref().is_none_or(|client| self.clients.contains(client))
            && on.group.as_ref().is_none_or(|group| self.group.as_deref() == Some(group))
    }

    fn request_fault(&self, fault: &RequestFault) -> Line {
        let on = &fault.on;
        let mut line = Line::new("fault");
        if let Some(api) = on.api {
            line = line.arg(format!("{api:?}"));
        }
        let names_client = on.client_id.is_some()
            || on.connection.is_some()
            || on.names_coordinator_key()
            || fault.errors_after_handling;
        let consumer = on.client_id.as_ref().and_then(|client| self.consumer(client));
        line = match on.from {
            Some(RequestOrigin::Node(node)) => line.prop("from", self.node(node)),
            Some(RequestOrigin::Nodes) => line.prop("from", "nodes"),
            _ if consumer.is_some() => line.optional("client", consumer),
            Some(RequestOrigin::Clients) => line.prop("from", "clients"),
            _ if names_client => line.prop("from", "clients"),
            None if on.api != Some(ApiKey::Fetch) => line,
            None | Some(RequestOrigin::Any) => line.prop("from", "any"),
        };
        line = line.optional("to", on.to.map(|node| self.node(node))).optional("topic", on.topic.as_deref());
        with_action(line, fault)
    }

    fn node_fault(&self, node: NodeId, fault: NodeFault) -> Option<Line> {
        let step = |keyword| self.on_node(keyword, node);
        Some(match fault {
            NodeFault::Stop => step("begin-stop"),
            NodeFault::Start => step("start"),
            NodeFault::Restart => step("restart"),
            NodeFault::Crash => step("crash"),
            NodeFault::PowerLoss => step("power-loss"),
            NodeFault::Pause => step("pause"),
            NodeFault::Resume => step("resume"),
            NodeFault::Slow { by } => step("slow").prop("by", by),
            NodeFault::WallClock { millis } => step("skew").prop(
                if millis < 0 { "behind" } else { "ahead" },
                Duration::from_millis(millis.unsigned_abs()),
            ),
            NodeFault::MonotonicClock { by } => step("clock-jump").prop("by", by),
            NodeFault::Drift { ppm } => step("drift").prop("ppm", ppm),
            NodeFault::Fence => step("fence"),
            NodeFault::ExpireSession => step("expire-session"),
            NodeFault::Certificate { .. } => return None,
        })
    }

    /// Adds what survives to a `power-loss` step.
    pub(crate) fn with_policy(&self, line: Line, policy: PowerLossPolicy) -> Option<Line> {
        Some(match policy {
            PowerLossPolicy::Everything => line.prop("survives", "everything"),
            PowerLossPolicy::Nothing | PowerLossPolicy::Bytes(_) => line.prop("survives", "nothing"),
            PowerLossPolicy::UpTo { offset } | PowerLossPolicy::Torn { offset, .. } => {
                line.child(self.on_partition("survives", &self.partition)?.prop("below", offset))
            }
        })
    }

    fn peer(&self, peer: Peer) -> Option<Value> {
        match peer {
            Peer::Node(node) => Some(self.node(node).into()),
            Peer::Clients | Peer::Anyone => Some(peer.to_string().into()),
            Peer::Client(_) => None,
        }
    }

    fn on_link(&self, keyword: &str, link: Link) -> Option<Line> {
        let line = Line::new(keyword).arg(self.peer(link.from)?).arg(self.peer(link.to)?);
        Some(line.optional("one-way", (!link.both_ways).then_some(true)))
    }

    fn network_fault(&self, fault: &NetworkFault) -> Option<Line> {
        let lost = |mode: CutMode| (mode == CutMode::Lost).then_some(true);
        Some(match *fault {
            NetworkFault::Cut { link, messages, fate } => {
                let kind = if messages == MessageFilter::Requests { "requests" } else { "responses" };
                self.on_link("cut", link)?
                    .optional("messages", (messages != MessageFilter::All).then_some(kind))
                    .optional("lost", lost(fate))
            }
            NetworkFault::Partition { ref groups, fate } => {
                self.network_partition(groups)?.optional("lost", lost(fate))
            }
            NetworkFault::Latency { link, by } => self.on_link("delay-link", link)?.prop("latency", by),
            NetworkFault::Jitter { link, up_to } => self.on_link("delay-link", link)?.prop("jitter", up_to),
            NetworkFault::Bandwidth { link, bytes_per_second } => self
                .on_link("delay-link", link)?
                .prop("bytes-per-second", i64::try_from(bytes_per_second).ok()?),
            NetworkFault::Reset { link } => {
                self.on_link("reset-connections", Link { both_ways: true, ..link })?
            }
        })
    }

    fn network_partition(&self, groups: &[Vec<Peer>]) -> Option<Line> {
        if let [isolated, others] = groups
            && isolated.len() == 1
        {
            return isolated
                .iter()
                .chain(others)
                .try_fold(Line::new("cut"), |line, peer| Some(line.arg(self.peer(*peer)?)));
        }
        let mut line = Line::new("partition-network");
        for group in groups {
            let mut nodes = Vec::new();
            for peer in group {
                let Peer::Node(node) = peer else { return None };
                nodes.push(*node);
            }
            line = line.arg(self.nodes(&nodes));
        }
        Some(line)
    }

    fn disk_fault(&self, node: NodeId, fault: &DiskFault) -> Option<Line> {
        let step = |scope: &DiskScope| match scope {
            DiskScope::Everything => Some(self.on_node("disk", node)),
            DiskScope::Partition(partition) => {
                Some(self.on_node("disk", node).prop("of", self.partition(partition)?))
            }
            DiskScope::Path(_) => None,
        };
        Some(match fault {
            DiskFault::Full { scope, .. } => step(scope)?.prop("full", true),
            DiskFault::Error { scope, on, times } => {
                step(scope)?.prop("error", on.to_string()).optional("times", times.map(i64::from))
            }
            DiskFault::Slow { scope, on, by } => step(scope)?.prop("slow", *by).prop("on", on.to_string()),
            DiskFault::LostDirectory { scope } => step(scope)?.prop("lost", true),
            DiskFault::BitRot { place: DiskLocation::Batch { partition, offset, .. }, .. } => {
                step(&DiskScope::Partition(partition.clone()))?.prop("rot", *offset)
            }
            DiskFault::BitRot { .. } | DiskFault::AtPowerLoss { .. } => return None,
        })
    }

    fn cluster_fault(&self, fault: &ClusterFault) -> Option<Line> {
        match fault {
            ClusterFault::MoveLeader { partition, to } => {
                Some(self.on_partition("move-leader", partition)?.arg(self.node(*to)))
            }
            ClusterFault::MoveCoordinator { group, .. } => self.on_group("move-group-coordinator", group),
            ClusterFault::HoldIsr { partition } => self.on_partition("hold-isr", partition),
            ClusterFault::SetIsr { partition, isr } => {
                Some(self.on_partition("set-isr", partition)?.arg(self.nodes(isr)))
            }
            ClusterFault::Log { partition, work: LogWork::Roll } => self.on_partition("roll", partition),
            ClusterFault::Log { partition, work: LogWork::ApplyRetention } => {
                self.on_partition("apply-retention", partition)
            }
            ClusterFault::ForceRebalance { group } => self.on_group("force-rebalance", group),
            // The member is added later. It is the one that has the partition at the time.
            ClusterFault::ExpireMember { group, .. } => self.on_group("expire-member", group),
            ClusterFault::Log { work: LogWork::Compact, .. } | ClusterFault::AddController { .. } => None,
        }
    }
}

/// Adds the action of a request fault to its step.
pub(crate) fn with_action(line: Line, fault: &RequestFault) -> Line {
    match fault.action {
        RequestAction::Error(error) => {
            line.prop(if fault.errors_after_handling { "error-after" } else { "error" }, error.name())
        }
        RequestAction::Delay(by) => line.prop("delay", by),
        RequestAction::DelayResponse(by) => line.prop("delay-response", by),
        RequestAction::Drop => line.prop("do", "drop"),
        RequestAction::DropResponse => line.prop("do", "drop-response"),
        RequestAction::Hold => line.prop("do", "hold"),
        RequestAction::HoldResponse => line.prop("do", "hold-response"),
        RequestAction::CloseBefore => line.prop("do", "close-before"),
        RequestAction::CloseAfter => line.prop("do", "close-after"),
        RequestAction::Truncate { bytes } => line.prop("truncate-response", i64::from(bytes)),
        RequestAction::Corrupt { byte, .. } => line.prop("corrupt-response", i64::from(byte)),
        RequestAction::Throttle(by) => line.prop("throttle", by),
    }
}
