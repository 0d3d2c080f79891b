//! Sends transaction markers to the partition leaders until every partition has one
//! (`TransactionMarkerChannelManager`, `TransactionMarkerRequestCompletionHandler`).
//!
//! Each broker has at most one WriteTxnMarkers request in flight, which carries all markers queued
//! for it. A failed marker is sent to the current leader after [`RETRY_BACKOFF`]. Kafka waits
//! equally long before it reconnects, but does not wait after an error response.

use std::time::Duration;

use klamm_common::state::TransactionState;
use klamm_common::{Ctx, NodeId, Rejection, SendError, TopicPartition, TransactionEvent};
use klamm_sorted::SortedMap;
use klamm_wire::messages::{ResponseKind, WriteTxnMarkersRequest};
use klamm_wire::{ErrorCode, Response, StrBytes};

use super::change::{Completion, CompletionAction};
use super::outbox::Marker;
use super::{TransactionCoordinator, TransactionTimer, rejections};
use crate::host::{Host, Leader};

/// The backoff before a retry (the sender's `reconnect.backoff.ms`).
const RETRY_BACKOFF: Duration = Duration::from_millis(50);

impl TransactionCoordinator {
    /// Prepares the final transition of a prepared transaction.
    pub(super) fn prepare_completion(
        &mut self,
        ctx: &Ctx<'_>,
        transactional_id: &StrBytes,
    ) -> Result<Completion, Rejection> {
        let (epoch, metadata) = self.transaction(transactional_id)?;
        let metadata = metadata.ok_or_else(|| rejections::reloaded(transactional_id))?;
        let transit = metadata.prepare_complete(ctx.wall.millis())?;
        Ok(Completion { transactional_id: transactional_id.clone(), epoch, transit })
    }

    /// Like [`Self::send_markers`], for a prepared transaction found while loading the log.
    pub(super) fn resume_markers(&mut self, host: &mut dyn Host, ctx: &mut Ctx<'_>, id: &StrBytes) {
        if let Ok(completion) = self.prepare_completion(ctx, id) {
            self.send_markers(host, ctx, completion);
        }
    }

    /// Queues the markers of a prepared transaction, and completes it if no partition needs one.
    pub(super) fn send_markers(&mut self, host: &mut dyn Host, ctx: &mut Ctx<'_>, completion: Completion) {
        let partition = self.partition_for(&completion.transactional_id);
        let Ok((epoch, Some(metadata))) = self.transaction(&completion.transactional_id) else { return };
        let id = completion.transactional_id.clone();
        let current = &metadata.current;
        let marker = Marker {
            partition,
            transactional_id: id.clone(),
            coordinator_epoch: epoch,
            producer_id: current.producer_id,
            producer_epoch: current.producer_epoch,
            commit: current.state == TransactionState::PrepareCommit,
            version: current.client_version,
            partitions: current.partitions.iter().cloned().collect(),
        };
        self.markers.completions.insert(id.clone(), completion);
        self.enqueue_marker(host, marker);
        self.complete_if_marked(host, ctx, &id);
    }

    /// Queues markers by partition leader. A deleted partition needs no marker.
    fn enqueue_marker(&mut self, host: &dyn Host, marker: Marker) {
        let mut by_leader: SortedMap<Option<NodeId>, Vec<TopicPartition>> = SortedMap::new();
        for partition in &marker.partitions {
            let leader = match host.leader(partition) {
                Leader::Broker(leader) => Some(leader),
                Leader::Unavailable => None,
                Leader::UnknownPartition => {
                    self.remove_marked_partition(&marker, partition);
                    continue;
                }
            };
            by_leader.entry(leader).or_default().push(partition.clone());
        }
        for (leader, partitions) in by_leader {
            let part = Marker { partitions, ..marker.clone() };
            match leader {
                Some(leader) => self.markers.queues.entry(leader).or_default().push(part),
                None => self.markers.leaderless.push(part),
            }
        }
    }

    /// Removes a partition from its transaction, because it has its marker or needs none.
    fn remove_marked_partition(&mut self, marker: &Marker, partition: &TopicPartition) {
        if let Ok((epoch, Some(metadata))) = self.transaction(&marker.transactional_id)
            && epoch == marker.coordinator_epoch
            && metadata.current.state.is_prepared()
        {
            metadata.current.partitions.remove(partition);
        }
    }

