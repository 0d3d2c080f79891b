//! Response handling of the transactional load producer.

use klamm_common::{NodeId, Timestamp};
use klamm_wire::messages::ResponseKind;
use klamm_wire::record::batch::BatchIter;
use klamm_wire::{ErrorCode, FetchPartition, Response};

use super::requests::PendingRequest;
use super::{Phase, Transactional, is_fencing_error};
use crate::aborted::AbortedTxnFilter;
use crate::ctx::ClientCtx;

impl Transactional {
    /// Handles the response to a pending request. `response` is `None` after a disconnect or a
    /// timeout.
    pub(super) fn on_pending_response(
        &mut self,
        ctx: &ClientCtx<'_>,
        pending: PendingRequest,
        response: Option<Response>,
    ) {
        let now = ctx.now;
        if let (PendingRequest::Read(index), Some(Response::Fetch(body))) = (&pending, &response) {
            let mut partitions = body.topics.iter().flat_map(|topic| &topic.partitions);
            let index = *index;
            return match partitions.next() {
                Some(partition) => self.on_read(now, index, partition),
                None => self.on_no_response(now, &pending),
            };
        }
        let Some(Response::Other(kind)) = response else { return self.on_no_response(now, &pending) };
        let error = error_of(&kind);
        match (pending, &*kind) {
            (PendingRequest::Coordinator(of_transactions), ResponseKind::FindCoordinator(body)) => {
                let found = body.coordinators.first().filter(|_| error == ErrorCode::None);
                let Some(found) = found.map(|found| NodeId(found.node_id.0)) else {
                    return self.schedule_retry(now);
                };
                match of_transactions {
                    true => self.coordinator = Some(found),
                    false => self.group_coordinator = Some(found),
                }
            }
            (PendingRequest::Init, ResponseKind::InitProducerId(body)) if error == ErrorCode::None => {
                self.set_id_and_epoch(body.producer_id.0, body.producer_epoch);
                self.next_at = now;
                self.enter(now, Phase::Idle);
            }
            (PendingRequest::Positions, ResponseKind::OffsetFetch(body)) if error == ErrorCode::None => {
                let topics = body.groups.iter().flat_map(|group| &group.topics);
                let fetched = topics.flat_map(|topic| &topic.partitions);
                self.positions = fetched
                    .map(|fetched| (fetched.partition_index, fetched.committed_offset.max(0)))
                    .collect();
                self.enter(now, Phase::Read);
            }
            (PendingRequest::AddPartitions(new), _) if error == ErrorCode::None => {
                if let Some(open) = &mut self.transaction {
                    open.added.extend(new);
                }
            }
            (PendingRequest::AddOffsets, _) if error == ErrorCode::None => {
                if let Some(open) = &mut self.transaction {
                    open.added_group = true;
                }
            }
            (PendingRequest::Offsets, _) if error == ErrorCode::None => {
                let commit = self.transaction.as_ref().is_some_and(|open| open.commit);
                self.enter(now, Phase::End { commit });
            }
            (PendingRequest::End { commit }, ResponseKind::EndTxn(body)) if error == ErrorCode::None => {
                if body.producer_epoch >= 0 {
                    self.set_id_and_epoch(body.producer_id.0, body.producer_epoch);
                }
                let failed = self.transaction.as_ref().is_some_and(|open| open.failed);
                self.finish(now, Some(commit));
                if failed && !self.spec.v2 {
                    // A sequence has a gap, which requires an epoch bump.
                    self.enter(now, Phase::Init { recover: true });
                }
            }
            (pending, _) => self.on_error(now, &pending, error),
        }
    }

    fn set_id_and_epoch(&mut self, producer_id: i64, epoch: i16) {
        if self.id_and_epoch != Some((producer_id, epoch)) {
            self.sequences.clear();
        }
        self.id_and_epoch = Some((producer_id, epoch));
    }

    /// Handles a request that got no response.
    fn on_no_response(&mut self, now: Timestamp, pending: &PendingRequest) {
        self.on_error(now, pending, ErrorCode::NetworkException);
    }

