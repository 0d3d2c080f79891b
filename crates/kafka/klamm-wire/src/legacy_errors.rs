//! The errors that Kafka replaces in older versions of an API, whose clients do not handle them
//! (`KafkaApis`, `ReplicaManager`, `AddPartitionsToTxnManager` and `OffsetMetadataManager`).

use crate::{ApiKey, ErrorCode};

/// Returns the error that Kafka sends for `error` in this version of an API.
pub const fn error_for_version(error: ErrorCode, api: ApiKey, version: i16) -> ErrorCode {
    use ApiKey as A;
    use ErrorCode as E;
    match (error, api, version) {
        (E::ProducerFenced, A::AddOffsetsToTxn | A::AddPartitionsToTxn | A::EndTxn, ..2)
        | (E::ProducerFenced, A::InitProducerId, ..4) => E::InvalidProducerEpoch,
        (E::TransactionAbortable, A::Produce, ..11) | (E::TransactionAbortable, A::TxnOffsetCommit, ..4) => {
            E::InvalidTxnState
        }
        (E::GroupIdNotFound, A::OffsetCommit, ..9)
        | (E::GroupIdNotFound | E::StaleMemberEpoch, A::TxnOffsetCommit, ..6) => E::IllegalGeneration,
        (E::CoordinatorLoadInProgress, A::TxnOffsetCommit, ..2) => E::CoordinatorNotAvailable,
        (E::KafkaStorageError, A::Fetch, ..6) => E::NotLeaderOrFollower,
        (E::OffsetNotAvailable, A::ListOffsets, ..5) => E::LeaderNotAvailable,
        _ => error,
    }
}

/// Returns `true` if Kafka replaces an error in the oldest version of some API.
pub fn is_replaced(error: ErrorCode) -> bool {
    crate::api::APIS.iter().any(|api| error_for_version(error, api.key, 0) != error)
}
