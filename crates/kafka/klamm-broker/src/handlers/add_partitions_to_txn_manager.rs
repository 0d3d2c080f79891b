//! Verifies with the transaction coordinator that partitions are part of a transaction, or adds
//! them to it, before its records are appended (`AddPartitionsToTxnManager`, KIP-890).
//!
//! At most one request per coordinator is in flight. Verifications that arrive in the meantime are
//! batched into the next request, one per transactional ID. Kafka maps all errors of a batch
//! according to the first client's version; here each verification's errors are mapped for its own
//! client.

use std::collections::VecDeque;

use klamm_common::{
    CallId, Ctx, NodeId, Rejection, ReplyTo, RequestContext, SendError, Timestamp, TopicPartition,
    TransactionEvent, WaitReason,
};
use klamm_coordinator::transaction::blocker_for;
use klamm_log::VerificationGuard;
use klamm_sorted::SortedMap;
use klamm_wire::messages::add_partitions_to_txn_request::{
    AddPartitionsToTxnTopic, AddPartitionsToTxnTransaction,
};
use klamm_wire::messages::{
    AddPartitionsToTxnRequest, AddPartitionsToTxnResponse, ProduceRequest, ProducerId, ResponseKind,
    TopicName, TransactionalId,
};
use klamm_wire::record::inspect::InspectedProduce;
use klamm_wire::{Api, ApiKey, ErrorCode, Response, StrBytes};
use rustc_hash::FxHashMap;

use super::group::find_coordinator::no_coordinator;
use crate::config::BrokerConfig;
use crate::controller_link::metadata::Metadata;
use klamm_coordinator::group::txn::TxnCommit;
use klamm_coordinator::host::TRANSACTION_STATE_TOPIC;
use klamm_coordinator::partition_for;

/// The first AddPartitionsToTxn version that supports verify-only and batched transactions.
const FIRST_FOR_BROKERS: i16 = 4;

/// The errors that a client understands, and whether its partitions are added to the transaction
/// implicitly (`TransactionSupportedOperation`).
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum TransactionSupportedOperation {
    /// The client does not support `TRANSACTION_ABORTABLE`.
    DefaultError,
    /// The client supports all errors, and adds its partitions explicitly.
    GenericErrorSupported,
    /// The partition leader adds the partitions for the client (`transaction.version` 2).
    AddPartition,
}

impl TransactionSupportedOperation {
    /// Returns the operation for a Produce request version.
    pub(crate) const fn of_produce(version: i16) -> Self {
        match version {
            12.. => Self::AddPartition,
            11 => Self::GenericErrorSupported,
            _ => Self::DefaultError,
        }
    }

    /// Returns the operation for a TxnOffsetCommit request version.
    pub(crate) const fn of_txn_offset_commit(version: i16) -> Self {
        match version {
            5.. => Self::AddPartition,
            4 => Self::GenericErrorSupported,
            _ => Self::DefaultError,
        }
    }

    /// Whether the producer epoch is bumped for every transaction.
    pub(crate) const fn bumps_epoch(self) -> bool {
        matches!(self, Self::AddPartition)
    }
}

/// One transaction's entry in a request to the coordinator.
#[derive(Debug, Clone)]
pub(crate) struct TransactionData {
    pub(crate) transactional_id: StrBytes,
    pub(crate) producer_id: i64,
    pub(crate) producer_epoch: i16,
    pub(crate) partitions: Vec<TopicPartition>,
    /// Whether to add or only verify the partitions, and which errors the client understands.
    pub(crate) operation: TransactionSupportedOperation,
}

impl TransactionData {
    /// Returns the rejection for an error that the coordinator has returned for a partition, with
    /// the code that the client understands.
    #[cold]
    fn rejected_by_coordinator(&self, partition: &TopicPartition, error: ErrorCode) -> Rejection {
        let Self { transactional_id: id, producer_id, producer_epoch: epoch, .. } = self;
        let reason = match error {
            ErrorCode::ProducerFenced => {
                format!(
                    "the producer has epoch {epoch}, which is not the current epoch of transactional id {id}"
                )
            }
            ErrorCode::InvalidProducerIdMapping => {
                format!("the coordinator has no transactional id {id} with producer id {producer_id}")
            }
            ErrorCode::TransactionAbortable => {
                format!("{partition} was not added to the transaction of {id}")
            }
            ErrorCode::ConcurrentTransactions => {
                format!("the coordinator has not finished the last change to the transaction of {id}")
            }
            _ => {
                format!("the coordinator of transactional id {id} returned {} for {partition}", error.name())
            }
        };
        let code = match error {
            // Producers expect this code instead.
            ErrorCode::ProducerFenced => ErrorCode::InvalidProducerEpoch,
            ErrorCode::TransactionAbortable
                if self.operation == TransactionSupportedOperation::DefaultError =>
            {
                ErrorCode::InvalidTxnState
            }
            error => error,
        };
        Rejection::new(code, reason).blocked_by(blocker_for(error, id, (*producer_id, *epoch)))
    }

