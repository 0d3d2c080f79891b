//! Translates a fault into the step of the scenario language that injects it.

use std::sync::atomic::{AtomicU32, Ordering};
use std::time::Duration;

use klamm_types::fault::{
    Breakpoint, ClusterFault, CutMode, DiskFault, DiskLocation, DiskScope, Fault, Link, LogWork,
    MessageFilter, NetworkFault, NodeFault, Peer, RequestAction, RequestFault, RequestMatch, RequestOrigin,
    SchemaRegistryAction, SchemaRegistryFault,
};

use crate::line::{Line, nodes, quoted, time};
use crate::{NodeId, TopicPartition};

/// Returns the step for a fault, or `None` if the language cannot express it.
pub(crate) fn step(fault: &Fault) -> Option<Line> {
    let line = match fault {
        Fault::Request(fault) => request_fault(fault)?,
        Fault::Node { node, fault } => node_fault(*node, *fault),
        Fault::Network(fault) => network_fault(fault)?,
        Fault::Disk { node, fault } => disk_fault(*node, fault)?,
        Fault::Cluster(fault) => cluster_fault(fault),
        Fault::Breakpoint(point) => breakpoint(point),
        Fault::SchemaRegistry(fault) => schema_registry_fault(fault),
        Fault::LoseUnreplicatedRecords { partition, .. } => {
            on_partition("lose-unreplicated-records", partition)
        }
        Fault::RebalanceMidBatch { group, .. } => on_name("rebalance-mid-batch", group),
        Fault::TimeOutNextTransaction { transactional_id: id, .. } => {
            on_name("time-out-next-transaction", id)
        }
        Fault::TimeOutTransaction { transactional_id: id } => on_name("time-out-transaction", id),
        Fault::Redeliver { group, records } => on_name("redeliver", group).prop("records", records),
        Fault::InsertRecord { partition, key, value } => {
            let is_pill = *fault == Fault::insert_poison_pill(partition.clone(), key.clone());
            let keyword =
                if value.is_none() { "insert-tombstone" } else { is_pill.then_some("insert-poison-pill")? };
            on_partition(keyword, partition)
                .text_prop("key", key.as_deref().map(str::from_utf8).transpose().ok()?)
        }
        Fault::RestartAtNewAddress { node, address: None } => Line::new("restart-at-new-address").arg(node),
        Fault::AddBroker { node, rack, address: None } => {
            Line::new("add-broker").arg(node).text_prop("rack", rack.as_deref())
        }
        Fault::BrokersDown => Line::new("brokers-down"),
        Fault::NotEnoughReplicas { topic } => on_name("not-enough-replicas", topic),
        Fault::ExpireCredentials => Line::new("expire-credentials"),
        Fault::RemoveLeader { partition } => on_partition("remove-leader", partition),
        Fault::StaleMetadata { broker } => Line::new("stale-metadata").arg(broker),
        Fault::LimitApiVersion { broker, api, version } => {
            Line::new("limit-api-version").arg(broker).arg(&format!("{api:?}")).arg(version)
        }
        Fault::ReplaceDisk { broker } => Line::new("replace-disk").arg(broker),
        Fault::DiskCapacity { node, bytes, directory } => {
            Line::new("disk").arg(node).prop("capacity", bytes).text_prop("path", directory.as_deref())
        }
        Fault::SkipOffsets { partition, offset } => on_partition("skip-offsets", partition).arg(offset),
        Fault::RestartAtNewAddress { .. }
        | Fault::AddBroker { .. }
        | Fault::EndBrokerRole { .. }
        | Fault::Freeze
        | Fault::FreezeReplica { .. } => return None,
    };
    Some(match fault.trigger() {
        Some(on) => line.text_prop("client", on.client_id.as_deref()).prop("nth", &on.nth),
        None => line,
    })
}

fn on_name(keyword: &str, name: &str) -> Line {
    Line::new(keyword).arg(&quoted(name))
}

fn on_partition(keyword: &str, partition: &TopicPartition) -> Line {
    on_name(keyword, &partition.to_string())
}

