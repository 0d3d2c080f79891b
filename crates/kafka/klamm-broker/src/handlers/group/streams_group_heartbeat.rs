//! StreamsGroupHeartbeat (key 88), versions 0–1. Corresponds to
//! `KafkaApis.handleStreamsGroupHeartbeat` (KIP-1071).
//!
//! * v1 members' changelog offsets, missing client tags, topology descriptions

use klamm_common::state::GroupType;
use klamm_common::{Ctx, Rejection, RequestContext};
use klamm_coordinator::host::is_internal;
use klamm_metadata::features::STREAMS_VERSION;
use klamm_metadata::{AclOperation, Authorizer, ResourceType, topic_name};
use klamm_sorted::SortedSet;
use klamm_wire::messages::streams_group_heartbeat_request::Topology;
use klamm_wire::messages::{ResponseKind, StreamsGroupHeartbeatRequest, StreamsGroupHeartbeatResponse};
use klamm_wire::{ErrorCode, StrBytes};

use super::consumer_group_heartbeat::check_protocol;
use crate::components::BrokerComponents;
use crate::services::BrokerServices;

/// Responds once the heartbeat's changes are committed.
pub(crate) fn handle(
    broker: &mut BrokerComponents,
    ctx: &mut Ctx<'_>,
    rc: &RequestContext,
    request: StreamsGroupHeartbeatRequest,
) {
    let authorizer = broker.services.authorizer(rc);
    let valid = check_enabled(&broker.services).and_then(|()| match &request.topology {
        Some(topology) => check_topology(&authorizer, topology),
        None => Ok(()),
    });
    if let Err(rejection) = valid {
        let response = StreamsGroupHeartbeatResponse::default()
            .with_error_code(ctx.reject(rc.reply_to, &rejection).code())
            .with_error_message(rejection.message());
        return ctx.reply(rc.reply_to, ResponseKind::StreamsGroupHeartbeat(response));
    }
    let (groups, host) = &mut broker.groups();
    host.authorizer = authorizer;
    groups.streams_heartbeat(host, ctx, rc, request);
}

/// Checks that streams groups are enabled.
pub(super) fn check_enabled(services: &BrokerServices) -> Result<(), Rejection> {
    check_protocol(services, GroupType::Streams, STREAMS_VERSION)
}

pub(crate) fn is_enabled(services: &BrokerServices) -> bool {
    check_enabled(services).is_ok()
}

/// Rejects a topology whose topics are internal, invalid or unauthorized.
fn check_topology(authorizer: &Authorizer, topology: &Topology) -> Result<(), Rejection> {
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
    if let Some(message) = prohibited {
        return Err(Rejection::from_message(ErrorCode::StreamsInvalidTopology, message));
    }
    topics.iter().try_for_each(|topic| authorizer.check(AclOperation::Describe, ResourceType::Topic, topic))
}
