//! The endpoints through which the course, free play and branches reach their engine.
//!
//! Each browser tab has its own engine in a child process, so that no run can affect the server or
//! another tab. These endpoints belong to the web UI, and are not part of the control API.
//!
//! | Request | Effect |
//! |---|---|
//! | `POST /studio/engines` | Starts an engine, and returns its `id`. |
//! | `POST /studio/engines/ID?timeout_ms=N` | Passes the body to the engine, and returns its response. |
//! | `DELETE /studio/engines/ID` | Stops the engine. |

mod pool;
mod process;

use std::time::{Duration, Instant};

use hyper::body::Incoming;
use hyper::{Request, StatusCode};
use serde::Deserialize;
use serde_json::json;

pub(crate) use self::pool::EnginePool;
pub use self::process::EngineCommand;
use crate::body::{self, HttpResponse};
use crate::error::ApiError;

/// The path of the engines.
pub(crate) const PATH: &str = "/studio/engines";
/// The maximum size of a request. The largest ones have a recording in base64.
const MAX_REQUEST_BYTES: usize = 128 << 20;
/// The maximum time for one request.
const MAX_TIMEOUT: Duration = Duration::from_mins(2);

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct Query {
    timeout_ms: Option<u64>,
}

/// Handles a request whose path starts with [`PATH`].
pub(crate) async fn handle(pool: &EnginePool, request: Request<Incoming>) -> Result<HttpResponse, ApiError> {
    let (head, body) = request.into_parts();
    let (method, path) = (head.method.as_str(), head.uri.path());
    let id = path.strip_prefix(PATH).and_then(|rest| rest.strip_prefix('/'));
    match (method, id) {
        ("POST", None) if path == PATH => Ok(body::json(&json!({ "id": pool.start(Instant::now())? }))),
        ("POST", Some(id)) => {
            let query: Query = serde_urlencoded::from_str(head.uri.query().unwrap_or_default())
                .map_err(|error| ApiError::invalid(format!("invalid query: {error}")))?;
            let timeout = query.timeout_ms.map_or(MAX_TIMEOUT, Duration::from_millis).min(MAX_TIMEOUT);
            let response = tokio::time::timeout(timeout, forward(pool, id, body)).await;
            response.unwrap_or_else(|_| Err(timed_out(timeout)))
        }
        ("DELETE", Some(id)) => {
            pool.stop(id);
            Ok(body::json(&json!({})))
        }
        _ => Err(ApiError::not_found("NOT_FOUND", format!("the web UI has no endpoint {method} {path}"))),
    }
}

/// Passes a request to an engine. Dropping the future stops the engine.
async fn forward(pool: &EnginePool, id: &str, body: Incoming) -> Result<HttpResponse, ApiError> {
    // Reserve first, so that the server holds at most one request for each engine.
    let reservation = match pool.reserve(id) {
        Ok(reservation) => reservation,
        Err(error) => {
            body::drain(body, MAX_REQUEST_BYTES).await;
            return Err(error);
        }
    };
    let request = body::read(body, MAX_REQUEST_BYTES).await?;
    let process = reservation.process.clone();
    let response = tokio::task::spawn_blocking(move || process.request(request)).await.ok().flatten();
    let Some(response) = response else {
        let status =
            reservation.process.kill().map_or_else(|error| error.to_string(), |status| status.to_string());
        let message = format!("the engine's process ended unexpectedly ({status}); try again");
        return Err(ApiError::new(StatusCode::INTERNAL_SERVER_ERROR, "ENGINE_FAILED", message));
    };
    reservation.release();
    Ok(body::encoded_json(response))
}

fn timed_out(timeout: Duration) -> ApiError {
    let message =
        format!("timed out after {} seconds; simulate less time or run fewer steps", timeout.as_secs_f64());
    ApiError::new(StatusCode::GATEWAY_TIMEOUT, "REQUEST_TIMED_OUT", message)
}
