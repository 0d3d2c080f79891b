//! Builds fetch responses: leader hints, and the response size that counts against quotas.

use klamm_common::Ctx;
use klamm_wire::fetch_response::FetchSize;
use klamm_wire::legacy_errors::error_for_version;
use klamm_wire::messages::BrokerId;
use klamm_wire::messages::fetch_response::{LeaderIdAndEpoch, NodeEndpoint};
use klamm_wire::{ApiKey, ErrorCode, FetchPartition, FetchResponse, FetchTopic, StrBytes, Uuid};

use super::partition::fetch::TopicRef;
use super::purgatory::fetch::{FetchItem, FetchRequester};
use super::replicas::Replicas;
use crate::controller_link::metadata::Metadata;
use crate::quota::QuotaCharge;
use crate::quota::replication::ReplicationQuota;
use crate::services::BrokerServices;

/// Adds one partition's result to a response, in the last topic entry if it is for the same topic.
pub(super) fn add_partition(
    response: &mut FetchResponse,
    metadata: &Metadata,
    requester: &FetchRequester,
    item: &FetchItem,
    mut data: FetchPartition,
) {
    let api_version = requester.api_version;
    data.error_code = error_for_version(data.error_code, ApiKey::Fetch, api_version);
    if api_version >= 16
        && matches!(data.error_code, ErrorCode::NotLeaderOrFollower | ErrorCode::FencedLeaderEpoch)
    {
        // Followers already know their leaders' endpoints.
        add_leader_hint(response, metadata, item, &mut data, !requester.params.is_from_follower());
    }
    let (topic, topic_id) = match &item.target.topic {
        TopicRef::Id(id) => (StrBytes::default(), *id),
        TopicRef::Name(name) => (name.clone(), Uuid::nil()),
    };
    match response.topics.last_mut() {
        Some(last) if last.topic_id == topic_id && last.topic == topic => last.partitions.push(data),
        _ => response.topics.push(FetchTopic { topic, topic_id, partitions: vec![data] }),
    }
}

/// Adds the current leader and its endpoint to the response (KIP-951).
fn add_leader_hint(
    response: &mut FetchResponse,
    metadata: &Metadata,
    item: &FetchItem,
    data: &mut FetchPartition,
    with_endpoints: bool,
) {
    let topics = &metadata.image().topics;
    let registration = item.name().and_then(|name| topics.partition_by_name(name, item.target.partition));
    let hint = metadata.current_leader(registration);
    data.current_leader =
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
pub(super) fn response_size<'a>(
    metadata: &Metadata,
    api_version: i16,
    results: impl Iterator<Item = (&'a FetchItem, &'a FetchPartition)>,
) -> usize {
    let mut size = FetchSize::new(api_version);
    let mut hints = FetchResponse::default();
    let mut last = None;
    for (item, data) in results {
        let topic = &item.target.topic;
        if last != Some(topic) {
            last = Some(topic);
            match topic {
                TopicRef::Id(_) => size.topic(&StrBytes::default()),
                TopicRef::Name(name) => size.topic(name),
            }
        }
        if api_version >= 16
            && matches!(data.error_code, ErrorCode::NotLeaderOrFollower | ErrorCode::FencedLeaderEpoch)
        {
            let mut data = data.clone();
            add_leader_hint(&mut hints, metadata, item, &mut data, true);
            size.partition(&data);
        } else {
            size.partition(data);
        }
    }
    size.finish(&hints.node_endpoints)
}

/// Records a consumer's fetch against its quota. If it is over the quota, returns an empty response
/// with the throttle time (`FetchContext.getThrottledResponse`).
pub(super) fn throttled_response(
    services: &mut BrokerServices,
    ctx: &mut Ctx<'_>,
    requester: &FetchRequester,
    bytes: usize,
    session_id: i32,
) -> Option<FetchResponse> {
    let (user, client_id) = (requester.user.clone(), requester.client_id.clone().unwrap_or_default());
    let charge = QuotaCharge { user, client_id, bytes };
    let image = &services.controller_link.metadata.image().client_quotas;
    let throttle_time_ms = services.quotas.clients.record_fetch(image, ctx, requester.reply_to, &charge);
    (throttle_time_ms > 0).then(|| FetchResponse { throttle_time_ms, session_id, ..FetchResponse::default() })
}

/// Records the size of the throttled partitions in a response to a follower
/// (`KafkaApis.sizeOfThrottledPartitions`).
pub(super) fn record_throttled_bytes(
    replicas: &Replicas,
    quota: &mut ReplicationQuota,
    ctx: &Ctx<'_>,
    api_version: i16,
    response: &FetchResponse,
) {
    let is_throttled = |topic: &FetchTopic, data: &FetchPartition| {
        let slot = replicas.slot_by_id(topic.topic_id, data.partition);
        slot.and_then(|slot| replicas.get(slot)).is_some_and(|p| p.throttled.as_leader)
    };
    let mut size = FetchSize::new(api_version);
    for topic in &response.topics {
        let mut throttled = topic.partitions.iter().filter(|data| is_throttled(topic, data)).peekable();
        if throttled.peek().is_some() {
            size.topic(&topic.topic);
            throttled.for_each(|data| size.partition(data));
        }
    }
    quota.record(size.finish(&[]), ctx.wall.millis());
}
