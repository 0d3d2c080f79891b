//! AddPartitionsToTxn (key 24), versions 0–5. Corresponds to
//! `KafkaApis.handleAddPartitionsToTxnRequest`.
//!
//! * v2 `PRODUCER_FENCED` · v3 flexible · v4 batched transactions from brokers, optionally
//!   verify-only (KIP-890) · v5 `TRANSACTION_ABORTABLE`
//!
//! Differences from Kafka: a version 4 or 5 request with no transactions gets a response. Kafka
//! never responds to it.

use klamm_common::{Ctx, Rejection, RequestContext, TopicPartition};
use klamm_metadata::{AclOperation, Authorizer, ResourceType};
use klamm_wire::ErrorCode;
use klamm_wire::messages::AddPartitionsToTxnRequest;
use klamm_wire::messages::add_partitions_to_txn_request::{
    AddPartitionsToTxnTopic, AddPartitionsToTxnTransaction,
};

use crate::components::BrokerComponents;
use crate::replication::rejections::unknown_partition;
use crate::services::BrokerServices;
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
        let check = |partition: &TopicPartition| {
            check_partition(&broker.services, &authorizer, client_version, partition)
        };
        if let Some(first) = add.partitions().find_map(|partition| check(&partition).err()) {
            let not_attempted = first
                .with_code(ErrorCode::OperationNotAttempted)
                .in_context("another partition of the request was rejected");
            let result = add.result(|partition| match check(partition) {
                Ok(()) => ctx.reject(rc.reply_to, &not_attempted),
                Err(rejection) => ctx.reject(rc.reply_to, &rejection),
            });
            broker.coordinators.transactions.add_result(ctx, batch, result);
        } else if verify_only {
            broker.coordinators.transactions.verify_partitions(ctx, &add);
        } else {
            let (transactions, host) = &mut broker.transactions();
            transactions.add_partitions(host, ctx, add);
        }
    }
}

/// Checks that a partition exists and, in a client's request, that the client may write to it.
fn check_partition(
    services: &BrokerServices,
    authorizer: &Authorizer,
    client_version: TransactionVersion,
    partition: &TopicPartition,
) -> Result<(), Rejection> {
    let topic = &partition.topic;
    if client_version == TransactionVersion::V0 {
        if is_internal(topic) {
            let reason = format!("{topic} is an internal topic, to which only its coordinator writes");
            return Err(Rejection::new(ErrorCode::TopicAuthorizationFailed, reason));
        }
        authorizer.check(AclOperation::Write, ResourceType::Topic, topic)?;
    }
    match services.metadata().has_partition(partition) {
        true => Ok(()),
        false => Err(unknown_partition(services.metadata(), partition)),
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
