//! Error responses for transaction requests.

use crate::messages::add_partitions_to_txn_response::{
    AddPartitionsToTxnPartitionResult, AddPartitionsToTxnTopicResult,
};
use crate::messages::describe_transactions_response::TransactionState;
use crate::messages::{
    AddOffsetsToTxnResponse, AddPartitionsToTxnResponse, DescribeTransactionsResponse, EndTxnResponse,
    ListTransactionsResponse, ProducerId, ResponseKind, TxnOffsetCommitResponse, WriteTxnMarkersResponse,
};
use crate::messages::{txn_offset_commit_response, write_txn_markers_response};

use super::response_error::ResponseError;
use crate::Request;

/// The first AddPartitionsToTxn version that batches transactions and has a top-level error code.
const FIRST_BATCHED_VERSION: i16 = 4;

pub(super) fn build(request: &Request, version: i16, error: &ResponseError) -> Option<ResponseKind> {
    Some(match request {
        Request::AddPartitionsToTxn(_) if version >= FIRST_BATCHED_VERSION => {
            ResponseKind::AddPartitionsToTxn(
                AddPartitionsToTxnResponse::default().with_error_code(error.code),
            )
        }
        Request::AddPartitionsToTxn(request) => {
            let topics = request.v3_and_below_topics.iter().map(|topic| {
                let partitions = topic.partitions.iter().map(|index| {
                    AddPartitionsToTxnPartitionResult::default()
                        .with_partition_index(*index)
                        .with_partition_error_code(error.code)
                });
                AddPartitionsToTxnTopicResult::default()
                    .with_name(topic.name.clone())
                    .with_results_by_partition(partitions.collect())
            });
            let response = AddPartitionsToTxnResponse::default();
            ResponseKind::AddPartitionsToTxn(response.with_results_by_topic_v3_and_below(topics.collect()))
        }
        Request::AddOffsetsToTxn(_) => {
            ResponseKind::AddOffsetsToTxn(AddOffsetsToTxnResponse::default().with_error_code(error.code))
        }
        Request::EndTxn(_) => ResponseKind::EndTxn(
            EndTxnResponse::default()
                .with_error_code(error.code)
                .with_producer_id(ProducerId(-1))
                .with_producer_epoch(-1),
        ),
        Request::WriteTxnMarkers(request) => {
            use write_txn_markers_response::{
                WritableTxnMarkerPartitionResult, WritableTxnMarkerResult, WritableTxnMarkerTopicResult,
            };
            let markers = request.markers.iter().map(|marker| {
                let topics = marker.topics.iter().map(|topic| {
                    let partitions = topic.partition_indexes.iter().map(|index| {
                        WritableTxnMarkerPartitionResult::default()
                            .with_partition_index(*index)
                            .with_error_code(error.code)
                    });
                    WritableTxnMarkerTopicResult::default()
                        .with_name(topic.name.clone())
                        .with_partitions(partitions.collect())
                });
                WritableTxnMarkerResult::default()
                    .with_producer_id(marker.producer_id)
                    .with_topics(topics.collect())
            });
            ResponseKind::WriteTxnMarkers(WriteTxnMarkersResponse::default().with_markers(markers.collect()))
        }
        Request::TxnOffsetCommit(request) => {
            use txn_offset_commit_response::{
                TxnOffsetCommitResponsePartition, TxnOffsetCommitResponseTopic,
            };
            let topics = request.topics.iter().map(|topic| {
                let partitions = topic.partitions.iter().map(|partition| {
                    TxnOffsetCommitResponsePartition::default()
                        .with_partition_index(partition.partition_index)
                        .with_error_code(error.code)
                });
                TxnOffsetCommitResponseTopic::default()
                    .with_name(topic.name.clone())
                    .with_topic_id(topic.topic_id)
                    .with_partitions(partitions.collect())
            });
            ResponseKind::TxnOffsetCommit(TxnOffsetCommitResponse::default().with_topics(topics.collect()))
        }
        Request::DescribeTransactions(request) => {
            let states = request.transactional_ids.iter().map(|id| {
                TransactionState::default().with_transactional_id(id.clone()).with_error_code(error.code)
            });
            let response = DescribeTransactionsResponse::default();
            ResponseKind::DescribeTransactions(response.with_transaction_states(states.collect()))
        }
        Request::ListTransactions(_) => {
            ResponseKind::ListTransactions(ListTransactionsResponse::default().with_error_code(error.code))
        }
        _ => return None,
    })
}
