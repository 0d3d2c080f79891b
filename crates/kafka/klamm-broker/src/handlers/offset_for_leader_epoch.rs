//! OffsetForLeaderEpoch (key 23), versions 0–4. Corresponds to
//! `KafkaApis.handleOffsetForLeaderEpochRequest`.
//!
//! * v1 the epoch found · v2 current leader epoch (KIP-320) · v3 replica id · v4 flexible
//!
//! Differences from Kafka: none known.

use klamm_common::{Ctx, RequestContext, TopicPartition};
use klamm_metadata::AclOperation;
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
    let topics = request.topics.into_iter().map(|topic| {
        let partitions = topic.partitions.iter().map(|requested| {
            let name = TopicPartition { topic: topic.topic.0.clone(), partition: requested.partition };
            let entry = EpochEndOffset::default().with_partition(requested.partition);
            match lookup(broker, &name, requested) {
                Ok(Some((epoch, end))) => entry.with_leader_epoch(epoch).with_end_offset(end),
                Ok(None) => entry.with_leader_epoch(-1).with_end_offset(-1),
                Err(error) => entry.with_error_code(error.code()).with_leader_epoch(-1).with_end_offset(-1),
            }
        });
        OffsetForLeaderTopicResult::default()
            .with_partitions(partitions.collect())
            .with_topic(topic.topic.clone())
    });
    let topics = topics.chain(unauthorized.into_iter().map(unauthorized_topic));
    let response = OffsetForLeaderEpochResponse::default().with_topics(topics.collect());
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
) -> Result<Option<(i32, i64)>, ErrorCode> {
    let partition =
        broker.replica_manager.replica(&broker.services, name).map_err(|rejection| rejection.code)?;
    partition.check_epoch(Some(requested.current_leader_epoch).filter(|epoch| *epoch != -1))?;
    if !partition.is_leader() {
        return Err(ErrorCode::NotLeaderOrFollower);
    }
    Ok(partition.log.end_offset_for_epoch(requested.leader_epoch).map(|end| (end.epoch, end.end_offset)))
}
