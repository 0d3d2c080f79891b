//! Error responses for requests about records, offsets and partition metadata.

use super::response_error::ResponseError;
use crate::Request;
use crate::messages::{
    DeleteRecordsResponse, DescribeProducersResponse, DescribeTopicPartitionsResponse,
    InitProducerIdResponse, ListOffsetsResponse, MetadataResponse, OffsetForLeaderEpochResponse,
    ProduceResponse, ProducerId, ResponseKind,
};
use crate::messages::{
    delete_records_response, describe_producers_response, describe_topic_partitions_response,
    list_offsets_response, metadata_response, offset_for_leader_epoch_response, produce_response,
};

pub(super) fn build(request: &Request, version: i16, error: &ResponseError) -> Option<ResponseKind> {
    Some(match request {
        Request::Produce(request) => {
            use produce_response::{PartitionProduceResponse, TopicProduceResponse};
            let responses = request.topic_data.iter().map(|topic| {
                let partitions = topic.partition_data.iter().map(|partition| {
                    PartitionProduceResponse::default()
                        .with_index(partition.index)
                        .with_error_code(error.code)
                        .with_error_message(error.message())
                        .with_base_offset(-1)
                        .with_log_append_time_ms(-1)
                        .with_log_start_offset(-1)
                });
                TopicProduceResponse::default()
                    .with_name(topic.name.clone())
                    .with_topic_id(topic.topic_id)
                    .with_partition_responses(partitions.collect())
            });
            ResponseKind::Produce(ProduceResponse::default().with_responses(responses.collect()))
        }
        Request::ListOffsets(request) => {
            use list_offsets_response::{ListOffsetsPartitionResponse, ListOffsetsTopicResponse};
            let topics = request.topics.iter().map(|topic| {
                let partitions = topic.partitions.iter().map(|partition| {
                    ListOffsetsPartitionResponse::default()
                        .with_partition_index(partition.partition_index)
                        .with_error_code(error.code)
                        .with_timestamp(-1)
                        .with_offset(-1)
                });
                ListOffsetsTopicResponse::default()
                    .with_name(topic.name.clone())
                    .with_partitions(partitions.collect())
            });
            ResponseKind::ListOffsets(ListOffsetsResponse::default().with_topics(topics.collect()))
        }
        Request::Metadata(request) => {
            use metadata_response::MetadataResponseTopic;
            let topics = request.topics.iter().flatten().map(|topic| {
                MetadataResponseTopic::default()
                    .with_error_code(error.code)
                    .with_name(Some(topic.name.clone().unwrap_or_default()))
                    .with_topic_id(topic.topic_id)
            });
            let response = MetadataResponse::default().with_topics(topics.collect());
            ResponseKind::Metadata(if version >= 13 {
                response.with_error_code(error.code)
            } else {
                response
            })
        }
        Request::DeleteRecords(request) => {
            use delete_records_response::{DeleteRecordsPartitionResult, DeleteRecordsTopicResult};
            let topics = request.topics.iter().map(|topic| {
                let partitions = topic.partitions.iter().map(|partition| {
                    DeleteRecordsPartitionResult::default()
                        .with_partition_index(partition.partition_index)
                        .with_low_watermark(-1)
                        .with_error_code(error.code)
                });
                DeleteRecordsTopicResult::default()
                    .with_name(topic.name.clone())
                    .with_partitions(partitions.collect())
            });
            ResponseKind::DeleteRecords(DeleteRecordsResponse::default().with_topics(topics.collect()))
        }
        Request::OffsetForLeaderEpoch(request) => {
            use offset_for_leader_epoch_response::{EpochEndOffset, OffsetForLeaderTopicResult};
            let topics = request.topics.iter().map(|topic| {
                let partitions = topic.partitions.iter().map(|partition| {
                    EpochEndOffset::default()
                        .with_partition(partition.partition)
                        .with_error_code(error.code)
                        .with_leader_epoch(-1)
                        .with_end_offset(-1)
                });
                OffsetForLeaderTopicResult::default()
                    .with_topic(topic.topic.clone())
                    .with_partitions(partitions.collect())
            });
            let response = OffsetForLeaderEpochResponse::default().with_topics(topics.collect());
            ResponseKind::OffsetForLeaderEpoch(response)
        }
        Request::DescribeTopicPartitions(request) => {
            use describe_topic_partitions_response::DescribeTopicPartitionsResponseTopic;
            let topics = request.topics.iter().map(|topic| {
                DescribeTopicPartitionsResponseTopic::default()
                    .with_error_code(error.code)
                    .with_name(Some(topic.name.clone()))
            });
            let response = DescribeTopicPartitionsResponse::default().with_topics(topics.collect());
            ResponseKind::DescribeTopicPartitions(response)
        }
        Request::DescribeProducers(request) => {
            use describe_producers_response::{PartitionResponse, TopicResponse};
            let topics = request.topics.iter().map(|topic| {
                let partitions = topic.partition_indexes.iter().map(|partition| {
                    PartitionResponse::default().with_partition_index(*partition).with_error_code(error.code)
                });
                TopicResponse::default().with_name(topic.name.clone()).with_partitions(partitions.collect())
            });
            ResponseKind::DescribeProducers(
                DescribeProducersResponse::default().with_topics(topics.collect()),
            )
        }
        Request::InitProducerId(_) => ResponseKind::InitProducerId(
            InitProducerIdResponse::default()
                .with_error_code(error.code)
                .with_producer_id(ProducerId(-1))
                .with_producer_epoch(-1),
        ),
        _ => return None,
    })
}
