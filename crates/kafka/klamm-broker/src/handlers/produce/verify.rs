//! Verifies the transactional records of a Produce request before they are appended
//! (`ReplicaManager.handleProduceAppend`, KIP-890).

use std::time::Duration;

use klamm_common::{Ctx, Rejection, RequestContext, TopicPartition};
use klamm_metadata::AclOperation;
use klamm_sorted::{SortedMap, SortedSet};
use klamm_wire::messages::ProduceRequest;
use klamm_wire::record::inspect::InspectedProduce;
use klamm_wire::{ErrorCode, KafkaVersion};

use super::append::append_all;
use crate::auth_helper::allows_topic;
use crate::components::BrokerComponents;
use crate::handlers::add_partitions_to_txn_manager::{
    PartitionErrors, ProduceWaiter, TransactionData, TransactionSupportedOperation, VerificationResults,
    Waiter,
};
use crate::handlers::pending_requests::{PendingRequests, Timer};

impl VerificationResults {
    /// Returns the error for a partition that failed verification.
    pub(super) fn error_for(&self, partition: &TopicPartition) -> Option<Rejection> {
        let rejection = self.errors.get(partition)?.clone().without_message();
        let error = rejection.code;
        let is_unverified = match error {
            ErrorCode::InvalidTxnState => {
                return Some(rejection.with_message("Partition was not added to the transaction"));
            }
            ErrorCode::NetworkException => !self.returns_network_exception,
            ErrorCode::CoordinatorLoadInProgress
            | ErrorCode::CoordinatorNotAvailable
            | ErrorCode::NotCoordinator => true,
            ErrorCode::ConcurrentTransactions => !self.bumps_epoch,
            _ => false,
        };
        if !is_unverified {
            return Some(rejection);
        }
        // Clients of every version retry this error without looking for a new leader.
        let message = format!(
            "Unable to verify the partition has been added to the transaction. Underlying error: {error}"
        );
        Some(rejection.with_code(ErrorCode::NotEnoughReplicas).with_message(message))
    }
}

/// The producers of the transactional records, and the first sequence number for each partition.
type Transactional = (SortedSet<(i64, i16)>, SortedMap<TopicPartition, i32>);

/// Whether the request contains transactional records from any producer.
pub(super) fn is_transactional(inspected: &InspectedProduce) -> bool {
    let partitions = inspected.iter().flatten();
    let firsts = partitions.filter_map(|batches| batches.as_ref().ok()?.first());
    firsts.into_iter().any(|first| first.batch.header.is_transactional())
}

fn transactional(
    broker: &BrokerComponents,
    rc: &RequestContext,
    request: &ProduceRequest,
    inspected: &InspectedProduce,
) -> Transactional {
    let (mut producers, mut partitions) = (SortedSet::new(), SortedMap::new());
    let authorizer = broker.services.authorizer(rc);
    for (topic, batches) in request.topic_data.iter().zip(inspected) {
        let name = if rc.api_version < 13 {
            Some(topic.name.0.clone())
        } else {
            broker.services.metadata().topic_name(topic.topic_id)
        };
        let Some(name) = name.filter(|name| allows_topic(&authorizer, AclOperation::Write, name)) else {
            continue;
        };
        for (data, batches) in topic.partition_data.iter().zip(batches) {
            let topic_partition = TopicPartition { topic: name.clone(), partition: data.index };
            let Ok(batches) = batches else { continue };
            if !broker.services.metadata().has_partition(&topic_partition) {
                continue;
            }
            let headers = batches.iter().map(|inspected| &inspected.batch.header);
            let transactional_headers: Vec<_> =
                headers.filter(|h| h.has_producer_id() && h.is_transactional()).collect();
            if let Some(first) = transactional_headers.first() {
                producers.extend(transactional_headers.iter().map(|h| (h.producer_id, h.producer_epoch)));
                partitions.insert(topic_partition, first.base_sequence);
            }
        }
    }
    (producers, partitions)
}

