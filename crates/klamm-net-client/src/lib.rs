//! Client connections to any Kafka cluster, configured by the properties file that Kafka's tools
//! take as `--command-config`.
//!
//! - [`ClientSecurityConfig`] holds the client's credentials and TLS settings.
//! - [`SaslClientAuthenticator`] is a sans-I/O SASL exchange: it consumes and produces frames.
//! - [`Channel`] is a blocking connection that authenticates, and re-authenticates when needed.

mod security_config;
mod channel;
mod credentials;
mod sasl_client;
mod socket;
#[cfg(feature = "tls")]
mod tls;
#[cfg(not(feature = "tls"))]
#[path = "no_tls.rs"]
mod tls;
mod async_stream;

pub use security_config::{ClientSecurityConfig, SecurityConfigError};
pub use channel::{Channel, ConnectionError};
pub use credentials::Credentials;
pub use sasl_client::{SaslClientAuthenticator, SaslStep};
pub use socket::{Timeouts, Stream};
pub use tls::{Tls, TlsStream, AsyncTlsStream};
pub use async_stream::AsyncStream;
