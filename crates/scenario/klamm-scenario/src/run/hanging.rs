//! Manually aborts hanging transactions (KIP-664).

use klamm_common::TopicPartition;
use klamm_wire::messages::describe_producers_request::TopicRequest;
use klamm_wire::messages::describe_producers_response::ProducerState;
use klamm_wire::messages::write_txn_markers_request::{WritableTxnMarker, WritableTxnMarkerTopic};
use klamm_wire::messages::{DescribeProducersRequest, ResponseKind, TopicName, WriteTxnMarkersRequest};
use klamm_wire::{ApiKey, ErrorCode, Request, Response};

use super::step_error::StepError;
use super::{ADMIN_CLIENT, Runner};
use crate::backend::{Backend, RequestOutcome};

impl<T: Backend> Runner<T> {
    /// Aborts the open transaction that starts at the given offset, or else the earliest one, as
    /// `kafka-transactions.sh abort` does. It looks up the producer at the partition's leader and
    /// sends the leader an abort marker, bypassing the coordinator.
    pub(super) fn abort_hanging_transaction(&mut self, of: &TopicPartition, start: Option<i64>) -> StepError {
        let request = DescribeProducersRequest::default().with_topics(vec![
            TopicRequest::default()
                .with_name(TopicName(of.topic.clone()))
                .with_partition_indexes(vec![of.partition]),
        ]);
        let described =
            self.send_to_leader(of, ApiKey::DescribeProducers, 0, Request::DescribeProducers(request));
        let producers = match described.as_ref().map_err(Clone::clone).and_then(producers) {
            Ok(producers) => producers,
            Err(error) => return error,
        };
        let matches_start = |producer: &&ProducerState| match start {
            Some(start) => producer.current_txn_start_offset == start,
            None => producer.current_txn_start_offset >= 0,
        };
        let open =
            producers.iter().filter(matches_start).min_by_key(|producer| producer.current_txn_start_offset);
        // Kafka's tool prints a message in this case instead of an error code.
        let Some(producer) = open else { return ErrorCode::InvalidTxnState.into() };
        let marker = WritableTxnMarker::default()
            .with_producer_id(producer.producer_id)
            .with_producer_epoch(i16::try_from(producer.producer_epoch).unwrap_or(-1))
            .with_coordinator_epoch(producer.coordinator_epoch.max(0))
            .with_topics(vec![
                WritableTxnMarkerTopic::default()
                    .with_name(TopicName(of.topic.clone()))
                    .with_partition_indexes(vec![of.partition]),
            ]);
        let request = WriteTxnMarkersRequest::default().with_markers(vec![marker]);
        match self.send_to_leader(of, ApiKey::WriteTxnMarkers, 1, Request::WriteTxnMarkers(request)) {
            Ok(response) => write_markers_error(&response),
            Err(error) => error,
        }
    }

    fn send_to_leader(
        &mut self,
        of: &TopicPartition,
        key: ApiKey,
        version: i16,
        request: Request,
    ) -> Result<Response, StepError> {
        let leader = self.backend.partition(&of.topic, of.partition).and_then(|status| status.leader);
        let leader = leader.ok_or(ErrorCode::LeaderNotAvailable)?;
        let ticket = self.backend.send(ADMIN_CLIENT, leader, key, version, request);
        match self.await_admin_response(ticket) {
            Some(RequestOutcome::Response(response)) => Ok(*response),
            _ => Err(StepError::Disconnected),
        }
    }
}

fn producers(response: &Response) -> Result<Vec<ProducerState>, StepError> {
    let Response::Other(kind) = response else { return Err(StepError::Disconnected) };
    let ResponseKind::DescribeProducers(response) = &**kind else { return Err(StepError::Disconnected) };
    let partition = response.topics.first().and_then(|topic| topic.partitions.first());
    match partition {
        Some(partition) if partition.error_code == 0 => Ok(partition.active_producers.clone()),
        other => Err(StepError::from_code(other.map_or(-1, |partition| partition.error_code))),
    }
}

fn write_markers_error(response: &Response) -> StepError {
    let Response::Other(kind) = response else { return StepError::Disconnected };
    let ResponseKind::WriteTxnMarkers(response) = &**kind else { return StepError::Disconnected };
    let topic = response.markers.first().and_then(|marker| marker.topics.first());
    StepError::from_code(
        topic.and_then(|topic| topic.partitions.first()).map_or(-1, |partition| partition.error_code),
    )
}
