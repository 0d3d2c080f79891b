//! A blocking broker connection that authenticates with SASL and re-authenticates when needed.

use std::io::{ErrorKind, Read as _, Write as _};
use std::net::TcpStream;
use std::time::{Duration, Instant};

use bytes::Bytes;

use crate::client::peer::Peer;
use crate::client::sasl_client::{MechanismProbe, SaslClientAuthenticator, SaslStep};
use crate::client::security_config::ClientSecurityConfig;
use crate::client::socket::{Stream, Timeouts, bootstrap_addresses, connect};
use crate::client::tls::explain_io;

/// Maximum response size. Larger than any response that a broker sends to these clients.
pub const MAX_FRAME: usize = 256 << 20;
/// The first bytes of a TLS alert record, which a TLS listener sends in response to a plaintext
/// request.
const TLS_ALERT: [u8; 2] = [0x15, 0x03];
/// Percentage of the session lifetime after which the client re-authenticates. The Java client uses
/// 85 to 95.
const REAUTHENTICATE_AT_PERCENT: u32 = 85;

/// A failure to connect or to get a response.
#[derive(Debug, thiserror::Error)]
pub enum ConnectionError {
    /// The TCP connection could not be established.
    #[error("cannot connect to a broker at {address}: {reason}")]
    Unreachable {
        address: String,
        reason: String,
        /// Whether the host is reachable, but nothing listens on the port.
        is_refused: bool,
    },
    /// The TLS handshake or session failed.
    #[error("TLS connection to {address} failed: {reason}")]
    Tls {
        address: String,
        /// The problem, and the setting that fixes it.
        reason: String,
    },
    /// SASL authentication failed.
    #[error("SASL authentication with {address} failed: {reason}")]
    Authentication {
        address: String,
        /// The broker's error message, or a hint.
        reason: String,
    },
    /// The listener requires SASL, but the client has no credentials.
    #[error(
        "{address} requires SASL authentication: pass --command-config a file that sets \
         security.protocol, sasl.jaas.config and sasl.mechanism ({mechanisms})"
    )]
    SaslRequired {
        address: String,
        /// The SASL mechanisms that the listener has enabled.
        mechanisms: String,
    },
    /// A plaintext request was sent to a TLS listener.
    #[error(
        "the listener requires TLS: pass --command-config a file that sets security.protocol to SSL \
         or SASL_SSL"
    )]
    TlsRequired,
    #[error("the broker closed the connection")]
    Closed,
    /// The request timed out.
    #[error("timed out after {0:?} waiting for a response")]
    Timeout(Duration),
    /// The size prefix of the response is out of range.
    #[error("invalid response size: {0} bytes")]
    InvalidSize(usize),
    /// Any other I/O error.
    #[error(transparent)]
    Socket(#[from] std::io::Error),
}

impl ConnectionError {
    /// Returns whether the host is reachable, but nothing listens on the port.
    pub const fn is_refused(&self) -> bool {
        matches!(self, Self::Unreachable { is_refused: true, .. })
    }
}

/// An established broker connection, authenticated if SASL is configured.
#[derive(Debug)]
pub struct Channel {
    address: String,
    stream: Box<dyn Stream>,
    is_tls: bool,
    timeouts: Timeouts,
    /// Whether any response has been received.
    has_response: bool,
    session: Option<Session>,
}

/// A SASL session, which may expire.
#[derive(Debug)]
struct Session {
    authenticator: SaslClientAuthenticator,
    reauthenticate_at: Option<Instant>,
}

impl Channel {
    /// Connects to `host:port`, and authenticates if `security` has credentials.
    ///
    /// # Errors
    ///
    /// Returns an error if the connection fails or times out, or if authentication fails.
    pub fn open(
        address: &str,
        security: &ClientSecurityConfig,
        timeouts: Timeouts,
    ) -> Result<Self, ConnectionError> {
        let mut channel = Self::connect(address, security, timeouts)?;
        if let Some(credentials) = &security.credentials {
            let (authenticator, first) = SaslClientAuthenticator::start(credentials.clone());
            channel
                .authenticate(authenticator, first)
                .map_err(|reason| ConnectionError::Authentication { address: address.to_owned(), reason })?;
        }
        Ok(channel)
    }

    /// Connects without authenticating.
    fn connect(
        address: &str,
        security: &ClientSecurityConfig,
        timeouts: Timeouts,
    ) -> Result<Self, ConnectionError> {
        let socket = connect(address, timeouts.connect)?;
        let stream: Box<dyn Stream> = match &security.tls {
            Some(tls) => {
                let deadline = Instant::now() + timeouts.connect;
                let handshake = tls.connect(address, socket, deadline);
                handshake.map_err(|reason| ConnectionError::Tls { address: address.to_owned(), reason })?
            }
            None => Box::new(socket),
        };
        let is_tls = security.tls.is_some();
        Ok(Self { address: address.to_owned(), stream, is_tls, timeouts, has_response: false, session: None })
    }

    /// Diagnoses why a broker closed a connection instead of responding, by probing it for its SASL
    /// mechanisms. `security` is the configuration that the connection used.
    pub fn diagnose_close(
        address: &str,
        security: &ClientSecurityConfig,
        timeouts: Timeouts,
    ) -> ConnectionError {
        if security.credentials.is_some() {
            return ConnectionError::Closed;
        }
        let response = Self::connect(address, security, timeouts).and_then(|mut channel| {
            channel.round_trip(&MechanismProbe::request()).map(MechanismProbe::parse_response)
        });
        match response {
            Ok(Some(mechanisms)) => ConnectionError::SaslRequired { address: address.to_owned(), mechanisms },
            Err(ConnectionError::TlsRequired) => ConnectionError::TlsRequired,
            _ => ConnectionError::Closed,
        }
    }

