//! Request dispatch: checks the origin, finds the route, runs its handler and builds the response.

use std::net::TcpStream;
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, Weak};

use bytes::Bytes;
use hyper::body::Incoming;
use hyper::header::{ALLOW, CONTENT_TYPE, HOST, ORIGIN};
use hyper::{Request, StatusCode};

use crate::body::{self, HttpResponse};
use crate::engine::{self, EnginePool};
use crate::error::ApiError;
use crate::hosted::ApiBackend;
use crate::request::ApiRequest;
use crate::route::{Reply, Route};
use crate::{actions, openapi, path, web_ui};

/// Everything that one listener serves.
pub(crate) struct Site {
    pub(crate) content: Content,
    /// The engines of the course, free play and branches, if the server can start them.
    pub(crate) engines: Option<EnginePool>,
    /// The host names that are accepted in addition to local ones.
    pub(crate) allowed_hosts: Vec<String>,
}

pub(crate) enum Content {
    /// The control API, with the console at its root.
    Api(Arc<Api>),
    /// One HTML page of the web UI, without a cluster.
    Page(Bytes),
}

/// The cluster and the route table.
pub(crate) struct Api {
    pub(crate) backend: ApiBackend,
    pub(crate) routes: Vec<Route>,
}

/// A guard that sets the request's cancellation flag when dropped, which happens when the client
/// disconnects or the response is ready.
struct CancelOnDrop(Arc<AtomicBool>);

impl Drop for CancelOnDrop {
    fn drop(&mut self) {
        self.0.store(true, Ordering::Relaxed);
    }
}

/// Handles an HTTP request. Dropping the future, as happens when the client disconnects, cancels
/// the request.
pub(crate) async fn handle_request(
    site: &Site,
    socket: Weak<TcpStream>,
    request: Request<Incoming>,
) -> HttpResponse {
    if let Err(error) = check_origin(request.headers(), &site.allowed_hosts) {
        return body::error(error);
    }
    if let Some(engines) = &site.engines
        && request.uri().path().starts_with(engine::PATH)
    {
        return engine::handle(engines, request).await.unwrap_or_else(body::error);
    }
    let wants_web_ui = request.method() == "GET" && request.uri().path() == "/";
    match &site.content {
        Content::Page(html) if wants_web_ui => web_ui::response(html.clone()),
        Content::Page(_) => {
            body::error(ApiError::not_found("NOT_FOUND", "this server has only the page at /"))
        }
        Content::Api(api) if wants_web_ui && api.backend.is_hosted() => {
            web_ui::console(site.engines.is_some())
        }
        Content::Api(api) => match dispatch(api.clone(), socket, request).await {
            Ok(reply) => body::reply(reply),
            Err((api_error, allowed)) => {
                let mut response = body::error(api_error);
                if let Some(allowed) = allowed.and_then(|allowed| allowed.parse().ok()) {
                    response.headers_mut().insert(ALLOW, allowed);
                }
                response
            }
        },
    }
}

fn check_origin(headers: &hyper::HeaderMap, allowed_hosts: &[String]) -> Result<(), ApiError> {
    let text = |name| headers.get(name).map(|value| value.to_str().unwrap_or("?"));
    klamm_server::check_origin(text(HOST).unwrap_or_default(), text(ORIGIN), allowed_hosts)
        .map_err(|message| ApiError::new(StatusCode::FORBIDDEN, "FORBIDDEN", message))
}

/// Routes and runs a request. If the method is not allowed, the error includes the value for the
/// `Allow` header.
async fn dispatch(
    api: Arc<Api>,
    socket: Weak<TcpStream>,
    request: Request<Incoming>,
) -> Result<Reply, (ApiError, Option<String>)> {
    let without_allow = |api_error| (api_error, None);
    let (parts, body) = request.into_parts();
    let (method, path) = (parts.method.as_str(), parts.uri.path());
    if (method, path) == ("GET", "/v1/openapi.json") {
        return crate::route::json(openapi()).map_err(without_allow);
    }
    let (route_index, path_params) = path::find(&api.routes, method, path)?;
    let content_type = parts
        .headers
        .get(CONTENT_TYPE)
        .and_then(|content_type| content_type.to_str().ok())
        .unwrap_or_default();
    let cancel_guard = CancelOnDrop(Arc::default());
    let dispatch = ApiRequest {
        path_params,
        query: parts.uri.query().unwrap_or_default().to_owned(),
        body: body::read(body, api.routes[route_index].max_body).await.map_err(without_allow)?,
        host: parts.headers.get(HOST).and_then(|host| host.to_str().ok()).unwrap_or_default().to_owned(),
        is_json: content_type.to_ascii_lowercase().starts_with("application/json"),
        source: parts.headers.get(actions::SOURCE_HEADER).and_then(|it| actions::source_line(it.as_bytes())),
        cancelled: cancel_guard.0.clone(),
        socket,
    };
    // Yield so that the connection can detect a client that has disconnected, which drops this
    // future.
    tokio::task::yield_now().await;
    let result =
        tokio::task::spawn_blocking(move || api.backend.run(&api.routes[route_index], &dispatch)).await;
    let panicked = |_| {
        let message = "internal error: klamm panicked while handling this request; this is a bug";
        ApiError::new(StatusCode::INTERNAL_SERVER_ERROR, "UNKNOWN_SERVER_ERROR", message)
    };
    result.map_err(panicked).flatten().map_err(without_allow)
}
