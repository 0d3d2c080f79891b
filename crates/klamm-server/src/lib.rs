//! The live driver: real listeners, real time, and a [`World`](klamm_world::World) behind one lock.
//!
//! All socket tasks and timers of every [`Server`] run on one shared runtime with a few threads,
//! independent of the caller's runtime, if any. A test that blocks its own thread therefore does
//! not block the cluster.

mod addresses;
#[cfg(feature = "oauth")]
mod authority;
mod bind;
mod call;
#[cfg(feature = "authority")]
mod certificates;
mod clock;
mod codec;
mod connection;
mod data_dir;
mod door;
mod driver;
mod earlier;
mod endpoint;
mod follow;
mod listed;
mod listener;
mod logins;
mod network;
mod newcomer;
mod outbox;
mod properties;
mod recorder;
mod replay;
mod resolved;
mod rights;
mod runtime;
mod secured;
mod server;
mod settings;
mod shape;
mod stream;
#[cfg(feature = "tls")]
mod tls;
#[cfg(not(feature = "tls"))]
#[path = "no_tls.rs"]
mod tls;
mod topics;
mod trace;
mod written;

pub use bind::whereabouts;
#[cfg(feature = "authority")]
pub use certificates::OwnAuthority;
pub use door::{Door, Visit};
pub use endpoint::{BrokerEndpoint, Listener};
pub use follow::{Followed, Mirror};
pub use logins::User;
pub use network::Network;
pub use properties::Properties;
pub use recorder::NotKept;
pub use replay::{Extent, Replayed, replay, replay_run, replay_trace, replay_world};
pub use runtime::block_on;
pub use secured::{Client, ClientCertificates, SecurityProtocol};
pub use server::{NodeError, Server};
pub use settings::{ListenerSpec, ServerSettings, StartError, TopicSpec};
pub use shape::Shape;
pub use trace::TraceStream;
