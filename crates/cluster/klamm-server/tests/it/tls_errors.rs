//! Tests of clients that use no TLS, or use it incorrectly.

use std::io::{ErrorKind, Read as _, Write as _};
use std::net::TcpStream;

use klamm_server::{Server, ServerSettings, StartError};
use klamm_wire::ApiKey;
use klamm_wire::messages::MetadataRequest;

use crate::authority::{Authority, settings};
use crate::client::{Client, socket, start, trusting, wait_until};

/// A ClientHello that offers only TLS 1.0.
const TLS_1_0: &[u8] = b"\x16\x03\x01\x00\x2d\x01\x00\x00\x29\x03\x01\
    0123456789abcdef0123456789abcdef\x00\x00\x02\x00\x2f\x01\x00";

/// Reads everything until the connection closes.
fn read_until_closed(mut socket: TcpStream) -> Vec<u8> {
    let mut received = Vec::new();
    if let Err(error) = socket.read_to_end(&mut received) {
        assert_eq!(error.kind(), ErrorKind::ConnectionReset);
    }
    received
}

#[test]
fn invalid_tls_clients_are_disconnected() {
    let ca = Authority::new();
    let keys = ca.sign("broker", &["localhost"]).settings(&ca.pem);
    let server = start(keys, &[("ssl.client.auth", "required"), ("connections.max.idle.ms", "1000")]);
    let port = server.brokers()[0].port;
    let connections = || server.inspect(|world| world.connections());

    // A stalled handshake does not block other clients.
    let mut idle = socket(port);
    idle.write_all(&TLS_1_0[..9]).unwrap();
    let alice = ca.sign("alice", &[]);
    let config = trusting(&ca, Some(&alice));
    let mut client = Client::connect(port, &config).unwrap();
    client.send(ApiKey::Metadata, 12, MetadataRequest::default()).unwrap();
    drop(client);

    // The client receives only an alert, which starts with the bytes 21, 3, 3.
    for sent in [
        &b"\x00\x00\x00\x10\x00\x03\x00\x00\x00\x00\x00\x07\x00\x00\x00\x00\x00\x00\x00\x00"[..],
        TLS_1_0,
        b"GET / HTTP/1.1\r\n\r\n",
    ] {
        let mut socket = socket(port);
        socket.write_all(sent).unwrap();
        assert_eq!(read_until_closed(socket).first(), Some(&21), "{sent:?}");
    }
    // Try without a certificate, and with one from another CA.
    let untrusted = Authority::new().sign("alice", &[]);
    for identity in [None, Some(&untrusted)] {
        let result = Client::connect(port, &trusting(&ca, identity))
            .and_then(|mut client| client.send(ApiKey::Metadata, 12, MetadataRequest::default()));
        result.unwrap_err();
    }
    // The stalled client has been disconnected.
    read_until_closed(idle);
    wait_until("all connections are closed", || connections() == 0);
    Client::connect(port, &config).unwrap();
}

#[test]
fn plaintext_listener_rejects_a_tls_handshake() {
    let server = Server::start(ServerSettings { brokers: 1, ..ServerSettings::default() }).unwrap();
    let ca = Authority::new();
    let error = Client::connect(server.brokers()[0].port, &trusting(&ca, None)).err().unwrap();
    // The broker closes the connection instead of waiting for what looks like a very large request.
    assert!(matches!(error.kind(), ErrorKind::UnexpectedEof | ErrorKind::ConnectionReset), "{error}");
}

#[test]
fn broker_crash_aborts_pending_handshakes() {
    let ca = Authority::new();
    let server = start(ca.sign("broker", &["localhost"]).settings(&ca.pem), &[]);
    let mut half = socket(server.brokers()[0].port);
    half.write_all(&TLS_1_0[..9]).unwrap();
    // Once the next client has been accepted, so has this one.
    Client::connect(server.brokers()[0].port, &trusting(&ca, None)).unwrap();
    klamm_server::block_on(server.crash_node(1)).unwrap();
    read_until_closed(half);
}

#[test]
fn tls_listener_without_keys_is_rejected() {
    let start = |config: &[(&str, &str)]| {
        let (listener_name, config) = ("SSL".to_owned(), settings(config));
        match Server::start(ServerSettings { listener_name, config, ..ServerSettings::default() }) {
            Err(StartError::Settings(reason)) => reason,
            other => panic!("{other:?}"),
        }
    };
    let reason = "listener SSL uses TLS: ssl.keystore.location: TLS requires a private key and a certificate, \
         but none is configured; alternatively, generate certificates with the secure option (ssl or \
         sasl_ssl), or turn TLS off for this listener in listener.security.protocol.map";
    assert_eq!(start(&[]), reason);
    let missing =
        [("listener.name.ssl.ssl.keystore.location", "/missing.p12"), ("ssl.keystore.password", "x")];
    assert!(
        start(&missing).contains("ssl.keystore.location: /missing.p12: No such file"),
        "{}",
        start(&missing)
    );
}
