//! Emits trace events for metadata changes.

use klamm_common::config::{ConfigKey, broker_key, listener_key};
use klamm_common::trace::cause::MetadataCause;
use klamm_common::trace::{ElectionBasis, EventDetail};
use klamm_common::{Ctx, NodeId, TopicPartition, TraceKind};
use klamm_metadata::{ConfigResource, ConfigResourceKind, MetadataDelta, PartitionRegistration, TopicDelta};
use klamm_wire::{StrBytes, Uuid};

use crate::state::ClusterState;

/// Emits a trace event for each change in `delta`. `state` already includes the changes, and
/// `cause` is the reason for them.
pub(crate) fn trace_delta(
    ctx: &mut Ctx<'_>,
    state: &ClusterState,
    delta: &MetadataDelta,
    cause: MetadataCause,
) {
    if !ctx.tracing() {
        return;
    }
    for (id, topic) in &delta.topics {
        trace_topic(ctx, state, *id, topic, cause);
    }
    for (id, before) in &delta.brokers {
        let before = before.as_ref();
        let Some(now) = state.image.cluster.broker(*id) else {
            ctx.trace(TraceKind::BrokerUnregistered { broker: *id });
            continue;
        };
        if before.is_none_or(|before| before.epoch != now.epoch) {
            ctx.trace(TraceKind::BrokerRegistered { broker: *id, epoch: now.epoch });
        }
        if before.is_some_and(|before| before.fenced != now.fenced) {
            ctx.trace(if now.fenced {
                TraceKind::BrokerFenced { broker: *id, cause }
            } else {
                TraceKind::BrokerUnfenced { broker: *id }
            });
        }
        if now.in_controlled_shutdown && before.is_some_and(|before| !before.in_controlled_shutdown) {
            ctx.trace(TraceKind::BrokerShuttingDown { broker: *id });
        }
    }
    for id in &delta.controllers {
        let controller = *id;
        ctx.trace(match state.image.controllers.get(controller) {
            Some(_) => TraceKind::ControllerRegistered { controller },
            None => TraceKind::ControllerUnregistered { controller },
        });
    }
    for (entity, keys) in &delta.client_quotas {
        for key in keys {
            let value = state.image.client_quotas.value(entity, key);
            ctx.trace(TraceKind::ConfigChanged {
                resource: entity.to_string(),
                key: key.clone(),
                value: value.map(|value| StrBytes::from_string(value.to_string())),
            });
        }
    }
    for (resource, keys) in &delta.configs {
        for key in keys {
            ctx.trace(TraceKind::ConfigChanged {
                resource: describe(resource),
                key: key.clone(),
                value: state.image.configs.value(resource, key).map(|value| redacted(resource, key, value)),
            });
        }
    }
}

/// Returns the value to trace, with sensitive broker configs redacted.
fn redacted(resource: &ConfigResource, key: &str, value: &StrBytes) -> StrBytes {
    let key = broker_key(key).or_else(|| listener_key(key));
    match key.is_some_and(ConfigKey::is_sensitive) && resource.kind == ConfigResourceKind::Broker {
        true => StrBytes::from_static_str("[hidden]"),
        false => value.clone(),
    }
}

fn describe(resource: &ConfigResource) -> String {
    match resource.kind {
        ConfigResourceKind::Topic => klamm_common::trace::resource::of_topic(&resource.name),
        ConfigResourceKind::Broker if resource.name.is_empty() => "brokers".to_owned(),
        ConfigResourceKind::Broker => format!("broker {}", resource.name),
        ConfigResourceKind::Group => format!("group {}", resource.name),
        ConfigResourceKind::BrokerLogger => format!("broker logger {}", resource.name),
        ConfigResourceKind::ClientMetrics => format!("client metrics {}", resource.name),
    }
}

fn trace_topic(ctx: &mut Ctx<'_>, state: &ClusterState, id: Uuid, delta: &TopicDelta, cause: MetadataCause) {
    let Some(topic) = state.image.topics.by_id(id) else {
        ctx.trace(TraceKind::TopicDeleted { topic: delta.name.clone() });
        return;
    };
    let partitions = topic.partitions.len() as i32;
    if delta.created {
        ctx.trace(TraceKind::TopicCreated { topic: delta.name.clone(), partitions });
    } else if delta.partitions.iter().any(|(_, before)| before.is_none()) {
        ctx.trace(TraceKind::PartitionsAdded { topic: delta.name.clone(), partitions });
    }
    for (index, before) in &delta.partitions {
        if let Some(now) = topic.partition(*index) {
            let partition = TopicPartition::new(delta.name.clone(), *index);
            trace_partition(ctx, partition, before.as_deref(), now, cause);
        }
    }
}

fn trace_partition(
    ctx: &mut Ctx<'_>,
    partition: TopicPartition,
    before: Option<&PartitionRegistration>,
    now: &PartitionRegistration,
    cause: MetadataCause,
) {
    let from: Vec<NodeId> = before.map(|before| before.isr.clone()).unwrap_or_default();
    if from != now.isr {
        ctx.trace(TraceKind::IsrChanged {
            partition: partition.clone(),
            from,
            to: now.isr.clone(),
            partition_epoch: now.partition_epoch,
            cause,
        });
    }
    let assignment = |p: &PartitionRegistration| {
        (p.replicas.clone(), p.adding_replicas.clone(), p.removing_replicas.clone())
    };
    if before.is_some_and(|before| assignment(before) != assignment(now)) {
        let (replicas, adding, removing) = assignment(now);
        let partition = partition.clone();
        ctx.trace(TraceKind::ReplicasChanged { partition, replicas, adding, removing, cause });
    }
    if before.is_none_or(|before| before.leader_epoch != now.leader_epoch) {
        ctx.trace(TraceKind::LeaderElected { partition, leader: now.leader, epoch: now.leader_epoch, cause });
        if let Some(before) = before {
            let basis = election_basis(before, now, cause);
            ctx.trace.add_detail(EventDetail::Election { former: before.leader, basis });
        }
    }
}

fn election_basis(
    before: &PartitionRegistration,
    now: &PartitionRegistration,
    cause: MetadataCause,
) -> ElectionBasis {
    // A replica can join the ISR, complete a reassignment and become the leader in one change.
    let has_just_joined = cause == MetadataCause::ProposedByLeader;
    if !now.has_leader() || before.isr.contains(&now.leader) || has_just_joined {
        ElectionBasis::Isr
    } else if before.elr.contains(&now.leader) {
        ElectionBasis::Elr
    } else if before.last_known_elr == [now.leader] {
        ElectionBasis::LastKnownLeader
    } else {
        ElectionBasis::Unclean
    }
}
