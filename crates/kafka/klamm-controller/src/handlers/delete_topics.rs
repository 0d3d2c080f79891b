//! DeleteTopics (key 20): by name, and from version 6 by id (KIP-516).

use klamm_common::trace::cause::MetadataCause;
use klamm_common::{Ctx, Incoming};
use klamm_metadata::Authorizer;
use klamm_wire::Uuid;
use klamm_wire::messages::delete_topics_response::DeletableTopicResult;
use klamm_wire::messages::{DeleteTopicsRequest, DeleteTopicsResponse, ResponseKind};

use super::state_reasons;
use crate::controller::{Controller, check_size};
use crate::replication_control;

/// The first version that supports `THROTTLING_QUOTA_EXCEEDED` (KIP-599).
const STRICT_QUOTA_SINCE: i16 = 5;

pub(super) fn handle(
    controller: &mut Controller,
    ctx: &mut Ctx<'_>,
    authorizer: &Authorizer,
    incoming: &Incoming,
    request: &DeleteTopicsRequest,
) {
    let (mut records, mut rejections) = (Vec::new(), Vec::new());
    let strict = incoming.api_version >= STRICT_QUOTA_SINCE;
    let quotas = &controller.state.image.client_quotas;
    let mut quota = controller.mutation_quotas.for_request(quotas, incoming, strict, ctx.wall.millis());
    let deleted = replication_control::delete_topics(
        &controller.state,
        authorizer,
        incoming.api_version,
        request,
        &mut quota,
        &mut records,
        &mut rejections,
    )
    .and_then(|response| check_size(&records).map(|()| response));
    if let Err(error) = &deleted {
        rejections = vec![error.clone()];
    }
    state_reasons(ctx, incoming, &rejections);
    let mut response = deleted.unwrap_or_else(|error| {
        records.clear();
        let error_result = |name, id| {
            DeletableTopicResult::default()
                .with_name(name)
                .with_topic_id(id)
                .with_error_code(error.code.code())
        };
        let by_name = request.topic_names.iter().map(|name| error_result(Some(name.clone()), Uuid::nil()));
        let by_either = request.topics.iter().map(|topic| error_result(topic.name.clone(), topic.topic_id));
        DeleteTopicsResponse::default().with_responses(by_name.chain(by_either).collect())
    });
    response.throttle_time_ms = quota.throttle_ms();
    controller.commit(
        ctx,
        incoming.reply_to,
        &records,
        MetadataCause::Other,
        ResponseKind::DeleteTopics(response),
    );
}
