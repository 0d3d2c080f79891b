//! An uninhabited stand-in for the TLS configuration, used when the `tls` feature is disabled.

use std::io;
use std::net::TcpStream;
use std::time::Instant;

use klamm_sorted::SortedMap;

use crate::client::peer::Peer;
use crate::client::security_config::SecurityConfigError;
use crate::client::{AsyncStream, Stream};

/// A client's TLS configuration.
#[derive(Debug, Clone, Copy)]
pub enum Tls {}

impl Tls {
    pub(crate) fn read(_: &SortedMap<String, String>) -> Result<Self, SecurityConfigError> {
        Err(SecurityConfigError::key(
            "security.protocol",
            "TLS is not available: klamm was built without the `tls` feature",
        ))
    }

    pub(crate) fn connect(&self, _: &str, _: TcpStream, _: Instant) -> Result<Box<dyn Stream>, String> {
        match *self {}
    }

    pub(crate) async fn connect_async(
        &self,
        _: Peer,
        _: &str,
        _: tokio::net::TcpStream,
    ) -> Result<Box<dyn AsyncStream>, String> {
        match *self {}
    }
}

/// Describes an I/O error of a TLS connection.
pub(crate) fn explain_io(error: &io::Error, _: Peer, _: &str) -> String {
    error.to_string()
}
