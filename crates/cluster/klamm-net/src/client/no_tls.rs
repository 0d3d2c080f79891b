//! Uninhabited stand-ins for the TLS types, used when the `tls` feature is disabled.

use std::io::{self, Read, Write};
use std::net::TcpStream;
use std::pin::Pin;
use std::task::{Context, Poll};
use std::time::Instant;

use klamm_sorted::SortedMap;
use tokio::io::{AsyncRead, AsyncWrite, ReadBuf};

use crate::client::peer::Peer;
use crate::client::security_config::SecurityConfigError;

/// A client's TLS configuration.
#[derive(Debug, Clone, Copy)]
pub enum Tls {}

/// A blocking TLS connection.
#[derive(Debug)]
pub enum TlsStream {}

impl Tls {
    pub(crate) fn read(_: &SortedMap<String, String>) -> Result<Self, SecurityConfigError> {
        Err(SecurityConfigError::key(
            "security.protocol",
            "TLS is not available: klamm was built without the `tls` feature",
        ))
    }

    pub(crate) fn connect(&self, _: &str, _: TcpStream, _: Instant) -> Result<TlsStream, String> {
        match *self {}
    }
}

impl TlsStream {
    pub(crate) const fn socket(&self) -> &TcpStream {
        match *self {}
    }
}

impl Read for TlsStream {
    fn read(&mut self, _: &mut [u8]) -> io::Result<usize> {
        match *self {}
    }
}

impl Write for TlsStream {
    fn write(&mut self, _: &[u8]) -> io::Result<usize> {
        match *self {}
    }

    fn flush(&mut self) -> io::Result<()> {
        match *self {}
    }
}

/// Describes an I/O error of a TLS connection.
pub(crate) fn explain_io(error: &io::Error, _: Peer, _: &str) -> String {
    error.to_string()
}

/// An async TLS connection.
#[derive(Debug)]
pub enum AsyncTlsStream {}

impl Tls {
    pub(crate) async fn connect_async(
        &self,
        _: Peer,
        _: &str,
        _: tokio::net::TcpStream,
    ) -> Result<AsyncTlsStream, String> {
        match *self {}
    }
}

impl AsyncTlsStream {
    pub(crate) const fn socket(&self) -> &tokio::net::TcpStream {
        match *self {}
    }
}

impl AsyncRead for AsyncTlsStream {
    fn poll_read(self: Pin<&mut Self>, _: &mut Context<'_>, _: &mut ReadBuf<'_>) -> Poll<io::Result<()>> {
        match *self {}
    }
}

impl AsyncWrite for AsyncTlsStream {
    fn poll_write(self: Pin<&mut Self>, _: &mut Context<'_>, _: &[u8]) -> Poll<io::Result<usize>> {
        match *self {}
    }

    fn poll_flush(self: Pin<&mut Self>, _: &mut Context<'_>) -> Poll<io::Result<()>> {
        match *self {}
    }

    fn poll_shutdown(self: Pin<&mut Self>, _: &mut Context<'_>) -> Poll<io::Result<()>> {
        match *self {}
    }
}
