//! CreatePartitions (key 37): adds partitions to existing topics.

use klamm_common::trace::cause::MetadataCause;
use klamm_common::{Ctx, Incoming};
use klamm_metadata::Authorizer;
use klamm_wire::messages::create_partitions_request::CreatePartitionsTopic;
use klamm_wire::messages::create_partitions_response::CreatePartitionsTopicResult;
use klamm_wire::messages::{CreatePartitionsRequest, CreatePartitionsResponse, ResponseKind};

use super::state_reasons;
use crate::controller::{Controller, check_size};
use crate::replication_control;

/// The first version that supports `THROTTLING_QUOTA_EXCEEDED` (KIP-599).
const STRICT_QUOTA_SINCE: i16 = 3;

pub(super) fn handle(
    controller: &mut Controller,
    ctx: &mut Ctx<'_>,
    authorizer: &Authorizer,
    incoming: &Incoming,
    request: &CreatePartitionsRequest,
) {
    let (mut records, mut rejections) = (Vec::new(), Vec::new());
    let strict = incoming.api_version >= STRICT_QUOTA_SINCE;
    let quotas = &controller.state.image.client_quotas;
    let mut quota = controller.mutation_quotas.for_request(quotas, incoming, strict, ctx.wall.millis());
    let planned = replication_control::create_partitions(
        &controller.state,
        ctx.rng,
        authorizer,
        request,
        &mut quota,
        &mut records,
        &mut rejections,
    );
    let planned = planned.and_then(|response| check_size(&records).map(|()| response));
    if let Err(error) = &planned {
        rejections = vec![error.clone()];
    }
    state_reasons(ctx, incoming, &rejections);
    let mut response = planned.unwrap_or_else(|error| {
        records.clear();
        let reject = |topic: &CreatePartitionsTopic| {
            CreatePartitionsTopicResult::default()
                .with_name(topic.name.clone())
                .with_error_code(error.code.code())
                .with_error_message(error.message())
        };
        let results = request.topics.iter().map(reject).collect();
        CreatePartitionsResponse::default().with_results(results)
    });
    response.throttle_time_ms = quota.throttle_ms();
    if request.validate_only {
        records.clear();
    }
    let response = ResponseKind::CreatePartitions(response);
    controller.commit(ctx, incoming.reply_to, &records, MetadataCause::PartitionsAdded, response);
}
