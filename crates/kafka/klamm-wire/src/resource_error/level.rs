//! The level of a response at which Kafka returns each error code.

use super::scope::Scope;
use crate::{ErrorCode, Request};

/// The part of a request that an error fails.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Level {
    Request,
    /// One of several groups, with all of its topics.
    Group,
    /// The smallest part that the request names, such as a partition.
    Resource,
    /// A partition in the description of a topic.
    DescribedPartition,
}

impl Level {
    pub(super) const fn of(request: &Request, version: i16, scope: &Scope, code: ErrorCode) -> Self {
        use ErrorCode as E;
        // Kafka returns these at any level, so the scope selects one.
        let is_general = matches!(code, E::UnknownServerError | E::InvalidRequest | E::RequestTimedOut);
        let concerns_no_topic = is_general && !scope.names_topics();
        let fails_group = concerns_no_topic || is_coordinator_error(code);
        match request {
            _ if is_request_error(code) => Self::Request,
            Request::Metadata(_) | Request::DescribeTopicPartitions(_) => match code {
                E::LeaderNotAvailable | E::ListenerNotFound | E::ReplicaNotAvailable => {
                    Self::DescribedPartition
                }
                _ => Self::Resource,
            },
            Request::OffsetFetch(_) if fails_group && version >= 8 => Self::Group,
            Request::DescribeShareGroupOffsets(_) if fails_group => Self::Group,
            Request::OffsetFetch(_)
            | Request::OffsetCommit(_)
            | Request::OffsetDelete(_)
            | Request::TxnOffsetCommit(_)
            | Request::AddPartitionsToTxn(_)
            | Request::AlterShareGroupOffsets(_)
            | Request::DeleteShareGroupOffsets(_)
                if fails_group =>
            {
                Self::Request
            }
            Request::Produce(_) if matches!(code, E::TransactionalIdAuthorizationFailed) => Self::Request,
            Request::ShareFetch(_) | Request::ShareAcknowledge(_)
                if concerns_no_topic || matches!(code, E::GroupAuthorizationFailed) =>
            {
                Self::Request
            }
            Request::Fetch(_) | Request::ElectLeaders(_) | Request::AlterPartitionReassignments(_)
                if concerns_no_topic =>
            {
                Self::Request
            }
            _ => Self::Resource,
        }
    }
}

/// Returns `true` for an error about the receiver, the session or the request itself.
const fn is_request_error(code: ErrorCode) -> bool {
    matches!(
        code,
        ErrorCode::ClusterAuthorizationFailed
            | ErrorCode::FetchSessionIdNotFound
            | ErrorCode::FetchSessionTopicIdError
            | ErrorCode::InvalidFetchSessionEpoch
            | ErrorCode::InvalidRequiredAcks
            | ErrorCode::InvalidShareSessionEpoch
            | ErrorCode::NotController
            | ErrorCode::RebootstrapRequired
            | ErrorCode::ShareSessionLimitReached
            | ErrorCode::ShareSessionNotFound
            | ErrorCode::UnsupportedVersion
    )
}

/// Returns `true` for an error about a group, a transaction or their coordinator.
const fn is_coordinator_error(code: ErrorCode) -> bool {
    matches!(
        code,
        ErrorCode::ConcurrentTransactions
            | ErrorCode::CoordinatorLoadInProgress
            | ErrorCode::CoordinatorNotAvailable
            | ErrorCode::FencedInstanceId
            | ErrorCode::FencedMemberEpoch
            | ErrorCode::GroupAuthorizationFailed
            | ErrorCode::GroupIdNotFound
            | ErrorCode::IllegalGeneration
            | ErrorCode::InvalidCommitOffsetSize
            | ErrorCode::InvalidGroupId
            | ErrorCode::InvalidProducerEpoch
            | ErrorCode::InvalidProducerIdMapping
            | ErrorCode::InvalidTxnState
            | ErrorCode::NonEmptyGroup
            | ErrorCode::NotCoordinator
            | ErrorCode::ProducerFenced
            | ErrorCode::RebalanceInProgress
            | ErrorCode::StaleMemberEpoch
            | ErrorCode::TransactionAbortable
            | ErrorCode::TransactionalIdAuthorizationFailed
            | ErrorCode::UnknownMemberId
    )
}