    fn on_error(&mut self, now: Timestamp, pending: &PendingRequest, error: ErrorCode) {
        match pending {
            PendingRequest::Positions | PendingRequest::Offsets => self.group_coordinator = None,
            PendingRequest::Read(_) => {
                if let Some(from) = &mut self.input_leaders {
                    from.refresh(now);
                }
            }
            _ => self.coordinator = None,
        }
        let retriable = error.is_retriable() || error == ErrorCode::NetworkException;
        if retriable {
            self.schedule_retry(now);
        } else if is_fencing_error(error)
            || matches!(pending, PendingRequest::Init | PendingRequest::End { .. })
        {
            self.on_fenced(now);
        } else if self.transaction.is_some() {
            self.abort(now);
        } else {
            self.schedule_retry(now);
        }
    }

    /// Starts the next transaction with the committed records fetched from the input topic.
    fn on_read(&mut self, now: Timestamp, index: usize, body: &FetchPartition) {
        let partition = i32::try_from(index).unwrap_or(i32::MAX);
        self.input_partition = index + 1;
        if body.error_code == ErrorCode::OffsetOutOfRange {
            // Records were deleted: skip to the log start offset.
            let position = self.positions.entry(partition).or_default();
            *position = (*position).max(body.log_start_offset);
            return self.schedule_retry(now);
        }
        if body.error_code != ErrorCode::None {
            return self.on_error(now, &PendingRequest::Read(index), ErrorCode::NetworkException);
        }
        let from = self.positions.get(&partition).copied().unwrap_or(0);
        let max_records = self.spec.max_records() as usize;
        let mut filter = AbortedTxnFilter::new(body.aborted_transactions.clone().unwrap_or_default());
        let (mut offsets, mut next) = (Vec::new(), from);
        for batch in BatchIter::new(body.records.concat().into()).flatten() {
            let skipped = filter.should_skip(&batch).unwrap_or(true);
            let header = &batch.header;
            if header.last_offset() < from {
                continue;
            }
            for offset in header.base_offset.max(from)..header.next_offset() {
                if offsets.len() == max_records {
                    break;
                }
                if !skipped && offset >= 0 {
                    offsets.push(offset as u64);
                }
                next = offset + 1;
            }
        }
        if offsets.is_empty() {
            self.positions.insert(partition, next);
            return self.schedule_retry(now);
        }
        self.begin_transaction_with(now, offsets, Some((partition, next)));
    }
}

/// Returns the first error in a response.
fn error_of(kind: &ResponseKind) -> ErrorCode {
    let first = |mut codes: Box<dyn Iterator<Item = i16> + '_>| codes.find(|code| *code != 0).unwrap_or(0);
    let code = match kind {
        ResponseKind::FindCoordinator(body) => {
            first(Box::new(body.coordinators.iter().map(|found| found.error_code)))
        }
        ResponseKind::InitProducerId(body) => body.error_code,
        ResponseKind::EndTxn(body) => body.error_code,
        ResponseKind::AddOffsetsToTxn(body) => body.error_code,
        ResponseKind::AddPartitionsToTxn(body) => {
            let topics = body.results_by_topic_v3_and_below.iter();
            let partitions = topics.flat_map(|topic| &topic.results_by_partition);
            first(Box::new(partitions.map(|partition| partition.partition_error_code)))
        }
        ResponseKind::TxnOffsetCommit(body) => {
            let partitions = body.topics.iter().flat_map(|topic| &topic.partitions);
            first(Box::new(partitions.map(|partition| partition.error_code)))
        }
        ResponseKind::OffsetFetch(body) => {
            let groups = body.groups.iter();
            let codes = groups.flat_map(|group| {
                let partitions = group.topics.iter().flat_map(|topic| &topic.partitions);
                [group.error_code].into_iter().chain(partitions.map(|fetched| fetched.error_code))
            });
            first(Box::new(codes))
        }
        _ => ErrorCode::UnknownServerError.code(),
    };
    ErrorCode::from_code(code).unwrap_or(ErrorCode::UnknownServerError)
}
