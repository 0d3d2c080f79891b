//! The group, transaction and share coordinators of a broker.
//!
//! Each coordinator stores its state in an internal topic and serves the partitions of that topic
//! that its broker leads. Every state change is appended to the partition as a record, and a newly
//! elected coordinator rebuilds its state by replaying the log.
//!
//! This crate defines the meaning of the records and builds the responses. It does not depend on
//! the broker crate: logs, metadata, timers and messaging are accessed through [`host::Host`].

pub mod group;
pub mod host;
pub mod marker;
pub mod offline;
mod owned;
mod partitioner;
mod pattern;
mod record;
mod runtime;
pub mod share_coordinator;
#[cfg(test)]
mod testing;
pub mod transaction;

use klamm_wire::ErrorCode;

pub use host::{CoordinatorEvent, CoordinatorTimer, Host};
pub use partitioner::partition_for;

/// Kafka's default message for `Errors.UNKNOWN_TOPIC_OR_PARTITION`.
pub const UNKNOWN_PARTITION: &str =
    ErrorCode::UnknownTopicOrPartition.message().expect("the error code has a default message");
