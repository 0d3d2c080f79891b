//! Tests the API of a cluster that has died, and resetting it. Also has the HTTP helpers for the
//! other tests.

use std::io::{Read as _, Write as _};
use std::net::{SocketAddr, TcpListener, TcpStream};
use std::panic::{AssertUnwindSafe, catch_unwind};
use std::sync::Arc;
use std::time::Duration;

use klamm_control::Control;
use klamm_server::{Server, ServerSettings, TopicSpec};
use serde_json::Value;

pub(crate) fn open() -> (Control, Arc<Server>) {
    open_with(ServerSettings {
        topics: vec![TopicSpec::new("t", 1, 3)],
        trace_capacity: 1_000,
        ..ServerSettings::default()
    })
}

pub(crate) fn open_with(settings: ServerSettings) -> (Control, Arc<Server>) {
    let server = Arc::new(Server::start(settings.clone()).unwrap());
    let listener = TcpListener::bind("127.0.0.1:0").unwrap();
    (Control::open(listener, server.clone(), settings).unwrap(), server)
}

pub(crate) fn ask(at: SocketAddr, line: &str, body: &str) -> (u16, Value) {
    let (head, body) = request(at, line, body);
    (head.split(' ').nth(1).unwrap().parse().unwrap(), serde_json::from_str(&body).unwrap())
}

/// Sends a GET request and returns the response's head and body.
pub(crate) fn get(at: SocketAddr, path: &str) -> (String, String) {
    request(at, &format!("GET {path}"), "")
}

fn request(at: SocketAddr, line: &str, body: &str) -> (String, String) {
    let mut stream = TcpStream::connect(at).unwrap();
    // No request in these tests takes this long unless something hangs.
    stream.set_read_timeout(Some(Duration::from_secs(100))).unwrap();
    write!(stream, "{line} HTTP/1.0\r\nHost: {at}\r\nContent-Length: {}\r\n\r\n{body}", body.len()).unwrap();
    let mut answer = String::new();
    stream.read_to_string(&mut answer).unwrap_or_else(|error| panic!("{line} {body}: {error}"));
    let (head, body) = answer.split_once("\r\n\r\n").unwrap();
    (head.to_owned(), body.to_owned())
}

#[test]
fn a_dead_cluster_says_so_and_can_be_replaced() {
    let (control, server) = open();
    let at = control.address();
    // Only a panic can kill a world.
    catch_unwind(AssertUnwindSafe(|| server.look(|_| panic!("intentional panic")))).unwrap_err();
    drop(server);
    ask(at, "GET /v1/clock", "");
    for line in ["POST /v1/nodes/1/crash", "POST /v1/clock/pause", "POST /v1/steps", "POST /v1/steps/end"] {
        let (status, said) = ask(at, line, "");
        assert_eq!((status, &said["error"]), (503, &"CLUSTER_DEAD".into()), "{line}: {said}");
        assert!(
            said["message"]
                .as_str()
                .unwrap()
                .ends_with("POST /v1/reset starts a new one at the same addresses")
        );
    }
    // Read-only requests still work.
    assert_eq!(ask(at, "GET /v1/topics", "").0, 200);
    assert_eq!(ask(at, "POST /v1/reset", "").0, 200);
    let (_, said) = ask(at, "POST /v1/steps", "crash 1");
    assert_eq!(said["held"], true, "{said}");
    control.stop();
}
