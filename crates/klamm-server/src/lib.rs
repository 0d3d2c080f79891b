//! The live driver: real listeners, real time, and a [`World`](klamm_world::World) behind one lock.
//!
//! All socket tasks and timers of every [`Server`] run on one shared runtime with a few threads,
//! independent of the caller's runtime, if any. A test that blocks its own thread therefore does
//! not block the cluster.

mod advertised_addresses;
#[cfg(feature = "oauth")]
mod jwks;
mod bind;
mod local_request;
#[cfg(feature = "authority")]
mod certificates;
mod clock;
mod codec;
mod connection;
mod data_dir;
mod remote_control;
mod driver;
mod data_dir_compatibility;
mod endpoint;
mod mirror;
mod listener_properties;
mod listener;
mod sasl_config;
mod network_capture;
mod added_controller;
mod outbox;
mod properties;
mod recorder;
mod replay;
mod resolve_settings;
mod admin;
mod runtime;
mod secure_mode;
mod server;
mod settings;
mod topology;
mod stream;
#[cfg(feature = "tls")]
mod tls;
#[cfg(not(feature = "tls"))]
#[path = "no_tls.rs"]
mod tls;
mod topics;
mod trace;
mod write_barrier;

pub use bind::resolve_bind_and_advertised;
#[cfg(feature = "authority")]
pub use certificates::GeneratedCa;
pub use remote_control::{RemoteControlServer, RemoteControlClient};
pub use endpoint::{BrokerEndpoint, Listener};
pub use mirror::{MirrorMessage, Mirror};
pub use sasl_config::User;
pub use network_capture::NetworkCapture;
pub use properties::Properties;
pub use recorder::NoRecording;
pub use replay::{Extent, Replayed, replay, replay_run, replay_trace, replay_world};
pub use runtime::block_on;
pub use secure_mode::{ClientSettings, ClientCertificates, SecurityProtocol};
pub use server::{NodeError, Server};
pub use settings::{ListenerSpec, ServerSettings, StartError, TopicSpec};
pub use topology::TopologyOverrides;
pub use trace::TraceStream;
