//! A connection's byte stream: TCP, with or without TLS.

use std::io::{self, IoSlice};
use std::pin::pin;
use std::task::{Context, Poll};
use std::time::Duration;

use bytes::BytesMut;
use socket2::SockRef;
use tokio::io::AsyncReadExt as _;
use tokio::net::TcpStream;

use crate::net::tls::TlsStream;

/// The manner in which a connection ends, from the least to the most abrupt.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Ending {
    /// A TLS `close_notify`, then a TCP FIN.
    #[default]
    Graceful,
    /// Only a TCP FIN, which the kernel sends for a killed process.
    Abrupt,
    /// A TCP reset, which discards unsent data.
    Reset,
}

/// Makes closing `socket` send a TCP reset.
pub(crate) fn reset_on_close(socket: &TcpStream) {
    if let Err(error) = SockRef::from(socket).set_linger(Some(Duration::ZERO)) {
        tracing::debug!(%error, "cannot set SO_LINGER");
    }
}

/// The server side of a client connection.
pub(crate) enum Stream {
    Plain(TcpStream),
    Tls(Box<TlsStream>),
}

impl Stream {
    pub(crate) fn socket(&self) -> &TcpStream {
        match self {
            Self::Plain(socket) => socket,
            Self::Tls(stream) => stream.socket(),
        }
    }

    /// Prepares the stream to be dropped with this ending.
    pub(crate) fn end(&mut self, ending: Ending) {
        match (ending, &mut *self) {
            (Ending::Graceful, Self::Tls(stream)) => stream.send_close_notify(),
            (Ending::Reset, _) => reset_on_close(self.socket()),
            (Ending::Graceful | Ending::Abrupt, _) => {}
        }
    }

    /// Returns the client's address for log messages.
    pub(crate) fn peer_label(&self) -> String {
        self.socket().peer_addr().map_or_else(|_| "?".to_owned(), |address| address.to_string())
    }

    /// Re-registers the socket with the current runtime.
    pub(crate) fn move_to_current_runtime(self) -> io::Result<Self> {
        let reregister = |socket: TcpStream| TcpStream::from_std(socket.into_std()?);
        Ok(match self {
            Self::Plain(socket) => Self::Plain(reregister(socket)?),
            Self::Tls(stream) => Self::Tls(Box::new(stream.with_socket(reregister)?)),
        })
    }

    /// Reads into the spare capacity of `received`. Returns 0 at the end of the stream.
    pub(crate) fn poll_read(
        &mut self,
        context: &mut Context<'_>,
        received: &mut BytesMut,
    ) -> Poll<io::Result<usize>> {
        match self {
            Self::Plain(socket) => pin!(socket.read_buf(received)).poll(context),
            Self::Tls(stream) => stream.poll_read(context, received),
        }
    }

    /// Polls whether the socket is writable.
    pub(crate) fn poll_write_ready(&self, context: &mut Context<'_>) -> Poll<io::Result<()>> {
        self.socket().poll_write_ready(context)
    }

    /// Writes as much as the socket accepts without blocking.
    pub(crate) fn try_write_vectored(&mut self, slices: &[IoSlice<'_>]) -> io::Result<usize> {
        match self {
            Self::Plain(socket) => socket.try_write_vectored(slices),
            Self::Tls(stream) => stream.try_write_vectored(slices),
        }
    }

    /// Returns whether there is buffered TLS output that has not been sent.
    pub(crate) fn has_buffered_output(&self) -> bool {
        match self {
            Self::Plain(_) => false,
            Self::Tls(stream) => stream.has_buffered_output(),
        }
    }

    /// Flushes buffered TLS output without blocking. Returns `true` if any bytes were written.
    pub(crate) fn flush_buffered(&mut self) -> io::Result<bool> {
        match self {
            Self::Plain(_) => Ok(false),
            Self::Tls(stream) => stream.flush_buffered(),
        }
    }
}