/// Returns the properties of a request filter apart from its API, or `None` if it has another.
pub(crate) fn filters(on: &RequestMatch) -> Option<Vec<(&'static str, String)>> {
    let (topic, partition) = match (on.topic.as_deref(), on.partition) {
        (topic, None) => (topic.map(str::to_owned), None),
        (topic, Some(index)) => (None, Some(format!("{}-{index}", topic?))),
    };
    let from = on.from.map(|from| match from {
        RequestOrigin::Clients => "clients".to_owned(),
        RequestOrigin::Nodes => "nodes".to_owned(),
        RequestOrigin::Any => "any".to_owned(),
        RequestOrigin::Node(node) => node.to_string(),
    });
    let all = [
        ("from", from),
        ("to", on.to.map(|node| node.to_string())),
        ("client", on.client_id.as_deref().map(str::to_owned)),
        ("group", on.group.as_deref().map(str::to_owned)),
        ("transactional-id", on.transactional_id.as_deref().map(str::to_owned)),
        ("topic", topic),
        ("of", partition),
        ("skip", (on.skip > 0).then(|| on.skip.to_string())),
        ("first", on.count.map(|count| count.to_string())),
        ("chance", on.chance.map(|chance| (f64::from(chance.as_millionths()) / 1e6).to_string())),
    ];
    on.connection
        .is_none()
        .then(|| all.into_iter().filter_map(|(name, value)| Some((name, value?))).collect())
}

fn request_fault(RequestFault { on, action, errors_after_handling }: &RequestFault) -> Option<Line> {
    let mut line = Line::new("fault");
    if let Some(api) = on.api {
        line = line.arg(&format!("{api:?}"));
    }
    for (name, value) in filters(on)? {
        let is_text = !["from", "to", "skip", "first", "chance"].contains(&name);
        line = line.prop(name, &if is_text { quoted(&value) } else { value });
    }
    Some(match *action {
        RequestAction::Error(error) if *errors_after_handling => line.prop("error-after", &error),
        RequestAction::Error(error) => line.prop("error", &error),
        RequestAction::Delay(by) => line.prop("delay", &time(by)),
        RequestAction::DelayResponse(by) => line.prop("delay-response", &time(by)),
        RequestAction::Drop => line.prop("do", &"drop"),
        RequestAction::DropResponse => line.prop("do", &"drop-response"),
        RequestAction::Hold => line.prop("do", &"hold"),
        RequestAction::HoldResponse => line.prop("do", &"hold-response"),
        RequestAction::CloseBefore => line.prop("do", &"close-before"),
        RequestAction::CloseAfter => line.prop("do", &"close-after"),
        RequestAction::Truncate { bytes } => line.prop("truncate-response", &bytes),
        RequestAction::Corrupt { byte, mask: 0 } => line.prop("corrupt-response", &byte),
        RequestAction::Corrupt { .. } => return None,
        RequestAction::Throttle(by) => line.prop("throttle", &time(by)),
    })
}

fn schema_registry_fault(SchemaRegistryFault { on, action }: &SchemaRegistryFault) -> Line {
    let line = Line::new("schema-registry-fault")
        .text_prop("method", on.method.as_deref())
        .text_prop("path", on.path.as_deref())
        .text_prop("user", on.user.as_deref())
        .optional("skip", (on.skip > 0).then_some(on.skip))
        .optional("first", on.count);
    match action {
        SchemaRegistryAction::Down => line.flag("down", true),
        SchemaRegistryAction::Delay(by) => line.prop("delay", &time(*by)),
        SchemaRegistryAction::Status(status) => line.prop("status", status),
    }
}

fn breakpoint(point: &Breakpoint) -> Line {
    // The scenario language requires a unique name for each breakpoint.
    static COUNT: AtomicU32 = AtomicU32::new(1);
    let name = format!("breakpoint-{}", COUNT.fetch_add(1, Ordering::Relaxed));
    let partition = point.partition.as_ref().map(|it| quoted(&it.to_string()));
    Line::new("breakpoint")
        .arg(&name)
        .arg(&point.at)
        .optional("node", point.node)
        .optional("of", partition)
        .prop("nth", &point.nth)
}

