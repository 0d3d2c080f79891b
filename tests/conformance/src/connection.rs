//! A blocking connection to one broker.

use std::io::{self, Read as _, Write as _};
use std::net::{Ipv4Addr, SocketAddr, TcpStream, ToSocketAddrs as _};
use std::time::Duration;

use anyhow::{Context as _, ensure};
use bytes::{Bytes, BytesMut};
use kafka_protocol::protocol::{Decodable as _, Encodable as _, HeaderVersion, Request, StrBytes};
use klamm_wire::messages::{RequestHeader, ResponseHeader};
use socket2::{Domain, Socket, Type};

/// The outcome of a request.
#[derive(Debug)]
pub(crate) enum Outcome<T> {
    /// The broker responded.
    Response(T),
    /// The broker closed the connection.
    Closed,
    /// The read timed out.
    TimedOut,
    /// The response could not be decoded.
    Undecodable(String),
}

/// A connection that distinguishes responses, timeouts and disconnects.
#[derive(Debug)]
pub(crate) struct Connection {
    stream: TcpStream,
    correlation_id: i32,
}

impl Connection {
    /// Connects to `host:port`.
    pub(crate) fn open(address: &str) -> anyhow::Result<Self> {
        Self::open_from(Ipv4Addr::LOCALHOST, address)
    }

    /// Connects to `host:port` from the given local address.
    pub(crate) fn open_from(host: Ipv4Addr, address: &str) -> anyhow::Result<Self> {
        let socket = Socket::new(Domain::IPV4, Type::STREAM, None)?;
        socket.bind(&SocketAddr::from((host, 0)).into())?;
        let mut to = address.to_socket_addrs()?.filter(SocketAddr::is_ipv4);
        let to = to.next().with_context(|| format!("{address} does not resolve to an IPv4 address"))?;
        socket.connect(&to.into()).with_context(|| format!("cannot connect to {address}"))?;
        let stream = TcpStream::from(socket);
        stream.set_nodelay(true)?;
        stream.set_read_timeout(Some(klamm_tests::TIMEOUT))?;
        Ok(Self { stream, correlation_id: 0 })
    }

    /// Sets the read timeout.
    pub(crate) fn set_timeout(&self, time: Duration) -> io::Result<()> {
        self.stream.set_read_timeout(Some(time))
    }

    /// Sends a request in `version` and waits for the outcome.
    pub(crate) fn call<R: Request>(
        &mut self,
        version: i16,
        request: &R,
    ) -> anyhow::Result<Outcome<R::Response>> {
        let mut body = BytesMut::new();
        request.encode(&mut body, version)?;
        self.send(R::KEY, version, R::header_version(version), &body)?;
        Ok(self.read_response::<R>(version))
    }

    /// Waits for the outcome of the last request.
    pub(crate) fn read_response<R: Request>(&mut self, version: i16) -> Outcome<R::Response> {
        match self.receive() {
            Ok(frame) => match self.decode::<R>(frame, version) {
                Ok(response) => Outcome::Response(response),
                Err(error) => Outcome::Undecodable(format!("{error:#}")),
            },
            Err(error) => error_outcome(&error),
        }
    }

    /// Returns whether a response or a disconnect arrives within the given duration.
    pub(crate) fn has_response(&self, within: Duration) -> io::Result<bool> {
        self.stream.set_read_timeout(Some(within))?;
        let seen = self.stream.peek(&mut [0]);
        self.stream.set_read_timeout(Some(klamm_tests::TIMEOUT))?;
        Ok(!matches!(seen.as_ref().map_err(error_outcome::<()>), Err(Outcome::TimedOut)))
    }

    /// Sends a request without waiting for a response.
    pub(crate) fn send_request<R: Request>(&mut self, version: i16, request: &R) -> anyhow::Result<()> {
        let mut body = BytesMut::new();
        request.encode(&mut body, version)?;
        self.send(R::KEY, version, R::header_version(version), &body)
    }

    /// Sends arbitrary bytes as a request body. Returns the response bytes after the correlation
    /// id.
    pub(crate) fn call_raw(
        &mut self,
        key: i16,
        version: i16,
        header_version: i16,
        body: &[u8],
    ) -> anyhow::Result<Outcome<Bytes>> {
        self.send(key, version, header_version, body)?;
        Ok(match self.receive() {
            Ok(mut frame) if frame.len() >= 4 => Outcome::Response(frame.split_off(4)),
            Ok(_) => Outcome::Undecodable("no correlation id".to_owned()),
            Err(error) => error_outcome(&error),
        })
    }

    fn send(&mut self, key: i16, version: i16, header_version: i16, body: &[u8]) -> anyhow::Result<()> {
        self.correlation_id += 1;
        let header = RequestHeader::default()
            .with_request_api_key(key)
            .with_request_api_version(version)
            .with_correlation_id(self.correlation_id)
            .with_client_id(Some(StrBytes::from_static_str("conformance")));
        let mut frame = BytesMut::new();
        frame.extend_from_slice(&[0; 4]);
        header.encode(&mut frame, header_version)?;
        frame.extend_from_slice(body);
        let size = u32::try_from(frame.len() - 4).context("the request is too large")?;
        frame[..4].copy_from_slice(&size.to_be_bytes());
        // The broker may close the connection before it reads the whole request. The next read
        // detects that.
        let _ = self.stream.write_all(&frame);
        Ok(())
    }

    fn decode<R: Request>(&self, mut frame: Bytes, version: i16) -> anyhow::Result<R::Response> {
        let header = ResponseHeader::decode(&mut frame, R::Response::header_version(version))?;
        ensure!(
            header.correlation_id == self.correlation_id,
            "the response has an unexpected correlation id"
        );
        let response = <R::Response as kafka_protocol::protocol::Decodable>::decode(&mut frame, version)?;
        ensure!(frame.is_empty(), "{} trailing bytes after the response", frame.len());
        Ok(response)
    }

    fn receive(&mut self) -> io::Result<Bytes> {
        let mut size = [0; 4];
        self.stream.read_exact(&mut size)?;
        let size = u32::from_be_bytes(size);
        if !(4..1 << 28).contains(&size) {
            return Err(io::Error::other("invalid response size"));
        }
        let mut frame = vec![0; size as usize];
        self.stream.read_exact(&mut frame)?;
        Ok(frame.into())
    }
}

fn error_outcome<T>(error: &io::Error) -> Outcome<T> {
    match error.kind() {
        io::ErrorKind::WouldBlock | io::ErrorKind::TimedOut => Outcome::TimedOut,
        _ => Outcome::Closed,
    }
}
