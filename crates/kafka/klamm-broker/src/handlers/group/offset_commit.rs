//! OffsetCommit (key 8), versions 1–10. Corresponds to `KafkaApis.handleOffsetCommitRequest`.
//!
//! * v1 commit timestamp · v2–4 retention time · v3 throttle time · v6 leader epoch (KIP-320) ·
//!   v7 group instance id (KIP-345) · v8 flexible
//! * v9 `GROUP_ID_NOT_FOUND` and the new protocol's errors · v10 topic ids instead of names
//!   (KIP-848)

use klamm_common::{Ctx, RequestContext};
use klamm_wire::messages::offset_commit_response::{
    OffsetCommitResponsePartition, OffsetCommitResponseTopic,
};
use klamm_wire::messages::{OffsetCommitRequest, TopicName};
use klamm_wire::{ErrorCode, Uuid};

use super::offset_topics::OffsetTopic;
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
        let id = by_id.then_some(topic.topic_id);
        let resolved = OffsetTopic::resolve(broker.services.metadata(), &authorizer, &topic.name, id);
        let mut topic_response = OffsetCommitResponseTopic::default();
        topic.partitions.retain(|partition| {
            let index = partition.partition_index;
            let Err(rejection) = resolved.check_partition(index) else { return true };
            topic_response.partitions.push(partition_error(index, ctx.reject(rc.reply_to, &rejection)));
            false
        });
        let is_rejected = resolved.is_rejected();
        if !by_id && resolved.known.is_none() {
            topic.topic_id = Uuid::nil();
        }
        if let Some((name, id)) = resolved.known.filter(|_| !is_rejected) {
            topic.name = TopicName::from(name);
            topic.topic_id = id;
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
