//! The partition handling common to all coordinators (Kafka's `CoordinatorRuntime`): loading,
//! appending, waiting for the high watermark and unloading.
//!
//! For each partition, this module tracks the leader epoch, the loaded, written and committed
//! offsets, and the deferred events. It never calls back into a coordinator: the coordinator pops
//! the events that are due and handles them. It must not depend on the contents of records.

mod deferred_queue;
mod error;
mod log;
mod partitions;
#[cfg(test)]
mod tests;
mod topic;

pub use error::coordinator_error;
pub(crate) use log::{LoadedChunk, StateLog};
pub(crate) use partitions::{CoordinatorRuntime, LoadProgress, NotServing, OwnedPartition};
pub(crate) use topic::StateTopic;
