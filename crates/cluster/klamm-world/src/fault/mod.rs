//! The faults of a world.
//!
//! A [`Fault`] is injected with [`Command::Inject`](crate::Command::Inject) under a [`FaultId`]
//! that the caller chooses and that has never been used before. The fault's random stream, its
//! trace events and its entry in [`World::faults`](crate::World::faults) are tied to that id, so
//! removing one fault from a run does not change what the others do. A fault stays armed until it
//! is [healed](crate::Command::Heal) or exhausted, and counts how often it fired.
//!
//! `klamm-types` defines faults, and `armed` holds the state of injected ones. Neither depends on
//! the world, which applies faults in `world/fault/`. A proxy in front of another cluster can
//! therefore use `selection` and [`NetworkRules`] to select messages exactly as a world does.

pub(crate) mod armed;
mod error;
pub(crate) mod faulted_request;
mod hit;
pub(crate) mod matching;
pub(crate) mod release;

pub use armed::{Aim, Capacity, ExtraFilter, LinkExt, NetworkRules, Passage, PeerExt, Registry, RequestRule};
pub use error::FaultError;
pub use hit::{Hit, Path, Sender};
pub use klamm_types::fault::*;
pub use klamm_types::matches_glob;
pub use matching::{MatchedRequest, SchemaRegistryRequest};

pub use crate::network::OUTSIDE;

/// The status of an injected fault, with its definition.
pub type FaultStatus = klamm_types::fault::FaultStatus<Fault>;
