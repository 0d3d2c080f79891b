//! The live driver: real listeners, real time, and a [`World`](klamm_world::World) behind one lock.
//!
//! All socket tasks and timers of every [`Server`] run on one shared runtime with a few threads,
//! independent of the caller's runtime, if any. A test that blocks its own thread therefore does
//! not block the cluster.

mod added_controller;
mod admin;
mod advertised_addresses;
mod bind;
#[cfg(feature = "authority")]
mod certificates;
mod clock;
mod codec;
mod connection;
mod data_dir;
mod data_dir_compatibility;
mod driver;
mod endpoint;
#[cfg(feature = "oauth")]
mod jwks;
mod listener;
mod listener_properties;
mod local_request;
mod mirror;
mod network_capture;
mod outbox;
mod properties;
mod recorder;
mod remote_control;
mod replay;
mod resolve_settings;
mod runtime;
mod sasl_config;
mod secure_mode;
mod server;
mod settings;
mod stream;
#[cfg(feature = "tls")]
mod tls;
#[cfg(not(feature = "tls"))]
#[path = "no_tls.rs"]
mod tls;
mod topics;
mod topology;
mod trace;
mod write_barrier;

pub use bind::resolve_bind_and_advertised;
#[cfg(feature = "authority")]
pub use certificates::GeneratedCa;
pub use endpoint::{BrokerEndpoint, Listener};
pub use mirror::{Mirror, MirrorMessage};
pub use network_capture::NetworkCapture;
pub use properties::Properties;
pub use recorder::NoRecording;
pub use remote_control::{RemoteControlClient, RemoteControlServer};
pub use replay::{Extent, Replayed, replay, replay_run, replay_trace, replay_world};
pub use runtime::block_on;
pub use sasl_config::User;
pub use secure_mode::{ClientCertificates, ClientSettings, SecurityProtocol};
pub use server::{NodeError, Server};
pub use settings::{ListenerSpec, ServerSettings, StartError, TopicSpec};
pub use topology::TopologyOverrides;
pub use trace::TraceStream;
