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
mod metrics;
mod trace;
mod feature_control;
mod handlers;
mod idle;
mod partition_index;
mod inspect;
mod invariants;
mod forced_changes;
mod mutation_quota;
mod partition_change;
mod placement;
mod producer_id_control;
mod quota_control;
mod raft;
mod registration;
mod replication_control;
mod settings;
mod snapshot_generator;
mod state;
mod offline_metadata;
mod activation;
mod token_control;

pub use controller::Controller;
pub use metrics::ControllerMetrics;
pub use inspect::{Candidate, QuorumView};
pub use forced_changes::ForcedChangeError;
pub use settings::ControllerSettings;
pub use offline_metadata::{Handover, StoredMetadata};
