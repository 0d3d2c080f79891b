//! AddPartitionsToTxn (key 24), versions 0–5. Corresponds to
//! `KafkaApis.handleAddPartitionsToTxnRequest`.
//!
//! * v2 `PRODUCER_FENCED` · v3 flexible · v4 batched transactions from brokers, optionally
//!   verify-only (KIP-890) · v5 `TRANSACTION_ABORTABLE`
//!
//! Differences from Kafka: a version 4 or 5 request with no transactions gets a response. Kafka
//! never responds to it.

use klamm_common::{Ctx, RequestContext, TopicPartition};
use klamm_metadata::AclOperation;
use klamm_wire::ErrorCode;
use klamm_wire::messages::AddPartitionsToTxnRequest;
use klamm_wire::messages::add_partitions_to_txn_request::{
    AddPartitionsToTxnTopic, AddPartitionsToTxnTransaction,
};

use crate::auth_helper::allows_topic;
use crate::components::BrokerComponents;
use klamm_coordinator::host::is_internal;
use klamm_coordinator::transaction::version::TransactionVersion;
use klamm_coordinator::transaction::{AddPartitions, AddPartitionsResponseId, AddReply};

/// The highest version that clients use.
const LAST_CLIENT_VERSION: i16 = 3;

/// Adds partitions to transactions, or verifies that they have been added.
pub(crate) fn handle(
    broker: &mut BrokerComponents,
    ctx: &mut Ctx<'_>,
    rc: RequestContext,
    request: AddPartitionsToTxnRequest,
) {
    let transactions = if rc.api_version <= LAST_CLIENT_VERSION {
        vec![
            AddPartitionsToTxnTransaction::default()
                .with_transactional_id(request.v3_and_below_transactional_id)
                .with_producer_id(request.v3_and_below_producer_id)
                .with_producer_epoch(request.v3_and_below_producer_epoch)
                .with_topics(request.v3_and_below_topics),
        ]
    } else {
        request.transactions
    };
    let client_version =
        if rc.api_version > LAST_CLIENT_VERSION { TransactionVersion::V2 } else { TransactionVersion::V0 };
    let authorizer = broker.services.authorizer(&rc);
    let batch = broker.coordinators.transactions.start_add_partitions_response(
        ctx,
        rc.reply_to,
        rc.api_version,
        transactions.len(),
    );
    for transaction in transactions {
        let verify_only = transaction.verify_only;
        let add = partitions_of(transaction, client_version, batch);
        // Only coordinators write to the internal topics, never clients.
        let error_for = |partition: &TopicPartition| match client_version {
            TransactionVersion::V0
                if is_internal(&partition.topic)
                    || !allows_topic(&authorizer, AclOperation::Write, &partition.topic) =>
            {
                Some(ErrorCode::TopicAuthorizationFailed)
            }
            _ if !broker.services.metadata().has_partition(partition) => {
                Some(ErrorCode::UnknownTopicOrPartition)
            }
            _ => None,
        };
        if add.partitions().any(|partition| error_for(&partition).is_some()) {
            let result =
                add.result(|partition| error_for(partition).unwrap_or(ErrorCode::OperationNotAttempted));
            broker.coordinators.transactions.add_result(ctx, batch, result);
        } else if verify_only {
            broker.coordinators.transactions.verify_partitions(ctx, &add);
        } else {
            let (transactions, host) = &mut broker.transactions();
            transactions.add_partitions(host, ctx, add);
        }
    }
}

fn partitions_of(
    transaction: AddPartitionsToTxnTransaction,
    client_version: TransactionVersion,
    batch: AddPartitionsResponseId,
) -> AddPartitions {
    let topic = |topic: AddPartitionsToTxnTopic| (topic.name.0, topic.partitions);
    AddPartitions {
        transactional_id: transaction.transactional_id.0,
        producer_id: transaction.producer_id.0,
        producer_epoch: transaction.producer_epoch,
        topics: transaction.topics.into_iter().map(topic).collect(),
        client_version,
        reply: AddReply::Partitions(batch),
    }
}
