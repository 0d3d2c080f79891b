//! A single broker: its replicas, purgatories and coordinators, and one handler file per API key.
//!
//! A broker is a state machine (see [`klamm_common`]). Its only view of the cluster is the metadata
//! log that it fetches from the controller, and it reaches the controller only by sending requests.
//!
//! Each module owns its state and depends only on the layers below it (enforced by
//! `cargo xtask tidy`). From the lowest layer to the highest:
//!
//! | module | responsibility |
//! |---|---|
//! | `config` | broker configuration |
//! | `storage` | the disk and its log directories |
//! | `controller_link` | registration, heartbeats, metadata fetching and other controller requests |
//! | `quota` | client and replication quotas |
//! | `services` | the four modules above, bundled for the higher layers |
//! | `auth_helper` | authorization helpers shared by the handlers |
//! | `sasl` | client authentication |
//! | `replication` | the replica manager, replica fetchers and purgatories |
//! | `log_maintenance` | periodic log tasks: checkpoints, retention, compaction and flushing |
//! | `share` | share partitions, on the partition leader |
//! | `telemetry` | client metrics (KIP-714) |
//! | `coordinators` | the coordinators and their interface to the broker |
//! | `components`, `publisher` | the state that handlers use, and how metadata deltas are applied to it |
//! | `handlers` | request handlers, one file per API key |
//! | `timer_priority`, `broker` | the entry points that the world calls, and event routing between modules |
//! | `introspection` | inspection and fault hooks for tests and invariant checkers |

mod auth_helper;
pub mod broker;
mod components;
mod config;
mod controller_link;
mod coordinators;
mod handlers;
mod introspection;
mod log_maintenance;
mod publisher;
mod quota;
mod replication;
mod sasl;
mod services;
mod share;
mod storage;
mod telemetry;
mod timer_priority;

pub use broker::{BootFailure, Broker};
pub use config::BrokerSettings;
pub use introspection::explain::{FollowerReasons, GroupReasons, LeaderReasons};
pub use introspection::faults::partition_for_group;
pub use introspection::inspect::{FollowerView, LeaderView, ReplicaInspection, ReplicaView};
pub use introspection::metrics::{MetadataPosition, PurgatoryMetrics, ReplicaState};
pub use introspection::retention::{PeriodicTask, RetentionReasons};
pub use introspection::status::PartitionView;
pub use introspection::stored_log::{LogRecord, RecordHeader, StoredLog, StoredRecord};
pub use klamm_coordinator::group::{
    AssignedPartitions, GroupDetails, GroupInspection, GroupLookup, GroupMemberInspection, GroupView,
    assigned_partitions, owned_partitions, subscription_topics,
};
pub use klamm_coordinator::host::{GROUP_METADATA_TOPIC, TRANSACTION_STATE_TOPIC, is_internal};
pub use klamm_coordinator::share_coordinator::progress::ShareProgress;
pub use klamm_coordinator::transaction::{TransactionMetrics, TransactionView, TransactionViews};
pub use quota::ClientQuotaUsage;
pub use quota::replication::ThrottleDelay;
pub use replication::fast_fetch_response::FastFetchResponse;
pub use replication::follower_fetch_request::{FETCH_VERSION, FollowerFetchRequest};
pub use replication::metrics::TopicMetrics;
pub use sasl::SaslState;
#[cfg(feature = "oauth")]
pub use sasl::signing_keys;
pub use share::locks::ShareLocks;
pub use share::metrics::DlqMetrics;
pub use telemetry::{ClientMetrics, SeriesName};
