//! Client connections to any Kafka cluster, configured by the properties file that Kafka's tools
//! take as `--command-config`.
//!
//! - [`ClientSecurityConfig`] holds the client's credentials and TLS settings.
//! - [`SaslClientAuthenticator`] is a sans-I/O SASL exchange: it consumes and produces frames.
//! - [`Channel`] is a blocking connection that authenticates, and re-authenticates when needed.

mod access;
mod channel;
mod credentials;
mod login;
mod socket;
#[cfg(feature = "tls")]
mod tls;
#[cfg(not(feature = "tls"))]
#[path = "no_tls.rs"]
mod tls;
mod wire;

pub use access::{Access, AccessError};
pub use channel::{Channel, Failure};
pub use credentials::Credentials;
pub use login::{Login, Turn};
pub use socket::{Patience, Stream};
pub use tls::{Tls, TlsStream, TlsWire};
pub use wire::Wire;
