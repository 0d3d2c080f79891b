//! Client connections to any Kafka cluster, configured by the properties file that Kafka's tools
//! take as `--command-config`.
//!
//! - [`ClientSecurityConfig`] holds the client's credentials and TLS settings.
//! - [`SaslClientAuthenticator`] is a sans-I/O SASL exchange: it consumes and produces frames.
//! - [`Channel`] is a blocking connection that authenticates, and re-authenticates when needed.
//! - [`blocking`] sends typed requests over channels, and finds leaders and coordinators.
//! - [`SchemaRegistryClient`] reads from a Schema Registry.

mod async_stream;
pub mod blocking;
mod channel;
mod config_providers;
mod credentials;
mod http;
mod oauth;
mod peer;
mod sasl_client;
mod schema_registry;
mod security_config;
mod socket;
#[cfg(feature = "client-tls")]
mod tls;
#[cfg(not(feature = "client-tls"))]
#[path = "no_tls.rs"]
mod tls;

pub use async_stream::AsyncStream;
pub use channel::{Channel, ConnectionError, MAX_FRAME};
pub use credentials::Credentials;
pub use http::exchange_http;
pub use sasl_client::{SaslClientAuthenticator, SaslStep};
pub use schema_registry::{SchemaRegistryClient, SchemaRegistryError};
pub use security_config::{ClientSecurityConfig, SecurityConfigError};
pub use socket::{Stream, Timeouts, bootstrap_addresses};
pub use tls::Tls;
