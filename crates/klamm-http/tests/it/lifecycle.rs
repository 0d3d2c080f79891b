//! Tests the API of a cluster that has died, and resetting it. Also has the HTTP helpers for the
//! other tests.

use std::io::{Read as _, Write as _};
use std::net::{SocketAddr, TcpListener, TcpStream};
use std::panic::{AssertUnwindSafe, catch_unwind};
use std::sync::Arc;
use std::time::Duration;

use klamm_http::ControlServer;
use klamm_server::{Server, ServerSettings, TopicSpec};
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
    let (head, body) = request(address, line, body);
    (head.split(' ').nth(1).unwrap().parse().unwrap(), serde_json::from_str(&body).unwrap())
}

/// Sends a GET request and returns the response's head and body.
pub(crate) fn get(address: SocketAddr, path: &str) -> (String, String) {
    request(address, &format!("GET {path}"), "")
}

fn request(address: SocketAddr, line: &str, body: &str) -> (String, String) {
    let mut stream = TcpStream::connect(address).unwrap();
    // No request in these tests takes this long unless something hangs.
    stream.set_read_timeout(Some(Duration::from_secs(100))).unwrap();
    write!(stream, "{line} HTTP/1.0\r\nHost: {address}\r\nContent-Length: {}\r\n\r\n{body}", body.len())
        .unwrap();
    let mut response = String::new();
    stream.read_to_string(&mut response).unwrap_or_else(|error| panic!("{line} {body}: {error}"));
    let (head, body) = response.split_once("\r\n\r\n").unwrap();
    (head.to_owned(), body.to_owned())
}

#[test]
fn dead_cluster_returns_503_until_reset() {
    let (control, server) = open();
    let address = control.address();
    // Only a panic can kill a world.
    catch_unwind(AssertUnwindSafe(|| server.inspect(|_| panic!("intentional panic")))).unwrap_err();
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
    assert_eq!(response["held"], true, "{response}");
    control.stop();
}
