//! Tests of clients that connect before the cluster is ready.

use std::net::TcpStream;
use std::time::Duration;

use klamm_server::{Server, ServerSettings};
use klamm_wire::ApiKey;
use klamm_wire::messages::ApiVersionsRequest;
use klamm_world::LinkSettings;

use crate::client::{Client, TIMEOUT, wait_until};

#[test]
fn client_that_connects_during_startup_is_served() {
    let link = LinkSettings { latency: Duration::from_millis(20), ..LinkSettings::default() };
    let slow = ServerSettings { brokers: 1, link, ..ServerSettings::default() };
    // A closed server keeps its port reserved for the next one.
    let before = Server::start(slow.clone()).unwrap();
    before.close();
    let port = before.brokers()[0].port;
    std::thread::scope(|scope| {
        let early = scope.spawn(|| {
            let mut socket = None;
            wait_until("the port is listening", || {
                socket = TcpStream::connect(("127.0.0.1", port)).ok();
                socket.is_some()
            });
            let socket = socket.unwrap();
            socket.set_read_timeout(Some(TIMEOUT)).unwrap();
            Client(socket).send(ApiKey::ApiVersions, 0, ApiVersionsRequest::default())
        });
        let _server = Server::start(slow.with_ports_of(&before)).unwrap();
        early.join().unwrap().unwrap();
    });
}
