//! Reports the status of each record of a producer, and what a pending one waits for.

use klamm_common::NodeId;
use klamm_sorted::DynSort as _;
use klamm_wire::ErrorCode;
use klamm_world::{NodeState, World};

use super::discovery::Lookup;
use super::{Batch, Producer, RecordPosition, State};
use crate::backend::{Backend, SendConditions};
use crate::report::{RecordResult, SendStatus};
use crate::run::step_error::StepError;

/// The errors that a broker returns only before it appends a batch.
const REJECTIONS: &[ErrorCode] = &[
    ErrorCode::NotEnoughReplicas,
    ErrorCode::MessageTooLarge,
    ErrorCode::RecordListTooLarge,
    ErrorCode::InvalidRecord,
    ErrorCode::InvalidTimestamp,
    ErrorCode::TopicAuthorizationFailed,
    ErrorCode::OutOfOrderSequenceNumber,
    ErrorCode::InvalidProducerEpoch,
    ErrorCode::InvalidTxnState,
    ErrorCode::CorruptMessage,
    ErrorCode::InvalidTopicException,
    ErrorCode::InvalidRequiredAcks,
    ErrorCode::InvalidProducerIdMapping,
    ErrorCode::UnknownProducerId,
    ErrorCode::TransactionalIdAuthorizationFailed,
];

/// The errors that can also follow the append, but only while a request with `acks=all` waits in
/// the purgatory (`Partition.checkEnoughReplicasReachOffset`).
const LEADERSHIP_ERRORS: &[ErrorCode] = &[ErrorCode::NotLeaderOrFollower, ErrorCode::UnknownTopicOrPartition];

/// What the report needs to know about a batch.
#[derive(Debug, Clone, Default)]
pub(super) struct Progress {
    /// The number of records that the producer had queued before the batch.
    pub(super) index: usize,
    /// The number of attempts that were not sent, or that a broker has rejected before the append.
    rejections: usize,
    /// Whether an error in the response to the latest attempt can be that of a fault that fires
    /// after the append.
    may_fail_after_append: bool,
    /// The error of the latest attempt that is being retried.
    pub(super) last_error: Option<StepError>,
    /// The latest status that was reported while the batch was pending.
    reported: Option<SendStatus>,
}

impl Progress {
    /// Notes the conditions under which a Produce request is sent.
    pub(super) fn on_send(&mut self, conditions: SendConditions) {
        self.may_fail_after_append = conditions == SendConditions::ErrorAfterHandling;
        if conditions == SendConditions::ConnectionRefused {
            self.rejections += 1;
        }
    }

    /// Notes the error code of a Produce response.
    pub(super) fn on_response(&mut self, code: i16, acks: i16) {
        let Some(error) = ErrorCode::from_code(code) else { return };
        let is_rejection = REJECTIONS.contains(&error) || (acks != -1 && LEADERSHIP_ERRORS.contains(&error));
        if is_rejection && !self.may_fail_after_append {
            self.rejections += 1;
        }
    }
}

impl Producer {
    /// Queues a batch and numbers its records.
    pub(super) fn enqueue(&mut self, mut batch: Batch) {
        batch.progress.index = self.record_count;
        if !batch.is_load {
            for (in_batch, name) in batch.records.iter().enumerate() {
                self.named.insert(name.clone(), RecordPosition { batch: self.record_count, in_batch });
            }
        }
        self.record_count += batch.records.len();
        self.batches.push_back(batch);
    }

    /// Notes the final result of a batch.
    pub(super) fn on_complete(&mut self, at: usize, error: &StepError, offset: i64) {
        let batch = &self.batches[at];
        let status = if !error.is_none() {
            // A batch that expires has failed because of the error of its last attempt.
            let has_expired = error.is_one_of(&[ErrorCode::RequestTimedOut]);
            for error in batch.progress.last_error.iter().filter(|_| has_expired).chain([error]) {
                if !self.final_errors.contains(error) {
                    self.final_errors.push(error.clone());
                }
            }
            let may_be_written = batch.attempts.len() > batch.progress.rejections;
            SendStatus::Failed { error: error.to_string(), may_be_written }
        } else if batch.acks == 0 {
            SendStatus::Unacknowledged
        } else {
            SendStatus::Acknowledged { offset }
        };
        self.push_record_result(at, status);
    }

