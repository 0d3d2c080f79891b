//! DescribeProducers (key 61), version 0. Corresponds to `KafkaApis.handleDescribeProducersRequest`
//! (KIP-664).
//!
//! Differences from Kafka: none known.

use klamm_common::{Ctx, Rejection, RequestContext, TopicPartition};
use klamm_metadata::{AclOperation, Authorizer, ResourceType};
use klamm_wire::messages::describe_producers_response::{PartitionResponse, ProducerState, TopicResponse};
use klamm_wire::messages::{DescribeProducersRequest, DescribeProducersResponse, ProducerId, ResponseKind};

use crate::components::BrokerComponents;
use crate::replication::rejections::{check_topic_name, unknown_topic};
use klamm_coordinator::UNKNOWN_PARTITION;

/// Responds with the active producers of this broker's replicas.
pub(crate) fn handle(
    broker: &BrokerComponents,
    ctx: &mut Ctx<'_>,
    rc: &RequestContext,
    request: DescribeProducersRequest,
) {
    let authorizer = broker.services.authorizer(rc);
    let topics = request.topics.into_iter().map(|topic| {
        let checked = check_topic(broker, &authorizer, &topic.name);
        let partitions = topic.partition_indexes.iter().map(|index| {
            let name = TopicPartition { topic: topic.name.0.clone(), partition: *index };
            let described = checked.clone().and_then(|()| describe(broker, &name));
            let partition_response = described.unwrap_or_else(|rejection| {
                PartitionResponse::default()
                    .with_error_code(ctx.reject(rc.reply_to, &rejection).code())
                    .with_error_message(rejection.message())
            });
            partition_response.with_partition_index(*index)
        });
        let partitions = partitions.collect();
        TopicResponse::default().with_name(topic.name).with_partitions(partitions)
    });
    let response = DescribeProducersResponse::default().with_topics(topics.collect());
    ctx.reply(rc.reply_to, ResponseKind::DescribeProducers(response));
}

fn check_topic(broker: &BrokerComponents, authorizer: &Authorizer, topic: &str) -> Result<(), Rejection> {
    check_topic_name(topic)?;
    authorizer
        .check(AclOperation::Read, ResourceType::Topic, topic)
        .map_err(Rejection::with_default_message)?;
    match broker.services.metadata().topic_id(topic) {
        Some(_) => Ok(()),
        None => Err(unknown_topic(topic).with_message(UNKNOWN_PARTITION)),
    }
}

fn describe(broker: &BrokerComponents, name: &TopicPartition) -> Result<PartitionResponse, Rejection> {
    // A follower also responds, but tools query the leader because its state is authoritative.
    let partition = broker.replica_manager.replica(&broker.services, name)?;
    let producers = partition.log.active_producers().into_iter().map(|producer| {
        ProducerState::default()
            .with_producer_id(ProducerId(producer.producer_id))
            .with_producer_epoch(producer.producer_epoch.into())
            .with_last_sequence(producer.last_sequence)
            .with_last_timestamp(producer.last_timestamp)
            .with_coordinator_epoch(producer.coordinator_epoch)
            .with_current_txn_start_offset(producer.current_txn_start_offset.unwrap_or(-1))
    });
    Ok(PartitionResponse::default().with_active_producers(producers.collect()))
}
