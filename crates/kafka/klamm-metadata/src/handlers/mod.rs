//! Request handling shared by brokers and controllers, based on the metadata image and the node's
//! own configuration.

pub mod acls;
pub mod api_versions;
pub mod delegation_tokens;
pub mod describe_cluster;
pub mod describe_configs;

use klamm_common::Rejection;
use klamm_wire::ErrorCode;

/// Returns the error for a SASL request from a client that does not need to authenticate, or
/// already has.
pub fn illegal_sasl_state() -> Rejection {
    let reason = "the connection has already authenticated, or its listener does not use SASL";
    Rejection::new(ErrorCode::IllegalSaslState, reason)
        .with_message("SaslAuthenticate request received after successful authentication")
}
