//! A fault-injection proxy for any Kafka cluster. It understands the Kafka protocol, and routes the
//! clients' connections to every broker through itself.
//!
//! A [`Proxy`] has one listener per broker. Frames pass through unchanged, except for broker
//! addresses in responses and messages that a fault affects. The faults are those of
//! [`klamm_world::fault`] and are matched in the same way, but no world runs here: the cluster is
//! external.
//!
//! - `listeners.rs` owns the listeners, and maps each broker to the address advertised to clients.
//! - `connection.rs` forwards a client's requests one at a time, as a broker handles them.
//! - `faults.rs` decides which fault, if any, applies to each message.

mod connection;
mod faults;
mod frames;
mod handle;
mod listeners;
mod outbox;
mod sessions;
mod settings;
mod topic_names;
mod upstream;
mod versions;

pub use handle::Proxy;
pub use settings::{ProxyError, ProxySettings};