    /// Returns the same error for all partitions. `detail` is what has become of the verification.
    #[cold]
    fn fail(&self, error: ErrorCode, detail: &str) -> PartitionErrors {
        let id = &self.transactional_id;
        let rejection =
            Rejection::new(error, format!("the verification of the transaction of {id} {detail}"))
                .blocked_by(blocker_for(error, id, (self.producer_id, self.producer_epoch)));
        error_for_all(self, &rejection)
    }
}

/// The verification results for a request's partitions.
#[derive(Debug, Clone, Default)]
pub(crate) struct VerificationResults {
    /// The guards that allow records to start a transaction.
    pub(super) guards: SortedMap<TopicPartition, VerificationGuard>,
    /// The partitions that failed verification.
    pub(super) errors: PartitionErrors,
    /// Whether the client relies on its partitions being added implicitly.
    pub(super) bumps_epoch: bool,
    /// Whether clients get `NETWORK_EXCEPTION` if the coordinator is unreachable, as before 3.7
    /// (KAFKA-16386).
    pub(super) returns_network_exception: bool,
}

/// A Produce request that is waiting for the transaction coordinator.
#[derive(Debug, Clone)]
pub(crate) struct ProduceWaiter {
    pub(super) rc: RequestContext,
    pub(super) request: ProduceRequest,
    /// The request's parsed record batches.
    pub(super) inspected: InspectedProduce,
    /// The producer ID and epoch.
    pub(super) producer: (i64, i16),
    /// The partitions with transactional records, and the first sequence number of each.
    pub(super) partitions: SortedMap<TopicPartition, i32>,
    /// The request's arrival time.
    pub(super) started_at: Timestamp,
    pub(super) verification: VerificationResults,
}

/// A TxnOffsetCommit request that is waiting for the transaction coordinator.
#[derive(Debug, Clone)]
pub(crate) struct CommitWaiter {
    pub(super) rc: RequestContext,
    pub(super) commit: TxnCommit,
    pub(super) topic_partition: TopicPartition,
}

/// A request to resume once its verification completes.
#[derive(Debug, Clone)]
pub(crate) enum Waiter {
    Produce(Box<ProduceWaiter>),
    TxnOffsetCommit(Box<CommitWaiter>),
}

impl Waiter {
    pub(crate) fn reply_to(&self) -> ReplyTo {
        match self {
            Self::Produce(waiter) => waiter.rc.reply_to,
            Self::TxnOffsetCommit(waiter) => waiter.rc.reply_to,
        }
    }
}

/// Errors by partition. Partitions without an entry passed verification.
pub(crate) type PartitionErrors = SortedMap<TopicPartition, Rejection>;

type Batch = SortedMap<StrBytes, (TransactionData, Waiter)>;

/// The queued and in-flight verifications, and the requests waiting for them.
#[derive(Debug, Clone, Default)]
pub(crate) struct AddPartitionsToTxnManager {
    queued: SortedMap<NodeId, Batch>,
    in_flight: SortedMap<NodeId, Batch>,
    /// Completed verifications whose requests have not been resumed yet.
    pub(crate) completed: VecDeque<(Waiter, PartitionErrors)>,
    /// The in-flight requests and their coordinators.
    pub(crate) calls: FxHashMap<CallId, NodeId>,
    /// Requests waiting to retry, by timer ID.
    pub(crate) retries: SortedMap<u64, Waiter>,
    /// The next retry timer ID.
    pub(crate) next_retry_id: u64,
}

impl AddPartitionsToTxnManager {
    /// Returns the number of pending verifications.
    pub(crate) fn len(&self) -> usize {
        let batch = self.queued.values().chain(self.in_flight.values());
        batch.map(SortedMap::len).sum::<usize>() + self.completed.len() + self.retries.len()
    }

