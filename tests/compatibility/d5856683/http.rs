//! Routes, request fields, response fields and error names of the control API.

use crate::support::Server;
use crate::transcript;

#[test]
fn control_api_is_compatible() {
    transcript::run("http.txt");
}

#[test]
fn proxy_control_api_is_compatible() {
    transcript::run("http-proxy.txt");
}

#[test]
fn cross_origin_request_is_forbidden() {
    let dir = tempfile::tempdir().unwrap();
    let server = Server::start(dir.path(), "serve --brokers 1 --http 0");
    let url = format!("{}/v1/cluster", server.ready["http"].as_str().unwrap());
    let response = minreq::get(url).with_header("Origin", "null").send().unwrap();
    let body: serde_json::Value = serde_json::from_slice(response.as_bytes()).unwrap();
    assert_eq!((response.status_code, body["error"].as_str()), (403, Some("FORBIDDEN")));
}
