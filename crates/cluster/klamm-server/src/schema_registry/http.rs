//! The registry's HTTP listener.

use std::io;
use std::sync::Arc;
use std::time::Duration;

use bytes::Bytes;
use http_body_util::{BodyExt as _, Full};
use hyper::body::Incoming;
use hyper::header::{AUTHORIZATION, CONTENT_TYPE, HOST, HeaderName, ORIGIN, WWW_AUTHENTICATE};
use hyper::http::request::Parts;
use hyper::server::conn::http1;
use hyper::service::service_fn;
use hyper_util::rt::TokioIo;
use klamm_schema_registry::{MAX_REQUEST_BYTES, Request, Response};
use klamm_world::fault::SchemaRegistryRequest;
use percent_encoding::percent_decode_str;
use socket2::Socket;
use tokio::net::{TcpListener, TcpStream};
use tokio::sync::mpsc;
use tokio::task::JoinSet;

use super::HostedRegistry;
use super::authentication::basic_credentials;
use super::faults::{self, Verdict};
use crate::config::sasl_config::User;
use crate::net::origin_check::check_origin;
use crate::os_error::explain;

/// The maximum size of a request's line and headers, in bytes.
const MAX_HEAD_BYTES: usize = 64 << 10;
/// The number of bytes of an oversized body that are read and discarded. A client that is still
/// sending when the connection closes would not receive the error.
const MAX_DISCARDED_BYTES: usize = 64 << 20;
/// The time to wait after a connection could not be accepted.
const ACCEPT_BACKOFF: Duration = Duration::from_secs(1);
/// The user name for the requests of the service of `klamm explore` that have no credentials.
const SERVICE_USER: &str = "service";

/// Accepts connections. Dropping the future closes all of them.
pub(super) async fn accept(
    registry: Arc<HostedRegistry>,
    socket: Socket,
    from_service: bool,
    alive: mpsc::Sender<()>,
) {
    let listener = match TcpListener::from_std(socket.into()) {
        Ok(listener) => listener,
        Err(error) => return tracing::error!("the Schema Registry cannot listen: {}", explain(&error)),
    };
    let mut connections = JoinSet::new();
    loop {
        tokio::select! {
            accepted = listener.accept() => match accepted {
                Ok((stream, _)) => {
                    let (registry, alive) = (registry.clone(), alive.clone());
                    connections.spawn(Connection { registry, from_service, _alive: alive }.serve(stream));
                }
                Err(error) => {
                    tracing::warn!("the Schema Registry cannot accept a connection: {}", explain(&error));
                    tokio::time::sleep(ACCEPT_BACKOFF).await;
                }
            },
            Some(_) = connections.join_next() => {}
        }
    }
}

#[derive(Clone)]
struct Connection {
    registry: Arc<HostedRegistry>,
    from_service: bool,
    /// Makes the server's shutdown wait, so that no write follows it.
    _alive: mpsc::Sender<()>,
}

impl Connection {
    async fn serve(self, stream: TcpStream) {
        let _ = stream.set_nodelay(true);
        let service = service_fn(move |request| self.clone().respond(request));
        let mut builder = http1::Builder::new();
        // Clients keep idle connections open for as long as a test takes.
        builder.header_read_timeout(None).max_buf_size(MAX_HEAD_BYTES);
        // The errors are disconnects, invalid HTTP and injected faults.
        let _ = builder.serve_connection(TokioIo::new(stream), service).await;
    }

    /// Returns the response, or an error to close the connection without one.
    async fn respond(self, request: hyper::Request<Incoming>) -> io::Result<hyper::Response<Full<Bytes>>> {
        let (head, body) = request.into_parts();
        let body = read_body(body).await.map_err(io::Error::other)?;
        // A browser always sends the host, but a health check with HTTP/1.0 may not.
        let text = |name| head.headers.get(name).map(|value| value.to_str().unwrap_or("?"));
        if let Err(message) =
            check_origin(text(HOST).unwrap_or("localhost"), text(ORIGIN), &self.registry.allowed_hosts)
        {
            return to_http(Response::error(40301, &message));
        }
        let credentials = header(&head, AUTHORIZATION).and_then(basic_credentials);
        let anonymous = if self.from_service { SERVICE_USER } else { "" };
        let attributes = SchemaRegistryRequest {
            method: head.method.to_string().into(),
            path: percent_decode_str(head.uri.path()).decode_utf8_lossy().into_owned().into(),
            user: credentials.as_ref().map_or(anonymous, |user| &user.name).to_owned().into(),
        };
        to_http(match faults::apply(&self.registry.driver, attributes, self.from_service).await {
            Verdict::Disconnect => return Err(io::ErrorKind::ConnectionAborted.into()),
            Verdict::Respond(response) => response,
            // Parsing schemas, hashing passwords and syncing files must not block the brokers.
            Verdict::Handle => {
                tokio::task::spawn_blocking(move || self.handle(&head, credentials.as_ref(), &body)).await?
            }
        })
    }

    fn handle(&self, head: &Parts, credentials: Option<&User>, body: &[u8]) -> Response {
        let registry = &self.registry;
        if let Some(authenticator) = &registry.authenticator
            && !credentials.is_some_and(|user| authenticator.accepts(&registry.driver, user))
        {
            return Response::error(401, "Unauthorized");
        }
        let target = head.uri.path_and_query().map_or("/", |target| target.as_str());
        let mut request = Request::new(head.method.as_str(), target).with_body(body);
        for (name, value) in &head.headers {
            request = request.with_header(name.as_str(), value.to_str().unwrap_or_default());
        }
        registry.handle(&request)
    }
}

/// Reads a body. One that is too large is cut off one byte after the limit, which makes the
/// registry reject it.
async fn read_body(mut body: Incoming) -> hyper::Result<Vec<u8>> {
    let (mut kept, mut received) = (Vec::new(), 0);
    while received <= MAX_REQUEST_BYTES + MAX_DISCARDED_BYTES
        && let Some(frame) = body.frame().await
    {
        let data = frame?.into_data().unwrap_or_default();
        received += data.len();
        kept.extend_from_slice(&data[..data.len().min(MAX_REQUEST_BYTES + 1 - kept.len())]);
    }
    Ok(kept)
}

fn header(head: &Parts, name: HeaderName) -> Option<&str> {
    head.headers.get(name)?.to_str().ok()
}

fn to_http(response: Response) -> io::Result<hyper::Response<Full<Bytes>>> {
    let mut http = hyper::Response::builder().status(response.status);
    if response.status == 401 {
        http = http.header(WWW_AUTHENTICATE, "Basic realm=\"klamm\"");
    }
    http.header(CONTENT_TYPE, response.content_type).body(response.body.into()).map_err(io::Error::other)
}