/// Appends the records of a transactional request, after verifying them with the transaction
/// coordinator if needed.
///
/// # Errors
///
/// Returns the request and `INVALID_PRODUCER_ID_MAPPING` if the transactional records are from more
/// than one producer.
pub(super) fn verify_and_append(
    broker: &mut BrokerComponents,
    pending_requests: &mut PendingRequests,
    ctx: &mut Ctx<'_>,
    rc: RequestContext,
    request: ProduceRequest,
    inspected: InspectedProduce,
) -> Result<(), Box<(RequestContext, ProduceRequest, ErrorCode)>> {
    let (producers, partitions) = transactional(broker, &rc, &request, &inspected);
    if producers.len() > 1 {
        return Err(Box::new((rc, request, ErrorCode::InvalidProducerIdMapping)));
    }
    let bumps_epoch = TransactionSupportedOperation::of_produce(rc.api_version).bumps_epoch();
    let Some(producer) = producers
        .first()
        .copied()
        .filter(|_| bumps_epoch || broker.services.config.hot.transaction_verification)
    else {
        append_all(broker, ctx, &rc, request, inspected, &VerificationResults::default());
        return Ok(());
    };
    let returns_network_exception = broker.services.config.settings.kafka_version < KafkaVersion::V3_7;
    let verification =
        VerificationResults { bumps_epoch, returns_network_exception, ..VerificationResults::default() };
    let started_at = ctx.now;
    let waiter = ProduceWaiter { rc, request, inspected, producer, partitions, started_at, verification };
    send_verification(broker, pending_requests, ctx, Box::new(waiter));
    Ok(())
}

/// Sends a verification to the coordinator for the partitions where the producer has no ongoing
/// transaction yet.
fn send_verification(
    broker: &mut BrokerComponents,
    pending_requests: &mut PendingRequests,
    ctx: &mut Ctx<'_>,
    mut waiter: Box<ProduceWaiter>,
) {
    let (producer_id, epoch) = waiter.producer;
    let operation = TransactionSupportedOperation::of_produce(waiter.rc.api_version);
    waiter.verification.guards.clear();
    waiter.verification.errors.clear();
    for (topic_partition, sequence) in &waiter.partitions {
        let bumps_epoch = operation.bumps_epoch();
        let started = broker.replica_manager.start_verification(
            &broker.services,
            ctx,
            topic_partition,
            waiter.producer,
            *sequence,
            bumps_epoch,
        );
        match started {
            Ok(None) => {}
            Ok(Some(guard)) => drop(waiter.verification.guards.insert(topic_partition.clone(), guard)),
            Err(error) => drop(waiter.verification.errors.insert(topic_partition.clone(), error)),
        }
    }
    let partitions: Vec<_> = waiter.verification.guards.keys().cloned().collect();
    if partitions.is_empty() {
        return append(broker, ctx, *waiter);
    }
    let transactional_id = waiter.request.transactional_id.as_ref().map(|id| id.0.clone());
    let txn_data = TransactionData {
        transactional_id: transactional_id.unwrap_or_default(),
        producer_id,
        producer_epoch: epoch,
        partitions,
        operation,
    };
    pending_requests.verification.add_or_verify(
        broker.services.metadata(),
        ctx,
        txn_data,
        Waiter::Produce(waiter),
    );
}

/// Handles the coordinator's verification result. If the producer's previous transaction is still
/// completing, adding the partition is retried after a short backoff, because the client's own
/// backoff is longer and its records have already been sent.
pub(crate) fn on_verified(
    broker: &mut BrokerComponents,
    pending_requests: &mut PendingRequests,
    ctx: &mut Ctx<'_>,
    mut waiter: Box<ProduceWaiter>,
    errors: PartitionErrors,
) {
    waiter.verification.errors.extend(errors);
    let concurrent =
        waiter.verification.errors.values().any(|error| error.code == ErrorCode::ConcurrentTransactions);
    let hot = &broker.services.config.hot;
    let limit = hot.add_partitions_retry_backoff_max_ms.min(hot.request_timeout_ms);
    let limit = waiter.started_at + Duration::from_millis(limit.into());
    if waiter.verification.bumps_epoch && concurrent && ctx.now < limit {
        let at = ctx.now + Duration::from_millis(hot.add_partitions_retry_backoff_ms.into());
        let id = pending_requests.verification.next_retry_id;
        pending_requests.verification.next_retry_id += 1;
        pending_requests.verification.retries.insert(id, Waiter::Produce(waiter));
        return pending_requests.timers.set(Timer::AddPartitionsRetry(id), at);
    }
    append(broker, ctx, *waiter);
}

/// Retries a verification after its backoff.
pub(crate) fn retry_verification(
    broker: &mut BrokerComponents,
    pending_requests: &mut PendingRequests,
    ctx: &mut Ctx<'_>,
    id: u64,
) {
    if let Some(Waiter::Produce(waiter)) = pending_requests.verification.retries.remove(&id) {
        send_verification(broker, pending_requests, ctx, waiter);
    }
}

fn append(broker: &mut BrokerComponents, ctx: &mut Ctx<'_>, waiter: ProduceWaiter) {
    let ProduceWaiter { rc, request, inspected, verification, .. } = waiter;
    append_all(broker, ctx, &rc, request, inspected, &verification);
}
