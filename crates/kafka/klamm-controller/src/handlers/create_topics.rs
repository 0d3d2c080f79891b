//! CreateTopics (key 19).

use klamm_common::trace::cause::MetadataCause;
use klamm_common::{Ctx, Incoming};
use klamm_metadata::Authorizer;
use klamm_wire::messages::create_topics_response::CreatableTopicResult;
use klamm_wire::messages::{CreateTopicsRequest, CreateTopicsResponse, ResponseKind};

use super::state_reasons;
use crate::controller::{Controller, check_size};
use crate::replication_control::{self, create_topic_error};

/// The first version that supports `THROTTLING_QUOTA_EXCEEDED` (KIP-599).
const STRICT_QUOTA_SINCE: i16 = 6;

pub(super) fn handle(
    controller: &mut Controller,
    ctx: &mut Ctx<'_>,
    authorizer: &Authorizer,
    incoming: &Incoming,
    request: &CreateTopicsRequest,
) {
    let (mut records, mut rejections) = (Vec::new(), Vec::new());
    let strict = incoming.api_version >= STRICT_QUOTA_SINCE;
    let quotas = &controller.state.image.client_quotas;
    let mut quota = controller.mutation_quotas.for_request(quotas, incoming, strict, ctx.wall.millis());
    let created = replication_control::create_topics(
        &controller.state,
        ctx.rng,
        authorizer,
        request,
        &mut quota,
        &mut records,
        &mut rejections,
    )
    .and_then(|response| check_size(&records).map(|()| response));
    if let Err(error) = &created {
        rejections = vec![error.clone()];
    }
    state_reasons(ctx, incoming, &rejections);
    let mut response = created.unwrap_or_else(|error| {
        records.clear();
        let failed: Vec<CreatableTopicResult> =
            request.topics.iter().map(|topic| create_topic_error(&topic.name.0, &error)).collect();
        CreateTopicsResponse::default().with_topics(failed)
    });
    response.throttle_time_ms = quota.throttle_ms();
    if request.validate_only {
        records.clear();
    }
    controller.commit(
        ctx,
        incoming.reply_to,
        &records,
        MetadataCause::TopicCreated,
        ResponseKind::CreateTopics(response),
    );
}
