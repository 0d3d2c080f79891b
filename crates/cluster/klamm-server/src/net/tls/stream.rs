//! The server side of a TLS connection.

use std::io::{self, BufRead as _, IoSlice, Read, Write};
use std::sync::Arc;
use std::task::{Context, Poll, ready};
use std::time::Duration;

use bytes::BytesMut;
use klamm_net::tls::describe;
use klamm_net::tls::rustls::{self, ServerConfig, ServerConnection};
use tokio::io::Interest;
use tokio::net::TcpStream;
use tokio::time::timeout;

use super::gate::HandshakeGate;

/// A client socket with a TLS session.
pub(crate) struct TlsStream {
    /// `None` only inside `with_socket`.
    socket: Option<TcpStream>,
    session: ServerConnection,
}

/// Non-blocking `Read` and `Write` for a tokio socket.
struct NonBlocking<'a>(&'a TcpStream);

impl Read for NonBlocking<'_> {
    fn read(&mut self, bytes: &mut [u8]) -> io::Result<usize> {
        self.0.try_read(bytes)
    }
}

impl Write for NonBlocking<'_> {
    fn write(&mut self, bytes: &[u8]) -> io::Result<usize> {
        self.0.try_write(bytes)
    }

    fn write_vectored(&mut self, slices: &[IoSlice<'_>]) -> io::Result<usize> {
        self.0.try_write_vectored(slices)
    }

    fn flush(&mut self) -> io::Result<()> {
        Ok(())
    }
}

impl TlsStream {
    /// Performs the TLS handshake. `max_idle` is the timeout for each step.
    ///
    /// # Errors
    ///
    /// Returns a human-readable reason if the handshake fails.
    pub(super) async fn accept(
        socket: TcpStream,
        config: Arc<ServerConfig>,
        max_idle: Option<Duration>,
        mut gate: HandshakeGate<'_>,
    ) -> Result<Self, String> {
        let session = ServerConnection::new(config).map_err(|error| error.to_string())?;
        let mut stream = Self { socket: Some(socket), session };
        let mut is_first_read = true;
        while stream.session.is_handshaking() || stream.session.wants_write() {
            let wants = if stream.session.wants_write() { Interest::WRITABLE } else { Interest::READABLE };
            // A new socket may be reported as readable before it has data, so wait for the first
            // byte too.
            let is_first = std::mem::take(&mut is_first_read);
            let ready = async {
                stream.socket().ready(wants).await?;
                io::Result::Ok(is_first && stream.is_plaintext().await)
            };
            let waited = match max_idle {
                Some(max_idle) => timeout(max_idle, ready).await.ok(),
                None => Some(ready.await),
            };
            let ready = waited.ok_or("the client was idle for connections.max.idle.ms")?;
            let is_plaintext = ready.map_err(|error| error.to_string())?;
            gate.pass(stream.socket()).await?;
            if wants.is_writable() {
                stream.flush_buffered().map_err(|error| error.to_string())?;
                continue;
            }
            if is_plaintext {
                // Read the input and send an alert. Closing with unread input would send a reset
                // that could overtake the alert.
                let _ = stream.receive();
                return Err(
                    "the client does not use TLS: set its security.protocol to SSL or SASL_SSL".to_owned()
                );
            }
            match stream.receive() {
                Ok(0) => return Err("the client disconnected during the handshake".to_owned()),
                Ok(_) => {}
                Err(error) if error.kind() == io::ErrorKind::WouldBlock => {}
                Err(error) => return Err(error.to_string()),
            }
        }
        Ok(stream)
    }

    /// Returns whether the client sent a plaintext request. The first byte of its size prefix is
    /// zero, because no first request is that large.
    async fn is_plaintext(&self) -> bool {
        let mut first = [1];
        self.socket().peek(&mut first).await.is_ok_and(|count| count > 0) && first == [0]
    }

    /// Returns the TLS session.
    pub(super) fn session(&self) -> &ServerConnection {
        &self.session
    }

    pub(crate) fn socket(&self) -> &TcpStream {
        self.socket.as_ref().expect("the socket is only absent inside with_socket")
    }

