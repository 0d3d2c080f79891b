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
mod reason;
mod record;
mod runtime;
pub mod share_coordinator;
#[cfg(test)]
mod testing;
pub mod transaction;

use klamm_common::Rejection;
use klamm_wire::ErrorCode;

pub use host::{CoordinatorEvent, CoordinatorTimer, Host};
pub use partitioner::partition_for;

/// Kafka's default message for `Errors.UNKNOWN_TOPIC_OR_PARTITION`.
pub const UNKNOWN_PARTITION: &str =
    ErrorCode::UnknownTopicOrPartition.message().expect("the error code has a default message");

/// Returns the rejection for a partition that is not in the broker's metadata. `found` is its
/// topic, if that exists.
#[cold]
fn unknown_partition(topic: &str, partition: i32, found: Option<host::Topic>) -> Rejection {
    let reason = match found {
        Some(found) => {
            format!("{topic}-{partition} does not exist: the topic's partition count is {}", found.partitions)
        }
        None => format!("topic {topic} does not exist"),
    };
    Rejection::new(ErrorCode::UnknownTopicOrPartition, reason)
}
