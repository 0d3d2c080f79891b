//! Serves the web UI at the root of the API's address.

use bytes::Bytes;
use http_body_util::{BodyExt as _, Full};
use hyper::Response;
use hyper::header::{
    CACHE_CONTROL, CONTENT_SECURITY_POLICY, CONTENT_TYPE, HeaderValue, X_CONTENT_TYPE_OPTIONS,
};
use klamm_scenario::syntax::grammar::keywords_json;
use klamm_studio_assets::{Page, StartData};

use crate::body::HttpResponse;

/// The directive in the web UI's built-in Content Security Policy that forbids all network
/// requests.
const NO_CONNECT_DIRECTIVE: &str = "connect-src 'none'";
/// The Content Security Policy when the web UI is served here. It may connect to this origin only,
/// and may not be framed, which prevents clickjacking.
const POLICY: &str = "default-src 'none'; connect-src 'self'; script-src 'unsafe-inline' 'wasm-unsafe-eval' blob:; \
                      worker-src blob:; style-src 'unsafe-inline'; base-uri 'none'; form-action 'none'; frame-ancestors 'none'";

/// Returns the console, which shows this cluster live, or a notice if `KLAMM_PAGE` is invalid.
pub(crate) fn page() -> HttpResponse {
    let page = match Page::load() {
        Ok(page) => {
            let html = page.render(&StartData::Served { keywords: &keywords_json() });
            html.replacen(NO_CONNECT_DIRECTIVE, "connect-src 'self'", 1)
        }
        Err(error) => fallback_html(&error.to_string()),
    };
    let mut response = Response::new(Full::new(Bytes::from(page)).boxed());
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
