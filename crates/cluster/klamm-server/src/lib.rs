//! The live driver: real listeners, real time, and a [`World`](klamm_world::World) behind one lock.
//!
//! The socket tasks and timers of each [`Server`] run on its own threads, independent of the
//! caller's runtime, if any. A test that blocks its own thread therefore does not block the
//! cluster, and a blocked cluster does not block another.

mod admin;
mod change;
mod clock;
mod config;
mod driver;
mod explore;
mod fast;
#[cfg(feature = "oauth")]
mod jwks;
mod memory;
mod net;
mod os_error;
mod output_file;
pub mod plan;
mod platform;
mod recording;
pub mod records;
mod remote_control;
mod runtime;
#[cfg(feature = "schema-registry")]
mod schema_registry;
#[cfg(not(feature = "schema-registry"))]
#[path = "no_schema_registry.rs"]
mod schema_registry;
mod scopes;
mod secrets;
mod seed;
mod server;
mod storage;
mod topics;
mod wait;

#[cfg(feature = "authority")]
pub use config::certificates::GeneratedCa;
pub use config::initial_state::InitialState;
pub use config::properties::Properties;
pub use config::quorum::Roles;
pub use config::sasl_config::User;
pub use config::schema_registry::{SchemaRegistryAccess, SchemaRegistrySettings};
pub use config::secure_mode::{ClientCertificates, ClientSettings, SecurityProtocol};
pub use config::settings::{ListenerSpec, ServerSettings, StartError, TopicSpec};
pub use config::topology::TopologyOverrides;
pub use driver::is_in_virtual_time;
pub use memory::{available_memory, monitor_memory};
pub use net::bind::resolve_bind_and_advertised;
pub use net::endpoint::{BrokerEndpoint, Listener};
pub use net::local_request::AdminConnection;
pub use net::origin_check::check_origin;
pub use output_file::check_replaceable;
pub use platform::raise_file_limit;
pub use recording::mirror::{Mirror, MirrorMessage};
pub use recording::network_capture::NetworkCapture;
pub use recording::recorder::NoRecording;
pub use recording::replay::{Extent, Replayed, replay, replay_from, replay_run, replay_trace, replay_world};
pub use recording::trace::TraceStream;
pub use remote_control::{RemoteControlClient, RemoteControlServer};
pub use runtime::block_on;
#[cfg(feature = "schema-registry")]
pub use schema_registry::HostedRegistry;
pub use schema_registry::report_schemas;
pub use scopes::TestId;
pub use secrets::process_secrets;
pub use seed::{has_seed_variable, seed_hint};
pub use server::fail_over::FailOverError;
pub use server::produce::{Batches, NewRecord, Position};
pub use server::records::{InitialRecords, RecordBatch};
pub use server::restore::RestoreError;
pub use server::setup::{Setup, SetupConnection};
pub use server::waits::Changes;
pub use server::{NodeError, Server};
pub use storage::data_dir::{
    CLUSTER_ID_FILE, IMPORT_STAGING_DIR, LOCK_FILE, NODE_DIR_PREFIX, SECURE_DIR, lock_data_dir,
};
pub use storage::initial_disks::InitialDisks;
pub use storage::load_times::store_imported_topics;
pub use wait::{Cursor, DescribeWait, Page, RecordWait, WaitError, summarize_state};
