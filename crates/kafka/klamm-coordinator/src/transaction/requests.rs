//! Requests to the transaction coordinator, from producers or from the coordinator itself.

use klamm_common::{ReplyTo, TopicPartition};
use klamm_wire::messages::add_partitions_to_txn_response::{
    AddPartitionsToTxnPartitionResult, AddPartitionsToTxnResult, AddPartitionsToTxnTopicResult,
};
use klamm_wire::messages::{TopicName, TransactionalId};
use klamm_wire::{ErrorCode, StrBytes};

use super::add_partitions_response::AddPartitionsResponseId;
use super::version::TransactionVersion;

/// An InitProducerId request with a transactional id.
#[derive(Debug, Clone)]
pub struct InitProducerId {
    pub to: ReplyTo,
    pub version: i16,
    pub transactional_id: StrBytes,
    /// The transaction timeout, in milliseconds.
    pub timeout_ms: i32,
    /// The producer id and epoch that the client currently has, if any.
    pub expected: Option<(i64, i16)>,
}

/// A request to add partitions to a transaction.
#[derive(Debug, Clone)]
pub struct AddPartitions {
    pub transactional_id: StrBytes,
    pub producer_id: i64,
    pub producer_epoch: i16,
    /// The partitions by topic, in request order.
    pub topics: Vec<(StrBytes, Vec<i32>)>,
    /// The client's transaction version.
    pub client_version: TransactionVersion,
    pub reply: AddReply,
}

/// The destination for the result of adding partitions.
#[derive(Debug, Clone, Copy)]
pub enum AddReply {
    /// An entry in an AddPartitionsToTxn response.
    Partitions(AddPartitionsResponseId),
    /// An AddOffsetsToTxn response.
    Offsets { to: ReplyTo, version: i16 },
}

impl AddPartitions {
    pub fn partitions(&self) -> impl Iterator<Item = TopicPartition> + '_ {
        self.topics
            .iter()
            .flat_map(|(topic, ids)| ids.iter().map(|id| TopicPartition::new(topic.clone(), *id)))
    }

    /// Builds the result, with the error that `error_of` returns for each partition.
    pub fn result(&self, mut error_of: impl FnMut(&TopicPartition) -> ErrorCode) -> AddPartitionsToTxnResult {
        let topics = self.topics.iter().map(|(topic, ids)| {
            let partitions = ids.iter().map(|id| {
                let error = error_of(&TopicPartition::new(topic.clone(), *id));
                AddPartitionsToTxnPartitionResult::default()
                    .with_partition_index(*id)
                    .with_partition_error_code(error.code())
            });
            AddPartitionsToTxnTopicResult::default()
                .with_name(TopicName(topic.clone()))
                .with_results_by_partition(partitions.collect())
        });
        AddPartitionsToTxnResult::default()
            .with_transactional_id(TransactionalId(self.transactional_id.clone()))
            .with_topic_results(topics.collect())
    }
}

/// A request to commit or abort a transaction.
#[derive(Debug, Clone)]
pub struct EndTransaction {
    pub transactional_id: StrBytes,
    pub producer_id: i64,
    pub producer_epoch: i16,
    /// `true` to commit, `false` to abort.
    pub commit: bool,
    /// The origin of the request, which receives the response.
    pub reply: EndReply,
}

/// The origin of a request to end a transaction.
#[derive(Debug, Clone)]
pub enum EndReply {
    /// The transaction's producer.
    Client {
        to: ReplyTo,
        /// The EndTxn request version.
        version: i16,
    },
    /// A new producer with the same transactional id.
    Init {
        to: ReplyTo,
        /// The InitProducerId request version.
        version: i16,
    },
    /// The coordinator, because the transaction timed out.
    TimedOut {
        /// Whether an injected fault has ended the transaction before its timeout.
        by_fault: bool,
    },
}
