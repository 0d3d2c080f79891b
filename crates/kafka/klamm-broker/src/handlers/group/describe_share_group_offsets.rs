//! DescribeShareGroupOffsets (key 90), versions 0 to 1. Corresponds to
//! `KafkaApis.handleDescribeShareGroupOffsetsRequest` (KIP-932).
//!
//! * v1 consumer lag (KIP-1226)
//!
//! Differences from Kafka: none known.

use klamm_common::{Ctx, RequestContext};
use klamm_metadata::{AclOperation, Authorizer, ResourceType};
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

use crate::auth_helper::{can_describe_topic, take_unauthorized};
use crate::components::BrokerComponents;
use crate::handlers::authorization_filter::UnauthorizedResults;
use crate::handlers::pending_requests::PendingRequests;
use crate::handlers::share::check_enabled;

/// Responds once the share coordinators have returned the state of every group.
pub(crate) fn handle(
    broker: &mut BrokerComponents,
    pending_requests: &mut PendingRequests,
    ctx: &mut Ctx<'_>,
    rc: &RequestContext,
    mut request: DescribeShareGroupOffsetsRequest,
) {
    if let Err(rejection) = check_enabled(&broker.services) {
        let error = ctx.reject(rc.reply_to, &rejection);
        let failed_groups = request.groups.into_iter().map(|group| {
            DescribeShareGroupOffsetsResponseGroup::default()
                .with_group_id(group.group_id)
                .with_error_code(error.code())
        });
        let response = DescribeShareGroupOffsetsResponse::default().with_groups(failed_groups.collect());
        return ctx.reply(rc.reply_to, ResponseKind::DescribeShareGroupOffsets(response));
    }
    let authorizer = broker.services.authorizer(rc);
    if authorizer.is_enforced() {
        let unauthorized = split_unauthorized(ctx, rc, authorizer, &mut request.groups);
        pending_requests.authorization_filter.insert(rc.reply_to, unauthorized);
    }
    let (groups, host) = &mut broker.groups();
    groups.describe_share_offsets(host, ctx, rc, request.groups);
}

/// Removes the groups and topics that the principal may not describe from the request, and returns
/// their error results.
fn split_unauthorized(
    ctx: &mut Ctx<'_>,
    rc: &RequestContext,
    authorizer: Authorizer,
    groups: &mut Vec<DescribeShareGroupOffsetsRequestGroup>,
) -> UnauthorizedResults {
    let (mut topics, mut failed_groups, mut position) = (Vec::new(), Vec::new(), 0..);
    groups.retain_mut(|group| {
        let position = position.next().unwrap_or_default();
        if let Err(rejection) = authorizer.check(AclOperation::Describe, ResourceType::Group, &group.group_id)
        {
            let response = DescribeShareGroupOffsetsResponseGroup::default()
                .with_group_id(group.group_id.clone())
                .with_error_code(ctx.reject(rc.reply_to, &rejection).code());
            failed_groups.push((position, response));
            return false;
        }
        let denied_topics = group.topics.as_mut().map(|topics| {
            let denied_topics = take_unauthorized(&authorizer, topics, |authorizer, topic| {
                can_describe_topic(authorizer, &topic.topic_name)
            });
            if let Some(first) = denied_topics.first() {
                let name = &first.topic_name;
                ctx.reject(
                    rc.reply_to,
                    &authorizer.rejection(AclOperation::Describe, ResourceType::Topic, name),
                );
            }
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
