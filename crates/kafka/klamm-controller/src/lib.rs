//! The KRaft controller: broker registration, replica placement, leader election and ISR changes.
//!
//! The active controller handles a request by writing metadata records. Each manager has its own
//! file, and computes the records and the response from the metadata image. [`Controller`] appends
//! the records to the metadata log, applies them to the image, and responds once they are
//! committed. Brokers learn of the change by fetching that log.
//!
//! The controller does not depend on broker code. The two share only metadata records and messages.

mod acl_control;
mod activation;
mod broker_heartbeat;
mod cluster_control;
mod config_control;
mod controller;
mod controller_control;
mod feature_control;
mod forced_changes;
mod handlers;
mod idle;
mod inspect;
mod invariants;
mod metrics;
mod mutation_quota;
mod offline_metadata;
mod partition_change;
mod partition_index;
mod placement;
mod producer_id_control;
mod quota_control;
mod raft;
mod registration;
mod replication_control;
mod settings;
mod snapshot_generator;
mod state;
mod token_control;
mod trace;

pub use controller::Controller;
pub use forced_changes::{ForcedChangeError, LeaderRemovals};
pub use inspect::{Candidate, QuorumView};
pub use metrics::ControllerMetrics;
pub use offline_metadata::{Handover, StoredMetadata};
pub use partition_change::required_in_sync;
pub use settings::ControllerSettings;
