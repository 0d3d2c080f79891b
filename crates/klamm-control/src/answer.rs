//! Request dispatch: checks the origin, finds the route, runs its handler and builds the response.

use std::net::TcpStream;
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, Weak};

use http_body_util::{BodyExt as _, LengthLimitError, Limited};
use hyper::body::Incoming;
use hyper::header::{ALLOW, CONTENT_TYPE, HOST};
use hyper::{Request, StatusCode};

use crate::ask::Ask;
use crate::body::{self, Answer};
use crate::refusal::Refusal;
use crate::route::{Reply, Route};
use crate::served::Behind;
use crate::{guard, openapi, page, path};

/// The maximum size of a request body: the largest scenario as a JSON string, plus some overhead.
const MAX_BODY: usize = 4 << 20;
/// The maximum number of bytes to drain from an oversized body. A client that cannot finish sending
/// does not read the response.
const MAX_UNREAD: usize = 64 << 20;

/// The cluster and the route table.
pub(crate) struct Api {
    pub(crate) behind: Behind,
    pub(crate) routes: Vec<Route>,
}

/// A guard that sets the request's cancellation flag when dropped, which happens when the client
/// disconnects or the response is ready.
struct Caller(Arc<AtomicBool>);

impl Drop for Caller {
    fn drop(&mut self) {
        self.0.store(true, Ordering::Relaxed);
    }
}

/// Handles an HTTP request. Dropping the future, as happens when the client disconnects, cancels
/// the request.
pub(crate) async fn answer(api: Arc<Api>, socket: Weak<TcpStream>, request: Request<Incoming>) -> Answer {
    let shows_page = request.method() == "GET" && request.uri().path() == "/" && api.behind.is_served();
    if shows_page && guard::check(request.headers()).is_ok() {
        return page::page();
    }
    match ask(api, socket, request).await {
        Ok(reply) => body::reply(reply),
        Err((refusal, allowed)) => {
            let status = StatusCode::from_u16(refusal.status).unwrap_or(StatusCode::BAD_REQUEST);
            let mut response = body::json(&serde_json::to_value(refusal).unwrap_or_default());
            *response.status_mut() = status;
            if let Some(allowed) = allowed.and_then(|allowed| allowed.parse().ok()) {
                response.headers_mut().insert(ALLOW, allowed);
            }
            response
        }
    }
}

/// Routes and runs a request. If the method is not allowed, the error includes the value for the
/// `Allow` header.
async fn ask(
    api: Arc<Api>,
    socket: Weak<TcpStream>,
    request: Request<Incoming>,
) -> Result<Reply, (Refusal, Option<String>)> {
    let alone = |refusal| (refusal, None);
    guard::check(request.headers()).map_err(alone)?;
    let (parts, body) = request.into_parts();
    let (method, path) = (parts.method.as_str(), parts.uri.path());
    if (method, path) == ("GET", "/v1/openapi.json") {
        return Ok(Reply::Json(openapi()));
    }
    let (at, names) = path::find(&api.routes, method, path)?;
    let kind = parts.headers.get(CONTENT_TYPE).and_then(|kind| kind.to_str().ok()).unwrap_or_default();
    let caller = Caller(Arc::default());
    let ask = Ask {
        names,
        query: parts.uri.query().unwrap_or_default().to_owned(),
        body: read(body).await.map_err(alone)?,
        host: parts.headers.get(HOST).and_then(|host| host.to_str().ok()).unwrap_or_default().to_owned(),
        is_json: kind.to_ascii_lowercase().starts_with("application/json"),
        gone: caller.0.clone(),
        socket,
    };
    // Yield so that the connection can detect a client that has disconnected, which drops this
    // future.
    tokio::task::yield_now().await;
    let done = tokio::task::spawn_blocking(move || api.behind.run(&api.routes[at], &ask)).await;
    let panicked = |_| {
        let message = "internal error: klamm panicked while handling this request; this is a bug";
        Refusal::new(StatusCode::INTERNAL_SERVER_ERROR, "UNKNOWN_SERVER_ERROR", message)
    };
    done.map_err(panicked).flatten().map_err(alone)
}

/// Reads a whole request body.
async fn read(mut body: Incoming) -> Result<Vec<u8>, Refusal> {
    match Limited::new(&mut body, MAX_BODY).collect().await {
        Ok(read) => Ok(read.to_bytes().to_vec()),
        Err(error) if error.is::<LengthLimitError>() => {
            // Drain the body, because closing a connection with unread data discards the response.
            let _ = Limited::new(body, MAX_UNREAD).collect().await;
            let message = format!("the request body exceeds the limit of {} MiB", MAX_BODY >> 20);
            Err(Refusal::new(StatusCode::PAYLOAD_TOO_LARGE, "INVALID_REQUEST", message))
        }
        Err(error) => Err(Refusal::invalid(format!("failed to read the request body: {error}"))),
    }
}
