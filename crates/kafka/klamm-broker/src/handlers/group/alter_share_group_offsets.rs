//! AlterShareGroupOffsets (key 91), version 0. Corresponds to
//! `KafkaApis.handleAlterShareGroupOffsetsRequest` (KIP-932).
//!
//! Differences from Kafka: a negative partition index is reported as unknown. Kafka sends it to the
//! share coordinator and returns the resulting error.

use klamm_common::{Ctx, RequestContext};
use klamm_metadata::{AclOperation, Authorizer, ResourceType};
use klamm_wire::messages::alter_share_group_offsets_request::AlterShareGroupOffsetsRequestTopic;
use klamm_wire::messages::alter_share_group_offsets_response::{
    AlterShareGroupOffsetsResponsePartition, AlterShareGroupOffsetsResponseTopic,
};
use klamm_wire::messages::{AlterShareGroupOffsetsRequest, AlterShareGroupOffsetsResponse, ResponseKind};
use klamm_wire::{ErrorCode, StrBytes};

use crate::auth_helper::{allows_topic, take_unauthorized};
use crate::components::BrokerComponents;
use crate::handlers::authorization_filter::UnauthorizedResults;
use crate::handlers::pending_requests::PendingRequests;
use crate::handlers::share::check_enabled;
use crate::services::BrokerServices;

/// Responds once the share coordinators have reinitialized the partitions.
pub(crate) fn handle(
    broker: &mut BrokerComponents,
    pending_requests: &mut PendingRequests,
    ctx: &mut Ctx<'_>,
    rc: &RequestContext,
    mut request: AlterShareGroupOffsetsRequest,
) {
    if let Err(rejection) = check_enabled(&broker.services) {
        let error = ctx.reject(rc.reply_to, &rejection);
        let response = AlterShareGroupOffsetsResponse::default().with_error_code(error.code());
        return ctx.reply(rc.reply_to, ResponseKind::AlterShareGroupOffsets(response));
    }
    let authorizer = broker.services.authorizer(rc);
    let may_read = |authorizer: &Authorizer, topic: &AlterShareGroupOffsetsRequestTopic| {
        allows_topic(authorizer, AclOperation::Read, &topic.topic_name)
    };
    let unauthorized = take_unauthorized(&authorizer, &mut request.topics, may_read);
    if let Some(first) = unauthorized.first() {
        ctx.reject(
            rc.reply_to,
            &authorizer.rejection(AclOperation::Read, ResourceType::Topic, &first.topic_name),
        );
        let unauthorized = unauthorized.into_iter().map(|topic| unauthorized_topic(&broker.services, topic));
        pending_requests
            .authorization_filter
            .insert(rc.reply_to, UnauthorizedResults::AlterShareGroupOffsets(unauthorized.collect()));
    }
    let (groups, host) = &mut broker.groups();
    groups.alter_share_offsets(host, ctx, rc, request);
}

/// Builds the result for a topic that the principal may not read. It still includes the topic ID.
fn unauthorized_topic(
    services: &BrokerServices,
    topic: AlterShareGroupOffsetsRequestTopic,
) -> AlterShareGroupOffsetsResponseTopic {
    let error = ErrorCode::TopicAuthorizationFailed;
    let partitions = topic.partitions.iter().map(|partition| {
        AlterShareGroupOffsetsResponsePartition::default()
            .with_partition_index(partition.partition_index)
            .with_error_code(error.code())
            .with_error_message(error.message().map(StrBytes::from_static_str))
    });
    AlterShareGroupOffsetsResponseTopic::default()
        .with_partitions(partitions.collect())
        .with_topic_id(services.metadata().topic_id(&topic.topic_name).unwrap_or_default())
        .with_topic_name(topic.topic_name)
}
