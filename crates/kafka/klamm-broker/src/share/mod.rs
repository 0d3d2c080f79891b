//! Share groups on the partition leader (KIP-932).
//!
//! [`partition`] tracks in-flight records, [`session`] the share sessions, and [`fetch`] the
//! delayed fetches. [`persister`] stores durable state in the share coordinator,
//! [`dlq_state_manager`] writes undeliverable records to a group's dead-letter queue, and
//! [`manager`] ties them together.
//!
//! [`manager::SharePartitionManager`] owns all of this state. It reads logs through the replica
//! manager, which queues change notifications for it. It does not parse requests; the handlers call
//! into it.

pub(crate) mod acknowledge;
mod acquire;
mod batch;
pub(crate) mod config;
mod dlq_record;
pub(crate) mod dlq_state_manager;
mod fetch;
pub(crate) mod locks;
pub(crate) mod manager;
pub(crate) mod metrics;
mod partition;
pub(crate) mod partition_metadata_client;
mod pending;
pub(crate) mod persister;
pub(crate) mod purgatory;
mod reasons;
mod record_state;
pub(crate) mod session;
#[cfg(test)]
mod tests;