    /// Queues a verification for the transaction's coordinator. `waiter` is resumed in the step in
    /// which the response arrives.
    pub(super) fn add_or_verify(
        &mut self,
        metadata: &Metadata,
        ctx: &mut Ctx<'_>,
        txn_data: TransactionData,
        waiter: Waiter,
    ) {
        // The request's copy of the id would keep its whole buffer alive.
        ctx.wait(WaitReason::Verification { transactional_id: txn_data.transactional_id.to_string().into() });
        let node = match transaction_coordinator(metadata, &txn_data.transactional_id) {
            Ok(node) => node,
            Err(rejection) => {
                return self.completed.push_back((waiter, error_for_all(&txn_data, &rejection)));
            }
        };
        let replaced_by =
            |epoch| format!("was replaced by that of another request, with producer epoch {epoch}");
        let queued = self.queued.entry(node).or_default();
        if let Some((earlier, _)) = queued.get(&txn_data.transactional_id) {
            if earlier.producer_epoch > txn_data.producer_epoch {
                let errors =
                    txn_data.fail(ErrorCode::InvalidProducerEpoch, &replaced_by(earlier.producer_epoch));
                self.completed.push_back((waiter, errors));
                return;
            }
            // The client has probably retried. Its earlier attempt gets a retriable error, or is
            // fenced.
            let error = match earlier.producer_epoch < txn_data.producer_epoch {
                true => ErrorCode::InvalidProducerEpoch,
                false => ErrorCode::NetworkException,
            };
            if let Some((earlier, waiter)) = queued.remove(&txn_data.transactional_id) {
                self.completed
                    .push_back((waiter, earlier.fail(error, &replaced_by(txn_data.producer_epoch))));
            }
        }
        queued.insert(txn_data.transactional_id.clone(), (txn_data, waiter));
    }

    /// Sends the queued verifications to a coordinator that has no request in flight. Returns
    /// `true` if any were processed.
    #[inline]
    pub(crate) fn send(&mut self, config: &BrokerConfig, ctx: &mut Ctx<'_>) -> bool {
        !self.queued.is_empty() && self.send_next(config, ctx)
    }

    fn send_next(&mut self, config: &BrokerConfig, ctx: &mut Ctx<'_>) -> bool {
        let free = |node: &&NodeId| !self.in_flight.contains_key(node);
        let Some(node) = self.queued.keys().find(free).copied() else { return false };
        let Some(batch) = self.queued.remove(&node) else { return false };
        let version = Api::of(ApiKey::AddPartitionsToTxn).versions_in(config.settings.kafka_version);
        let Some((_, version)) = version.filter(|(_, max)| *max >= FIRST_FOR_BROKERS) else {
            // This release's coordinator does not support verification. As in Kafka, clients are
            // trusted.
            let completed = batch.into_values().map(|(_, waiter)| (waiter, PartitionErrors::new()));
            self.completed.extend(completed);
            return true;
        };
        let transactions = batch.values().map(|(txn_data, _)| transaction(txn_data)).collect();
        let request = AddPartitionsToTxnRequest::default().with_transactions(transactions);
        let timeout_ms = config.hot.request_timeout_ms;
        let call = ctx.send(node, version, request.into(), timeout_ms);
        self.calls.insert(call, node);
        self.in_flight.insert(node, batch);
        true
    }

    /// Handles a coordinator's response, or the failure of the request.
    pub(crate) fn on_response(
        &mut self,
        ctx: &mut Ctx<'_>,
        coordinator: NodeId,
        result: &Result<Response, SendError>,
    ) {
        let Some(batch) = self.in_flight.remove(&coordinator) else { return };
        let response = add_partitions_response(coordinator, result);
        for (txn_data, waiter) in batch.into_values() {
            let errors = match &response {
                Ok(response) => errors_of(response, &txn_data),
                Err((error, detail)) => txn_data.fail(*error, detail),
            };
            trace(ctx, &txn_data, &errors);
            self.completed.push_back((waiter, errors));
        }
    }
}

