//! Proxy settings and startup errors.

use klamm_net::client::ClientSecurityConfig;
use klamm_server::StartError;

/// The configuration of a proxy.
#[derive(Debug, Clone)]
pub struct ProxySettings {
    /// Comma-separated `host:port` list of upstream brokers.
    pub upstream: String,
    /// The security settings for the upstream cluster. TLS applies to every connection, and the
    /// SASL credentials only to the proxy's own requests.
    pub security: ClientSecurityConfig,
    /// The address to listen on.
    pub host: String,
    /// The host advertised to clients. Defaults to the listen address.
    pub advertise: Option<String>,
    /// The first broker's port. Further brokers use consecutive ports. With 0, each uses a free
    /// port.
    pub port: u16,
    /// The random seed for probabilistic faults.
    pub seed: u64,
}

impl ProxySettings {
    /// Returns settings for a proxy in front of `upstream`, on free loopback ports.
    pub fn new(upstream: impl Into<String>) -> Self {
        Self {
            upstream: upstream.into(),
            security: ClientSecurityConfig::default(),
            host: "127.0.0.1".to_owned(),
            advertise: None,
            port: 0,
            seed: 0,
        }
    }
}

/// An error that prevents a proxy from starting.
#[derive(Debug, thiserror::Error)]
pub enum ProxyError {
    /// A listener cannot be opened.
    #[error(transparent)]
    Listen(#[from] StartError),
    /// An upstream address is malformed.
    #[error("invalid address {0:?}: expected HOST:PORT, or a comma-separated list of them")]
    Address(String),
    /// The upstream cluster is unreachable.
    #[error("cannot connect to a Kafka broker at {at}: {reason}")]
    Upstream {
        /// The upstream addresses.
        at: String,
        reason: String,
    },
    /// The runtime or its thread cannot be created.
    #[error("cannot start the proxy: {0}")]
    System(#[from] std::io::Error),
}