    /// Returns `true` if the producer has given up on a batch after this error.
    pub(in crate::run) fn has_given_up_after(&self, code: ErrorCode) -> bool {
        self.final_errors.contains(&code.into())
    }

    /// Takes the status of the records that are new or have changed since the last call.
    pub(in crate::run) fn take_record_results(&mut self, backend: &impl Backend) -> Vec<RecordResult> {
        for at in 0..self.batches.len() {
            let Some(reason) = self.wait_reason(at, backend) else { continue };
            let progress = &mut self.batches[at].progress;
            let status =
                SendStatus::Waiting { reason, error: progress.last_error.as_ref().map(StepError::to_string) };
            if progress.reported.as_ref() != Some(&status) {
                progress.reported = Some(status.clone());
                self.push_record_result(at, status);
            }
        }
        let mut results = std::mem::take(&mut self.record_results);
        results.dyn_sort_by_key(|result| result.index);
        results
    }

    fn push_record_result(&mut self, at: usize, status: SendStatus) {
        let batch = &self.batches[at];
        let result = RecordResult {
            producer: self.spec.name.clone(),
            partition: batch.to.clone(),
            index: batch.progress.index,
            names: batch.records.clone(),
            status,
        };
        match self.record_results.last_mut() {
            Some(last) if last.is_continued_by(&result) => last.names.extend(result.names),
            _ => self.record_results.push(result),
        }
    }

    /// Describes what a batch waits for, or returns `None` if it has its result.
    fn wait_reason(&self, at: usize, backend: &impl Backend) -> Option<String> {
        let batch = &self.batches[at];
        let api = match batch.state {
            State::Done(_) => return None,
            State::Waiting(_) => return Some(self.delay_reason(at)),
            State::AwaitingLookup { lookup: Lookup::ProducerId, .. } => "InitProducerId",
            State::AwaitingLookup { lookup: Lookup::Coordinator, .. } => "FindCoordinator",
            State::AwaitingAddPartition(_) => "AddPartitionsToTxn",
            State::AwaitingLookup { lookup: Lookup::Metadata, .. } => "Metadata",
            State::AwaitingProduce(..) => "Produce",
        };
        let broker = batch.last_broker?;
        let is_queued = self.batches.range(..at).any(|earlier| {
            matches!(earlier.state, State::AwaitingProduce(..)) && earlier.last_broker == Some(broker)
        });
        let detail =
            backend.with_world(|world| broker_detail(world, broker, batch, is_queued)).unwrap_or_default();
        Some(format!("The producer is waiting for the {api} response of broker {broker}{detail}."))
    }

    /// Describes why a batch has no request in flight.
    fn delay_reason(&self, at: usize) -> String {
        let batch = &self.batches[at];
        if self.is_blocked(at) {
            return "The producer keeps the order of a partition's records, and earlier ones have no result yet.".to_owned();
        }
        if self.spec.idempotent && self.id_and_epoch.is_none() {
            return "An idempotent producer first needs a producer id, which a running broker must get from the \
                    controller."
                .to_owned();
        }
        match &batch.progress.last_error {
            Some(error) => {
                format!("The last attempt failed with {error}. The producer retries after a backoff.")
            }
            None => "The producer is about to send its next request.".to_owned(),
        }
    }
}

/// Returns a clause about why a broker may not have responded to a batch's request, if one applies.
/// `is_queued` means that an earlier request is in flight on the same connection.
fn broker_detail(world: &World, broker: NodeId, batch: &Batch, is_queued: bool) -> &'static str {
    let state = world.nodes().into_iter().find(|node| node.node == broker).map(|node| node.state);
    let is_produce = matches!(batch.state, State::AwaitingProduce(..));
    let is_deposed =
        world.last_known_partition(&batch.to).is_some_and(|status| status.leader != Some(broker));
    match state {
        Some(NodeState::Paused) => ", which is paused",
        Some(NodeState::Down) => ", which is down",
        Some(NodeState::Waiting) => ", which is still starting",
        _ if is_queued => ", which handles the producer's requests one at a time",
        _ if is_produce && is_deposed => ", which is not the current leader",
        _ if is_produce && batch.acks == -1 => {
            ". With acks=all, the leader acknowledges only committed records"
        }
        _ => "",
    }
}
