//! Tests of which handshakes succeed and which fail.

use std::sync::Arc;

use klamm_net::tls::rustls::pki_types::ServerName;
use klamm_net::tls::rustls::{ClientConfig, ClientConnection, ServerConfig, ServerConnection};
use klamm_net::tls::{Stores, client_config, describe, server_config};
use klamm_sorted::SortedMap;

use crate::authority::{Authority, settings};

type Settings = SortedMap<String, String>;

/// Runs a handshake in which the client connects to `name`. Returns the negotiated version and
/// cipher suite.
pub(crate) fn handshake(server: &Settings, client: &Settings, name: &'static str) -> Result<String, String> {
    let server = server_config(server, &Stores::read(server).unwrap()).map_err(|error| error.to_string())?;
    let client = client_config(client, &Stores::read(client).unwrap()).map_err(|error| error.to_string())?;
    connect(server, client, name)
}

/// Like [`handshake`], for finished configurations.
pub(crate) fn connect(
    server: ServerConfig,
    client: ClientConfig,
    name: &'static str,
) -> Result<String, String> {
    let mut server = ServerConnection::new(Arc::new(server)).unwrap();
    let mut client = ClientConnection::new(Arc::new(client), ServerName::try_from(name).unwrap()).unwrap();
    while server.is_handshaking() || client.is_handshaking() {
        let mut wire = Vec::new();
        client.write_tls(&mut wire).unwrap();
        server.read_tls(&mut wire.as_slice()).unwrap();
        server.process_new_packets().map_err(|error| format!("server: {}", describe(&error)))?;
        wire.clear();
        server.write_tls(&mut wire).unwrap();
        client.read_tls(&mut wire.as_slice()).unwrap();
        client.process_new_packets().map_err(|error| format!("client: {}", describe(&error)))?;
    }
    let suite = client.negotiated_cipher_suite().unwrap();
    Ok(format!("{:?} {:?}", client.protocol_version().unwrap(), suite.suite()))
}

fn with(mut settings: Settings, pairs: &[(&str, &str)]) -> Settings {
    settings.extend(pairs.iter().map(|(key, value)| ((*key).to_owned(), (*value).to_owned())));
    settings
}

#[test]
fn negotiated_version_and_suite_follow_the_settings() {
    let ca = Authority::new();
    let server = ca.sign("broker", &["localhost"]).settings(&ca.pem);
    let trusting = settings(&[("ssl.truststore.type", "PEM"), ("ssl.truststore.certificates", &ca.pem)]);
    let negotiated = |pairs: &[(&str, &str)]| handshake(&with(server.clone(), pairs), &trusting, "localhost");

    assert!(negotiated(&[]).unwrap().starts_with("TLSv1_3"));
    assert!(negotiated(&[("ssl.enabled.protocols", "TLSv1.2, TLSv1.1")]).unwrap().starts_with("TLSv1_2"));
    let java = "TLS_RSA_WITH_AES_128_CBC_SHA,TLS_ECDHE_ECDSA_WITH_AES_128_GCM_SHA256";
    let suite = "TLSv1_2 TLS_ECDHE_ECDSA_WITH_AES_128_GCM_SHA256";
    assert_eq!(negotiated(&[("ssl.cipher.suites", java)]).unwrap(), suite);
    let suite = "TLSv1_3 TLS13_AES_128_GCM_SHA256";
    assert_eq!(negotiated(&[("ssl.cipher.suites", "TLS_AES_128_GCM_SHA256")]).unwrap(), suite);

    for (key, value, expected) in [
        ("ssl.enabled.protocols", "TLSv1.1", "TLSv1.1 is insecure and not supported: use TLSv1.2 or TLSv1.3"),
        ("ssl.enabled.protocols", "TLSv1.4", "unknown protocol TLSv1.4"),
        ("ssl.protocol", "TLSv1.4", "unknown protocol TLSv1.4"),
        (
            "ssl.cipher.suites",
            "TLS_RSA_WITH_AES_128_CBC_SHA",
            "no supported cipher suite in TLS_RSA_WITH_AES_128_CBC_SHA",
        ),
        ("ssl.client.auth", "yes", "invalid value yes: expected none, requested or required"),
    ] {
        let error = negotiated(&[(key, value)]).unwrap_err();
        assert!(error.starts_with(&format!("{key}: {expected}")), "{error}");
    }
    let pairs = [("ssl.cipher.suites", "TLS_AES_128_GCM_SHA256"), ("ssl.enabled.protocols", "TLSv1.2")];
    assert!(
        negotiated(&pairs).unwrap_err().contains("no cipher suite is compatible with ssl.enabled.protocols")
    );
}

#[test]
fn server_is_verified_by_ca_and_host_name() {
    let (ca, other) = (Authority::new(), Authority::new());
    let named = ca.sign("broker", &["localhost", "127.0.0.1"]);
    let server = named.settings(&ca.pem);
    let trusting =
        |pem: &str| settings(&[("ssl.truststore.type", "PEM"), ("ssl.truststore.certificates", pem)]);
    for name in ["localhost", "127.0.0.1"] {
        handshake(&server, &trusting(&ca.pem), name).unwrap();
    }
    let error = handshake(&server, &trusting(&other.pem), "localhost").unwrap_err();
    assert!(error.contains("invalid peer certificate"), "{error}");
    // A certificate that is itself in the truststore is trusted too.
    handshake(&server, &trusting(&named.pem), "localhost").unwrap();

    let error = handshake(&server, &trusting(&ca.pem), "example.org").unwrap_err();
    assert!(error.contains("not valid for name"), "{error}");
    let unchecked = with(trusting(&ca.pem), &[("ssl.endpoint.identification.algorithm", "")]);
    handshake(&server, &unchecked, "example.org").unwrap();
    // Without DNS names, the common name is used as the host name.
    let server = ca.sign("Localhost", &[]).settings(&ca.pem);
    handshake(&server, &trusting(&ca.pem), "localhost").unwrap();
    handshake(&server, &trusting(&ca.pem), "example.org").unwrap_err();
    let server = ca.sign("localhost", &["example.org"]).settings(&ca.pem);
    handshake(&server, &trusting(&ca.pem), "localhost").unwrap_err();
}

#[test]
fn client_certificates_are_checked_according_to_client_auth() {
    let (ca, other) = (Authority::new(), Authority::new());
    let server = ca.sign("broker", &["localhost"]).settings(&ca.pem);
    let alice = ca.sign("alice", &[]).settings(&ca.pem);
    let mallory = other.sign("alice", &[]).settings(&ca.pem);
    let anonymous = settings(&[("ssl.truststore.type", "PEM"), ("ssl.truststore.certificates", &ca.pem)]);
    for (auth, client, is_accepted) in [
        ("none", &anonymous, true),
        ("none", &mallory, true),
        ("requested", &anonymous, true),
        ("requested", &alice, true),
        ("requested", &mallory, false),
        ("required", &anonymous, false),
        ("required", &alice, true),
        ("required", &mallory, false),
    ] {
        let server = with(server.clone(), &[("ssl.client.auth", auth)]);
        let result = handshake(&server, client, "localhost");
        assert_eq!(result.is_ok(), is_accepted, "{auth}: {result:?}");
    }
    let mut no_truststore = with(server, &[("ssl.client.auth", "required")]);
    no_truststore.retain(|key, _| !key.starts_with("ssl.truststore."));
    let error = handshake(&no_truststore, &alice, "localhost").unwrap_err();
    assert!(error.contains("needs a truststore, but none is configured"), "{error}");
}
