//! What a cluster needs for fault exploration: replay tokens, and a journal of its requests.
//!
//! A [`Point`] names a request so that it can be found in another run. A [`Plan`] lists the
//! [`Action`]s to inject at points, and its text is the replay token. A [`Tracker`] recognizes the
//! plan's points, and the cluster logs what it saw and injected in a [`Journal`].
//!
//! `klamm-server` injects the faults, and `klamm-explore` chooses the plans. [`application`] has
//! the time limits that explorations share with scenarios.

mod action;
pub mod application;
mod journal;
mod names;
mod point;
pub mod run_dir;
mod token;
mod tracker;
mod traffic;

pub use action::{Action, ActionSet, RANKING};
pub use journal::{Entry, Journal, Sighting, Traits};
pub use klamm_types::matches_glob;
pub use names::Name;
pub use point::{ANY_PARTITION, Api, Point, ScenarioId, describe_service, is_process_name};
pub use token::{ParseError, Plan, Step};
pub use tracker::Tracker;
pub use traffic::{Stage, Traffic};
