//! Kafka's default error messages, for handlers that have no more specific one.

use klamm_wire::ErrorCode;

/// The default message of `Errors.INVALID_REQUEST`.
pub(crate) const INVALID_REQUEST: &str =
    ErrorCode::InvalidRequest.message().expect("INVALID_REQUEST has a default message");
