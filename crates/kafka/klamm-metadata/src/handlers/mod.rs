//! Request handling shared by brokers and controllers, based on the metadata image and the node's
//! own configuration.

pub mod acls;
pub mod api_versions;
pub mod delegation_tokens;
pub mod describe_cluster;
pub mod describe_configs;

use klamm_wire::{ApiError, ErrorCode};

/// Returns the error for a SASL request from a client that does not need to authenticate, or
/// already has.
pub fn illegal_sasl_state() -> ApiError {
    ApiError::new(
        ErrorCode::IllegalSaslState,
        "SaslAuthenticate request received after successful authentication",
    )
}
