//! Integration tests of the listeners over real sockets, mostly with TLS.
#![expect(clippy::unwrap_used, reason = "a panic in a helper fails the test")]

#[path = "../../../klamm-net/tests/it/authority.rs"]
mod authority;
mod client;
#[cfg(feature = "authority")]
mod connection_endings;
mod early_clients;
#[cfg(feature = "authority")]
mod generated_ca;
mod keystore_reload;
mod node_lifecycle;
mod pipelining;
mod recording;
mod tls;
mod tls_errors;
mod wall_clock;
