//! Node addresses and their `HOST:PORT` format.

use std::fmt::{self, Display};

use crate::StrBytes;

/// The address at which clients reach a node. Displayed as `HOST:PORT`.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Address {
    /// The advertised host.
    pub host: StrBytes,
    /// The advertised port.
    pub port: u16,
}

impl Display for Address {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&host_port(&self.host, self.port))
    }
}

/// Formats `HOST:PORT`, with an IPv6 address in brackets (`Utils.formatAddress`).
pub fn host_port(host: &str, port: impl Display) -> String {
    if host.contains(':') { format!("[{host}]:{port}") } else { format!("{host}:{port}") }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_ipv6_addresses_are_bracketed() {
        assert_eq!(host_port("::1", 9092), "[::1]:9092");
        assert_eq!(host_port("127.0.0.1", 9092), "127.0.0.1:9092");
        assert_eq!(host_port("localhost", 9092), "localhost:9092");
    }
}
