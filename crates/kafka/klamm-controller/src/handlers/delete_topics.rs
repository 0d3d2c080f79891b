//! DeleteTopics (key 20): by name, and from version 6 by id (KIP-516).

use klamm_common::trace::cause::MetadataCause;
use klamm_common::{Ctx, Incoming};
use klamm_metadata::Authorizer;
use klamm_wire::messages::DeleteTopicsRequest;
use klamm_wire::throttle::set_throttle_time;

use super::planned_response;
use crate::controller::Controller;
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
    );
    let mut response = planned_response(ctx, incoming, deleted, &mut records, &rejections);
    set_throttle_time(&mut response, quota.throttle_ms());
    controller.commit(ctx, incoming.reply_to, &records, MetadataCause::Other, response);
}