    /// Whether this coordinator is still responsible for these markers: the transaction is prepared
    /// and the coordinator epoch is unchanged. This is true even if another partition's marker
    /// failed with a fatal error. The transaction then never completes, but its other partitions
    /// still get their markers.
    fn is_responsible_for(&mut self, marker: &Marker) -> bool {
        matches!(
            self.transaction(&marker.transactional_id),
            Ok((epoch, Some(metadata)))
                if epoch == marker.coordinator_epoch && metadata.current.state.is_prepared()
        )
    }

    /// Sends the queued markers to every broker that has no request in flight.
    pub fn flush_markers(&mut self, host: &mut dyn Host, ctx: &mut Ctx<'_>) {
        let metadata_offset = host.applied_metadata_offset();
        if !self.markers.leaderless.is_empty() && metadata_offset != self.markers.checked_metadata_offset {
            for marker in std::mem::take(&mut self.markers.leaderless) {
                let id = marker.transactional_id.clone();
                self.enqueue_marker(host, marker);
                self.complete_if_marked(host, ctx, &id);
            }
        }
        self.markers.checked_metadata_offset = metadata_offset;
        if self.markers.queues.is_empty() {
            return;
        }
        let busy = &self.markers.in_flight;
        let idle: Vec<NodeId> =
            self.markers.queues.keys().copied().filter(|leader| !busy.contains_key(leader)).collect();
        for leader in idle {
            let Some(markers) = self.markers.queues.remove(&leader).filter(|markers| !markers.is_empty())
            else {
                continue;
            };
            if ctx.tracing() {
                for marker in &markers {
                    ctx.trace(TransactionEvent::TransactionMarkersSent {
                        transactional_id: marker.transactional_id.clone(),
                        to: leader,
                        outcome: if marker.commit { "commit" } else { "abort" },
                        partitions: marker.partitions.clone(),
                        coordinator_epoch: marker.coordinator_epoch,
                    });
                }
            }
            let request = WriteTxnMarkersRequest::default()
                .with_markers(markers.iter().map(Marker::to_request).collect());
            host.send_markers(ctx, leader, request);
            self.markers.in_flight.insert(leader, markers);
        }
    }

    /// Handles a WriteTxnMarkers response or a send failure.
    pub fn on_markers_response(
        &mut self,
        host: &mut dyn Host,
        ctx: &mut Ctx<'_>,
        leader: NodeId,
        result: &Result<Response, SendError>,
    ) {
        let Some(markers) = self.markers.in_flight.remove(&leader) else { return };
        let errors_by_id = errors_by_producer(result);
        for marker in markers {
            if !self.is_responsible_for(&marker) {
                self.drop_completion(&marker);
                continue;
            }
            let mut to_retry = Vec::new();
            let mut abandoned = false;
            for partition in &marker.partitions {
                let error = errors_by_id
                    .get(&marker.producer_id)
                    .and_then(|errors| errors.get(partition))
                    .copied()
                    .unwrap_or(ErrorCode::NetworkException);
                match marker_status(error) {
                    MarkerStatus::Written => self.remove_marked_partition(&marker, partition),
                    MarkerStatus::Retry => to_retry.push(partition.clone()),
                    MarkerStatus::Abandoned => {
                        abandoned = true;
                        self.trace_abandoned(ctx, &marker, partition, error);
                    }
                }
            }
            if abandoned {
                self.drop_completion(&marker);
            } else if to_retry.is_empty() {
                self.complete_if_marked(host, ctx, &marker.transactional_id);
            } else {
                self.markers.retries.push(Marker { partitions: to_retry, ..marker });
                self.schedule_retry(host, ctx);
            }
        }
    }

    fn trace_abandoned(
        &self,
        ctx: &mut Ctx<'_>,
        marker: &Marker,
        partition: &TopicPartition,
        error: ErrorCode,
    ) {
        if ctx.tracing() {
            ctx.trace(TransactionEvent::MarkerGivenUp {
                transactional_id: marker.transactional_id.clone(),
                partition: partition.clone(),
                error: error.name(),
            });
        }
    }

