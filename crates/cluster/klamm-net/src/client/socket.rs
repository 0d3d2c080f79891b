//! Name resolution and blocking TCP connections, with timeouts.

use std::fmt::Debug;
use std::io::{ErrorKind, Read, Write};
use std::net::{SocketAddr, TcpStream, ToSocketAddrs as _};
use std::sync::mpsc::channel;
use std::time::{Duration, Instant};

use crate::client::ConnectionError;

/// Timeouts for a broker connection.
#[derive(Debug, Clone, Copy)]
pub struct Timeouts {
    /// Timeout for resolving the host name and connecting.
    pub connect: Duration,
    /// Timeout for receiving a response.
    pub request: Duration,
}

impl Default for Timeouts {
    /// Returns timeouts that suit long-polling requests: longer than any wait that klamm's own
    /// clients request.
    fn default() -> Self {
        Self { connect: Duration::from_secs(10), request: Duration::from_secs(60) }
    }
}

/// A blocking TCP stream, with or without TLS.
pub trait Stream: Read + Write + Debug + Send + Sync {
    fn socket(&self) -> &TcpStream;
}

impl Stream for TcpStream {
    fn socket(&self) -> &TcpStream {
        self
    }
}

/// Splits a comma-separated list of bootstrap servers. Like Kafka's clients, ignores a listener
/// name, as in `PLAINTEXT://host:port`.
pub fn bootstrap_addresses(servers: &str) -> impl Iterator<Item = &str> {
    let addresses = servers.split(',').map(str::trim).filter(|address| !address.is_empty());
    addresses.map(|address| address.split_once("://").map_or(address, |(_, address)| address))
}

/// The likely causes of a refused connection, most likely first.
const REFUSED_HINT: &str = "the broker is down, or does not listen at this address";

/// Connects to `host:port`. The error is a [`ConnectionError::Unreachable`].
pub(crate) fn connect(address: &str, timeout: Duration) -> Result<TcpStream, ConnectionError> {
    let unreachable =
        |reason, is_refused| ConnectionError::Unreachable { address: address.to_owned(), reason, is_refused };
    let deadline = Instant::now() + timeout;
    let mut failure = None;
    for address in resolve(address, timeout).map_err(|reason| unreachable(reason, false))? {
        let remaining = deadline.saturating_duration_since(Instant::now());
        if remaining.is_zero() {
            break;
        }
        match TcpStream::connect_timeout(&address, remaining) {
            Ok(socket) => {
                socket.set_nodelay(true).map_err(|error| unreachable(error.to_string(), false))?;
                return Ok(socket);
            }
            Err(error) if error.kind() == ErrorKind::TimedOut => break,
            Err(error) => failure = Some(error),
        }
    }
    Err(match failure {
        None => unreachable(format!("connection timed out after {timeout:?}"), false),
        Some(error) if error.kind() == ErrorKind::ConnectionRefused => {
            unreachable(format!("{error}; {REFUSED_HINT}"), true)
        }
        Some(error) => unreachable(error.to_string(), false),
    })
}

/// Resolves a host name. The system resolver has no timeout, so it runs on a separate thread.
fn resolve(address: &str, timeout: Duration) -> Result<Vec<SocketAddr>, String> {
    let (send, found) = channel();
    let name = address.to_owned();
    std::thread::spawn(move || send.send(name.to_socket_addrs().map(Iterator::collect::<Vec<_>>)));
    match found.recv_timeout(timeout) {
        Err(_) => Err(format!("name resolution timed out after {timeout:?}")),
        Ok(Err(error)) => Err(error.to_string()),
        Ok(Ok(found)) if found.is_empty() => Err("the host name resolves to no addresses".to_owned()),
        Ok(Ok(found)) => Ok(found),
    }
}
