//! The requests with which a test controls the cluster, as its report shows them.

use klamm_diagnosis::report::{RunPosition, SourceLine};
use klamm_server::Server;
use serde::Deserialize;

use crate::request::ApiRequest;
use crate::route::Route;
use crate::routes::steps::Steps;

/// The header in which a client sends the source line of a call, encoded like a query string.
pub(crate) const SOURCE_HEADER: &str = "klamm-source";

/// The first path segments of the routes that tests use to control a cluster.
const CONTROLS: [&str; 7] = ["clock", "faults", "nodes", "records", "restore", "steps", "topics"];

/// The size above which a report omits the body of a request.
const MAX_SHOWN_BODY: usize = 64 << 10;

/// Parses the source header. An invalid one is ignored, because it must not fail a test's call.
pub(crate) fn source_line(header: &[u8]) -> Option<SourceLine> {
    #[derive(Deserialize)]
    struct Fields {
        file: String,
        line: u32,
        code: Option<String>,
    }
    let Fields { file, line, code } = serde_urlencoded::from_bytes(header).ok()?;
    Some(SourceLine::new(&file, line, code.as_deref().filter(|code| !code.is_empty())))
}

/// Returns a server's current position, unless it has stopped.
pub(crate) fn position(server: &Server) -> Option<RunPosition> {
    server.stop_reason().is_none().then(|| {
        let events = server.inspect(|world| world.trace().recorded());
        (server.elapsed(), events)
    })
}

/// A request as a report shows it.
pub(crate) enum Action {
    /// The text of scenario steps.
    Steps(String),
    /// Any other request. Its label is the last segment of a POST request's path, or the method.
    Request { label: String, description: String },
}

/// Describes a request, or returns `None` if it is not an action of a test.
pub(crate) fn describe(route: &Route, request: &ApiRequest) -> Option<Action> {
    let path = route.path.strip_prefix("/v1/")?;
    let is_read = path.ends_with("/search") || path.ends_with("/poll");
    let is_control = CONTROLS.contains(&path.split('/').next()?) && path != "steps/end" && !is_read;
    if route.method == "GET" || !is_control {
        return None;
    }
    if route.text_field == Some("steps")
        && let Ok(Steps { steps }) = request.body(Some("steps"))
    {
        return Some(Action::Steps(steps.text()));
    }
    let mut params = request.path_params.iter();
    let segments = path.split('/').map(|segment| match segment.starts_with('{') {
        true => params.next().map_or(segment, String::as_str),
        false => segment,
    });
    let segments: Vec<_> = segments.collect();
    let label = if route.method == "POST" { segments.last()? } else { &route.method };
    let body = match request.body.len() {
        ..=MAX_SHOWN_BODY => String::from_utf8_lossy(&request.body),
        size => format!("({size} bytes)").into(),
    };
    let description = format!("{} /v1/{} {body}", route.method, segments.join("/"));
    Some(Action::Request { label: (*label).to_owned(), description })
}
