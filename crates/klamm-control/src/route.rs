//! An entry of the route table: its method and path, its input and output schemas, and its handler.

use std::fs::File;
use std::sync::Arc;
use std::time::Duration;

use klamm_node::TraceEvent;
use klamm_server::TraceStream;
use schemars::{JsonSchema, Schema, SchemaGenerator};
use serde::Serialize;
use serde::de::DeserializeOwned;
use serde_json::Value;

use crate::ask::Ask;
use crate::refusal::Refusal;
use crate::served::Served;

/// The result of a handler.
pub(crate) enum Reply {
    Json(Value),
    /// Newline-delimited JSON: the initial lines, followed by live lines as events occur.
    Lines {
        kept: String,
        coming: Option<Coming>,
    },
    /// Text with its content type.
    Text(&'static str, String),
    /// The first bytes of a file, up to the given length.
    File(Arc<File>, u64),
    /// The contents of a file, in memory.
    Bytes(Vec<u8>),
}

/// Returns the next line to stream, if any. It is called with each event, and with `None` on each
/// tick.
type Tell = Box<dyn FnMut(Option<Arc<TraceEvent>>) -> Option<String> + Send>;

/// A stream of events and the function that renders them as lines.
pub(crate) struct Coming {
    pub(crate) events: TraceStream,
    pub(crate) line: Tell,
    /// The interval of ticks, at which a line can be sent without an event.
    pub(crate) every: Option<Duration>,
}

type Run = Box<dyn Fn(&Served, &Ask) -> Result<Reply, Refusal> + Send + Sync>;
type Shape = fn(&mut SchemaGenerator) -> Schema;

/// An endpoint of the API.
pub(crate) struct Route {
    pub(crate) method: &'static str,
    /// The path, with `{name}` for each parameter.
    pub(crate) path: &'static str,
    /// The OpenAPI `operationId`.
    pub(crate) name: &'static str,
    pub(crate) doc: &'static str,
    pub(crate) query: Option<Shape>,
    pub(crate) body: Option<Shape>,
    /// The field that a plain-text body is assigned to.
    pub(crate) plain: Option<&'static str>,
    pub(crate) answer: Answer,
    pub(crate) run: Run,
}

/// The format of a successful response.
#[derive(Debug, Clone, Copy)]
pub(crate) enum Answer {
    Json(Shape),
    /// Newline-delimited JSON.
    Lines(Shape),
    /// The Prometheus text format.
    Text,
    /// An HTML document.
    Page,
    File,
}

/// Creates a route that takes only path parameters and returns JSON.
pub(crate) fn get<A: Serialize + JsonSchema>(
    (method, path): (&'static str, &'static str),
    name: &'static str,
    doc: &'static str,
    run: impl Fn(&Served, &Ask) -> Result<A, Refusal> + Send + Sync + 'static,
) -> Route {
    let run = move |served: &Served, ask: &Ask| {
        // Reject all query and body fields, so that a typo does not go unnoticed.
        ask.query::<Nothing>()?;
        ask.body::<Nothing>(None)?;
        json(run(served, ask)?)
    };
    Route {
        method,
        path,
        name,
        doc,
        query: None,
        body: None,
        plain: None,
        answer: Answer::Json(|generator| generator.subschema_for::<A>()),
        run: Box::new(run),
    }
}

/// Creates a route that takes a body and returns JSON.
pub(crate) fn post<B: DeserializeOwned + JsonSchema, A: Serialize + JsonSchema>(
    at: (&'static str, &'static str),
    name: &'static str,
    doc: &'static str,
    plain: Option<&'static str>,
    run: impl Fn(&Served, &Ask, B) -> Result<A, Refusal> + Send + Sync + 'static,
) -> Route {
    let answer = Answer::Json(|generator| generator.subschema_for::<A>());
    body(at, name, doc, plain, answer, move |served, ask, body| json(run(served, ask, body)?))
}

/// Creates a route that takes a body and whose handler builds the reply.
pub(crate) fn body<B: DeserializeOwned + JsonSchema>(
    (method, path): (&'static str, &'static str),
    name: &'static str,
    doc: &'static str,
    plain: Option<&'static str>,
    answer: Answer,
    run: impl Fn(&Served, &Ask, B) -> Result<Reply, Refusal> + Send + Sync + 'static,
) -> Route {
    let run = move |served: &Served, ask: &Ask| {
        ask.query::<Nothing>()?;
        run(served, ask, ask.body(plain)?)
    };
    Route {
        method,
        path,
        name,
        doc,
        query: None,
        body: Some(|generator| generator.subschema_for::<B>()),
        plain,
        answer,
        run: Box::new(run),
    }
}

/// Creates a route that takes query parameters and whose handler builds the reply.
pub(crate) fn query<Q: DeserializeOwned + JsonSchema>(
    (method, path): (&'static str, &'static str),
    name: &'static str,
    doc: &'static str,
    answer: Answer,
    run: impl Fn(&Served, &Ask, Q) -> Result<Reply, Refusal> + Send + Sync + 'static,
) -> Route {
    let run = move |served: &Served, ask: &Ask| {
        ask.body::<Nothing>(None)?;
        run(served, ask, ask.query()?)
    };
    Route {
        method,
        path,
        name,
        doc,
        query: Some(|generator| generator.subschema_for::<Q>()),
        body: None,
        plain: None,
        answer,
        run: Box::new(run),
    }
}

/// A query or body with no fields.
#[derive(Debug, serde::Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub(crate) struct Nothing {}

/// Serializes a value as a JSON reply.
pub(crate) fn json(value: impl Serialize) -> Result<Reply, Refusal> {
    serde_json::to_value(value).map(Reply::Json).map_err(|error| Refusal::invalid(error.to_string()))
}
