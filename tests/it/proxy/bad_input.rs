//! Invalid input from a cluster or client causes an error, and the proxy keeps running.

use std::io::Write as _;
use std::net::TcpListener;

use klamm_remote::proxy::{Proxy, ProxySettings};
use klamm_tests::TIMEOUT;
use klamm_wire::messages::MetadataRequest;

use super::client::{Client, Received, address, start};

#[test]
fn malformed_request_closes_only_its_connection() {
    let (_cluster, proxy) = start();
    let place = address(&proxy, 1);
    let mut other = Client::to(&place);
    let malformed: [&[u8]; 6] = [
        // A 1 GiB frame, a negative length, a truncated header, an unknown API key and version, and
        // an HTTP request.
        b"\x40\0\0\0\0\x03",
        b"\xff\xff\xff\xff",
        b"\0\0\0\x02\0\x03",
        b"\0\0\0\x0a\x03\xe8\0\0\0\0\0\0\xff\xff",
        b"\0\0\0\x0a\0\x03\x03\xe8\0\0\0\0\xff\xff",
        b"GET / HTTP/1.1\r\n\r\n",
    ];
    for bytes in malformed {
        let mut client = Client::to(&place);
        client.stream.write_all(bytes).unwrap();
        assert_eq!(client.receive(TIMEOUT), Received::Closed, "{bytes:?}");
        other.request(9, MetadataRequest::default()).into_response();
    }
}

#[test]
fn start_fails_without_kafka_or_free_port() {
    let start_error = |settings: &ProxySettings| Proxy::start(settings).unwrap_err().to_string();
    for address in ["", "here", "here:", ":9092", "here:http"] {
        let output = start_error(&ProxySettings::new(address));
        assert_eq!(
            output,
            format!("invalid address {address:?}: expected HOST:PORT, or a comma-separated list of them")
        );
    }
    // Try a port with an HTTP server, and then the same port with no listener.
    let listener = TcpListener::bind("127.0.0.1:0").unwrap();
    let at = listener.local_addr().unwrap().to_string();
    let web = std::thread::spawn(move || {
        let (mut stream, _) = listener.accept().unwrap();
        stream.write_all(b"HTTP/1.1 400 Bad Request\r\n\r\n").unwrap();
    });
    let output = start_error(&ProxySettings::new(&*at));
    web.join().unwrap();
    assert!(
        output.starts_with(&format!("cannot connect to a Kafka broker at {at}: invalid frame size")),
        "{output}"
    );
    let output = start_error(&ProxySettings::new(&*at));
    assert!(
        output.starts_with(&format!("cannot connect to a Kafka broker at {at}: Connection refused")),
        "{output}"
    );

    let (cluster, proxy) = start();
    let taken = proxy.brokers()[0].port;
    let settings = ProxySettings { port: taken, ..ProxySettings::new(cluster.bootstrap_servers()) };
    let output = start_error(&settings);
    assert!(output.starts_with(&format!("cannot listen on 127.0.0.1:{taken}: ")), "{output}");
}
