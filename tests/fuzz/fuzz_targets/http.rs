//! Request bodies of the control API: no input may panic or kill the cluster. The first byte
//! selects the route. The cluster runs in this process, and listens on a loopback address.

#![no_main]

use std::io::{Read as _, Write as _};
use std::net::{TcpListener, TcpStream};
use std::sync::{LazyLock, Mutex};
use std::time::Duration;

use klamm_http::{ControlServer, openapi};
use klamm_server::{Server, ServerSettings, TopicSpec};
use libfuzzer_sys::fuzz_target;

/// How long to wait for a response. Closing the connection cancels a valid step that takes longer.
const TIMEOUT: Duration = Duration::from_millis(200);
/// The number of requests after which the cluster is reset, so that its state stays small.
const REQUESTS_PER_CLUSTER: u32 = 200;

static SERVER: LazyLock<ControlServer> = LazyLock::new(|| {
    let settings = ServerSettings { topics: vec![TopicSpec::new("t", 1, 3)], ..ServerSettings::default() };
    let server = Server::start(settings.clone()).expect("the cluster starts");
    let listener = TcpListener::bind("127.0.0.1:0").expect("a port is free");
    ControlServer::open(listener, server, settings).expect("the control API starts")
});

/// The paths that take a body, in alphabetical order.
static PATHS: LazyLock<Vec<String>> = LazyLock::new(|| {
    let api = openapi();
    let paths = api["paths"].as_object().expect("the description has paths").iter();
    let mut paths: Vec<_> = paths
        .filter(|(_, methods)| methods["post"]["requestBody"].is_object())
        .map(|(path, _)| path.clone())
        .collect();
    paths.sort();
    paths
});

static REQUESTS: Mutex<u32> = Mutex::new(0);

fn post(path: &str, body: &[u8], timeout: Option<Duration>) {
    let address = SERVER.address();
    let mut stream = TcpStream::connect(address).expect("the control API is listening");
    let head = format!("POST {path} HTTP/1.0\r\nHost: {address}\r\nContent-Length: {}\r\n\r\n", body.len());
    stream.write_all(&[head.as_bytes(), body].concat()).expect("the server reads the request");
    stream.set_read_timeout(timeout).expect("the timeout is not zero");
    let mut response = Vec::new();
    let _ = stream.read_to_end(&mut response);
    let response = String::from_utf8_lossy(&response);
    assert!(!response.starts_with("HTTP/1.0 500") && !response.contains("\"CLUSTER_DEAD\""), "{response}");
}

fuzz_target!(|data: &[u8]| {
    let Some((route, body)) = data.split_first() else { return };
    post(&PATHS[usize::from(*route) % PATHS.len()], body, Some(TIMEOUT));
    let mut requests = REQUESTS.lock().expect("a panic ends the process");
    *requests += 1;
    if requests.is_multiple_of(REQUESTS_PER_CLUSTER) {
        post("/v1/reset", b"", None);
    }
});
