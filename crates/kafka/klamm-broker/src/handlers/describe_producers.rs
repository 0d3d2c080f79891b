//! DescribeProducers (key 61), version 0. Corresponds to `KafkaApis.handleDescribeProducersRequest`
//! (KIP-664).
//!
//! Differences from Kafka: none known.

use klamm_common::{Ctx, RequestContext, TopicPartition};
use klamm_metadata::{AclOperation, topic_name};
use klamm_wire::messages::describe_producers_response::{PartitionResponse, ProducerState, TopicResponse};
use klamm_wire::messages::{DescribeProducersRequest, DescribeProducersResponse, ProducerId, ResponseKind};
use klamm_wire::{ErrorCode, StrBytes};

use crate::auth_helper::allows_topic;
use crate::components::BrokerComponents;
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
        let topic_error = match topic_name::validate(&topic.name) {
            Err(message) => Some((ErrorCode::InvalidTopicException, message.to_string())),
            Ok(()) if !allows_topic(&authorizer, AclOperation::Read, &topic.name) => {
                let error = ErrorCode::TopicAuthorizationFailed;
                Some((error, error.message().unwrap_or_default().to_owned()))
            }
            Ok(()) if broker.services.metadata().topic_id(&topic.name).is_none() => {
                Some((ErrorCode::UnknownTopicOrPartition, UNKNOWN_PARTITION.to_owned()))
            }
            Ok(()) => None,
        };
        let partitions = topic.partition_indexes.iter().map(|index| {
            let partition_response = match &topic_error {
                Some((error, message)) => PartitionResponse::default()
                    .with_error_code(error.code())
                    .with_error_message(Some(StrBytes::from_string(message.clone()))),
                None => describe(broker, &TopicPartition { topic: topic.name.0.clone(), partition: *index }),
            };
            partition_response.with_partition_index(*index)
        });
        let partitions = partitions.collect();
        TopicResponse::default().with_name(topic.name).with_partitions(partitions)
    });
    let response = DescribeProducersResponse::default().with_topics(topics.collect());
    ctx.reply(rc.reply_to, ResponseKind::DescribeProducers(response));
}

fn describe(broker: &BrokerComponents, name: &TopicPartition) -> PartitionResponse {
    // A follower also responds, but tools query the leader because its state is authoritative.
    let partition = match broker.replica_manager.replica(&broker.services, name) {
        Ok(partition) => partition,
        Err(error) => return PartitionResponse::default().with_error_code(error.code.code()),
    };
    let producers = partition.log.active_producers().into_iter().map(|producer| {
        ProducerState::default()
            .with_producer_id(ProducerId(producer.producer_id))
            .with_producer_epoch(producer.producer_epoch.into())
            .with_last_sequence(producer.last_sequence)
            .with_last_timestamp(producer.last_timestamp)
            .with_coordinator_epoch(producer.coordinator_epoch)
            .with_current_txn_start_offset(producer.current_txn_start_offset.unwrap_or(-1))
    });
    PartitionResponse::default().with_active_producers(producers.collect())
}
