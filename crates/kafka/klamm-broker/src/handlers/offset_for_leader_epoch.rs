//! OffsetForLeaderEpoch (key 23), versions 0–4. Corresponds to
//! `KafkaApis.handleOffsetForLeaderEpochRequest`.
//!
//! * v1 the epoch found · v2 current leader epoch (KIP-320) · v3 replica id · v4 flexible
//!
//! Differences from Kafka: none known.

use klamm_common::{Ctx, Rejection, RequestContext, TopicPartition};
use klamm_metadata::{AclOperation, ResourceType};
use klamm_wire::ErrorCode;
use klamm_wire::messages::offset_for_leader_epoch_request::{OffsetForLeaderPartition, OffsetForLeaderTopic};
use klamm_wire::messages::offset_for_leader_epoch_response::{EpochEndOffset, OffsetForLeaderTopicResult};
use klamm_wire::messages::{OffsetForLeaderEpochRequest, OffsetForLeaderEpochResponse, ResponseKind};

use crate::auth_helper::{can_describe_topic, take_unauthorized};
use crate::components::BrokerComponents;

/// Responds with the end offsets of the requested leader epochs.
pub(crate) fn handle(
    broker: &mut BrokerComponents,
    ctx: &mut Ctx<'_>,
    rc: RequestContext,
    mut request: OffsetForLeaderEpochRequest,
) {
    let authorizer = broker.services.authorizer(&rc);
    // Followers have `ClusterAction` permission, which covers all topics.
    let unauthorized = match authorizer.allows_cluster(AclOperation::ClusterAction) {
        true => Vec::new(),
        false => take_unauthorized(&authorizer, &mut request.topics, |authorizer, topic| {
            can_describe_topic(authorizer, &topic.topic)
        }),
    };
    let mut response = OffsetForLeaderEpochResponse::default();
    for topic in request.topics {
        let partitions = topic.partitions.iter().map(|requested| {
            let name = TopicPartition { topic: topic.topic.0.clone(), partition: requested.partition };
            let entry = EpochEndOffset::default().with_partition(requested.partition);
            match lookup(broker, &name, requested) {
                Ok(Some((epoch, end))) => entry.with_leader_epoch(epoch).with_end_offset(end),
                Ok(None) => entry.with_leader_epoch(-1).with_end_offset(-1),
                Err(rejection) => {
                    let error = ctx.reject(rc.reply_to, &rejection);
                    entry.with_error_code(error.code()).with_leader_epoch(-1).with_end_offset(-1)
                }
            }
        });
        let result = OffsetForLeaderTopicResult::default().with_partitions(partitions.collect());
        response.topics.push(result.with_topic(topic.topic));
    }
    for topic in unauthorized {
        ctx.reject(
            rc.reply_to,
            &authorizer.rejection(AclOperation::Describe, ResourceType::Topic, &topic.topic),
        );
        response.topics.push(unauthorized_topic(topic));
    }
    ctx.reply(rc.reply_to, ResponseKind::OffsetForLeaderEpoch(response));
}

/// Builds the result for a topic that the principal may not describe.
fn unauthorized_topic(topic: OffsetForLeaderTopic) -> OffsetForLeaderTopicResult {
    let partitions = topic.partitions.iter().map(|requested| {
        EpochEndOffset::default()
            .with_partition(requested.partition)
            .with_error_code(ErrorCode::TopicAuthorizationFailed.code())
            .with_leader_epoch(-1)
            .with_end_offset(-1)
    });
    OffsetForLeaderTopicResult::default().with_partitions(partitions.collect()).with_topic(topic.topic)
}

fn lookup(
    broker: &BrokerComponents,
    name: &TopicPartition,
    requested: &OffsetForLeaderPartition,
) -> Result<Option<(i32, i64)>, Rejection> {
    let partition = broker.replica_manager.replica(&broker.services, name)?;
    partition.check_current_epoch(requested.current_leader_epoch)?;
    partition.check_leader()?;
    Ok(partition.log.end_offset_for_epoch(requested.leader_epoch).map(|end| (end.epoch, end.end_offset)))
}
