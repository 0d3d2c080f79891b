//! The KRaft controller: broker registration, replica placement, leader election and ISR changes.
//!
//! The active controller handles a request by writing metadata records. Each manager has its own
//! file, and computes the records and the response from the metadata image. [`Controller`] appends
//! the records to the metadata log, applies them to the image, and responds once they are
//! committed. Brokers learn of the change by fetching that log.
//!
//! The controller does not depend on broker code. The two share only metadata records and messages.

mod acl_control;
mod broker_heartbeat;
mod cluster_control;
mod config_control;
mod controller;
mod controller_control;
mod counts;
mod decisions;
mod feature_control;
mod handlers;
mod idle;
mod index;
mod inspect;
mod invariants;
mod moves;
mod mutation_quota;
mod partition_change;
mod placement;
mod producer_id_control;
mod quota_control;
mod raft;
mod registration;
mod replication_control;
mod settings;
mod snapshots;
mod state;
mod stored;
mod succession;
mod token_control;

pub use controller::Controller;
pub use counts::ControllerCounts;
pub use inspect::{Candidate, QuorumView};
pub use moves::Unfit;
pub use settings::ControllerSettings;
pub use stored::{Handover, StoredMetadata};
