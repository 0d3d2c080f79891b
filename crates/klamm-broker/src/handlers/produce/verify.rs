//! Verifies the transactional records of a Produce request before they are appended
//! (`ReplicaManager.handleProduceAppend`, KIP-890).

use std::time::Duration;

use klamm_log::AppendError;
use klamm_metadata::AclOperation;
use klamm_node::{Ctx, RequestContext, TopicPartition};
use klamm_sorted::{SortedMap, SortedSet};
use klamm_wire::messages::ProduceRequest;
use klamm_wire::record::inspect::InspectedProduce;
use klamm_wire::{ErrorCode, KafkaVersion};

use super::append::{Refusal, append_all};
use crate::handlers::verification::{
    PartitionErrors, ProduceWaiter, Question, TransactionSupportedOperation, Verdicts, Waiter,
};
use crate::handlers::waiting::{Timer, WaitingRequests};
use crate::parts::Parts;
use crate::rights::allows_topic;

impl Verdicts {
    /// Returns the error for a partition that failed verification.
    pub(super) fn refusal(&self, partition: &TopicPartition) -> Option<Refusal> {
        let error = *self.errors.get(partition)?;
        // Clients of every version retry this error without looking for a new leader.
        let unverified = || {
            let message = format!(
                "Unable to verify the partition has been added to the transaction. Underlying error: {error}"
            );
            explained(ErrorCode::NotEnoughReplicas, message)
        };
        Some(match error {
            ErrorCode::InvalidTxnState => {
                explained(ErrorCode::InvalidTxnState, "Partition was not added to the transaction".to_owned())
            }
            ErrorCode::NetworkException if self.tells_network => Refusal::of(error),
            ErrorCode::NetworkException
            | ErrorCode::CoordinatorLoadInProgress
            | ErrorCode::CoordinatorNotAvailable
            | ErrorCode::NotCoordinator => unverified(),
            ErrorCode::ConcurrentTransactions if !self.bumps_epoch => unverified(),
            error => Refusal::of(error),
        })
    }
}

fn explained(code: ErrorCode, message: String) -> Refusal {
    Refusal { error: AppendError::new(code, message), log_start_offset: -1, explained: true }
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
    broker: &Parts,
    rc: &RequestContext,
    request: &ProduceRequest,
    inspected: &InspectedProduce,
) -> Transactional {
    let (mut producers, mut partitions) = (SortedSet::new(), SortedMap::new());
    let rights = broker.base.authorizer(rc);
    for (topic, batches) in request.topic_data.iter().zip(inspected) {
        let name = if rc.api_version < 13 {
            Some(topic.name.0.clone())
        } else {
            broker.base.metadata().topic_name(topic.topic_id)
        };
        let Some(name) = name.filter(|name| allows_topic(&rights, AclOperation::Write, name)) else {
            continue;
        };
        for (data, batches) in topic.partition_data.iter().zip(batches) {
            let place = TopicPartition { topic: name.clone(), partition: data.index };
            let Ok(batches) = batches else { continue };
            if !broker.base.metadata().has_partition(&place) {
                continue;
            }
            let headers = batches.iter().map(|inspected| &inspected.batch.header);
            let own: Vec<_> = headers.filter(|h| h.has_producer_id() && h.is_transactional()).collect();
            if let Some(first) = own.first() {
                producers.extend(own.iter().map(|h| (h.producer_id, h.producer_epoch)));
                partitions.insert(place, first.base_sequence);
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
    broker: &mut Parts,
    waiting: &mut WaitingRequests,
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
    let Some(producer) =
        producers.first().copied().filter(|_| bumps_epoch || broker.base.config.hot.transaction_verification)
    else {
        append_all(broker, ctx, &rc, request, inspected, &Verdicts::default());
        return Ok(());
    };
    let tells_network = broker.base.config.settings.kafka_version < KafkaVersion::V3_7;
    let verdicts = Verdicts { bumps_epoch, tells_network, ..Verdicts::default() };
    let since = ctx.now;
    let waiter = ProduceWaiter { rc, request, inspected, producer, partitions, since, verdicts };
    ask_for_produce(broker, waiting, ctx, Box::new(waiter));
    Ok(())
}

/// Sends a verification to the coordinator for the partitions where the producer has no ongoing
/// transaction yet.
fn ask_for_produce(
    broker: &mut Parts,
    waiting: &mut WaitingRequests,
    ctx: &mut Ctx<'_>,
    mut waiter: Box<ProduceWaiter>,
) {
    let (producer_id, epoch) = waiter.producer;
    let operation = TransactionSupportedOperation::of_produce(waiter.rc.api_version);
    waiter.verdicts.guards.clear();
    waiter.verdicts.errors.clear();
    for (place, sequence) in &waiter.partitions {
        let bumps_epoch = operation.bumps_epoch();
        let started = broker.replication.start_verification(
            &broker.base,
            ctx,
            place,
            waiter.producer,
            *sequence,
            bumps_epoch,
        );
        match started {
            Ok(None) => {}
            Ok(Some(guard)) => drop(waiter.verdicts.guards.insert(place.clone(), guard)),
            Err(error) => drop(waiter.verdicts.errors.insert(place.clone(), error)),
        }
    }
    let partitions: Vec<_> = waiter.verdicts.guards.keys().cloned().collect();
    if partitions.is_empty() {
        return append(broker, ctx, *waiter);
    }
    let transactional_id = waiter.request.transactional_id.as_ref().map(|id| id.0.clone());
    let question = Question {
        transactional_id: transactional_id.unwrap_or_default(),
        producer_id,
        producer_epoch: epoch,
        partitions,
        operation,
    };
    waiting.verification.ask(broker.base.metadata(), question, Waiter::Produce(waiter));
}

/// Handles the coordinator's verification result. If the producer's previous transaction is still
/// completing, adding the partition is retried after a short backoff, because the client's own
/// backoff is longer and its records have already been sent.
pub(crate) fn verified(
    broker: &mut Parts,
    waiting: &mut WaitingRequests,
    ctx: &mut Ctx<'_>,
    mut waiter: Box<ProduceWaiter>,
    errors: PartitionErrors,
) {
    waiter.verdicts.errors.extend(errors);
    let concurrent = waiter.verdicts.errors.values().any(|e| *e == ErrorCode::ConcurrentTransactions);
    let hot = &broker.base.config.hot;
    let limit = hot.add_partitions_retry_backoff_max_ms.min(hot.request_timeout_ms);
    let limit = waiter.since + Duration::from_millis(limit.into());
    if waiter.verdicts.bumps_epoch && concurrent && ctx.now < limit {
        let at = ctx.now + Duration::from_millis(hot.add_partitions_retry_backoff_ms.into());
        let id = waiting.verification.next_again;
        waiting.verification.next_again += 1;
        waiting.verification.again.insert(id, Waiter::Produce(waiter));
        return waiting.timers.set(Timer::AddPartitionsAgain(id), at);
    }
    append(broker, ctx, *waiter);
}

/// Retries a verification after its backoff.
pub(crate) fn ask_again(broker: &mut Parts, waiting: &mut WaitingRequests, ctx: &mut Ctx<'_>, id: u64) {
    if let Some(Waiter::Produce(waiter)) = waiting.verification.again.remove(&id) {
        ask_for_produce(broker, waiting, ctx, waiter);
    }
}

fn append(broker: &mut Parts, ctx: &mut Ctx<'_>, waiter: ProduceWaiter) {
    let ProduceWaiter { rc, request, inspected, verdicts, .. } = waiter;
    append_all(broker, ctx, &rc, request, inspected, &verdicts);
}
