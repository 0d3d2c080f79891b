//! A readiness probe that counts a cluster's brokers.
//!
//! It encodes requests by hand, so it does not depend on any client under test.

use std::io::{Read as _, Write as _};
use std::net::TcpStream;
use std::time::Duration;

use anyhow::{Context, Result, ensure};

/// Returns the number of brokers in the response to a Metadata v1 request for no topics.
///
/// # Errors
///
/// Fails if the connection fails or the response is malformed.
pub fn brokers(bootstrap: &str) -> Result<usize> {
    brokers_as(None, bootstrap)
}

/// Like [`brokers`], authenticating with SASL/PLAIN.
///
/// # Errors
///
/// Fails if [`brokers`] would, or authentication fails.
pub fn brokers_as(user: Option<(&str, &str)>, bootstrap: &str) -> Result<usize> {
    let first = bootstrap.split(',').next().unwrap_or(bootstrap);
    let mut stream = TcpStream::connect(first).with_context(|| format!("cannot connect to {first}"))?;
    stream.set_read_timeout(Some(Duration::from_secs(5)))?;
    if let Some((user, password)) = user {
        let chosen = send_request(&mut stream, 17, 1, b"\0\x05PLAIN")?;
        ensure!(chosen.starts_with(&[0, 0]), "PLAIN is not enabled");
        let token = format!("\0{user}\0{password}").into_bytes();
        let sized = [&u32::try_from(token.len())?.to_be_bytes()[..], &token].concat();
        let known = send_request(&mut stream, 36, 0, &sized)?;
        ensure!(known.starts_with(&[0, 0]), "authentication failed for {user}");
    }
    // An empty list of topics.
    let response = send_request(&mut stream, 3, 1, &[0; 4])?;
    let count: [u8; 4] = response[..4].try_into()?;
    Ok(usize::try_from(u32::from_be_bytes(count))?)
}

/// Sends a request body and returns the response body, which has at least four bytes.
fn send_request(stream: &mut TcpStream, key: u8, version: u8, body: &[u8]) -> Result<Vec<u8>> {
    // Correlation id 7, no client id.
    let head = [0, key, 0, version, 0, 0, 0, 7, 0xff, 0xff];
    stream.write_all(&u32::try_from(head.len() + body.len())?.to_be_bytes())?;
    stream.write_all(&[&head, body].concat())?;
    let mut length = [0; 4];
    stream.read_exact(&mut length)?;
    let length = usize::try_from(u32::from_be_bytes(length))?;
    ensure!((8..1 << 20).contains(&length), "invalid response size of {length} bytes for API key {key}");
    let mut response = vec![0; length];
    stream.read_exact(&mut response)?;
    Ok(response.split_off(4))
}
