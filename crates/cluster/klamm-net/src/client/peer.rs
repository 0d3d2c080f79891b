//! The kinds of servers that the clients connect to.

use std::fmt;

/// The other end of a connection, as error messages name it.
#[derive(Debug, Clone, Copy)]
pub(crate) enum Peer {
    Broker,
    TokenEndpoint,
    SchemaRegistry,
}

impl fmt::Display for Peer {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            Self::Broker => "the broker",
            Self::TokenEndpoint => "the endpoint",
            Self::SchemaRegistry => "the registry",
        })
    }
}
