//! DescribeShareGroupOffsets (key 90), versions 0 to 1. Corresponds to
//! `KafkaApis.handleDescribeShareGroupOffsetsRequest` (KIP-932).
//!
//! * v1 consumer lag (KIP-1226)
//!
//! Differences from Kafka: none known.

use klamm_common::{Ctx, RequestContext};
use klamm_metadata::Authorizer;
use klamm_wire::messages::describe_share_group_offsets_request::{
    DescribeShareGroupOffsetsRequestGroup, DescribeShareGroupOffsetsRequestTopic,
};
use klamm_wire::messages::describe_share_group_offsets_response::{
    DescribeShareGroupOffsetsResponseGroup, DescribeShareGroupOffsetsResponsePartition,
    DescribeShareGroupOffsetsResponseTopic,
};
use klamm_wire::messages::{
    DescribeShareGroupOffsetsRequest, DescribeShareGroupOffsetsResponse, ResponseKind,
};
use klamm_wire::{ErrorCode, StrBytes};

use crate::auth_helper::{can_describe_group, can_describe_topic, take_unauthorized};
use crate::components::BrokerComponents;
use crate::handlers::authorization_filter::UnauthorizedResults;
use crate::handlers::pending_requests::PendingRequests;
use crate::handlers::share::enabled;

/// Responds once the share coordinators have returned the state of every group.
pub(crate) fn handle(
    broker: &mut BrokerComponents,
    pending_requests: &mut PendingRequests,
    ctx: &mut Ctx<'_>,
    rc: &RequestContext,
    mut request: DescribeShareGroupOffsetsRequest,
) {
    if enabled(&broker.services) {
        let authorizer = broker.services.authorizer(rc);
        if authorizer.is_enforced() {
            pending_requests
                .authorization_filter
                .insert(rc.reply_to, split_unauthorized(authorizer, &mut request.groups));
        }
        let (groups, host) = &mut broker.groups();
        return groups.describe_share_offsets(host, ctx, rc, request.groups);
    }
    let failed_groups = request.groups.into_iter().map(|group| {
        DescribeShareGroupOffsetsResponseGroup::default()
            .with_group_id(group.group_id)
            .with_error_code(ErrorCode::UnsupportedVersion.code())
    });
    let response = DescribeShareGroupOffsetsResponse::default().with_groups(failed_groups.collect());
    ctx.reply(rc.reply_to, ResponseKind::DescribeShareGroupOffsets(response));
}

/// Removes the groups and topics that the principal may not describe from the request, and returns
/// their error results.
fn split_unauthorized(
    authorizer: Authorizer,
    groups: &mut Vec<DescribeShareGroupOffsetsRequestGroup>,
) -> UnauthorizedResults {
    let (mut topics, mut failed_groups, mut position) = (Vec::new(), Vec::new(), 0..);
    groups.retain_mut(|group| {
        let position = position.next().unwrap_or_default();
        if !can_describe_group(&authorizer, &group.group_id) {
            let response = DescribeShareGroupOffsetsResponseGroup::default()
                .with_group_id(group.group_id.clone())
                .with_error_code(ErrorCode::GroupAuthorizationFailed.code());
            failed_groups.push((position, response));
            return false;
        }
        let denied_topics = group.topics.as_mut().map(|topics| {
            let denied_topics = take_unauthorized(&authorizer, topics, |authorizer, topic| {
                can_describe_topic(authorizer, &topic.topic_name)
            });
            denied_topics.into_iter().map(unauthorized_topic).collect()
        });
        topics.push(denied_topics);
        true
    });
    UnauthorizedResults::DescribeShareGroupOffsets { authorizer, topics, unauthorized: failed_groups }
}

fn unauthorized_topic(
    topic: DescribeShareGroupOffsetsRequestTopic,
) -> DescribeShareGroupOffsetsResponseTopic {
    let error = ErrorCode::TopicAuthorizationFailed;
    let partitions = topic.partitions.iter().map(|partition| {
        DescribeShareGroupOffsetsResponsePartition::default()
            .with_partition_index(*partition)
            .with_start_offset(-1)
            .with_error_code(error.code())
            .with_error_message(error.message().map(StrBytes::from_static_str))
    });
    DescribeShareGroupOffsetsResponseTopic::default()
        .with_partitions(partitions.collect())
        .with_topic_name(topic.topic_name)
}
