//! A minimal blocking HTTP client for tests of the control API.
//!
//! `line` is a method and a path, such as `GET /v1/cluster`. Each line of `headers` ends with CRLF.

use std::fmt::Display;
use std::io::{BufRead, BufReader, Read as _, Write as _};
use std::net::TcpStream;

use anyhow::{Context as _, ensure};
use serde_json::Value;

use crate::TIMEOUT;

/// An HTTP response.
#[derive(Debug)]
pub struct Response {
    pub status: u16,
    /// The status line and the headers.
    pub head: String,
    pub body: Vec<u8>,
}

impl Response {
    /// Reads a response whose body ends when the connection closes.
    pub fn read(stream: TcpStream) -> anyhow::Result<Self> {
        let mut reader = BufReader::new(stream);
        let mut response = Self::read_head(&mut reader)?;
        reader.read_to_end(&mut response.body)?;
        Ok(response)
    }

    fn read_head(reader: &mut impl BufRead) -> anyhow::Result<Self> {
        let mut head = String::new();
        while !head.ends_with("\r\n\r\n") {
            ensure!(reader.read_line(&mut head)? > 0, "the connection closed after {head:?}");
        }
        head.truncate(head.len() - 4);
        let status = head.split(' ').nth(1).context("the response has no status code")?.parse()?;
        Ok(Self { status, head, body: Vec::new() })
    }

    /// Parses the body as JSON, and panics if it is invalid.
    #[track_caller]
    pub fn json(&self) -> Value {
        serde_json::from_slice(&self.body).unwrap_or_else(|error| panic!("{error}: {self:?}"))
    }

    /// Asserts that this is an error response with `status`, and returns the error's name and
    /// message.
    #[track_caller]
    pub fn expect_error(&self, status: u16) -> (String, String) {
        let body = self.json();
        assert_eq!(self.status, status, "{body}");
        let text = |name: &str| body[name].as_str().unwrap_or_else(|| panic!("no {name}: {body}")).to_owned();
        (text("error"), text("message"))
    }
}

/// Sends a request and reads the response.
pub fn request(address: impl Display, line: &str, headers: &str, body: &[u8]) -> anyhow::Result<Response> {
    Response::read(start_request(address, line, headers, body)?).with_context(|| line.to_owned())
}

/// Sends a request and returns the connection, from which the caller reads the response.
pub fn start_request(
    address: impl Display,
    line: &str,
    headers: &str,
    body: &[u8],
) -> anyhow::Result<TcpStream> {
    send(&address, line, &format!("Host: {address}\r\n{headers}"), body)
}

/// Like [`start_request`], but adds no `Host` header.
pub fn send(address: impl Display, line: &str, headers: &str, body: &[u8]) -> anyhow::Result<TcpStream> {
    let mut stream = connect(&address.to_string())?;
    // With HTTP/1.0, the response body is not chunked and ends when the connection closes.
    let head = format!("{line} HTTP/1.0\r\n{headers}Content-Length: {}\r\n\r\n", body.len());
    stream.write_all(head.as_bytes())?;
    stream.write_all(body)?;
    Ok(stream)
}

/// An HTTP/1.1 connection that stays open between requests.
#[derive(Debug)]
pub struct KeepAlive {
    address: String,
    reader: BufReader<TcpStream>,
}

impl KeepAlive {
    /// Connects to `host:port`.
    pub fn open(address: &str) -> anyhow::Result<Self> {
        Ok(Self { address: address.to_owned(), reader: BufReader::new(connect(address)?) })
    }

    /// Sends `GET path` and reads the response, which must have a `Content-Length` header.
    pub fn get(&mut self, path: &str) -> anyhow::Result<Response> {
        write!(self.reader.get_mut(), "GET {path} HTTP/1.1\r\nHost: {}\r\n\r\n", self.address)?;
        let mut response = Response::read_head(&mut self.reader)?;
        let head = response.head.to_ascii_lowercase();
        let length = head.lines().find_map(|line| line.strip_prefix("content-length:"));
        response.body = vec![0; length.context("the response has no Content-Length")?.trim().parse()?];
        self.reader.read_exact(&mut response.body)?;
        Ok(response)
    }
}

fn connect(address: &str) -> anyhow::Result<TcpStream> {
    let stream = TcpStream::connect(address).with_context(|| format!("cannot connect to {address}"))?;
    stream.set_read_timeout(Some(TIMEOUT))?;
    Ok(stream)
}
