//! OffsetDelete (key 47), version 0. Corresponds to `KafkaApis.handleOffsetDeleteRequest`.
//!
//! Differences from Kafka: none known.

use klamm_common::{Ctx, RequestContext};
use klamm_metadata::AclOperation;
use klamm_wire::ErrorCode;
use klamm_wire::messages::offset_delete_response::{
    OffsetDeleteResponsePartition, OffsetDeleteResponseTopic,
};
use klamm_wire::messages::{OffsetDeleteRequest, OffsetDeleteResponse};

use crate::auth_helper::allows_topic;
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
        let (count, error) = match allows_topic(&authorizer, AclOperation::Read, &topic.name) {
            true => {
                let count = broker.services.metadata().partition_count(&topic.name).unwrap_or(0);
                (count, ErrorCode::UnknownTopicOrPartition)
            }
            false => (0, ErrorCode::TopicAuthorizationFailed),
        };
        let mut partitions = Vec::new();
        topic.partitions.retain(|partition| {
            let index = partition.partition_index;
            let exists = (0..count).contains(&index);
            if !exists {
                partitions.push(
                    OffsetDeleteResponsePartition::default()
                        .with_partition_index(index)
                        .with_error_code(error.code()),
                );
            }
            exists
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