    /// Diagnoses why the first broker of a comma-separated list is reachable but does not respond
    /// to this client.
    pub fn diagnose_no_response(
        bootstrap: &str,
        security: &ClientSecurityConfig,
        timeouts: Timeouts,
    ) -> Option<ConnectionError> {
        let address = bootstrap_addresses(bootstrap).next()?;
        let reason = match Self::open(address, security, timeouts) {
            Ok(_) => Self::diagnose_close(address, security, timeouts),
            Err(failure) => failure,
        };
        Some(reason)
            .filter(|reason| !matches!(reason, ConnectionError::Closed | ConnectionError::Unreachable { .. }))
    }

    /// Sends a size-prefixed frame and returns the next frame without its prefix. Re-authenticates
    /// first if that is due.
    ///
    /// # Errors
    ///
    /// Returns an error if no response arrives. The next frame read may then be the response to
    /// this request.
    pub fn exchange(&mut self, frame: &[u8]) -> Result<Bytes, ConnectionError> {
        self.maybe_reauthenticate()?;
        self.round_trip(frame)
    }

    /// Returns whether re-authentication is due.
    pub fn needs_reauthentication(&self) -> bool {
        let reauthenticate_at = self.session.as_ref().and_then(|session| session.reauthenticate_at);
        reauthenticate_at.is_some_and(|reauthenticate_at| Instant::now() >= reauthenticate_at)
    }

    /// Re-authenticates if that is due. No request may be in flight.
    ///
    /// # Errors
    ///
    /// Returns an error if re-authentication fails.
    pub fn maybe_reauthenticate(&mut self) -> Result<(), ConnectionError> {
        if self.needs_reauthentication()
            && let Some(Session { mut authenticator, .. }) = self.session.take()
        {
            let first = authenticator.reauthenticate();
            let error = self.authenticate(authenticator, first).err();
            return error.map_or(Ok(()), |reason| {
                Err(ConnectionError::Authentication { address: self.address.clone(), reason })
            });
        }
        Ok(())
    }

    /// Returns the underlying stream, for callers that read responses themselves.
    pub fn stream(&mut self) -> &mut dyn Stream {
        &mut *self.stream
    }

    pub fn socket(&self) -> &TcpStream {
        self.stream.socket()
    }

    fn authenticate(
        &mut self,
        mut authenticator: SaslClientAuthenticator,
        mut next: Bytes,
    ) -> Result<(), String> {
        loop {
            let response = self.round_trip(&next).map_err(|failure| failure.to_string())?;
            match authenticator.handle_response(response)? {
                SaslStep::Send(frame) => next = frame,
                SaslStep::Authenticated(lifetime) => {
                    let reauthenticate_at = lifetime
                        .and_then(|time| Instant::now().checked_add(time * REAUTHENTICATE_AT_PERCENT / 100));
                    self.session = Some(Session { authenticator, reauthenticate_at });
                    return Ok(());
                }
            }
        }
    }

    fn round_trip(&mut self, frame: &[u8]) -> Result<Bytes, ConnectionError> {
        let deadline = Instant::now() + self.timeouts.request;
        self.stream.socket().set_write_timeout(Some(self.timeouts.request))?;
        // After a write error, read anyway: the broker has usually sent the reason already.
        let written = self.stream.write_all(frame).and_then(|()| self.stream.flush());
        let mut size = [0; 4];
        let read = self.read(&mut size, deadline);
        if self.is_tls && !self.has_response && matches!(read, Err(ConnectionError::Closed)) {
            // With TLS 1.3, a missing client certificate is reported only now, if at all.
            let reason = "the broker closed the connection right after the handshake. It may require a client \
                 certificate: set ssl.keystore.location";
            return Err(ConnectionError::Tls { address: self.address.clone(), reason: reason.to_owned() });
        }
        self.has_response |= read.is_ok();
        if size[..2] == TLS_ALERT && !self.is_tls {
            return Err(ConnectionError::TlsRequired);
        }
        if written.is_err() && !matches!(read, Err(ConnectionError::Tls { .. })) {
            return Err(ConnectionError::Closed);
        }
        read?;
        let size = u32::from_be_bytes(size) as usize;
        if !(4..=MAX_FRAME).contains(&size) {
            return Err(ConnectionError::InvalidSize(size));
        }
        let mut frame = vec![0; size];
        self.read(&mut frame, deadline)?;
        Ok(frame.into())
    }

    fn read(&mut self, mut buffer: &mut [u8], deadline: Instant) -> Result<(), ConnectionError> {
        while !buffer.is_empty() {
            let remaining = deadline.saturating_duration_since(Instant::now());
            let read = if remaining.is_zero() {
                Err(ErrorKind::TimedOut.into())
            } else {
                self.stream.socket().set_read_timeout(Some(remaining))?;
                self.stream.read(buffer)
            };
            match read {
                Ok(0) => return Err(ConnectionError::Closed),
                Ok(read) => buffer = &mut buffer[read..],
                Err(error) if error.kind() == ErrorKind::Interrupted => {}
                Err(error) if matches!(error.kind(), ErrorKind::TimedOut | ErrorKind::WouldBlock) => {
                    return Err(ConnectionError::Timeout(self.timeouts.request));
                }
                Err(error) if error.kind() == ErrorKind::ConnectionReset => {
                    return Err(ConnectionError::Closed);
                }
                Err(error) if self.is_tls => {
                    let (address, reason) =
                        (self.address.clone(), explain_io(&error, Peer::Broker, &self.address));
                    return Err(ConnectionError::Tls { address, reason });
                }
                Err(error) => return Err(error.into()),
            }
        }
        Ok(())
    }
}
