//! DescribeTopicPartitions (key 75), version 0 (KIP-966). Corresponds to
//! `DescribeTopicPartitionsRequestHandler`.
//!
//! Differences from Kafka: none known.

use klamm_common::{Ctx, Rejection, RequestContext};
use klamm_metadata::{AclOperation, ResourceType};
use klamm_sorted::SortedSet;
use klamm_wire::messages::describe_topic_partitions_response::{
    Cursor, DescribeTopicPartitionsResponsePartition, DescribeTopicPartitionsResponseTopic,
};
use klamm_wire::messages::{
    BrokerId, DescribeTopicPartitionsRequest, DescribeTopicPartitionsResponse, ResponseKind, TopicName,
};
use klamm_wire::{ErrorCode, StrBytes};

use crate::auth_helper::can_describe_topic;
use crate::components::BrokerComponents;
use crate::handlers::metadata::{offline_replicas, topics_from};
use crate::replication::rejections::{check_topic_name, unknown_topic};
use klamm_coordinator::host::is_internal;

/// Responds with one page of partitions and a cursor to the next page.
pub(crate) fn handle(
    broker: &mut BrokerComponents,
    ctx: &mut Ctx<'_>,
    rc: RequestContext,
    request: DescribeTopicPartitionsRequest,
) {
    let image = broker.services.image();
    let cursor_topic = request.cursor.as_ref().map_or_else(StrBytes::default, |c| c.topic_name.0.clone());
    let cursor_partition = request.cursor.as_ref().map_or(0, |cursor| cursor.partition_index);
    let all = request.topics.is_empty();
    let mut names: SortedSet<StrBytes> = if all {
        topics_from(image, &cursor_topic).into_keys().collect()
    } else {
        request.topics.iter().map(|t| t.name.0.clone()).filter(|name| **name >= *cursor_topic).collect()
    };
    let invalid_cursor = !all && request.cursor.is_some() && !names.contains(&cursor_topic);
    if invalid_cursor || cursor_partition < 0 {
        let reason = match invalid_cursor {
            true => format!("the cursor is at topic {cursor_topic}, which the request does not list"),
            false => format!("the cursor has the negative partition index {cursor_partition}"),
        };
        let error = ctx.reject(rc.reply_to, &Rejection::new(ErrorCode::InvalidRequest, reason));
        // Kafka's error response lists the requested topics
        // (`DescribeTopicPartitionsRequest.getErrorResponse`).
        let topics = request.topics.into_iter().map(|topic| {
            DescribeTopicPartitionsResponseTopic::default()
                .with_error_code(error.code())
                .with_name(Some(topic.name))
        });
        let response = DescribeTopicPartitionsResponse::default().with_topics(topics.collect());
        return ctx.reply(rc.reply_to, ResponseKind::DescribeTopicPartitions(response));
    }

    let authorizer = broker.services.authorizer(&rc);
    let mut unauthorized = Vec::new();
    if authorizer.is_enforced() {
        names.retain(|name| {
            let authorized = can_describe_topic(&authorizer, name);
            if !authorized && !all {
                let rejection = authorizer.rejection(AclOperation::Describe, ResourceType::Topic, name);
                let topic_response = DescribeTopicPartitionsResponseTopic::default()
                    .with_error_code(ctx.reject(rc.reply_to, &rejection).code())
                    .with_name(Some(TopicName(name.clone())));
                unauthorized.push(topic_response);
            }
            authorized
        });
    }

    let limit = broker
        .services
        .config
        .hot
        .max_request_partition_size_limit
        .min(request.response_partition_limit)
        .max(1);
    let mut remaining = limit.unsigned_abs() as usize;
    let mut response = DescribeTopicPartitionsResponse::default();
    for name in names {
        if remaining == 0 {
            response.next_cursor =
                Some(Cursor::default().with_topic_name(TopicName(name)).with_partition_index(0));
            break;
        }
        let mut topic_response = DescribeTopicPartitionsResponseTopic::default()
            .with_name(Some(TopicName(name.clone())))
            .with_is_internal(is_internal(&name))
            .with_topic_authorized_operations(authorizer.authorized_operations(ResourceType::Topic, &name));
        let Some(topic) = image.topics.by_name(&name) else {
            let rejection = check_topic_name(&name).err().unwrap_or_else(|| unknown_topic(&name));
            let error = ctx.reject(rc.reply_to, &rejection);
            response.topics.push(topic_response.with_error_code(error.code()));
            continue;
        };
        let start = if name == cursor_topic { cursor_partition.unsigned_abs() as usize } else { 0 };
        let ids = |list: &[klamm_common::NodeId]| list.iter().map(|id| BrokerId(id.0)).collect::<Vec<_>>();
        for (index, partition) in topic.iter().skip(start).take(remaining) {
            let leader = if image.cluster.is_unfenced(partition.leader) { partition.leader.0 } else { -1 };
            topic_response.partitions.push(
                DescribeTopicPartitionsResponsePartition::default()
                    .with_partition_index(index)
                    .with_leader_id(BrokerId(leader))
                    .with_leader_epoch(partition.leader_epoch)
                    .with_replica_nodes(ids(&partition.replicas))
                    .with_isr_nodes(ids(&partition.isr))
                    .with_eligible_leader_replicas(Some(ids(&partition.elr)))
                    .with_last_known_elr(Some(ids(&partition.last_known_elr)))
                    .with_offline_replicas(offline_replicas(image, partition)),
            );
        }
        remaining -= topic_response.partitions.len();
        let next = start + topic_response.partitions.len();
        response.topics.push(topic_response.with_topic_id(topic.id));
        if next < topic.partitions.len() {
            response.next_cursor =
                Some(Cursor::default().with_topic_name(TopicName(name)).with_partition_index(next as i32));
            break;
        }
    }
    response.topics.extend(unauthorized);
    ctx.reply(rc.reply_to, ResponseKind::DescribeTopicPartitions(response));
}