    fn drop_completion(&mut self, marker: &Marker) {
        let completions = &mut self.markers.completions;
        if completions
            .get(&marker.transactional_id)
            .is_some_and(|waiting| waiting.epoch == marker.coordinator_epoch)
        {
            completions.remove(&marker.transactional_id);
        }
    }

    /// Completes a transaction once every partition has its marker.
    fn complete_if_marked(&mut self, host: &mut dyn Host, ctx: &mut Ctx<'_>, id: &StrBytes) {
        let Ok((_, Some(metadata))) = self.transaction(id) else { return };
        if metadata.current.partitions.is_empty()
            && let Some(completion) = self.markers.completions.remove(id)
        {
            self.write_completion(host, ctx, completion);
        }
    }

    fn write_completion(&mut self, host: &mut dyn Host, ctx: &mut Ctx<'_>, completion: Completion) {
        let (id, epoch) = (completion.transactional_id.clone(), completion.epoch);
        let transit = completion.transit.clone();
        self.append(host, ctx, &id, epoch, transit, CompletionAction::Complete(completion));
    }

    /// Handles the result of writing a transaction's final record. A failed write is retried,
    /// unless another coordinator has taken over.
    pub(super) fn on_completion_written(
        &mut self,
        host: &mut dyn Host,
        ctx: &Ctx<'_>,
        completion: Completion,
        result: &Result<(), Rejection>,
    ) {
        if result.as_ref().is_err_and(|rejection| rejection.code == ErrorCode::CoordinatorNotAvailable) {
            self.markers.write_retries.push(completion);
            self.schedule_retry(host, ctx);
        }
    }

    fn schedule_retry(&self, host: &mut dyn Host, ctx: &Ctx<'_>) {
        let timer = TransactionTimer::Retry.into();
        if !host.has_timer(&timer) {
            host.set_timer(timer, ctx.now + RETRY_BACKOFF);
        }
    }

    /// Retries the failed completion records and markers.
    pub(super) fn retry(&mut self, host: &mut dyn Host, ctx: &mut Ctx<'_>) {
        for completion in std::mem::take(&mut self.markers.write_retries) {
            self.write_completion(host, ctx, completion);
        }
        for marker in std::mem::take(&mut self.markers.retries) {
            if self.is_responsible_for(&marker) {
                let id = marker.transactional_id.clone();
                self.enqueue_marker(host, marker);
                self.complete_if_marked(host, ctx, &id);
            }
        }
    }
}

/// The outcome of a marker for one partition.
enum MarkerStatus {
    /// The marker is written, or is not needed.
    Written,
    /// The marker must be retried, possibly on another broker.
    Retry,
    /// A newer coordinator or producer has fenced the marker.
    Abandoned,
}

const fn marker_status(error: ErrorCode) -> MarkerStatus {
    match error {
        ErrorCode::None
        | ErrorCode::UnsupportedForMessageFormat
        // A broker that is too old for markers has no transactional records either.
        | ErrorCode::UnsupportedVersion => MarkerStatus::Written,
        ErrorCode::UnknownTopicOrPartition
        | ErrorCode::NotLeaderOrFollower
        | ErrorCode::NotEnoughReplicas
        | ErrorCode::NotEnoughReplicasAfterAppend
        | ErrorCode::RequestTimedOut
        | ErrorCode::KafkaStorageError
        // No response.
        | ErrorCode::NetworkException => MarkerStatus::Retry,
        _ => MarkerStatus::Abandoned,
    }
}

/// Returns each partition's error in a response, by producer id. The result is empty if there was
/// no response.
fn errors_by_producer(
    result: &Result<Response, SendError>,
) -> SortedMap<i64, SortedMap<TopicPartition, ErrorCode>> {
    let mut errors: SortedMap<i64, SortedMap<TopicPartition, ErrorCode>> = SortedMap::new();
    let Ok(Response::Other(kind)) = result else { return errors };
    let ResponseKind::WriteTxnMarkers(response) = &**kind else { return errors };
    for marker in &response.markers {
        let producer_errors = errors.entry(marker.producer_id.0).or_default();
        for topic in &marker.topics {
            for partition in &topic.partitions {
                let error =
                    ErrorCode::from_code(partition.error_code).unwrap_or(ErrorCode::UnknownServerError);
                let name = TopicPartition::new(topic.name.0.clone(), partition.partition_index);
                producer_errors.insert(name, error);
            }
        }
    }
    errors
}
