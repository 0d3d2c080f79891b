//! Maps log errors to coordinator errors.

use klamm_common::Rejection;
use klamm_wire::ErrorCode;

/// Maps an error from the log to the error that a client of the group or share coordinator receives
/// (Kafka's `CoordinatorOperationExceptionHelper`).
pub fn coordinator_error(rejection: Rejection) -> Rejection {
    let code = match rejection.code {
        ErrorCode::NetworkException => ErrorCode::CoordinatorLoadInProgress,
        ErrorCode::UnknownTopicOrPartition | ErrorCode::NotEnoughReplicas | ErrorCode::RequestTimedOut => {
            ErrorCode::CoordinatorNotAvailable
        }
        ErrorCode::NotLeaderOrFollower | ErrorCode::KafkaStorageError => ErrorCode::NotCoordinator,
        ErrorCode::MessageTooLarge | ErrorCode::RecordListTooLarge | ErrorCode::InvalidFetchSize => {
            ErrorCode::UnknownServerError
        }
        other => other,
    };
    rejection.with_code(code).without_message()
}