fn node_fault(node: NodeId, fault: NodeFault) -> Line {
    let step = |keyword| Line::new(keyword).arg(&node);
    match fault {
        NodeFault::Stop => step("begin-stop"),
        NodeFault::Start => step("start"),
        NodeFault::Restart => step("restart"),
        NodeFault::Crash => step("crash"),
        NodeFault::PowerLoss => step("power-loss"),
        NodeFault::Pause => step("pause"),
        NodeFault::Resume => step("resume"),
        NodeFault::Slow { by } => step("slow").prop("by", &time(by)),
        NodeFault::WallClock { millis } => {
            let direction = if millis < 0 { "behind" } else { "ahead" };
            step("skew").prop(direction, &time(Duration::from_millis(millis.unsigned_abs())))
        }
        NodeFault::MonotonicClock { by } => step("clock-jump").prop("by", &time(by)),
        NodeFault::Drift { ppm } => step("drift").prop("ppm", &ppm),
        NodeFault::Fence => step("fence"),
        NodeFault::ExpireSession => step("expire-session"),
        NodeFault::Certificate { wrong } => step("wrong-certificate").arg(&wrong.name()),
    }
}

fn network_fault(fault: &NetworkFault) -> Option<Line> {
    let step = |keyword, link: Link| {
        Line::new(keyword).arg(&link.from).arg(&link.to).flag("one-way", !link.both_ways)
    };
    Some(match *fault {
        NetworkFault::Cut { link, messages, fate } => {
            let messages = match messages {
                MessageFilter::All => "all",
                MessageFilter::Requests => "requests",
                MessageFilter::Responses => "responses",
            };
            step("cut", link).prop("messages", &messages).flag("lost", fate == CutMode::Lost)
        }
        NetworkFault::Partition { ref groups, fate } => {
            let mut line = Line::new("partition-network");
            for group in groups {
                let node = |peer: &Peer| if let Peer::Node(node) = peer { Some(*node) } else { None };
                line = line.arg(&nodes(&group.iter().map(node).collect::<Option<Vec<_>>>()?));
            }
            line.flag("lost", fate == CutMode::Lost)
        }
        NetworkFault::Latency { link, by } => step("delay-link", link).prop("latency", &time(by)),
        NetworkFault::Jitter { link, up_to } => step("delay-link", link).prop("jitter", &time(up_to)),
        NetworkFault::Bandwidth { link, bytes_per_second } => {
            step("delay-link", link).prop("bytes-per-second", &bytes_per_second)
        }
        NetworkFault::Reset { link } => step("reset-connections", Link { both_ways: true, ..link }),
    })
}

fn disk_fault(node: NodeId, fault: &DiskFault) -> Option<Line> {
    let step = |scope: &DiskScope| {
        let line = Line::new("disk").arg(&node);
        match scope {
            DiskScope::Everything => line,
            DiskScope::Partition(partition) => line.prop("of", &quoted(&partition.to_string())),
            DiskScope::Path(path) => line.prop("path", &quoted(path)),
        }
    };
    Some(match fault {
        DiskFault::Full { scope, after_bytes } => {
            step(scope).flag("full", true).prop("after-bytes", after_bytes)
        }
        DiskFault::Error { scope, on, times } => step(scope).prop("error", on).optional("times", *times),
        DiskFault::Slow { scope, on, by } => step(scope).prop("slow", &time(*by)).prop("on", on),
        DiskFault::LostDirectory { scope } => step(scope).flag("lost", true),
        DiskFault::BitRot { place: DiskLocation::Batch { partition, offset, byte }, mask } => {
            step(&DiskScope::Partition(partition.clone()))
                .prop("rot", offset)
                .prop("byte", byte)
                .prop("mask", mask)
        }
        DiskFault::BitRot { .. } | DiskFault::AtPowerLoss { .. } => return None,
    })
}

fn cluster_fault(fault: &ClusterFault) -> Line {
    match fault {
        ClusterFault::MoveLeader { partition, to } => on_partition("move-leader", partition).arg(to),
        ClusterFault::MoveCoordinator { group, to } => on_name("move-coordinator", group).arg(to),
        ClusterFault::HoldIsr { partition } => on_partition("hold-isr", partition),
        ClusterFault::SetIsr { partition, isr } => on_partition("set-isr", partition).arg(&nodes(isr)),
        ClusterFault::Log { partition, work: LogWork::Roll } => on_partition("roll", partition),
        ClusterFault::Log { partition, work: LogWork::ApplyRetention } => {
            on_partition("apply-retention", partition)
        }
        ClusterFault::Log { partition, work: LogWork::Compact } => on_partition("compact", partition),
        ClusterFault::ForceRebalance { group } => on_name("force-rebalance", group),
        ClusterFault::ExpireMember { group, member } => on_name("expire-member", group).arg(&quoted(member)),
        ClusterFault::AddController { node } => Line::new("add-controller").arg(node),
    }
}