/// Returns the coordinator's response, or the error for all of its transactions with what has
/// happened.
fn add_partitions_response(
    coordinator: NodeId,
    result: &Result<Response, SendError>,
) -> Result<&AddPartitionsToTxnResponse, (ErrorCode, String)> {
    let response = match result {
        Err(error) => {
            return Err((
                ErrorCode::NetworkException,
                format!("got no response from broker {coordinator}: {error}"),
            ));
        }
        Ok(Response::Other(kind)) if let ResponseKind::AddPartitionsToTxn(response) = &**kind => response,
        Ok(_) => return Err((ErrorCode::UnknownServerError, "got the response of another API".to_owned())),
    };
    let failed = |error: ErrorCode| format!("failed on broker {coordinator} with {}", error.name());
    match error_code(response.error_code) {
        ErrorCode::None => Ok(response),
        // Do not expose the broker's own authorization failure to clients.
        error @ ErrorCode::ClusterAuthorizationFailed => Err((ErrorCode::InvalidTxnState, failed(error))),
        error => Err((error, failed(error))),
    }
}

fn transaction_coordinator(metadata: &Metadata, transactional_id: &str) -> Result<NodeId, Rejection> {
    let Some(partitions) = metadata.partition_count(TRANSACTION_STATE_TOPIC) else {
        let reason = format!(
            "{transactional_id} has no coordinator, because {TRANSACTION_STATE_TOPIC} does not exist"
        );
        return Err(Rejection::new(ErrorCode::CoordinatorNotAvailable, reason));
    };
    let partition = partition_for(transactional_id, partitions);
    match metadata.leader_endpoint(TRANSACTION_STATE_TOPIC, partition) {
        Some((node, ..)) => Ok(node),
        None => Err(no_coordinator(TRANSACTION_STATE_TOPIC, partition, transactional_id)),
    }
}

fn transaction(txn_data: &TransactionData) -> AddPartitionsToTxnTransaction {
    let mut topics: SortedMap<&StrBytes, Vec<i32>> = SortedMap::new();
    for partition in &txn_data.partitions {
        topics.entry(&partition.topic).or_default().push(partition.partition);
    }
    let topics = topics.into_iter().map(|(name, partitions)| {
        AddPartitionsToTxnTopic::default().with_name(TopicName(name.clone())).with_partitions(partitions)
    });
    AddPartitionsToTxnTransaction::default()
        .with_transactional_id(TransactionalId(txn_data.transactional_id.clone()))
        .with_producer_id(ProducerId(txn_data.producer_id))
        .with_producer_epoch(txn_data.producer_epoch)
        .with_verify_only(!txn_data.operation.bumps_epoch())
        .with_topics(topics.collect())
}

/// Returns the errors of a transaction's partitions, mapped to codes that the client understands.
fn errors_of(response: &AddPartitionsToTxnResponse, txn_data: &TransactionData) -> PartitionErrors {
    let results = response.results_by_transaction.iter();
    let mut matching =
        results.filter(|result| result.transactional_id.0 == txn_data.transactional_id).peekable();
    if matching.peek().is_none() {
        return txn_data.fail(ErrorCode::UnknownServerError, "is missing from the coordinator's response");
    }
    let mut errors = PartitionErrors::new();
    for topic in matching.flat_map(|result| &result.topic_results) {
        for partition in &topic.results_by_partition {
            let error = error_code(partition.partition_error_code);
            if error != ErrorCode::None {
                let name = TopicPartition::new(topic.name.0.clone(), partition.partition_index);
                let rejection = txn_data.rejected_by_coordinator(&name, error);
                errors.insert(name, rejection);
            }
        }
    }
    errors
}

fn error_code(code: i16) -> ErrorCode {
    ErrorCode::from_code(code).unwrap_or(ErrorCode::UnknownServerError)
}

/// Returns the same error for all partitions of the transaction.
fn error_for_all(txn_data: &TransactionData, rejection: &Rejection) -> PartitionErrors {
    txn_data.partitions.iter().map(|partition| (partition.clone(), rejection.clone())).collect()
}

fn trace(ctx: &mut Ctx<'_>, txn_data: &TransactionData, errors: &PartitionErrors) {
    if !ctx.tracing() {
        return;
    }
    for partition in &txn_data.partitions {
        ctx.trace(TransactionEvent::TransactionVerified {
            partition: partition.clone(),
            producer_id: txn_data.producer_id,
            producer_epoch: txn_data.producer_epoch,
            error: errors.get(partition).map_or(ErrorCode::None, |rejection| rejection.code),
        });
    }
}
