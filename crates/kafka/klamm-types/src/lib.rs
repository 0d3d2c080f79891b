//! The identifiers, faults, states and errors that the engine shares with `klamm` and
//! `klamm-process`.
//!
//! This crate compiles in about a second, because `klamm-process` depends on it.

#![warn(missing_docs)]

mod address;
mod api_key;
mod error;
mod error_code;
pub mod fault;
pub mod findings;
mod glob;
mod ids;
mod ordinal;
mod security_protocol;
pub mod state;
#[cfg(not(feature = "kafka-protocol"))]
mod str_bytes;
mod topic_spec;

pub use address::{Address, host_port};
pub use api_key::ApiKey;
pub use error::{Error, ErrorKind};
pub use error_code::ErrorCode;
pub use glob::matches_glob;
pub use ids::{BrokerId, ClientId, ConnectionId, NodeId, TopicPartition};
#[cfg(feature = "kafka-protocol")]
pub use kafka_protocol::protocol::StrBytes;
pub use ordinal::ordinal;
pub use security_protocol::SecurityProtocol;
#[cfg(not(feature = "kafka-protocol"))]
pub use str_bytes::StrBytes;
pub use topic_spec::TopicSpec;
