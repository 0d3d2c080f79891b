//! The async (tokio) counterpart of `Stream`.

use std::fmt::Debug;

use tokio::io::{AsyncRead, AsyncWrite};
use tokio::net::TcpStream;

use crate::client::peer::Peer;
use crate::client::security_config::ClientSecurityConfig;

/// An async TCP stream, with or without TLS.
pub trait AsyncStream: AsyncRead + AsyncWrite + Debug + Send + Sync + Unpin {
    fn socket(&self) -> &TcpStream;
}

impl AsyncStream for TcpStream {
    fn socket(&self) -> &TcpStream {
        self
    }
}

impl ClientSecurityConfig {
    /// Wraps a connection to `host:port`, and performs the TLS handshake if TLS is enabled.
    ///
    /// # Errors
    ///
    /// Returns a human-readable message that names the problem and the setting to change.
    pub async fn handshake(&self, address: &str, socket: TcpStream) -> Result<Box<dyn AsyncStream>, String> {
        match &self.tls {
            Some(tls) => tls.connect_async(Peer::Broker, address, socket).await,
            None => Ok(Box::new(socket)),
        }
    }
}
