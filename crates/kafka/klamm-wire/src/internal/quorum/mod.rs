//! What the metadata quorum writes down of itself (KIP-853).

// Written by `cargo xtask codegen`; changes belong there.

pub mod k_raft_version_record;
pub mod leader_change_message;
pub mod voters_record;

pub use k_raft_version_record::KRaftVersionRecord;
pub use leader_change_message::LeaderChangeMessage;
pub use voters_record::{Endpoint, KRaftVersionFeature, VotersRecord};
