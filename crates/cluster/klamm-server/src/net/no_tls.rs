//! Stand-ins for the TLS types, used when the `tls` feature is disabled.

use std::convert::Infallible;
use std::io::{self, IoSlice};
use std::sync::Arc;
use std::task::{Context, Poll};

use bytes::BytesMut;
use klamm_common::NodeId;
use klamm_sorted::SortedMap;
use klamm_wire::{Response, StrBytes};
use klamm_world::ClientRequest;
use tokio::net::TcpStream;

use crate::config::settings::StartError;
use crate::driver::Driver;
use crate::net::connection::Limits;

/// An empty keyring.
#[derive(Debug, Default)]
pub(crate) struct Keyring;

/// An uninhabited TLS stream.
pub(crate) struct TlsStream(Infallible);

/// An uninhabited keystore reload error.
#[derive(Debug)]
pub(crate) struct ReloadError(Infallible);

impl Keyring {
    pub(crate) fn read(
        _config: &SortedMap<String, String>,
        listeners: &[&str],
        _brokers: &[NodeId],
    ) -> Result<Self, StartError> {
        match listeners.first() {
            None => Ok(Self),
            Some(listener) => Err(StartError::Settings(format!(
                "listener {listener} uses TLS, but klamm was built without it: enable the `tls` feature"
            ))),
        }
    }

    pub(crate) async fn handshake(
        &self,
        _driver: &Arc<Driver>,
        _listener_key: (NodeId, &str),
        _socket: TcpStream,
        _limits: Limits,
    ) -> Result<(TlsStream, Option<StrBytes>), String> {
        Err("klamm was built without TLS".to_owned())
    }

    pub(crate) fn reload_on_restart(&self, _broker: NodeId) {}

    pub(crate) fn may_reload(&self, _request: &ClientRequest) -> bool {
        false
    }

    pub(crate) fn validate_configs(
        &self,
        _driver: &Driver,
        _broker: NodeId,
        _request: &mut ClientRequest,
    ) -> Vec<ReloadError> {
        Vec::new()
    }
}

impl ReloadError {
    pub(crate) fn apply_to(&self, _correlation_id: i32, _response: &mut Response) -> bool {
        match self.0 {}
    }
}

impl TlsStream {
    pub(crate) fn socket(&self) -> &TcpStream {
        match self.0 {}
    }

    pub(crate) fn with_socket(
        self,
        _change: impl FnOnce(TcpStream) -> io::Result<TcpStream>,
    ) -> io::Result<Self> {
        match self.0 {}
    }

    pub(crate) fn poll_read(
        &mut self,
        _context: &mut Context<'_>,
        _received: &mut BytesMut,
    ) -> Poll<io::Result<usize>> {
        match self.0 {}
    }

    pub(crate) fn try_write_vectored(&mut self, _slices: &[IoSlice<'_>]) -> io::Result<usize> {
        match self.0 {}
    }

    pub(crate) fn send_close_notify(&mut self) {
        match self.0 {}
    }

    pub(crate) fn has_buffered_output(&self) -> bool {
        match self.0 {}
    }

    pub(crate) fn flush_buffered(&mut self) -> io::Result<bool> {
        match self.0 {}
    }
}
