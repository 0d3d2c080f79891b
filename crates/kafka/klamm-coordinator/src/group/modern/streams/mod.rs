//! Streams groups (KIP-1071; Kafka's `coordinator.group.streams` and the streams methods of
//! `GroupMetadataManager`). Members are assigned tasks instead of partitions. A task is a
//! subtopology and a partition number, and consumes that partition of each of the subtopology's
//! source topics.

mod assignor;
pub(crate) mod describe;
mod endpoints;
mod fence;
pub(crate) mod group;
pub(crate) mod heartbeat;
pub(crate) mod heartbeat_request;
mod internal_topics;
pub(crate) mod member;
mod offsets;
mod plan;
mod reconcile;
pub(crate) mod records;
mod replay;
mod status;
mod target;
mod tasks;
mod topology;
pub(crate) mod trace;
pub(crate) mod validate;

pub(crate) use assignor::NAME as ASSIGNOR;
