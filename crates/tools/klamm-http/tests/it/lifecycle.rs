//! Tests the API of a cluster that has died, and resetting it. Also has the HTTP helpers for the
//! other tests.

use std::net::{SocketAddr, TcpListener};
use std::sync::Arc;

use klamm_http::ControlServer;
use klamm_server::{Server, ServerSettings, TopicSpec};
use klamm_tests::http;
use serde_json::Value;

pub(crate) fn open() -> (ControlServer, Arc<Server>) {
    open_with(ServerSettings {
        topics: vec![TopicSpec::new("t", 1, 3)],
        trace_capacity: 1_000,
        ..ServerSettings::default()
    })
}

pub(crate) fn open_with(settings: ServerSettings) -> (ControlServer, Arc<Server>) {
    let server = Arc::new(Server::start(settings.clone()).unwrap());
    let listener = TcpListener::bind("127.0.0.1:0").unwrap();
    (ControlServer::open(listener, server.clone(), settings).unwrap(), server)
}

pub(crate) fn request_json(address: SocketAddr, line: &str, body: &str) -> (u16, Value) {
    let response = http::request(address, line, "", body.as_bytes()).unwrap();
    (response.status, response.json())
}

/// Sends a GET request and returns the response's head and body.
pub(crate) fn get(address: SocketAddr, path: &str) -> (String, String) {
    let response = http::request(address, &format!("GET {path}"), "", b"").unwrap();
    (response.head, String::from_utf8(response.body).unwrap())
}

#[test]
fn dead_cluster_returns_503_until_reset() {
    let (control, server) = open();
    let address = control.address();
    server.close();
    drop(server);
    request_json(address, "GET /v1/clock", "");
    for line in ["POST /v1/nodes/1/crash", "POST /v1/clock/pause", "POST /v1/steps", "POST /v1/steps/end"] {
        let (status, response) = request_json(address, line, "");
        assert_eq!((status, &response["error"]), (503, &"CLUSTER_DEAD".into()), "{line}: {response}");
        assert!(
            response["message"]
                .as_str()
                .unwrap()
                .ends_with("POST /v1/reset starts a new one at the same addresses")
        );
    }
    // Read-only requests still work.
    assert_eq!(request_json(address, "GET /v1/topics", "").0, 200);
    assert_eq!(request_json(address, "POST /v1/reset", "").0, 200);
    let (_, response) = request_json(address, "POST /v1/steps", "crash 1");
    assert_eq!(response["passed"], true, "{response}");
    control.stop();
}
