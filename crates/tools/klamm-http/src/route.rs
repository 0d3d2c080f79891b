//! An entry of the route table: its method and path, its input and output schemas, and its handler.

use std::fs::File;
use std::sync::Arc;
use std::time::Duration;

use klamm_common::TraceEvent;
use klamm_server::TraceStream;
use schemars::{JsonSchema, Schema, SchemaGenerator};
use serde::Serialize;
use serde::de::DeserializeOwned;

use crate::error::ApiError;
use crate::hosted::HostedCluster;
use crate::request::ApiRequest;

/// The maximum size of a request body: the largest scenario as a JSON string, plus some overhead.
const MAX_BODY: usize = 4 << 20;

/// The result of a handler.
pub(crate) enum Reply {
    /// Serialized JSON.
    Json(Vec<u8>),
    /// The pieces of a JSON document, which are serialized as the client reads them.
    JsonStream(Box<dyn Iterator<Item = Vec<u8>> + Send>),
    /// Newline-delimited JSON: the initial lines, followed by live lines as events occur.
    Lines { initial: String, live: Option<LiveLines> },
    /// Text with its content type.
    Text(&'static str, String),
    /// The first bytes of a file, up to the given length.
    File(Arc<File>, u64),
    /// The contents of a file, in memory.
    Bytes(Vec<u8>),
}

/// Returns the next line to stream, if any. It is called with each event, and with `None` on each
/// tick.
type RenderLine = Box<dyn FnMut(Option<Arc<TraceEvent>>) -> Option<String> + Send>;

/// A stream of events and the function that renders them as lines.
pub(crate) struct LiveLines {
    pub(crate) events: TraceStream,
    pub(crate) line: RenderLine,
    /// The interval of ticks, at which a line can be sent without an event.
    pub(crate) tick_interval: Option<Duration>,
}

type Handler = Box<dyn Fn(&HostedCluster, &ApiRequest) -> Result<Reply, ApiError> + Send + Sync>;
type SchemaFn = fn(&mut SchemaGenerator) -> Schema;

/// An endpoint of the API.
pub(crate) struct Route {
    pub(crate) method: &'static str,
    /// The path, with `{name}` for each parameter.
    pub(crate) path: &'static str,
    /// The OpenAPI `operationId`.
    pub(crate) name: &'static str,
    pub(crate) doc: &'static str,
    pub(crate) query: Option<SchemaFn>,
    pub(crate) body: Option<SchemaFn>,
    /// The field that a plain-text body is assigned to.
    pub(crate) text_field: Option<&'static str>,
    /// The maximum size of the request body, in bytes.
    pub(crate) max_body: usize,
    pub(crate) format: ResponseFormat,
    pub(crate) run: Handler,
}

/// The format of a successful response.
#[derive(Debug, Clone, Copy)]
pub(crate) enum ResponseFormat {
    Json(SchemaFn),
    /// Newline-delimited JSON.
    Lines(SchemaFn),
    /// The Prometheus text format.
    Text,
    /// An HTML document.
    Html,
    File,
}

/// Creates a route that takes only path parameters and returns JSON.
pub(crate) fn get<A: Serialize + JsonSchema>(
    endpoint: (&'static str, &'static str),
    name: &'static str,
    doc: &'static str,
    run: impl Fn(&HostedCluster, &ApiRequest) -> Result<A, ApiError> + Send + Sync + 'static,
) -> Route {
    // Reject all query and body fields, so that a typo does not go unnoticed.
    let run = move |hosted: &HostedCluster, request: &ApiRequest, NoFields {}| run(hosted, request);
    Route { body: None, ..post(endpoint, name, doc, None, run) }
}

/// Creates a route that takes a body and returns JSON.
pub(crate) fn post<B: DeserializeOwned + JsonSchema, A: Serialize + JsonSchema>(
    endpoint: (&'static str, &'static str),
    name: &'static str,
    doc: &'static str,
    text_field: Option<&'static str>,
    run: impl Fn(&HostedCluster, &ApiRequest, B) -> Result<A, ApiError> + Send + Sync + 'static,
) -> Route {
    let format = ResponseFormat::Json(|generator| generator.subschema_for::<A>());
    body(endpoint, name, doc, text_field, format, move |hosted, request, body| {
        json(run(hosted, request, body)?)
    })
}

/// Creates a route that takes a body and whose handler builds the reply.
pub(crate) fn body<B: DeserializeOwned + JsonSchema>(
    (method, path): (&'static str, &'static str),
    name: &'static str,
    doc: &'static str,
    text_field: Option<&'static str>,
    format: ResponseFormat,
    run: impl Fn(&HostedCluster, &ApiRequest, B) -> Result<Reply, ApiError> + Send + Sync + 'static,
) -> Route {
    let run = move |hosted: &HostedCluster, request: &ApiRequest| {
        request.query::<NoFields>()?;
        run(hosted, request, request.body(text_field)?)
    };
    Route {
        method,
        path,
        name,
        doc,
        query: None,
        body: Some(|generator| generator.subschema_for::<B>()),
        text_field,
        max_body: MAX_BODY,
        format,
        run: Box::new(run),
    }
}

/// Creates a route that takes query parameters and returns JSON.
pub(crate) fn query_json<Q: DeserializeOwned + JsonSchema, A: Serialize + JsonSchema>(
    endpoint: (&'static str, &'static str),
    name: &'static str,
    doc: &'static str,
    run: impl Fn(&HostedCluster, &ApiRequest, Q) -> Result<A, ApiError> + Send + Sync + 'static,
) -> Route {
    let format = ResponseFormat::Json(|generator| generator.subschema_for::<A>());
    query(endpoint, name, doc, format, move |hosted, request, query| json(run(hosted, request, query)?))
}

/// Creates a route that takes query parameters and whose handler builds the reply.
pub(crate) fn query<Q: DeserializeOwned + JsonSchema>(
    (method, path): (&'static str, &'static str),
    name: &'static str,
    doc: &'static str,
    format: ResponseFormat,
    run: impl Fn(&HostedCluster, &ApiRequest, Q) -> Result<Reply, ApiError> + Send + Sync + 'static,
) -> Route {
    let run = move |hosted: &HostedCluster, request: &ApiRequest| {
        request.body::<NoFields>(None)?;
        run(hosted, request, request.query()?)
    };
    Route {
        method,
        path,
        name,
        doc,
        query: Some(|generator| generator.subschema_for::<Q>()),
        body: None,
        text_field: None,
        max_body: MAX_BODY,
        format,
        run: Box::new(run),
    }
}

/// A query or body with no fields.
#[derive(Debug, serde::Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub(crate) struct NoFields {}

/// Serializes a value as a JSON reply.
pub(crate) fn json(value: impl Serialize) -> Result<Reply, ApiError> {
    let mut json = serde_json::to_vec(&value).map_err(|error| ApiError::invalid(error.to_string()))?;
    json.push(b'\n');
    Ok(Reply::Json(json))
}
