//! A routed request: its path parameters, query string and body, which are validated before the
//! handler acts.

use std::io::ErrorKind;
use std::net::TcpStream;
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, Weak};

use klamm_diagnosis::report::SourceLine;
use serde::de::DeserializeOwned;
use serde_json::{Map, Value, json};

use crate::error::ApiError;

/// A request that has been matched to a route.
#[derive(Debug, Default)]
pub(crate) struct ApiRequest {
    /// The values of the path's `{…}` parameters, in order.
    pub(crate) path_params: Vec<String>,
    /// The query string, without the `?`.
    pub(crate) query: String,
    /// The request body. `is_json` is set if its `Content-Type` is JSON.
    pub(crate) body: Vec<u8>,
    pub(crate) is_json: bool,
    /// The `Host` header: the server's `host:port` as the client addressed it.
    pub(crate) host: String,
    /// The line of the test that sent the request, if the client supplied it.
    pub(crate) source: Option<SourceLine>,
    /// Set once the connection has detected that the client disconnected.
    pub(crate) cancelled: Arc<AtomicBool>,
    /// The connection's socket, while it is open.
    pub(crate) socket: Weak<TcpStream>,
}

impl ApiRequest {
    /// Returns a path parameter.
    pub(crate) fn path_param(&self, index: usize) -> &str {
        self.path_params.get(index).map_or("", String::as_str)
    }

    /// Parses a path parameter as an integer. `what` names it in the error message.
    pub(crate) fn int_path_param(&self, index: usize, what: &str) -> Result<i32, ApiError> {
        let name = self.path_param(index);
        name.parse().map_err(|_| ApiError::invalid(format!("{what} must be an integer, got {name:?}")))
    }

    /// Returns `true` if the client no longer waits for the response.
    pub(crate) fn is_cancelled(&self) -> bool {
        self.cancelled.load(Ordering::Relaxed)
    }

    /// Like `is_cancelled`, but also checks the socket, because the connection task may not have
    /// noticed the disconnect yet.
    pub(crate) fn is_disconnected(&self) -> bool {
        let next = self.socket.upgrade().map(|socket| socket.peek(&mut [0]));
        let is_closed = match next {
            Some(Ok(read)) => read == 0,
            Some(Err(error)) => error.kind() != ErrorKind::WouldBlock,
            None => false,
        };
        is_closed || self.is_cancelled()
    }

    pub(crate) fn query<Q: DeserializeOwned>(&self) -> Result<Q, ApiError> {
        serde_urlencoded::from_str(&self.query).map_err(|error| {
            // The error of a number's parser names neither the field nor its value.
            let message = error.to_string();
            let has_same_error = |pair: &&str| {
                serde_urlencoded::from_str::<Q>(pair).is_err_and(|error| error.to_string() == message)
            };
            if message.starts_with("invalid digit")
                && let Some(pair) = self.query.split('&').find(has_same_error)
            {
                return ApiError::invalid(format!("invalid query: the value in `{pair}` must be a number"));
            }
            deserialize_error("invalid query", &message)
        })
    }

    /// Parses the body as JSON. A plain-text body is treated as the value of the field
    /// `text_field`.
    pub(crate) fn body<B: DeserializeOwned>(&self, text_field: Option<&str>) -> Result<B, ApiError> {
        let text = &*klamm_common::text::decode(&self.body)
            .map_err(|error| ApiError::invalid(format!("invalid request body: {error}")))?;
        let value = match text_field {
            // No scenario line starts with a brace, so such a body is JSON even without the
            // `Content-Type` header.
            Some(field) if !self.is_json && !text.trim_start().starts_with('{') => json!({ field: text }),
            _ if text.trim().is_empty() => Value::Object(Map::new()),
            _ => serde_json::from_str(text)
                .map_err(|error| ApiError::invalid(format!("the request body is not valid JSON: {error}")))?,
        };
        if !value.is_object() {
            return Err(ApiError::invalid(
                "the request body must be a JSON object, such as {\"name\": \"orders\"}",
            ));
        }
        serde_json::from_value(value)
            .map_err(|error| deserialize_error("invalid request body", &error.to_string()))
    }
}

/// Converts a serde error message to an API error. For an unknown field, it suggests the closest
/// valid one.
fn deserialize_error(part: &str, message: &str) -> ApiError {
    let Some((unknown, rest)) =
        message.split_once("unknown field `").and_then(|(_, rest)| rest.split_once('`'))
    else {
        return ApiError::invalid(format!("{part}: {message}"));
    };
    // serde's message continues with the valid fields, each in backticks.
    let known: Vec<_> = rest.split('`').skip(1).step_by(2).collect();
    let hint = match klamm_scenario::syntax::nearest(unknown, known.iter().copied()) {
        Some(nearest) => format!("did you mean `{nearest}`?"),
        None if known.is_empty() => "this request takes no fields".to_owned(),
        None => format!("valid fields: {}", known.join(", ")),
    };
    ApiError::invalid(format!("{part}: unknown field `{unknown}`; {hint}"))
}
