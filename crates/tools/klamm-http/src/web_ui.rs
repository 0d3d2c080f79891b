//! Serves the web UI at the root of a listener's address.

use bytes::Bytes;
use http_body_util::{BodyExt as _, Full};
use hyper::Response;
use hyper::header::{
    CACHE_CONTROL, CONTENT_SECURITY_POLICY, CONTENT_TYPE, HeaderValue, X_CONTENT_TYPE_OPTIONS,
};
use klamm_diagnosis::report::{Page, StartData};
use klamm_scenario::syntax::grammar::keywords_json;

use crate::body::HttpResponse;
use crate::engine;

/// The elements with the course and the scenarios, which `cargo xtask codegen web-ui` writes. They
/// are in this crate because only the binary needs them.
pub(crate) static COURSE: &str = include_str!("../course.html");
/// The id of the element that has the URL of the engines. The studio's `served.ts` reads it.
const ENGINE_URL_ID: &str = "engine-url";

/// The directive in the web UI's built-in Content Security Policy that forbids all network
/// requests.
const NO_CONNECT_DIRECTIVE: &str = "connect-src 'none'";
/// The Content Security Policy when the web UI is served here. It may connect to this origin only,
/// and may not be framed, which prevents clickjacking.
const POLICY: &str = "default-src 'none'; connect-src 'self'; script-src 'unsafe-inline' 'wasm-unsafe-eval' blob:; \
                      worker-src blob:; style-src 'unsafe-inline'; base-uri 'none'; form-action 'none'; frame-ancestors 'none'";

/// Returns the console, which shows this cluster live, or a notice if `KLAMM_PAGE` is invalid.
pub(crate) fn console(has_engines: bool) -> HttpResponse {
    let html = match Page::load() {
        Ok(page) => page.render(&StartData::Served { keywords: &keywords_json() }),
        Err(error) => return response(fallback_html(&error.to_string()).into()),
    };
    let with_engine = if has_engines { with_served_engine(&html) } else { None };
    response(allow_requests(&with_engine.unwrap_or(html)))
}

/// Makes a page use this server's engines, instead of the WebAssembly engine if it has one. Returns
/// `None` if its program is too old for that.
pub(crate) fn with_served_engine(html: &str) -> Option<String> {
    if !html.contains(&format!("\"{ENGINE_URL_ID}\"")) {
        return None;
    }
    let url = engine::PATH;
    Page::replace_engine(
        html,
        &format!(r#"{COURSE}<script type="text/plain" id="{ENGINE_URL_ID}">{url}</script>"#),
    )
}

/// Lets a page send requests to this server.
pub(crate) fn allow_requests(html: &str) -> Bytes {
    html.replacen(NO_CONNECT_DIRECTIVE, "connect-src 'self'", 1).into()
}

/// Builds the response with a page.
pub(crate) fn response(html: Bytes) -> HttpResponse {
    let mut response = Response::new(Full::new(html).boxed());
    let headers = [
        (CONTENT_TYPE, "text/html; charset=utf-8"),
        (CONTENT_SECURITY_POLICY, POLICY),
        (X_CONTENT_TYPE_OPTIONS, "nosniff"),
        // The next klamm process at this address may serve a different version.
        (CACHE_CONTROL, "no-store"),
    ];
    response.headers_mut().extend(headers.map(|(name, value)| (name, HeaderValue::from_static(value))));
    response
}

fn fallback_html(reason: &str) -> String {
    let reason = reason.replace('&', "&amp;").replace('<', "&lt;");
    format!(
        "<!doctype html>\n<html lang=\"en\">\n<meta charset=\"utf-8\">\n<meta name=\"color-scheme\" \
         content=\"light dark\">\n<title>klamm</title>\n<h1>klamm</h1>\n<p>The cluster is running, and \
         this is its control API. See the <a href=\"/v1/openapi.json\">OpenAPI \
         description</a>.</p>\n<p>The web UI is not available: {reason}.</p>\n"
    )
}
