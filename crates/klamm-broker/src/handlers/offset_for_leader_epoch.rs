//! OffsetForLeaderEpoch (key 23), versions 0–4. Corresponds to
//! `KafkaApis.handleOffsetForLeaderEpochRequest`.
//!
//! * v1 the epoch found · v2 current leader epoch (KIP-320) · v3 replica id · v4 flexible
//!
//! Differences from Kafka: none known.

use klamm_metadata::AclOperation;
use klamm_node::{Ctx, RequestContext, TopicPartition};
use klamm_wire::ErrorCode;
use klamm_wire::messages::offset_for_leader_epoch_request::{OffsetForLeaderPartition, OffsetForLeaderTopic};
use klamm_wire::messages::offset_for_leader_epoch_response::{EpochEndOffset, OffsetForLeaderTopicResult};
use klamm_wire::messages::{OffsetForLeaderEpochRequest, OffsetForLeaderEpochResponse, ResponseKind};

use crate::parts::Parts;
use crate::rights::{sees_topic, take_refused};

/// Responds with the end offsets of the requested leader epochs.
pub(crate) fn handle(
    broker: &mut Parts,
    ctx: &mut Ctx<'_>,
    rc: RequestContext,
    mut request: OffsetForLeaderEpochRequest,
) {
    let rights = broker.base.authorizer(&rc);
    // Followers have `ClusterAction` permission, which covers all topics.
    let refused = match rights.allows_cluster(AclOperation::ClusterAction) {
        true => Vec::new(),
        false => take_refused(&rights, &mut request.topics, |rights, topic| sees_topic(rights, &topic.topic)),
    };
    let topics = request.topics.into_iter().map(|topic| {
        let partitions = topic.partitions.iter().map(|asked| {
            let name = TopicPartition { topic: topic.topic.0.clone(), partition: asked.partition };
            let answer = EpochEndOffset::default().with_partition(asked.partition);
            match lookup(broker, &name, asked) {
                Ok(Some((epoch, end))) => answer.with_leader_epoch(epoch).with_end_offset(end),
                Ok(None) => answer.with_leader_epoch(-1).with_end_offset(-1),
                Err(error) => answer.with_error_code(error.code()).with_leader_epoch(-1).with_end_offset(-1),
            }
        });
        OffsetForLeaderTopicResult::default()
            .with_partitions(partitions.collect())
            .with_topic(topic.topic.clone())
    });
    let topics = topics.chain(refused.into_iter().map(refusal));
    let response = OffsetForLeaderEpochResponse::default().with_topics(topics.collect());
    ctx.reply(rc.reply_to, ResponseKind::OffsetForLeaderEpoch(response));
}

/// Builds the result for a topic that the principal may not describe.
fn refusal(topic: OffsetForLeaderTopic) -> OffsetForLeaderTopicResult {
    let partitions = topic.partitions.iter().map(|asked| {
        EpochEndOffset::default()
            .with_partition(asked.partition)
            .with_error_code(ErrorCode::TopicAuthorizationFailed.code())
            .with_leader_epoch(-1)
            .with_end_offset(-1)
    });
    OffsetForLeaderTopicResult::default().with_partitions(partitions.collect()).with_topic(topic.topic)
}

fn lookup(
    broker: &Parts,
    name: &TopicPartition,
    asked: &OffsetForLeaderPartition,
) -> Result<Option<(i32, i64)>, ErrorCode> {
    let partition = broker.replication.replica(&broker.base, name)?;
    partition.check_epoch(Some(asked.current_leader_epoch).filter(|epoch| *epoch != -1))?;
    if !partition.is_leader() {
        return Err(ErrorCode::NotLeaderOrFollower);
    }
    Ok(partition.log.end_offset_for_epoch(asked.leader_epoch).map(|end| (end.epoch, end.end_offset)))
}
