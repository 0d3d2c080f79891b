//! StreamsGroupHeartbeat (key 88), versions 0–1. Corresponds to
//! `KafkaApis.handleStreamsGroupHeartbeat` (KIP-1071).
//!
//! * v1 members' changelog offsets, missing client tags, topology descriptions

use klamm_common::config::group::GROUP_COORDINATOR_REBALANCE_PROTOCOLS;
use klamm_common::state::GroupType;
use klamm_common::{Ctx, RequestContext};
use klamm_coordinator::host::is_internal;
use klamm_metadata::features::STREAMS_VERSION;
use klamm_metadata::{Authorizer, topic_name};
use klamm_sorted::SortedSet;
use klamm_wire::messages::streams_group_heartbeat_request::Topology;
use klamm_wire::messages::{ResponseKind, StreamsGroupHeartbeatRequest, StreamsGroupHeartbeatResponse};
use klamm_wire::{ErrorCode, StrBytes};

use crate::auth_helper::can_describe_topic;
use crate::components::BrokerComponents;
use crate::services::BrokerServices;

/// Responds once the heartbeat's changes are committed.
pub(crate) fn handle(
    broker: &mut BrokerComponents,
    ctx: &mut Ctx<'_>,
    rc: &RequestContext,
    request: StreamsGroupHeartbeatRequest,
) {
    let rejection = if is_enabled(&broker.services) {
        let authorizer = broker.services.authorizer(rc);
        request.topology.as_ref().and_then(|topology| topology_error(&authorizer, topology))
    } else {
        Some((ErrorCode::UnsupportedVersion, None))
    };
    if let Some((error, text)) = rejection {
        let response = StreamsGroupHeartbeatResponse::default()
            .with_error_code(error.code())
            .with_error_message(text.map(StrBytes::from_string));
        return ctx.reply(rc.reply_to, ResponseKind::StreamsGroupHeartbeat(response));
    }
    let authorizer = broker.services.authorizer(rc);
    let (groups, host) = &mut broker.groups();
    host.authorizer = authorizer;
    groups.streams_heartbeat(host, ctx, rc, request);
}

/// Whether streams groups are enabled both in the broker configuration and by the cluster's
/// `streams.version`.
pub(crate) fn is_enabled(services: &BrokerServices) -> bool {
    let protocols = services.config.get(GROUP_COORDINATOR_REBALANCE_PROTOCOLS);
    protocols.iter().any(|name| GroupType::from_name(name) == Some(GroupType::Streams))
        && services.image().features.level(STREAMS_VERSION) >= 1
}

/// Returns the error for a topology whose topics are internal, invalid or unauthorized, or `None`
/// if it is acceptable.
fn topology_error(authorizer: &Authorizer, topology: &Topology) -> Option<(ErrorCode, Option<String>)> {
    let topics_of = |subtopology: &klamm_wire::messages::streams_group_heartbeat_request::Subtopology| {
        let internal =
            subtopology.repartition_source_topics.iter().chain(&subtopology.state_changelog_topics);
        let named = subtopology.source_topics.iter().chain(&subtopology.repartition_sink_topics);
        named.chain(internal.map(|topic| &topic.name)).map(|name| name.0.clone()).collect::<Vec<_>>()
    };
    let mut seen = SortedSet::new();
    let mut topics: Vec<StrBytes> = topology.subtopologies.iter().flat_map(topics_of).collect();
    topics.retain(|topic| seen.insert(topic.clone()));
    let names_matching = |predicate: &dyn Fn(&str) -> bool| {
        let names: Vec<&str> =
            topics.iter().map(|topic| topic.as_str()).filter(|topic| predicate(topic)).collect();
        (!names.is_empty()).then(|| names.join(","))
    };
    let prohibited = names_matching(&is_internal)
        .map(|names| {
            format!("Use of Kafka internal topics {names} in a Kafka Streams topology is prohibited.")
        })
        .or_else(|| {
            let names = names_matching(&|topic| topic_name::validate(topic).is_err())?;
            Some(format!("Topic names {names} are not valid topic names."))
        });
    match prohibited {
        Some(text) => Some((ErrorCode::StreamsInvalidTopology, Some(text))),
        None if topics.iter().all(|topic| can_describe_topic(authorizer, topic)) => None,
        None => Some((ErrorCode::TopicAuthorizationFailed, None)),
    }
}
