//! A blocking HTTP/1.1 client that opens a connection for each request.

use std::time::Duration;

use bytes::Bytes;
use http_body_util::{BodyExt as _, Full, Limited};
use hyper::client::conn::http1;
use hyper::{Request, StatusCode};
use hyper_util::rt::TokioIo;
use tokio::io::{AsyncRead, AsyncWrite};
use tokio::net::TcpStream;

use crate::client::AsyncStream;
use crate::client::peer::Peer;
use crate::client::tls::Tls;

const TIMEOUT: Duration = Duration::from_secs(10);

/// Why a request received no response.
pub(crate) enum HttpError {
    /// The TLS handshake failed.
    Handshake(String),
    Other(String),
}

impl HttpError {
    fn other(error: impl ToString) -> Self {
        Self::Other(error.to_string())
    }
}

/// Sends a request to `host:port`, and returns the status and a body of at most `limit` bytes.
/// Redirects are not followed.
pub(crate) fn send(
    peer: Peer,
    address: &str,
    tls: Option<&Tls>,
    request: Request<Full<Bytes>>,
    limit: usize,
) -> Result<(StatusCode, Bytes), HttpError> {
    // Use another thread, because the caller may already be in an async runtime.
    std::thread::scope(|scope| {
        let thread = scope.spawn(|| {
            let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build();
            let runtime = runtime.map_err(HttpError::other)?;
            let response = runtime.block_on(async {
                tokio::time::timeout(TIMEOUT, exchange(peer, address, tls, request, limit)).await
            });
            // Do not wait for a name resolution that has timed out.
            runtime.shutdown_background();
            response.map_err(|_| HttpError::Other(format!("timed out after {} s", TIMEOUT.as_secs())))?
        });
        thread.join().unwrap_or_else(|panic| std::panic::resume_unwind(panic))
    })
}

async fn exchange(
    peer: Peer,
    address: &str,
    tls: Option<&Tls>,
    request: Request<Full<Bytes>>,
    limit: usize,
) -> Result<(StatusCode, Bytes), HttpError> {
    let socket = TcpStream::connect(address).await.map_err(HttpError::other)?;
    let stream: Box<dyn AsyncStream> = match tls {
        Some(tls) => tls.connect_async(peer, address, socket).await.map_err(HttpError::Handshake)?,
        None => Box::new(socket),
    };
    exchange_http(stream, request, limit).await.map_err(HttpError::Other)
}

/// Sends a request on a new connection, and returns the status and a body of at most `limit` bytes.
///
/// # Errors
///
/// Returns the reason if there is no complete response.
pub async fn exchange_http(
    stream: impl AsyncRead + AsyncWrite + Unpin,
    request: Request<Full<Bytes>>,
    limit: usize,
) -> Result<(StatusCode, Bytes), String> {
    let handshake = http1::handshake(TokioIo::new(stream)).await;
    let (mut sender, connection) = handshake.map_err(|error| error.to_string())?;
    let response = async move {
        let response = sender.send_request(request).await.map_err(|error| error.to_string())?;
        let status = response.status();
        let body = Limited::new(response.into_body(), limit).collect().await;
        Ok((status, body.map_err(|error| error.to_string())?.to_bytes()))
    };
    // The connection completes once the sender is dropped. The request has its errors too.
    tokio::join!(response, connection).0
}
