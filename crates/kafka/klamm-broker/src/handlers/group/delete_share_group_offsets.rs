//! DeleteShareGroupOffsets (key 92), version 0. Corresponds to
//! `KafkaApis.handleDeleteShareGroupOffsetsRequest` (KIP-932).
//!
//! Differences from Kafka: for a group that has never consumed anything, the topics are reported as
//! unknown. Kafka omits them from the response.

use klamm_common::{Ctx, RequestContext};
use klamm_metadata::{AclOperation, Authorizer, ResourceType};
use klamm_wire::StrBytes;
use klamm_wire::messages::delete_share_group_offsets_request::DeleteShareGroupOffsetsRequestTopic;
use klamm_wire::messages::delete_share_group_offsets_response::DeleteShareGroupOffsetsResponseTopic;
use klamm_wire::messages::{DeleteShareGroupOffsetsRequest, DeleteShareGroupOffsetsResponse, ResponseKind};

use crate::auth_helper::{allows_topic, take_unauthorized};
use crate::components::BrokerComponents;
use crate::handlers::authorization_filter::UnauthorizedResults;
use crate::handlers::pending_requests::PendingRequests;
use crate::handlers::share::check_enabled;

/// Responds once the share coordinators have deleted the topics' state and the change is committed.
pub(crate) fn handle(
    broker: &mut BrokerComponents,
    pending_requests: &mut PendingRequests,
    ctx: &mut Ctx<'_>,
    rc: &RequestContext,
    mut request: DeleteShareGroupOffsetsRequest,
) {
    if let Err(rejection) = check_enabled(&broker.services) {
        let error = ctx.reject(rc.reply_to, &rejection);
        let response = DeleteShareGroupOffsetsResponse::default().with_error_code(error.code());
        return ctx.reply(rc.reply_to, ResponseKind::DeleteShareGroupOffsets(response));
    }
    let authorizer = broker.services.authorizer(rc);
    let may_read = |authorizer: &Authorizer, topic: &DeleteShareGroupOffsetsRequestTopic| {
        allows_topic(authorizer, AclOperation::Read, &topic.topic_name)
    };
    let unauthorized = take_unauthorized(&authorizer, &mut request.topics, may_read);
    if let Some(first) = unauthorized.first() {
        let rejection = authorizer.rejection(AclOperation::Read, ResourceType::Topic, &first.topic_name);
        let error = ctx.reject(rc.reply_to, &rejection);
        let unauthorized = unauthorized.into_iter().map(|topic| {
            DeleteShareGroupOffsetsResponseTopic::default()
                .with_topic_name(topic.topic_name)
                .with_error_code(error.code())
                .with_error_message(error.message().map(StrBytes::from_static_str))
        });
        pending_requests
            .authorization_filter
            .insert(rc.reply_to, UnauthorizedResults::DeleteShareGroupOffsets(unauthorized.collect()));
    }
    let (groups, host) = &mut broker.groups();
    groups.delete_share_offsets(host, ctx, rc, request);
}
