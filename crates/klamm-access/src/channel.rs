//! A blocking broker connection that authenticates with SASL and re-authenticates when needed.

use std::io::{ErrorKind, Read as _, Write as _};
use std::net::TcpStream;
use std::time::{Duration, Instant};

use bytes::Bytes;

use crate::access::Access;
use crate::login::{Login, Question, Turn};
use crate::socket::{Patience, Stream, connect};
use crate::tls::explain_io;

/// Maximum response size. Larger than any response that a broker sends to these clients.
const MAX_FRAME: usize = 256 << 20;
/// The first bytes of a TLS alert record, which a TLS listener sends in response to a plaintext
/// request.
const TLS_ALERT: [u8; 2] = [0x15, 0x03];
/// Percentage of the session lifetime after which the client re-authenticates. The Java client uses
/// 85 to 95.
const RENEWED_AT: u32 = 85;

/// A failure to connect or to get a response.
#[derive(Debug, thiserror::Error)]
pub enum Failure {
    /// The TCP connection could not be established.
    #[error("cannot connect to a broker at {address}: {why}")]
    Unreachable { address: String, why: String },
    /// The TLS handshake or session failed.
    #[error("TLS connection to {address} failed: {why}")]
    Tls {
        address: String,
        /// The problem, and the setting that fixes it.
        why: String,
    },
    /// SASL authentication failed.
    #[error("SASL authentication with {address} failed: {why}")]
    Login {
        address: String,
        /// The broker's error message, or a hint.
        why: String,
    },
    /// The listener requires SASL, but the client has no credentials.
    #[error(
        "{address} requires SASL authentication: pass --command-config a file that sets \
         security.protocol, sasl.jaas.config and sasl.mechanism ({mechanisms})"
    )]
    NoLogin {
        address: String,
        /// The SASL mechanisms that the listener has enabled.
        mechanisms: String,
    },
    /// A plaintext request was sent to a TLS listener.
    #[error(
        "the listener requires TLS: pass --command-config a file that sets security.protocol to SSL \
         or SASL_SSL"
    )]
    WantsTls,
    #[error("the broker closed the connection")]
    Closed,
    /// The request timed out.
    #[error("timed out after {0:?} waiting for a response")]
    Silent(Duration),
    /// The size prefix of the response is out of range.
    #[error("invalid response size: {0} bytes")]
    Size(usize),
    /// Any other I/O error.
    #[error(transparent)]
    Socket(#[from] std::io::Error),
}

/// An established broker connection, authenticated if SASL is configured.
#[derive(Debug)]
pub struct Channel {
    address: String,
    stream: Stream,
    patience: Patience,
    /// Whether any response has been received.
    is_heard: bool,
    session: Option<Session>,
}

/// A SASL session, which may expire.
#[derive(Debug)]
struct Session {
    login: Login,
    renew: Option<Instant>,
}

impl Channel {
    /// Connects to `host:port`, and authenticates if `security` has credentials.
    ///
    /// # Errors
    ///
    /// Returns an error if the connection fails or times out, or if authentication fails.
    pub fn open(address: &str, access: &Access, patience: Patience) -> Result<Self, Failure> {
        let mut channel = Self::connect(address, access, patience)?;
        if let Some(credentials) = &access.credentials {
            let (login, first) = Login::begin(credentials.clone());
            channel
                .log_in(login, first)
                .map_err(|why| Failure::Login { address: address.to_owned(), why })?;
        }
        Ok(channel)
    }

    /// Connects without authenticating.
    fn connect(address: &str, access: &Access, patience: Patience) -> Result<Self, Failure> {
        let unreachable = |why| Failure::Unreachable { address: address.to_owned(), why };
        let socket = connect(address, patience.connect).map_err(unreachable)?;
        let stream = match &access.tls {
            Some(tls) => {
                let deadline = Instant::now() + patience.connect;
                let begun = tls.begin(address, socket, deadline);
                Stream::Tls(begun.map_err(|why| Failure::Tls { address: address.to_owned(), why })?)
            }
            None => Stream::Plain(socket),
        };
        Ok(Self { address: address.to_owned(), stream, patience, is_heard: false, session: None })
    }

    /// Diagnoses why a broker closed a connection instead of responding, by probing it for its SASL
    /// mechanisms. `security` is the configuration that the connection used.
    pub fn why_closed(address: &str, access: &Access, patience: Patience) -> Failure {
        if access.credentials.is_some() {
            return Failure::Closed;
        }
        let answer = Self::connect(address, access, patience)
            .and_then(|mut channel| channel.round(&Question::ask()).map(Question::take));
        match answer {
            Ok(Some(mechanisms)) => Failure::NoLogin { address: address.to_owned(), mechanisms },
            Err(Failure::WantsTls) => Failure::WantsTls,
            _ => Failure::Closed,
        }
    }

