//! DescribeShareGroupOffsets (key 90), versions 0 to 1. Corresponds to
//! `KafkaApis.handleDescribeShareGroupOffsetsRequest` (KIP-932).
//!
//! * v1 consumer lag (KIP-1226)
//!
//! Differences from Kafka: none known.

use klamm_metadata::Authorizer;
use klamm_node::{Ctx, RequestContext};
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

use crate::handlers::rest::Rest;
use crate::handlers::share::enabled;
use crate::handlers::waiting::WaitingRequests;
use crate::parts::Parts;
use crate::rights::{sees_group, sees_topic, take_refused};

/// Responds once the share coordinators have returned the state of every group.
pub(crate) fn handle(
    broker: &mut Parts,
    waiting: &mut WaitingRequests,
    ctx: &mut Ctx<'_>,
    rc: &RequestContext,
    mut request: DescribeShareGroupOffsetsRequest,
) {
    if enabled(&broker.base) {
        let rights = broker.base.authorizer(rc);
        if rights.is_on() {
            waiting.rests.keep(rc.reply_to, take_rest(rights, &mut request.groups));
        }
        let (groups, host) = &mut broker.groups();
        return groups.describe_share_offsets(host, ctx, rc, request.groups);
    }
    let refused = request.groups.into_iter().map(|group| {
        DescribeShareGroupOffsetsResponseGroup::default()
            .with_group_id(group.group_id)
            .with_error_code(ErrorCode::UnsupportedVersion.code())
    });
    let response = DescribeShareGroupOffsetsResponse::default().with_groups(refused.collect());
    ctx.reply(rc.reply_to, ResponseKind::DescribeShareGroupOffsets(response));
}

/// Removes the groups and topics that the principal may not describe from the request, and returns
/// their error results.
fn take_rest(rights: Authorizer, groups: &mut Vec<DescribeShareGroupOffsetsRequestGroup>) -> Rest {
    let (mut topics, mut refused, mut place) = (Vec::new(), Vec::new(), 0..);
    groups.retain_mut(|group| {
        let place = place.next().unwrap_or_default();
        if !sees_group(&rights, &group.group_id) {
            let answer = DescribeShareGroupOffsetsResponseGroup::default()
                .with_group_id(group.group_id.clone())
                .with_error_code(ErrorCode::GroupAuthorizationFailed.code());
            refused.push((place, answer));
            return false;
        }
        let hidden = group.topics.as_mut().map(|topics| {
            let hidden = take_refused(&rights, topics, |rights, topic| sees_topic(rights, &topic.topic_name));
            hidden.into_iter().map(refusal).collect()
        });
        topics.push(hidden);
        true
    });
    Rest::DescribeShareGroupOffsets { rights, topics, refused }
}

fn refusal(topic: DescribeShareGroupOffsetsRequestTopic) -> DescribeShareGroupOffsetsResponseTopic {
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
