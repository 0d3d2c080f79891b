//! OffsetCommit (key 8), versions 1–10. Corresponds to `KafkaApis.handleOffsetCommitRequest`.
//!
//! * v1 commit timestamp · v2–4 retention time · v3 throttle time · v6 leader epoch (KIP-320) ·
//!   v7 group instance id (KIP-345) · v8 flexible
//! * v9 `GROUP_ID_NOT_FOUND` and the new protocol's errors · v10 topic ids instead of names
//!   (KIP-848)

use klamm_common::{Ctx, RequestContext};
use klamm_metadata::AclOperation;
use klamm_wire::messages::offset_commit_response::{
    OffsetCommitResponsePartition, OffsetCommitResponseTopic,
};
use klamm_wire::messages::{OffsetCommitRequest, TopicName};
use klamm_wire::{ErrorCode, Uuid};

use crate::auth_helper::allows_topic;
use crate::components::BrokerComponents;

/// Responds once the offsets are committed. Unknown partitions are rejected here.
pub(crate) fn handle(
    broker: &mut BrokerComponents,
    ctx: &mut Ctx<'_>,
    rc: &RequestContext,
    mut request: OffsetCommitRequest,
) {
    let mut rejected: Vec<OffsetCommitResponseTopic> = Vec::new();
    let by_id = rc.api_version >= 10;
    let authorizer = broker.services.authorizer(rc);
    request.topics.retain_mut(|topic| {
        let id = if by_id { Some(topic.topic_id) } else { broker.services.metadata().topic_id(&topic.name) };
        let known = id.and_then(|id| broker.services.metadata().topic_name(id).map(|name| (name, id)));
        let mut topic_response = OffsetCommitResponseTopic::default();
        let name = known.as_ref().map_or(&topic.name.0, |(name, _)| name);
        let is_unauthorized =
            (known.is_some() || !by_id) && !allows_topic(&authorizer, AclOperation::Read, name);
        let is_rejected = is_unauthorized || known.is_none();
        if is_unauthorized {
            let error = ErrorCode::TopicAuthorizationFailed;
            let partitions = topic.partitions.drain(..);
            topic_response.partitions.extend(partitions.map(|p| partition_error(p.partition_index, error)));
        } else if let Some((name, id)) = known {
            // Use the metadata's copy of the name. The name is stored, and the request's copy would
            // keep the whole request buffer alive.
            topic.name = TopicName::from(name);
            topic.topic_id = id;
            let count = broker.services.metadata().partition_count(&topic.name).unwrap_or(0);
            topic.partitions.retain(|partition| {
                let exists = (0..count).contains(&partition.partition_index);
                if !exists {
                    topic_response
                        .partitions
                        .push(partition_error(partition.partition_index, ErrorCode::UnknownTopicOrPartition));
                }
                exists
            });
        } else {
            let error = if by_id { ErrorCode::UnknownTopicId } else { ErrorCode::UnknownTopicOrPartition };
            let partitions = topic.partitions.drain(..);
            topic_response.partitions.extend(partitions.map(|p| partition_error(p.partition_index, error)));
            if !by_id {
                topic.topic_id = Uuid::nil();
            }
        }
        if is_rejected || !topic_response.partitions.is_empty() {
            rejected.push(topic_response.with_name(topic.name.clone()).with_topic_id(topic.topic_id));
        }
        !topic.partitions.is_empty()
    });
    let (groups, host) = &mut broker.groups();
    groups.commit(host, ctx, rc, request, rejected);
}

fn partition_error(partition: i32, error: ErrorCode) -> OffsetCommitResponsePartition {
    OffsetCommitResponsePartition::default().with_partition_index(partition).with_error_code(error.code())
}
