//! What an error code requires of a client. [`ErrorCode::is_retriable`] completes these rules.

use klamm_wire::messages::ResponseKind;
use klamm_wire::{ErrorCode, Response};

use super::response_kind;

/// Returns the error with this code, or `UNKNOWN_SERVER_ERROR` for an unknown code
/// (`Errors.forCode`).
pub fn for_code(code: i16) -> ErrorCode {
    ErrorCode::from_code(code).unwrap_or(ErrorCode::UnknownServerError)
}

/// Returns the first error in a response that has only errors to report, or in which one error
/// fails the whole request. Any other response yields `UNKNOWN_SERVER_ERROR`.
pub fn first_error(response: &Response) -> ErrorCode {
    for_code(match response_kind(response) {
        Some(ResponseKind::InitProducerId(body)) => body.error_code,
        Some(ResponseKind::EndTxn(body)) => body.error_code,
        Some(ResponseKind::AddOffsetsToTxn(body)) => body.error_code,
        Some(ResponseKind::Heartbeat(body)) => body.error_code,
        Some(ResponseKind::SaslAuthenticate(body)) => body.error_code,
        Some(ResponseKind::AddPartitionsToTxn(body)) => {
            let topics = body.results_by_topic_v3_and_below.iter();
            first(topics.flat_map(|topic| &topic.results_by_partition).map(|it| it.partition_error_code))
        }
        Some(ResponseKind::TxnOffsetCommit(body)) => {
            first(body.topics.iter().flat_map(|topic| &topic.partitions).map(|it| it.error_code))
        }
        Some(ResponseKind::OffsetCommit(body)) => {
            first(body.topics.iter().flat_map(|topic| &topic.partitions).map(|it| it.error_code))
        }
        Some(ResponseKind::ListOffsets(body)) => {
            first(body.topics.iter().flat_map(|topic| &topic.partitions).map(|it| it.error_code))
        }
        Some(ResponseKind::OffsetFetch(body)) => {
            let topics = body.topics.iter().flat_map(|topic| &topic.partitions).map(|it| it.error_code);
            let groups = body.groups.iter().flat_map(|group| {
                let partitions = group.topics.iter().flat_map(|topic| &topic.partitions);
                [group.error_code].into_iter().chain(partitions.map(|it| it.error_code))
            });
            first([body.error_code].into_iter().chain(topics).chain(groups))
        }
        _ => ErrorCode::UnknownServerError.code(),
    })
}

fn first(mut codes: impl Iterator<Item = i16>) -> i16 {
    codes.find(|code| *code != 0).unwrap_or(0)
}

/// Returns `true` if a Produce response with this error acknowledges the batch
/// (`Sender.completeBatch`).
pub const fn is_acknowledgement(error: ErrorCode) -> bool {
    matches!(error, ErrorCode::None | ErrorCode::DuplicateSequenceNumber)
}

/// Returns `true` if a batch may be in the log despite this error. This includes the errors of a
/// leader that loses leadership while it waits for its followers: it has appended the batch, and
/// they may have it too.
pub const fn may_be_appended(error: ErrorCode) -> bool {
    matches!(
        error,
        ErrorCode::NetworkException
            | ErrorCode::RequestTimedOut
            | ErrorCode::NotEnoughReplicasAfterAppend
            | ErrorCode::UnknownServerError
            | ErrorCode::KafkaStorageError
            | ErrorCode::NotLeaderOrFollower
            | ErrorCode::FencedLeaderEpoch
            | ErrorCode::UnknownTopicOrPartition
    )
}

/// Returns `true` if the error requires a metadata refresh (`InvalidMetadataException`).
pub const fn is_invalid_metadata(error: ErrorCode) -> bool {
    matches!(
        error,
        ErrorCode::NetworkException
            | ErrorCode::NotLeaderOrFollower
            | ErrorCode::LeaderNotAvailable
            | ErrorCode::UnknownTopicOrPartition
            | ErrorCode::KafkaStorageError
            | ErrorCode::ReplicaNotAvailable
            | ErrorCode::FencedLeaderEpoch
            | ErrorCode::UnknownTopicId
            | ErrorCode::InconsistentTopicId
            | ErrorCode::ListenerNotFound
    )
}

/// Returns `true` if the client must find its coordinator again.
pub const fn is_invalid_coordinator(error: ErrorCode) -> bool {
    matches!(error, ErrorCode::NotCoordinator | ErrorCode::CoordinatorNotAvailable)
}

/// Returns `true` if the error is fatal to an idempotent producer
/// (`TransactionManager.maybeTransitionToErrorState`).
pub const fn is_fatal_to_producer(error: ErrorCode) -> bool {
    matches!(
        error,
        ErrorCode::ClusterAuthorizationFailed
            | ErrorCode::ProducerFenced
            | ErrorCode::UnsupportedVersion
            | ErrorCode::InvalidProducerIdMapping
    )
}

/// Returns `true` if a transactional producer has been fenced and needs a new epoch. It recovers
/// from any other non-retriable error by aborting its transaction.
pub const fn is_fencing(error: ErrorCode) -> bool {
    matches!(
        error,
        ErrorCode::InvalidProducerEpoch
            | ErrorCode::ProducerFenced
            | ErrorCode::InvalidProducerIdMapping
            | ErrorCode::InvalidTxnState
            | ErrorCode::TransactionCoordinatorFenced
    )
}
