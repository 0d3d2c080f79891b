//! Share groups (KIP-932). Several members may consume the same partition, so partitions are never
//! revoked before they are reassigned.

pub(crate) mod alter_offsets;
pub(crate) mod alter_offsets_response;
pub(crate) mod assignor;
pub(crate) mod delete;
pub(crate) mod delete_offsets;
pub(crate) mod delete_offsets_response;
pub(crate) mod describe;
pub(crate) mod group;
pub(crate) mod heartbeat;
pub(crate) mod initialize;
pub(crate) mod member;
pub(crate) mod offsets;
pub(crate) mod pending;
pub(crate) mod records;
mod replay;
