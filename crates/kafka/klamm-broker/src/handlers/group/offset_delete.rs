//! OffsetDelete (key 47), version 0. Corresponds to `KafkaApis.handleOffsetDeleteRequest`.
//!
//! Differences from Kafka: none known.

use klamm_common::{Ctx, RequestContext};
use klamm_wire::messages::offset_delete_response::{
    OffsetDeleteResponsePartition, OffsetDeleteResponseTopic,
};
use klamm_wire::messages::{OffsetDeleteRequest, OffsetDeleteResponse};

use super::offset_topics::OffsetTopic;
use crate::components::BrokerComponents;

/// Responds once the tombstones are committed. Unknown partitions are rejected here.
pub(crate) fn handle(
    broker: &mut BrokerComponents,
    ctx: &mut Ctx<'_>,
    rc: &RequestContext,
    mut request: OffsetDeleteRequest,
) {
    let mut response = OffsetDeleteResponse::default();
    let authorizer = broker.services.authorizer(rc);
    request.topics.retain_mut(|topic| {
        let resolved = OffsetTopic::resolve(broker.services.metadata(), &authorizer, &topic.name, None);
        let mut partitions = Vec::new();
        topic.partitions.retain(|partition| {
            let index = partition.partition_index;
            let Err(rejection) = resolved.check_partition(index) else { return true };
            partitions.push(
                OffsetDeleteResponsePartition::default()
                    .with_partition_index(index)
                    .with_error_code(ctx.reject(rc.reply_to, &rejection).code()),
            );
            false
        });
        if !partitions.is_empty() {
            let rejected = OffsetDeleteResponseTopic::default()
                .with_name(topic.name.clone())
                .with_partitions(partitions);
            response.topics.push(rejected);
        }
        !topic.partitions.is_empty()
    });
    let (groups, host) = &mut broker.groups();
    groups.delete_offsets(host, ctx, rc, request, response);
}
