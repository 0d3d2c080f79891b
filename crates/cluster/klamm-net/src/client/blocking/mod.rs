//! A small blocking client for any Kafka cluster. It sends one request at a time, using the highest
//! API version that both sides support.

mod cluster;
mod connection;
mod consumer_protocol;
mod error;

pub use crate::client::{ClientSecurityConfig, SecurityConfigError, Timeouts};
pub use cluster::{Cluster, OffsetSpec, Partition, Topic};
pub use connection::{Connection, InProcess};
pub use consumer_protocol::{CONSUMER_PROTOCOL_TYPE, assigned_partitions, subscribed_topics};
pub use error::{check_error, describe_without_code, error_code, is_retriable, is_timeout};

/// The internal topic whose partition leaders are the group coordinators.
pub const OFFSETS_TOPIC: &str = "__consumer_offsets";