    /// Diagnoses why the first broker of a comma-separated list is reachable but does not respond
    /// to this client.
    pub fn why_silent(bootstrap: &str, access: &Access, patience: Patience) -> Option<Failure> {
        let address = bootstrap.split(',').next()?.trim();
        let why = match Self::open(address, access, patience) {
            Ok(_) => Self::why_closed(address, access, patience),
            Err(failure) => failure,
        };
        Some(why).filter(|why| !matches!(why, Failure::Closed | Failure::Unreachable { .. }))
    }

    /// Sends a size-prefixed frame and returns the next frame without its prefix. Re-authenticates
    /// first if that is due.
    ///
    /// # Errors
    ///
    /// Returns an error if no response arrives. The next frame read may then be the response to
    /// this request.
    pub fn exchange(&mut self, frame: &[u8]) -> Result<Bytes, Failure> {
        self.stay()?;
        self.round(frame)
    }

    /// Returns whether re-authentication is due.
    pub fn is_due(&self) -> bool {
        let renew = self.session.as_ref().and_then(|session| session.renew);
        renew.is_some_and(|renew| Instant::now() >= renew)
    }

    /// Re-authenticates if that is due. No request may be in flight.
    ///
    /// # Errors
    ///
    /// Returns an error if re-authentication fails.
    pub fn stay(&mut self) -> Result<(), Failure> {
        if self.is_due()
            && let Some(Session { mut login, .. }) = self.session.take()
        {
            let first = login.again();
            let refused = self.log_in(login, first).err();
            return refused.map_or(Ok(()), |why| Err(Failure::Login { address: self.address.clone(), why }));
        }
        Ok(())
    }

    /// Returns the underlying stream, for callers that read responses themselves.
    pub const fn stream(&mut self) -> &mut Stream {
        &mut self.stream
    }

    pub const fn socket(&self) -> &TcpStream {
        self.stream.socket()
    }

    fn log_in(&mut self, mut login: Login, mut next: Bytes) -> Result<(), String> {
        loop {
            let answer = self.round(&next).map_err(|failure| failure.to_string())?;
            match login.take(answer)? {
                Turn::Send(frame) => next = frame,
                Turn::In(lifetime) => {
                    let renew = lifetime.and_then(|time| Instant::now().checked_add(time * RENEWED_AT / 100));
                    self.session = Some(Session { login, renew });
                    return Ok(());
                }
            }
        }
    }

    fn round(&mut self, frame: &[u8]) -> Result<Bytes, Failure> {
        let deadline = Instant::now() + self.patience.answer;
        self.stream.socket().set_write_timeout(Some(self.patience.answer))?;
        // After a write error, read anyway: the broker has usually sent the reason already.
        let written = self.stream.write_all(frame).and_then(|()| self.stream.flush());
        let mut size = [0; 4];
        let read = self.read(&mut size, deadline);
        if matches!((&read, &self.stream, self.is_heard), (Err(Failure::Closed), Stream::Tls(_), false)) {
            // With TLS 1.3, a missing client certificate is reported only now, if at all.
            let why = "the broker closed the connection right after the handshake. It may require a client \
                 certificate: set ssl.keystore.location";
            return Err(Failure::Tls { address: self.address.clone(), why: why.to_owned() });
        }
        self.is_heard |= read.is_ok();
        if size[..2] == TLS_ALERT && matches!(self.stream, Stream::Plain(_)) {
            return Err(Failure::WantsTls);
        }
        if written.is_err() && !matches!(read, Err(Failure::Tls { .. })) {
            return Err(Failure::Closed);
        }
        read?;
        let size = u32::from_be_bytes(size) as usize;
        if !(4..=MAX_FRAME).contains(&size) {
            return Err(Failure::Size(size));
        }
        let mut frame = vec![0; size];
        self.read(&mut frame, deadline)?;
        Ok(frame.into())
    }

    fn read(&mut self, mut buffer: &mut [u8], deadline: Instant) -> Result<(), Failure> {
        while !buffer.is_empty() {
            let left = deadline.saturating_duration_since(Instant::now());
            let read = if left.is_zero() {
                Err(ErrorKind::TimedOut.into())
            } else {
                self.stream.socket().set_read_timeout(Some(left))?;
                self.stream.read(buffer)
            };
            match read {
                Ok(0) => return Err(Failure::Closed),
                Ok(read) => buffer = &mut buffer[read..],
                Err(error) if error.kind() == ErrorKind::Interrupted => {}
                Err(error) if matches!(error.kind(), ErrorKind::TimedOut | ErrorKind::WouldBlock) => {
                    return Err(Failure::Silent(self.patience.answer));
                }
                Err(error) if error.kind() == ErrorKind::ConnectionReset => return Err(Failure::Closed),
                Err(error) if matches!(self.stream, Stream::Tls(_)) => {
                    let (address, why) = (self.address.clone(), explain_io(&error, &self.address));
                    return Err(Failure::Tls { address, why });
                }
                Err(error) => return Err(error.into()),
            }
        }
        Ok(())
    }
}
