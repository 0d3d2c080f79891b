//! Builds fetch responses: leader hints, and the response size that counts against quotas.

use klamm_node::Ctx;
use klamm_wire::fetch_response::FetchSize;
use klamm_wire::messages::BrokerId;
use klamm_wire::messages::fetch_response::{LeaderIdAndEpoch, NodeEndpoint};
use klamm_wire::{ErrorCode, FetchPartition, FetchResponse, FetchTopic, StrBytes, Uuid};

use super::partition::fetch::TopicRef;
use super::purgatory::fetch::{Asker, FetchItem};
use super::replicas::Replicas;
use crate::base::Base;
use crate::control::metadata::Metadata;
use crate::quota::Charge;
use crate::quota::replication::ReplicationQuota;

/// Adds one partition's result to a response, in the last topic entry if it is for the same topic.
pub(super) fn push(
    response: &mut FetchResponse,
    metadata: &Metadata,
    asker: &Asker,
    item: &FetchItem,
    mut answer: FetchPartition,
) {
    let api_version = asker.api_version;
    if api_version <= 5 && answer.error_code == ErrorCode::KafkaStorageError {
        // These clients do not know KAFKA_STORAGE_ERROR, and would not look for a new leader.
        answer.error_code = ErrorCode::NotLeaderOrFollower;
    }
    if api_version >= 16
        && matches!(answer.error_code, ErrorCode::NotLeaderOrFollower | ErrorCode::FencedLeaderEpoch)
    {
        // Followers already know their leaders' endpoints.
        hint_leader(response, metadata, item, &mut answer, !asker.params.is_from_follower());
    }
    let (topic, topic_id) = match &item.target.topic {
        TopicRef::Id(id) => (StrBytes::default(), *id),
        TopicRef::Name(name) => (name.clone(), Uuid::nil()),
    };
    match response.topics.last_mut() {
        Some(last) if last.topic_id == topic_id && last.topic == topic => last.partitions.push(answer),
        _ => response.topics.push(FetchTopic { topic, topic_id, partitions: vec![answer] }),
    }
}

/// Adds the current leader and its endpoint to the response (KIP-951).
fn hint_leader(
    response: &mut FetchResponse,
    metadata: &Metadata,
    item: &FetchItem,
    answer: &mut FetchPartition,
    with_endpoints: bool,
) {
    let topics = &metadata.image().topics;
    let registration = item.name().and_then(|name| topics.partition_by_name(name, item.target.partition));
    let hint = metadata.current_leader(registration);
    answer.current_leader =
        Some(LeaderIdAndEpoch::default().with_leader_id(BrokerId(hint.leader)).with_leader_epoch(hint.epoch));
    if let Some(node) = hint.endpoint.filter(|_| with_endpoints)
        && !response.node_endpoints.iter().any(|known| known.node_id == BrokerId(hint.leader))
    {
        response.node_endpoints.push(
            NodeEndpoint::default()
                .with_node_id(BrokerId(hint.leader))
                .with_host(node.host)
                .with_port(node.port)
                .with_rack(node.rack),
        );
    }
}

/// Returns the encoded size of a consumer's fetch response with these partition results.
pub(super) fn answer_size<'a>(
    metadata: &Metadata,
    api_version: i16,
    answers: impl Iterator<Item = (&'a FetchItem, &'a FetchPartition)>,
) -> usize {
    let mut size = FetchSize::new(api_version);
    let mut hints = FetchResponse::default();
    let mut last = None;
    for (item, answer) in answers {
        let topic = &item.target.topic;
        if last != Some(topic) {
            last = Some(topic);
            match topic {
                TopicRef::Id(_) => size.topic(&StrBytes::default()),
                TopicRef::Name(name) => size.topic(name),
            }
        }
        if api_version >= 16
            && matches!(answer.error_code, ErrorCode::NotLeaderOrFollower | ErrorCode::FencedLeaderEpoch)
        {
            let mut answer = answer.clone();
            hint_leader(&mut hints, metadata, item, &mut answer, true);
            size.partition(&answer);
        } else {
            size.partition(answer);
        }
    }
    size.finish(&hints.node_endpoints)
}

/// Records a consumer's fetch against its quota. If it is over the quota, returns an empty response
/// with the throttle time (`FetchContext.getThrottledResponse`).
pub(super) fn over_quota(
    base: &mut Base,
    ctx: &mut Ctx<'_>,
    asker: &Asker,
    bytes: usize,
    session_id: i32,
) -> Option<FetchResponse> {
    let (user, client_id) = (asker.user.clone(), asker.client_id.clone().unwrap_or_default());
    let charge = Charge { user, client_id, bytes };
    let image = &base.control.metadata.image().client_quotas;
    let throttle_time_ms = base.quotas.clients.charge_fetch(image, ctx, asker.reply_to, &charge);
    (throttle_time_ms > 0).then(|| FetchResponse { throttle_time_ms, session_id, ..FetchResponse::default() })
}

/// Records the size of the throttled partitions in a response to a follower
/// (`KafkaApis.sizeOfThrottledPartitions`).
pub(super) fn count_throttled(
    replicas: &Replicas,
    quota: &mut ReplicationQuota,
    ctx: &Ctx<'_>,
    api_version: i16,
    response: &FetchResponse,
) {
    let is_throttled = |topic: &FetchTopic, answer: &FetchPartition| {
        let slot = replicas.slot_by_id(topic.topic_id, answer.partition);
        slot.and_then(|slot| replicas.get(slot)).is_some_and(|p| p.throttled.as_leader)
    };
    let mut size = FetchSize::new(api_version);
    for topic in &response.topics {
        let mut throttled = topic.partitions.iter().filter(|answer| is_throttled(topic, answer)).peekable();
        if throttled.peek().is_some() {
            size.topic(&topic.topic);
            throttled.for_each(|answer| size.partition(answer));
        }
    }
    quota.record(size.finish(&[]), ctx.wall.millis());
}
