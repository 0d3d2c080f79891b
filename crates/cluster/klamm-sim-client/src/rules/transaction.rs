//! The requests of idempotent and transactional producers to coordinators (`TransactionManager`).

use std::time::Duration;

use klamm_common::TopicPartition;
use klamm_wire::messages::add_partitions_to_txn_request::AddPartitionsToTxnTopic;
use klamm_wire::messages::txn_offset_commit_request::{
    TxnOffsetCommitRequestPartition, TxnOffsetCommitRequestTopic,
};
use klamm_wire::messages::{
    AddOffsetsToTxnRequest, AddPartitionsToTxnRequest, EndTxnRequest, GroupId, InitProducerIdRequest,
    ProducerId, ResponseKind, TopicName, TransactionalId, TxnOffsetCommitRequest,
};
use klamm_wire::{ApiKey, Request, Response, StrBytes};

use super::{ProducerIdAndEpoch, millis, response_kind};

/// Returns the version of a transactional request that selects a transaction protocol. With
/// `transaction.version` 2 (KIP-890), Produce and TxnOffsetCommit add their partitions to the
/// transaction, and EndTxn returns the epoch for the next one.
pub const fn version(key: ApiKey, v2: bool) -> i16 {
    match (key, v2) {
        (ApiKey::Produce, true) => 12,
        (ApiKey::Produce, false) => 11,
        // Later versions are for brokers.
        (ApiKey::AddPartitionsToTxn, _) => 3,
        (ApiKey::InitProducerId | ApiKey::TxnOffsetCommit | ApiKey::EndTxn, true) => 5,
        _ => 4,
    }
}

/// Builds the InitProducerId request of a producer without a transactional id.
pub fn init_idempotent_producer() -> Request {
    init_producer_id(None, Duration::MAX, None)
}

/// Builds an InitProducerId request. A producer passes its `current` id and epoch to have the epoch
/// bumped after a sequence gap (KIP-360).
pub fn init_producer_id(
    transactional_id: Option<StrBytes>,
    timeout: Duration,
    current: Option<ProducerIdAndEpoch>,
) -> Request {
    let current = current.unwrap_or(ProducerIdAndEpoch::NONE);
    let request = InitProducerIdRequest::default()
        .with_transactional_id(transactional_id.map(TransactionalId))
        .with_transaction_timeout_ms(millis(timeout))
        .with_producer_id(ProducerId(current.id))
        .with_producer_epoch(current.epoch);
    Request::InitProducerId(request)
}

/// Returns the producer id and epoch that a successful InitProducerId or EndTxn response assigns.
pub fn assigned_producer(response: &Response) -> Option<ProducerIdAndEpoch> {
    let (error_code, id, epoch) = match response_kind(response)? {
        ResponseKind::InitProducerId(body) => (body.error_code, body.producer_id, body.producer_epoch),
        ResponseKind::EndTxn(body) => (body.error_code, body.producer_id, body.producer_epoch),
        _ => return None,
    };
    (error_code == 0 && epoch >= 0).then_some(ProducerIdAndEpoch { id: id.0, epoch })
}

/// The fields that identify a transaction in its requests.
#[derive(Debug, Clone)]
pub struct TransactionIdentity {
    pub transactional_id: StrBytes,
    pub producer: ProducerIdAndEpoch,
}

impl TransactionIdentity {
    /// Builds an AddPartitionsToTxn request, which only transaction version 1 needs.
    pub fn add_partitions(self, topic: &StrBytes, partitions: Vec<i32>) -> Request {
        let topic = AddPartitionsToTxnTopic::default()
            .with_name(TopicName(topic.clone()))
            .with_partitions(partitions);
        let request = AddPartitionsToTxnRequest::default()
            .with_v3_and_below_transactional_id(TransactionalId(self.transactional_id))
            .with_v3_and_below_producer_id(ProducerId(self.producer.id))
            .with_v3_and_below_producer_epoch(self.producer.epoch)
            .with_v3_and_below_topics(vec![topic]);
        Request::AddPartitionsToTxn(request)
    }

    /// Builds an AddOffsetsToTxn request, which only transaction version 1 needs.
    pub fn add_offsets(self, group: StrBytes) -> Request {
        let request = AddOffsetsToTxnRequest::default()
            .with_transactional_id(TransactionalId(self.transactional_id))
            .with_producer_id(ProducerId(self.producer.id))
            .with_producer_epoch(self.producer.epoch)
            .with_group_id(GroupId(group));
        Request::AddOffsetsToTxn(request)
    }

    /// Builds a TxnOffsetCommit request for one partition, without a group member's identity.
    pub fn offset_commit(
        self,
        group: StrBytes,
        partition: &TopicPartition,
        offset: i64,
    ) -> TxnOffsetCommitRequest {
        let position = TxnOffsetCommitRequestPartition::default()
            .with_partition_index(partition.partition)
            .with_committed_offset(offset)
            .with_committed_leader_epoch(-1)
            .with_committed_metadata(Some(StrBytes::default()));
        let topic = TxnOffsetCommitRequestTopic::default()
            .with_name(TopicName(partition.topic.clone()))
            .with_partitions(vec![position]);
        TxnOffsetCommitRequest::default()
            .with_transactional_id(TransactionalId(self.transactional_id))
            .with_producer_id(ProducerId(self.producer.id))
            .with_producer_epoch(self.producer.epoch)
            .with_group_id(GroupId(group))
            .with_generation_id_or_member_epoch(-1)
            .with_topics(vec![topic])
    }

    /// Builds an EndTxn request that commits or aborts.
    pub fn end(self, commit: bool) -> Request {
        let request = EndTxnRequest::default()
            .with_transactional_id(TransactionalId(self.transactional_id))
            .with_producer_id(ProducerId(self.producer.id))
            .with_producer_epoch(self.producer.epoch)
            .with_committed(commit);
        Request::EndTxn(request)
    }
}