    /// Replaces the socket with the result of `change`.
    pub(crate) fn with_socket(
        mut self,
        change: impl FnOnce(TcpStream) -> io::Result<TcpStream>,
    ) -> io::Result<Self> {
        self.socket = self.socket.take().map(change).transpose()?;
        Ok(self)
    }

    /// Reads and processes TLS records from the socket. Returns 0 at the end of the stream.
    fn receive(&mut self) -> io::Result<usize> {
        let socket = self.socket.as_ref().expect("the socket is only absent inside with_socket");
        let count = self.session.read_tls(&mut NonBlocking(socket))?;
        let processed = self.session.process_new_packets();
        // Flush even after an error, to send the alert.
        let flushed = self.flush_buffered();
        processed.map_err(|error| match error {
            rustls::Error::PeerIncompatible(_) => io::Error::other(format!(
                "the client supports none of this listener's TLS versions or cipher suites: {}",
                describe(&error)
            )),
            error => io::Error::new(io::ErrorKind::InvalidData, describe(&error)),
        })?;
        flushed?;
        Ok(count)
    }

    pub(crate) fn poll_read(
        &mut self,
        context: &mut Context<'_>,
        received: &mut BytesMut,
    ) -> Poll<io::Result<usize>> {
        let mut count = 0;
        loop {
            let is_done = self.read_plaintext(received, &mut count)?;
            if is_done {
                return Poll::Ready(Ok(count));
            }
            // TLS records are small, so keep reading: a busy client has sent more.
            match self.receive() {
                Ok(_) => {}
                // Return the data first. The next read hits the error again.
                Err(_) if count > 0 => return Poll::Ready(Ok(count)),
                Err(error) if error.kind() == io::ErrorKind::WouldBlock => {
                    ready!(self.socket().poll_read_ready(context))?;
                }
                Err(error) => return Poll::Ready(Err(error)),
            }
        }
    }

    /// Moves decrypted data into the spare capacity of `received`. Returns `true` if that is full
    /// or the stream has ended.
    fn read_plaintext(&mut self, received: &mut BytesMut, count: &mut usize) -> io::Result<bool> {
        let mut reader = self.session.reader();
        loop {
            let spare = received.capacity() - received.len();
            if spare == 0 {
                return Ok(true);
            }
            match reader.fill_buf() {
                Ok([]) => return Ok(true),
                Ok(bytes) => {
                    let taken = bytes.len().min(spare);
                    received.extend_from_slice(&bytes[..taken]);
                    reader.consume(taken);
                    *count += taken;
                }
                Err(error) if error.kind() == io::ErrorKind::WouldBlock => return Ok(false),
                // Many clients close without `close_notify`.
                Err(error) if error.kind() == io::ErrorKind::UnexpectedEof => return Ok(true),
                Err(error) => return Err(error),
            }
        }
    }

    pub(crate) fn try_write_vectored(&mut self, slices: &[IoSlice<'_>]) -> io::Result<usize> {
        let written = self.session.writer().write_vectored(slices)?;
        self.flush_buffered()?;
        // The session buffers a few records for a client that is not reading, then accepts no more.
        if written == 0 { Err(io::ErrorKind::WouldBlock.into()) } else { Ok(written) }
    }

    pub(crate) fn has_buffered_output(&self) -> bool {
        self.session.wants_write()
    }

    pub(crate) fn flush_buffered(&mut self) -> io::Result<bool> {
        let Some(socket) = &self.socket else { return Ok(false) };
        let mut flushed = false;
        while self.session.wants_write() {
            match self.session.write_tls(&mut NonBlocking(socket)) {
                Ok(0) => return Err(io::ErrorKind::WriteZero.into()),
                Ok(_) => flushed = true,
                Err(error) if error.kind() == io::ErrorKind::WouldBlock => break,
                Err(error) => return Err(error),
            }
        }
        Ok(flushed)
    }

    /// Sends `close_notify` if the socket accepts it without blocking.
    pub(crate) fn send_close_notify(&mut self) {
        self.session.send_close_notify();
        let _ = self.flush_buffered();
    }
}
