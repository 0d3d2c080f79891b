//! DeleteShareGroupOffsets (key 92), version 0. Corresponds to
//! `KafkaApis.handleDeleteShareGroupOffsetsRequest` (KIP-932).
//!
//! Differences from Kafka: for a group that has never consumed anything, the topics are reported as
//! unknown. Kafka omits them from the response.

use klamm_common::{Ctx, RequestContext};
use klamm_metadata::{AclOperation, Authorizer};
use klamm_wire::messages::delete_share_group_offsets_request::DeleteShareGroupOffsetsRequestTopic;
use klamm_wire::messages::delete_share_group_offsets_response::DeleteShareGroupOffsetsResponseTopic;
use klamm_wire::messages::{DeleteShareGroupOffsetsRequest, DeleteShareGroupOffsetsResponse, ResponseKind};
use klamm_wire::{ErrorCode, StrBytes};

use crate::auth_helper::{allows_topic, take_unauthorized};
use crate::components::BrokerComponents;
use crate::handlers::authorization_filter::UnauthorizedResults;
use crate::handlers::pending_requests::PendingRequests;
use crate::handlers::share::enabled;

/// Responds once the share coordinators have deleted the topics' state and the change is committed.
pub(crate) fn handle(
    broker: &mut BrokerComponents,
    pending_requests: &mut PendingRequests,
    ctx: &mut Ctx<'_>,
    rc: &RequestContext,
    mut request: DeleteShareGroupOffsetsRequest,
) {
    if enabled(&broker.services) {
        let authorizer = broker.services.authorizer(rc);
        let may_read = |authorizer: &Authorizer, topic: &DeleteShareGroupOffsetsRequestTopic| {
            allows_topic(authorizer, AclOperation::Read, &topic.topic_name)
        };
        let unauthorized = take_unauthorized(&authorizer, &mut request.topics, may_read);
        if !unauthorized.is_empty() {
            let error = ErrorCode::TopicAuthorizationFailed;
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
        return groups.delete_share_offsets(host, ctx, rc, request);
    }
    let response =
        DeleteShareGroupOffsetsResponse::default().with_error_code(ErrorCode::UnsupportedVersion.code());
    ctx.reply(rc.reply_to, ResponseKind::DeleteShareGroupOffsets(response));
}
