//! Response handling of the transactional load producer.

use klamm_common::Timestamp;
use klamm_wire::messages::ResponseKind;
use klamm_wire::{ErrorCode, FetchPartition, Response};

use super::requests::PendingRequest;
use super::{Phase, Transactional};
use crate::ctx::ClientCtx;
use crate::rules::metadata::{self, CoordinatorType};
use crate::rules::{errors, fetch, response_kind, transaction};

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
        let Some((response, kind)) = response.as_ref().and_then(|it| Some((it, response_kind(it)?))) else {
            return self.on_no_response(now, &pending);
        };
        let error = errors::first_error(response);
        match (pending, kind) {
            (PendingRequest::Coordinator(kind), ResponseKind::FindCoordinator(_)) => {
                match (metadata::coordinator(response), kind) {
                    (Ok(found), CoordinatorType::Transaction) => self.coordinator = Some(found),
                    (Ok(found), CoordinatorType::Group) => self.group_coordinator = Some(found),
                    (Err(_), _) => self.schedule_retry(now),
                }
            }
            (PendingRequest::Init, _) if error == ErrorCode::None => {
                self.update_id_and_epoch(response);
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
            (PendingRequest::End { commit }, _) if error == ErrorCode::None => {
                self.update_id_and_epoch(response);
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

    /// Adopts the producer id and epoch that a response assigns. If they change, the sequences
    /// restart.
    fn update_id_and_epoch(&mut self, response: &Response) {
        let assigned = transaction::assigned_producer(response);
        if assigned.is_some() && assigned != self.id_and_epoch {
            self.sequences.clear();
            self.id_and_epoch = assigned;
        }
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
        if error.is_retriable() {
            self.schedule_retry(now);
        } else if errors::is_fencing(error)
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
        let (mut offsets, mut next) = (Vec::new(), from);
        for fetched in fetch::batches(body, true).flatten() {
            let header = &fetched.batch.header;
            if header.last_offset() < from {
                continue;
            }
            for offset in header.base_offset.max(from)..header.next_offset() {
                if offsets.len() == max_records {
                    break;
                }
                if fetched.is_visible && offset >= 0 {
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
