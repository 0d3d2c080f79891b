//! A small blocking client for any Kafka cluster. It sends one request at a time, using the highest
//! API version that both sides support.

mod cluster;
mod connection;

pub use crate::{ClientSecurityConfig, SecurityConfigError, Timeouts};
pub use cluster::{Cluster, OffsetSpec, Partition, Topic};
pub use connection::Connection;

use klamm_wire::ErrorCode;

/// Converts a response's error code to a `Result`.
///
/// # Errors
///
/// Unless the code is `NONE`, returns Kafka's name for it, with the broker's message if there is
/// one.
pub fn check_error(code: i16, message: Option<&str>) -> anyhow::Result<()> {
    match (ErrorCode::from_code(code), message.filter(|message| !message.is_empty())) {
        (Some(ErrorCode::None), _) => Ok(()),
        (Some(code), Some(message)) => anyhow::bail!("{message} ({code})"),
        (Some(code), None) => anyhow::bail!("{code}"),
        (None, _) => anyhow::bail!("unknown error code {code}"),
    }
}
