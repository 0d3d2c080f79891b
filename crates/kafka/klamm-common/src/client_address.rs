//! The remote address of a client.

use std::fmt::{self, Display};

use klamm_wire::StrBytes;

use crate::host_port;

/// The address that a client connects from, and the listener that it connects to.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct ClientAddress {
    /// The host as Kafka prints it, without the leading slash.
    pub host: StrBytes,
    /// The port, if known.
    pub port: Option<u16>,
    /// The name of the listener, if known.
    pub listener: Option<StrBytes>,
}

/// Formats `HOST:PORT`, or only the host if the port is unknown.
impl Display for ClientAddress {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self.port {
            Some(port) => f.write_str(&host_port(&self.host, port)),
            None => f.write_str(&self.host),
        }
    }
}

impl From<StrBytes> for ClientAddress {
    fn from(host: StrBytes) -> Self {
        Self { host, port: None, listener: None }
    }
}

impl From<&'static str> for ClientAddress {
    fn from(host: &'static str) -> Self {
        StrBytes::from_static_str(host).into()
    }
}
